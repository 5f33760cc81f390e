#include "cmd/kafka/transactions/transactions.h"

#include <cstdio>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/java_text.h"
#include "cmd/process/logging.h"
#include "cmd/process/wall_clock.h"
#include "core/kafka/message/write_txn_markers.h"
#include "core/text/java_regex.h"

namespace kz::cmd {
namespace {

using admin::AdminError;
using kafka::ErrorCode;

constexpr const char* kOnePartition = "describe-producers|abort";

constexpr Option kTransactionsOptions[] = {
    {.name = "version", .help = "show the version of this Kafka distribution and exit", .short_name = 'v'},
    {.name = "command-config",
     .kind = ArgKind::kString,
     .metavar = "FILE",
     .help = "A file of properties for the admin client."},
    {.name = "bootstrap-server",
     .kind = ArgKind::kString,
     .metavar = "host:port",
     .help = "The brokers to ask, several separated by commas.",
     .required = true},
    {.name = "duration-filter",
     .kind = ArgKind::kLong,
     .metavar = "DURATION_FILTER",
     .help =
         "With list: only transactions that have been running for more than so many milliseconds; all when negative.",
     .default_value = "-1",
     .of_sub = "list"},
    {.name = "transactional-id-pattern",
     .kind = ArgKind::kString,
     .metavar = "TRANSACTIONAL_ID_PATTERN",
     .help = "With list: only ids that match this regular expression as a whole.",
     .of_sub = "list"},
    {.name = "transactionalId",
     .kind = ArgKind::kString,
     .metavar = "TRANSACTIONALID",
     .help = "With forceTerminateTransaction: whose transaction; its producer is shut out.",
     .required = true,
     .of_sub = "forceTerminateTransaction"},
    {.name = "transactional-id",
     .kind = ArgKind::kString,
     .metavar = "TRANSACTIONAL_ID",
     .help = "With describe: whose transaction.",
     .required = true,
     .of_sub = "describe"},
    {.name = "broker-id",
     .kind = ArgKind::kInt,
     .metavar = "BROKER_ID",
     .help = "With describe-producers: as this replica knows them. With find-hanging: partitions of this broker.",
     .of_sub = "describe-producers|find-hanging"},
    {.name = "max-transaction-timeout",
     .kind = ArgKind::kInt,
     .metavar = "MAX_TRANSACTION_TIMEOUT",
     .help = "With find-hanging: minutes after which an open transaction is looked at.",
     .default_value = "15",
     .of_sub = "find-hanging"},
    {.name = "topic",
     .kind = ArgKind::kString,
     .metavar = "TOPIC",
     .help = "The topic of the partition.",
     .required = true,
     .of_sub = kOnePartition},
    {.name = "partition",
     .kind = ArgKind::kInt,
     .metavar = "PARTITION",
     .help = "The number of the partition.",
     .required = true,
     .of_sub = kOnePartition},
    {.name = "topic",
     .kind = ArgKind::kString,
     .metavar = "TOPIC",
     .help = "With find-hanging: partitions of this topic.",
     .of_sub = "find-hanging"},
    {.name = "partition",
     .kind = ArgKind::kInt,
     .metavar = "PARTITION",
     .help = "With find-hanging and --topic: this partition alone.",
     .of_sub = "find-hanging"},
    {.name = "start-offset",
     .kind = ArgKind::kLong,
     .metavar = "START_OFFSET",
     .help = "With abort: where the transaction begins (brokers from 3.0).",
     .of_sub = "abort"},
    {.name = "producer-id",
     .kind = ArgKind::kLong,
     .metavar = "PRODUCER_ID",
     .help = "With abort, for older brokers: whose transaction, with the two epochs.",
     .of_sub = "abort"},
    {.name = "producer-epoch",
     .kind = ArgKind::kInt,
     .metavar = "PRODUCER_EPOCH",
     .help = "With abort and --producer-id.",
     .of_sub = "abort"},
    {.name = "coordinator-epoch",
     .kind = ArgKind::kInt,
     .metavar = "COORDINATOR_EPOCH",
     .help = "With abort and --producer-id.",
     .of_sub = "abort"},
    kDryRunOption,
    kOutputOption,
    kYesOption,
};

int print_transactions_error(Output& out, const ToolError& e) {
  const int status = finish_output(out, 1);
  std::fprintf(stderr, "%s\n", e.message.c_str());
  return status;
}

TopicPartition named_partition(const Parsed& parsed) {
  return {parsed.get("topic"), static_cast<int32_t>(parsed.number("partition"))};
}

std::string or_none(int64_t value) { return value < 0 ? "None" : std::to_string(value); }
boost::json::value or_null(int64_t value) { return value < 0 ? boost::json::value() : boost::json::value(value); }

// Brokers of Kafka 4 could choose by themselves; this way those of every release do.
Done keep_wanted(Tool& tool, ListedTransactions& listed) {
  if (const auto pattern = tool.options.maybe("transactional-id-pattern")) {
    const auto regex = JavaRegex::compile(*pattern);
    if (!regex) {
      return std::unexpected(transactions_error("Failed to list transactions: Transaction id pattern `" + *pattern +
                                                "` is not a regular expression: " + regex.error()));
    }
    for (auto& [coordinator, transactions] : listed) {
      std::erase_if(transactions, [&](const auto& t) { return !regex->matches(t.transactional_id); });
    }
  }
  const int64_t longer_than = tool.options.number("duration-filter");
  if (longer_than < 0) return {};
  const auto is_short = [&](const auto& t) {
    if (t.transaction_state != "Ongoing" && !t.transaction_state.starts_with("Prepare")) return true;
    const auto described = describe_transaction(tool.session, t.transactional_id);
    const int64_t started = described ? described->state.transaction_start_time_ms : -1;  // it may have ended meanwhile
    return started < 0 || wall_ms() - started <= longer_than;
  };
  for (auto& [coordinator, transactions] : listed) std::erase_if(transactions, is_short);
  return {};
}

std::expected<int, ToolError> show_transactions(Tool& tool) {
  auto listed = list_transactions(tool.session, {});
  if (!listed) return std::unexpected(transactions_error("Failed to list transactions", listed.error()));
  if (const Done kept = keep_wanted(tool, *listed); !kept) return std::unexpected(kept.error());
  static constexpr Column kColumns[] = {{"transactional_id"}, {"coordinator"}, {"producer_id"}, {"state"}};
  Rows rows(tool.format, kColumns);
  std::vector<std::vector<std::string>> classic;
  for (const auto& [coordinator, transactions] : *listed) {
    for (const auto& t : transactions) {
      classic.push_back(
          {t.transactional_id, std::to_string(coordinator), std::to_string(t.producer_id), t.transaction_state});
      rows.add(t.transactional_id, coordinator, t.producer_id, t.transaction_state);
    }
  }
  if (tool.format != Format::kClassic) return rows.print(tool.out), 0;
  put_java_table(tool.out, {"TransactionalId", "Coordinator", "ProducerId", "TransactionState"}, classic);
  return 0;
}

std::expected<int, ToolError> show_transaction(Tool& tool) {
  const std::string id = tool.options.get("transactional-id");
  const auto t = describe_transaction(tool.session, id);
  if (!t) {
    return std::unexpected(
        transactions_error("Failed to describe transaction state of transactional-id `" + id + "`", t.error()));
  }
  const auto& s = t->state;
  const int64_t started = s.transaction_start_time_ms, lasts = started < 0 ? -1 : wall_ms() - started;
  if (tool.format != Format::kClassic) {
    static constexpr Column kColumns[] = {{"transactional_id"}, {"coordinator"}, {"producer_id"},
                                          {"producer_epoch"},   {"state"},       {"timeout_ms"},
                                          {"start_time_ms"},    {"duration_ms"}, {"partitions"}};
    std::vector<std::string> partitions;
    for (const auto& tp : t->partitions) partitions.push_back(tp.text());
    Rows rows(tool.format, kColumns);
    rows.add(id, t->coordinator, s.producer_id, s.producer_epoch, s.transaction_state, s.transaction_timeout_ms,
             or_null(started), or_null(lasts), partitions);
    rows.print(tool.out);
    return 0;
  }
  put_java_table(tool.out,
                 {"CoordinatorId", "TransactionalId", "ProducerId", "ProducerEpoch", "TransactionState",
                  "TransactionTimeoutMs", "CurrentTransactionStartTimeMs", "TransactionDurationMs", "TopicPartitions"},
                 {{std::to_string(t->coordinator), id, std::to_string(s.producer_id), std::to_string(s.producer_epoch),
                   s.transaction_state, std::to_string(s.transaction_timeout_ms), or_none(started), or_none(lasts),
                   joined(t->partitions, ",")}});
  return 0;
}

std::expected<int, ToolError> show_producers(Tool& tool) {
  const TopicPartition tp = named_partition(tool.options);
  std::optional<BrokerId> broker;
  if (tool.options.has("broker-id")) broker = static_cast<BrokerId>(tool.options.number("broker-id"));
  if (broker) tool.warn_if_broker_missing(*broker);
  const auto states = describe_producers(tool.session, {tp}, broker).at(tp);
  if (!states) {
    return std::unexpected(transactions_error("Failed to describe producers for partition " + tp.text() + " on " +
                                                  (broker ? "broker " + std::to_string(*broker) : "leader"),
                                              states.error()));
  }
  static constexpr Column kColumns[] = {{"producer_id"},   {"producer_epoch"}, {"coordinator_epoch"},
                                        {"last_sequence"}, {"last_timestamp"}, {"transaction_start_offset"}};
  Rows rows(tool.format, kColumns);
  std::vector<std::vector<std::string>> classic;
  for (const auto& p : *states) {
    classic.push_back({std::to_string(p.producer_id), std::to_string(p.producer_epoch),
                       std::to_string(std::max(p.coordinator_epoch, -1)), std::to_string(p.last_sequence),
                       std::to_string(p.last_timestamp), or_none(p.current_txn_start_offset)});
    rows.add(p.producer_id, p.producer_epoch, or_null(p.coordinator_epoch), p.last_sequence, p.last_timestamp,
             or_null(p.current_txn_start_offset));
  }
  if (tool.format != Format::kClassic) return rows.print(tool.out), 0;
  put_java_table(tool.out,
                 {"ProducerId", "ProducerEpoch", "LatestCoordinatorEpoch", "LastSequence", "LastTimestamp",
                  "CurrentTransactionStartOffset"},
                 classic);
  return 0;
}

// Whose transaction is to end: what a marker needs to know.
struct HangingTransaction {
  int64_t producer_id = 0;
  int16_t producer_epoch = 0;
  int32_t coordinator_epoch = 0;
};

std::expected<HangingTransaction, ToolError> transaction_to_abort(Tool& tool, const TopicPartition& tp) {
  const Parsed& o = tool.options;
  if (!o.has("start-offset") && !o.has("producer-id")) {
    return std::unexpected(transactions_error(
        "The transaction to abort must be identified either with --start-offset (for brokers on 3.0 or above) or with "
        "--producer-id, --producer-epoch, and --coordinator-epoch (for older brokers)"));
  }
  if (!o.has("start-offset")) {
    for (const char* name : {"producer-epoch", "coordinator-epoch"}) {
      if (!o.has(name)) {
        return std::unexpected(transactions_error("Missing required argument --" + std::string(name)));
      }
    }
    return HangingTransaction{o.number("producer-id"), static_cast<int16_t>(o.number("producer-epoch")),
                              std::max(static_cast<int32_t>(o.number("coordinator-epoch")), 0)};
  }
  const auto producers = describe_producers(tool.session, {tp}, std::nullopt).at(tp);
  if (!producers) {
    return std::unexpected(
        transactions_error("Failed to validate producer state for partition " + tp.text(), producers.error()));
  }
  for (const auto& p : *producers) {
    if (p.current_txn_start_offset == o.number("start-offset")) {
      return HangingTransaction{p.producer_id, static_cast<int16_t>(p.producer_epoch),
                                std::max(p.coordinator_epoch, 0)};
    }
  }
  return std::unexpected(transactions_error("Could not find any open transactions starting at offset " +
                                            o.get("start-offset") + " on partition " + tp.text()));
}

// What the original makes of the leader's refusal.
AdminError marker_error(ErrorCode code, const std::string& spec, const HangingTransaction& t) {
  AdminError out = AdminError::of(code);
  const std::string request = "WriteTxnMarkers request with " + spec + " failed ";
  if (code == ErrorCode::kClusterAuthorizationFailed) {
    out.message = request + "due to cluster authorization error";
  } else if (code == ErrorCode::kInvalidProducerEpoch) {
    out.message = request + "due an invalid producer epoch";
  } else if (code == ErrorCode::kTransactionCoordinatorFenced) {
    out.message = request + "since the provided coordinator epoch " + std::to_string(t.coordinator_epoch) +
                  " has been fenced by the active coordinator";
  } else {
    out.message = request + "due to unexpected error: " + out.message;
  }
  return out;
}

std::expected<int, ToolError> abort_transaction(Tool& tool) {
  const TopicPartition tp = named_partition(tool.options);
  const auto t = transaction_to_abort(tool, tp);
  if (!t) return std::unexpected(t.error());
  if (const auto status =
          tool.confirm("abort the transaction of producer " + std::to_string(t->producer_id) + " on " + tp.text())) {
    return *status;
  }
  using Request = kafka::WriteTxnMarkersRequest;
  using Response = kafka::WriteTxnMarkersResponse;
  const auto result = ask_leaders<bool, Request, Response>(
                          tool.session, "abortTransaction", 0, {tp},
                          [&](Request& request, const TopicPartition& p) {
                            auto& marker = request.markers.emplace_back();
                            marker.producer_id = t->producer_id;
                            marker.producer_epoch = t->producer_epoch;
                            marker.coordinator_epoch = t->coordinator_epoch;
                            marker.topics.push_back({p.topic, {p.partition}});
                          },
                          [](const Response& response, const auto& tell) {
                            for (const auto& m : response.markers) {
                              for (const auto& topic : m.topics) {
                                for (const auto& p : topic.partitions) {
                                  tell({topic.name, p.partition_index}, p.error_code, true);
                                }
                              }
                            }
                          })
                          .at(tp);
  if (result) return 0;
  const std::string spec = "AbortTransactionSpec(topicPartition=" + tp.text() +
                           ", producerId=" + std::to_string(t->producer_id) +
                           ", producerEpoch=" + std::to_string(t->producer_epoch) +
                           ", coordinatorEpoch=" + std::to_string(t->coordinator_epoch) + ")";
  return std::unexpected(
      transactions_error("Failed to abort transaction " + spec, marker_error(result.error().kafka_error, spec, *t)));
}

std::expected<int, ToolError> force_terminate_transaction(Tool& tool) {
  const std::string id = tool.options.get("transactionalId");
  if (const auto status = tool.confirm("abort the transaction of " + id + " and shut its producer out")) {
    return *status;
  }
  if (const auto fenced = fence_producer(tool.session, id); !fenced) {
    return std::unexpected(
        transactions_error("Failed to force terminate transactionalId `" + id + "`", fenced.error()));
  }
  return 0;
}

int run_transactions(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging();
  if (const std::string file = parsed.get("command-config"); !file.empty()) {
    if (const auto read = ClientConfig(ClientKind::kAdmin).load(file); !read) {
      Output out;
      ToolError error = transactions_error("Failed to load admin client properties: " + read.error().message +
                                           ". Enable debug logging for additional detail.");
      error.hint = read.error().hint;
      return end_with_error(invocation, out, format_of(parsed.get("output")), error, print_transactions_error);
    }
  }
  const std::string& command = parsed.words().front();
  const auto steps = [&](Tool& tool) {
    if (command == "list") return show_transactions(tool);
    if (command == "describe") return show_transaction(tool);
    if (command == "describe-producers") return show_producers(tool);
    if (command == "abort") return abort_transaction(tool);
    if (command == "forceTerminateTransaction") return force_terminate_transaction(tool);
    return find_hanging_transactions(tool);
  };
  return run_tool(invocation, parsed, parsed.get("bootstrap-server"), steps, print_transactions_error);
}

}  // namespace

ToolError transactions_error(std::string message) { return {"", std::move(message)}; }

ToolError transactions_error(const std::string& message, const AdminError& cause) {
  return {"", message + ": " + cause.message + ". Enable debug logging for additional detail.", release_hint(cause)};
}

void put_java_table(Output& out, const std::vector<std::string>& headers,
                    const std::vector<std::vector<std::string>>& rows) {
  std::vector<size_t> widths;
  for (const auto& h : headers) widths.push_back(h.size());
  for (const auto& row : rows) {
    for (size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], row[i].size());
  }
  const auto put = [&](const std::vector<std::string>& row) {
    std::string line;
    for (size_t i = 0; i < row.size(); ++i) line += row[i] + std::string(widths[i] - row[i].size(), ' ') + "\t";
    out.line(line);
  };
  put(headers);
  for (const auto& row : rows) put(row);
}

const Command kTransactionsCommand{
    .name = "transactions",
    .aliases = {"kafka-transactions", "kafka-transactions.sh", "org.apache.kafka.tools.TransactionsCommand"},
    .summary = "List transactions and abort hanging ones",
    .synopsis =
        "--bootstrap-server HOSTS (list | describe | describe-producers | abort | find-hanging | "
        "forceTerminateTransaction) [OPTION]...",
    .description =
        "Shows what transactional producers have begun, as Apache's kafka-transactions.sh does; find-hanging "
        "finds transactions that nobody will end, which keep readers from going on, and abort ends one. "
        "forceTerminateTransaction ends that of a producer that still lives.",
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
        "kz transactions find-hanging --broker-id 0\n"};

}  // namespace kz::cmd
