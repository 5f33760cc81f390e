#include "cmd/kafka/partitions/rebalance.h"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>
#include <optional>
#include <string>
#include <utility>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/partitions/broker_arguments.h"
#include "cmd/kafka/partitions/rebalance_output.h"
#include "cmd/process/end_signal.h"
#include "cmd/process/logging.h"
#include "cmd/tool/tool.h"
#include "core/admin/cluster.h"
#include "core/admin/partitions/rebalance.h"
#include "core/base/log_levels.h"
#include "core/text/byte_size.h"
#include "core/text/text.h"

namespace kz::cmd {
namespace {

constexpr Option kMoveThrottleOption{
    .name = "throttle",
    .kind = ArgKind::kString,
    .metavar = "RATE",
    .help =
        "Bytes per second that each broker may send and receive for the moves, such as 200MB, or none. It is "
        "raised if producers write too fast for the moves to catch up.",
    .default_value = "50MB"};
constexpr Option kMaxDiskUsageOption{
    .name = "max-disk-usage",
    .kind = ArgKind::kInt,
    .metavar = "PERCENT",
    .help = "Copy nothing to a broker whose disks would then be fuller than this. Needs kz or Kafka 3.3 brokers.",
    .default_value = "80"};
constexpr Option kIgnoreRacksOption{.name = "disable-rack-aware", .help = "Ignore the racks of the brokers."};
constexpr Option kStallTimeoutOption{.name = "stall-timeout",
                                     .kind = ArgKind::kInt,
                                     .metavar = "SECONDS",
                                     .help = "Give up after this long without any progress.",
                                     .default_value = "300",
                                     .unit = Unit::kSeconds};

constexpr Option kRebalanceOptions[] = {
    kLocalServerOption,
    kCommandConfigOption,
    {.name = "topic",
     .kind = ArgKind::kString,
     .metavar = "TOPIC",
     .help = "Balance only this topic. May be repeated, or be a comma-separated list.",
     .repeatable = true},
    {.name = "replication-factor",
     .kind = ArgKind::kInt,
     .metavar = "N",
     .help = "Change the replication factor of the topics that --topic names."},
    kMoveThrottleOption,
    kMaxDiskUsageOption,
    kIgnoreRacksOption,
    kStallTimeoutOption,
    kDryRunOption,
    kYesOption,
    kOutputOption};
constexpr Option kDecommissionOptions[] = {kLocalServerOption,  kCommandConfigOption, kMoveThrottleOption,
                                           kMaxDiskUsageOption, kIgnoreRacksOption,   kStallTimeoutOption,
                                           kDryRunOption,       kYesOption,           kOutputOption};

std::expected<admin::RunRebalanceOptions, UsageError> read_run_options(const Parsed& parsed) {
  admin::RunRebalanceOptions options;
  const std::string rate = parsed.get("throttle");
  options.throttle = parse_byte_rate(rate);
  if (rate != "none" && options.throttle.value_or(0) == 0) {
    return std::unexpected(UsageError{.message = "invalid --throttle '" + rate + "'",
                                      .hint = "give the bytes per second, such as 500kB, 50MB or 1GiB, or none"});
  }
  if (parsed.number("stall-timeout") < 1) return std::unexpected(UsageError{"--stall-timeout must be at least 1"});
  options.stall_timeout = ms(parsed.number("stall-timeout") * 1000);
  return options;
}

ToolError plan_error_with_hint(const admin::AdminError& cause) {
  ToolError error = cause;
  if (cause.code != admin::AdminErrc::kIllegalState) return error;
  if (cause.kafka_error == kafka::ErrorCode::kReassignmentInProgress) {
    error.hint = "wait until `kz reassign-partitions --list` shows none, or cancel it with --cancel there";
  } else if (cause.kafka_error == kafka::ErrorCode::kInvalidReplicationFactor) {
    error.hint = "add a broker, or choose a lower factor with " +
                 suggest({"kz", "rebalance", "--topic", "TOPIC", "--replication-factor", "N"});
  } else if (cause.kafka_error == kafka::ErrorCode::kInvalidReplicaAssignment) {
    error.hint = "--disable-rack-aware ignores racks";
  } else if (cause.kafka_error == kafka::ErrorCode::kKafkaStorageError) {
    error.hint = "add disk space or a broker, or raise --max-disk-usage";
  }
  return error;
}

ToolError run_error_with_hint(const admin::AdminError& cause) {
  ToolError error = cause;
  if (cause.code == admin::AdminErrc::kTimeout) {
    error.hint =
        "check the brokers with " + suggest({"kz", "status"}) + ", or raise --throttle; then run the command again";
  } else if (cause.kafka_error == kafka::ErrorCode::kReplicaNotAvailable) {
    error.hint = "run the command again when all of its partitions have a leader";
  }
  return error;
}

// The first Ctrl-C cancels the run. The second ends the process, in case the cluster does not respond.
void catch_first_interrupt() {
  catch_end_signals();
  struct sigaction action = {};
  sigaction(SIGINT, nullptr, &action);
  action.sa_flags |= static_cast<int>(SA_RESETHAND);
  sigaction(SIGINT, &action, nullptr);
}

std::string plan_action_text(const admin::RebalancePlan& plan, std::optional<int64_t> throttle) {
  if (plan.moves.empty()) return "restore the earlier throttles";
  return fmt::format("reassign {} and copy {} {}", partition_count_text(std::ssize(plan.moves)),
                     format_byte_size(plan.bytes_to_copy()),
                     throttle ? "at up to " + format_byte_size(*throttle) + "/s per broker" : "without a throttle");
}

void print_rebalance_outcome(Tool& tool, const admin::RebalancePlan& plan, const admin::RebalanceResult& result) {
  const admin::RebalanceProgress& progress = result.progress;
  if (result.canceled) {
    tool.print_notice(fmt::format(
        "Canceled after {} of {}. Reverted {} in flight and restored the earlier throttles.\nRun the command again to "
        "continue.",
        progress.partitions_done, partition_count_text(progress.partitions_total), result.partitions_reverted));
  } else if (progress.partitions_total > 0) {
    tool.print_notice(fmt::format("Reassigned {} and copied {}.", partition_count_text(progress.partitions_done),
                                  format_byte_size(progress.bytes_done)));
  } else if (plan.resumes) {
    tool.print_notice("Restored the earlier throttles.");
  }
  if (!result.canceled) {
    for (const BrokerId id : plan.options.decommission) {
      const bool known = std::ranges::count(plan.brokers, id, &admin::BrokerChange::broker) > 0;
      tool.print_notice(fmt::format("Broker {} {}has no replicas.", id, known ? "" : "is not registered and "));
    }
  }
  if (!result.unrestored_brokers.empty()) {
    tool.print_notice(fmt::format(
        "warning: cannot restore the throttle of {} while down\n  the first `kz rebalance` after a restart restores it",
        admin::brokers_text(result.unrestored_brokers)));
  }
}

std::expected<admin::RebalanceResult, ToolError> run_with_progress(Tool& tool, const admin::RebalancePlan& plan,
                                                                   admin::RunRebalanceOptions options) {
  catch_first_interrupt();
  if (!plan.moves.empty()) {
    tool.print_notice(
        "Ctrl-C reverts the moves in flight, keeps the completed ones and restores the earlier throttles.");
  }
  tool.out.flush();
  // The callbacks run on the reactor, while this thread is blocked.
  RebalanceProgressPrinter printer(tool);
  options.on_progress = [&printer](const admin::RebalanceProgress& progress) { printer.update(progress); };
  options.should_cancel = [] { return end_signal() != 0; };
  auto result = tool.session.run([&](admin::Client& client) { return admin::run_rebalance(client, plan, options); });
  printer.clear();
  if (!result) return std::unexpected(run_error_with_hint(result.error()));
  return std::move(*result);
}

std::expected<int, ToolError> plan_and_run(Tool& tool, admin::RebalanceOptions options,
                                           const admin::RunRebalanceOptions& run_options) {
  KZ_RETURN_IF_ERROR(tool.session.run(admin::find_cluster));  // avoids bootstrap servers that are down or cut off
  auto plan = tool.session.run(admin::plan_rebalance, options);
  if (!plan) return std::unexpected(plan_error_with_hint(plan.error()));
  const bool as_document = tool.format > Format::kWide;
  if (!as_document) print_rebalance_plan(tool, *plan);
  print_rebalance_warnings(tool, *plan);

  std::optional<int> status;
  std::optional<admin::RebalanceResult> result;
  if (!plan->moves.empty() || plan->resumes) {
    status = tool.confirm(plan_action_text(*plan, run_options.throttle));
  } else if (options.decommission.empty() || tool.options.has("dry-run")) {
    tool.print_notice("Nothing to move.");
    status = 0;
  }
  if (!status && tool.asks()) {  // the cluster may have changed while the question was open
    options.approved = {plan->moves, plan->unfinished_run};
    plan = tool.session.run(admin::plan_rebalance, options);
    if (!plan) return std::unexpected(plan_error_with_hint(plan.error()));
  }
  // A decommission without moves runs too, because the run verifies that no replica remains.
  if (!status) {
    KZ_TRY(result, run_with_progress(tool, *plan, run_options));
    print_rebalance_outcome(tool, *plan, *result);
    status = result->canceled ? status_at_end(1) : 0;
  }
  // A partition without a leader keeps its old replication factor.
  const bool all_led = std::ranges::all_of(plan->skipped, &admin::SkippedPartition::has_leader);
  if (options.replication_factor && !all_led && *status == 0) status = 1;
  if (as_document) {
    const boost::json::object document{{"plan", boost::json::value_from(*plan)},
                                       {"result", boost::json::value_from(result)}};
    print_document(tool.out, tool.format, document);
  }
  return *status;
}

int run_rebalance_tool(const Invocation& invocation, const Parsed& parsed, admin::RebalanceOptions options) {
  start_tool_logging(LogLayout::kKafkaTool, log::Level::kError);  // a broker that is down is no cause for warnings
  log::set_logger_level("kz.Rebalance", log::Level::kWarn);       // reports a raised throttle
  const auto run_options = read_run_options(parsed);
  if (!run_options) return report_usage_error(invocation, run_options.error());
  options.rack_aware = !parsed.has("disable-rack-aware");
  options.disk_percent_max = parsed.number32("max-disk-usage");
  const auto steps = [&](Tool& tool) { return plan_and_run(tool, options, *run_options); };
  return run_tool(invocation, parsed, parsed.get("bootstrap-server"), steps, print_uncaught);
}

int run_rebalance_command(const Invocation& invocation, const Parsed& parsed) {
  if (!parsed.words().empty()) {
    return report_usage_error(invocation,
                              {"unexpected argument '" + parsed.words().front() + "'", "", "--topic selects a topic"});
  }
  admin::RebalanceOptions options;
  for (const std::string& list : parsed.all("topic")) {
    if (comma_list(list).empty()) return report_usage_error(invocation, {"--topic needs the name of a topic"});
    for (std::string& topic : comma_list(list)) options.topics.insert(std::move(topic));
  }
  if (parsed.has("replication-factor")) {
    if (options.topics.empty()) return report_usage_error(invocation, {"--replication-factor needs --topic"});
    options.replication_factor = parsed.number32("replication-factor");
  }
  return run_rebalance_tool(invocation, parsed, std::move(options));
}

int run_decommission_command(const Invocation& invocation, const Parsed& parsed) {
  auto brokers = broker_arguments(parsed);
  if (!brokers) return report_usage_error(invocation, brokers.error());
  return run_rebalance_tool(invocation, parsed, {.decommission = std::move(*brokers)});
}

}  // namespace

const Command kRebalanceCommand{
    .name = "rebalance",
    .aliases = {},
    .summary = "Balance brokers or change a replication factor",
    .synopsis = "[--topic TOPIC [--replication-factor N]] [--throttle RATE] [--dry-run]",
    .description =
        "Spreads each partition over the racks, and brings the bytes, replicas and preferred leaders of each broker to "
        "within 10% of the mean, copying as little as possible. Shows the plan, asks for confirmation on a terminal, "
        "and waits until the moves have completed. Each broker takes part in at most 5 copies at a time. Partitions "
        "with a replica on a broker that is down stay where they are, unless their replication factor changes.\n\n"
        "Only the moving replicas are throttled, and earlier throttles are restored afterwards. Ctrl-C reverts the "
        "moves in flight, keeps the completed ones and restores the throttles; the exit status is then 130. If the "
        "command is killed, the moves in flight continue with their throttle. In both cases, run it again to continue.",
    .options = kRebalanceOptions,
    .grammar = Grammar::kPlain,
    .run = run_rebalance_command,
    .examples =
        "kz rebalance --dry-run\n"
        "kz rebalance --throttle 200MB\n"
        "kz rebalance --topic orders --replication-factor 3\n"};

const Command kDecommissionCommand{
    .name = "decommission",
    .aliases = {},
    .summary = "Move all replicas off a broker",
    .synopsis = "BROKER... [--throttle RATE] [--dry-run]",
    .description =
        "Moves all replicas off the brokers with these ids, and changes no other partition. The brokers may be down. "
        "Changes nothing if too few brokers or racks would remain, a disk would get too full, or one of the brokers "
        "has set-aside records that wait for `kz set-aside`. Exits with status 0 only if the brokers have no replicas "
        "left. It does not stop them, and new topics can use them until they stop.\n\n"
        "The preview, throttling, Ctrl-C and resuming work as in `kz rebalance`.",
    .options = kDecommissionOptions,
    .grammar = Grammar::kPlain,
    .run = run_decommission_command,
    .examples =
        "kz decommission 4 --dry-run\n"
        "kz decommission 4 5 --yes\n"};

}  // namespace kz::cmd
