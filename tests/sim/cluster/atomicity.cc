#include "tests/sim/cluster/atomicity.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/client/consumer/record_reader.h"

namespace kz::sim {

Fallible<TxnValues> committed_values(PartitionLog& log, const LogStore& store) {
  const std::string name = log.topic_partition().text();
  const Offset end = log.log_end_offset();
  if (log.last_stable_offset() != end) {
    return failure(fmt::format("{}: a transaction is still open at offset {} (log end offset {})", name,
                               log.last_stable_offset(), end));
  }
  TxnValues out;
  std::set<std::string> seen;
  std::string twice;
  for (Offset at = log.log_start_offset(); at < end;) {
    const auto read = log.read(at, INT32_MAX, end, ReadLimit::kAtLeastOneBatch);
    const auto bytes = read ? store.load(read->records) : Result<Slice>(std::unexpected(read.error()));
    if (!bytes || bytes->empty()) return failure(name + " cannot be read");
    client::FetchedChunk chunk;
    chunk.tp = log.topic_partition();
    chunk.records = *bytes;
    chunk.from = at;
    chunk.next = client::end_of_records(bytes->bytes(), at);
    chunk.read_committed = true;
    for (const AbortedTxn& txn : log.aborted_transactions(at, chunk.next)) {
      chunk.aborted.emplace_back(txn.producer_id, txn.first_offset);
    }
    std::ranges::sort(chunk.aborted, {}, &std::pair<int64_t, Offset>::second);
    client::RecordReader reader(true);
    const auto intact = reader.read(chunk, [&](const client::ConsumedRecord& record) {
      out.emplace_back(as_text(record.value));
      if (!seen.insert(out.back()).second) twice = out.back();
      return true;
    });
    KZ_RETURN_IF_ERROR(intact);
    at = chunk.next;
  }
  if (!twice.empty()) return failure(fmt::format("{}: duplicate value {}", name, twice));
  return out;
}

std::optional<std::string> check_atomicity(const std::vector<TxnValues>& partitions,
                                           const std::set<std::string>& committed,
                                           const std::set<std::string>& aborted) {
  const auto unordered = [&](size_t p) { return std::set(partitions.at(p).begin(), partitions.at(p).end()); };
  const std::set<std::string> first = unordered(0);
  for (size_t p = 1; p < partitions.size(); ++p) {
    std::set<std::string> differing;
    std::ranges::set_symmetric_difference(first, unordered(p), std::inserter(differing, differing.end()));
    if (!differing.empty())
      return fmt::format("{} is committed in only one of partitions 0 and {}", *differing.begin(), p);
  }
  for (const std::string& value : committed) {
    if (!first.contains(value)) return fmt::format("committed value {} is missing", value);
  }
  for (const std::string& value : aborted) {
    if (first.contains(value)) return fmt::format("aborted value {} is visible", value);
  }
  return std::nullopt;
}

std::optional<std::string> check_copies(const std::vector<TxnValues>& partitions, const std::string& id,
                                        int64_t position) {
  for (size_t p = 0; p < partitions.size(); ++p) {
    int64_t next = 0;
    for (const std::string& value : partitions[p]) {
      if (!value.starts_with(id + ":")) continue;
      if (value != fmt::format("{}:{}", id, next)) {
        return fmt::format("partition {} has {}, expected input number {}", p, value, next);
      }
      ++next;
    }
    if (next != position) {
      return fmt::format("partition {} has {} values from {}, but its committed offset is {}", p, next, id, position);
    }
  }
  return std::nullopt;
}

}  // namespace kz::sim
