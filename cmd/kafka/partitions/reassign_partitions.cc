#include "cmd/kafka/partitions/reassign_partitions.h"

#include <chrono>
#include <thread>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/java_text.h"
#include "cmd/kafka/common/leader_requests.h"
#include "cmd/kafka/common/value_errors.h"
#include "cmd/kafka/configs/config_changes.h"
#include "cmd/kafka/partitions/reassign_requests.h"
#include "cmd/process/logging.h"
#include "core/admin/cluster.h"
#include "core/admin/reassignments.h"
#include "core/admin/topics.h"

namespace kz::cmd {
namespace {

constexpr const char* kTerse = "kafka.admin.ReassignPartitionsCommand$TerseReassignmentFailureException";

int print_reassign_error(Output& out, const ToolError& e) {
  if (e.code == ToolErrc::kTerse) {
    out.line(e.message);
  } else {
    out.line("Error: " + e.message);
    put_stack_trace(out, e);
  }
  return finish_output(out, 1);
}

int reassign_value_error(const UsageError& e) { return print_value_error(e, print_reassign_error); }

// The API generation: what the original asks, in its order.
class Reassignments {
 public:
  explicit Reassignments(Tool& tool) : tool_(tool), session_(tool.session), out_(tool.out), o_(tool.options) {}

  std::expected<int, ToolError> generate() {
    const auto options = read_generate_options(o_);
    if (!options) return std::unexpected(options.error());
    const auto current = current_replicas({options->topics.begin(), options->topics.end()});
    if (!current) return std::unexpected(current.error());
    const auto brokers = live_brokers(*options);
    if (!brokers) return std::unexpected(brokers.error());
    Rng rng(random_seed());
    const auto proposed = propose_assignment(*current, *brokers, rng);
    if (!proposed) return std::unexpected(proposed.error());
    if (tool_.format == Format::kClassic) {
      put_generated(out_, *current, *proposed);
      return 0;
    }
    static constexpr Column kColumns[] = {{"topic"}, {"partition"}, {"replicas"}, {"proposed"}};
    Rows rows(tool_.format, kColumns);
    for (const auto& [tp, replicas] : *proposed) rows.add(tp.topic, tp.partition, current->at(tp), replicas);
    rows.print(out_);
    return 0;
  }

  std::expected<int, ToolError> execute() {
    const auto file = read_reassignment_file(o_);
    if (!file) return std::unexpected(file.error());
    if (auto valid = check_reassignment(*file); !valid) return std::unexpected(valid.error());
    const ReplicaMap proposed = file->replicas();
    const auto running = session_.run(admin::list_reassignments, {});
    if (!running) return std::unexpected(execution_exception(running.error()));
    if (!o_.has("additional") && !running->empty()) return std::unexpected(already_reassigning());
    if (auto there = verify_brokers(proposed); !there) return std::unexpected(there.error());
    std::set<std::string> topics;
    for (const auto& [tp, replicas] : proposed) topics.insert(tp.topic);
    auto current = current_replicas(topics);
    if (!current) return std::unexpected(current.error());
    std::erase_if(*current, [&](const auto& p) { return !proposed.contains(p.first); });
    if (o_.has("disallow-replication-factor-change")) {
      // Controllers before Kafka 4 could not be told; the whole file is refused, where theirs begin with the rest.
      if (const std::string changes = factor_changes(*running, proposed, *current); !changes.empty()) {
        return std::unexpected(terse_failure("Error reassigning partition(s):" + changes));
      }
    }
    for (const auto& [tp, replicas] : proposed) {  // in earnest, the controller is the one to say so
      if (o_.has("dry-run") && !current->contains(tp)) return std::unexpected(admin::AdminError::no_such_partition(tp));
    }
    put_current_assignment(out_, *current);
    if (o_.has("dry-run")) {
      if (auto there = verify_log_dirs(file->log_dirs); !there) return std::unexpected(there.error());
      for (const auto& [replica, dir] : file->log_dirs)
        out_.line("Would move replica " + replica.text() + " to " + dir);
    }
    if (const auto status = moves_held_back(tool_, *current, proposed)) return *status;
    if (auto done = set_throttles(*running, *file, *current); !done) return std::unexpected(done.error());
    std::map<TopicPartition, std::optional<Replicas>> wanted(proposed.begin(), proposed.end());
    if (auto done = alter_all(wanted, "Error reassigning partition(s):", *file); !done)
      return std::unexpected(done.error());
    put_started(out_, proposed);
    if (auto done = move_log_dirs(file->log_dirs); !done) return std::unexpected(done.error());
    return 0;
  }

