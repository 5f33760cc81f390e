// The machine of one transactional id under a clock that the test moves. Its records and markers are confirmed at once
// unless held.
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
  // The answer to the record that was held.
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

  // What the steps answer; nothing while they wait.
  struct Given {
    kafka::ErrorCode code;
    TxnProducer producer;
  };
  using Gift = std::shared_ptr<std::optional<Given>>;
  using Code = std::shared_ptr<std::optional<kafka::ErrorCode>>;
  Gift init(std::optional<TxnProducer> expected = {}) {
    auto given = std::make_shared<std::optional<Given>>();
    TxnInit input{60'000, expected, -1};
    if (t.needs_new_id(input)) input.new_id = next_id++;
    TxnEffects out;
    t.init(input, now, [given](kafka::ErrorCode code, TxnProducer p) { *given = Given{code, p}; }, out);
    settle(std::move(out));
    return given;
  }
  // A producer that works under the id from now on.
  TxnProducer producer() {
    const Gift given = init();
    REQUIRE(given->has_value());
    REQUIRE((*given)->code == kafka::ErrorCode::kNone);
    return (*given)->producer;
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
  // Another broker takes over with what the log has.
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
