#include "cmd/kafka/copy/copy_destination.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>

#include "cmd/cli/command_target.h"
#include "cmd/cli/config_toml.h"
#include "cmd/environment/dev_login.h"
#include "cmd/kafka/copy/copy_state.h"
#include "cmd/kafka_client/plain_error.h"
#include "core/admin/browse/topic_offsets.h"
#include "core/admin/cluster.h"
#include "core/kafka/internal_topics.h"
#include "core/text/join.h"
#include "core/text/number.h"

namespace kz::cmd {
namespace {

constexpr size_t kCopyStateReplicasMax = 3;
constexpr std::string_view kSettingsOfRecords[] = {"cleanup.policy", "max.message.bytes", "retention.bytes",
                                                   "retention.ms"};

std::unexpected<ToolError> refuse_copy(std::string message, std::string remedy) {
  return std::unexpected(message_only_error(std::move(message), std::move(remedy)));
}

// The others are about the source's brokers, or would replace or reject the records' timestamps.
bool applies_to_copy(const admin::ConfigEntry& entry) {
  const std::string& key = entry.name;
  if (!entry.value || key.ends_with(".throttled.replicas") || key.starts_with("message.timestamp.") ||
      key.starts_with("remote.") || key.starts_with("local.retention.") || key == "message.format.version" ||
      key == "min.insync.replicas") {
    return false;
  }
  return admin::is_dynamic_config(kafka::config_resource::kTopic, "", entry) ||
         (!entry.is_default && std::ranges::contains(kSettingsOfRecords, key));
}

// A broker that cannot create the transaction log only ever responds that no coordinator is available.
Done check_transaction_log(AdminSession& session, const admin::ClusterDescription& cluster,
                           const admin::Topics& topics) {
  if (topics.contains("__transaction_state") || cluster.nodes.empty()) return {};
  const std::string key = "transaction.state.log.replication.factor", id = std::to_string(cluster.nodes.front().id);
  const auto configs = session.run(admin::describe_configs, {kafka::config_resource::kBroker, {id}, {{key}}});
  for (const auto& [broker, entries] : configs) {
    for (const admin::ConfigEntry& entry : entries.value_or(std::vector<admin::ConfigEntry>())) {
      if (entry.name != key || parse_integer<size_t>(entry.value.value_or("")).value_or(0) <= cluster.nodes.size())
        continue;
      return refuse_copy(fmt::format("transactions are unavailable: {} is {}, but the number of brokers is {}", key,
                                     *entry.value, cluster.nodes.size()),
                         "start more brokers, or lower that setting and transaction.state.log.min.isr");
    }
  }
  return {};
}

// Returns whether the topic is new.
std::expected<bool, ToolError> create_if_missing(AdminSession& session, const admin::Topics& existing,
                                                 admin::NewTopic topic) {
  if (existing.contains(topic.name)) return false;
  topic.may_exist = true;
  const auto created = session.run(admin::create_topic, topic);
  if (!created && created.error().kafka_error != kafka::ErrorCode::kTopicAlreadyExists) {
    return refuse_copy(
        fmt::format("cannot create the topic {}: {}", topic.name, plain_error(ToolError(created.error()))),
        topic.name == kCopyStateTopic
            ? "create it with one partition and cleanup.policy=compact"
            : "name an existing topic with the source's number of partitions, in a cluster that you may change");
  }
  session.wait(admin::await_topic_metadata, {topic.name}, static_cast<size_t>(topic.partitions));
  return created.has_value();
}

Done check_destination(const Parsed& options, const CopiedTopic& source, const CopiedTopic& topic) {
  if (topic.info.partitions.size() != source.info.partitions.size() && !options.has("repartition")) {
    return refuse_copy(fmt::format("the number of partitions is {} in {}, but {} in the source, so later records of a "
                                   "key would go to another partition than its copies",
                                   topic.info.partitions.size(), topic.name, source.info.partitions.size()),
                       "add --repartition to choose the partitions by key");
  }
  if (topic.setting("message.timestamp.type") == "LogAppendTime" && !options.has("new-timestamps")) {
    return refuse_copy(topic.name + " has message.timestamp.type=LogAppendTime, which replaces the records' timestamps",
                       "set it to CreateTime, or add --new-timestamps");
  }
  return {};
}

}  // namespace

std::string CopiedTopic::setting(std::string_view key) const {
  const auto entry = std::ranges::find(config, key, &admin::ConfigEntry::name);
  return entry == config.end() ? "" : entry->value.value_or("");
}

admin::AdminResult<admin::OffsetsByPartition> log_ends_of(AdminSession& session, const CopiedTopic& topic,
                                                          int64_t end) {
  admin::ListOffsetsOptions lookup{.timestamp = end};
  for (const auto& [partition, info] : topic.info.partitions) lookup.partitions.push_back({topic.name, partition});
  return session.run(admin::require_offsets, lookup);
}

std::string destination_permissions_hint() {
  return fmt::format(
      "a copy needs Write and DescribeConfigs on its topic and on {}, Read on the latter, and Write on the "
      "transactional ids with the prefix {}",
      kCopyStateTopic, kCopyTransactionPrefix);
}

ToolError at_destination(ToolError error) {
  // The usual hint would name the source's topic and brokers.
  if (error.is_caused_by(admin::AdminErrc::kAuthorization)) error.hint = destination_permissions_hint();
  return message_only_error("at the destination: " + plain_error(error), error.hint);
}

ToolError with_peer_problem(AdminSession& session, ToolError error) {
  const PeerProblem problem = session.peer_problem();
  if (problem.rejection) return message_only_error(problem.rejection->message, problem.rejection->remedy);
  const bool explains = !problem.hint.empty() && error.is_caused_by(admin::AdminErrc::kTimeout);
  return explains ? message_only_error(problem.hint) : error;
}

std::expected<DestinationCluster, ToolError> open_destination(const Parsed& options) {
  CommandWords target = hint_target().words;
  std::optional<std::map<std::string, std::string>> defaults;
  std::string servers = options.get("bootstrap-server"), file = options.get("command-config");
  if (options.has("to-context")) {
    const auto contexts = configured_contexts(is_client_property);
    if (!contexts) return refuse_copy(contexts.error().text(), "");
    const auto found = std::ranges::find(*contexts, options.get("to-context"), &Context::name);
    if (found == contexts->end() || !found->values.contains("bootstrap-server")) {
      return refuse_copy(
          fmt::format("{} has no context '{}' with a bootstrap-server", config_path(), options.get("to-context")),
          "`kz context list` shows the contexts");
    }
    defaults = found->values;
    target = {"--context", found->name};
    servers = found->values.at("bootstrap-server");
    file = found->values.contains("command-config") ? found->values.at("command-config") : "";
  } else if (options.has("to-bootstrap-server")) {
    defaults.emplace();
    servers = options.get("to-bootstrap-server");
    file = options.get("to-command-config");
    target = {"-b", servers};
    if (!file.empty()) target.insert(target.end(), {"--command-config", file});
  }
  if (defaults) {
    if (file.empty()) add_dev_login(servers, *defaults);
    set_client_defaults(*defaults);
  }
  DestinationCluster cluster{target};  // takes the default properties, so it must not be created earlier
  const HintTarget source = std::exchange(hint_target(), {target, servers, ""});
  auto session = AdminSession::open(servers, file);
  hint_target() = source;
  KZ_TRY(cluster.session, std::move(session));
  if (!file.empty()) KZ_RETURN_IF_ERROR(cluster.producer.load(file));
  cluster.producer.set("bootstrap.servers", servers);
  return cluster;
}

std::expected<CopiedTopic, ToolError> describe_copied_topic(AdminSession& session, const std::string& name) {
  KZ_TRY(const admin::Topics topics, session.run(admin::await_topic, name, std::vector<int32_t>()));
  KZ_TRY(const admin::ClusterDescription cluster, session.run(admin::describe_cluster));
  KZ_TRY(const admin::TopicConfigs configs, session.run(admin::describe_topic_configs, {name}));
  return CopiedTopic{cluster.id, name, cluster.nodes.size(), topics.at(name), configs.at(name)};
}

admin::NewTopic topic_like(const CopiedTopic& source, const std::string& name, size_t brokers) {
  const size_t replicas = std::clamp<size_t>(source.info.partitions.begin()->second.replicas.size(), 1, brokers);
  admin::NewTopic topic{name, static_cast<int32_t>(source.info.partitions.size()), static_cast<int16_t>(replicas)};
  for (const admin::ConfigEntry& entry : source.config) {
    if (applies_to_copy(entry)) topic.configs.emplace_back(entry.name, *entry.value);
  }
  const size_t in_sync = parse_integer<size_t>(source.setting("min.insync.replicas")).value_or(1);
  topic.configs.emplace_back("min.insync.replicas", std::to_string(std::min(in_sync, replicas)));
  topic.configs.emplace_back("message.timestamp.type", "CreateTime");
  return topic;
}

std::expected<CopiedTopic, ToolError> prepare_destination(AdminSession& session, const Parsed& options,
                                                          const CopiedTopic& source, const std::string& name) {
  KZ_TRY(const admin::ClusterDescription cluster, session.run(admin::describe_cluster));
  if (cluster.id == source.cluster_id && name == source.name)
    return refuse_copy(name + " is the source itself", "name another topic, or another cluster with --to-context");
  if (cluster.id == source.cluster_id && options.has("with-groups"))
    return refuse_copy("--with-groups needs another cluster than the source's", "name one with --to-context");
  if (name == kCopyStateTopic || kafka::is_internal_topic(name))
    return refuse_copy(name + " is an internal topic", "name another topic");
  KZ_TRY(const admin::Topics existing, session.run(admin::list_topics));
  KZ_RETURN_IF_ERROR(check_transaction_log(session, cluster, existing));

  const size_t brokers = std::max<size_t>(cluster.nodes.size(), 1);
  const admin::NewTopic wanted = topic_like(source, name, brokers);
  KZ_TRY(const bool is_new, create_if_missing(session, existing, wanted));
  if (is_new) fmt::print(stderr, "Created topic {}.\n", name);
  KZ_TRY(CopiedTopic topic, describe_copied_topic(session, name));
  KZ_RETURN_IF_ERROR(check_destination(options, source, topic));

  const size_t replicas = std::min(brokers, kCopyStateReplicasMax);
  admin::NewTopic state{kCopyStateTopic, 1, static_cast<int16_t>(replicas)};
  state.configs = {
      {"cleanup.policy", "compact"},
      {"min.insync.replicas", std::to_string(replicas / 3 + 1)},
      {"unclean.leader.election.enable", "false"},
      {"segment.bytes", std::to_string(16 << 20)}};  // each run reads the topic, and the last segment is not compacted
  KZ_RETURN_IF_ERROR(create_if_missing(session, existing, state));
  KZ_TRY(const CopiedTopic stored, describe_copied_topic(session, kCopyStateTopic));
  if (stored.setting("cleanup.policy") != "compact") {
    return refuse_copy(fmt::format("{} has cleanup.policy={}, which would delete the copy's progress", stored.name,
                                   stored.setting("cleanup.policy")),
                       "set it to compact");
  }
  return topic;
}

}  // namespace kz::cmd