  std::expected<int, ToolError> verify() {
    const auto file = read_reassignment_file(o_);
    if (!file) return std::unexpected(file.error());
    const auto running = session_.run(admin::list_reassignments, {});
    if (!running) return std::unexpected(execution_exception(running.error()));
    const auto states = partition_states(*file, *running);
    if (!states) return std::unexpected(states.error());
    const auto dirs = log_dir_states(session_, file->log_dirs);
    if (!dirs) return std::unexpected(execution_exception(dirs.error()));
    bool moving = !running->empty();
    for (const auto& [replica, state] : *dirs) moving = moving || !state.done();
    if (tool_.format == Format::kClassic) {
      out_.line("Status of partition reassignment:");
      for (const auto& [tp, state] : *states) out_.line(state_text(tp, state));
      std::vector<std::string> lines;
      for (const auto& [replica, state] : *dirs) lines.push_back(state_text(replica, state));
      out_.line(joined(lines, "\n"));
    } else {
      print_state_rows(*states, *dirs);
    }
    if (moving || o_.has("preserve-throttles")) return 0;
    if (auto done = clear_throttles(*file); !done) return std::unexpected(done.error());
    return 0;
  }

  std::expected<int, ToolError> cancel() {
    const auto file = read_reassignment_file(o_);
    if (!file) return std::unexpected(file.error());
    std::set<TopicPartition> named;
    for (const auto& [tp, replicas] : file->partitions) named.insert(tp);
    const auto running = session_.run(admin::list_reassignments, {named});
    if (!running) return std::unexpected(execution_exception(running.error()));
    std::map<TopicPartition, std::optional<Replicas>> wanted;
    for (const auto& [tp, r] : *running) {
      if (!r.adding.empty() || !r.removing.empty()) wanted.emplace(tp, std::nullopt);
    }
    std::vector<TopicPartition> cancelled;
    for (const auto& [tp, nothing] : wanted) cancelled.push_back(tp);
    const std::string plural = wanted.size() == 1 ? "" : "s";
    if (wanted.empty()) {
      out_.line("None of the specified partition reassignments are active.");
    } else {
      auto done = alter_all(wanted, "Error cancelling partition reassignment" + plural + " for:", *file);
      if (!done) return std::unexpected(done.error());
      out_.line("Successfully cancelled partition reassignment" + plural + " for: " + joined(cancelled, ","));
    }
    const auto dirs = log_dir_states(session_, file->log_dirs);
    if (!dirs) return std::unexpected(execution_exception(dirs.error()));
    std::map<PartitionReplica, std::string> back;
    for (const auto& [replica, state] : *dirs) {
      if (state.moving()) back[replica] = state.current;
    }
    if (back.empty()) out_.line("None of the specified partition moves are active.");
    if (auto done = move_log_dirs(back); !done) return std::unexpected(done.error());
    if (o_.has("preserve-throttles")) return 0;
    if (auto done = clear_throttles(*file); !done) return std::unexpected(done.error());
    return 0;
  }

  std::expected<int, ToolError> list() {
    const auto running = session_.run(admin::list_reassignments, {});
    if (!running) return std::unexpected(execution_exception(running.error()));
    if (tool_.format != Format::kClassic) {
      static constexpr Column kColumns[] = {{"topic"},  {"partition"}, {"replicas"},
                                            {"adding"}, {"removing"},  {"copied_percent", false, nullptr, true}};
      Rows rows(tool_.format, kColumns);
      const auto copied = copied_percents(session_, *running);
      for (const auto& [tp, r] : *running) {
        const auto percent = copied.find(tp);
        rows.add(tp.topic, tp.partition, r.replicas, r.adding, r.removing,
                 percent == copied.end() ? std::nullopt : std::optional(percent->second));
      }
      rows.print(out_);
      return 0;
    }
    out_.line(running->empty() ? "No partition reassignments found." : "Current partition reassignments:");
    for (const auto& [tp, r] : *running) out_.line(reassignment_text(tp, r));
    return 0;
  }

