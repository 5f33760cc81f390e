// kz topics --zookeeper: manages topics by writing to ZooKeeper directly, as Kafka 2.x did.
// Source: TopicCommand.scala (ZookeeperTopicService), AdminZkClient.scala @ 2.7.1.
#include <algorithm>
#include <deque>
#include <map>
#include <span>
#include <utility>

#include "cmd/kafka/common/topic_config.h"
#include "cmd/kafka/topics/topics.h"
#include "cmd/kafka_client/error_hints.h"
#include "cmd/zk_client/zk_clusters.h"
#include "cmd/zk_client/znodes.h"
#include "core/admin/config_preview.h"
#include "core/broker/admin/topic_rules.h"
#include "core/broker/topic_name.h"
#include "core/config/config_table.h"
#include "core/kafka/internal_topics.h"
#include "core/kafka/replica_assignment.h"
#include "core/kafka/znode/paths.h"
#include "core/kafka/znode/payloads.h"
#include "core/text/join.h"
#include "core/text/number.h"

namespace kz::cmd {
namespace {

// Kafka 2's message for an invalid topic name; Kafka 3 removed --zookeeper. Source: Topic.validate @ 2.7.1.
std::string invalid_name_message(const std::string& name) {
  constexpr size_t kLengthMax = 249;
  if (name.empty()) return "Topic name is illegal, it can't be empty";
  if (name == "." || name == "..") return "Topic name cannot be \".\" or \"..\"";
  if (name.size() > kLengthMax) {
    return "Topic name is illegal, it can't be longer than " + std::to_string(kLengthMax) +
           " characters, topic name: " + name;
  }
  return "Topic name \"" + name +
         "\" is illegal, it contains a character other than ASCII alphanumerics, '.', '_' and '-'";
}

using zk::KeeperCode;
using zkdata::TopicNode;

using kafka::ErrorCode;

std::unexpected<ToolError> keeper_failure(KeeperCode code, const std::string& path) {
  return std::unexpected(keeper_error(code, path));
}

std::unexpected<ToolError> api_error(ErrorCode code, std::string message) {
  return std::unexpected(ToolError(admin::AdminError::of(code, std::move(message))));
}

std::unexpected<ToolError> api_error(const broker::ApiError& e) { return api_error(e.code, e.message); }

class ZkTopics {
 public:
  ZkTopics(Znodes& zk, const TopicOptions& options, CommandContext& context)
      : zk_(zk), options_(options), context_(context), out_(context.out) {}

  Done list() {
    KZ_TRY(auto topics, names());
    read_ahead(topics, [this](const auto& t) { return classic() ? zkpath::delete_topic(t) : zkpath::topic(t); });
    if (classic()) {
      for (const auto& t : topics) {
        KZ_TRY(const bool marked, zk_.exists(zkpath::delete_topic(t)));
        out_.line(marked ? t + " - marked for deletion" : t);
      }
      return {};
    }
    Rows rows = topic_rows(context_.format);
    for (const auto& t : topics) {
      KZ_TRY(const auto node, zk_.topic(t));
      if (!node || node->partitions.empty()) continue;  // deleted since it was listed
      rows.add_object(admin::TopicSummary{t, node->partitions.size(), node->partitions.begin()->second.replicas.size(),
                                          node->topic_id});
    }
    rows.print(out_);
    return {};
  }

