// ProducerLoad generates the load for producer-perf-test and measures throughput and latency.
#pragma once
#include <cstdint>
#include <functional>
#include <string>

#include "cmd/kafka/records/load_stats.h"
#include "cmd/kafka/records/payloads.h"
#include "cmd/kafka_client/client_session.h"
#include "core/client/producer/producer.h"

namespace kz::cmd {

struct LoadPlan {
  std::string topic;
  int64_t records = 0;
  double per_second = -1;  // records per second; negative for no limit
  int64_t memory = 0;      // buffer.memory
  int64_t window_ms = 5000;
  int64_t transaction_ms = 0;  // 0: no transactions
  int64_t warmup = 0;          // number of records excluded from the steady-state statistics
  int32_t keys = 0;            // number of distinct keys; 0 for null keys
  bool random_keys = false;
  int64_t seed = 0;
};

// Runs on the producer's reactor, so that a record costs only one copy into its batch. Create, use and destroy it on
// that reactor.
class ProducerLoad {
 public:
  // `on_window` receives the statistics of each plan.window_ms interval.
  ProducerLoad(ClientSession& session, const client::ProducerConfig& config, LoadPlan plan, Payloads payloads,
               std::function<void(const LoadStats&)> on_window);
  ~ProducerLoad() { executor_.cancel(timer_); }

  // Starts sending. Calls done(true) when every record has been acknowledged or has failed, and done(false) as soon as
  // a transaction could not be committed.
  void run(std::function<void(bool completed)> done);
  // The number of records that were acknowledged and, with transactions, committed.
  int64_t stored() const;
  // The statistics without the warm-up records.
  LoadStats steady_state() const;
  LoadStats total() const;

 private:
  bool has_buffer_space() const { return static_cast<int64_t>(producer_.buffered_bytes()) < plan_.memory; }
  void schedule();
  void send_burst();
  void commit(std::function<void()> then);
  void on_delivery(const client::Delivery& d);

  Executor& executor_;
  client::Producer producer_;
  LoadPlan plan_;
  Payloads payloads_;
  std::function<void(const LoadStats&)> on_window_;
  std::function<void(bool)> done_;
  JavaRandom random_;
  std::string key_;
  TimePoint started_, window_started_, transaction_started_, steady_started_;
  LoadStats window_, total_, steady_state_;
  int64_t delivered_ = 0;
  int64_t sent_ = 0;
  int64_t committed_ = 0;
  bool failed_ = false;  // any record
  bool full_ = false;
  bool scheduled_ = false;
  TimerId timer_ = 0;
};

}  // namespace kz::cmd
