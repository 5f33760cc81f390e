#include "cmd/kafka/records/producer_load.h"

#include <algorithm>
#include <cstdio>

#include "core/base/failure.h"

namespace kz::cmd {
namespace {

// The number of records to send before reading the clock again, and before yielding to the reactor.
constexpr int kRecordsPerClockRead = 32;
constexpr int kRecordsPerBurst = 512;

int64_t us(TimePoint t) { return t.ns / 1000; }
// Reads the clock. Executor::now() would return the cached time of the current event.
TimePoint steady_now() { return {std::chrono::steady_clock::now().time_since_epoch().count()}; }
double seconds_between(TimePoint from, TimePoint to) {
  return std::max(1e-9, std::chrono::duration<double>(to - from).count());
}
double seconds_since(TimePoint from) { return seconds_between(from, steady_now()); }

// A failed record does not count as sent. Source: ProducerPerformance.PerfCallback @ 3.9.1.
void count_record(LoadStats& stats, const client::DeliveredRecord& record, bool ok, int64_t now_us) {
  ++(ok ? stats.records : stats.failed);
  if (!ok) return;
  stats.latency.add(now_us - static_cast<int64_t>(record.token));
  stats.bytes += std::max(record.value_bytes, 0);
}

}  // namespace

ProducerLoad::ProducerLoad(ClientSession& session, const client::ProducerConfig& config, LoadPlan plan,
                           Payloads payloads, std::function<void(const LoadStats&)> on_window)
    : executor_(session.runtime().executor()),
      producer_(session.kafka(), config),
      plan_(std::move(plan)),
      payloads_(std::move(payloads)),
      on_window_(std::move(on_window)),
      random_(plan_.seed),
      started_(executor_.now().mono),
      window_started_(started_),
      transaction_started_(started_) {
  producer_.set_listener([this](const client::Delivery& d) { on_delivery(d); });
  producer_.set_drain_listener([this] {
    if (full_ && has_buffer_space()) schedule();
  });
}

void ProducerLoad::run(std::function<void(bool)> done) {
  done_ = std::move(done);
  schedule();
}

int64_t ProducerLoad::stored() const { return plan_.transaction_ms > 0 ? committed_ : total().records; }

LoadStats ProducerLoad::steady_state() const {
  LoadStats out = steady_state_;
  out.seconds = seconds_since(steady_started_);
  return out;
}

LoadStats ProducerLoad::total() const {
  LoadStats out = total_;
  out.add(window_);
  out.seconds = seconds_since(started_);
  return out;
}

void ProducerLoad::schedule() {
  full_ = false;
  if (std::exchange(scheduled_, true)) return;
  executor_.post([this] { send_burst(); });
}

void ProducerLoad::send_burst() {
  scheduled_ = false;
  int64_t allowed = kRecordsPerBurst;
  if (plan_.per_second >= 0) {
    const double due = std::min(seconds_since(started_) * plan_.per_second, static_cast<double>(sent_ + allowed));
    allowed = std::min(allowed, static_cast<int64_t>(due) + 1 - sent_);
  }
  client::ProducerRecord record;
  record.topic = plan_.topic;
  for (int64_t i = 0; i < allowed && sent_ < plan_.records && !full_; ++i) {
    if (i % kRecordsPerClockRead == 0) {
      record.token = static_cast<uint64_t>(us(steady_now()));
      record.timestamp_ms = executor_.now().wall_ms;
    }
    if (plan_.keys > 0) {
      key_ = std::to_string(plan_.random_keys ? random_.next_int(plan_.keys) : sent_ % plan_.keys);
      record.key = as_bytes(key_);
    }
    record.value = payloads_.next();
    if (sent_ == plan_.warmup) steady_started_ = steady_now();
    producer_.send(record);
    ++sent_;
    full_ = !has_buffer_space();
  }
  const TimePoint at = steady_now();
  if (sent_ >= plan_.records) {
    plan_.transaction_ms > 0 ? commit([this] { done_(true); }) : producer_.flush([this] { done_(true); });
  } else if (plan_.transaction_ms > 0 && (failed_ || at - transaction_started_ >= ms(plan_.transaction_ms))) {
    commit([this] {
      transaction_started_ = steady_now();
      schedule();
    });
  } else if (plan_.per_second < 0 || allowed == kRecordsPerBurst) {
    if (!full_) schedule();
  } else if (timer_ == 0) {
    // When throttled, send one burst per millisecond.
    timer_ = executor_.after(ms(1), [this] {
      timer_ = 0;
      if (!full_) schedule();
    });
  }
}

void ProducerLoad::commit(std::function<void()> then) {
  scheduled_ = true;  // blocks sending until the commit completes
  producer_.end_transaction(true, [this, then = std::move(then)](const Fallible<void>& ended) {
    if (!ended) {
      std::fprintf(stderr, "%s\n", ended.error().text().c_str());
      return done_(false);
    }
    committed_ = sent_;
    scheduled_ = false;
    then();
  });
}

void ProducerLoad::on_delivery(const client::Delivery& d) {
  const TimePoint at = steady_now();
  const int64_t now_us = us(at);
  if (!d.ok()) report_trace({d.exception, d.message});
  failed_ = failed_ || !d.ok();
  for (const client::DeliveredRecord& r : d.records) {
    count_record(window_, r, d.ok(), now_us);
    if (plan_.warmup > 0 && ++delivered_ > plan_.warmup) count_record(steady_state_, r, d.ok(), now_us);
  }
  if (at - window_started_ >= ms(plan_.window_ms)) {
    window_.seconds = seconds_between(window_started_, at);
    on_window_(window_);
    total_.add(window_);
    window_ = {};
    window_started_ = at;
  }
}

}  // namespace kz::cmd
