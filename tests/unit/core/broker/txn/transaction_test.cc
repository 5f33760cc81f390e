// The state machine of one transactional id: transitions, fencing, timeouts and failover.
#include "tests/unit/core/broker/txn/transaction_trace.h"

using namespace kz;
using namespace kz::broker;
using namespace kz::broker::test;
using kafka::ErrorCode;

TEST_CASE("a transaction is open from its first partition until every one has the marker") {
  TxnTrace s;
  const TxnProducer p = s.producer();
  CHECK(p == TxnProducer{1000, 0});
  CHECK(s.t.state() == TxnState::kEmpty);
  CHECK(!s.records.back().transaction_partitions);
  const int64_t started = s.now.wall_ms;
  CHECK(*s.add(p, {{"t", 1}, {"t", 0}}) == ErrorCode::kNone);
  s.advance(5);
  CHECK(*s.add(p, {{"u", 0}}) == ErrorCode::kNone);
  const size_t written = s.records.size();
  CHECK(*s.add(p, {{"t", 1}}) == ErrorCode::kNone);  // already added, so nothing is written
  CHECK(s.records.size() == written);
  const auto& open = s.records.back();
  CHECK(open.transaction_start_timestamp_ms == started);
  CHECK(open.transaction_last_update_timestamp_ms == started + 5);
  REQUIRE(open.transaction_partitions->size() == 2);
  CHECK(open.transaction_partitions->at(0).partition_ids == std::vector<int32_t>{0, 1});

  s.hold_markers = true;
  CHECK(*s.end(p, true) == ErrorCode::kNone);  // the response does not wait for the markers
  CHECK(s.t.state() == TxnState::kPrepareCommit);
  CHECK(s.ends.back().committed);
  CHECK(s.ends.back().producer == p);
  CHECK(*s.add(p) == ErrorCode::kConcurrentTransactions);
  CHECK(*s.end(p, true) == ErrorCode::kConcurrentTransactions);
  CHECK((*s.init())->code == ErrorCode::kConcurrentTransactions);
  s.on_markers_written({{"t", 0}, {"u", 0}});
  CHECK(s.t.state() == TxnState::kPrepareCommit);
  s.on_markers_written({{"t", 1}});
  CHECK(s.t.state() == TxnState::kCompleteCommit);
  CHECK(s.records.back().transaction_partitions->empty());
  CHECK(s.records.back().transaction_start_timestamp_ms == started);
}

TEST_CASE("EndTxn can be retried, but not with a different result") {
  TxnTrace s;
  const TxnProducer p = s.producer();
  CHECK(*s.end(p, true) == ErrorCode::kInvalidTxnState);  // nothing was open
  s.add(p);
  CHECK(*s.end(p, false) == ErrorCode::kNone);
  CHECK(s.t.state() == TxnState::kCompleteAbort);
  CHECK(*s.end(p, false) == ErrorCode::kNone);
  CHECK(*s.end(p, true) == ErrorCode::kInvalidTxnState);
  CHECK(*s.add(p) == ErrorCode::kNone);  // starts the next transaction
  CHECK(s.t.state() == TxnState::kOngoing);
}

TEST_CASE("a new producer fences the old one, whose open transaction is aborted first") {
  TxnTrace s;
  const TxnProducer old = s.producer();
  s.add(old);
  CHECK((*s.init())->code == ErrorCode::kConcurrentTransactions);  // the producer must retry
  CHECK(!s.ends.back().committed);
  CHECK(s.ends.back().producer == TxnProducer{old.id, 1});  // the markers carry the bumped epoch
  CHECK(s.t.state() == TxnState::kCompleteAbort);
  const TxnProducer next = s.producer();
  CHECK(next == TxnProducer{old.id, 2});
  CHECK(*s.add(old) == ErrorCode::kProducerFenced);
  CHECK(*s.end(old, true) == ErrorCode::kProducerFenced);
  CHECK(*s.add({77, 0}) == ErrorCode::kInvalidProducerIdMapping);
  CHECK(*s.end({77, 0}, true) == ErrorCode::kInvalidProducerIdMapping);
}

TEST_CASE("a producer is fenced before the epoch bump is written, even if that write fails") {
  TxnTrace s;
  const TxnProducer old = s.producer();
  s.add(old);
  s.hold_records = true;
  const auto asked = s.init();
  CHECK(!asked->has_value());
  CHECK(*s.end(old, true) == ErrorCode::kProducerFenced);
  s.on_appended(ErrorCode::kCoordinatorNotAvailable);
  CHECK((*asked)->code == ErrorCode::kCoordinatorNotAvailable);
  CHECK(s.t.state() == TxnState::kOngoing);
  CHECK(*s.end(old, true) == ErrorCode::kProducerFenced);
  // No producer received the bumped epoch, so the next attempt reuses it.
  s.hold_records = false;
  CHECK((*s.init())->code == ErrorCode::kConcurrentTransactions);
  CHECK(s.ends.back().producer.epoch == 1);
}

