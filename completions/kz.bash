# bash completion for kz and its script names.
_kz() {
  local cur=${COMP_WORDS[COMP_CWORD]} name=${COMP_WORDS[0]##*/} words kz=kz at=0
  if [[ $name == kz ]]; then
    if [[ $COMP_CWORD -eq 1 ]]; then
      COMPREPLY=($(compgen -W 'dev ui topics produce consume status lag consumer-groups groups streams-application-reset console-producer console-consumer get-offsets delete-records reassign-partitions leader-election preferred-replica-election transactions mirror-maker configs config rebalance decommission can-stop cluster features metadata-quorum client-metrics acls delegation-tokens zookeeper-security-migration doctor log-dirs dump-log set-aside replica-verification broker-api-versions producer-perf-test consumer-perf-test verifiable-producer verifiable-consumer deploy kafka-server-start kafka-server-stop storage zk-server zk-server-initialize zookeeper-server-start zookeeper-server-stop run-class zk-cli zookeeper-shell zk-cleanup zk-snapshot-toolkit zk-snapshot-comparer zk-snapshot-summary zk-txn-log-toolkit container cub dub ub help' -- "$cur"))
      return
    fi
    kz=${COMP_WORDS[0]} name=${COMP_WORDS[1]} at=1
  fi
  # Ask kz for values such as topics, groups and configuration keys.
  if [[ $cur != -* && $name != help ]]; then
    local IFS=$'\n'
    COMPREPLY=($("$kz" help --complete "$name" "${COMP_WORDS[@]:at+1:COMP_CWORD-at}" 2> /dev/null))
    # Status 3: this word is an option's value, so offer only file names.
    if [[ $? -eq 3 ]]; then COMPREPLY=($(compgen -f -- "$cur")); return; fi
    if [[ ${#COMPREPLY[@]} -gt 0 ]]; then
      if [[ ${COMPREPLY[0]} == *:* ]]; then compopt +o filenames 2> /dev/null; fi  # do not escape the colon in host:9092
      return
    fi
    IFS=$' \t\n'
  fi
  case $name in
    help) words='dev ui topics produce consume status lag consumer-groups groups streams-application-reset console-producer console-consumer get-offsets delete-records reassign-partitions leader-election preferred-replica-election transactions mirror-maker configs config rebalance decommission can-stop cluster features metadata-quorum client-metrics acls delegation-tokens zookeeper-security-migration doctor log-dirs dump-log set-aside replica-verification broker-api-versions producer-perf-test consumer-perf-test verifiable-producer verifiable-consumer deploy kafka-server-start kafka-server-stop storage zk-server zk-server-initialize zookeeper-server-start zookeeper-server-stop run-class zk-cli zookeeper-shell zk-cleanup zk-snapshot-toolkit zk-snapshot-comparer zk-snapshot-summary zk-txn-log-toolkit container cub dub ub' ;;
    dev) words='status start stop kill --brokers --port --zookeeper-port --metrics-port --ui-port --no-ui --data-dir --host --advertised-host --config --fresh --verbose --output --help' ;;
    ui) words='--bootstrap-server --zookeeper --command-config --host --port --public-url --read-only --audit-log --tls-certificate --tls-key --help' ;;
    topics|kafka-topics|kafka-topics.sh) words='--alter --at-min-isr-partitions --bootstrap-server --command-config --config --create --delete --delete-config --describe --disable-rack-aware --dry-run --exclude-internal --force --if-exists --if-not-exists --list --output --partition-size-limit-per-response --partitions --replica-assignment --replication-factor --topic --topic-id --topics-with-overrides --unavailable-partitions --under-min-isr-partitions --under-replicated-partitions --watch --yes --zookeeper --help' ;;
    produce) words='--bootstrap-server --command-config --input --key --key-separator --header --tombstone --partition --repartition --compression --help' ;;
    consume) words='-o --bootstrap-server --command-config --tail --since --until --offset --until-offset --partition --key --grep --fixed-strings --ignore-case --max-messages --follow --group --isolation-level --output --help' ;;
    status) words='-b -o --bootstrap-server --command-config --output --watch --stalled-after --internal --help' ;;
    lag) words='-o --bootstrap-server --command-config --output --watch --stalled-after --help' ;;
    consumer-groups|kafka-consumer-groups|kafka-consumer-groups.sh) words='--all-groups --all-topics --bootstrap-server --by-duration --command-config --delete --delete-offsets --describe --dry-run --execute --export --from-file --group --list --members --offsets --output --reset-offsets --shift-by --state --timeout --to-current --to-datetime --to-earliest --to-latest --to-offset --topic --type --validate-regex --verbose --watch --yes --help' ;;
    groups|kafka-groups|kafka-groups.sh) words='--bootstrap-server --command-config --consumer --group-type --list --output --protocol --share --streams --watch --help' ;;
    streams-application-reset|kafka-streams-application-reset|kafka-streams-application-reset.sh) words='--application-id --bootstrap-server --bootstrap-servers --by-duration --config-file --command-config --dry-run --execute --force --from-file --input-topics --intermediate-topics --internal-topics --shift-by --to-datetime --to-earliest --to-latest --to-offset --yes --zookeeper --help' ;;
    console-producer|kafka-console-producer|kafka-console-producer.sh) words='--batch-size --bootstrap-server --broker-list --compression-codec --line-reader --max-block-ms --max-memory-bytes --max-partition-memory-bytes --message-send-max-retries --metadata-expiry-ms --producer-property --command-property --producer.config --command-config --property --reader-property --reader-config --request-required-acks --request-timeout-ms --retry-backoff-ms --socket-buffer-size --sync --timeout --topic --help' ;;
    console-consumer|kafka-console-consumer|kafka-console-consumer.sh) words='--bootstrap-server --consumer-property --command-property --consumer.config --command-config --enable-systest-events --formatter --formatter-config --from-beginning --group --include --isolation-level --key-deserializer --max-messages --offset --partition --property --formatter-property --skip-message-on-error --timeout-ms --topic --value-deserializer --whitelist --help' ;;
    get-offsets|kafka-get-offsets|kafka-get-offsets.sh) words='--bootstrap-server --broker-list --command-config --exclude-internal-topics --max-wait-ms --offsets --output --partitions --time --topic --topic-partitions --watch --help' ;;
    delete-records|kafka-delete-records|kafka-delete-records.sh) words='--bootstrap-server --command-config --dry-run --offset-json-file --output --yes --help' ;;
    reassign-partitions|kafka-reassign-partitions|kafka-reassign-partitions.sh) words='--additional --bootstrap-controller --bootstrap-server --broker-list --cancel --command-config --disable-rack-aware --disallow-replication-factor-change --dry-run --execute --generate --list --output --preserve-throttles --reassignment-json-file --replica-alter-log-dirs-throttle --throttle --timeout --topics-to-move-json-file --verify --watch --yes --zookeeper --help' ;;
    leader-election|kafka-leader-election|kafka-leader-election.sh) words='--admin.config --all-topic-partitions --bootstrap-server --command-config --dry-run --election-type --output --partition --path-to-json-file --topic --yes --help' ;;
    preferred-replica-election|kafka-preferred-replica-election|kafka-preferred-replica-election.sh) words='--admin.config --bootstrap-server --output --path-to-json-file --zookeeper --help' ;;
    transactions|kafka-transactions|kafka-transactions.sh) words='--version --command-config --bootstrap-server --duration-filter --transactional-id-pattern --transactionalId --transactional-id --broker-id --max-transaction-timeout --topic --partition --topic --partition --start-offset --producer-id --producer-epoch --coordinator-epoch --dry-run --output --yes --help' ;;
    mirror-maker|kafka-mirror-maker|kafka-mirror-maker.sh) words='--abort.on.send.failure --consumer.config --consumer.rebalance.listener --include --message.handler --message.handler.args --new.consumer --num.streams --offset.commit.interval.ms --producer.config --rebalance.listener.args --whitelist --help' ;;
    configs|kafka-configs|kafka-configs.sh) words='--add-config --add-config-file --all --alter --bootstrap-controller --bootstrap-server --broker --broker-defaults --broker-logger --client --client-defaults --client-metrics --command-config --delete-config --describe --dry-run --entity-default --entity-name --entity-type --force --group --ip --ip-defaults --output --topic --user --user-defaults --zk-tls-config-file --zookeeper --help' ;;
    config) words='-o --output --help' ;;
    rebalance) words='--bootstrap-server --command-config --topic --replication-factor --throttle --max-disk-usage --disable-rack-aware --stall-timeout --dry-run --yes --output --help' ;;
    decommission) words='--bootstrap-server --command-config --throttle --max-disk-usage --disable-rack-aware --stall-timeout --dry-run --yes --output --help' ;;
    can-stop) words='-o --bootstrap-server --command-config --output --accept-outage --wait --timeout --help' ;;
    cluster|kafka-cluster|kafka-cluster.sh) words='--bootstrap-controller --bootstrap-server --config --command-config --dry-run --id --include-fenced-brokers --output --yes --help' ;;
    features|kafka-features|kafka-features.sh) words='--bootstrap-controller --bootstrap-server --command-config --metadata --release-version --feature --feature --node-id --unsafe --dry-run --yes --describe --from-controller --upgrade-all --downgrade-all --output --help' ;;
    metadata-quorum|kafka-metadata-quorum|kafka-metadata-quorum.sh) words='--bootstrap-controller --bootstrap-server --command-config --controller-directory-id --controller-id --dry-run --unregister --status --replication --human-readable --output --watch --help' ;;
    client-metrics|kafka-client-metrics|kafka-client-metrics.sh) words='--alter --bootstrap-server --command-config --delete --describe --generate-name --interval --list --match --metrics --name --output --yes --dry-run --help' ;;
    acls|kafka-acls|kafka-acls.sh) words='--add --allow-host --allow-principal --authorizer --authorizer-properties --bootstrap-controller --bootstrap-server --cluster --command-config --consumer --delegation-token --deny-host --deny-principal --dry-run --force --yes --group --idempotent --list --operation --output --principal --producer --remove --resource-pattern-type --topic --transactional-id --user-principal --zk-tls-config-file --help' ;;
    delegation-tokens|kafka-delegation-tokens|kafka-delegation-tokens.sh) words='--bootstrap-server --command-config --create --describe --expire --expiry-time-period --hmac --max-life-time-period --output --owner-principal --renew --renew-time-period --renewer-principal --yes --dry-run --help' ;;
    zookeeper-security-migration|zookeeper-security-migration.sh) words='--enable.path.check --zk-tls-config-file --zookeeper.acl --zookeeper.connect --zookeeper.connection.timeout --zookeeper.session.timeout --help' ;;
    doctor) words='-o --bootstrap-server --command-config --output --help' ;;
    log-dirs|kafka-log-dirs|kafka-log-dirs.sh) words='--bootstrap-server --broker-list --command-config --describe --output --topic-list --watch --help' ;;
    dump-log|kafka-dump-log|kafka-dump-log.sh) words='--cluster-metadata-decoder --deep-iteration --files --index-sanity-check --key-decoder-class --max-bytes --max-message-size --offsets-decoder --print-data-log --remote-log-metadata-decoder --share-group-state-decoder --skip-record-metadata --transaction-log-decoder --value-decoder-class --verify-index-only --output --help' ;;
    set-aside) words='-b --bootstrap-server --command-config --missing --replay --isolation-level --output --help' ;;
    replica-verification|kafka-replica-verification|kafka-replica-verification.sh) words='--bootstrap-server --broker-list --command-config --fetch-size --max-wait-ms --output --report-interval-ms --time --topic-white-list --topics-include --help' ;;
    broker-api-versions|kafka-broker-api-versions|kafka-broker-api-versions.sh) words='--bootstrap-server --command-config --output --help' ;;
    producer-perf-test|kafka-producer-perf-test|kafka-producer-perf-test.sh) words='--topic --num-records --payload-delimiter --throughput --producer-props --command-property --producer.config --command-config --print-metrics --transactional-id --transaction-duration-ms --record-size --payload-file --payload-monotonic --bootstrap-server --reporting-interval --warmup-records --key-distribution --record-key-range --random-seed --output --help' ;;
    consumer-perf-test|kafka-consumer-perf-test|kafka-consumer-perf-test.sh) words='--bootstrap-server --broker-list --command-property --consumer.config --command-config --date-format --fetch-size --from-latest --group --hide-header --include --messages --num-records --num-fetch-threads --output --print-metrics --reporting-interval --show-detailed-stats --socket-buffer-size --threads --timeout --topic --help' ;;
    verifiable-producer|kafka-verifiable-producer|kafka-verifiable-producer.sh) words='--topic --max-messages --throughput --acks --producer.config --command-config --message-create-time --value-prefix --repeating-keys --bootstrap-server --broker-list --help' ;;
    verifiable-consumer|kafka-verifiable-consumer|kafka-verifiable-consumer.sh) words='--topic --group-id --group-instance-id --max-messages --session-timeout --verbose --enable-autocommit --reset-policy --assignment-strategy --consumer.config --command-config --bootstrap-server --broker-list --close-timeout --group-protocol --group-remote-assignor --help' ;;
    deploy) words='-f --file --yes --output --host --except --role --accept-outage --overwrite-edits --kill --pause --timeout --throttle --data --lines --follow --prepare --user --reset-password --bootstrap-server --check --finish --apache --name --secure --local --data-dir --port-offset --help' ;;
    kafka-server-start|kafka-server-start.sh) words='-daemon --override --help' ;;
    kafka-server-stop|kafka-server-stop.sh) words='--help' ;;
    storage|kafka-storage|kafka-storage.sh) words='--config --cluster-id --add-scram --ignore-formatted --release-version --feature --standalone --no-initial-controllers --initial-controllers --help' ;;
    zk-server|zkServer|zkServer.sh) words='start start-foreground stop restart status version print-cmd --config --help' ;;
    zk-server-initialize|zkServer-initialize|zkServer-initialize.sh) words='--configfile --myid --force --help' ;;
    zookeeper-server-start|zookeeper-server-start.sh) words='-daemon --help' ;;
    zookeeper-server-stop|zookeeper-server-stop.sh) words='--help' ;;
    run-class|kafka-run-class|kafka-run-class.sh) words='-daemon -name -loggc --help' ;;
    zk-cli|zkCli|zkCli.sh) words='-o -server -timeout -r -waitforconnection -client-configuration --output --help' ;;
    zookeeper-shell|zookeeper-shell.sh) words='--help' ;;
    zk-cleanup|zkCleanup|zkCleanup.sh) words='--config -n --help' ;;
    zk-snapshot-toolkit|zkSnapShotToolkit|zkSnapShotToolkit.sh) words='-d -json --help' ;;
    zk-snapshot-comparer|zkSnapshotComparer|zkSnapshotComparer.sh) words='-l -r -b -n -d -i --left --right --bytes --nodes --debug --interactive --help' ;;
    zk-snapshot-summary|zkSnapshotRecursiveSummaryToolkit|zkSnapshotRecursiveSummaryToolkit.sh) words='--help' ;;
    zk-txn-log-toolkit|zkTxnLogToolkit|zkTxnLogToolkit.sh) words='-dhrvyc -z --chop --dump --recover --verbose --yes --zxid --help' ;;
    container) words='run configure launch print health --help' ;;
    cub) words='--bootstrap_broker_list --bootstrap-servers --zookeeper_connect --zookeeper-connect --config --security-protocol --create_if_not_exists --secure --help' ;;
    dub) words='--help' ;;
    ub) words='--bootstrap_broker_list --bootstrap-servers --zookeeper_connect --zookeeper-connect --config --security-protocol --create_if_not_exists --secure --help' ;;
  esac
  COMPREPLY=($(compgen -W "$words" -- "$cur"))
  # A word that is not an option may be a file name.
  if [[ $cur != -* && $name != help ]]; then COMPREPLY+=($(compgen -f -- "$cur")); fi
}
complete -o filenames -F _kz kz kafka-topics kafka-topics.sh kafka-consumer-groups kafka-consumer-groups.sh kafka-groups kafka-groups.sh kafka-streams-application-reset kafka-streams-application-reset.sh kafka-console-producer kafka-console-producer.sh kafka-console-consumer kafka-console-consumer.sh kafka-get-offsets kafka-get-offsets.sh kafka-delete-records kafka-delete-records.sh kafka-reassign-partitions kafka-reassign-partitions.sh kafka-leader-election kafka-leader-election.sh kafka-preferred-replica-election kafka-preferred-replica-election.sh kafka-transactions kafka-transactions.sh kafka-mirror-maker kafka-mirror-maker.sh kafka-configs kafka-configs.sh kafka-cluster kafka-cluster.sh kafka-features kafka-features.sh kafka-metadata-quorum kafka-metadata-quorum.sh kafka-client-metrics kafka-client-metrics.sh kafka-acls kafka-acls.sh kafka-delegation-tokens kafka-delegation-tokens.sh zookeeper-security-migration.sh kafka-log-dirs kafka-log-dirs.sh kafka-dump-log kafka-dump-log.sh kafka-replica-verification kafka-replica-verification.sh kafka-broker-api-versions kafka-broker-api-versions.sh kafka-producer-perf-test kafka-producer-perf-test.sh kafka-consumer-perf-test kafka-consumer-perf-test.sh kafka-verifiable-producer kafka-verifiable-producer.sh kafka-verifiable-consumer kafka-verifiable-consumer.sh kafka-server-start.sh kafka-server-stop.sh kafka-storage kafka-storage.sh zkServer zkServer.sh zkServer-initialize zkServer-initialize.sh zookeeper-server-start.sh zookeeper-server-stop.sh kafka-run-class kafka-run-class.sh zkCli zkCli.sh zookeeper-shell.sh zkCleanup zkCleanup.sh zkSnapShotToolkit zkSnapShotToolkit.sh zkSnapshotComparer zkSnapshotComparer.sh zkSnapshotRecursiveSummaryToolkit zkSnapshotRecursiveSummaryToolkit.sh zkTxnLogToolkit zkTxnLogToolkit.sh