  Done create() {
    const std::string& name = *options_.topic;
    warn_of_name_collisions(out_, name);
    broker::Assignments assignment;
    if (options_.assignment.empty()) {
      if (auto e = broker::check_new_partitions(*options_.partitions, 0); !e.ok()) return api_error(e);
      KZ_TRY(auto brokers, zk_.live_brokers(options_.rack_aware));
      auto assigned = kafka::assign_replicas(brokers, *options_.partitions, *options_.replication_factor, zk_.rng());
      if (!assigned) return api_error(assigned.error());
      assignment = std::move(*assigned);
    } else {
      for (const auto& [index, ids] : options_.assignment) assignment[index] = ids;
      if (auto e = broker::check_assignment(assignment); !e.ok()) return api_error(e);
    }
    if (auto e = check_name(name); !e) {
      if (options_.if_not_exists && e.error().is_caused_by(ErrorCode::kTopicAlreadyExists)) return {};
      return e;
    }
    if (dry_run()) {
      out_.line("Would create topic " + name + ".");
      return {};
    }
    config::ConfigMap configs(options_.configs.begin(), options_.configs.end());
    TopicNode node;
    for (const auto& [index, ids] : assignment) node.partitions[index].replicas = ids;
    const KeeperCode code = zk_.create_topics({{name, node, configs}}).front();
    if (code == KeeperCode::kNodeExists) {
      if (options_.if_not_exists) return {};
      return already_exists(name);
    }
    if (code != KeeperCode::kOk) return keeper_failure(code, zkpath::topic(name));
    out_.line("Created topic " + name + ".");
    return {};
  }

  std::expected<int, ToolError> remove() {
    KZ_TRY(auto topics, existing());
    if (topics.empty()) return 0;
    const auto internal_topic_error = [](const std::string& t) {
      return std::unexpected(
          admin_operation("Topic " + t + " is a kafka internal topic and is not allowed to be marked for deletion."));
    };
    for (const auto& t : topics) {  // Apache's tool fails only after deleting the preceding topics
      if (kafka::is_internal_topic(t) && (dry_run() || context_.invocation.by_own_name()))
        return internal_topic_error(t);
    }
    const auto creations = [&] {
      read_assignments_ahead(topics);
      return join(topics, " ", [this](const std::string& t) {
        return std::to_string(zk_.get(zkpath::topic(t)).value_or(admin::Znode()).stat.czxid);
      });
    };
    if (const auto status = context_.confirm_unchanged(delete_action_text(topics), creations)) return *status;
    const auto internal = std::ranges::find_if(topics, [](const auto& t) { return kafka::is_internal_topic(t); });
    std::vector<ZnodeUpdate> updates;
    std::map<std::string, bool> was_marked;
    for (const std::string& t : std::span(topics.begin(), internal)) {
      const auto mark = [&marked = was_marked[t]](const Content& data) -> std::expected<Content, ToolError> {
        marked = data.has_value();
        return data.value_or("");
      };
      updates.push_back({t, zkpath::delete_topic(t), mark});
    }
    const ChangeOutcome outcome = zk_.update(updates);
    for (const std::string& t : std::span(topics).first(outcome.first_failure)) {
      out_.line("Topic " + t + (was_marked[t] ? " is already marked for deletion." : " is marked for deletion."));
      if (!was_marked[t]) out_.line("Note: This will have no impact if delete.topic.enable is not set to true.");
    }
    if (!outcome.status) {
      return std::unexpected(
          admin_operation("Error while deleting topic " + topics[outcome.first_failure], outcome.status.error().hint));
    }
    if (internal != topics.end()) return internal_topic_error(*internal);
    return 0;
  }

  std::expected<int, ToolError> alter() {
    KZ_TRY(auto topics, existing());
    if (options_.partitions && !topics.empty() && !dry_run()) {
      read_assignments_ahead(topics);
      std::set<size_t> counts;
      for (const auto& t : topics) {
        KZ_TRY(const auto node, zk_.topic(t));
        if (node) counts.insert(node->partitions.size());
      }
      if (const auto status = context_.confirm(add_partitions_action_text(topics, counts, *options_.partitions)))
        return *status;
    }
    const auto status = queue_changes(topics);
    KZ_RETURN_IF_ERROR(apply_queued());
    return status;
  }

