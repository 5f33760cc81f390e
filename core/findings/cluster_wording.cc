// The wording of the findings about a running cluster. See wording.h for the notation.
#include "core/findings/wording.h"

namespace kz {
namespace {

constexpr Wording kClusterWording[] = {
    // Phrases
    {"@reported_by", "{reported_by?broker {reported_by}: }"},
    {"@brokers", "{brokers#broker|brokers} {brokers}"},
    {"@count_are", "{count} {count#partition is|partitions are}"},
    {"@partitions", "{partitions}{truncated?, ...}"},
    {"@restore_isr",
     "{brokers?start {@brokers}{movable?, or move {brokers#its|their} replicas with `$ kz decommission {brokers}`}|"
     "check the followers' logs for the reason why they are not catching up}"},
    {"@restore_replicas",
     "{brokers?start {@brokers}{unusable? and }}{unusable?repair {unusable#broker|brokers} {unusable} (a replica is "
     "unusable; the broker's log has the reason)}"},
    {"@restore_quorum",
     "a majority of the ensemble must be running and able to reach each other; `$ kz doctor zoo.cfg` on a ZooKeeper "
     "host tests that"},
    {"@subject",
     "{subject=controller?the controller (broker {broker})}{subject=log_dirs?the log directories of broker {broker}}"
     "{subject=groups?the consumer groups}{subject=lag?the consumer lag}{subject=min_isr?min.insync.replicas}"
     "{subject=stalled_groups?for stalled groups}{subject=throttles?for throttles}{subject=status?topics, disks and "
     "groups}"},
    {"@future_timestamp",
     "of {partition} is stalled: the segment at offset {offset} has a record with the future timestamp {timestamp}"},
    {"@reject_future", "message.timestamp.after.max.ms rejects such records"},
    {"@fill_gap", "restart this broker while a replica that has these records can lead; if none has them"},

    // ZooKeeper
    {"zookeeper_unresponsive", "ZooKeeper at {addresses} does not respond",
     "`$ kz doctor {first}` tests the connection"},
    {"zookeeper_no_quorum", "ZooKeeper at {addresses} has no quorum", "{@restore_quorum}"},
    {"zookeeper_foreign",
     "the brokers use ZooKeeper at {connect}, but the one at that address from this machine does not have their "
     "cluster id {cluster_id}, so it is ignored",
     "on a broker's host, `$ kz doctor server.properties` checks their ZooKeeper; the web console takes its address "
     "from --zookeeper or the context"},
    {"zookeepers_unrelated",
     "the servers in zookeeper.connect are not one ensemble, so each has different data: {servers}",
     "give all of them the same server.N lines in zoo.cfg and a myid file, or list only one of them in "
     "zookeeper.connect"},

    // Brokers
    {"controller_failing", "{error}", "see the log of broker {broker} for details"},
    {"no_controller", "the cluster has no active controller",
     "check that ZooKeeper has a leader: `$ kz zk-server status`"},
    // The cluster only knows that they are not registered. They may run with another chroot.
    {"brokers_down", "{@brokers} {brokers#is|are} down",
     "{@restore_isr}; for a broker that is running, see `$ kz doctor server.properties` on its host"},
    {"broker_misdirected",
     "broker {broker} advertises {address}, but {other_cluster?a broker of cluster {other_cluster}|broker "
     "{other_broker}} responds there",
     "set advertised.listeners of broker {broker} to its own address, and restart it"},
    {"no_metadata",
     "{brokers?{@brokers} {brokers#receives|receive}|this broker receives} no metadata from the controller",
     "the controller must be able to reach the broker's advertised.listeners and must be allowed ClusterAction "
     "(super.users); run `$ kz doctor server.properties` on the broker's host to check both"},
    {"follower_not_in_sync", "broker {follower} is running, but is not in sync with any partition of broker {leader}",
     "if this persists, `$ kz doctor server.properties` on the host of broker {follower} tests its connection to "
     "broker {leader}"},

    // Partitions
    {"offline_lost_log", "{@count_are} offline (lost log): {@partitions}",
     "{@restore_replicas}{brokers?, or |{unusable?, or }}mount the disk of {lost#broker|brokers} {lost} and restart "
     "it, or accept the loss of the records: `$ kz leader-election --election-type unclean --lost-partitions` "
     "(--dry-run lists the partitions)"},
    {"offline_no_replica", "{@count_are} offline (no leader): {@partitions}",
     "{@restore_replicas}; no replica is available. If the data is gone, delete the topics"},
    {"offline_no_in_sync_replica", "{@count_are} offline (no leader): {@partitions}",
     "{@restore_replicas}, or accept data loss: `$ kz leader-election --election-type unclean --all-topic-partitions` "
     "(--dry-run previews the loss)"},
    {"offline_waiting", "{@count_are} offline (no leader): {@partitions}",
     "{@restore_replicas}, or wait {wait_seconds} s: the controller then elects the best running replica. Newer "
     "records of a replica that returns later are set aside"},
    {"offline_electing", "{@count_are} offline (no leader): {@partitions}",
     "the controller has not elected one of the registered replicas yet; if this persists, see its log"},
    // An added replica counts at once, so writes with acks=all would fail until it has caught up.
    {"too_few_replicas",
     "{@count_are} assigned fewer replicas than min.insync.replicas: {@partitions}; writes with acks=all get fewer "
     "copies than that, or are rejected if inter.broker.protocol.version is below 3.7",
     "lower the setting with `$ kz configs set {topic} min.insync.replicas={replicas}`{factor?; to keep it, then add "
     "replicas with `$ kz rebalance --topic {topic} --replication-factor {factor}` and raise it again}"},
    {"under_min_isr",
     "{@count_are} under min ISR (min.insync.replicas): {@partitions}; writes with acks=all are rejected, and "
     "consumers do not see other new records",
     "{@restore_isr}"},
    {"under_replicated", "{@count_are} under-replicated: {@partitions}", "{@restore_isr}"},
    {"leaders_not_preferred", "{@count_are} not led by the preferred replica, although it is in sync: {@partitions}",
     "this is usual after a restart; move the leaders back with `$ kz leader-election --election-type preferred "
     "--all-topic-partitions`"},
    {"throttle_left",
     "{@brokers} {brokers#has|have} a replication throttle, but no reassignment is in progress{topic_count=0?|; it "
     "slows the recovery of replicas in {topic_count} {topic_count#topic|topics}}",
     "unless a rebalance is still running, remove it with `$ kz reassign-partitions --clear-throttles`"},
    {"deletion_blocked", "the deletion of topic {topic} waits for {@brokers}",
     "each broker with a replica must be running, with its log directories online; an empty broker with the same id "
     "can replace a lost one"},
    {"more_deletions_blocked", "{count} more deletions are waiting",
     "the znode /admin/delete_topics lists their topics"},

    // Consumer groups
    {"coordinators_offline",
     "no group coordinator for {count} of {total} partitions of __consumer_offsets: their groups cannot commit and are "
     "not shown",
     "{brokers?{@brokers} {brokers#is down: start it|are down: start them}|`$ kz status` shows why these partitions "
     "are offline}"},
    {"offsets_unreplicated",
     "__consumer_offsets has one replica in a cluster of {count} brokers: if a broker stops, the groups that it "
     "coordinates become unavailable",
     "add replicas with `$ kz rebalance --topic __consumer_offsets --replication-factor {factor}`; "
     "offsets.topic.replication.factor applies only when the topic is created"},
    {"group_stalled",
     "group {group} has not advanced for more than {seconds} s on {topic}-{partition} "
     "({offset?at offset {offset}|it has committed no offset there}){more=0?| and on {more} more}",
     "see the log of its member {member}{offset?|; if it starts at the latest offset, its first commit ends this}"},
    {"group_rebalancing",
     "group {group} keeps rebalancing: a member has left {count} times in {seconds} s, most recently {member}",
     "see the log of that member: it may crash, or take longer than max.poll.interval.ms between two polls"},
    {"group_waits_for_transaction",
     "group {group} waits on {topic}-{partition} for {transactional_id?transaction {transactional_id}|a "
     "transaction{producer_id? of producer {producer_id}}}, which has been open since offset {offset}",
     "the group is not at fault: let the producer end the transaction, or abort it with `$ kz transactions "
     "{transactional_id?forceTerminateTransaction --transactionalId {transactional_id}|abort --topic {topic} "
     "--partition {partition} --start-offset {offset}}`"},

    // Disks and logs
    {"log_dir_offline", "log directory {path} on broker {broker} is offline",
     "the broker's log has the reason; restart the broker after the repair"},
    {"disk_full", "the disk of log directory {path} on broker {broker} is {percent}% full",
     "lower retention.ms or retention.bytes of the largest topics; `$ kz log-dirs --describe -o table` shows their "
     "sizes. If a full disk frees no space that way, delete a topic or another file"},
    {"disk_stalled", "log directory {path} is stalled: a file operation has been running for {seconds} s",
     "check the disk and the kernel log (dmesg); the partitions in this directory wait until the disk responds"},
    {"retention_stalled", "retention {@future_timestamp}",
     "{next_offset?remove the records before offset {next_offset} with `$ kz delete-records`, or set retention.bytes|"
     "lower the topic's segment.bytes until the segment rolls, then remove it with `$ kz delete-records`}; "
     "{@reject_future}"},
    {"compaction_stalled", "compaction {@future_timestamp}",
     "{active?lower the topic's segment.bytes until the segment rolls|set the topic's min.compaction.lag.ms to 0}; "
     "{@reject_future}"},
    {"compaction_failed", "compaction of {partition} is stalled: {error}",
     "look for the cause in the broker's log; the cleaner tries again after a restart"},
    {"retention_outdated",
     "ZooKeeper has returned to older retention settings of the topic {topic}, as after a restore; the broker keeps "
     "the records that only those would delete",
     "put the later settings back with `$ kz configs --alter {options}`; you can lower them afterward. If the backup "
     "lacks the topic, first create it again with its old assignment"},
    {"more_work_stalled", "{count} more {work} tasks in {path} are stalled",
     "search the broker's log for \"Stalled background work\""},
    {"records_set_aside", "{partition} lacks records that may have been acknowledged; they are saved in {path}",
     "on that broker's host, list them with `$ kz set-aside {path} --missing`, then use {internal?|`--replay` to "
     "produce them again or }`--dismiss` to accept the loss"},
    {"more_records_set_aside", "{count} more directories in {path} hold set-aside records",
     "`$ kz doctor server.properties` lists them on that broker's host"},
    {"segment_missing",
     "{partition} has a gap from offset {first} to {last}, where reads fail because a segment is missing",
     "{@fill_gap}, accept the loss: stop this broker, run `$ rm {manifest}`, and start it"},
    {"log_gap", "{partition} has a gap from offset {first} to {last}, which consumers skip while this replica leads",
     "{@fill_gap}, remove the records before offset {next_offset} with `$ kz delete-records`, or wait for retention"},
    {"more_log_gaps", "{count} more logs in {path} have a gap or an unreadable segment",
     "search the broker's log for \"has a gap\", and for errors"},
    {"topic_id_mismatch", "the log in {path} has topic id {log_topic_id}, but the topic's id is {topic_id}",
     "stop the broker. If a replica without this problem leads, or the topic was deleted and created again, move that "
     "directory out of log.dirs. Otherwise ZooKeeper has lost the topic's id: keep the records by setting topic_id to "
     "{topic_id} in the directory's partition.metadata. Then start the broker"},
    {"more_topic_id_mismatches", "{count} more logs in {path} have another topic id",
     "search the broker's log for \"has topic id\""},
    {"logs_unassigned", "{path} has logs of partitions that are no longer assigned to this broker: {@partitions}",
     "they are not served, and may have records that the other replicas lack. If such a partition has no replica left, "
     "reassign it to this broker and run an unclean election. To free the space, stop the broker, move those "
     "directories out of log.dirs, and start it again"},

    // Failed queries and missing permissions
    {"query_failed", "could not query {@subject}: {error}", "`$ kz doctor` tests the address of each broker"},
    {"query_unsupported", "the brokers do not report {@subject}"},
    {"check_skipped", "could not check {@subject}: {error}"},
    {"coordinators_unchecked",
     "could not check whether all coordinators are up: this user lacks Describe on __consumer_offsets"},
    {"describe_denied",
     "this user lacks the Describe permission on {cluster?the cluster{topics?, |{groups?, }}}{topics?topics{groups?, }}"
     "{groups?groups}, so the output may be incomplete",
     "an administrator can grant it with `$ kz acls --add --allow-principal User:NAME --operation Describe "
     "{cluster?--cluster} {topics?--topic *} {groups?--group *}`"},

    // Addresses
    {"@open_port",
     "open the port in the firewall of {host}; with firewalld: `$ firewall-cmd --permanent --add-port={port}/tcp && "
     "firewall-cmd --reload`"},
    {"@connect_error",
     "{cause=unresolved?the name {host} does not resolve on this machine}{cause=refused?connection refused: the host "
     "is up, but nothing is listening on port {port}}{cause=no_route?no route to host}{cause=timeout?connection timed "
     "out}"},
    {"@connect_remedy",
     "{cause=unresolved?check the spelling, or add the name to DNS or "
     "/etc/hosts|{cause=refused?{other_listeners?{other_listeners}|if {expected} is running, `$ ss -ltn` on {host} "
     "shows the address it listens on}|if `$ ping {host}` gets a response, {@open_port}}}"},
    {"address_unreachable", "{@connect_error}", "{@connect_remedy}"},
    {"port_blocked", "a firewall blocks port {port}; the host itself is up", "{@open_port}"},
    {"server_without_quorum", "this ZooKeeper server has no quorum and is not serving clients",
     "{voters_reachable?enough election ports are reachable; if this persists, see the servers' logs. They need the "
     "same server.N lines, distinct myid files, and open quorum ports|{@restore_quorum}}"},
    {"port_uses_tls", "this port uses TLS",
     "{port=2181?connect to the plaintext port, or set zookeeper.client.secure=true and zookeeper.ssl.* for this "
     "client|set security.protocol=SSL (or SASL_SSL) in the client's properties, or use the address of a PLAINTEXT "
     "listener}"},
    {"wrong_service", "this is an {service} server, not {expected}", "check the port"},
    {"kafka_found", "this is a Kafka broker"},
    {"zookeeper_found", "this is a ZooKeeper server; Kafka clients need a broker's address instead",
     "{clusters=0?no Kafka cluster was found at its root or up to two levels "
     "below|{clusters?{bootstrap_options?{bootstrap_options}|no broker of this Kafka cluster is running: start one}}}"},
    {"service_unidentified", "the port accepts connections but responds to neither Kafka nor ZooKeeper requests",
     "`$ ss -ltnp` on {host} shows the process"},

    // Listeners and settings
    {"@advertises", "it advertises {address} (advertised.listeners)"},
    {"@fix_advertised",
     "set advertised.listeners in its server.properties to an address that clients can reach, and restart the broker"},
    {"advertised_loopback", "{@advertises}, a loopback address that remote clients cannot use", "{@fix_advertised}"},
    {"advertised_unreachable", "{@advertises}, which cannot be reached from here: {@connect_error}",
     "{@connect_remedy}; if the address is wrong, {@fix_advertised}"},
    {"advertised_other_service", "{@advertises}, but the service at that address is not a Kafka broker",
     "{@fix_advertised}"},
    {"quota_too_low", "the quota {key}={value} is so low that the client can hardly work",
     "raise it, or remove it with `$ kz configs --alter {options} --delete-config {key}`"},
    {"offsets_factor_one",
     "offsets.topic.replication.factor=1 with {count} brokers: __consumer_offsets will have one replica, so consumer "
     "groups become unavailable when their coordinator stops",
     "set it to {factor} on all brokers before the first consumer starts"},
    {"min_isr_above_factor",
     "min.insync.replicas={min_isr} exceeds default.replication.factor={factor}: topics with the default replication "
     "factor cannot satisfy it",
     "raise default.replication.factor, or lower min.insync.replicas"},
    // A stopped broker that hosts no replicas does not appear in the metadata, so the cluster may have more brokers.
    {"too_few_brokers",
     "{key}={factor} with {live} live {live#broker|brokers}: {key=default.replication.factor?topics without an "
     "explicit replication factor cannot be created|{key=offsets.topic.replication.factor?consumer "
     "groups|transactional producers} cannot start}",
     "{brokers?start {@brokers}|start more brokers, or lower the setting if the cluster should have fewer than "
     "{factor}}"},
    {"ensemble_even", "{count} ZooKeeper servers tolerate no more failures than {fewer} would",
     "use an odd number of servers"},
    {"reassignment_running", "a reassignment is in progress", "`$ kz reassign-partitions --list` shows it"},
    {"single_broker", "broker {broker} is the only broker, so topics cannot be replicated",
     "if there should be more brokers, run `$ kz doctor server.properties` on their hosts to see why they have not "
     "joined"},
};

}  // namespace

std::span<const Wording> cluster_wording() { return kClusterWording; }

}  // namespace kz