TEST_CASE("an epoch bump keeps the producer id and can be retried") {
  TxnTrace s;
  const TxnProducer first = s.producer();
  const auto second = s.init(first);
  CHECK((*second)->producer == TxnProducer{first.id, 1});
  CHECK((*s.init(first))->producer == (*second)->producer);  // a retry gets the same epoch
  // A new producer permanently fences all earlier epochs.
  const TxnProducer other = s.producer();
  CHECK(other.epoch == 2);
  CHECK((*s.init(first))->code == ErrorCode::kProducerFenced);
  CHECK((*s.init((*second)->producer))->code == ErrorCode::kProducerFenced);
  CHECK((*s.init(TxnProducer{5, 0}))->code == ErrorCode::kProducerFenced);
  CHECK((*s.init(other))->code == ErrorCode::kNone);
}

TEST_CASE("a producer that the broker has forgotten gets a new id") {
  TxnTrace s;
  CHECK((*s.init(TxnProducer{5, 3}))->producer == TxnProducer{1000, 0});
}

namespace {
// Sets the producer epoch to the highest value that a producer can receive.
void exhaust_epochs(TxnTrace& s) {
  kafka::TransactionLogValue value;
  value.producer_id = 5;
  value.producer_epoch = INT16_MAX - 1;
  value.transaction_timeout_ms = 60'000;
  value.transaction_status = 4;
  value.transaction_last_update_timestamp_ms = s.now.wall_ms;
  s.t = *Transaction::from_record("id", value);
}
}  // namespace

TEST_CASE("a producer gets a new id when its epoch is exhausted") {
  TxnTrace s;
  exhaust_epochs(s);
  const TxnProducer last{5, INT16_MAX - 1};
  CHECK((*s.init(last))->producer == TxnProducer{1000, 0});
  CHECK((*s.init(last))->producer == TxnProducer{1000, 0});  // retry after a lost response
  CHECK(s.next_id == 1001);
  CHECK((*s.init(TxnProducer{5, 7}))->code == ErrorCode::kProducerFenced);

  SUBCASE("the maximum epoch is reserved for fencing") {
    exhaust_epochs(s);
    s.add(last);
    CHECK((*s.init())->code == ErrorCode::kConcurrentTransactions);
    CHECK(s.ends.back().producer == TxnProducer{5, INT16_MAX});
    CHECK((*s.init(last))->code == ErrorCode::kProducerFenced);
    CHECK(*s.add({5, INT16_MAX}) == ErrorCode::kProducerFenced);
    CHECK((*s.init())->producer == TxnProducer{1001, 0});
  }
  SUBCASE("a loaded transaction that is open in the maximum epoch is aborted") {
    exhaust_epochs(s);
    s.add(last);
    s.records.back().producer_epoch = INT16_MAX;
    s.fail_over();
    CHECK((*s.init())->code == ErrorCode::kConcurrentTransactions);
    CHECK(s.ends.back().producer == TxnProducer{5, INT16_MAX});
    CHECK((*s.init())->producer == TxnProducer{1001, 0});
  }
}

