#include "cmd/kafka/partitions/replica_verification.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/option_rules.h"
#include "cmd/process/logging.h"
#include "cmd/tool/java_text.h"
#include "core/admin/partitions/replica_verification.h"
#include "core/admin/topics.h"

namespace kz::cmd {
namespace {

constexpr Option kReplicaVerificationOptions[] = {
    {.name = "bootstrap-server",
     .kind = ArgKind::kString,
     .metavar = "String: hostname:port,...,hostname:port",
     .help = "Alias of --broker-list, for consistency with the other tools.",
     .own = true},
    {.name = "broker-list",
     .kind = ArgKind::kString,
     .metavar = "String: hostname:port,...,hostname:port",
     .help = "Brokers to connect to, as a comma-separated list of host:port."},
    kCommandConfigOption,
    {.name = "fetch-size",
     .kind = ArgKind::kInt,
     .metavar = "Integer: bytes",
     .help = "Bytes to fetch per partition in each request.",
     .default_value = "1048576",
     .unit = Unit::kBytes},
    {.name = "max-wait-ms",
     .kind = ArgKind::kInt,
     .metavar = "Integer: ms",
     .help = "Maximum time that a broker waits for new records in a fetch.",
     .default_value = "1000",
     .unit = Unit::kMilliseconds},
    kOutputOption,
    {.name = "report-interval-ms",
     .kind = ArgKind::kLong,
     .metavar = "Long: ms",
     .help = "Interval between lag reports.",
     .default_value = "30000",
     .unit = Unit::kMilliseconds},
    {.name = "time",
     .kind = ArgKind::kLong,
     .metavar = "Long: timestamp/-1(latest)/-2(earliest)",
     .help = "Where to start: a timestamp in milliseconds, -1 for the latest offset or -2 for the earliest.",
     .default_value = "-1"},
    {.name = "topic-white-list",
     .kind = ArgKind::kString,
     .metavar = "String: Java regex (String)",
     .help = "Regular expression that selects the topics to verify.",
     .default_value = ".*",
     .deprecated = "--topics-include"},
    {.name = "topics-include",
     .kind = ArgKind::kString,
     .metavar = "String: Java regex (String)",
     .help = "Regular expression that selects the topics to verify. The default is all topics.",
     .default_value = ".*"},
};

class ReplicaVerificationTool {
 public:
  explicit ReplicaVerificationTool(Tool& tool) : tool_(tool), options_(tool.options) {}

  std::expected<int, ToolError> run() {
    const std::string pattern = options_.get(options_.has("topics-include") ? "topics-include" : "topic-white-list");
    auto topics = tool_.session.run(admin::select_topics, {.pattern = pattern});
    if (!topics && topics.error().code == admin::AdminErrc::kInvalidPattern) return std::unexpected(topics.error());
    if (!topics) return std::unexpected(execution_exception(topics.error()));
    KZ_TRY(state_, tool_.session.run(admin::start_replica_verification, {std::move(*topics), options_.number("time")}));
    if (state_.replicas.empty()) return report_no_topics();
    if (classic()) print_line("verification process is started");
    // A broker that fails during a round delays the round by this timeout.
    tool_.session.set_timeout(
        static_cast<int32_t>(std::clamp<int64_t>(options_.number("max-wait-ms") + 10'000, 10'000, INT32_MAX)));
    for (auto reported = std::chrono::steady_clock::now(); !tool_.out.reader_gone();) {
      run_round();
      if (state_.misaligned) {
        if (!classic()) report_rows();
        return 1;
      }
      const auto now = std::chrono::steady_clock::now();
      if (now - reported < std::chrono::milliseconds(options_.number("report-interval-ms"))) continue;
      reported = now;
      classic() ? report_max_lag() : report_rows();
    }
    return 0;
  }

 private:
  bool classic() const { return tool_.format == Format::kClassic; }

