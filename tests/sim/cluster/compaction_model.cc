#include "tests/sim/cluster/compaction_model.h"

#include <fmt/format.h>

namespace kz::sim {
namespace {

// Calls visit(key, offset, value) for each record.
template <class F>
void each_record(Bytes batch, F visit) {
  const kafka::BatchView view(batch);
  kafka::RecordIterator records(view, view.body());
  kafka::RecordView record;
  while (records.next(record))
    visit(std::string(as_text(record.key)), record.offset, std::string(as_text(record.value)));
}

}  // namespace

void CompactionModel::committed(const TopicPartition& tp, Bytes batch) {
  Partition& partition = partitions_[tp];
  each_record(batch, [&](std::string key, Offset offset, std::string value) {
    partition.values[std::move(key)] = {offset, std::move(value)};
    ++records_;
  });
  partition.batches[kafka::BatchView(batch).producer_id()] = as_text(batch);
}

std::optional<std::string> CompactionModel::check(const TopicPartition& tp, std::string_view log) const {
  std::map<std::string, Value> values;
  // The last number by producer and epoch. If a batch is compacted away before it is acknowledged, a leader that has
  // since restarted or re-replicated does not recognize the retry. The producer then resends it in a new epoch, as with
  // Apache Kafka.
  std::map<std::pair<std::string, int16_t>, int64_t> numbers;
  std::optional<std::string> wrong;
  kafka::BatchIterator batches(as_bytes(log));
  while (const auto batch = batches.next()) {
    each_record(*batch, [&](std::string key, Offset offset, std::string value) {
      const size_t at = value.find('-') + 1;
      const int64_t number = std::stoll(value.substr(at));
      const auto [last, first] =
          numbers.try_emplace({value.substr(0, at), kafka::BatchView(*batch).producer_epoch()}, number);
      if (!first && last->second >= number) {
        wrong =
            fmt::format("{}-{}: offset {} has {} after number {}", tp.topic, tp.partition, offset, value, last->second);
      }
      last->second = number;
      values[std::move(key)] = {offset, std::move(value)};
    });
  }
  if (wrong) return wrong;
  const auto expected = partitions_.find(tp);
  if (expected == partitions_.end()) return std::nullopt;
  for (const auto& [key, value] : expected->second.values) {
    const auto left = values.find(key);
    if (left != values.end() && left->second == value) continue;
    return fmt::format("{}-{}: the last value of key {} is {} at offset {}, but compaction left {}", tp.topic,
                       tp.partition, key, value.text, value.offset,
                       left == values.end() ? "nothing" : left->second.text);
  }
  return std::nullopt;
}

std::map<int64_t, std::string> CompactionModel::last_batches(const TopicPartition& tp) const {
  const auto partition = partitions_.find(tp);
  if (partition == partitions_.end()) return {};
  std::map<int64_t, std::string> out = partition->second.batches;
  for (auto& [producer, bytes] : out) {
    kafka::MutableBatch batch(std::as_writable_bytes(std::span(bytes)));
    batch.set_base_offset(0);
    batch.set_leader_epoch(-1);
  }
  return out;
}

}  // namespace kz::sim
