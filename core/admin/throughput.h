// Derives the rate at which topics are written from two samples of their end offsets and log sizes. Kafka's protocol
// has no request for metrics, and this works with every broker.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/admin/client.h"
#include "core/admin/topics.h"

namespace kz::admin {

struct LogSample {
  struct Partition {
    int64_t end_offset = -1;  // -1 if unknown
    int64_t size_bytes = -1;  // of the leader's replica; -1 if unknown
    BrokerId leader = -1;
  };
  Now time{};
  std::map<std::string, std::map<int32_t, Partition>> topics{};
};

// Samples the partitions of the topics that are not internal. What cannot be fetched stays unknown.
Task<LogSample> sample_logs(Client& client, Topics topics);

struct WriteRate {
  double records_per_second = 0;
  std::optional<double> bytes_per_second{};  // nullopt if no log size is known
  std::optional<int64_t> size_bytes{};       // in the leaders' logs
  bool size_complete = true;                 // false if size_bytes lacks a partition

  void add(const WriteRate& other);
};

// Returns the rates by topic. A partition contributes only what both samples know, and a log that shrank adds nothing.
std::map<std::string, WriteRate> write_rates(const LogSample& before, const LogSample& after);

}  // namespace kz::admin
