// Drives the state machine of one transactional id with a manual clock. Appends and markers complete immediately unless
// the test holds them.
#pragma once
#include <doctest/doctest.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/broker/txn/transaction.h"

namespace kz::broker::test {

struct TxnTrace {
  Now now{{1'000'000'000}, 1'700'000'000'000};
  Transaction t{"id", now};
  int64_t next_id = 1000;
  bool hold_records = false;
  bool hold_markers = false;
  kafka::ErrorCode record_error = kafka::ErrorCode::kNone;
  std::vector<kafka::TransactionLogValue> records;
  std::vector<TxnEnd> ends;

  void settle(TxnEffects out) {
    for (;;) {
      for (auto& call : std::exchange(out.calls, {})) call();
      if (const auto end = std::exchange(out.end, {})) {
        ends.push_back(*end);
        if (!hold_markers) t.on_markers_written(end->partitions, now, out);
      } else if (const auto record = std::exchange(out.append, {})) {
        records.push_back(*record);
        if (hold_records) return;
        t.on_appended(record_error, now, out);
      } else {
        return;
      }
    }
  }
  // Completes the held append.
  void on_appended(kafka::ErrorCode code = kafka::ErrorCode::kNone) {
    TxnEffects out;
    t.on_appended(code, now, out);
    settle(std::move(out));
  }
  void on_markers_written(std::vector<TopicPartition> partitions) {
    TxnEffects out;
    t.on_markers_written(partitions, now, out);
    settle(std::move(out));
  }

  // Results of the operations below. They are empty while the operation is pending.
  struct InitOutcome {
    kafka::ErrorCode code;
    TxnProducer producer;
  };
  using PendingInit = std::shared_ptr<std::optional<InitOutcome>>;
  using Code = std::shared_ptr<std::optional<kafka::ErrorCode>>;
  PendingInit init(std::optional<TxnProducer> expected = {}) {
    auto outcome = std::make_shared<std::optional<InitOutcome>>();
    TxnInit input{60'000, expected, -1};
    if (t.needs_new_id(input)) input.new_id = next_id++;
    TxnEffects out;
    t.init(input, now, [outcome](kafka::ErrorCode code, TxnProducer p) { *outcome = InitOutcome{code, p}; }, out);
    settle(std::move(out));
    return outcome;
  }
  // Initializes a new producer, which must succeed.
  TxnProducer producer() {
    const PendingInit outcome = init();
    REQUIRE(outcome->has_value());
    REQUIRE((*outcome)->code == kafka::ErrorCode::kNone);
    return (*outcome)->producer;
  }
  Code add(TxnProducer p, std::vector<TopicPartition> partitions = {{"t", 0}}) {
    auto code = std::make_shared<std::optional<kafka::ErrorCode>>();
    TxnEffects out;
    t.add(p, partitions, now, [code](kafka::ErrorCode c) { *code = c; }, out);
    settle(std::move(out));
    return code;
  }
  Code end(TxnProducer p, bool commit) {
    auto code = std::make_shared<std::optional<kafka::ErrorCode>>();
    TxnEffects out;
    t.end(p, commit, now, [code](kafka::ErrorCode c) { *code = c; }, out);
    settle(std::move(out));
    return code;
  }
  Code abort_if_timed_out() {
    auto code = std::make_shared<std::optional<kafka::ErrorCode>>();
    TxnEffects out;
    t.abort_if_timed_out(now, [code](kafka::ErrorCode c) { *code = c; }, out);
    settle(std::move(out));
    return code;
  }
  // Simulates coordinator failover by reloading the last record.
  void fail_over() {
    Transaction next = *Transaction::from_record("id", records.back());
    TxnEffects out;
    t.unload(out);
    for (auto& call : out.calls) call();
    t = std::move(next);
    TxnEffects resumed;
    t.loaded(now, resumed);
    settle(std::move(resumed));
  }
  void advance(int64_t by_ms) {
    now.mono = now.mono + ms(by_ms);
    now.wall_ms += by_ms;
  }
};

}  // namespace kz::broker::test
