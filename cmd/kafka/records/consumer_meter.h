// ConsumerMeter: reads records and measures how many come in which time. Source of the lines:
// ConsumerPerformance.scala @ 3.4.0.
#pragma once
#include <atomic>
#include <cstdint>
#include <string>

#include "cmd/kafka/records/load_stats.h"
#include "cmd/kafka/records/record_source.h"
#include "cmd/terminal/output.h"
#include "cmd/terminal/rows.h"
#include "cmd/process/wall_clock.h"
#include "core/client/consumer/record_reader.h"

namespace kz::cmd {

struct ReadCount {
  int64_t records = 0;
  int64_t bytes = 0;  // of keys and values
};

// How long the group took to hand out partitions; written on the reactor's thread.
class JoinTime {
 public:
  void revoked() { since_ = wall_ms(); }
  void assigned() {
    const int64_t took = wall_ms() - since_;
    all_ += took;
    lately_ += took;
  }
  int64_t all() const { return all_; }
  int64_t take_lately() { return lately_.exchange(0); }

 private:
  std::atomic<int64_t> since_ = wall_ms(), all_ = 0, lately_ = 0;
};

struct ConsumerPerfPlan {
  int64_t records = 0;
  int64_t timeout_ms = 0;
  int64_t interval_ms = 0;
  std::string date_format;
  bool detailed = false;
  Format format = Format::kClassic;
};

class ConsumerMeter {
 public:
  ConsumerMeter(RecordSource& source, JoinTime& join, const ConsumerPerfPlan& plan, Output& out)
      : source_(source), join_(join), plan_(plan), out_(out) {}

  // Until the plan's records are read or none comes in time. False: the consumer cannot go on.
  bool run();
  const ReadCount& total() const { return total_; }
  // The one line for all that was read between start and end.
  void print(int64_t start, int64_t end) const;

 private:
  void progress(int64_t now);

  RecordSource& source_;
  JoinTime& join_;
  const ConsumerPerfPlan& plan_;
  Output& out_;
  client::RecordReader reader_{false};
  ReadCount total_, reported_;
  LatencyHistogram age_;  // of records when they arrived here, by their timestamps
  int64_t reported_at_ = 0;
};

}  // namespace kz::cmd
