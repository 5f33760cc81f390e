// kz transactions find-hanging: open transactions that are older than any may be and that no coordinator knows of.
// Source: TransactionsCommand.FindHangingTransactionsCommand @ 3.4.0.
#include <algorithm>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/transactions/transactions.h"
#include "cmd/process/wall_clock.h"
#include "core/admin/topics.h"

namespace kz::cmd {
namespace {

constexpr int64_t kMsPerMinute = 60'000;

struct OpenTransaction {
  TopicPartition partition;
  kafka::DescribeProducersResponse::ProducerState producer;
};

std::expected<std::vector<TopicPartition>, ToolError> partitions_to_search(Tool& tool) {
  const Parsed& o = tool.options;
  if (!o.has("topic") && !o.has("broker-id")) {
    return std::unexpected(transactions_error(
        "The `find-hanging` command requires either --topic or --broker-id to limit the scope of the search"));
  }
  if (o.has("partition") && !o.has("topic")) {
    return std::unexpected(transactions_error("The --partition argument requires --topic to be provided"));
  }
  if (o.has("partition")) {
    return std::vector<TopicPartition>{{o.get("topic"), static_cast<int32_t>(o.number("partition"))}};
  }
  const auto topics =
      o.has("topic") ? tool.session.run(admin::find_topics, {o.get("topic")}) : tool.session.run(admin::list_topics);
  if (!topics) return std::unexpected(transactions_error("Failed to list topics", topics.error()));
  std::vector<TopicPartition> out;
  for (const auto& [name, topic] : *topics) {
    if (o.has("topic") && topic.error != kafka::ErrorCode::kNone) {
      return std::unexpected(transactions_error("Failed to describe 1 topics", admin::AdminError::of(topic.error)));
    }
    for (const auto& [index, p] : topic.partitions) {
      const bool there = std::find(p.replicas.begin(), p.replicas.end(), o.number("broker-id")) != p.replicas.end();
      if (there || !o.has("broker-id")) out.push_back({name, index});
    }
  }
  return out;
}

// Those that have been open for longer than transactions may be.
std::expected<std::vector<OpenTransaction>, ToolError> old_transactions(Tool& tool,
                                                                        const std::vector<TopicPartition>& partitions) {
  if (partitions.empty()) return {};  // the broker may not even be there
  const Parsed& o = tool.options;
  std::optional<BrokerId> broker;
  if (o.has("broker-id")) broker = static_cast<BrokerId>(o.number("broker-id"));
  const int64_t begun_before = wall_ms() - o.number("max-transaction-timeout") * kMsPerMinute;
  std::vector<OpenTransaction> out;
  for (const auto& [tp, producers] : describe_producers(tool.session, partitions, broker)) {
    if (!producers) {
      return std::unexpected(transactions_error(
          "Failed to describe producers for " + std::to_string(partitions.size()) + " partitions on broker " +
              (broker ? "Optional[" + std::to_string(*broker) + "]" : "Optional.empty"),
          producers.error()));
    }
    for (const auto& p : *producers) {
      if (p.current_txn_start_offset >= 0 && p.last_timestamp < begun_before) out.push_back({tp, p});
    }
  }
  return out;
}

// The partitions that the coordinators have for the transactions of these producers.
std::expected<std::map<int64_t, std::set<TopicPartition>>, ToolError> known_partitions(
    Tool& tool, const std::vector<OpenTransaction>& open) {
  std::set<int64_t> ids;
  for (const auto& t : open) ids.insert(t.producer.producer_id);
  std::map<int64_t, std::set<TopicPartition>> out;
  if (ids.empty()) return out;
  const auto listed = list_transactions(tool.session, {ids.begin(), ids.end()});
  if (!listed) {
    return std::unexpected(transactions_error(
        "Failed to list transactions for " + std::to_string(ids.size()) + " producers", listed.error()));
  }
  for (const auto& [coordinator, transactions] : *listed) {
    for (const auto& t : transactions) {
      if (!ids.contains(t.producer_id)) continue;
      auto description = describe_transaction(tool.session, t.transactional_id);
      if (description) {
        out[t.producer_id] = std::move(description->partitions);
      } else if (description.error().kafka_error != kafka::ErrorCode::kTransactionalIdNotFound) {
        return std::unexpected(transactions_error("Failed to describe 1 transactions", description.error()));
      }
    }
  }
  return out;
}

}  // namespace

std::expected<int, ToolError> find_hanging_transactions(Tool& tool) {
  const auto partitions = partitions_to_search(tool);
  if (!partitions) return std::unexpected(partitions.error());
  if (tool.options.has("broker-id")) {
    const auto broker = static_cast<BrokerId>(tool.options.number("broker-id"));
    if (!partitions->empty()) {
      tool.warn_if_broker_missing(broker);
    } else if (const auto missing = tool.missing_broker(broker)) {  // or the empty table would say that all is well
      if (tool.strict()) return std::unexpected(transactions_error(*missing));
      hint(*missing);
    }
  }
  auto open = old_transactions(tool, *partitions);
  if (!open) return std::unexpected(open.error());
  const auto known = known_partitions(tool, *open);
  if (!known) return std::unexpected(known.error());
  std::erase_if(*open, [&](const OpenTransaction& t) {
    const auto theirs = known->find(t.producer.producer_id);
    return theirs != known->end() && theirs->second.contains(t.partition);
  });
  static constexpr Column kColumns[] = {
      {"topic"},        {"partition"},      {"producer_id"}, {"producer_epoch"}, {"coordinator_epoch"},
      {"start_offset"}, {"last_timestamp"}, {"minutes"}};
  Rows rows(tool.format, kColumns);
  std::vector<std::vector<std::string>> classic;
  for (const auto& [tp, p] : *open) {
    const int64_t minutes = (wall_ms() - p.last_timestamp) / kMsPerMinute;
    const int32_t epoch = std::max(p.coordinator_epoch, -1);
    classic.push_back({tp.topic, std::to_string(tp.partition), std::to_string(p.producer_id),
                       std::to_string(p.producer_epoch), std::to_string(epoch),
                       std::to_string(p.current_txn_start_offset), std::to_string(p.last_timestamp),
                       std::to_string(minutes)});
    rows.add(tp.topic, tp.partition, p.producer_id, p.producer_epoch, epoch, p.current_txn_start_offset,
             p.last_timestamp, minutes);
  }
  if (tool.format != Format::kClassic) return rows.print(tool.out), 0;
  put_java_table(tool.out,
                 {"Topic", "Partition", "ProducerId", "ProducerEpoch", "CoordinatorEpoch", "StartOffset",
                  "LastTimestamp", "Duration(min)"},
                 classic);
  return 0;
}

}  // namespace kz::cmd