  Done describe_all() {
    KZ_TRY(auto topics, existing());
    KZ_TRY(const auto ids, zk_.children(zkpath::kBrokerIds));
    Rows rows = partition_rows(context_.format);
    std::set<BrokerId> live;
    for (const auto& id : ids) {
      if (const auto broker_id = parse_integer<BrokerId>(id)) live.insert(*broker_id);
    }
    std::deque<std::expected<std::optional<TopicNode>, ToolError>> nodes;
    for (size_t i = 0; i < topics.size(); ++i, nodes.pop_front()) {
      if (nodes.empty()) nodes = read_for_description(std::span(topics).subspan(i));
      const std::string& t = topics[i];
      KZ_TRY(auto node, std::move(nodes.front()));
      if (!node) {
        context_.print_notice("Topic " + t + " doesn't exist!");
        continue;
      }
      admin::TopicDescription view;
      view.name = t;
      KZ_TRY(view.marked_for_deletion, zk_.exists(zkpath::delete_topic(t)));
      KZ_TRY(const auto config, zk_.config("topics", t));
      for (const auto& [k, v] : config) view.configs.emplace_back(k, v);
      for (const auto& [index, assignment] : node->partitions) {
        client::PartitionInfo& p = view.partitions[index];
        p.replicas = assignment.replicas;
        KZ_TRY(const std::string data, zk_.content(zkpath::state({t, index})));
        if (auto state = zkdata::decode_partition_state(data, 0)) {
          p.leader = state->leader;
          p.isr = state->isr;
        }
      }
      if (classic()) {
        describe(out_, view, options_, live);
      } else {
        view.id = node->topic_id;
        for (const auto& [index, a] : node->partitions) view.reassignments[index] = {a.replicas, a.adding, a.removing};
        describe(rows, view, options_, live);
      }
    }
    if (!classic()) rows.print(out_);
    return {};
  }

 private:
  using Content = ZnodeUpdate::Content;

  bool classic() const { return context_.format == Format::kClassic; }
  template <class PathOf>
  void read_ahead(std::span<const std::string> topics, PathOf path_of) {
    std::vector<std::string> paths;
    for (const std::string& topic : topics) paths.push_back(path_of(topic));
    zk_.read_ahead(std::move(paths));
  }
  void read_assignments_ahead(std::span<const std::string> topics) {
    read_ahead(topics, [](const auto& t) { return zkpath::topic(t); });
  }
  // Returns the assignments of the first few hundred topics, and reads their other znodes ahead.
  std::deque<std::expected<std::optional<TopicNode>, ToolError>> read_for_description(
      std::span<const std::string> topics) {
    constexpr size_t kTopicsMax = 500;
    topics = topics.first(std::min(topics.size(), kTopicsMax));
    read_assignments_ahead(topics);
    std::deque<std::expected<std::optional<TopicNode>, ToolError>> nodes;
    std::vector<std::string> paths;
    for (const std::string& t : topics) {
      const auto& node = nodes.emplace_back(zk_.topic(t));
      if (!node || !*node) continue;
      paths.insert(paths.end(), {zkpath::delete_topic(t), zkpath::config("topics", t)});
      for (const auto& [index, assignment] : (*node)->partitions) paths.push_back(zkpath::state({t, index}));
    }
    zk_.read_ahead(std::move(paths));
    return nodes;
  }
  bool dry_run() const { return context_.options.has("dry-run"); }
  std::expected<std::vector<std::string>, ToolError> names() {
    KZ_TRY(const auto all, zk_.children(zkpath::kTopics));
    KZ_TRY(const auto filter, admin::TopicFilter::parse(options_.topic));
    return filter.select(all, options_.exclude_internal);
  }
  std::expected<std::vector<std::string>, ToolError> existing() {
    auto topics = names();
    if (topics && topics->empty() && options_.topic && !options_.if_exists)
      return std::unexpected(no_such_topic(*options_.topic));
    return topics;
  }
  Done already_exists(const std::string& name) {
    auto failed = api_error(ErrorCode::kTopicAlreadyExists, "Topic '" + name + "' already exists.");
    if (const auto marked = zk_.exists(zkpath::delete_topic(name))) failed.error().hint = existing_topic_hint(*marked);
    return failed;
  }
  Done check_name(const std::string& name) {
    if (broker::topic_name_problem(name)) {
      return api_error(ErrorCode::kInvalidTopicException, invalid_name_message(name));
    }
    KZ_TRY(const auto all, zk_.children(zkpath::kTopics));
    std::string collisions;
    for (const auto& other : all) {
      if (other == name) {
        return already_exists(name);
      }
      if (broker::topic_names_collide(name, other)) append_separated(collisions, ", ", other);
    }
    if (!collisions.empty()) {
      return api_error(ErrorCode::kInvalidTopicException,
                       "Topic '" + name + "' collides with existing topics: " + collisions);
    }
    return {};
  }

