#include "cmd/dev/dev.h"

#include "cmd/dev/dev_run.h"
#include "cmd/dev/dev_verbs.h"
#include "cmd/terminal/rows.h"

namespace kz::cmd {
namespace {

constexpr Option kOptions[] = {
    {.name = "brokers",
     .kind = ArgKind::kInt,
     .metavar = "N",
     .help = "Number of brokers. They get the ids 0, 1, ... and consecutive ports starting at --port. The default "
             "replication factor is the number of brokers, up to 3. With a verb, it selects the cluster that was "
             "started with it.",
     .default_value = "1",
     .of_sub = kEveryVerb},
    {.name = "zookeepers",
     .kind = ArgKind::kInt,
     .metavar = "N",
     .help = "Number of ZooKeeper servers. They get the ids 1, 2, ... and consecutive ports starting at "
             "--zookeeper-port. With a verb, it selects the cluster that was started with it.",
     .default_value = "1",
     .of_sub = kEveryVerb},
    {.name = "topic",
     .kind = ArgKind::kString,
     .metavar = "TOPIC",
     .help = "At the start, a topic to create unless it exists, as NAME[:PARTITIONS[:REPLICAS]]. With a verb, the "
             "topic to match.",
     .repeatable = true,
     .of_sub = "(none)|requests|fault add"},
    {"secure", ArgKind::kFlag, "",
     "Require TLS and a SCRAM login on the brokers. Writes client settings for Java and librdkafka to security/ in the "
     "data directory. kz's tools use them by themselves."},
    {"port", ArgKind::kInt, "PORT", "Port of the first broker. 0 picks a free port and prints it.", "9092"},
    {"zookeeper-port", ArgKind::kInt, "PORT",
     "Client port of the first ZooKeeper server. 0 picks a free port and prints it.", "2181"},
    {"metrics-port", ArgKind::kInt, "PORT",
     "Port of the first broker's metrics endpoint (/metrics for Prometheus, /live and /ready). The other brokers and "
     "then ZooKeeper use the following ports. 0 picks free ports and prints them. Disabled by default."},
    {"ui-port", ArgKind::kInt, "PORT",
     "Port of the web console. 0 picks a free port and prints it. Default: 8080, or a free port if that is taken."},
    {"no-ui", ArgKind::kFlag, "", "Do not start the web console."},
    {"api-port", ArgKind::kInt, "PORT",
     "Serve the verbs as an HTTP API on this port, to all users and without a login. 0 picks a free port and prints "
     "it. Disabled by default."},
    {"api-host", ArgKind::kString, "ADDRESS",
     "The address of --api-port. Anyone who can reach it controls the cluster and can read the password of --secure.",
     "127.0.0.1"},
    {.name = "data-dir",
     .kind = ArgKind::kString,
     .metavar = "DIR",
     .help = "Data directory. Default: $XDG_DATA_HOME/kz/dev or ~/.local/share/kz/dev, with the suffix -N for N "
             "brokers, or -N-M with M ZooKeeper servers.",
     .of_sub = kEveryVerb},
    {"host", ArgKind::kString, "ADDRESS",
     "The address that all servers listen on. Brokers on 127.0.0.1 also listen on ::1.", "127.0.0.1"},
    {"advertised-host", ArgKind::kString, "NAME",
     "The host name advertised to clients. Default: --host, or this machine's name if --host is 0.0.0.0."},
    {"config", ArgKind::kString, "FILE",
     "A server.properties file for the brokers. kz dev rejects listeners and advertised.listeners. It overrides "
     "zookeeper.connect and log.dirs, and also broker.id if there are several brokers."},
    {.name = "override",
     .kind = ArgKind::kString,
     .metavar = "KEY=VALUE",
     .help = "A setting for the brokers. It overrides --config. An unknown key is an error.",
     .repeatable = true},
    {"ephemeral", ArgKind::kFlag, "",
     "Start a cluster for one test: with free ports, the HTTP API, a temporary directory, and without kz.toml. Prints "
     "one line of JSON when it is ready. When standard input closes, it deletes its data and exits."},
    {"fresh", ArgKind::kFlag, "", "Delete all existing data first. Only allowed on a directory that kz dev created."},
    {"verbose", ArgKind::kFlag, "", "Log to standard output instead of kz-dev.log in the data directory."},
    {.name = "keep-session",
     .help =
         "Leave the broker's ZooKeeper session open, as a crash of Apache Kafka or of a whole machine does. The broker "
         "keeps its partitions until the session expires, after zookeeper.session.timeout.ms.",
     .of_sub = "kill"},
    {.name = "from",
     .kind = ArgKind::kString,
     .metavar = "servers|clients",
     .help = "Whose traffic no longer reaches the server. Default: servers.",
     .choices = "servers|clients",
     .of_sub = "isolate"},
    {.name = "member",
     .kind = ArgKind::kString,
     .metavar = "ID",
     .help = "Evict only the members with this member id, group.instance.id or client.id. Default: all members.",
     .of_sub = "evict"},
    {.name = "api",
     .kind = ArgKind::kString,
     .metavar = "API",
     .help = "The requests to match, such as produce, offset-commit or, for a fault, zookeeper.create.",
     .of_sub = "requests|fault add"},
    {.name = "broker",
     .kind = ArgKind::kInt,
     .metavar = "ID",
     .help = "Match only requests to this broker.",
     .of_sub = "requests|fault add"},
    {.name = "partition",
     .kind = ArgKind::kInt,
     .metavar = "N",
     .help = "Match only this partition.",
     .of_sub = "fault add"},
    {.name = "group",
     .kind = ArgKind::kString,
     .metavar = "GROUP",
     .help = "Match only this group.",
     .of_sub = "requests|fault add"},
    {.name = "client-id",
     .kind = ArgKind::kString,
     .metavar = "ID",
     .help = "Match only clients with this client.id.",
     .of_sub = "requests|fault add"},
    {.name = "path",
     .kind = ArgKind::kString,
     .metavar = "ZNODE",
     .help = "A fault matches only this znode and those below it. expire-session selects the owner of this ephemeral "
             "znode.",
     .of_sub = "expire-session|fault add"},
    {.name = "error",
     .kind = ArgKind::kString,
     .metavar = "NAME",
     .help =
         "Respond with this error, such as NOT_ENOUGH_REPLICAS, instead of executing the matching part of the request.",
     .of_sub = "fault add"},
    {.name = "delay",
     .kind = ArgKind::kLong,
     .metavar = "DURATION",
     .help = "Execute the request, and delay its response.",
     .of_sub = "fault add",
     .unit = Unit::kMilliseconds},
    {.name = "drop-response",
     .help = "Execute the request, and close the connection instead of responding.",
     .of_sub = "fault add"},
    {.name = "times",
     .kind = ArgKind::kInt,
     .metavar = "N",
     .help = "Apply the fault to this number of requests. Default: until it is removed.",
     .of_sub = "fault add"},
    {.name = "hits",
     .kind = ArgKind::kInt,
     .metavar = "N",
     .help = "The number of hits to wait for. Default: the fault's --times, or 1.",
     .of_sub = "fault wait"},
    {.name = "members",
     .kind = ArgKind::kInt,
     .metavar = "N",
     .help = "The number of members to wait for. Default: at least one.",
     .of_sub = "wait group"},
    {.name = "lag",
     .kind = ArgKind::kLong,
     .metavar = "N",
     .help = "Wait instead until at most this number of records follow the group's committed offsets. The group may be "
             "empty.",
     .of_sub = "wait group"},
    {.name = "timeout",
     .kind = ArgKind::kLong,
     .metavar = "DURATION",
     .help = "Fail after this time. Default: 30s.",
     .of_sub = "fault wait|wait group|wait stable",
     .unit = Unit::kMilliseconds},
    {.name = "output",
     .kind = ArgKind::kString,
     .metavar = kFormatNames,
     .help = "Output format. The field names are stable.",
     .short_name = 'o',
     .choices = kFormatNames,
     .of_sub = "status|requests|fault add|fault list"},
};

constexpr Verb kDevVerbs[] = {
    {"", "", "Start the cluster."},
    {"status", "", "List the servers with their states and roles.", run_dev_verb},
    {"start", "SERVER", "Start a stopped server with its data, and wait until it is in sync.", run_dev_verb},
    {"stop", "[SERVER]", "Shut down a server gracefully, or the whole cluster.", run_dev_verb},
    {"restart", "[SERVER]", "Restart one server, or each broker in turn. Each is in sync before the next one stops.",
     run_dev_verb},
    {"kill", "SERVER", "Simulate a crash of a server. Without --keep-session, the failover is immediate.",
     run_dev_verb},
    {"pause", "SERVER",
     "Freeze a server, like a long GC pause. Its connections stay open. The failover follows after some seconds.",
     run_dev_verb},
    {"resume", "[SERVER]", "Let a paused server continue, or all of them.", run_dev_verb},
    {"isolate", "SERVER",
     "Cut a server off from the other servers, or from the clients. The other side still reaches it.", run_dev_verb},
    {"heal", "[SERVER]", "End the isolation of a server, or of all.", run_dev_verb},
    {"expire-session", "[SESSION]", "Expire a ZooKeeper session.", run_dev_verb},
    {"evict", "GROUP", "Remove members from a consumer group, as after their session timeout.", run_dev_verb},
    {"requests", "", "List the recent requests of Kafka clients, oldest first.", run_dev_verb},
    {"fault add", "", "Fail, delay or drop the responses to clients. The oldest fault that matches a request applies.",
     run_dev_verb},
    {"fault list", "", "List the faults with their hit counts.", run_dev_verb},
    {"fault wait", "ID", "Wait until requests have hit a fault.", run_dev_verb},
    {"fault remove", "ID", "Remove a fault.", run_dev_verb},
    {"fault clear", "", "Remove all faults.", run_dev_verb},
    {"wait group", "GROUP",
     "Wait until a consumer group is stable and its members fetch their partitions, so that they receive the next "
     "record.",
     run_dev_verb},
    {"wait stable", "", "Wait until all failovers are complete and the running replicas are in sync.", run_dev_verb}};

}  // namespace

const Command kDevCommand{
    .name = "dev",
    .aliases = {},
    .summary = "Run a local ZooKeeper and Kafka cluster",
    .synopsis = "[VERB] [OPTION]...",
    .description =
        "Starts a ZooKeeper server and a Kafka broker in one process, prints their addresses and the data directory, "
        "and runs until Ctrl-C. The defaults suit local development: topics have up to three replicas, consumer "
        "groups have no initial rebalance delay, and leaders do not move back to their preferred replicas.\n\n"
        "It also starts the web console, which serves only you unless it has users (see `kz help ui`). If --host is "
        "not a loopback address, the console listens "
        "on it only if it has users, and otherwise on 127.0.0.1.\n\n"
        "The verbs make the running cluster fail, from another terminal. If you started the cluster with --data-dir, "
        "pass the same option with each verb.\n\n"
        "SERVER is a broker id such as 0, controller, leader:TOPIC-PARTITION, coordinator:GROUP, zookeeper:ID, "
        "zookeeper:leader or zookeeper:follower. A role names the server that has it now. To start, resume or heal, it "
        "names the server that failed under that role.\n\n"
        "The exit status is 1 if a port is in use, or if the data directory is in use, is not writable or was created "
        "for a different number of servers.",
    .options = kOptions,
    .grammar = Grammar::kPlain,
    .run = run_dev,
    .examples =
        "kz dev\n"
        "kz dev --brokers 3 --zookeepers 3 --topic orders:6\n"
        "kz dev kill zookeeper:leader\n"
        "kz dev kill coordinator:billing --keep-session\n"
        "kz dev pause leader:orders-0\n"
        "kz dev fault add --api produce --drop-response --times 1\n"
        "kz dev wait group billing --lag 0\n"
        "kz dev requests --api produce\n"
        "kz dev status -o json\n",
    .verbs = kDevVerbs};

}  // namespace kz::cmd