 private:
  // Of all partitions of these topics.
  std::expected<ReplicaMap, ToolError> current_replicas(const std::set<std::string>& names) {
    ReplicaMap out;
    if (names.empty()) return out;
    const auto topics = session_.run(admin::find_topics, names);
    if (!topics) return std::unexpected(execution_exception(topics.error()));
    for (const auto& [name, topic] : *topics) {
      if (topic.error != kafka::ErrorCode::kNone) {
        auto error = admin::AdminError::of(topic.error);
        if (topic.error == kafka::ErrorCode::kUnknownTopicOrPartition) error.message = "Topic " + name + " not found.";
        return std::unexpected(execution_exception(error));
      }
      for (const auto& [index, p] : topic.partitions) out[{name, index}] = p.replicas;
    }
    return out;
  }

  std::expected<std::vector<broker::AssignmentBroker>, ToolError> live_brokers(const GenerateOptions& options) {
    const auto cluster = session_.run(admin::describe_cluster);
    if (!cluster) return std::unexpected(execution_exception(cluster.error()));
    std::vector<broker::AssignmentBroker> out;
    size_t racks = 0;
    for (const auto& node : cluster->nodes) {
      if (std::find(options.brokers.begin(), options.brokers.end(), node.id) == options.brokers.end()) continue;
      out.push_back({node.id, options.rack_aware ? node.rack : std::nullopt});
      racks += out.back().rack.has_value();
    }
    std::sort(out.begin(), out.end(), [](const auto& a, const auto& b) { return a.id < b.id; });
    if (racks == 0 || racks == out.size()) return out;
    return std::unexpected(admin_operation(
        "Not all brokers have rack information. Add --disable-rack-aware in command line to make replica assignment "
        "without rack information."));
  }

  Done verify_brokers(const ReplicaMap& proposed) {
    const auto cluster = session_.run(admin::describe_cluster);
    if (!cluster) return std::unexpected(execution_exception(cluster.error()));
    std::set<BrokerId> there;
    for (const auto& node : cluster->nodes) there.insert(node.id);
    for (const auto& [tp, replicas] : proposed) {
      for (const BrokerId id : replicas) {
        if (there.contains(id)) continue;
        return std::unexpected(admin_command_failed("Unknown broker id " + std::to_string(id),
                                                    "these are running: " + joined(there, ",")));
      }
    }
    return {};
  }

  Done set_throttles(const std::map<TopicPartition, admin::Reassignment>& running, const ReassignmentFile& file,
                     const ReplicaMap& current) {
    const int64_t rate = o_.number("throttle"), dir_rate = o_.number("replica-alter-log-dirs-throttle");
    if (rate >= 0 || dir_rate >= 0) out_.line(kVerifyForThrottle);
    if (rate >= 0) {
      const Moves moves = plan_moves(running, file.replicas(), current);
      std::map<std::string, ConfigValues> topics;
      for (const auto& [topic, replicas] : leader_throttles(moves))
        topics[topic].emplace_back(kLeaderReplicas, replicas);
      for (const auto& [topic, replicas] : follower_throttles(moves)) {
        topics[topic].emplace_back(kFollowerReplicas, replicas);
      }
      if (auto done = change_topic_configs(session_, topics); !done) return done;
      const std::string value = std::to_string(rate);
      std::map<BrokerId, ConfigValues> brokers;
      for (const BrokerId id : moving_brokers(moves)) brokers[id] = {{kLeaderRate, value}, {kFollowerRate, value}};
      if (auto done = change_broker_configs(session_, brokers); !done) return done;
      put_throttle(out_, rate);
    }
    if (dir_rate >= 0) {
      std::map<BrokerId, ConfigValues> brokers;
      for (const auto& [replica, dir] : file.log_dirs)
        brokers[replica.broker] = {{kLogDirRate, std::to_string(dir_rate)}};
      if (auto done = change_broker_configs(session_, brokers); !done) return done;
      out_.line("The replica-alter-dir throttle limit was set to " + std::to_string(dir_rate) + " B/s");
    }
    return {};
  }

