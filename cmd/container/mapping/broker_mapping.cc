#include "cmd/container/mapping/broker_mapping.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <span>

#include "cmd/container/mapping/broker_security.h"
#include "cmd/container/mapping/data_directories.h"
#include "core/base/failure.h"
#include "core/broker/topic_name.h"
#include "core/config/environment.h"
#include "core/config/internal_replication.h"
#include "core/config/kafka_config.h"
#include "core/config/kraft_config.h"
#include "core/text/host_port.h"
#include "core/text/join.h"
#include "core/text/text.h"

namespace kz::cmd::container {
namespace {

constexpr const char* kBitnamiFile = "/bitnami/kafka/config/server.properties";
constexpr const char* kProtocolMap = "listener.security.protocol.map";

// Runs the command in the first of these variables. The value of the result is its output.
std::optional<Setting> take_command(Mapper& mapper, Mapper::Names names) {
  const auto command = mapper.take(names);
  if (!command) return std::nullopt;
  const auto output = mapper.host.output_of(command->value);
  if (output && !trim(*output).empty()) return Setting{std::string(trim(*output)), command->source};
  mapper.reject("{}: `{}` {}", command->source, command->value, output ? "printed nothing" : output.error().text());
  return std::nullopt;
}

// Returns the output of HOSTNAME_COMMAND.
std::optional<Setting> expand_placeholders(Mapper& mapper) {
  const auto port = take_command(mapper, {"PORT_COMMAND"});
  if (port) mapper.substitute("_{PORT_COMMAND}", port->value);
  const auto name = take_command(mapper, {"HOSTNAME_COMMAND"});
  if (name) mapper.substitute("_{HOSTNAME_COMMAND}", name->value);
  return name;
}

// Returns the keys that variables set, in increasing order of precedence: Debezium's names, KAFKA_, KAFKA_CFG_.
Settings take_keys(Mapper& mapper) {
  constexpr std::pair<const char*, const char*> kAliases[] = {{"ZOOKEEPER_CONNECT", "zookeeper.connect"},
                                                              {"BROKER_ID", "broker.id"},
                                                              {"NODE_ID", "node.id"},
                                                              {"HOST_NAME", "advertised.host.name"},
                                                              {"ADVERTISED_HOST_NAME", "advertised.host.name"},
                                                              {"ADVERTISED_PORT", "advertised.port"},
                                                              {"KAFKA_ADVERTISED_HOST", "advertised.host.name"}};
  Settings out;
  for (const auto& [name, key] : kAliases) {
    if (const auto setting = mapper.take({name})) mapper.assign(out, key, *setting);
  }
  if (const auto role = mapper.take({"NODE_ROLE"})) {
    out["process.roles"] = {role->value == "combined" ? "broker,controller" : role->value, role->source};
  }
  std::vector<std::string> names = mapper.unread();
  std::ranges::stable_partition(names, [](const std::string& name) { return !name.starts_with("KAFKA_CFG_"); });
  for (std::string& name : names) {
    if (name.ends_with("_FILE") && config::key_of_variable(name).empty()) name.erase(name.rfind('_'));
    const std::string key = config::key_of_variable(name);
    if (key.empty() || name.ends_with("_COMMAND")) continue;
    // An empty algorithm turns off host name verification. Other variables are empty when compose has no value for
    // them.
    const bool may_be_empty = key.ends_with(".identification.algorithm");
    auto setting = may_be_empty ? mapper.take_even_if_empty(name) : mapper.take({name});
    // Confluent's examples write a space, because its image drops empty variables.
    if (setting && may_be_empty) setting->value = std::string(trim(setting->value));
    if (setting) mapper.assign(out, key, *setting);
  }
  return out;
}

void reject_ignored_broker_files(Mapper& mapper) {
  for (const char* path : {"/etc/confluent/docker/kafka.properties.template", "/opt/bitnami/scripts/kafka-env.sh"}) {
    reject_ignored_file(mapper, path, "Move your settings to KAFKA_* variables, and remove the file");
  }
  constexpr const char* kMove = "Mount it as /opt/kafka/config/server.properties instead";
  reject_ignored_file(mapper, "/etc/kafka/docker/server.properties", kMove);
  // In wurstmeister's image, /opt/kafka is a link to such a directory.
  for (const std::string& home : mapper.host.list("/opt")) {
    if (home.starts_with("kafka_") && !mapper.host.exists("/opt/kafka/config/server.properties"))
      reject_ignored_file(mapper, "/opt/" + home + "/config/server.properties", kMove);
  }
}

Settings read_broker_keys(Mapper& mapper) {
  reject_ignored_broker_files(mapper);
  Settings config;
  const std::string file = mapper.load_first(
      {kBitnamiFile, "/mnt/shared/config/server.properties", "/opt/bitnami/kafka/config/server.properties",
       "/opt/kafka/config/server.properties", "/kafka/config/server.properties"},
      config);
  for (auto& [key, setting] : take_keys(mapper)) {
    if (file != kBitnamiFile) {
      config[key] = std::move(setting);
    } else if (mapper.check_replaceable(file, config, key, setting)) {
      mapper.dismiss(setting.source, file + " replaces the variables");
    }
  }
  const auto from_command = [&](const char* key, bool is_set, Mapper::Names names) {
    for (const std::string_view name : names) {
      if (is_set && !mapper.peek(std::string(name)).empty()) mapper.dismiss(std::string(name), "its key is set");
    }
    if (const auto output = take_command(mapper, names)) config[key] = *output;
  };
  from_command("broker.id", config.contains("broker.id") || config.contains("node.id"),
               {"KAFKA_NODE_ID_COMMAND", "KAFKA_BROKER_ID_COMMAND", "BROKER_ID_COMMAND"});
  from_command("broker.rack", config.contains("broker.rack"), {"RACK_COMMAND"});
  from_command("controller.quorum.voters", config.contains("controller.quorum.voters"),
               {"KAFKA_CONTROLLER_QUORUM_VOTERS_COMMAND"});
  return config;
}

std::string listener_name(std::string_view listener) { return upper(listener.substr(0, listener.find(':'))); }

bool is_only_controller(const Settings& config) { return trim(value_of(config, "process.roles")) == "controller"; }

// Turns a KRaft configuration into one for ZooKeeper mode.
void remove_kraft_settings(Mapper& mapper, Settings& config) {
  if (is_only_controller(config)) return mapper.reject("This service is only a KRaft controller. Remove it");
  // A controller listener that stayed would accept clients, usually without authentication.
  std::vector<std::string> controllers = comma_list(upper(value_of(config, "controller.listener.names")));
  if (controllers.empty() && config.contains("process.roles")) controllers = {"CONTROLLER"};
  for (const char* key : {"listeners", "advertised.listeners"}) {
    std::vector<std::string> items = comma_list(value_of(config, key));
    const auto is_controller = [&](const std::string& item) {
      return std::ranges::count(controllers, listener_name(item)) != 0;
    };
    if (std::erase_if(items, is_controller) == 0) continue;
    mapper.dismiss("the controller listener in " + config.at(key).source, "KAFKA_ENABLE_KRAFT is off");
    config.at(key).value = join(items, ",");
    if (items.empty()) config.erase(key);
  }
  std::erase_if(config, [&](const auto& entry) {
    const auto& [key, setting] = entry;
    const bool of_kraft = key == "process.roles" || key == "controller.listener.names" || key == "metadata.log.dir" ||
                          key.starts_with("controller.quorum.");
    if (of_kraft) mapper.dismiss(setting.source, "KAFKA_ENABLE_KRAFT is off");
    return of_kraft;
  });
  if (const auto id = config.extract("node.id")) {
    config.emplace("broker.id", id.mapped());
    // With id generation, an id may not exceed reserved.broker.max.id.
    set_default(config, "broker.id.generation.enable", "false", "derived from " + id.mapped().source);
  }
  if (trim(value_of(config, "authorizer.class.name")).ends_with(".StandardAuthorizer"))
    config.at("authorizer.class.name").value = config::kAclAuthorizer;
}

// Rejects a node of a KRaft cluster, with the lines that turn its compose file into a cluster with ZooKeeper.
void check_single_node(Mapper& mapper, const Settings& config) {
  config::ServerProperties properties;
  for (const auto& [key, setting] : config) properties.values[key] = setting.value;
  const auto node = config::translate_kraft_config(properties);
  // The start reports other problems.
  if (node || node.error().kind != config::ConfigProblem::Kind::kSeveralNodes) return;
  const std::string& key = node.error().key;
  mapper.reject("{}={} ({}): kz runs a KRaft configuration only as a single node that is broker and controller", key,
                value_of(config, key), config.at(key).source);
  const std::string voters = value_of(config, "controller.quorum.voters");
  const bool on_host = voters.contains(',') && (voters.contains("@localhost:") || voters.contains("@127.0.0.1:"));
  const char* address = on_host ? "localhost:2181" : "zookeeper:2181";
  std::string& text = mapper.plan.remedy;
  text =
      "To run the brokers with ZooKeeper, add this service to the compose file, on the brokers' network:\n"
      "  zookeeper:\n"
      "    image: kz-zookeeper\n";
  if (on_host) text += "    network_mode: host\n";
  // A broker rejects its old data if ZooKeeper has lost the cluster id.
  if (std::ranges::any_of(comma_list(value_of(config, "log.dirs") + "," + value_of(config, "log.dir")),
                          [&](const std::string& directory) { return mapper.host.is_mounted(directory); })) {
    text += "    volumes: [\"./zookeeper-data:/data\"]\n";
  }
  text +=
      "Add it to each broker's depends_on, and set these variables for each (in a list, as - NAME=VALUE):\n      "
      "KAFKA_ENABLE_KRAFT: \"no\"\n";
  text += mapper.host.exists(kBitnamiFile) ? fmt::format("Add zookeeper.connect={} to {}.\n", address, kBitnamiFile)
                                           : fmt::format("      KAFKA_ZOOKEEPER_CONNECT: {}\n", address);
  text +=
      "Remove each service that is only a controller, and any call of `kafka-storage format`.\n"
      "The new cluster cannot use data that KRaft wrote.\n";
  if (has_secure_listener(config))
    text += "This ZooKeeper has no authentication, and stores the ACLs and SCRAM users. Keep clients away from it.\n";
}

// Returns whether the configuration is KRaft-style.
bool choose_mode(Mapper& mapper, Settings& config, const std::string& default_zookeeper) {
  const std::optional<bool> wants_kraft = mapper.take_flag({"KAFKA_ENABLE_KRAFT"});
  if (!wants_kraft.value_or(true) && config.contains("zookeeper.connect")) remove_kraft_settings(mapper, config);
  if (!value_of(config, "process.roles").empty()) {
    if (const auto node = config.extract("zookeeper.connect")) {
      mapper.warn("Ignoring {}, because {} selects a KRaft-style single node", node.mapped().source,
                  config.at("process.roles").source);
    }
    return true;
  }
  if (!default_zookeeper.empty()) set_default(config, "zookeeper.connect", default_zookeeper);
  // `docker run --link` sets this variable. Kubernetes does too, but for any service of that name.
  constexpr const char* kLink = "ZOOKEEPER_PORT_2181_TCP";
  if (const std::string link = mapper.peek(kLink);
      link.starts_with("tcp://") && mapper.peek("KUBERNETES_SERVICE_HOST").empty()) {
    set_default(config, "zookeeper.connect", link.substr(link.rfind('/') + 1), kLink);
  }
  if (config.contains("zookeeper.connect")) return false;
  if (!wants_kraft.value_or(true)) mapper.reject("KAFKA_ENABLE_KRAFT is off, so KAFKA_ZOOKEEPER_CONNECT must be set");
  mapper.plan.notes.emplace_back("KAFKA_ZOOKEEPER_CONNECT is not set, so this broker runs as a single node");
  config["process.roles"] = {"broker,controller", kDefaultSource};
  return true;
}

bool has_listener(const Settings& config, const std::string& key, const std::string& name) {
  return std::ranges::any_of(comma_list(value_of(config, key)),
                             [&](const std::string& item) { return listener_name(item) == name; });
}

// Kafka 3.0 removed these four keys. wurstmeister's image has Kafka 2.8, where they stand for a PLAINTEXT listener.
void translate_host_and_port(Mapper& mapper, Settings& config, const std::optional<Setting>& hostname) {
  const auto extract = [&](const char* key) {
    auto node = config.extract(key);
    return node ? std::optional(std::move(node.mapped())) : std::nullopt;
  };
  const auto bind_host = extract("host.name"), bind_port = extract("port"), public_port = extract("advertised.port");
  const auto given_host = extract("advertised.host.name");
  const std::string port = bind_port ? bind_port->value : "9092";
  const auto dismiss = [&](const std::optional<Setting>& setting) {
    if (setting) mapper.dismiss(setting->source, "the listeners are set");
  };
  // The broker rejects it beside a listener on all interfaces.
  if (bind_host) config["host.name"] = *bind_host;

  if (config.contains("advertised.listeners")) {
    dismiss(given_host);
    dismiss(public_port);
  } else if (given_host || public_port || (hostname && !config.contains("listeners"))) {
    const auto& name = given_host ? given_host : hostname ? hostname : bind_host;
    config["advertised.listeners"] = {
        fmt::format("PLAINTEXT://{}:{}", name ? name->value : "", public_port ? public_port->value : port),
        (name ? name : public_port)->source};
    if (!config.contains("listeners")) config.erase("host.name");
    set_default(config, "listeners", fmt::format("PLAINTEXT://{}:{}", bind_host ? bind_host->value : "", port),
                bind_port ? bind_port->source : kDefaultSource);
    if (!public_port && !bind_port && mapper.host.exists("/var/run/docker.sock")) {
      mapper.warn("kz does not ask Docker for the published port. Set KAFKA_ADVERTISED_PORT unless it is {}", port);
    }
    return;
  }
  const std::vector<std::string> advertised = comma_list(value_of(config, "advertised.listeners"));
  const bool only_plaintext =
      advertised.empty() || (advertised.size() == 1 && listener_name(advertised[0]) == "PLAINTEXT");
  if (config.contains("listeners") || !only_plaintext) {
    dismiss(bind_port);
  } else if (bind_host || bind_port) {
    config.erase("host.name");
    config["listeners"] = {fmt::format("PLAINTEXT://{}:{}", bind_host ? bind_host->value : "", port),
                           (bind_port ? bind_port : bind_host)->source};
  } else if (!advertised.empty() && config.at("advertised.listeners").source.starts_with("KAFKA_CFG_")) {
    config["listeners"] = {"PLAINTEXT://:9092", "Bitnami's default"};
  }
}

void append_item(Setting& list, const std::string& item) {
  append_separated(list.value, ",", item);
  if (list.source != kDefaultSource) list.source += ", with " + item + " added";
}

void map_to_plaintext(Settings& config, const std::string& listener) {
  if (has_listener(config, kProtocolMap, listener)) return;
  set_default(config, kProtocolMap, config::find_broker_key(kProtocolMap)->default_value);
  if (!has_listener(config, kProtocolMap, listener)) append_item(config.at(kProtocolMap), listener + ":PLAINTEXT");
}

// Fills in what a single node does not need to be told. Nothing listens on the controller's port.
void complete_controller(Settings& config) {
  if (!parse_count(value_of(config, "node.id")) && !parse_count(value_of(config, "broker.id"))) {
    if (value_of(config, "broker.id") == "-1") config.erase("broker.id");
    const std::string voters = value_of(config, "controller.quorum.voters");
    set_default(config, "node.id", voters.contains('@') ? voters.substr(0, voters.find('@')) : "1");
  } else if (config.contains("broker.id")) {
    config.emplace("node.id", config.at("broker.id"));
  }
  set_default(config, "controller.listener.names", "CONTROLLER");
  const std::string name = listener_name(comma_list(value_of(config, "controller.listener.names") + ",CONTROLLER")[0]);
  map_to_plaintext(config, name);
  int port = 9093;
  while (value_of(config, "listeners").contains(fmt::format(":{}", port))) ++port;
  if (!has_listener(config, "listeners", name)) {
    append_item(config.at("listeners"), fmt::format("{}://localhost:{}", name, port));
  }
  if (config.contains("controller.quorum.bootstrap.servers")) return;
  for (const std::string& listener : comma_list(value_of(config, "listeners"))) {
    if (listener_name(listener) != name) continue;
    set_default(
        config, "controller.quorum.voters",
        value_of(config, "node.id") + "@localhost:" + std::string(split_host_port(listener).port.value_or(listener)));
  }
}

void complete_listeners(Settings& config, bool kraft, bool single_node) {
  if (!config.contains("listeners") && config.contains("advertised.listeners")) {
    const Setting& advertised = config.at("advertised.listeners");
    config["listeners"] = {listeners_of_advertised(advertised.value), "derived from " + advertised.source};
  } else if (!config.contains("listeners")) {
    set_default(config, "listeners", "PLAINTEXT://:9092");
    if (single_node) set_default(config, "advertised.listeners", "PLAINTEXT://localhost:9092");
  }
  for (const std::string& listener : comma_list(value_of(config, "listeners"))) {
    if (listener_name(listener).starts_with("PLAINTEXT_")) map_to_plaintext(config, listener_name(listener));
  }
  if (!config.contains("security.inter.broker.protocol") && !has_listener(config, "listeners", "PLAINTEXT") &&
      has_listener(config, "listeners", "INTERNAL")) {
    set_default(config, "inter.broker.listener.name", "INTERNAL", "Bitnami's default");
  }
  if (kraft) complete_controller(config);
}

// Returns the listeners that the broker opens. The error is Kafka's message.
Fallible<std::vector<kafka::Endpoint>> open_listeners(const Settings& config) {
  const std::string protocols = config.contains(kProtocolMap) ? value_of(config, kProtocolMap)
                                                              : config::find_broker_key(kProtocolMap)->default_value;
  auto listeners = config::parse_listeners(value_of(config, "listeners"), protocols, true);
  if (!listeners) return listeners;
  std::erase_if(*listeners, [&](const kafka::Endpoint& listener) {
    return has_listener(config, "controller.listener.names", listener.listener);
  });
  return listeners;
}

// The other images disagree: with Confluent's defaults a single broker has no consumer groups, and with the others
// three brokers keep one copy of the offsets.
void choose_internal_replication(Settings& config, bool single_node) {
  constexpr const char* kOffsets = "offsets.topic.replication.factor";
  constexpr const char* kTransactions = "transaction.state.log.replication.factor";
  if (single_node) set_default(config, kOffsets, "1");
  if (!config.contains(kOffsets) && !config.contains(kTransactions)) {
    return set_default(config, std::string(config::kCapInternalReplicationKey), "true");
  }
  const Setting given = config.at(config.contains(kOffsets) ? kOffsets : kTransactions);
  const std::string source = given.source == kDefaultSource ? given.source : "derived from " + given.source;
  set_default(config, kOffsets, given.value, source);
  set_default(config, kTransactions, given.value, source);
  if (parse_count(value_of(config, kTransactions)).value_or(3) < 3) {
    set_default(config, "transaction.state.log.min.isr", "1", source);
  }
}

// Containers start at the same time, so ZooKeeper may be late. Confluent's image waits 40 seconds for it.
void choose_zookeeper_wait(Mapper& mapper, Settings& config) {
  constexpr const char* kKey = "zookeeper.connection.timeout.ms";
  if (const auto wait = mapper.take({"KAFKA_CUB_ZK_TIMEOUT"})) {
    const auto seconds = parse_count(wait->value);
    if (!seconds) return mapper.reject("{}={} is not a number of seconds", wait->source, wait->value);
    if (config.contains(kKey)) return mapper.dismiss(wait->source, "its key is set");
    config[kKey] = {fmt::format("{}000", *seconds), wait->source};
  } else if (!config.contains("zookeeper.session.timeout.ms")) {
    set_default(config, kKey, "40000");
  }
}

void map_cluster_id(Mapper& mapper, ServerPlan& broker, bool kraft) {
  const auto id = mapper.take({"CLUSTER_ID", "KAFKA_KRAFT_CLUSTER_ID", "KAFKA_CLUSTER_ID"});
  if (!id) return;
  if (!kraft) return mapper.dismiss(id->source, "ZooKeeper holds the cluster id");
  // The other images ignore KAFKA_CLUSTER_ID, so it may be any text.
  if (std::ranges::all_of(id->value, [](char c) { return c > ' ' && c <= '~' && c != '\\'; })) {
    broker.launch[kClusterId] = *id;
  } else {
    mapper.warn(
        "{}={} is not a cluster id, so a new cluster gets a random one. `kafka-storage random-uuid` prints an id",
        id->source, id->value);
  }
}

void map_topics(Mapper& mapper, ServerPlan& broker, bool kraft) {
  const auto separator = mapper.take({"KAFKA_CREATE_TOPICS_SEPARATOR"});
  const auto topics = mapper.take({"KAFKA_CREATE_TOPICS", "CREATE_TOPICS"});
  if (!topics) return;
  // wurstmeister's documentation writes a newline in the shell's syntax.
  const std::string separators = !separator ? "," : separator->value.contains("\\n") ? "\n" : separator->value;
  for (const std::string& entry : split_list(topics->value, separators)) {
    std::vector<std::string> fields = split_list(entry, ":");
    const auto is_positive = [&](size_t i) { return parse_count(fields[i]).value_or(0) > 0; };
    while (!fields.empty() && fields.size() < 3) fields.emplace_back("1");
    if (fields.empty() || fields.size() > 4 || !broker::valid_topic_name(fields[0]) || !is_positive(1) ||
        !is_positive(2) || parse_count(fields[2]).value_or(0) > INT16_MAX || entry.contains("::")) {
      mapper.warn("{}: skipping '{}': expected NAME:PARTITIONS:REPLICAS[:CLEANUP_POLICY]", topics->source, entry);
      continue;
    }
    broker.launch[kTopicPrefix + fields[0]] = {join(std::span(fields).subspan(1), ":"), topics->source};
  }
  if (kraft && plaintext_address(broker.config).empty()) {
    mapper.reject("{} needs a PLAINTEXT listener on a KRaft-style node. Add one, or create the topics with a client",
                  topics->source);
  }
}

}  // namespace

ServerPlan map_broker(Mapper& mapper, const std::string& default_zookeeper) {
  const std::optional<Setting> hostname = expand_placeholders(mapper);
  ServerPlan broker{read_broker_keys(mapper), {}};
  Settings& config = broker.config;
  const bool kraft = choose_mode(mapper, config, default_zookeeper);
  const bool single_node = kraft || config.at("zookeeper.connect").source == kDefaultSource;
  translate_host_and_port(mapper, config, hostname);
  complete_listeners(config, kraft, single_node);
  choose_internal_replication(config, single_node);
  if (single_node) set_default(config, "group.initial.rebalance.delay.ms", "0");
  if (!single_node) choose_zookeeper_wait(mapper, config);
  choose_broker_directory(mapper, config);
  if (kraft) check_single_node(mapper, config);
  map_cluster_id(mapper, broker, kraft);
  if (const auto listeners = open_listeners(config)) {
    map_broker_security(mapper, broker, *listeners);
  } else {
    mapper.reject("listeners ({}): {}", config.at("listeners").source, listeners.error().text());
  }
  map_topics(mapper, broker, kraft);
  return broker;
}

std::string listeners_of_advertised(std::string_view advertised) {
  std::vector<std::string> listeners = comma_list(advertised);
  for (std::string& listener : listeners) {
    const size_t scheme = listener.find("://");
    if (scheme == std::string::npos) continue;
    const auto port = split_host_port(std::string_view(listener).substr(scheme + 3)).port;
    if (port) listener = fmt::format("{}://0.0.0.0:{}", listener.substr(0, scheme), *port);
  }
  return join(listeners, ",");
}

bool has_secure_listener(const Settings& config) {
  return std::ranges::any_of(open_listeners(config).value_or(std::vector<kafka::Endpoint>()),
                             [](const kafka::Endpoint& listener) { return listener.security_protocol != "PLAINTEXT"; });
}

std::string plaintext_address(const Settings& config) {
  const std::string inter_broker = upper(value_of(config, "inter.broker.listener.name"));
  std::string address;
  for (const kafka::Endpoint& listener : open_listeners(config).value_or(std::vector<kafka::Endpoint>())) {
    // The inter-broker listener advertises an address that works inside the container.
    if (listener.security_protocol != "PLAINTEXT" || (!address.empty() && listener.listener != inter_broker)) continue;
    const bool any = listener.host.empty() || listener.host == "0.0.0.0" || listener.host == "::";
    address = host_port_text(any ? "localhost" : listener.host, listener.port);
  }
  return address;
}

}  // namespace kz::cmd::container