  // Checks the changes in order, and queues them up to the first that is invalid or declined. Returns the exit status.
  std::expected<int, ToolError> queue_changes(const std::vector<std::string>& topics) {
    const bool configs = !options_.configs.empty() || !options_.delete_configs.empty();
    if (configs) read_ahead(topics, [](const auto& t) { return zkpath::config("topics", t); });
    if (options_.partitions) read_assignments_ahead(topics);
    for (const auto& t : topics) {
      if (configs) {
        if (const auto status = alter_configs(t); status != 0) return status;
      }
      if (options_.partitions) KZ_RETURN_IF_ERROR(add_partitions(t));
    }
    return 0;
  }

  // Applies the queued updates, and prints the queued lines up to the first update that fails. The configurations come
  // first: added partitions cannot be removed again, so none are added after a configuration that has failed.
  Done apply_queued() {
    const std::vector<ZnodeUpdate> queued = std::exchange(queued_, {});
    ChangeOutcome outcome{queued.size()};
    for (const bool partitions : {false, true}) {
      std::vector<size_t> indexes;
      std::vector<ZnodeUpdate> updates;
      for (size_t i = 0; i < outcome.first_failure; ++i) {
        if (queued[i].path.starts_with(zkpath::kTopics) != partitions) continue;
        indexes.push_back(i);
        updates.push_back(queued[i]);
      }
      ChangeOutcome stage = updates.empty() ? ChangeOutcome() : zk_.update(updates);
      if (stage.status) continue;
      if (!outcome.status) append_separated(stage.status.error().hint, "; ", outcome.status.error().hint);
      outcome = {indexes[stage.first_failure], std::move(stage.status)};
    }
    for (const auto& [updates_before, line] : std::exchange(queued_lines_, {})) {
      if (updates_before <= outcome.first_failure) out_.line(line);
    }
    return outcome.status;
  }
  void queue_line(std::string line) { queued_lines_.emplace_back(queued_.size(), std::move(line)); }

  // Returns the exit status.
  std::expected<int, ToolError> alter_configs(const std::string& t) {
    queue_line(
        "WARNING: Altering topic configuration from this script has been deprecated and may be removed in future "
        "releases.");
    queue_line("         Going forward, please use kafka-configs.sh for this functionality");
    KZ_TRY(const config::ConfigMap stored, zk_.config("topics", t));
    config::ConfigMap map = stored;
    for (const auto& [k, v] : options_.configs) map[k] = v;
    for (const auto& k : options_.delete_configs) map.erase(k);
    KZ_RETURN_IF_ERROR(check_topic_config(map, stored));
    const auto warnings = admin::data_loss_warnings(kafka::config_resource::kTopic, stored, map);
    if (dry_run() || (!warnings.empty() && context_.asks())) {
      KZ_RETURN_IF_ERROR(apply_queued());
      if (!dry_run()) zk_.discard_read_ahead();  // the answer can take long
      const auto basis = [&] { return zk_.content(zkpath::config("topics", t)).value_or(""); };
      const std::string action = "change the configuration of topic " + t;
      if (const auto status = context_.confirm_unchanged(action, basis, warnings)) return *status;
    }
    queued_.push_back(config_update("topics", t, stored, map));
    queue_line("Updated config for topic " + t + ".");
    return 0;
  }