  Done clear_throttles(const ReassignmentFile& file) {
    const auto cluster = session_.run(admin::describe_cluster);
    if (!cluster) return std::unexpected(execution_exception(cluster.error()));
    std::set<BrokerId> ids;
    std::set<std::string> topics;
    for (const auto& node : cluster->nodes) ids.insert(node.id);
    for (const auto& [tp, replicas] : file.partitions) {
      ids.insert(replicas.begin(), replicas.end());
      topics.insert(tp.topic);
    }
    const bool classic = tool_.format == Format::kClassic;
    if (classic) put_cleared_brokers(out_, ids);
    std::map<BrokerId, ConfigValues> brokers;
    for (const BrokerId id : ids) {
      brokers[id] = {{kLeaderRate, std::nullopt}, {kFollowerRate, std::nullopt}, {kLogDirRate, std::nullopt}};
    }
    if (auto done = change_broker_configs(session_, brokers); !done) return done;
    if (classic) put_cleared_topics(out_, topics);
    std::map<std::string, ConfigValues> changes;
    for (const auto& topic : topics)
      changes[topic] = {{kLeaderReplicas, std::nullopt}, {kFollowerReplicas, std::nullopt}};
    return change_topic_configs(session_, changes);
  }

  Done verify_log_dirs(const std::map<PartitionReplica, std::string>& targets) {
    const auto states = log_dir_states(session_, targets);
    if (!states) return std::unexpected(execution_exception(states.error()));
    for (const auto& [replica, state] : *states) {
      if (state.target_online) continue;
      return std::unexpected(
          terse_failure("Broker " + std::to_string(replica.broker) + " serves no log directory " + state.target,
                        "`kz log-dirs --describe` shows the brokers' directories"));
    }
    return {};
  }

  Done alter_all(const std::map<TopicPartition, std::optional<Replicas>>& wanted, const std::string& title,
                 const ReassignmentFile& file) {
    out_.flush();
    const auto refused = alter_reassignments(session_, wanted);
    if (refused.empty()) return {};
    std::string text = title;
    for (const auto& [tp, error] : refused) text += "\n" + tp.text() + ": " + error.message;
    std::vector<std::string> stands;
    if (const size_t others = wanted.size() - refused.size(); others > 0) {
      stands.push_back("for the other " + std::to_string(others) + " of " + std::to_string(wanted.size()) +
                       " partitions it was done");
    }
    if (!file.log_dirs.empty()) stands.emplace_back("nothing was done about log directories");
    if (o_.number("throttle") >= 0 || o_.number("replica-alter-log-dirs-throttle") >= 0) {
      stands.emplace_back("the throttle stays until --verify takes it back");
    }
    return std::unexpected(terse_failure(text, joined(stands, "; ")));
  }

