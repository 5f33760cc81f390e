#include "cmd/kafka/partitions/reassign_partitions.h"

#include <ranges>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/value_errors.h"
#include "cmd/process/logging.h"
#include "cmd/process/wait_policy.h"
#include "cmd/tool/java_text.h"
#include "core/admin/partitions/cluster_snapshot.h"
#include "core/admin/partitions/left_throttles.h"
#include "core/admin/partitions/reassignment_plan.h"
#include "core/admin/reassignments.h"
#include "core/text/join.h"

namespace kz::cmd {
namespace {

constexpr const char* kTerse = "org.apache.kafka.tools.TerseException";
constexpr const char* kLogDirsHint = "`kz log-dirs --describe` lists the log directories of each broker";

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

std::string timed_out_moves_text(const std::vector<admin::PartitionReplica>& replicas) {
  std::vector<std::string> names;
  for (const admin::PartitionReplica& replica : replicas) names.push_back(replica.text());
  return fmt::format("Timed out before log directory move{} could be started for: {}", replicas.size() == 1 ? "" : "s",
                     join(names, ","));
}

// The actions with --bootstrap-server. They send their requests in the same order as Apache's tool.
class ReassignActions {
 public:
  explicit ReassignActions(Tool& tool) : tool_(tool), session_(tool.session), out_(tool.out), options_(tool.options) {}

  std::expected<int, ToolError> generate() {
    KZ_TRY(auto options, read_generate_options(options_));
    KZ_TRY(const auto placement, checked(session_.run(admin::describe_placement, std::move(options))));
    Rng rng(random_seed());
    KZ_TRY(const ReplicaMap proposed, admin::propose_assignment(placement, rng));
    if (classic()) {
      put_generated(out_, placement.current, proposed);
      return 0;
    }
    static constexpr Column kColumns[] = {{"topic"}, {"partition"}, {"replicas"}, {"proposed"}};
    Rows rows(tool_.format, kColumns);
    for (const auto& [tp, replicas] : proposed)
      rows.add_object(admin::ProposalRow{tp, placement.current.at(tp), replicas});
    rows.print(out_);
    return 0;
  }

  std::expected<int, ToolError> execute() {
    admin::PlanReassignmentOptions options;
    KZ_TRY(options.spec, read_reassignment_file(options_));
    options.additional = options_.has("additional");
    options.allow_replication_factor_change = !options_.has("disallow-replication-factor-change");
    KZ_TRY(auto plan, checked(session_.run(admin::plan_reassignment, options)));
    // A rollback to the old and the new replicas of a moving partition would raise its replication factor.
    const ReplicaMap basis = plan.basis();
    put_current_assignment(out_, own_name() ? basis : plan.current);
    if (options_.has("dry-run")) KZ_RETURN_IF_ERROR(preview_log_dir_moves(plan.log_dirs));
    if (const auto status = confirm_moves(tool_, plan)) return *status;
    if (tool_.asks()) {  // the cluster may have changed while the question was open
      KZ_TRY(plan, checked(session_.run(admin::plan_reassignment, options)));
      for (const auto& [tp, now] : plan.basis()) {
        if (now != basis.at(tp) && now != plan.proposed.at(tp)) return admin::replicas_changed(tp, basis.at(tp), now);
      }
    }
    KZ_RETURN_IF_ERROR(set_throttles(plan));
    out_.flush();
    KZ_RETURN_IF_ERROR(check_rejections(session_.run(admin::start_reassignment, plan.proposed), plan.proposed.size(),
                                        "Error reassigning partition(s):", plan.log_dirs));
    put_started(out_, plan.proposed);
    return status_of(move_log_dirs(plan.log_dirs));
  }

