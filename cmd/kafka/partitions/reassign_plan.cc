#include "cmd/kafka/partitions/reassign_plan.h"

#include <algorithm>
#include <boost/json.hpp>

#include "cmd/kafka/common/java_text.h"
#include "core/kafka/error.h"

namespace kz::cmd {
namespace {

constexpr const char* kAnyLogDir = "any";

bool is_version_1(const UserJson& file, std::optional<ToolError>& error) {
  const auto version = file.root().maybe("version");
  const int32_t number = version ? version->int32() : 1;
  if (number == 1 || file.error()) return !file.error();
  error = admin_operation("Not supported version field value " + std::to_string(number));
  return false;
}

// "0:1,0:2" for the brokers that `of` gives for each partition of a topic.
template <class Brokers>
std::map<std::string, std::string> throttles(const Moves& moves, Brokers of) {
  std::map<std::string, std::set<std::string>> parts;
  for (const auto& [tp, move] : moves) {
    auto& topic = parts[tp.topic];
    for (const BrokerId id : of(move)) topic.insert(std::to_string(tp.partition) + ":" + std::to_string(id));
  }
  std::map<std::string, std::string> out;
  for (const auto& [topic, replicas] : parts) out[topic] = joined(replicas, ",");
  return out;
}

}  // namespace

std::expected<ReassignmentFile, ToolError> parse_reassignment_file(const UserJson& file) {
  std::optional<ToolError> refused;
  ReassignmentFile out;
  if (is_version_1(file, refused)) {
    const auto list = file.root().maybe("partitions");
    for (const auto& p : list ? list->items() : std::vector<UserJson::Value>{}) {
      const TopicPartition tp{p.field("topic").text(), p.field("partition").int32()};
      const Replicas replicas = p.field("replicas").int32s();
      out.partitions.emplace_back(tp, replicas);
      const auto dirs = p.maybe("log_dirs");
      if (!dirs) continue;
      const auto names = dirs->texts();
      if (file.error()) break;
      if (names.size() != replicas.size()) {
        return std::unexpected(admin_command_failed("Size of replicas list " + joined(replicas, ", ") +
                                                    " is different from size of log dirs list " + joined(names, ", ") +
                                                    " for partition " + tp.text()));
      }
      for (size_t i = 0; i < names.size(); ++i) {
        if (names[i] != kAnyLogDir) out.log_dirs[{replicas[i], tp}] = names[i];
      }
    }
  }
  if (refused) return std::unexpected(*refused);
  if (file.error()) return std::unexpected(*file.error());
  return out;
}

Done check_reassignment(const ReassignmentFile& file) {
  if (file.partitions.empty()) {
    return std::unexpected(admin_command_failed("Partition reassignment list cannot be empty"));
  }
  std::vector<TopicPartition> named;
  std::string repeated;
  for (const auto& [tp, replicas] : file.partitions) {
    if (replicas.empty()) return std::unexpected(admin_command_failed("Partition replica list cannot be empty"));
    named.push_back(tp);
    if (const auto twice = duplicates(replicas); !twice.empty()) {
      repeated += (repeated.empty() ? "" : ". ") + tp.text() + " contains multiple entries for " + joined(twice, ",");
    }
  }
  if (const auto twice = duplicates(std::move(named)); !twice.empty()) {
    return std::unexpected(
        admin_command_failed("Partition reassignment contains duplicate topic partitions: " + joined(twice, ",")));
  }
  if (!repeated.empty()) {
    return std::unexpected(
        admin_command_failed("Partition replica lists may not contain duplicate entries: " + repeated));
  }
  return {};
}

std::expected<std::vector<std::string>, ToolError> parse_topics_file(const UserJson& file) {
  std::optional<ToolError> refused;
  std::vector<std::string> topics;
  if (is_version_1(file, refused)) {
    const auto list = file.root().maybe("topics");
    for (const auto& t : list ? list->items() : std::vector<UserJson::Value>{}) {
      topics.push_back(t.field("topic").text());
    }
  }
  if (refused) return std::unexpected(*refused);
  if (file.error()) return std::unexpected(*file.error());
  if (const auto twice = duplicates(topics); !twice.empty()) {
    return std::unexpected(
        admin_command_failed("List of topics to reassign contains duplicate entries: " + joined(twice, ",")));
  }
  return topics;
}

std::string reassignment_json(const ReplicaMap& partitions) {
  namespace json = boost::json;
  json::array list;
  for (const auto& [tp, replicas] : partitions) {
    list.emplace_back(json::object{{"topic", tp.topic},
                                   {"partition", tp.partition},
                                   {"replicas", json::value_from(replicas)},
                                   {"log_dirs", json::array(replicas.size(), json::value(kAnyLogDir))}});
  }
  return json::serialize(json::object{{"version", 1}, {"partitions", std::move(list)}});
}

std::expected<ReplicaMap, ToolError> propose_assignment(const ReplicaMap& current,
                                                        const std::vector<broker::AssignmentBroker>& brokers,
                                                        Rng& rng) {
  std::map<std::string, std::vector<size_t>> topics;  // the replicas of each partition
  for (const auto& [tp, replicas] : current) topics[tp.topic].push_back(replicas.size());
  ReplicaMap out;
  for (const auto& [topic, factors] : topics) {
    const auto assigned = broker::assign_replicas(brokers, static_cast<int32_t>(factors.size()),
                                                  static_cast<int32_t>(factors.front()), rng);
    if (!assigned) {
      const broker::ApiError& e = assigned.error();
      return std::unexpected(ToolError(admin::AdminError::of(e.code, e.message)));
    }
    for (const auto& [index, replicas] : *assigned) out[{topic, index}] = replicas;
  }
  return out;
}

std::string factor_changes(const std::map<TopicPartition, admin::Reassignment>& running, const ReplicaMap& proposed,
                           const ReplicaMap& current) {
  std::string out;
  for (const auto& [tp, replicas] : proposed) {
    size_t before = 0;
    if (const auto move = running.find(tp); move != running.end()) {
      before = move->second.replicas.size() - move->second.removing.size();  // once it is done
    } else if (const auto there = current.find(tp); there != current.end()) {
      before = there->second.size();
    }
    if (before == 0 || before == replicas.size()) continue;  // the controller tells of partitions that are not there
    out += "\n" + tp.text() + ": The replication factor is changed from " + std::to_string(before) + " to " +
           std::to_string(replicas.size());
  }
  return out;
}

Moves plan_moves(const std::map<TopicPartition, admin::Reassignment>& running, const ReplicaMap& proposed,
                 const ReplicaMap& current) {
  Moves moves;
  for (const auto& [tp, r] : running) {
    PartitionMove& move = moves[tp];
    move.sources.insert(r.replicas.begin(), r.replicas.end());
    for (const BrokerId id : r.adding) move.sources.erase(id);
    move.destinations.insert(r.adding.begin(), r.adding.end());
  }
  for (const auto& [tp, replicas] : proposed) {
    PartitionMove& move = moves[tp];
    if (const auto now = current.find(tp); !running.contains(tp) && now != current.end()) {
      move.sources.insert(now->second.begin(), now->second.end());
    }
    move.destinations.clear();
    for (const BrokerId id : replicas) {
      if (!move.sources.contains(id)) move.destinations.insert(id);
    }
  }
  return moves;
}

std::map<std::string, std::string> leader_throttles(const Moves& moves) {
  return throttles(moves, [](const PartitionMove& m) { return m.sources; });
}

std::map<std::string, std::string> follower_throttles(const Moves& moves) {
  return throttles(moves, [](const PartitionMove& m) { return m.destinations; });
}

std::set<BrokerId> moving_brokers(const Moves& moves) {
  std::set<BrokerId> out;
  for (const auto& [tp, move] : moves) {
    out.insert(move.sources.begin(), move.sources.end());
    out.insert(move.destinations.begin(), move.destinations.end());
  }
  return out;
}

std::string ReassignmentState::word() const {
  return !done ? "in progress" : current == target ? "completed" : "not active";
}

std::string state_text(const TopicPartition& tp, const ReassignmentState& state) {
  if (!state.done) return "Reassignment of partition " + tp.text() + " is still in progress.";
  if (state.current == state.target) return "Reassignment of partition " + tp.text() + " is completed.";
  return "There is no active reassignment of partition " + tp.text() + ", but replica set is " +
         joined(state.current, ",") + " rather than " + joined(state.target, ",") + ".";
}

std::string state_text(const PartitionReplica& replica, const LogDirState& state) {
  const std::string partition = "Partition " + replica.partition.text();
  const std::string broker = " on broker " + std::to_string(replica.broker);
  if (state.current.empty()) {
    return partition + " is not found in any live log dir" + broker +
           ". There is likely an offline log directory on the broker.";
  }
  if (state.future.empty()) {
    if (state.current == state.target) return "Reassignment of replica " + replica.text() + " completed successfully.";
    return partition + broker + " is not being moved from log dir " + state.current + " to " + state.target + ".";
  }
  if (state.future == state.target) return "Reassignment of replica " + replica.text() + " is still in progress.";
  return partition + broker + " is being moved to log dir " + state.future + " instead of " + state.target + ".";
}

std::string reassignment_text(const TopicPartition& tp, const admin::Reassignment& r) {
  return tp.text() + ": replicas: " + joined(r.replicas, ",") + "." +
         (r.adding.empty() ? "" : " adding: " + joined(r.adding, ",") + ".") +
         (r.removing.empty() ? "" : " removing: " + joined(r.removing, ",") + ".");
}

}  // namespace kz::cmd
