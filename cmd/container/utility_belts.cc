// cub, dub and ub: the programs with which start scripts and health checks wait for services in Confluent's images.
// Source: cub.py and dub.py of confluentinc/confluent-docker-utils; ub.go of confluentinc/common-docker.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>

#include "cmd/cli/command_line.h"
#include "cmd/container/container.h"
#include "cmd/container/mapping/broker_mapping.h"
#include "cmd/container/mapping/topic_file.h"
#include "cmd/container/probes.h"
#include "cmd/container/system_host.h"
#include "cmd/environment/system_properties.h"
#include "cmd/kafka_client/properties_file.h"
#include "cmd/zk_client/znodes.h"
#include "core/admin/cluster.h"
#include "core/admin/propagation.h"
#include "core/admin/topics.h"
#include "core/base/failure.h"
#include "core/kafka/znode/paths.h"
#include "core/text/host_port.h"
#include "core/text/text.h"

namespace kz::cmd {
namespace container {
namespace {

constexpr int kUsageStatus = 2;  // of Python's argparse

// An action's arguments. The dispatcher has checked their number, and those named TIMEOUT, PORT and BROKERS.
struct ActionCall {
  const Parsed& options;
  std::vector<std::string> words;
  std::chrono::milliseconds timeout{};
  uint16_t port = 0;
  size_t brokers = 0;

