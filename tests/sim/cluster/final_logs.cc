#include "tests/sim/cluster/final_logs.h"

#include <fmt/format.h>

namespace kz::sim {
namespace {

// Returns the offset and the last value of each key.
std::map<std::string, std::pair<Offset, std::string>> last_values(const StoredLog& log) {
  std::map<std::string, std::pair<Offset, std::string>> out;
  for (const auto& [base, batch] : log) {
    each_record(as_bytes(batch),
                [&](std::string key, Offset offset, std::string value) { out[std::move(key)] = {offset, value}; });
  }
  return out;
}

}  // namespace

std::optional<std::string> check_retained(const StoredLog& committed, const StoredLog& log, Offset from) {
  for (auto it = log.lower_bound(from); it != log.end(); ++it) {
    const auto expected = committed.find(it->first);
    if (expected == committed.end() || !same_origin(expected->second, it->second))
      return fmt::format("the batch at offset {} is not the committed one", it->first);
  }
  const auto values = last_values(log);
  for (const auto& [key, value] : last_values(committed)) {
    const auto left = values.find(key);
    if (value.first < from || (left != values.end() && left->second == value)) continue;
    return fmt::format("the last value of key {} is {} at offset {}, but the log has {}", key, value.second,
                       value.first, left == values.end() ? "nothing" : left->second.second);
  }
  return std::nullopt;
}

// If a batch is compacted away or deleted before it is acknowledged, a leader that has since restarted or re-replicated
// does not recognize the retry. As with Apache Kafka, it appends the batch again if it has forgotten the producer.
// Otherwise the producer resends it in a new epoch.
std::optional<std::string> check_order(const StoredLog& committed, Offset from) {
  std::map<std::pair<int64_t, int16_t>, int64_t> numbers;  // the last one, by producer id and epoch
  std::optional<std::string> wrong;
  for (const auto& [base, batch] : committed) {
    if (base < from) continue;
    const kafka::BatchView view(as_bytes(batch));
    int64_t& last = numbers.try_emplace({view.producer_id(), view.producer_epoch()}, -1).first->second;
    each_record(view.bytes(), [&](const std::string&, Offset offset, const std::string& value) {
      const int64_t number = std::stoll(value.substr(value.find('-') + 1));
      if (number <= last && !wrong) wrong = fmt::format("offset {} has {} after number {}", offset, value, last);
      last = number;
    });
  }
  return wrong;
}

std::map<int64_t, std::string> last_batches(const StoredLog& committed) {
  std::map<int64_t, std::string> out;
  for (const auto& [base, batch] : committed) out[kafka::BatchView(as_bytes(batch)).producer_id()] = batch;
  for (auto& [producer, bytes] : out) {
    kafka::MutableBatch batch(std::as_writable_bytes(std::span(bytes)));
    batch.set_base_offset(0);
    batch.set_leader_epoch(-1);
  }
  return out;
}

}  // namespace kz::sim
