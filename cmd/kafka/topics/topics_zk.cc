// kz topics --zookeeper: what Kafka 2.x did on the znodes itself. Source: TopicCommand.scala (ZookeeperTopicService),
// AdminZkClient.scala @ 2.7.1.
#include <algorithm>

#include "cmd/kafka/topics/topics.h"
#include "cmd/kafka/common/znodes.h"
#include "core/broker/topic_name.h"
#include "core/broker/admin/topic_rules.h"
#include "core/broker/zk/paths.h"
#include "core/broker/zk/payloads.h"
#include "core/config/config_table.h"
#include "core/kafka/internal_topics.h"

namespace kz::cmd {
namespace {

// Of a name that is not valid: these forms ended with Kafka 2. Source: Topic.validate @ 2.7.1.
std::string name_problem_of_2_7(const std::string& name) {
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

using broker::TopicNode;
using zk::KeeperCode;
namespace zkpath = broker::zkpath;

constexpr const char* kErrors = "org.apache.kafka.common.errors.";

using Step = std::expected<void, ToolError>;

std::unexpected<ToolError> keeper(KeeperCode code, const std::string& path) {
  return std::unexpected(keeper_error(code, path));
}

std::unexpected<ToolError> api_error(const broker::ApiError& e) {
  const std::string text = e.message.empty() ? std::string(kafka::error_message(e.code)) : e.message;
  return std::unexpected(ToolError{std::string(kafka::error_exception(e.code)), text, {}});
}

class ZkTopics {
 public:
  ZkTopics(Znodes& zk, const TopicOptions& options, CommandContext& user)
      : zk_(zk), o_(options), user_(user), out_(user.out) {}

  Step list() {
    auto topics = names();
    if (!topics) return std::unexpected(topics.error());
    if (classic()) {
      for (const auto& t : *topics) {
        KZ_TRY(const bool marked, zk_.exists(zkpath::delete_topic(t)));
        out_.line(marked ? t + " - marked for deletion" : t);
      }
      return {};
    }
    Rows rows = topic_rows(user_.format);
    for (const auto& t : *topics) {
      KZ_TRY(const auto node, zk_.topic(t));
      if (!node || node->partitions.empty()) continue;  // deleted meanwhile
      rows.add(t, node->partitions.size(), node->partitions.begin()->second.replicas.size(),
               node->topic_id.to_string());
    }
    rows.print(out_);
    return {};
  }

  Step create() {
    const std::string& name = *o_.topic;
    if (name.find_first_of("._") != std::string::npos) {
      out_.line(
          "WARNING: Due to limitations in metric names, topics with a period ('.') or underscore ('_') could collide. "
          "To avoid issues it is best to use either, but not both.");
    }
    broker::Assignments assignment;
    if (o_.assignment.empty()) {
      if (auto e = broker::check_new_partitions(*o_.partitions, 0); !e.ok()) return api_error(e);
      auto brokers = zk_.live_brokers(o_.rack_aware);
      if (!brokers) return std::unexpected(brokers.error());
      auto assigned = broker::assign_replicas(*brokers, *o_.partitions, *o_.replication_factor, zk_.rng());
      if (!assigned) return api_error(assigned.error());
      assignment = std::move(*assigned);
    } else {
      for (const auto& [index, ids] : o_.assignment) assignment[index] = ids;
      if (auto e = broker::check_assignment(assignment); !e.ok()) return api_error(e);
    }
    if (auto e = check_name(name); !e) {
      if (o_.if_not_exists && e.error().exception.ends_with("TopicExistsException")) return {};
      return e;
    }
    if (dry_run()) {
      out_.line("Would create topic " + name + ".");
      return {};
    }
    config::ConfigMap configs(o_.configs.begin(), o_.configs.end());
    TopicNode node;
    for (const auto& [index, ids] : assignment) node.partitions[index].replicas = ids;
    const KeeperCode code = zk_.create_topic(name, node, configs);
    if (code == KeeperCode::kNodeExists) {
      if (o_.if_not_exists) return {};
      return std::unexpected(
          ToolError{std::string(kErrors) + "TopicExistsException", "Topic '" + name + "' already exists.", {}});
    }
    if (code != KeeperCode::kOk) return keeper(code, zkpath::topic(name));
    out_.line("Created topic " + name + ".");
    return {};
  }

  std::expected<int, ToolError> remove() {
    auto topics = existing();
    if (!topics) return std::unexpected(topics.error());
    if (topics->empty()) return 0;
    const auto refused = [](const std::string& t) {
      return std::unexpected(
          admin_operation("Topic " + t + " is a kafka internal topic and is not allowed to be marked for deletion."));
    };
    for (const auto& t : *topics) {  // the original deletes those before it first
      if (kafka::is_internal_topic(t) && (dry_run() || user_.invocation.by_own_name())) return refused(t);
    }
    if (const auto status = user_.confirm(deletion_of(*topics))) return *status;
    for (const auto& t : *topics) {
      if (kafka::is_internal_topic(t)) return refused(t);
      const KeeperCode code = zk_.create(zkpath::delete_topic(t), "");
      if (code == KeeperCode::kOk) {
        out_.line("Topic " + t + " is marked for deletion.");
        out_.line("Note: This will have no impact if delete.topic.enable is not set to true.");
      } else if (code == KeeperCode::kNodeExists) {
        out_.line("Topic " + t + " is already marked for deletion.");
      } else {
        return std::unexpected(admin_operation("Error while deleting topic " + t));
      }
    }
    return 0;
  }

  std::expected<int, ToolError> alter() {
    auto topics = existing();
    if (!topics) return std::unexpected(topics.error());
    if (o_.partitions && !topics->empty() && !dry_run()) {
      if (const auto status = user_.confirm(growth_of(*topics, *o_.partitions))) return *status;
    }
    for (const auto& t : *topics) {
      if (!o_.configs.empty() || !o_.delete_configs.empty()) {
        if (auto ok = alter_configs(t); !ok) return std::unexpected(ok.error());
      }
      if (o_.partitions) {
        if (auto ok = add_partitions(t); !ok) return std::unexpected(ok.error());
      }
    }
    return 0;
  }

  Step describe_all() {
    auto topics = existing();
    if (!topics) return std::unexpected(topics.error());
    KZ_TRY(const auto ids, zk_.children(zkpath::kBrokerIds));
    Rows rows = partition_rows(user_.format);
    std::set<BrokerId> live;
    for (const auto& id : ids) live.insert(static_cast<BrokerId>(std::strtol(id.c_str(), nullptr, 10)));
    for (const auto& t : *topics) {
      KZ_TRY(auto node, zk_.topic(t));
      if (!node) {
        user_.remark("Topic " + t + " doesn't exist!");
        continue;
      }
      TopicView view;
      view.name = t;
      KZ_TRY(view.marked_for_deletion, zk_.exists(zkpath::delete_topic(t)));
      KZ_TRY(const auto config, zk_.config("topics", t));
      for (const auto& [k, v] : config) view.configs.emplace_back(k, v);
      for (const auto& [index, assignment] : node->partitions) {
        client::PartitionInfo& p = view.partitions[index];
        p.replicas = assignment.replicas;
        KZ_TRY(const std::string data, zk_.content(zkpath::state({t, index})));
        if (auto state = broker::decode_partition_state(data, 0)) {
          p.leader = state->leader;
          p.isr = state->isr;
        }
      }
      if (classic()) {
        describe(out_, view, o_, live);
      } else {
        view.id = node->topic_id;
        for (const auto& [index, a] : node->partitions) view.moves[index] = {a.replicas, a.adding, a.removing};
        describe(rows, view, o_, live);
      }
    }
    if (!classic()) rows.print(out_);
    return {};
  }

 private:
  bool classic() const { return user_.format == Format::kClassic; }
  bool dry_run() const { return user_.options.has("dry-run"); }
  std::expected<std::vector<std::string>, ToolError> names() {
    KZ_TRY(const auto all, zk_.children(zkpath::kTopics));
    return select_topics(all, o_);
  }
  std::expected<std::vector<std::string>, ToolError> existing() {
    auto topics = names();
    if (topics && topics->empty() && o_.topic && !o_.if_exists) {
      return std::unexpected(illegal_argument("Topic '" + *o_.topic + "' does not exist as expected", kShowTopics));
    }
    return topics;
  }
  Step check_name(const std::string& name) {
    if (broker::topic_name_problem(name)) {
      return std::unexpected(ToolError{std::string(kErrors) + "InvalidTopicException", name_problem_of_2_7(name), {}});
    }
    KZ_TRY(const auto all, zk_.children(zkpath::kTopics));
    std::string collisions;
    for (const auto& other : all) {
      if (other == name) {
        return std::unexpected(
            ToolError{std::string(kErrors) + "TopicExistsException", "Topic '" + name + "' already exists.", {}});
      }
      if (broker::topic_names_collide(name, other)) collisions += (collisions.empty() ? "" : ", ") + other;
    }
    if (!collisions.empty()) {
      return std::unexpected(ToolError{std::string(kErrors) + "InvalidTopicException",
                                       "Topic '" + name + "' collides with existing topics: " + collisions,
                                       {}});
    }
    return {};
  }

  Step alter_configs(const std::string& t) {
    out_.line(
        "WARNING: Altering topic configuration from this script has been deprecated and may be removed in future "
        "releases.");
    out_.line("         Going forward, please use kafka-configs.sh for this functionality");
    KZ_TRY(const config::ConfigMap stored, zk_.config("topics", t));
    config::ConfigMap map = stored;
    for (const auto& [k, v] : o_.configs) map[k] = v;
    for (const auto& k : o_.delete_configs) map.erase(k);
    if (auto valid = check_topic_config(map, stored); !valid) return std::unexpected(valid.error());
    if (dry_run() && user_.confirm("change the configuration of topic " + t)) return {};
    if (auto done = zk_.change_config("topics", t, map); !done) return done;
    out_.line("Updated config for topic " + t + ".");
    return {};
  }

  Step add_partitions(const std::string& t) {
    if (kafka::is_internal_topic(t)) {
      return std::unexpected(
          illegal_argument("The number of partitions for the internal topic " + t + " cannot be changed."));
    }
    out_.line(
        "WARNING: If partitions are increased for a topic that has a key, the partition logic or ordering of the "
        "messages will be affected");
    KZ_TRY(auto node, zk_.topic(t));
    if (!node || node->partitions.empty()) {
      return std::unexpected(
          ToolError{std::string(kErrors) + "InvalidTopicException", "The topic " + t + " does not exist", {}});
    }
    const auto count = static_cast<int32_t>(node->partitions.size());
    if (*o_.partitions <= count) {
      return std::unexpected(ToolError{std::string(kErrors) + "InvalidPartitionsException",
                                       "The number of partitions for a topic can only be increased. Topic " + t +
                                           " currently has " + std::to_string(count) + " partitions, " +
                                           std::to_string(*o_.partitions) + " would not be an increase.",
                                       {}});
    }
    if (auto e = broker::check_new_partitions(*o_.partitions - count, 0); !e.ok()) return api_error(e);
    auto brokers = zk_.live_brokers(true);
    if (!brokers) return std::unexpected(brokers.error());
    const auto& first = node->partitions.begin()->second.replicas;
    broker::Assignments added;
    for (const auto& [index, ids] : o_.assignment) {
      if (index >= count) added[index] = ids;
    }
    if (added.empty()) {
      int32_t start = 0;
      while (start < static_cast<int32_t>(brokers->size()) && (*brokers)[static_cast<size_t>(start)].id < first[0])
        ++start;
      if (start == static_cast<int32_t>(brokers->size())) start = 0;
      auto assigned = broker::assign_replicas(*brokers, *o_.partitions - count, static_cast<int32_t>(first.size()),
                                              zk_.rng(), start, count);
      if (!assigned) return api_error(assigned.error());
      added = std::move(*assigned);
    } else {
      std::vector<BrokerId> available;
      for (const auto& b : *brokers) available.push_back(b.id);
      if (auto e = broker::check_added_assignment(added, first.size(), available); !e.ok()) return api_error(e);
    }
    if (dry_run() && user_.confirm(growth_of({t}, *o_.partitions))) return {};
    for (auto& [index, ids] : added) node->partitions[index].replicas = ids;
    const std::string path = zkpath::topic(t);
    if (auto c = zk_.set_or_create(path, broker::encode_topic(*node)); c != KeeperCode::kOk) return keeper(c, path);
    out_.line("Adding partitions succeeded!");
    return {};
  }

  Znodes& zk_;
  const TopicOptions& o_;
  CommandContext& user_;
  Output& out_;
};

}  // namespace

std::expected<int, ToolError> run_topics_zk(const std::string& connect, const std::string& action,
                                            const TopicOptions& options, CommandContext& user) {
  auto znodes = Znodes::open(connect);
  if (!znodes) return std::unexpected(znodes.error());
  ZkTopics topics(**znodes, options, user);
  if (action == "alter") return topics.alter();
  if (action == "delete") return topics.remove();
  return status_of(action == "create" ? topics.create() : action == "list" ? topics.list() : topics.describe_all());
}

}  // namespace kz::cmd