TEST_CASE("a transaction that exceeds its timeout is aborted and its producer is fenced") {
  TxnTrace s;
  const TxnProducer p = s.producer();
  CHECK(!s.abort_if_timed_out()->has_value());
  s.add(p);
  s.advance(60'000);
  CHECK(!s.abort_if_timed_out()->has_value());
  s.advance(1);
  CHECK(*s.abort_if_timed_out() == ErrorCode::kNone);
  CHECK(s.t.state() == TxnState::kCompleteAbort);
  CHECK(*s.end(p, true) == ErrorCode::kProducerFenced);
  CHECK((*s.init(p))->code == ErrorCode::kProducerFenced);
}

TEST_CASE("a failed append leaves the transaction state unchanged") {
  TxnTrace s;
  const TxnProducer p = s.producer();
  s.record_error = ErrorCode::kCoordinatorNotAvailable;
  CHECK(*s.add(p) == ErrorCode::kCoordinatorNotAvailable);
  CHECK(s.t.state() == TxnState::kEmpty);
  s.record_error = ErrorCode::kNone;
  s.add(p);
  s.record_error = ErrorCode::kNotCoordinator;
  CHECK(*s.end(p, true) == ErrorCode::kNotCoordinator);
  CHECK(s.t.state() == TxnState::kOngoing);
  CHECK(s.ends.empty());
}

TEST_CASE("the CompleteCommit record is retried until it is written") {
  TxnTrace s;
  const TxnProducer p = s.producer();
  s.add(p);
  s.hold_markers = true;
  s.end(p, true);
  s.hold_records = true;
  s.on_markers_written({{"t", 0}});
  TxnEffects out;
  s.t.on_appended(ErrorCode::kCoordinatorNotAvailable, s.now, out);
  CHECK(out.needs_retry);
  CHECK(*s.add(p) == ErrorCode::kConcurrentTransactions);
  TxnEffects again;
  s.t.retry_append(again);
  REQUIRE(again.append);
  CHECK(again.append->transaction_status == static_cast<int8_t>(TxnState::kCompleteCommit));
  s.on_appended();
  CHECK(s.t.state() == TxnState::kCompleteCommit);
}

TEST_CASE("a new coordinator resumes a transaction in any state") {
  TxnTrace s;
  const TxnProducer p = s.producer();

  SUBCASE("with an open transaction") {
    s.add(p);
    s.fail_over();
    CHECK(*s.end(p, true) == ErrorCode::kNone);
    CHECK(s.t.state() == TxnState::kCompleteCommit);
  }
  SUBCASE("while a partition is being added, the producer gets NOT_COORDINATOR") {
    s.hold_records = true;
    const auto adding = s.add(p);
    s.fail_over();
    CHECK(**adding == ErrorCode::kNotCoordinator);
    s.hold_records = false;
    CHECK(*s.add(p) == ErrorCode::kNone);
  }
  SUBCASE("after the decision, before all markers") {
    s.add(p, {{"t", 0}, {"t", 1}});
    s.hold_markers = true;
    s.end(p, true);
    s.on_markers_written({{"t", 0}});
    s.fail_over();
    CHECK(s.ends.size() == 2);
    CHECK(s.ends.back().partitions.size() == 2);  // the log does not record which markers were written
    CHECK(s.ends.back().committed);
    CHECK((*s.init())->code == ErrorCode::kConcurrentTransactions);
    s.on_markers_written(s.ends.back().partitions);
    CHECK(s.t.state() == TxnState::kCompleteCommit);
    CHECK(*s.end(p, true) == ErrorCode::kNone);
  }
  SUBCASE("the old coordinator writes nothing after unloading") {
    s.add(p);
    Transaction old = std::move(s.t);
    TxnEffects out;
    old.unload(out);
    old.end(p, true, s.now, [](ErrorCode code) { CHECK(code == ErrorCode::kNotCoordinator); }, out);
    old.on_appended(ErrorCode::kNone, s.now, out);
    old.on_markers_written({{"t", 0}}, s.now, out);
    CHECK(!out.append);
    CHECK(!out.end);
    CHECK(out.calls.size() == 1);
    for (auto& call : out.calls) call();
  }
}

TEST_CASE("an idle transactional id expires, but not during a transaction") {
  TxnTrace s;
  const TxnProducer p = s.producer();
  s.advance(999);
  CHECK(!s.t.expire(s.now, 1000));
  s.advance(1);
  CHECK(s.t.expire(s.now, 1000));
  CHECK(*s.add(p) == ErrorCode::kConcurrentTransactions);  // its tombstone is being written
  s.t.expired(false);
  CHECK(*s.add(p) == ErrorCode::kNone);
  s.advance(5000);
  CHECK(!s.t.expire(s.now, 1000));
  s.end(p, true);
  s.advance(1000);
  CHECK(s.t.expire(s.now, 1000));
  s.t.expired(true);
  CHECK(s.t.state() == TxnState::kDead);
}

TEST_CASE("a transaction record with an invalid state is rejected") {
  kafka::TransactionLogValue value;
  for (const int8_t state : {int8_t{-1}, int8_t{6}, int8_t{7}}) {
    value.transaction_status = state;
    CHECK(!Transaction::from_record("id", value));
  }
}

TEST_CASE("the partitions of a transaction are charged until it completes, also after a failover") {
  TxnTrace s;
  ClientBudget ids("transactional ids", 10'000), partitions("partitions", 500);
  const TxnProducer p = s.producer();
  const auto add = [&](int32_t index) {
    return s.t.reserve_partitions({{"t", index}}, partitions, nullptr) && *s.add(p, {{"t", index}}) == ErrorCode::kNone;
  };
  CHECK((add(0) && add(1) && add(1)));
  CHECK_FALSE(add(2));
  const size_t used = partitions.used();
  s.fail_over();
  s.t.charge_restored(ids, partitions);
  CHECK((partitions.used() == used && ids.used() > 0));
  CHECK(*s.end(p, true) == ErrorCode::kNone);
  CHECK(partitions.used() == 0);
}
