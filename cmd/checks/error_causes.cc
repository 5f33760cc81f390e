#include "cmd/checks/error_causes.h"

namespace kz::cmd {
namespace {

constexpr const char* kBrokerUnreachable = "this broker could not connect to another broker";
constexpr const char* kListDownBrokers = "`kz status` shows which brokers are currently down";

constexpr const char* kIdInUse =
    "the broker.id is in use, either by another broker or by this broker's ZooKeeper session from before a crash, "
    "which expires after zookeeper.session.timeout.ms";
constexpr const char* kIdInUseRemedy =
    "restart the broker after that timeout; if it fails again, choose another broker.id (`kz doctor server.properties` "
    "shows which broker uses the id)";
constexpr const char* kReplaySetAside =
    "unless that is done, see what the partition lacks with `kz set-aside DIRECTORY --missing -b HOST:PORT` and "
    "produce it again with --replay; the log line names the directory";
constexpr const char* kSlowProbe = "a health probe failed or timed out";
constexpr const char* kProbeRemedy =
    "timeoutSeconds and failureThreshold must allow for log recovery after a crash; kz's tools start in milliseconds, "
    "whereas each of Apache's starts a JVM";
constexpr const char* kKilled = "the process was killed with SIGKILL";
constexpr const char* kFindKiller =
    "`docker inspect` or `kubectl describe pod` shows OOMKilled if it exceeded its memory limit";

// Sources of the texts: NetworkClient.java, AdminUtils.scala, KafkaZkClient.scala,
// BrokerMetadataCheckpoint.scala, KafkaServer.scala, DefaultAutoTopicCreationManager.scala @ 2.7.1 and 3.4.0;
// QuorumCnxManager.java, QuorumPeerConfig.java, FileTxnLog.java @ 3.8.0.
constexpr KnownError kKnownErrors[] = {
    {"Bootstrap broker ", ":2181 (id: -", Level::kProblem,
     "the client was given ZooKeeper's address: port 2181 is ZooKeeper's client port, but Kafka clients must connect "
     "to a broker",
     "set --bootstrap-server (or --broker-list) to a broker's address, usually on port 9092; `kz doctor HOST:2181` "
     "lists the brokers"},
    {"Bootstrap broker ", " disconnected", Level::kProblem,
     "the client lost its connection to the bootstrap server, or could not open it",
     "`kz doctor HOST:PORT` identifies the service on that port"},
    {"larger than available brokers|InvalidReplicationFactor|INVALID_REPLICATION_FACTOR", "", Level::kProblem,
     "the topic needs more replicas than there are live brokers",
     "`kz status` lists the live brokers; run `kz doctor server.properties` on a missing broker's host to find the "
     "cause"},
    {"Number of alive brokers ", "offsets topic", Level::kProblem,
     "consumer groups wait indefinitely, because __consumer_offsets needs more replicas than there are live brokers",
     "start more brokers, or lower offsets.topic.replication.factor in server.properties and restart"},
    {"oordinatorNotAvailable|COORDINATOR_NOT_AVAILABLE|oordinator is not available", "", Level::kWarning,
     "no broker acts as the coordinator yet",
     "if the error persists, run `kz doctor` to check offsets.topic.replication.factor and to find offline partitions"},
    {"o route host|o route to host|NoRouteToHost", "", Level::kProblem,
     "the connection did not reach a server on that host",
     "`kz doctor HOST` tests whether the host is up and a firewall blocks its ports"},
    {"Cannot open channel to ", " at election address", Level::kWarning,
     "another ZooKeeper server is unreachable on its election port",
     "if the error persists, run `kz doctor zoo.cfg` on this host to test the port"},
    {"OutOfMemoryError: Map failed", "", Level::kProblem,
     "the JVM could not map a file into memory; a broker maps two for each log segment",
     "if the lines of /proc/PID/maps approach vm.max_map_count, raise that with `sysctl -w vm.max_map_count=262144`, "
     "and in /etc/sysctl.conf"},
    {"OutOfMemoryError: Java heap space", "", Level::kProblem, "the JVM ran out of heap memory",
     "a client also gets this from a TLS port if it lacks security.protocol=SSL; `kz doctor HOST:PORT` shows whether "
     "the port uses TLS"},
    {"Invalid receive (size = |InvalidReceiveException", "", Level::kProblem,
     "a request length exceeds socket.request.max.bytes, or the bytes are no Kafka request",
     "the size 1195725856 is the start of an HTTP request, and one from 369295360 to 369296383 that of a TLS "
     "handshake, which needs an SSL:// listener"},
    // Connections between brokers. These must precede the two entries for clients, which match the same lines.
    {"targetBrokerId=", "could not be established", Level::kWarning, kBrokerUnreachable, kListDownBrokers},
    {"replicaId=", "could not be established", Level::kWarning, kBrokerUnreachable, kListDownBrokers},
    {"to the controller] ", "could not be established", Level::kWarning, kBrokerUnreachable, kListDownBrokers},
    {"BrokerToControllerChannelManager", "could not be established", Level::kWarning, kBrokerUnreachable,
     kListDownBrokers},
    {"Connection to node -", "could not be established", Level::kProblem, "the bootstrap server is unreachable",
     "test the address with `kz doctor HOST:PORT`, and compare it with `listeners` in server.properties"},
    {"Connection to node ", "could not be established", Level::kProblem,
     "the client reached the bootstrap server, but cannot reach the address in a broker's advertised.listeners",
     "`kz doctor` on the client's host tests each address in advertised.listeners"},
    {"/brokers/ids/", "already", Level::kProblem, kIdInUse, kIdInUseRemedy},
    {"NodeExistsException: KeeperErrorCode = NodeExists for /", "", Level::kNote,
     "a client tried to create a znode that already exists", ""},
    // a broker logs this right after the /brokers/ids/ error
    {"NodeExistsException", "", Level::kProblem, kIdInUse, kIdInUseRemedy},
    {"doesn't match stored clusterId|InconsistentClusterId", "", Level::kProblem,
     "the data in log.dirs belongs to a different cluster than the one in ZooKeeper: zookeeper.connect is wrong, or "
     "ZooKeeper has lost its data",
     "`kz doctor server.properties` shows both ids and how to recover safely"},
    {"doesn't match stored broker|InconsistentBrokerId", "", Level::kProblem,
     "broker.id was changed, or the data in log.dirs belongs to another broker",
     "set broker.id back to the stored id; `kz doctor server.properties` shows both"},
    {"in advertised listeners are already registered by broker ", "", Level::kProblem,
     "two brokers advertise the same address, such as localhost:9092 on different hosts",
     "give each broker a unique address in advertised.listeners (or listeners) that the other hosts can reach"},
    {"BrokerMetadata is not consistent across log.dirs", "", Level::kProblem,
     "log.dirs contains directories of different brokers or clusters; the following log lines show the owner of each",
     "remove the directories of other brokers from log.dirs"},
    {"zookeeper is not a recognized option", "", Level::kProblem,
     "Kafka 3.0 removed the --zookeeper option from its tools",
     "use --bootstrap-server with a broker's address; kz's tools accept both options"},
    {"kafka-preferred-replica-election", "not found", Level::kProblem, "Kafka 3.0 removed this script",
     "use `kafka-leader-election.sh --election-type preferred --all-topic-partitions`; kz provides both scripts"},
    {"Could not find or load main class kafka.", "", Level::kProblem,
     "the class is not on the class path; in newer versions, many tools are in org.apache.kafka.tools",
     "use the tool's script in bin/, or `kz run-class CLASS`, which accepts the class names of all versions"},
    {"is not a recognized option", "", Level::kProblem, "this version of the tool has no such option",
     "kz's tools accept the options of all Kafka versions since 2.7; see `kz help TOOL`"},
    {"Possible data loss: the leader does not have", "", Level::kProblem,
     "the partition's leader lacks committed records; this broker has saved its copy of them", kReplaySetAside, true},
    {"Recovery removes valid batches", "", Level::kProblem,
     "recovery removed valid records that followed corrupt or missing data, and has saved them", kReplaySetAside, true},
    {"Skipping recovery for all logs", "", Level::kNote, "the broker was shut down cleanly", ""},
    {"Attempting recovery for all logs|Recovering unflushed segment", "", Level::kWarning,
     "the broker was not shut down cleanly, so it runs log recovery before serving requests, which can take minutes",
     "let recovery finish, because it starts over if a liveness probe restarts the broker; raise "
     "num.recovery.threads.per.data.dir to speed it up"},
    {"probe failed|probe errored|ealth check exceeded timeout", "", Level::kWarning, kSlowProbe, kProbeRemedy},
    {"OOMKilled", "", Level::kProblem, "the container exceeded its memory limit",
     "raise the limit; it must also cover the tools that run in the container: a JVM for each of Apache's, or about 15 "
     "MB for kz's"},
    {"Exited (137)|exit code 137|exited with code 137", "", Level::kProblem, kKilled, kFindKiller},
    {"Exit Code:", "137", Level::kProblem, kKilled, kFindKiller},
    {"insufficient memory for the Java Runtime|Cannot allocate memory", "", Level::kProblem,
     "the process could not get enough memory",
     "for a JVM, lower -Xmx in KAFKA_HEAP_OPTS; kz's tools need about 15 MB"},
    {"Timed out waiting for a node assignment|Call(callName=", "", Level::kProblem, "no broker responded in time",
     "run `kz doctor HOST:PORT` with the bootstrap address to find out why"},
    {"not present in metadata after", "", Level::kProblem,
     "the producer timed out waiting for the metadata of the topic",
     "check the topic with `kz topics --list` and the broker with `kz doctor HOST:PORT`"},
    {"LEADER_NOT_AVAILABLE|LeaderNotAvailable", "", Level::kWarning, "the partition has no leader",
     "this is normal right after topic creation; if it persists, `kz status` lists the offline partitions"},
    {"No space left on device|no space left on device", "", Level::kProblem, "a disk is full",
     "find it with `df -h`; for Kafka, lower retention.ms of the largest topics; for ZooKeeper, run `kz zk-cleanup`"},
    {"Too many open files", "", Level::kProblem, "the process has reached its file descriptor limit",
     "raise the limit (`ulimit -n`, or LimitNOFILE= in a systemd unit) to 100000 and restart"},
    {"Address already in use", "", Level::kProblem, "another process is listening on the port",
     "find the process with `ss -ltnp` and stop it, or choose another port"},
    {"myid file is missing", "", Level::kProblem,
     "without a myid file, the server cannot determine its server.N line in zoo.cfg",
     "write the server's id to the myid file in dataDir: `echo 1 > DATADIR/myid`"},
    {"not in the peer list", "", Level::kProblem, "zoo.cfg has no server.N line for the id in dataDir/myid",
     "write the number of this host's server.N line to myid, or add the line on all servers"},
    {"Unreasonable length", "", Level::kProblem, "a record exceeds the jute.maxbuffer limit of this process",
     "restart it with the same limit as the other servers: SERVER_JVMFLAGS=-Djute.maxbuffer=BYTES"},
    {"not currently serving requests", "", Level::kProblem, "the ZooKeeper server is running but has no quorum",
     "run `kz doctor zoo.cfg` on its host to test its connections to the others"},
    {"Error contacting service. It is probably not running", "", Level::kProblem,
     "no ZooKeeper server responds on the clientPort in zoo.cfg",
     "check the server's log, or run `kz doctor zoo.cfg` to see whether it can start"},
    {"UnknownHostException", "", Level::kProblem, "a host name does not resolve on the machine that logged this error",
     "add the name to DNS or to /etc/hosts on that machine"},
    // Errors that clients receive.
    {"NOT_ENOUGH_REPLICAS|NotEnoughReplicas", "", Level::kProblem,
     "a write with acks=all was rejected because the ISR is smaller than min.insync.replicas",
     "`kz status` shows the affected partitions; to accept writes with only one copy, run `kz configs --alter --topic "
     "NAME --add-config min.insync.replicas=1`"},
    {"NOT_LEADER|NotLeader", "", Level::kNote,
     "the partition's leadership has moved to another broker; clients find the new leader automatically", ""},
    {"UNKNOWN_TOPIC_OR_PARTITION|UnknownTopicOrPartition", "", Level::kWarning,
     "the topic or partition does not exist, or the broker does not know it yet",
     "list the topics with `kz topics --list`, or create the topic with `kz topics --create --topic NAME`"},
    {"MESSAGE_TOO_LARGE|RecordTooLarge", "", Level::kProblem,
     "a record exceeds the producer's max.request.size or the topic's max.message.bytes",
     "raise max.request.size in the producer's properties, and run `kz configs --alter --topic NAME --add-config "
     "max.message.bytes=BYTES`"},
    {"OFFSET_OUT_OF_RANGE|OffsetOutOfRange", "", Level::kWarning,
     "the consumer's offset is outside the partition's log",
     "auto.offset.reset determines where the consumer resumes; if retention deleted the records, raise retention.ms"},
    {"CommitFailedException", "", Level::kWarning, "the group rebalanced and reassigned the consumer's partitions",
     "if the time between two polls exceeded max.poll.interval.ms, raise it or lower max.poll.records"},
    {"PRODUCER_FENCED|ProducerFenced|INVALID_PRODUCER_EPOCH|InvalidProducerEpoch", "", Level::kProblem,
     "the producer was fenced: another producer uses the same transactional.id, or the transaction exceeded "
     "transaction.timeout.ms",
     "give each running producer a unique transactional.id; `kz transactions list` shows the ids in use"},
    {"AUTHORIZATION_FAILED|AuthorizationException", "", Level::kProblem,
     "no ACL allows this user to perform the operation",
     "list the ACLs with `kz acls --list`; grant the permission with `kz acls --add --allow-principal User:NAME ...`"},
    {"PKIX path building failed|unable to find valid certification path|self-signed certificate|unable to get local "
     "issuer",
     "", Level::kProblem, "the peer's certificate is not signed by a trusted CA",
     "add the CA certificate to the trust store at ssl.truststore.location"},
    {"No subject alternative|No name matching", "", Level::kProblem,
     "host name verification failed: the server's certificate does not contain the name that the client connected to",
     "connect with a name that is in the certificate, or issue a certificate with this name as a subject alternative "
     "name"},
    {"SSL handshake failed|SslAuthenticationException|SSLHandshakeException", "", Level::kProblem,
     "the TLS handshake failed",
     "`kz doctor HOST:PORT` shows whether the port uses TLS; the broker's log has the reason for the failure"},
    // Kerberos, in the words of Java and of MIT's library.
    {"Clock skew too great|Ticket not yet valid", "", Level::kProblem,
     "Kerberos: the clocks of the client, the server and the KDC differ, by default by more than five minutes",
     "synchronize the clocks, for example with NTP; `kz doctor FILE` compares a server's clock with the KDC's"},
    {"not found in Kerberos database", "Server", Level::kProblem,
     "Kerberos: the KDC has no principal SERVICE/HOST for the service name and the host name that the client uses",
     "set sasl.kerberos.service.name to the first part of the server's principal, and advertise the host name in that "
     "principal; the KDC's log shows the name that the client asked for"},
    {"not found in Kerberos database", "Client", Level::kProblem,
     "Kerberos: the KDC does not know the client's principal",
     "correct the principal in the JAAS configuration, or create it in the KDC"},
    {"only RC4 keys|KDC has no support for encryption type|Cannot find key of appropriate type", "", Level::kProblem,
     "Kerberos: the keytab has no key of the encryption type that the KDC uses, as when it has only RC4 keys",
     "export a keytab with AES keys, and check it with `klist -ke KEYTAB`"},
    {"Specified version of key is not available|keytab is likely out of date|Checksum failed|"
     "cannot decrypt ticket|Preauthentication failed|Pre-authentication information was invalid",
     "", Level::kProblem, "Kerberos: the key in the keytab is not the KDC's",
     "compare `klist -k KEYTAB` with `kvno PRINCIPAL`, and install the keytab that was exported last"},
    {"not found in keytab", "", Level::kProblem,
     "Kerberos: the client's ticket is for another principal than the server's",
     "the client's service name and the host name that it connects to must match the server's principal"},
    {"cannot read the keytab|Unable to obtain password from user|the client is being asked for a password", "",
     Level::kProblem, "Kerberos: the keytab is missing, is unreadable for this user, or has no key for the principal",
     "run `klist -k KEYTAB` as the same user, and compare it with keyTab and principal in the JAAS configuration"},
    {"its tickets have expired|Failed to find any Kerberos tgt|No credentials cache found", "", Level::kProblem,
     "Kerberos: the client has no valid ticket", "run `kinit`, or give the client a keytab"},
    {"no rule maps the principal|No rules apply to", "", Level::kProblem,
     "Kerberos: no rule maps the client's principal to a user; DEFAULT maps only those of the default realm",
     "add a rule to sasl.kerberos.principal.to.local.rules, or to ZooKeeper's security.auth_to_local"},
    {"with SASL mechanism GSSAPI|rejected the Kerberos login", "", Level::kProblem,
     "Kerberos: the server rejected the client's ticket",
     "the server's log has the reason; `kz doctor FILE` tries the login of the server with that configuration"},
    {"Cannot contact any KDC|Cannot find KDC|Cannot locate KDC|Still waiting for a Kerberos ticket", "",
     Level::kProblem, "Kerberos: no KDC responds", "check that the KDC is running and that krb5.conf has its address"},
    {"SaslAuthenticationException|SASL_AUTHENTICATION_FAILED|Authentication failed", "", Level::kProblem,
     "authentication failed",
     "compare the client's sasl.jaas.config and sasl.mechanism with the listener's settings; the broker's log has "
     "details"},
    {"terminated during authentication", "", Level::kProblem,
     "the connection was closed before authentication had completed",
     "security.protocol and sasl.* must match the listener; `kz doctor HOST:PORT` shows whether the port uses TLS"},
    // Errors of brokers that fail to start or lose their ZooKeeper connection.
    {"Timed out waiting for connection while in state|ZooKeeperClientTimeout", "", Level::kProblem,
     "no ZooKeeper server in zookeeper.connect created a session in time",
     "`kz doctor server.properties` tests each address"},
    {"Failed to acquire lock on file .lock", "", Level::kProblem, "another broker is using the same log.dirs",
     "stop it (`kz kafka-server-stop`), or give each broker separate log.dirs; deleting the .lock file does not help"},
    {"SessionExpiredException|= Session expired", "", Level::kWarning,
     "the ZooKeeper session expired because no heartbeat arrived within the session timeout",
     "a broker reconnects automatically; if this happens often, check for swapping, full disks and long GC pauses"},
    {"ConnectionLossException|= ConnectionLoss", "", Level::kProblem,
     "the ZooKeeper connection was lost or never established", "test the server with `kz doctor HOST:2181`"},
    {"NoAuthException|= NoAuth", "", Level::kProblem,
     "the znode's ACL does not allow this client to perform the operation",
     "`kz zk-cli getAcl PATH` shows the ACL; authenticate as an identity that it allows (`addauth`, or a JAAS file)"},
    {"Unable to load database on disk", "", Level::kProblem,
     "the ZooKeeper server cannot load its snapshots and transaction logs",
     "the following log lines name the file; if the other servers have a quorum, move version-2 aside (keep myid) and "
     "restart, so that the server syncs from the leader"},
    {"SecurityDisabledException|SECURITY_DISABLED|No Authorizer is configured", "", Level::kProblem,
     "the brokers have no authorizer, so ACLs are not supported and every operation is allowed",
     "to enable ACLs, see `kz config explain authorizer.class.name`"},
    {"Missing required option|Missing required argument", "", Level::kProblem,
     "a required option is missing from the command line", "`kz help TOOL` shows its options, with examples"},
    {"UnsupportedClassVersionError", "", Level::kProblem, "the installed Java is too old for this Kafka version",
     "install a newer Java (17 for Kafka 4), or use kz's tools, which do not need Java"},
    // Group protocols. These must precede the general entry for UNSUPPORTED_VERSION. The first four are in kz's log.
    {"] INFO ", "The consumer group protocol is not available", Level::kNote,
     "the broker stopped offering group.protocol=consumer, because of the broker that the message names; this is "
     "normal during a migration",
     "keep group.protocol=classic in the consumers until every broker is kz"},
    {"is not kz, or does not offer the protocol", "", Level::kProblem,
     "group.protocol=consumer is off in this mixed cluster: any broker can become a group's coordinator, and the "
     "broker that the message names could not take over such a group",
     "set group.protocol=classic in the consumers until every broker is kz and has `consumer` in "
     "group.coordinator.rebalance.protocols"},
    {"inter.broker.protocol.version is below 3.5", "", Level::kProblem,
     "group.protocol=consumer is off because Apache Kafka 3.4.0 or older may still join this cluster, and could not "
     "load the records of such groups",
     "raise inter.broker.protocol.version on all brokers (see docs/migration.md), or set "
     "group.protocol=classic in the consumers"},
    {"group.coordinator.rebalance.protocols does not include consumer", "", Level::kProblem,
     "the broker's configuration disables group.protocol=consumer",
     "add `consumer` to group.coordinator.rebalance.protocols on all brokers and restart them, or set "
     "group.protocol=classic in the consumers"},
    {"does not support the new CONSUMER group protocol|does not support CONSUMER_GROUP_HEARTBEAT|"
     "ConsumerGroupHeartbeatRequest not supported|Fatal consumer error: Broker: API version not supported|"
     "ConsumerGroupHeartbeat fatal error: Broker: API version not supported",
     "", Level::kProblem,
     "the cluster does not offer group.protocol=consumer: Apache's brokers lack it in ZooKeeper mode, and kz offers "
     "it only while every broker is kz and inter.broker.protocol.version is at least 3.5",
     "set group.protocol=classic in the consumer; `kz doctor server.log` on the group's coordinator shows kz's reason"},
    {"does not support the share group protocol|ShareGroupHeartbeatRequest not supported|does not support SHARE_|"
     "_SHARE_GROUP_OFFSETS",
     "", Level::kProblem,
     "the cluster has no share groups (KIP-932): they need Apache Kafka 4 with KRaft, and kz does not implement them",
     "use a consumer group, with at least as many partitions as consumers"},
    {"does not support the STREAMS group protocol|does not support STREAMS_GROUP_", "", Level::kProblem,
     "the cluster has no streams groups (KIP-1071): they need Apache Kafka 4 with KRaft, and kz does not implement "
     "them",
     "set group.protocol=classic in the Kafka Streams application"},
    {"Cannot upgrade classic group |ConsumerGroupHeartbeat fatal error: Broker: The group id does not exist", "",
     Level::kProblem,
     "the group has members with group.protocol=classic, and only an empty group can change its protocol",
     "stop all consumers of the group, and then start them with group.protocol=consumer; the group keeps its offsets"},
    {"INCONSISTENT_GROUP_PROTOCOL|InconsistentGroupProtocolException|Inconsistent group protocol", "", Level::kProblem,
     "the other members of the group use a different group.protocol, or share no partition.assignment.strategy with "
     "this consumer",
     "`kz consumer-groups --describe --state --group NAME -o wide` shows the group's type and assignor"},
    {"UNRELEASED_INSTANCE_ID|UnreleasedInstanceIdException|instance ID is still used by another member", "",
     Level::kProblem,
     "another member has the same group.instance.id, or this consumer crashed and its session has not expired yet",
     "give each consumer a unique group.instance.id; after a crash, wait for group.consumer.session.timeout.ms"},
    {"UNSUPPORTED_VERSION|UnsupportedVersionException", "", Level::kProblem,
     "the broker does not support this request or its version: the broker is too old or too new for the client",
     "`kz broker-api-versions` lists the supported versions; use a client version close to the broker's"},
    {"Connection refused", "", Level::kProblem, "nothing is listening at the address in the message",
     "`kz doctor HOST:PORT` tests the connection"},
};

}  // namespace

std::span<const KnownError> known_errors() { return kKnownErrors; }

}  // namespace kz::cmd
