// An AddPartitionsToTxn request that arrives while the previous transaction's markers are being written.
#include "tests/unit/core/broker/txn/transaction_trace.h"

namespace kz::broker::test {

TEST_CASE("the first request of the next transaction waits for the previous one to complete") {
  TxnTrace trace;
  const TxnProducer producer = trace.producer();
  const TimePoint deadline = trace.now.mono + ms(100);
  std::optional<kafka::ErrorCode> code;
  const auto hold = [&](TxnProducer from) {
    Transaction::Done done = [&](kafka::ErrorCode c) { code = c; };
    return trace.t.hold_add(from, {{"u", 1}}, deadline, done);
  };
  const auto release = [&](TimePoint of) {
    TxnEffects out;
    trace.t.release_held_add(of, trace.now, out);
    trace.settle(std::move(out));
  };
  trace.add(producer);
  CHECK_FALSE(hold(producer));
  trace.hold_markers = true;
  trace.end(producer, true);
  CHECK_FALSE(hold({producer.id, 77}));
  REQUIRE(hold(producer));
  CHECK_FALSE(hold(producer));
  release(trace.now.mono);  // the timer of an earlier request
  CHECK_FALSE(code);

  SUBCASE("the markers are written") {
    trace.on_markers_written({{"t", 0}});
    CHECK(code == kafka::ErrorCode::kNone);
    CHECK(trace.t.partitions() == std::set<TopicPartition>{{"u", 1}});
    CHECK(trace.records.end()[-2].transaction_status == static_cast<int8_t>(TxnState::kCompleteCommit));
  }
  SUBCASE("the deadline passes") {
    release(deadline);
    CHECK(code == kafka::ErrorCode::kConcurrentTransactions);
  }
  SUBCASE("the coordinator resigns") {
    trace.fail_over();
    CHECK(code == kafka::ErrorCode::kNotCoordinator);
  }
}

}  // namespace kz::broker::test
