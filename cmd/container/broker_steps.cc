#include "cmd/container/broker_steps.h"

#include <algorithm>

#include "cmd/container/files.h"
#include "cmd/container/mapping/broker_mapping.h"
#include "cmd/container/mapping/mapper.h"
#include "cmd/container/messages.h"
#include "cmd/container/probes.h"
#include "cmd/environment/config_providers.h"
#include "cmd/tool/run_command.h"
#include "cmd/zk_client/znodes.h"
#include "core/admin/missing_topics.h"
#include "core/base/failure.h"
#include "core/kafka/uuid.h"
#include "core/kafka/znode/paths.h"
#include "core/text/number.h"
#include "core/text/text.h"
#include "storage/fs.h"

namespace kz::cmd::container {
namespace {

constexpr std::chrono::minutes kStepTimeout{10};  // wurstmeister's default for KAFKA_CREATE_TOPICS
constexpr int32_t kStepTimeoutMs = std::chrono::milliseconds(kStepTimeout).count();

bool is_formatted(const std::string& directory) { return storage::posix_fs().exists(directory + "/meta.properties"); }

std::expected<std::unique_ptr<Znodes>, ToolError> open_zookeeper(const std::string& connect, const Settings& settings) {
  config::ConfigMap values;
  for (const auto& [key, setting] : settings) values[key] = setting.value;
  if (const auto resolved = resolve_variables(values); !resolved)
    return std::unexpected(message_only_error(resolved.error().text()));
  ZkProperties properties;
  add_kafka_properties(values, properties);
  constexpr int32_t kSessionMs = 18000;
  return Znodes::open(connect, std::move(properties), lower(trim(values["zookeeper.set.acl"])) == "true", kSessionMs,
                      kStepTimeoutMs);
}

// `specification` is the value of a kTopicPrefix entry.
admin::NewTopic new_topic(const std::string& name, const std::string& specification) {
  std::vector<std::string> fields = split_list(specification, ":");
  fields.resize(3);
  admin::NewTopic topic{.name = name,
                        .partitions = parse_count(fields[0]).value_or(1),
                        .replication_factor = parse_integer_in<int16_t>(fields[1], 0).value_or(1)};
  if (!fields[2].empty()) topic.configs.emplace_back("cleanup.policy", fields[2]);
  return topic;
}

using LiveBrokers = std::expected<std::vector<kafka::BrokerRack>, ToolError>;

// Adds the topic to `missing`, unless it exists.
Done plan_in_zookeeper(Znodes& znodes, const admin::NewTopic& topic, const LiveBrokers& live,
                       std::vector<TopicZnodes>& missing) {
  KZ_TRY(const auto existing, znodes.topic(topic.name));
  if (existing) return {};
  const config::ConfigMap overrides(topic.configs.begin(), topic.configs.end());
  if (const auto valid = config::validate_topic_config(overrides); !valid) {
    return std::unexpected(message_only_error(valid.error().message));
  }
  if (const auto size = broker::check_new_partitions(topic.partitions, 0); !size.ok()) {
    return std::unexpected(message_only_error(size.message));
  }
  if (!live) return std::unexpected(live.error());
  const auto assigned = kafka::assign_replicas(*live, topic.partitions, topic.replication_factor, znodes.rng());
  if (!assigned) return std::unexpected(message_only_error(assigned.error().message));
  zkdata::TopicNode node;
  for (const auto& [index, replicas] : *assigned) node.partitions[index].replicas = replicas;
  missing.push_back({topic.name, std::move(node), overrides});
  return {};
}

// ZooKeeper is reachable whatever the listeners advertise or require.
std::vector<Done> create_in_zookeeper(Znodes& znodes, const std::vector<admin::NewTopic>& topics) {
  const LiveBrokers live = znodes.live_brokers(true);
  std::vector<std::string> paths;
  for (const admin::NewTopic& topic : topics) paths.push_back(zkpath::topic(topic.name));
  znodes.read_ahead(std::move(paths));
  std::vector<Done> results;
  std::vector<TopicZnodes> missing;
  for (const admin::NewTopic& topic : topics) results.push_back(plan_in_zookeeper(znodes, topic, live, missing));

  const std::vector<zk::KeeperCode> codes = znodes.create_topics(missing);
  for (size_t i = 0, next = 0; next < missing.size(); ++i) {
    if (topics[i].name != missing[next].name) continue;
    if (const zk::KeeperCode code = codes[next++]; code != zk::KeeperCode::kOk && code != zk::KeeperCode::kNodeExists)
      results[i] = std::unexpected(keeper_error(code, topics[i].name));
  }
  return results;
}

std::vector<Done> create_through_broker(AdminSession& session, const std::vector<admin::NewTopic>& topics) {
  std::vector<Done> results;
  for (const auto& is_new : session.run(admin::create_missing_topics, topics))
    results.push_back(is_new ? Done() : Done(std::unexpect, is_new.error()));
  return results;
}

// `create` returns a result for each topic. A topic that waits for more brokers does not hold up the others.
int create_each(const Settings& topics,
                const std::function<std::vector<Done>(const std::vector<admin::NewTopic>&)>& create) {
  std::map<std::string, std::string> pending;  // with the last error
  for (const auto& entry : topics) pending[entry.first] = "";
  const Fallible<void> created = retry_for(kStepTimeout, [&]() -> Fallible<void> {
    std::vector<admin::NewTopic> wanted;
    for (const auto& entry : pending) wanted.push_back(new_topic(entry.first, topics.at(entry.first).value));
    auto it = pending.begin();
    for (const Done& done : create(wanted)) {
      auto& [name, last_error] = *it;
      if (done) {
        print_message(log::Level::kInfo, fmt::format("KAFKA_CREATE_TOPICS: topic {} exists", name));
      } else if (std::exchange(last_error, done.error().message) != done.error().message) {
        print_message(log::Level::kWarn,
                      fmt::format("KAFKA_CREATE_TOPICS: cannot create {} yet: {}", name, last_error));
      }
      it = done ? pending.erase(it) : std::next(it);
    }
    if (pending.empty()) return {};
    return failure(pending.begin()->first);
  });
  return created ? 0 : print_failure("KAFKA_CREATE_TOPICS: giving up on topic " + created.error().text());
}

}  // namespace

std::vector<std::string> broker_directories(const Settings& config) {
  return comma_list(value_of(config, config.contains("log.dirs") ? "log.dirs" : "log.dir") + "," +
                    value_of(config, "metadata.log.dir"));
}

Settings with_prefix(const Settings& launch, const std::string& prefix) {
  Settings out;
  for (const auto& [key, setting] : launch) {
    if (key.starts_with(prefix)) out[key.substr(prefix.size())] = setting;
  }
  return out;
}

bool is_kraft_style(const ServerPlan& broker) { return !value_of(broker.config, "process.roles").empty(); }

int format_node(const ServerPlan& broker) {
  Rng rng(random_seed());
  std::string id = value_of(broker.launch, kClusterId);
  for (const std::string& directory : broker_directories(broker.config)) {
    const std::string stored =
        value_of(read_settings_file(directory + "/meta.properties").value_or(Settings()), "cluster.id");
    if (stored.empty()) continue;
    if (!id.empty() && id != stored) {
      print_message(log::Level::kWarn,
                    fmt::format("Ignoring the cluster id {}: {} belongs to {}", id, directory, stored));
    }
    id = stored;
  }
  if (std::ranges::all_of(broker_directories(broker.config), is_formatted)) return 0;
  const Invocation format{find_command("kafka-storage"),
                          "kafka-storage",
                          "kafka-storage",
                          {"format", "--ignore-formatted", "--config", server_file(kBrokerFile),
                           "--cluster-id=" + (id.empty() ? kafka::Uuid::random(rng).to_string() : id)}};
  const int status = run_command(format);
  if (status != 0 && !broker.config.contains("controller.quorum.voters")) {
    print_message(
        log::Level::kError,
        fmt::format("If this node is the only controller, set KAFKA_CONTROLLER_QUORUM_VOTERS={}@localhost:9093",
                    value_of(broker.config, "node.id")));
  }
  return status;
}

int create_topics(const ServerPlan& broker, const std::string& ready_url) {
  const auto give_up = [](const std::string& why) { return print_failure("KAFKA_CREATE_TOPICS: giving up: " + why); };
  const Fallible<void> ready = retry_for(kStepTimeout, [&]() -> Fallible<void> {
    KZ_RETURN_IF_ERROR(probe_url(ready_url));
    return {};
  });
  if (!ready) return give_up("the broker is not ready: " + ready.error().text());
  const Settings topics = with_prefix(broker.launch, kTopicPrefix);
  if (is_kraft_style(broker)) {
    const auto session = AdminSession::open(plaintext_address(broker.config), "");
    if (!session) return give_up(session.error().message);
    return create_each(topics, [&](const auto& wanted) { return create_through_broker(**session, wanted); });
  }
  const auto znodes = open_zookeeper(value_of(broker.config, "zookeeper.connect"), broker.config);
  if (!znodes) return give_up(znodes.error().message);
  return create_each(topics, [&](const auto& wanted) { return create_in_zookeeper(**znodes, wanted); });
}

}  // namespace kz::cmd::container
