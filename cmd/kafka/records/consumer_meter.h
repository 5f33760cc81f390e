// ConsumerMeter consumes records and reports the throughput, for kz consumer-perf-test.
// Source of the output format: ConsumerPerformance.scala @ 3.4.0.
#pragma once
#include <cstdint>
#include <string>
#include <utility>

#include "cmd/kafka/records/load_stats.h"
#include "cmd/kafka/records/record_source.h"
#include "cmd/process/wall_clock.h"
#include "cmd/terminal/output.h"
#include "cmd/terminal/rows.h"
#include "core/client/consumer/record_reader.h"

namespace kz::cmd {

struct ReadCount {
  int64_t records = 0;
  int64_t bytes = 0;  // keys and values only
};

// The time spent in rebalances, in milliseconds.
class JoinTime {
 public:
  void revoked() { since_ = wall_ms(); }
  void assigned() {
    const int64_t took = wall_ms() - since_;
    all_ += took;
    recent_ += took;
  }
  int64_t all() const { return all_; }
  // Returns the time accumulated since the previous call.
  int64_t take_recent() { return std::exchange(recent_, 0); }

 private:
  int64_t since_ = wall_ms(), all_ = 0, recent_ = 0;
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

  // Consumes until plan.records have been read or no record arrives for plan.timeout_ms. Returns false after printing a
  // fatal consumer error.
  bool run();
  const ReadCount& total() const { return total_; }
  // Prints the summary. `start` and `end` are wall-clock times in milliseconds.
  void print(int64_t start, int64_t end) const;

 private:
  void on_change(const RecordSource::GroupChange& change);
  void progress(int64_t now);

  RecordSource& source_;
  JoinTime& join_;
  const ConsumerPerfPlan& plan_;
  Output& out_;
  client::RecordReader reader_{false};
  ReadCount total_, reported_;
  LatencyHistogram age_;  // the time from each record's timestamp to its arrival
  int64_t reported_at_ = 0;
};

}  // namespace kz::cmd
