// Models what compaction must retain in a topic whose few keys are overwritten repeatedly: the last value of each key,
// and enough of each producer's last batch to detect a retry.
// Owned by ClusterSim; single-threaded.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/topic_partition.h"
#include "core/kafka/record/batch.h"

namespace kz::sim {

class CompactionModel {
 public:
  // Records a committed batch. Call in offset order.
  void committed(const TopicPartition& tp, Bytes batch);
  // Checks a replica's log, given as whole batches. Returns the violation, if any.
  std::optional<std::string> check(const TopicPartition& tp, std::string_view log) const;
  // Returns the last batch of each producer, as the producer would retry it.
  std::map<int64_t, std::string> last_batches(const TopicPartition& tp) const;
  size_t records() const { return records_; }

 private:
  struct Value {
    Offset offset = -1;
    std::string text;
    bool operator==(const Value&) const = default;
  };
  struct Partition {
    std::map<std::string, Value> values;     // by key
    std::map<int64_t, std::string> batches;  // by producer id
  };
  std::map<TopicPartition, Partition> partitions_;
  size_t records_ = 0;
};

}  // namespace kz::sim