  Done add_partitions(const std::string& t) {
    if (kafka::is_internal_topic(t)) {
      return std::unexpected(
          illegal_argument("The number of partitions for the internal topic " + t + " cannot be changed."));
    }
    queue_line(
        "WARNING: If partitions are increased for a topic that has a key, the partition logic or ordering of the "
        "messages will be affected");
    KZ_TRY(auto node, zk_.topic(t));
    const size_t count = node ? node->partitions.size() : 0;
    KZ_RETURN_IF_ERROR(grow(t, node));
    if (dry_run()) {
      KZ_RETURN_IF_ERROR(apply_queued());
      context_.confirm(add_partitions_action_text({t}, {count}, *options_.partitions));
      return {};
    }
    // The controller writes to the znode during a reassignment and when it assigns the topic id.
    auto change = [this, t, written = Content()](const Content& data) mutable -> std::expected<Content, ToolError> {
      if (written && data == written) return data;
      std::optional<TopicNode> current;
      if (auto decoded = zkdata::decode_topic(data.value_or(""))) current = std::move(*decoded);
      KZ_RETURN_IF_ERROR(grow(t, current));
      written = zkdata::encode_topic(*current);
      return written;
    };
    queued_.push_back({zkpath::topic(t), zkpath::topic(t), std::move(change)});
    queue_line("Adding partitions succeeded!");
    return {};
  }

  // Adds the new partitions to `node`.
  Done grow(const std::string& t, std::optional<TopicNode>& node) {
    if (!node || node->partitions.empty()) {
      return api_error(ErrorCode::kInvalidTopicException, "The topic " + t + " does not exist");
    }
    const auto count = static_cast<int32_t>(node->partitions.size());
    if (*options_.partitions <= count) {
      return api_error(ErrorCode::kInvalidPartitions,
                       "The number of partitions for a topic can only be increased. Topic " + t + " currently has " +
                           std::to_string(count) + " partitions, " + std::to_string(*options_.partitions) +
                           " would not be an increase.");
    }
    if (!options_.assignment.empty() && std::ssize(options_.assignment) != *options_.partitions) {
      return api_error(ErrorCode::kInvalidReplicaAssignment,
                       fmt::format("--replica-assignment lists {} partitions, but --partitions is {}.",
                                   options_.assignment.size(), *options_.partitions));
    }
    if (auto e = broker::check_new_partitions(*options_.partitions - count, 0); !e.ok()) return api_error(e);
    if (!brokers_) {
      KZ_TRY(brokers_, zk_.live_brokers(true));
    }
    auto brokers = *brokers_;
    const auto& first = node->partitions.begin()->second.replicas;
    broker::Assignments added;
    for (const auto& [index, ids] : options_.assignment) {
      if (index >= count) added[index] = ids;
    }
    if (added.empty()) {
      int32_t start = 0;
      while (start < static_cast<int32_t>(brokers.size()) && brokers[static_cast<size_t>(start)].id < first[0]) ++start;
      if (start == static_cast<int32_t>(brokers.size())) start = 0;
      auto assigned = kafka::assign_replicas(brokers, *options_.partitions - count, static_cast<int32_t>(first.size()),
                                             zk_.rng(), start, count);
      if (!assigned) return api_error(assigned.error());
      added = std::move(*assigned);
    } else {
      std::vector<BrokerId> available;
      for (const auto& b : brokers) available.push_back(b.id);
      if (auto e = broker::check_added_assignment(added, first.size(), available); !e.ok()) return api_error(e);
    }
    for (auto& [index, ids] : added) node->partitions[index].replicas = ids;
    return {};
  }

  Znodes& zk_;
  const TopicOptions& options_;
  CommandContext& context_;
  Output& out_;
  std::vector<ZnodeUpdate> queued_;
  std::vector<std::pair<size_t, std::string>> queued_lines_;  // each with the number of updates before it
  std::optional<std::vector<kafka::BrokerRack>> brokers_;
};

}  // namespace

std::expected<int, ToolError> run_topics_zk(const std::string& connect, const std::string& action,
                                            const TopicOptions& options, CommandContext& context) {
  KZ_TRY(auto znodes, open_cluster_znodes(connect));
  ZkTopics topics(*znodes, options, context);
  if (action == "alter") return topics.alter();
  if (action == "delete") return topics.remove();
  return status_of(action == "create" ? topics.create() : action == "list" ? topics.list() : topics.describe_all());
}

}  // namespace kz::cmd