  std::expected<int, ToolError> verify() {
    KZ_TRY(const auto spec, read_reassignment_file(options_));
    KZ_TRY(const auto status, checked(session_.run(admin::verify_reassignment, spec)));
    if (classic()) {
      out_.line("Status of partition reassignment:");
      for (const auto& [tp, state] : status.partitions) out_.line(state_text(tp, state));
      std::vector<std::string> lines;
      for (const auto& [replica, state] : status.log_dirs) lines.push_back(state_text(replica, state));
      out_.line(join(lines, "\n"));
    } else {
      static constexpr Column kColumns[] = {{"topic"},    {"partition"}, {"state"},
                                            {"replicas"}, {"target"},    {.key = "log_dirs_pending", .wide = true}};
      tool_.print_results(kColumns, admin::status_rows(status));
    }
    if (status.in_progress || options_.has("preserve-throttles")) return 0;
    return status_of(clear_throttles(spec));
  }

  std::expected<int, ToolError> cancel() {
    KZ_TRY(const auto spec, read_reassignment_file(options_));
    std::set<TopicPartition> partitions;
    for (const auto& [tp, replicas] : spec.partitions) partitions.insert(tp);
    KZ_TRY(const auto canceled, checked(session_.run(admin::cancel_reassignments, partitions)));
    const std::string plural = canceled.active.size() == 1 ? "" : "s";
    KZ_RETURN_IF_ERROR(check_rejections(canceled.rejected, canceled.active.size(),
                                        "Error cancelling partition reassignment" + plural + " for:", spec.log_dirs));
    out_.line(canceled.active.empty()
                  ? "None of the specified partition reassignments are active."
                  : "Successfully cancelled partition reassignment" + plural + " for: " + join(canceled.active, ","));
    KZ_TRY(const auto states, checked(session_.run(admin::describe_log_dir_moves, spec.log_dirs)));
    const admin::LogDirTargets original_dirs = admin::plan_cancel_log_dir_moves(states);
    if (original_dirs.empty()) out_.line("None of the specified partition moves are active.");
    KZ_RETURN_IF_ERROR(move_log_dirs(original_dirs));
    if (options_.has("preserve-throttles")) return 0;
    if (own_name()) {  // Apache's tool also removes the rates that other reassignments need
      KZ_TRY(const auto others, checked(session_.run(admin::list_reassignments)));
      if (!others.empty()) return status_of(checked(session_.run(admin::remove_move_throttle, partitions)));
    }
    return status_of(clear_throttles(spec));
  }

  std::expected<int, ToolError> clear_left_throttles() {
    KZ_TRY(const auto left, checked(session_.run(admin::find_throttles_to_clear)));
    if (left.brokers.empty()) {
      out_.line("No throttles were left behind.");
      return 0;
    }
    std::string what = "the throttles of " + admin::brokers_text({left.brokers.begin(), left.brokers.end()});
    if (!left.topics.empty()) what += " and of " + join(left.topics, ", ");
    if (const auto status = tool_.confirm("remove " + what)) return *status;
    KZ_RETURN_IF_ERROR(checked(session_.run(admin::clear_left_throttles, left)));
    out_.line("Removed " + what + ".");
    return 0;
  }

  std::expected<int, ToolError> list() {
    KZ_TRY(const auto in_progress, checked(session_.run(admin::list_reassignments)));
    if (classic()) {
      out_.line(in_progress.empty() ? "No partition reassignments found." : "Current partition reassignments:");
      for (const auto& [tp, r] : in_progress) out_.line(reassignment_text(tp, r));
      return 0;
    }
    static constexpr Column kColumns[] = {{"topic"},  {"partition"}, {"replicas"},
                                          {"adding"}, {"removing"},  {.key = "copied_percent", .bar = true}};
    Rows rows(tool_.format, kColumns);
    const auto copied = session_.run(admin::reassignment_progress, in_progress);
    for (const auto& [tp, r] : in_progress) {
      const auto percent = copied.find(tp);
      rows.add_object(
          admin::ReassignmentRow{tp, r, percent == copied.end() ? std::nullopt : std::optional(percent->second)});
    }
    rows.print(out_);
    return 0;
  }

