// kz reassign-partitions --zookeeper: what Kafka 2.x did on the znodes itself. Source: ReassignPartitionsCommand.scala
// @ 2.7.1.
#include "cmd/kafka/common/java_text.h"
#include "cmd/kafka/partitions/reassign_partitions.h"
#include "cmd/kafka/common/znodes.h"
#include "core/broker/zk/paths.h"

namespace kz::cmd {
namespace {

namespace zkpath = broker::zkpath;

class ZkReassignments {
 public:
  ZkReassignments(Znodes& znodes, CommandContext& user) : zk_(znodes), user_(user), o_(user.options), out_(user.out) {}

  Done generate() {
    const auto options = read_generate_options(o_);
    if (!options) return std::unexpected(options.error());
    KZ_TRY(const ReplicaMap current, replicas_of({options->topics.begin(), options->topics.end()}));
    auto brokers = zk_.live_brokers(options->rack_aware);
    if (!brokers) return std::unexpected(brokers.error());
    std::erase_if(*brokers, [&](const auto& b) {
      return std::find(options->brokers.begin(), options->brokers.end(), b.id) == options->brokers.end();
    });
    const auto proposed = propose_assignment(current, *brokers, zk_.rng());
    if (!proposed) return std::unexpected(proposed.error());
    put_generated(out_, current, *proposed);
    return {};
  }

  std::expected<int, ToolError> execute() {
    const auto file = read_file();
    if (!file) return std::unexpected(file.error());
    if (auto valid = check_reassignment(*file); !valid) return status_of(valid);
    const ReplicaMap proposed = file->replicas();
    KZ_TRY(const ReplicaMap current, replicas_of(topics_of(*file)));
    if (auto there = check_existence(proposed, current); !there) return status_of(there);
    KZ_TRY(const bool in_progress, zk_.exists(zkpath::kReassign));
    if (in_progress) return std::unexpected(already_reassigning());
    ReplicaMap named = current;
    std::erase_if(named, [&](const auto& p) { return !proposed.contains(p.first); });
    put_current_assignment(out_, named);
    if (const auto status = moves_held_back(user_, named, proposed)) return *status;
    if (const int64_t rate = o_.number("throttle"); rate >= 0) {
      if (auto done = set_throttles(plan_moves({}, proposed, current), rate); !done) return status_of(done);
    }
    const auto code = zk_.create(zkpath::kReassign, broker::encode_reassignment(proposed));
    if (code == zk::KeeperCode::kNodeExists) return std::unexpected(already_reassigning());
    if (code != zk::KeeperCode::kOk) return std::unexpected(keeper_error(code, zkpath::kReassign));
    put_started(out_, proposed);
    return 0;
  }

  Done verify() {
    const auto file = read_file();
    if (!file) return std::unexpected(file.error());
    out_.line(
        "Warning: because you are using the deprecated --zookeeper option, the results may be incomplete.  Use "
        "--bootstrap-server instead for more accurate results.");
    KZ_TRY(const std::string listed, zk_.content(zkpath::kReassign));
    const auto running = broker::decode_reassignment(listed);
    KZ_TRY(const ReplicaMap current, replicas_of(topics_of(*file)));
    out_.line("Status of partition reassignment:");
    for (const auto& [tp, target] : file->replicas()) {
      const auto now = current.find(tp);
      const bool moving = running && running->contains(tp);
      const ReassignmentState state{now == current.end() ? Replicas{} : now->second, target, !moving};
      // 2.7.1 has "complete" where 3.4.0 has "completed".
      out_.line(state.done && state.current == target ? "Reassignment of partition " + tp.text() + " is complete."
                                                      : state_text(tp, state));
    }
    if ((running && !running->empty()) || o_.has("preserve-throttles")) return {};
    return clear_throttles(*file);
  }

 private:
  std::expected<ReassignmentFile, ToolError> read_file() {
    auto file = read_reassignment_file(o_);
    if (!file || file->log_dirs.empty()) return file;
    return std::unexpected(
        admin_command_failed("bootstrap-server needs to be provided when replica reassignments are present."));
  }
  static std::set<std::string> topics_of(const ReassignmentFile& file) {
    std::set<std::string> out;
    for (const auto& [tp, replicas] : file.partitions) out.insert(tp.topic);
    return out;
  }
  std::expected<ReplicaMap, ToolError> replicas_of(const std::set<std::string>& topics) {
    ReplicaMap out;
    for (const auto& name : topics) {
      KZ_TRY(const auto topic, zk_.topic(name));
      if (!topic) continue;
      for (const auto& [index, assignment] : topic->partitions) out[{name, index}] = assignment.replicas;
    }
    return out;
  }

