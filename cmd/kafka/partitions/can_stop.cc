#include "cmd/kafka/partitions/can_stop.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <thread>
#include <vector>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/partitions/broker_arguments.h"
#include "cmd/process/logging.h"
#include "cmd/process/wait_policy.h"
#include "cmd/tool/tool.h"
#include "core/admin/cluster.h"
#include "core/admin/partitions/stop_safety.h"

namespace kz::cmd {
namespace {

constexpr int kCannotStopStatus = 2;
constexpr auto kStopCheckInterval = std::chrono::milliseconds(500);

constexpr Option kCanStopOptions[] = {
    kLocalServerOption,
    kCommandConfigOption,
    kOutputOption,
    kWatchOption,
    {.name = "accept-outage",
     .help = "Accept the outage of partitions that have one replica, or no more replicas than min.insync.replicas."},
    {.name = "wait", .help = "Wait until replicas have caught up and reassignments have completed."},
    {.name = "timeout",
     .kind = ArgKind::kInt,
     .metavar = "SECONDS",
     .help = "With --wait: give up after this long (default: no limit).",
     .unit = Unit::kSeconds},
};

void print_partitions_at_risk(Tool& tool, const std::vector<admin::PartitionAtRisk>& partitions) {
  constexpr size_t kListedMax = 20;
  const size_t listed = tool.format == Format::kWide ? partitions.size() : std::min(partitions.size(), kListedMax);
  for (size_t i = 0; i < listed; ++i) {
    tool.out.line("  " + partitions[i].partition.text() + " " + partitions[i].reason());
  }
  if (listed < partitions.size()) {
    tool.out.line(fmt::format("  and {} more (-o wide lists all)", partitions.size() - listed));
  }
}

void print_stop_safety(Tool& tool, const admin::StopSafety& safety, bool can_stop) {
  if (tool.format > Format::kWide) {
    boost::json::value document = boost::json::value_from(safety);
    document.as_object()["can_stop"] = can_stop;  // with --accept-outage, as the exit status
    return print_document(tool.out, tool.format, document);
  }
  put_toned(tool.out, can_stop ? Tone::kGood : Tone::kBad,
            fmt::format("Broker {} {} stop", safety.broker, can_stop ? "can" : "cannot"));
  tool.out.line(!safety.registered       ? ": it is already down."
                : !can_stop              ? ":"
                : safety.outages.empty() ? "."
                                         : ", with an outage:");
  print_partitions_at_risk(tool, safety.blocking);
  print_partitions_at_risk(tool, safety.outages);
  tool.out.flush();
  if (!safety.outages.empty() && !tool.options.has("accept-outage")) {
    hint("add replicas with " + suggest({"kz", "rebalance", "--topic", "TOPIC", "--replication-factor", "N"}) +
         ", or use --accept-outage");
  } else if (!can_stop && !tool.options.has("wait")) {
    hint("--wait waits until the broker can stop");
  }
}

std::expected<int, ToolError> check_can_stop(Tool& tool, BrokerId broker) {
  const bool accept_outage = tool.options.has("accept-outage");
  const auto deadline = tool.options.has("timeout")
                            ? std::chrono::steady_clock::now() + std::chrono::seconds(tool.options.number("timeout"))
                            : std::chrono::steady_clock::time_point::max();
  KZ_RETURN_IF_ERROR(tool.session.run(admin::find_cluster));  // avoids bootstrap servers that are down or cut off
  for (bool first = true;; first = false) {
    KZ_TRY(const auto safety, tool.session.run(admin::check_stop_safety, {.broker = broker}));
    if (!safety.registered && safety.replica_count == 0) {
      return std::unexpected(illegal_argument(fmt::format("broker {} is not registered and has no replicas", broker),
                                              suggest({"kz", "status"}) + " lists the brokers and their ids"));
    }
    const bool waiting_helps = !safety.blocking.empty() && (accept_outage || safety.outages.empty());
    if (!waiting_helps || !tool.options.has("wait") || std::chrono::steady_clock::now() >= deadline) {
      print_stop_safety(tool, safety, safety.can_stop(accept_outage));
      return safety.can_stop(accept_outage) ? 0 : kCannotStopStatus;
    }
    if (first) {
      const admin::PartitionAtRisk& example = safety.blocking.front();
      tool.print_notice("Not yet: " + example.partition.text() + " " + example.reason());
      tool.out.flush();
    }
    std::this_thread::sleep_for(kStopCheckInterval);
  }
}

int run_can_stop(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging(LogLayout::kKafkaTool, log::Level::kError);  // a broker that is down is no cause for warnings
  const auto brokers = broker_arguments(parsed);
  if (!brokers) return report_usage_error(invocation, brokers.error());
  if (brokers->size() > 1) {
    return report_usage_error(invocation, {"name only one broker", "", "stop one broker, and then check the next"});
  }
  if (parsed.has("timeout") && !parsed.has("wait") && !wait_policy().timeout)
    return report_usage_error(invocation, {"--timeout needs --wait"});
  const auto steps = [&](Tool& tool) { return check_can_stop(tool, *brokers->begin()); };
  return run_tool(invocation, parsed, parsed.get("bootstrap-server"), steps, print_uncaught);
}

}  // namespace

const Command kCanStopCommand{
    .name = "can-stop",
    .aliases = {},
    .summary = "Check whether a broker can stop safely",
    .synopsis = "BROKER [--wait] [--accept-outage] [-o FORMAT]",
    .description =
        "Checks whether the broker with the id BROKER can stop now, and lists the partitions that would lose their "
        "leader, would fall below min.insync.replicas, or are being reassigned. Internal topics are included. A "
        "partition with one replica, or with no more replicas than min.insync.replicas, has an outage whenever one of "
        "its brokers stops; it needs --accept-outage. A broker that is already down can always stop. Changes nothing."
        "\n\n"
        "Exits with status 0 if the broker can stop, 2 if it cannot, and 1 after an error.",
    .options = kCanStopOptions,
    .grammar = Grammar::kPlain,
    .run = run_can_stop,
    .examples =
        "kz can-stop 2\n"
        "kz can-stop 2 --wait --timeout 10m\n"};

}  // namespace kz::cmd
