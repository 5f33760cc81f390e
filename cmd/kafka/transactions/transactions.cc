#include "cmd/kafka/transactions/transactions.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/left_out.h"
#include "cmd/process/logging.h"
#include "cmd/process/wait_policy.h"
#include "cmd/tool/java_text.h"
#include "cmd/tool/tool.h"
#include "core/admin/cluster.h"
#include "core/admin/transactions.h"
#include "core/text/join.h"
#include "core/text/number.h"

namespace kz::cmd {
namespace {

using admin::AdminError;

constexpr const char* kOnePartition = "describe-producers|abort";

constexpr Option kTransactionsOptions[] = {
    {.name = "version", .help = "show the version of this Kafka distribution and exit", .short_name = 'v'},
    {.name = "command-config",
     .kind = ArgKind::kString,
     .metavar = "FILE",
     .help = "Properties file with admin client settings, such as TLS and SASL."},
    {.name = "bootstrap-server",
     .kind = ArgKind::kString,
     .metavar = "host:port",
     .help = "Brokers to connect to, as a comma-separated list of host:port.",
     .required = true},
    {.name = "duration-filter",
     .kind = ArgKind::kLong,
     .metavar = "DURATION_FILTER",
     .help = "With list: show only transactions that have been open for more than this many milliseconds. A negative "
             "value shows all.",
     .default_value = "-1",
     .of_sub = "list",
     .unit = Unit::kMilliseconds},
    {.name = "transactional-id-pattern",
     .kind = ArgKind::kString,
     .metavar = "TRANSACTIONAL_ID_PATTERN",
     .help = "With list: show only transactional ids that fully match this regular expression.",
     .of_sub = "list"},
    {.name = "transactionalId",
     .kind = ArgKind::kString,
     .metavar = "TRANSACTIONALID",
     .help = "With forceTerminateTransaction: the transactional id whose transaction is aborted and whose producer is "
             "fenced.",
     .required = true,
     .of_sub = "forceTerminateTransaction"},
    {.name = "transactional-id",
     .kind = ArgKind::kString,
     .metavar = "TRANSACTIONAL_ID",
     .help = "With describe: the transactional id to describe.",
     .required = true,
     .of_sub = "describe"},
    {.name = "broker-id",
     .kind = ArgKind::kInt,
     .metavar = "BROKER_ID",
     .help = "With describe-producers: query this broker instead of the leader. With find-hanging: search the replicas "
             "on this broker.",
     .of_sub = "describe-producers|find-hanging"},
    {.name = "max-transaction-timeout",
     .kind = ArgKind::kInt,
     .metavar = "MAX_TRANSACTION_TIMEOUT",
     .help = "With find-hanging: examine only transactions that have been idle for more than this many minutes.",
     .default_value = "15",
     .of_sub = "find-hanging",
     .unit = Unit::kMinutes},
    {.name = "topic",
     .kind = ArgKind::kString,
     .metavar = "TOPIC",
     .help = "The topic name.",
     .required = true,
     .of_sub = kOnePartition},
    {.name = "partition",
     .kind = ArgKind::kInt,
     .metavar = "PARTITION",
     .help = "The partition number.",
     .required = true,
     .of_sub = kOnePartition},
    {.name = "topic",
     .kind = ArgKind::kString,
     .metavar = "TOPIC",
     .help = "With find-hanging: search the partitions of this topic.",
     .of_sub = "find-hanging"},
    {.name = "partition",
     .kind = ArgKind::kInt,
     .metavar = "PARTITION",
     .help = "With find-hanging and --topic: search only this partition.",
     .of_sub = "find-hanging"},
    {.name = "start-offset",
     .kind = ArgKind::kLong,
     .metavar = "START_OFFSET",
     .help = "With abort: the first offset of the transaction. Requires Kafka 3.0 or later.",
     .of_sub = "abort"},
    {.name = "producer-id",
     .kind = ArgKind::kLong,
     .metavar = "PRODUCER_ID",
     .help = "With abort, for brokers before Kafka 3.0: the producer id. Requires --producer-epoch and "
             "--coordinator-epoch.",
     .of_sub = "abort"},
    {.name = "producer-epoch",
     .kind = ArgKind::kInt,
     .metavar = "PRODUCER_EPOCH",
     .help = "With abort and --producer-id: the producer epoch.",
     .of_sub = "abort"},
    {.name = "coordinator-epoch",
     .kind = ArgKind::kInt,
     .metavar = "COORDINATOR_EPOCH",
     .help = "With abort and --producer-id: the coordinator epoch.",
     .of_sub = "abort"},
    kDryRunOption,
    kOutputOption,
    kWatchOption,
    kYesOption,
};

// Formats a failed request as Apache's tool does.
std::unexpected<ToolError> request_failed(const std::string& action, const AdminError& cause) {
  const char* debug_advice = wait_policy().apache_messages ? ". Enable debug logging for additional detail." : "";
  ToolError error = message_only_error(action + ": " + cause.message + debug_advice, error_hint(cause));
  error.missing = ToolError(cause).missing;
  return std::unexpected(std::move(error));
}

// For operations that name the failed step themselves.
std::unexpected<ToolError> operation_failed(const AdminError& error) {
  if (error.cause) return request_failed(error.message, *error.cause);
  return std::unexpected(message_only_error(error.message));
}

TopicPartition partition_option(const Parsed& parsed) { return {parsed.get("topic"), parsed.number32("partition")}; }

std::optional<BrokerId> broker_option(const Parsed& parsed) {
  if (!parsed.has("broker-id")) return std::nullopt;
  return parsed.number32("broker-id");
}

std::string or_none(int64_t value) { return value < 0 ? "None" : std::to_string(value); }

std::expected<int, ToolError> show_transactions(Tool& tool) {
  if (tool.invocation.by_own_name()) tool.session.set_timeout(kSilentBrokerTimeoutMs);
  admin::BrokerErrors silent;
  const auto listed =
      tool.session.run(admin::list_transactions, {.id_pattern = tool.options.maybe("transactional-id-pattern"),
                                                  .longer_than_ms = tool.options.number("duration-filter"),
                                                  .left_out = tool.invocation.by_own_name() ? &silent : nullptr});
  if (!listed && listed.error().code == admin::AdminErrc::kInvalidPattern) {
    return std::unexpected(message_only_error("Failed to list transactions: " + listed.error().message));
  }
  if (!listed) return request_failed("Failed to list transactions", listed.error());
  LeftOut left_out;
  for (const auto& [broker, error] : silent) left_out.report(tool, "the transactions", broker, error);
  int status = left_out.any() ? 1 : 0;
  if (tool.invocation.by_own_name()) {
    if (const auto coordinators = tool.session.run(admin::check_transaction_coordinators); !coordinators) {
      fmt::print(stderr, "kz transactions: {}\n", coordinators.error().message);
      status = 1;
    }
  }
  static constexpr Column kColumns[] = {{"transactional_id"}, {"coordinator_id"}, {"producer_id"}, {"state"}};
  if (tool.format != Format::kClassic) return std::max(tool.print_results(kColumns, *listed), status);
  std::vector<std::vector<std::string>> table;
  for (const auto& t : *listed) {
    table.push_back({t.transactional_id, std::to_string(t.coordinator), std::to_string(t.producer_id), t.state});
  }
  put_java_table(tool.out, {"TransactionalId", "Coordinator", "ProducerId", "TransactionState"}, table);
  return status;
}

std::expected<int, ToolError> show_transaction(Tool& tool) {
  const std::string id = tool.options.get("transactional-id");
  const auto t = tool.session.run(admin::describe_transaction, id);
  if (!t) return request_failed("Failed to describe transaction state of transactional-id `" + id + "`", t.error());
  static constexpr Column kColumns[] = {{"transactional_id"}, {"coordinator_id"}, {"producer_id"},
                                        {"producer_epoch"},   {"state"},          {"timeout_ms"},
                                        {"start_time_ms"},    {"duration_ms"},    {"partitions"}};
  if (tool.format != Format::kClassic) return tool.print_results(kColumns, std::span(&*t, 1));
  put_java_table(
      tool.out,
      {"CoordinatorId", "TransactionalId", "ProducerId", "ProducerEpoch", "TransactionState", "TransactionTimeoutMs",
       "CurrentTransactionStartTimeMs", "TransactionDurationMs", "TopicPartitions"},
      {{std::to_string(t->coordinator), id, std::to_string(t->producer_id), std::to_string(t->producer_epoch), t->state,
        std::to_string(t->timeout_ms), or_none(t->start_time_ms), or_none(t->duration_ms), join(t->partitions, ",")}});
  return 0;
}

std::expected<int, ToolError> show_producers(Tool& tool) {
  const TopicPartition tp = partition_option(tool.options);
  const std::optional<BrokerId> broker = broker_option(tool.options);
  const auto producers = tool.session.run(admin::describe_producers, {.partitions = {tp}, .broker = broker}).at(tp);
  if (!producers) {
    const std::string replica = broker ? "broker " + std::to_string(*broker) : "leader";
    return request_failed("Failed to describe producers for partition " + tp.text() + " on " + replica,
                          producers.error());
  }
  static constexpr Column kColumns[] = {{"producer_id"},   {"producer_epoch"}, {"coordinator_epoch"},
                                        {"last_sequence"}, {"last_timestamp"}, {"transaction_start_offset"}};
  if (tool.format != Format::kClassic) return tool.print_results(kColumns, *producers);
  std::vector<std::vector<std::string>> table;
  for (const auto& p : *producers) {
    table.push_back({std::to_string(p.producer_id), std::to_string(p.producer_epoch),
                     std::to_string(p.coordinator_epoch), std::to_string(p.last_sequence),
                     std::to_string(p.last_timestamp), or_none(p.transaction_start_offset)});
  }
  put_java_table(tool.out,
                 {"ProducerId", "ProducerEpoch", "LatestCoordinatorEpoch", "LastSequence", "LastTimestamp",
                  "CurrentTransactionStartOffset"},
                 table);
  return 0;
}

std::expected<std::vector<TopicPartition>, ToolError> partitions_from_options(Tool& tool) {
  const Parsed& o = tool.options;
  if (!o.has("topic") && !o.has("broker-id")) {
    return std::unexpected(message_only_error(
        "The `find-hanging` command requires either --topic or --broker-id to limit the scope of the search"));
  }
  if (o.has("partition") && !o.has("topic")) {
    return std::unexpected(message_only_error("The --partition argument requires --topic to be provided"));
  }
  if (o.has("partition")) return std::vector<TopicPartition>{partition_option(o)};
  auto found = tool.session.run(admin::partitions_to_search, {.topic = o.maybe("topic"), .broker = broker_option(o)});
  if (!found) return operation_failed(found.error());
  return std::move(*found);
}

// Returns a message if this broker is not registered in the cluster.
std::optional<std::string> missing_broker(AdminSession& session, BrokerId id) {
  const auto cluster = session.run(admin::describe_cluster);
  if (!cluster) return std::nullopt;  // the next request reports the error
  std::vector<int64_t> ids;
  for (const auto& node : cluster->nodes) ids.push_back(node.id);
  if (std::ranges::find(ids, id) != ids.end()) return std::nullopt;
  return "no broker " + std::to_string(id) + " is registered (registered brokers: " + join(ids, ", ") + ")";
}

std::expected<int, ToolError> show_hanging_transactions(Tool& tool) {
  KZ_TRY(auto partitions, partitions_from_options(tool));
  const std::optional<BrokerId> broker = broker_option(tool.options);
  if (const auto missing = broker && partitions.empty() ? missing_broker(tool.session, *broker) : std::nullopt) {
    // For a mistyped broker id, an empty table would wrongly suggest that no transaction hangs.
    if (tool.strict()) return std::unexpected(message_only_error(*missing));
    hint(*missing);
  }
  std::map<TopicPartition, admin::AdminError> unchecked;
  const auto hanging = tool.session.run(admin::find_hanging_transactions,
                                        {.partitions = std::move(partitions),
                                         .broker = broker,
                                         .idle_minutes_min = tool.options.number("max-transaction-timeout"),
                                         .left_out = tool.invocation.by_own_name() ? &unchecked : nullptr});
  if (!hanging) return operation_failed(hanging.error());
  LeftOut left_out;
  for (const auto& [tp, error] : unchecked) left_out.report(tool, tp, error);
  const int status = left_out.any() ? 1 : 0;
  static constexpr Column kColumns[] = {{"topic"},
                                        {"partition"},
                                        {"producer_id"},
                                        {"producer_epoch"},
                                        {"coordinator_epoch"},
                                        {"transaction_start_offset"},
                                        {"last_timestamp"},
                                        {"minutes"}};
  if (tool.format != Format::kClassic) return std::max(tool.print_results(kColumns, *hanging), status);
  std::vector<std::vector<std::string>> table;
  for (const auto& [tp, p, idle_minutes] : *hanging) {
    table.push_back({tp.topic, std::to_string(tp.partition), std::to_string(p.producer_id),
                     std::to_string(p.producer_epoch), std::to_string(p.coordinator_epoch),
                     std::to_string(p.transaction_start_offset), std::to_string(p.last_timestamp),
                     std::to_string(idle_minutes)});
  }
  put_java_table(tool.out,
                 {"Topic", "Partition", "ProducerId", "ProducerEpoch", "CoordinatorEpoch", "StartOffset",
                  "LastTimestamp", "Duration(min)"},
                 table);
  return status;
}

std::expected<admin::AbortTransactionSpec, ToolError> transaction_to_abort(Tool& tool) {
  const Parsed& o = tool.options;
  const TopicPartition tp = partition_option(o);
  if (o.has("start-offset")) {
    const auto spec = tool.session.run(admin::plan_abort_transaction, {tp, o.number("start-offset")});
    if (!spec) return operation_failed(spec.error());
    if (o.has("producer-id") && o.number("producer-id") != spec->producer_id) {
      return std::unexpected(message_only_error("The transaction at --start-offset belongs to producer " +
                                                std::to_string(spec->producer_id) + ", not to --producer-id"));
    }
    return *spec;
  }
  if (!o.has("producer-id")) {
    return std::unexpected(message_only_error(
        "The transaction to abort must be identified either with --start-offset (for brokers on 3.0 or above) or with "
        "--producer-id, --producer-epoch, and --coordinator-epoch (for older brokers)"));
  }
  for (const char* name : {"producer-epoch", "coordinator-epoch"}) {
    if (!o.has(name)) return std::unexpected(message_only_error("Missing required argument --" + std::string(name)));
  }
  const auto epoch = parse_java_integer<int16_t>(o.get("producer-epoch"));
  if (!epoch) {
    return std::unexpected(message_only_error("--producer-epoch " + o.get("producer-epoch") +
                                              ": expected an integer from -32768 to 32767"));
  }
  return admin::AbortTransactionSpec{tp, o.number("producer-id"), *epoch, std::max(o.number32("coordinator-epoch"), 0)};
}

std::expected<int, ToolError> run_abort(Tool& tool) {
  KZ_TRY(const auto spec, transaction_to_abort(tool));
  const std::string action =
      "abort the transaction of producer " + std::to_string(spec.producer_id) + " on " + spec.partition.text();
  if (const auto status = tool.confirm(action)) return *status;
  if (const auto done = tool.session.run(admin::abort_transaction, spec); !done) return operation_failed(done.error());
  return 0;
}

std::expected<int, ToolError> run_force_terminate(Tool& tool) {
  const std::string id = tool.options.get("transactionalId");
  if (const auto status = tool.confirm("abort the transaction of " + id + " and fence its producer")) return *status;
  if (const auto done = tool.session.run(admin::force_terminate_transaction, id); !done) {
    return request_failed("Failed to force terminate transactionalId `" + id + "`", done.error());
  }
  return 0;
}

int run_transactions(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging();
  if (const std::string file = parsed.get("command-config"); !file.empty()) {
    if (const auto read = ClientConfig(ClientKind::kAdmin).load(file); !read) {
      Output out;
      const ToolError error = message_only_error("Failed to load admin client properties: " + read.error().message +
                                                     ". Enable debug logging for additional detail.",
                                                 read.error().hint);
      return end_with_error(invocation, out, format_of(parsed.get("output")), error, print_terse_or_uncaught);
    }
  }
  const std::string& command = parsed.words().front();
  const auto steps = [&](Tool& tool) {
    if (command == "list") return show_transactions(tool);
    if (command == "describe") return show_transaction(tool);
    if (command == "describe-producers") return show_producers(tool);
    if (command == "abort") return run_abort(tool);
    if (command == "forceTerminateTransaction") return run_force_terminate(tool);
    return show_hanging_transactions(tool);
  };
  return run_tool(invocation, parsed, parsed.get("bootstrap-server"), steps, print_terse_or_uncaught);
}

}  // namespace

const Command kTransactionsCommand{
    .name = "transactions",
    .aliases = {"kafka-transactions", "kafka-transactions.sh", "org.apache.kafka.tools.TransactionsCommand"},
    .summary = "List transactions and abort hanging ones",
    .synopsis =
        "--bootstrap-server HOSTS (list | describe | describe-producers | abort | find-hanging | "
        "forceTerminateTransaction) [OPTION]...",
    .description =
        "Lists and describes transactions and producers, like Apache's kafka-transactions.sh. `find-hanging` finds "
        "open transactions that no coordinator will complete; these block read_committed consumers. `abort` aborts "
        "such a transaction on one partition. `forceTerminateTransaction` aborts the transaction of a running producer "
        "and fences that producer.",
    .options = kTransactionsOptions,
    .grammar = Grammar::kArgparse,
    .run = run_transactions,
    .program = "kafka-transactions.sh",
    .sub_commands = "list|describe|describe-producers|abort|find-hanging",
    .newer_sub_commands = "forceTerminateTransaction",
    .sub_metavar = "COMMAND",
    .examples =
        "kz transactions list\n"
        "kz transactions describe --transactional-id payments-1\n"
        "kz transactions find-hanging --broker-id 0\n",
    .watchable = "list|describe|describe-producers|find-hanging"};

}  // namespace kz::cmd