 private:
  bool classic() const { return tool_.format == Format::kClassic; }
  bool own_name() const { return tool_.invocation.by_own_name(); }

  // Applies reassignment_error() to the error of an admin operation.
  template <class T>
  static std::expected<T, ToolError> checked(admin::AdminResult<T> result) {
    if (!result) return std::unexpected(reassignment_error(result.error()));
    return std::expected<T, ToolError>(std::move(result));
  }

  Done set_throttles(const admin::ReassignmentPlan& plan) {
    const int64_t rate = options_.number("throttle"), dir_rate = options_.number("replica-alter-log-dirs-throttle");
    if (rate >= 0 || dir_rate >= 0) out_.line(kVerifyForThrottle);
    if (rate >= 0) {
      KZ_RETURN_IF_ERROR(checked(session_.run(admin::throttle_replication,
                                              admin::plan_moves(plan.in_progress, plan.proposed, plan.current), rate,
                                              wait_policy().apache_messages)));
      put_throttle(out_, rate);
    }
    if (dir_rate >= 0) {
      KZ_RETURN_IF_ERROR(checked(session_.run(admin::throttle_log_dir_moves, plan.log_dirs, dir_rate)));
      out_.line("The replica-alter-dir throttle limit was set to " + std::to_string(dir_rate) + " B/s");
    }
    return {};
  }

  Done clear_throttles(const admin::ReassignmentSpec& spec) {
    KZ_TRY(const auto brokers, checked(session_.run(admin::find_throttled_brokers, spec)));
    if (classic()) put_cleared_brokers(out_, brokers);
    const Done cleared = checked(session_.run(admin::clear_broker_throttles, brokers));
    const std::set<std::string> topics = spec.topics();
    if (classic()) put_cleared_topics(out_, topics);
    // Without these, the rate on a broker that is down applies to nothing.
    KZ_RETURN_IF_ERROR(checked(session_.run(admin::clear_topic_throttles, topics)));
    return cleared;
  }

  Done preview_log_dir_moves(const admin::LogDirTargets& targets) {
    KZ_TRY(const auto states, checked(session_.run(admin::describe_log_dir_moves, targets)));
    for (const auto& [replica, state] : states) {
      if (state.target_online) continue;
      return std::unexpected(terse_failure(
          "Broker " + std::to_string(replica.broker) + " has no online log directory " + state.target, kLogDirsHint));
    }
    for (const auto& [replica, dir] : targets) out_.line("Would move replica " + replica.text() + " to " + dir);
    return {};
  }

  // Fails if the controller rejected any of the `requested` partitions. The hint says which changes remain in effect.
  Done check_rejections(const admin::RejectedPartitions& rejected, size_t requested, const std::string& title,
                        const admin::LogDirTargets& log_dirs) const {
    if (rejected.empty()) return {};
    std::string text = title;
    for (const auto& [tp, error] : rejected) text += "\n" + tp.text() + ": " + error.message;
    std::vector<std::string> notes;
    if (const size_t accepted = requested - rejected.size(); accepted > 0) {
      notes.push_back("the change was applied to the other " + std::to_string(accepted) + " of " +
                      std::to_string(requested) + " partitions");
    }
    if (!log_dirs.empty()) notes.emplace_back("log directories were not changed");
    bool throttled = options_.number("throttle") >= 0;
    if (throttled && own_name()) {
      const auto partitions = std::views::keys(rejected);
      const bool removed =
          session_.run(admin::remove_move_throttle, {partitions.begin(), partitions.end()}).has_value();
      throttled = !removed || rejected.size() < requested;
    }
    if (throttled || options_.number("replica-alter-log-dirs-throttle") >= 0) {
      notes.emplace_back("the throttle stays until --verify removes it");
    }
    return std::unexpected(terse_failure(text, join(notes, "; ")));
  }