  Done check_existence(const ReplicaMap& proposed, const ReplicaMap& current) {
    std::vector<TopicPartition> no_partition;
    std::set<BrokerId> wanted, live;
    for (const auto& [tp, replicas] : proposed) {
      if (!current.contains(tp)) no_partition.push_back(tp);
      wanted.insert(replicas.begin(), replicas.end());
    }
    if (!no_partition.empty()) {
      return std::unexpected(admin_command_failed("The proposed assignment contains non-existent partitions: List(" +
                                                  joined(no_partition, ", ") + ")"));
    }
    const auto brokers = zk_.live_brokers(false);
    if (!brokers) return std::unexpected(brokers.error());
    for (const auto& b : *brokers) live.insert(b.id);
    std::erase_if(wanted, [&](BrokerId id) { return live.contains(id); });
    if (wanted.empty()) return {};
    return std::unexpected(
        admin_command_failed("The proposed assignment contains non-existent brokerIDs: " + joined(wanted, ",")));
  }

  Done set_throttles(const Moves& moves, int64_t rate) {
    out_.line(kVerifyForThrottle);
    const auto leaders = leader_throttles(moves), followers = follower_throttles(moves);
    for (const auto& [topic, replicas] : leaders) {
      KZ_TRY(auto config, zk_.config("topics", topic));
      config[kLeaderReplicas] = replicas;
      config[kFollowerReplicas] = followers.at(topic);
      if (auto done = zk_.change_config("topics", topic, config); !done) return done;
    }
    for (const BrokerId id : moving_brokers(moves)) {
      KZ_TRY(auto config, zk_.config("brokers", std::to_string(id)));
      config[kLeaderRate] = config[kFollowerRate] = std::to_string(rate);
      if (auto done = zk_.change_config("brokers", std::to_string(id), config); !done) return done;
    }
    put_throttle(out_, rate);
    return {};
  }

  // Where there is none, nothing is written.
  Done clear(const std::string& type, const std::string& entity, std::initializer_list<const char*> keys) {
    KZ_TRY(auto config, zk_.config(type, entity));
    size_t found = 0;
    for (const char* key : keys) found += config.erase(key);
    return found == 0 ? Done{} : zk_.change_config(type, entity, config);
  }

  Done clear_throttles(const ReassignmentFile& file) {
    std::set<BrokerId> ids;
    const auto brokers = zk_.live_brokers(false);
    if (!brokers) return std::unexpected(brokers.error());
    for (const auto& b : *brokers) ids.insert(b.id);
    for (const auto& [tp, replicas] : file.partitions) ids.insert(replicas.begin(), replicas.end());
    put_cleared_brokers(out_, ids);
    for (const BrokerId id : ids) {
      if (auto done = clear("brokers", std::to_string(id), {kLeaderRate, kFollowerRate, kLogDirRate}); !done)
        return done;
    }
    const auto topics = topics_of(file);
    put_cleared_topics(out_, topics);
    for (const auto& topic : topics) {
      if (auto done = clear("topics", topic, {kLeaderReplicas, kFollowerReplicas}); !done) return done;
    }
    return {};
  }

  Znodes& zk_;
  CommandContext& user_;
  const Parsed& o_;
  Output& out_;
};

}  // namespace

std::expected<int, ToolError> reassign_through_zookeeper(CommandContext& user, const std::string& action) {
  for (const char* name : {"additional", "cancel", "command-config", "replica-alter-log-dirs-throttle", "list",
                           "timeout", "output", "watch"}) {
    if (!user.options.has(name)) continue;
    return std::unexpected(ToolError("java.lang.RuntimeException",
                                     "You must specify --bootstrap-server when using \"[" + std::string(name) + "]\""));
  }
  user.out.line("Warning: --zookeeper is deprecated, and will be removed in a future version of Kafka.");
  auto znodes = Znodes::open(user.options.get("zookeeper"));
  if (!znodes) return std::unexpected(znodes.error());
  ZkReassignments reassignments(**znodes, user);
  if (action == "generate") return status_of(reassignments.generate());
  if (action == "execute") return reassignments.execute();
  return status_of(reassignments.verify());
}

}  // namespace kz::cmd
