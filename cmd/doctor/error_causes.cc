#include "cmd/doctor/error_causes.h"

namespace kz::cmd {
namespace {

constexpr const char* kBrokerAway =
    "another broker did not answer this one: it was stopped, it died, or a firewall is between the two";
constexpr const char* kWhoIsAway = "`kz status` shows which brokers are missing now";

constexpr const char* kIdInUse =
    "the broker.id is in use: by another broker, or by this one's session from before a crash, which ends within "
    "zookeeper.session.timeout.ms";
constexpr const char* kOtherId =
    "start it again after that time; if it fails again, give it another broker.id (`kz doctor server.properties` "
    "names who has it)";
constexpr const char* kSlowProbe =
    "the probe's command took longer than the probe may: each of Apache's tools starts a JVM first, and a broker that "
    "checks its logs does not answer yet";
constexpr const char* kProbeRemedy =
    "let it call kz's tools, which answer in milliseconds, and give it a timeoutSeconds and failureThreshold for a "
    "start after a crash";
constexpr const char* kOutOfMemory =
    "the container used more memory than it may: a second JVM, as each of Apache's tools is one, counts beside the "
    "broker";
constexpr const char* kMemoryRemedy =
    "call kz's tools there, which take some 15 MB, or raise the limit above -Xmx and what the tools take";

// Sources of the texts: NetworkClient.java, AdminUtils.scala, KafkaZkClient.scala,
// BrokerMetadataCheckpoint.scala, KafkaServer.scala, DefaultAutoTopicCreationManager.scala @ 2.7.1 and 3.4.0;
// QuorumCnxManager.java, QuorumPeerConfig.java, FileTxnLog.java @ 3.8.0.
constexpr KnownError kKnownErrors[] = {
    {"Bootstrap broker ", ":2181 (id: -", Level::kProblem,
     "the client was given ZooKeeper's address: port 2181 is ZooKeeper's, and a client of Kafka asks a broker",
     "give --bootstrap-server (--broker-list) the brokers' own port, mostly 9092; `kz doctor HOST:2181` shows which "
     "brokers there are"},
    {"Bootstrap broker ", " disconnected", Level::kProblem,
     "what listens at that address does not speak Kafka's plain protocol: an SSL or SASL listener, or another service",
     "`kz doctor HOST:PORT` says what answers there"},
    {"larger than available brokers|InvalidReplicationFactor|INVALID_REPLICATION_FACTOR", "", Level::kProblem,
     "a topic was to have more replicas than brokers are in the cluster: the others have not started, have a broker.id "
     "that is taken, or are kept from ZooKeeper by a firewall",
     "`kz status` shows which brokers are there; `kz doctor server.properties` on the host of a missing one says why"},
    {"Number of alive brokers ", "offsets topic", Level::kProblem,
     "consumer groups wait for ever: the topic of their offsets needs more replicas than there are brokers",
     "start more brokers, or set offsets.topic.replication.factor to their number in server.properties and restart"},
    {"oordinatorNotAvailable|COORDINATOR_NOT_AVAILABLE|oordinator is not available", "", Level::kWarning,
     "the group's coordinator is just starting, or the topic of the offsets cannot be made: "
     "offsets.topic.replication.factor is larger than the number of brokers",
     "if it lasts, `kz doctor` without a word compares the two, and `kz status` names partitions without a leader"},
    {"o route host|o route to host|NoRouteToHost", "", Level::kProblem,
     "a firewall on that host turns connections away, or the host is off",
     "on that host `systemctl stop firewalld`, or open the ports: 2181, 2888 and 3888 for ZooKeeper, 9092 for Kafka"},
    {"Cannot open channel to ", " at election address", Level::kWarning,
     "another server of the ensemble does not answer on its election port: it has not started yet, or a firewall is "
     "between them",
     "start it; if the line comes again, `kz doctor zoo.cfg` here says what its port does"},
    {"OutOfMemoryError: Map failed", "", Level::kProblem,
     "the broker has mapped as many files as the system lets a process: two for each segment of its logs",
     "`sysctl -w vm.max_map_count=262144`, and the same line in /etc/sysctl.conf; fewer segments need fewer"},
    {"OutOfMemoryError: Java heap space", "", Level::kProblem,
     "in a client or tool this is mostly a plain connection to a TLS port, whose answer is taken for a length of 300 "
     "MB",
     "set security.protocol=SSL in the client's properties (--command-config); `kz doctor HOST:PORT` tells whether the "
     "port speaks TLS"},
    {"Invalid receive (size = |InvalidReceiveException", "", Level::kProblem,
     "somebody speaks TLS or HTTP to a plain port, whose first bytes are taken for a length",
     "clients of this port need security.protocol=PLAINTEXT (SASL_PLAINTEXT with a login); those with TLS belong to a "
     "listener SSL:// of its own"},
    // Between brokers; the lines behind these are clients'.
    {"targetBrokerId=", "could not be established", Level::kWarning, kBrokerAway, kWhoIsAway},
    {"replicaId=", "could not be established", Level::kWarning, kBrokerAway, kWhoIsAway},
    {"to the controller] ", "could not be established", Level::kWarning, kBrokerAway, kWhoIsAway},
    {"BrokerToControllerChannelManager", "could not be established", Level::kWarning, kBrokerAway, kWhoIsAway},
    {"Connection to node -", "could not be established", Level::kProblem,
     "nobody answers at the bootstrap address: the broker is not running, or listens at another address",
     "`kz doctor HOST:PORT` says which; `listeners` in server.properties is where the broker listens"},
    {"Connection to node ", "could not be established", Level::kProblem,
     "the bootstrap server answered, and sent the client to an address that it cannot reach: the broker's "
     "advertised.listeners",
     "set advertised.listeners to an address that clients reach, and restart the broker; `kz doctor` from the client's "
     "host tries each"},
    {"/brokers/ids/", "already", Level::kProblem, kIdInUse, kOtherId},
    {"NodeExistsException: KeeperErrorCode = NodeExists for /", "", Level::kNote,
     "a znode that was to be made is there already", ""},
    {"NodeExistsException", "", Level::kProblem, kIdInUse, kOtherId},  // the same broker's next line
    {"doesn't match stored clusterId|InconsistentClusterId", "", Level::kProblem,
     "the data in log.dirs belongs to another cluster than ZooKeeper has: zookeeper.connect is wrong, or ZooKeeper has "
     "lost its data",
     "`kz doctor server.properties` shows both ids and the file, and what is safe"},
    {"doesn't match stored broker|InconsistentBrokerId", "", Level::kProblem,
     "broker.id was changed, or the data in log.dirs is another broker's",
     "set broker.id back to the stored one; `kz doctor server.properties` shows both"},
    {"in advertised listeners are already registered by broker ", "", Level::kProblem,
     "two brokers tell clients the same address, such as localhost:9092 on several hosts",
     "set advertised.listeners (or listeners) of each to an address of its own that the other hosts reach"},
    {"BrokerMetadata is not consistent across log.dirs", "", Level::kProblem,
     "log.dirs names directories of different brokers or clusters: the lines below it say whose each is",
     "take out of log.dirs what is not this broker's"},
    {"zookeeper is not a recognized option", "", Level::kProblem, "Kafka 3.0 took --zookeeper away from its tools",
     "use --bootstrap-server with a broker's address; kz's tools take both"},
    {"kafka-preferred-replica-election", "not found", Level::kProblem, "Kafka 3.0 took this script away",
     "`kafka-leader-election.sh --election-type preferred --all-topic-partitions`; kz has both"},
    {"Could not find or load main class kafka.", "", Level::kProblem,
     "the class belongs to another release of Kafka, where many have moved to org.apache.kafka.tools",
     "call the script in bin/ that starts it, or `kz run-class CLASS`, which knows the names of all releases"},
    {"is not a recognized option", "", Level::kProblem, "the option belongs to another release of the tool",
     "kz's tools take the spellings of all releases from 2.7 on: `kz help TOOL`"},
    {"Skipping recovery for all logs", "", Level::kNote, "the broker was shut down cleanly", ""},
    {"Attempting recovery for all logs|Recovering unflushed segment", "", Level::kWarning,
     "the broker was not shut down cleanly and checks its logs before it serves, which takes minutes for large ones",
     "let it finish: whatever restarts it meanwhile (a liveness probe) makes it begin anew; raise "
     "num.recovery.threads.per.data.dir"},
    {"probe failed|probe errored|ealth check exceeded timeout", "", Level::kWarning, kSlowProbe, kProbeRemedy},
    {"OOMKilled|Exited (137)|exit code 137|exited with code 137", "", Level::kProblem, kOutOfMemory, kMemoryRemedy},
    {"Exit Code:", "137", Level::kProblem, kOutOfMemory, kMemoryRemedy},
    {"insufficient memory for the Java Runtime|Cannot allocate memory", "", Level::kProblem,
     "there is no room for another JVM: each of Apache's tools is one, beside the broker's",
     "call kz's tools there, which take some 15 MB, or lower -Xmx in KAFKA_HEAP_OPTS"},
    {"Timed out waiting for a node assignment|Call(callName=", "", Level::kProblem,
     "no broker answered in time: the address is wrong, or the listener there wants TLS or a login",
     "`kz doctor HOST:PORT` with the address that the tool was given says which"},
    {"not present in metadata after", "", Level::kProblem,
     "the producer waited in vain for the topic or its partition: it does not exist, or no broker answers",
     "`kz topics --list` shows the topics, `kz doctor HOST:PORT` whether a broker answers"},
    {"LEADER_NOT_AVAILABLE|LeaderNotAvailable", "", Level::kWarning,
     "the partition has no leader: the topic is just being made, or the brokers with its replicas are gone",
     "once after a topic is made it means nothing; if it comes again, `kz status` names the partitions"},
    {"No space left on device", "", Level::kProblem, "a disk is full",
     "`df -h` shows which; for Kafka shorten retention.ms of large topics, for ZooKeeper `kz zk-cleanup`"},
    {"Too many open files", "", Level::kProblem, "the process has used up its file descriptors",
     "raise the limit (`ulimit -n`, LimitNOFILE= of a systemd unit) to 100000 and restart"},
    {"Address already in use", "", Level::kProblem,
     "another process listens on the port, mostly an older start of the same",
     "`ss -ltnp` shows who; end it, or choose another port"},
    {"myid file is missing", "", Level::kProblem, "the server does not know which server.N line of zoo.cfg is its own",
     "write that number into the file myid in dataDir: `echo 1 > DATADIR/myid`"},
    {"not in the peer list", "", Level::kProblem, "the number in dataDir's file myid has no server.N line in zoo.cfg",
     "write the number of this host's line into myid, or add the line on all servers"},
    {"Unreasonable length", "", Level::kProblem, "a record is larger than jute.maxbuffer lets this process read",
     "start it with a larger one, as the others have: SERVER_JVMFLAGS=-Djute.maxbuffer=BYTES"},
    {"not currently serving requests", "", Level::kProblem,
     "the ZooKeeper server runs without a quorum: fewer than half of the ensemble see each other",
     "`kz doctor zoo.cfg` on its host says which of the others do not answer"},
    {"Error contacting service. It is probably not running", "", Level::kProblem,
     "no ZooKeeper server answers at the clientPort of zoo.cfg",
     "its log says why it ended; `kz doctor zoo.cfg` looks at what it needs"},
    {"UnknownHostException", "", Level::kProblem, "a host's name does not resolve on the machine of this log",
     "add it to DNS or to /etc/hosts there"},
    // What clients are told.
    {"NOT_ENOUGH_REPLICAS|NotEnoughReplicas", "", Level::kProblem,
     "acks=all wants min.insync.replicas replicas in sync, and fewer are: brokers are away or behind",
     "`kz status` shows which; where one replica is enough, `kz configs --alter --topic NAME --add-config "
     "min.insync.replicas=1`"},
    {"NOT_LEADER|NotLeader", "", Level::kNote,
     "the partition's leader has moved to another broker; clients find it by themselves", ""},
    {"UNKNOWN_TOPIC_OR_PARTITION|UnknownTopicOrPartition", "", Level::kWarning,
     "there is no such topic or partition: its name is wrong, or it was just made or deleted",
     "`kz topics --list` shows the topics; `kz topics --create --topic NAME` makes one"},
    {"MESSAGE_TOO_LARGE|RecordTooLarge", "", Level::kProblem,
     "a record is larger than the producer's max.request.size or the topic's max.message.bytes allows",
     "raise both: the first in the producer's properties, the second by `kz configs --alter --topic NAME --add-config "
     "max.message.bytes=BYTES`"},
    {"OFFSET_OUT_OF_RANGE|OffsetOutOfRange", "", Level::kWarning,
     "the next record of a consumer is there no more: it was away for longer than the topic keeps records",
     "auto.offset.reset says where it goes on; a longer retention.ms gives it more time"},
    {"CommitFailedException", "", Level::kWarning,
     "the group has given the consumer's partitions to others, mostly because it took longer than max.poll.interval.ms "
     "for the records of one poll",
     "lower max.poll.records or raise max.poll.interval.ms in the consumer's properties"},
    {"PRODUCER_FENCED|ProducerFenced|INVALID_PRODUCER_EPOCH|InvalidProducerEpoch", "", Level::kProblem,
     "another producer has taken over the transactional.id, or the transaction was open for longer than "
     "transaction.timeout.ms",
     "give each running producer a transactional.id of its own; `kz transactions list` shows those in use"},
    {"AUTHORIZATION_FAILED|AuthorizationException", "", Level::kProblem, "no access list allows this user to do that",
     "`kz acls --list` shows who may do what; `kz acls --add --allow-principal User:NAME ...` gives the right"},
    {"PKIX path building failed|unable to find valid certification path|self-signed certificate|unable to get local "
     "issuer",
     "", Level::kProblem, "the other side's certificate comes from an authority that is not trusted here",
     "put the authority's certificate into the store of ssl.truststore.location"},
    {"No subject alternative|No name matching", "", Level::kProblem,
     "the certificate does not have the name by which the server was called",
     "call it by a name of the certificate, or have one made with this name"},
    {"SSL handshake failed|SslAuthenticationException|SSLHandshakeException", "", Level::kProblem,
     "the two sides did not agree on TLS: one of them speaks none, or does not trust the other's certificate",
     "`kz doctor HOST:PORT` says whether the port speaks TLS; the broker's log says what it did not like"},
    {"SaslAuthenticationException|SASL_AUTHENTICATION_FAILED|Authentication failed", "", Level::kProblem,
     "the broker does not know the user, or the password is wrong",
     "compare sasl.jaas.config and sasl.mechanism of the client with what the broker's listener takes; its log says "
     "more"},
    {"terminated during authentication", "", Level::kProblem,
     "the listener wants another login than the client's, or TLS",
     "set security.protocol and sasl.* as the broker's listener has them; `kz doctor HOST:PORT` says what answers "
     "there"},
    // What brokers say when they do not start, or lose ZooKeeper.
    {"Timed out waiting for connection while in state|ZooKeeperClientTimeout", "", Level::kProblem,
     "no ZooKeeper server answers at zookeeper.connect",
     "start ZooKeeper first; `kz doctor server.properties` tries each address"},
    {"Failed to acquire lock on file .lock", "", Level::kProblem,
     "another broker runs on the same log.dirs, mostly an older start of this one",
     "end it (`kz kafka-server-stop`), or give each broker a log.dirs of its own; removing the file .lock does not "
     "help"},
    {"SessionExpiredException|= Session expired", "", Level::kWarning,
     "ZooKeeper did not hear from this client for its session's timeout: the machine or the JVM stood still, or the "
     "network was gone",
     "a broker comes back by itself; if it happens often, look for swapping, full disks and long garbage collections"},
    {"ConnectionLossException|= ConnectionLoss", "", Level::kProblem,
     "the connection to ZooKeeper ended, or there was none: no server answers, or it has no quorum",
     "`kz doctor HOST:2181` says what answers there"},
    {"NoAuthException|= NoAuth", "", Level::kProblem, "the znode's access list does not allow this client to do that",
     "`kz zk-cli getAcl PATH` shows the list; log in as its owner (`addauth`, or a JAAS file)"},
    {"Unable to load database on disk", "", Level::kProblem,
     "the ZooKeeper server cannot read its snapshots and logs: a file is damaged or missing, or the disk is full",
     "the next lines name the file; where the others of the ensemble run, move version-2 aside: it is filled from them "
     "(keep myid)"},
    {"SecurityDisabledException|SECURITY_DISABLED|No Authorizer is configured", "", Level::kProblem,
     "the brokers keep no access lists: everybody may do everything",
     "`kz config explain authorizer.class.name` says how they begin to"},
    {"Missing required option|Missing required argument", "", Level::kProblem,
     "the tool was not told something that it needs", "`kz help TOOL` shows its options, with examples"},
    {"UnsupportedClassVersionError", "", Level::kProblem, "Java is older than this release of Kafka needs",
     "install a newer one (17 for Kafka 4), or use kz's tools, which need none"},
    {"UNSUPPORTED_VERSION|UnsupportedVersionException", "", Level::kProblem,
     "the broker is of a release that does not know the request, or no longer",
     "`kz broker-api-versions` shows what it takes; use a client of about its release"},
    {"Connection refused", "", Level::kProblem, "nobody listens at the address that the line names",
     "start what should be there; `kz doctor HOST:PORT` tries it"},
};

}  // namespace

std::span<const KnownError> known_errors() { return kKnownErrors; }

}  // namespace kz::cmd