  // Replicas that their brokers do not have yet are asked for again, until the time is over.
  Done move_log_dirs(std::map<PartitionReplica, std::string> pending) {
    const auto until = std::chrono::steady_clock::now() + std::chrono::milliseconds(o_.number("timeout"));
    while (!pending.empty()) {
      const auto started = alter_log_dirs(session_, pending);
      if (!started) return std::unexpected(started.error());
      if (!started->empty()) {
        out_.line("Successfully started log directory move" + std::string(started->size() == 1 ? "" : "s") +
                  " for: " + joined(*started, ","));
      }
      for (const PartitionReplica& replica : *started) pending.erase(replica);
      if (pending.empty()) break;
      if (std::chrono::steady_clock::now() >= until) {
        std::vector<PartitionReplica> left;
        for (const auto& [replica, dir] : pending) left.push_back(replica);
        return std::unexpected(terse_failure("Timed out before log directory move" +
                                             std::string(left.size() == 1 ? "" : "s") +
                                             " could be started for: " + joined(left, ",")));
      }
      std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
    return {};
  }

  std::expected<std::map<TopicPartition, ReassignmentState>, ToolError> partition_states(
      const ReassignmentFile& file, const std::map<TopicPartition, admin::Reassignment>& running) {
    std::set<std::string> settled;
    for (const auto& [tp, target] : file.partitions) {
      if (!running.contains(tp)) settled.insert(tp.topic);
    }
    admin::Topics topics;
    if (!settled.empty()) {
      auto found = session_.run(admin::find_topics, settled);
      if (!found) return std::unexpected(execution_exception(found.error()));
      topics = std::move(*found);
    }
    std::map<TopicPartition, ReassignmentState> out;
    for (const auto& [tp, target] : file.partitions) {
      if (const auto move = running.find(tp); move != running.end()) {
        out[tp] = {move->second.replicas, target, false};
      } else {
        // A topic or partition that is not there has no replicas.
        out[tp] = {topics[tp.topic].partitions[tp.partition].replicas, target, true};
      }
    }
    return out;
  }

  void print_state_rows(const std::map<TopicPartition, ReassignmentState>& states,
                        const std::map<PartitionReplica, LogDirState>& dirs) {
    static constexpr Column kColumns[] = {{"topic"},    {"partition"}, {"state"},
                                          {"replicas"}, {"target"},    {"log_dirs_pending", true}};
    Rows rows(tool_.format, kColumns);
    std::map<TopicPartition, std::vector<BrokerId>> pending;
    std::set<TopicPartition> moving;
    for (const auto& [replica, dir] : dirs) {
      if (dir.current != dir.target) pending[replica.partition].push_back(replica.broker);
      if (dir.moving()) moving.insert(replica.partition);
    }
    for (auto [tp, s] : states) {
      s.done = s.done && !moving.contains(tp);
      const bool stuck = s.done && pending.contains(tp);
      rows.add(tp.topic, tp.partition, stuck ? "not active" : s.word(), s.current, s.target, pending[tp]);
    }
    rows.print(out_);
  }

  Tool& tool_;
  AdminSession& session_;
  Output& out_;
  const Parsed& o_;
};

int run_reassign(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging();
  if (invocation.args.empty()) {
    return usage_and_die(invocation, "This tool helps to move topic partitions between replicas.");
  }
  const auto [action, problem] = reassign_action(parsed);
  if (!problem.empty()) return usage_and_die(invocation, problem);
  if (!parsed.has("bootstrap-server")) {
    Output out;
    CommandContext user{invocation, parsed, out, Format::kClassic};
    const auto done = reassign_through_zookeeper(user, action);
    if (done) return finish_output(out, *done);
    return end_with_error(invocation, out, Format::kClassic, done.error(), print_reassign_error);
  }
  const auto steps = [&action = action](Tool& tool) {
    Reassignments reassignments(tool);
    if (action == "generate") return reassignments.generate();
    if (action == "execute") return reassignments.execute();
    if (action == "verify") return reassignments.verify();
    if (action == "cancel") return reassignments.cancel();
    return reassignments.list();
  };
  return run_caught_tool(invocation, parsed, parsed.get("bootstrap-server"), steps, print_reassign_error);
}

}  // namespace

ToolError terse_failure(std::string message, std::string hint_text) {
  ToolError error(kTerse, std::move(message), std::move(hint_text));
  error.code = ToolErrc::kTerse;
  return error;
}

std::optional<int> moves_held_back(CommandContext& user, const ReplicaMap& current, const ReplicaMap& proposed) {
  if (!user.options.has("dry-run")) {
    return user.confirm("move " + std::to_string(proposed.size()) +
                        (proposed.size() == 1 ? " partition" : " partitions"));
  }
  for (const auto& [tp, replicas] : proposed) {
    user.out.line("Would move " + tp.text() + " from " + joined(current.at(tp), ",") + " to " + joined(replicas, ","));
  }
  return 0;
}

ToolError already_reassigning() {
  return terse_failure(
      "Cannot execute because there is an existing partition assignment.  Use --additional to override this and create "
      "a new partition assignment in addition to the existing one. The --additional flag can also be used to change "
      "the throttle by resubmitting the current reassignment.");
}

const Command kReassignPartitionsCommand{
    .name = "reassign-partitions",
    .aliases = {"kafka-reassign-partitions", "kafka-reassign-partitions.sh", "kafka.admin.ReassignPartitionsCommand",
                "org.apache.kafka.tools.reassign.ReassignPartitionsCommand"},
    .summary = "Move replicas between brokers or log directories",
    .synopsis = "--bootstrap-server HOSTS (--generate | --execute | --verify | --cancel | --list) [OPTION]...",
    .description =
        "--generate proposes where the partitions of topics could be, --execute begins to move them, --verify "
        "shows how far that is and takes throttles back at the end, as Apache's "
        "kafka-reassign-partitions.sh does.",
    .options = reassign_option_table(),
    .grammar = Grammar::kJoptUncaught,
    .run = run_reassign,
    .value_error = reassign_value_error,
    .examples =
        "kz reassign-partitions --generate --topics-to-move-json-file topics.json --broker-list 0,1,2\n"
        "kz reassign-partitions --execute --reassignment-json-file plan.json --throttle 50000000\n"
        "kz reassign-partitions --verify --reassignment-json-file plan.json\n"
        "kz reassign-partitions --list -o table --watch\n"};

}  // namespace kz::cmd
