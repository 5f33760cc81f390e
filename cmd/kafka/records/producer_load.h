// ProducerLoad: sends records as fast as the brokers take them, or at a given rate, and measures what becomes of them.
#pragma once
#include <cstdint>
#include <functional>
#include <string>

#include "cmd/kafka/common/client_session.h"
#include "cmd/kafka/records/load_stats.h"
#include "cmd/kafka/records/payloads.h"
#include "core/client/producer/producer.h"

namespace kz::cmd {

struct LoadPlan {
  std::string topic;
  int64_t records = 0;
  int32_t per_second = -1;
  int64_t memory = 0;  // buffer.memory
  int64_t window_ms = 5000;
  int64_t transaction_ms = 0;  // 0: no transactions
  int64_t warmup = 0;          // records
  int32_t keys = 0;            // 0: records have none
  bool random_keys = false;
  int64_t seed = 0;
};

// Sends from the producer's own thread: a record costs its copy into a batch and nothing else.
class ProducerLoad {
 public:
  // Lives on the session's reactor. on_window: called there every plan.window_ms.
  ProducerLoad(ClientSession& session, const client::ProducerConfig& config, LoadPlan plan, Payloads payloads,
               std::function<void(const LoadPart&)> on_window);
  ~ProducerLoad() { executor_.cancel(timer_); }

  // done: everything is delivered or has failed.
  void run(std::function<void()> done);
  // Without the records of the warm-up.
  LoadPart steady_state() const;
  LoadPart total() const;

 private:
  bool room() const { return static_cast<int64_t>(producer_.buffered_bytes()) < plan_.memory; }
  void schedule();
  void turn();
  void commit(std::function<void()> then);
  void on_delivery(const client::Delivery& d);
  void add_steady(const client::Delivery& d, int64_t now_us);

  Executor& executor_;
  client::Producer producer_;
  LoadPlan plan_;
  Payloads payloads_;
  std::function<void(const LoadPart&)> on_window_;
  std::function<void()> done_;
  JavaRandom random_;
  std::string key_;
  TimePoint started_, window_started_, transaction_started_, steady_started_;
  LoadPart window_, total_, steady_state_;
  int64_t delivered_ = 0;
  int64_t sent_ = 0;
  bool full_ = false;
  bool scheduled_ = false;
  TimerId timer_ = 0;
};

}  // namespace kz::cmd