  std::expected<int, ToolError> report_no_topics() const {
    if (!classic())
      return std::unexpected(about_missing(Missing::kTopic, illegal_argument("no topic matches --topics-include")));
    log::Logger("org.apache.kafka.tools.ReplicaVerificationTool")
        .error(
            "No topics found. [topics-include] if specified, is either filtering out all topics or there is no topic.");
    return 1;
  }

  // Apache's format prints each problem immediately. With --output, problems are kept for the next report.
  void run_round() {
    const auto already_unreachable = state_.unreachable;
    state_ = tool_.session.run(admin::verify_next_batches,
                               {std::move(state_), options_.number32("fetch-size"), options_.number32("max-wait-ms")});
    for (const auto& [broker, cause] : state_.unreachable) {
      if (already_unreachable.contains(broker)) continue;
      hint("broker " + std::to_string(broker) + " does not respond: " + cause +
           "; verification of its partitions resumes when it is back");
    }
    if (!classic()) return;
    for (auto& [tp, partition] : state_.partitions) {
      for (const std::string& problem : std::exchange(partition.problems, {})) print_line(problem);
    }
  }

  void report_max_lag() {
    const auto& [tp, partition] =
        *std::ranges::max_element(state_.partitions, {}, [](const auto& entry) { return entry.second.lag; });
    print_line("max lag is " + std::to_string(partition.lag.value_or(-1)) + " for partition " + tp.text() +
               " at offset " + std::to_string(partition.next) + " among " + std::to_string(state_.partitions.size()) +
               " partitions");
  }

  void report_rows() {
    static constexpr Column kColumns[] = {{"topic"}, {"partition"}, {"offset"}, {"lag"}, {"problems"}};
    Rows rows(tool_.format, kColumns);
    for (auto& [tp, partition] : state_.partitions) {
      rows.add(tp.topic, tp.partition, partition.next, partition.lag, partition.problems);
      partition.problems.clear();
    }
    rows.print(tool_.out);
    tool_.out.flush();
  }

  void print_line(const std::string& text) {
    tool_.out.line(log_timestamp() + ": " + text);
    tool_.out.flush();
  }

  Tool& tool_;
  const Parsed& options_;
  admin::ReplicaVerification state_;
};

int run_replica_verification(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging();
  const std::string servers = parsed.get(parsed.has("broker-list") ? "broker-list" : "bootstrap-server");
  if (invocation.args.empty() && (servers.empty() || !invocation.by_own_name())) {
    return usage_and_die(invocation, "Validate that all replicas for a set of topics have the same data.");
  }
  if (servers.empty()) return usage_and_die(invocation, OptionRules(parsed).require({"broker-list"}).problem());
  if (const auto valid = check_server_list(servers); !valid) return usage_and_die(invocation, valid.error().text());
  return run_tool(
      invocation, parsed, servers, [](Tool& tool) { return ReplicaVerificationTool(tool).run(); }, print_caught);
}

}  // namespace

const Command kReplicaVerificationCommand{
    .name = "replica-verification",
    .aliases = {"kafka-replica-verification", "kafka-replica-verification.sh", "kafka.tools.ReplicaVerificationTool",
                "org.apache.kafka.tools.ReplicaVerificationTool"},
    .summary = "Check that replicas hold the same records",
    .synopsis = "--broker-list HOSTS [--topics-include REGEX] [--time TIME]",
    .description =
        "Fetches from all replicas until interrupted and reports where they differ. Prints the maximum lag every "
        "--report-interval-ms. With --output, each report lists all partitions with the offset reached, the lag, and "
        "the differences found since the previous report. Compatible with kafka-replica-verification.sh.",
    .options = kReplicaVerificationOptions,
    .grammar = Grammar::kJoptCaught,
    .run = run_replica_verification,
    .examples = "kz replica-verification --broker-list localhost:9092 --topics-include orders\n"};

}  // namespace kz::cmd