  int32_t timeout_ms() const { return static_cast<int32_t>(std::clamp<int64_t>(timeout.count(), 1000, INT32_MAX)); }
};

template <class T, class E>
Fallible<T> or_message(std::expected<T, E> result) {
  if (!result) return failure(result.error().message);
  return Fallible<T>(std::move(*result));
}

Fallible<std::unique_ptr<Znodes>> connect_to_zookeeper(const std::string& connect, const ActionCall& call) {
  return or_message(Znodes::open(connect, {}, false, call.timeout_ms(), call.timeout_ms()));
}

Fallible<void> zk_ready(const ActionCall& call) {
  KZ_RETURN_IF_ERROR(connect_to_zookeeper(call.words[0].substr(0, call.words[0].find('/')), call));
  return {};
}

// Returns the address of a registered broker's listener with that name or protocol.
Fallible<std::string> registered_broker(Znodes& znodes, const std::string& listener) {
  KZ_TRY(const auto ids, or_message(znodes.children(zkpath::kBrokerIds)));
  for (const std::string& id : ids) {
    const auto node = zkdata::decode_broker(0, znodes.content(std::string(zkpath::kBrokerIds) + "/" + id).value_or(""));
    if (!node) continue;
    for (const kafka::Endpoint& endpoint : node->endpoints) {
      if (endpoint.listener != listener && endpoint.security_protocol != listener) continue;
      return host_port_text(endpoint.host, endpoint.port);
    }
  }
  return failure("no broker with a " + listener + " listener is registered");
}

// A broker's name may not resolve before its container runs, so each attempt opens a new session.
Fallible<std::unique_ptr<AdminSession>> open_session(const std::string& servers, const std::string& file) {
  constexpr int32_t kAttemptMs = 2000;
  auto session = AdminSession::open(servers, file);
  if (!session) return failure(session.error().cause().empty() ? session.error().message : session.error().cause());
  (*session)->set_timeout(kAttemptMs);
  return std::move(*session);
}

Fallible<std::string> servers_in_file(const std::string& file) {
  KZ_TRY(auto properties, or_message(read_properties_file(file)));
  if (!properties.contains("bootstrap.servers")) return failure(file + " does not set bootstrap.servers");
  return properties["bootstrap.servers"];
}

Fallible<void> kafka_ready(const ActionCall& call) {
  const std::string file = call.options.get("config");
  std::string servers = call.options.get("bootstrap_broker_list");
  std::unique_ptr<Znodes> znodes;
  if (servers.empty() && call.options.has("zookeeper_connect")) {
    KZ_TRY(znodes, connect_to_zookeeper(call.options.get("zookeeper_connect"), call));
  } else if (servers.empty()) {
    if (file.empty()) return failure("one of -b and -z is required");
    KZ_TRY(servers, servers_in_file(file));
  }
  return retry_for(call.timeout, [&]() -> Fallible<void> {
    if (znodes) {
      KZ_TRY(servers, registered_broker(*znodes, upper(call.options.get("security-protocol"))));
    }
    KZ_TRY(const auto session, open_session(servers, file));
    KZ_TRY(const auto cluster, or_message(session->run(admin::describe_cluster)));
    if (cluster.nodes.size() >= call.brokers) return {};
    return failure(fmt::format("expected {} brokers, but found only {}", call.brokers, cluster.nodes.size()));
  });
}

Fallible<void> print_listeners(const ActionCall& call) {
  if (trim(call.words[0]).empty()) return failure("the list of listeners is empty");
  fmt::print("{}\n", listeners_of_advertised(call.words[0]));
  return {};
}

Fallible<void> ensure_one_topic(AdminSession& session, admin::NewTopic wanted, bool create) {
  auto found = session.run(admin::describe_topics, {wanted.name});
  if (!found && found.error().code == admin::AdminErrc::kNotFound && create) {
    wanted.may_exist = true;
    const auto created = session.run(admin::create_topic, wanted);
    if (!created && created.error().kafka_error != kafka::ErrorCode::kTopicAlreadyExists)
      return failure(created.error().message);
    session.wait(admin::await_topics, std::vector{wanted.name}, 1);
    if (created) return {};
    found = session.run(admin::describe_topics, {wanted.name});
  }
  if (!found) return failure(found.error().message);
  KZ_TRY(const auto details, or_message(session.run(admin::describe_topic_details, std::move(*found))));
  for (const admin::TopicDescription& topic : details.topics) {
    if (wanted.partitions > 0 && std::ssize(topic.partitions) != wanted.partitions) {
      return failure(fmt::format("it has {} partitions, not {}", topic.partitions.size(), wanted.partitions));
    }
    if (wanted.replication_factor > 0 &&
        topic.replication_factor(0) != static_cast<size_t>(wanted.replication_factor)) {
      return failure(fmt::format("it has {} replicas, not {}", topic.replication_factor(0), wanted.replication_factor));
    }
    for (const auto& entry : wanted.configs) {
      const auto actual = std::ranges::find(topic.configs, entry.first, &std::pair<std::string, std::string>::first);
      const config::ConfigKey* key = config::find_topic_key(entry.first);
      const std::string value = actual != topic.configs.end() ? actual->second
                                : key && key->default_value   ? key->default_value
                                                              : "";
      if (value != entry.second) return failure(fmt::format("it has {}={}, not {}", entry.first, value, entry.second));
    }
  }
  return {};
}

Fallible<void> ensure_topics(const ActionCall& call) {
  const auto text = SystemHost().read(call.words[1]);
  const auto topics = text ? parse_topic_file(*text) : std::unexpected(text.error());
  if (!topics) return failure(call.words[1], topics.error());
  KZ_TRY(const std::string servers, servers_in_file(call.words[0]));
  KZ_TRY(const auto session, open_session(servers, call.words[0]));
  session->set_timeout(call.timeout_ms());
  for (const admin::NewTopic& topic : *topics) {
    const Fallible<void> ensured = ensure_one_topic(*session, topic, call.options.has("create_if_not_exists"));
    if (!ensured) return failure("topic " + topic.name, ensured.error());
  }
  return {};
}

Fallible<void> wait_for_url(const ActionCall& call, const std::string& url, std::string_view expected_text) {
  return retry_for(call.timeout, [&]() -> Fallible<void> {
    const auto body = probe_url(url);
    if (body && body->contains(expected_text)) return {};
    return failure(url + ": " + (body ? fmt::format("the response lacks '{}'", expected_text) : body.error().text()));
  });
}

Fallible<void> service_ready(const ActionCall& call, const char* path, std::string_view expected_text) {
  const std::string address = host_port_text(call.words[0], call.port);
  return wait_for_url(call, (call.options.has("secure") ? "https://" : "http://") + address + path, expected_text);
}

Fallible<void> ensure_variable(const ActionCall& call) {
  const auto is_set = [](const std::string& name) { return !process_variable(name.c_str()).empty(); };
  if (std::ranges::any_of(call.words, is_set)) return {};
  return failure(fmt::format("{} is required", fmt::join(call.words, " or ")));
}

Fallible<void> check_path(const std::string& path, const std::string& mode) {
  const std::map<std::string, int> modes{
      {"writable", W_OK}, {"readable", R_OK}, {"executable", X_OK}, {"exists", F_OK}, {"existence", F_OK}};
  if (!modes.contains(mode)) return failure("'" + mode + "' is not writable, readable, executable or exists");
  if (::access(path.c_str(), modes.at(mode)) == 0) return {};
  return failure(path + (modes.at(mode) == F_OK ? " does not exist" : " is not " + mode));
}

struct Action {
  std::string_view name;
  std::string_view arguments;  // a final "..." repeats the last one
  Fallible<void> (*run)(const ActionCall&);
};

constexpr std::string_view kServiceArguments = "HOST PORT TIMEOUT";
constexpr Action kActions[] = {
    {"zk-ready", "CONNECT TIMEOUT", zk_ready},
    {"kafka-ready", "BROKERS TIMEOUT", kafka_ready},
    {"listeners", "ADVERTISED_LISTENERS", print_listeners},
    {"ensure-topic", "CONFIG FILE TIMEOUT", ensure_topics},
    {"sr-ready", kServiceArguments,
     [](const ActionCall& call) { return service_ready(call, "/config", "compatibilityLevel"); }},
    {"kr-ready", kServiceArguments, [](const ActionCall& call) { return service_ready(call, "/topics", ""); }},
    {"connect-ready", kServiceArguments, [](const ActionCall& call) { return service_ready(call, "/", "version"); }},
    {"ksql-server-ready", kServiceArguments,
     [](const ActionCall& call) { return service_ready(call, "/info", "Ksql"); }},
    {"control-center-ready", kServiceArguments,
     [](const ActionCall& call) { return service_ready(call, "/", "Control Center"); }},
    {"ensure", "NAME", ensure_variable},
    {"ensure-atleast-one", "NAME...", ensure_variable},
    {"wait", kServiceArguments,
     [](const ActionCall& call) {
       return retry_for(call.timeout, [&] { return probe_port({call.words[0], call.port}); });
     }},
    {"http-ready", "URL TIMEOUT", [](const ActionCall& call) { return wait_for_url(call, call.words[0], ""); }},
    {"path", "PATH MODE", [](const ActionCall& call) { return check_path(call.words[0], call.words[1]); }},
    {"path-wait", "PATH TIMEOUT",
     [](const ActionCall& call) {
       return retry_for(call.timeout, [&] { return check_path(call.words[0], "exists"); });
     }},
};

// Returns whether the words fit the action.
bool read_arguments(const Action& action, ActionCall& call) {
  const std::vector<std::string> names = split_list(action.arguments, " ");
  if (call.words.size() < names.size() || (call.words.size() > names.size() && !action.arguments.ends_with("...")))
    return false;
  for (size_t i = 0; i < names.size(); ++i) {
    // dub's timeouts may have a fraction, which is dropped.
    const auto number =
        parse_count(names[i] == "TIMEOUT" ? call.words[i].substr(0, call.words[i].find('.')) : call.words[i]);
    if (names[i] != "TIMEOUT" && names[i] != "PORT" && names[i] != "BROKERS") continue;
    if (!number || (names[i] == "PORT" && *number > UINT16_MAX)) return false;
    if (names[i] == "TIMEOUT") call.timeout = std::chrono::seconds(*number);
    if (names[i] == "PORT") call.port = static_cast<uint16_t>(*number);
    if (names[i] == "BROKERS") call.brokers = static_cast<size_t>(*number);
  }
  return true;
}

int run_action(const Invocation& invocation, const Parsed& parsed) {
  const Command& command = *invocation.command;
  if (parsed.words().empty()) {
    return report_usage_error(invocation,
                              {"an action is required", "", fmt::format("use one of {}", command.sub_commands)});
  }
  const std::string& name = parsed.words()[0];
  if (std::ranges::count(split_list(command.sub_commands, "|"), name) == 0) {
    report_usage_error(invocation, {"unknown action '" + name + "'", "",
                                    name.contains("template")
                                        ? "kz renders no templates; `kz container configure` writes the configuration"
                                        : fmt::format("use one of {}", command.sub_commands)});
    return kUsageStatus;
  }
  const Action& action = *std::ranges::find(kActions, name, &Action::name);
  ActionCall call{parsed, {parsed.words().begin() + 1, parsed.words().end()}};
  if (!read_arguments(action, call)) {
    report_usage_error(invocation, {"invalid arguments for " + name, "",
                                    fmt::format("use {} {} {}", command.name, name, action.arguments)});
    return kUsageStatus;
  }
  const Fallible<void> result = action.run(call);
  if (!result) fmt::print(stderr, "{} {}: {}\n", command.name, name, result.error());
  return result ? 0 : 1;
}

constexpr Option kCubOptions[] = {
    {.name = "bootstrap_broker_list",
     .kind = ArgKind::kString,
     .metavar = "HOSTS",
     .help = "kafka-ready: the brokers to connect to.",
     .short_name = 'b',
     .also = "bootstrap-servers"},
    {.name = "zookeeper_connect",
     .kind = ArgKind::kString,
     .metavar = "CONNECT",
     .help = "kafka-ready: find a broker in this ZooKeeper.",
     .short_name = 'z',
     .also = "zookeeper-connect"},
    {.name = "config",
     .kind = ArgKind::kString,
     .metavar = "FILE",
     .help = "kafka-ready: client properties, such as TLS and SASL settings.",
     .short_name = 'c'},
    {.name = "security-protocol",
     .kind = ArgKind::kString,
     .metavar = "NAME",
     .help = "kafka-ready with -z: the name or the protocol of the listener.",
     .default_value = "PLAINTEXT",
     .short_name = 's'},
    {.name = "create_if_not_exists", .help = "ensure-topic: create missing topics."},
    {.name = "secure", .help = "Use HTTPS for the actions that take HOST and PORT."},
};

}  // namespace
}  // namespace container

const Command kCubCommand{
    .name = "cub",
    .aliases = {},
    .summary = "Wait for ZooKeeper, brokers or other services",
    .synopsis = "ACTION [OPTION]... ARGUMENT...",
    .description =
        "Replaces the program of that name in Confluent's images. TIMEOUT is in seconds. The exit status is 0 on "
        "success, 1 on failure or timeout, and 2 for an invalid action or arguments.\n\n"
        "zk-ready CONNECT TIMEOUT waits until a ZooKeeper session can be established. KAFKA_OPTS has its TLS and SASL "
        "settings.\n\n"
        "kafka-ready BROKERS TIMEOUT waits until the cluster of -b or -z has at least that many brokers.\n\n"
        "listeners ADVERTISED_LISTENERS prints the list with each host replaced by 0.0.0.0.\n\n"
        "ensure-topic CONFIG FILE TIMEOUT checks the topics in FILE against the cluster in the client properties "
        "CONFIG. FILE is YAML in block style: a list `topics` with name, partitions, replicationFactor and config.\n\n"
        "sr-ready, kr-ready, connect-ready, ksql-server-ready and control-center-ready take HOST PORT TIMEOUT. They "
        "wait for Schema Registry, REST Proxy, Kafka Connect, ksqlDB and Control Center.",
    .options = container::kCubOptions,
    .grammar = Grammar::kPlain,
    .run = container::run_action,
    .sub_commands =
        "zk-ready|kafka-ready|listeners|ensure-topic|sr-ready|kr-ready|connect-ready|ksql-server-ready|"
        "control-center-ready",
    .examples =
        "kz cub zk-ready zookeeper:2181 40\n"
        "kz cub kafka-ready -b kafka:9092 3 60\n"};

const Command kDubCommand{
    .name = "dub",
    .aliases = {},
    .summary = "Check variables, paths and ports in a script",
    .synopsis = "ACTION ARGUMENT...",
    .description =
        "Replaces the program of that name in Confluent's images, without its templates. The exit statuses are those "
        "of `kz cub`.\n\n"
        "ensure NAME and ensure-atleast-one NAME... check that an environment variable is set and not empty.\n\n"
        "wait HOST PORT TIMEOUT waits until the port accepts connections. http-ready URL TIMEOUT waits for status 200. "
        "TIMEOUT is in seconds.\n\n"
        "path PATH MODE checks that the path is writable, readable or executable, or that it exists. path-wait PATH "
        "TIMEOUT waits until it exists.",
    .options = {},
    .grammar = Grammar::kPlain,
    .run = container::run_action,
    .sub_commands = "ensure|ensure-atleast-one|wait|http-ready|path|path-wait",
    .examples =
        "kz dub wait kafka 9092 30\n"
        "kz dub path /var/lib/kafka/data writable\n"};

const Command kUbCommand{
    .name = "ub",
    .aliases = {},
    .summary = "The actions of cub and dub in one command",
    .synopsis = "ACTION [OPTION]... ARGUMENT...",
    .description =
        "Confluent's images have this program instead of cub and dub since release 8. See `kz help cub` and `kz help "
        "dub` for the actions kafka-ready, listeners, sr-ready, kr-ready, connect-ready, ensure, ensure-atleast-one, "
        "wait, http-ready, path and path-wait.",
    .options = container::kCubOptions,
    .grammar = Grammar::kPlain,
    .run = container::run_action,
    .sub_commands =
        "kafka-ready|listeners|sr-ready|kr-ready|connect-ready|ensure|ensure-atleast-one|wait|http-ready|path|"
        "path-wait",
    .examples = "kz ub kafka-ready -b kafka:9092 1 60\n"};

}  // namespace kz::cmd