  Done move_log_dirs(const admin::LogDirTargets& targets) {
    const admin::LogDirMoves moves = session_.run(admin::move_log_dirs, {targets, options_.number("timeout")});
    for (const auto& started : moves.started) {
      for (const admin::PartitionReplica& replica : started) {
        out_.line(fmt::format("Successfully started moving log directory to {} for replica {} with broker {} ",
                              targets.at(replica), replica.partition.text(), replica.broker));
      }
    }
    if (moves.failure) {
      const auto& [replica, cause] = *moves.failure;
      const auto target = targets.find(replica);
      const std::string advice =
          (target == targets.end() ? "" : target->second + ": ") + cause.message + " " + kLogDirsHint;
      return std::unexpected(
          caused_by(admin_command_failed("Failed to alter dir for " + replica.text(), advice), cause));
    }
    if (moves.timed_out.empty()) return {};
    return std::unexpected(terse_failure(timed_out_moves_text(moves.timed_out)));
  }

  Tool& tool_;
  AdminSession& session_;
  Output& out_;
  const Parsed& options_;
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
    CommandContext context{invocation, parsed, out, Format::kClassic};
    const auto done = reassign_through_zookeeper(context, action);
    if (done) return finish_output(out, *done);
    return end_with_error(invocation, out, Format::kClassic, done.error(), print_reassign_error);
  }
  const auto steps = [&name = action](Tool& tool) {
    ReassignActions reassignments(tool);
    if (name == "generate") return reassignments.generate();
    if (name == "execute") return reassignments.execute();
    if (name == "verify") return reassignments.verify();
    if (name == "cancel") return reassignments.cancel();
    if (name == "clear-throttles") return reassignments.clear_left_throttles();
    return reassignments.list();
  };
  return run_caught_tool(invocation, parsed, parsed.get("bootstrap-server"), steps, print_reassign_error);
}

}  // namespace

ToolError terse_failure(std::string message, std::string hint_text) {
  return {kTerse, std::move(message), std::move(hint_text), ToolErrc::kTerse};
}

ToolError reassignment_error(const admin::AdminError& error) {
  const admin::ErrorDetails& details = error.details();
  if (error.code == admin::AdminErrc::kInvalidArgument) {
    const bool unknown_broker = error.kafka_error == kafka::ErrorCode::kBrokerNotAvailable;
    return admin_command_failed(error.message,
                                unknown_broker ? "live brokers: " + join(details.live_brokers, ",") : "");
  }
  if (error.code == admin::AdminErrc::kIllegalState) {
    if (error.kafka_error == kafka::ErrorCode::kReassignmentInProgress) return already_reassigning();
    if (error.kafka_error == kafka::ErrorCode::kInvalidReplicationFactor) return terse_failure(error.message);
    if (error.kafka_error == kafka::ErrorCode::kInvalidReplicaAssignment) {
      return admin_operation(
          error.message +
          " Add --disable-rack-aware in command line to make replica assignment without rack information.");
    }
  }
  ToolError out = execution_exception(error);
  if (!details.offline_brokers.empty())
    out.hint = "the throttles of offline brokers were not changed: broker " + join(details.offline_brokers, ", ") +
               "; run this again when it is back";
  return out;
}

std::optional<int> confirm_moves(CommandContext& context, const admin::ReassignmentPlan& plan) {
  const bool dry_run = context.options.has("dry-run");
  for (const auto& [tp, replicas] : plan.proposed) {
    if (!dry_run && !context.asks()) break;
    context.out.line(fmt::format("Would move {} from {} to {}", tp.text(), plan.current_text(tp), join(replicas, ",")));
  }
  if (dry_run) return 0;
  return context.confirm(
      fmt::format("move {} partition{}", plan.proposed.size(), plan.proposed.size() == 1 ? "" : "s"));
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
        "--generate proposes a new assignment for a list of topics, and --execute starts a reassignment. --verify "
        "shows its status and removes the throttles when it has completed. Compatible with "
        "kafka-reassign-partitions.sh.",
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
