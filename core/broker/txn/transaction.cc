#include "core/broker/txn/transaction.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/base/check.h"
#include "core/base/planted_bugs.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {
// The last epoch is never given to a producer: somebody must always be able to fence it.
bool exhausted(int16_t epoch) { return epoch >= INT16_MAX - 1; }

bool open_or_ending(TxnState state) {
  return state == TxnState::kOngoing || state == TxnState::kPrepareCommit || state == TxnState::kPrepareAbort;
}
}  // namespace

std::string_view txn_state_name(TxnState state) {
  constexpr std::string_view kNames[] = {"Empty",          "Ongoing",       "PrepareCommit", "PrepareAbort",
                                         "CompleteCommit", "CompleteAbort", "Dead"};
  return kNames[static_cast<size_t>(state)];
}

Result<Transaction> Transaction::from_record(std::string id, const kafka::TransactionLogValue& value) {
  if (value.transaction_status < 0 || value.transaction_status >= static_cast<int8_t>(TxnState::kDead))
    return fail(Errc::kMalformed, "transaction state", value.transaction_status);
  Transaction out(std::move(id), Now{});
  Facts& facts = out.facts_;
  facts.producer = {value.producer_id, value.producer_epoch};
  facts.timeout_ms = value.transaction_timeout_ms;
  facts.state = static_cast<TxnState>(value.transaction_status);
  facts.started_ms = value.transaction_start_timestamp_ms;
  facts.updated_ms = value.transaction_last_update_timestamp_ms;
  if (value.transaction_partitions) {
    for (const auto& topic : *value.transaction_partitions) {
      for (const int32_t partition : topic.partition_ids) facts.partitions.insert({topic.topic, partition});
    }
  }
  return out;
}

kafka::TransactionLogValue Transaction::record(const Facts& facts) {
  kafka::TransactionLogValue out;
  out.producer_id = facts.producer.id;
  out.producer_epoch = facts.producer.epoch;
  out.transaction_timeout_ms = facts.timeout_ms;
  out.transaction_status = static_cast<int8_t>(facts.state);
  out.transaction_last_update_timestamp_ms = facts.updated_ms;
  out.transaction_start_timestamp_ms = facts.started_ms;
  if (facts.state == TxnState::kEmpty) {
    out.transaction_partitions.reset();
    return out;
  }
  for (const TopicPartition& tp : facts.partitions) {  // ordered by topic
    auto& topics = *out.transaction_partitions;
    if (topics.empty() || topics.back().topic != tp.topic) topics.emplace_back().topic = tp.topic;
    topics.back().partition_ids.push_back(tp.partition);
  }
  return out;
}

void Transaction::go(Facts next, Done done, TxnEffects& out) {
  KZ_ASSERT(!next_ && !gone_);
  out.append = record(next);
  next_ = std::move(next);
  done_ = std::move(done);
}

void Transaction::loaded(Now now, TxnEffects& out) {
  if (!gone_ && ending()) tell_leaders(now, out);
}

// ---- who may work under this id ----

bool Transaction::fenced(const TxnProducer& expected) const {
  if (facts_.producer.epoch == -1) return false;  // nobody has had the id; the producer lost what the broker forgot
  if (expected.id == facts_.producer.id) return false;
  // It may not have heard that its epochs ran out and it has another id.
  return expected.id != facts_.last.id || !exhausted(expected.epoch);
}

bool Transaction::needs_new_id(const TxnInit& input) const {
  if (gone_ || busy() || open_or_ending(facts_.state)) return false;
  if (facts_.producer.id < 0) return true;
  return exhausted(facts_.producer.epoch) && (!input.expected || input.expected == facts_.producer);
}

// Nothing: the producer has an epoch that others have left behind.
std::optional<Transaction::Facts> Transaction::next_epoch(const TxnInit& input, Now now) const {
  Facts next = facts_;
  next.state = TxnState::kEmpty;
  next.partitions.clear();
  next.started_ms = -1;
  next.updated_ms = now.wall_ms;
  next.timeout_ms = input.timeout_ms;
  const bool goes_on = input.expected.has_value();
  if (needs_new_id(input)) {
    KZ_ASSERT(input.new_id >= 0);
    next.last = goes_on ? facts_.producer : TxnProducer{facts_.producer.id, -1};
    next.producer = {input.new_id, 0};
    return next;
  }
  if (goes_on && input.expected->epoch != facts_.producer.epoch) {
    // It asks again: the answer to what it has now was lost. Nobody else came between, or `last` would be empty.
    if (input.expected->epoch != facts_.last.epoch) return std::nullopt;
    return next;
  }
  if (exhausted(facts_.producer.epoch)) return std::nullopt;
  next.last = {facts_.producer.id, goes_on ? facts_.producer.epoch : int16_t{-1}};
  if (!planted_bugs.forget_fence) ++next.producer.epoch;
  return next;
}

void Transaction::init(const TxnInit& input, Now now, InitDone done, TxnEffects& out) {
  const auto refuse = [&](ErrorCode code) {
    out.calls.push_back([d = std::move(done), code]() mutable { d(code, {}); });
  };
  if (gone_) return refuse(ErrorCode::kNotCoordinator);
  if (busy()) return refuse(ErrorCode::kConcurrentTransactions);
  if (input.expected && fenced(*input.expected)) return refuse(ErrorCode::kProducerFenced);
  if (facts_.state == TxnState::kOngoing) {
    // The epoch of the fence is nobody's: who comes now asks again, and gets the one after it.
    return fence_and_abort(
        now,
        [d = std::move(done)](ErrorCode code) mutable {
          d(code == ErrorCode::kNone ? ErrorCode::kConcurrentTransactions : code, {});
        },
        out);
  }
  auto next = next_epoch(input, now);
  if (!next) return refuse(ErrorCode::kProducerFenced);
  const TxnProducer producer = next->producer;
  go(
      std::move(*next),
      [d = std::move(done), producer](ErrorCode code) mutable {
        d(code, code == ErrorCode::kNone ? producer : TxnProducer{});
      },
      out);
}

void Transaction::fence_and_abort(Now now, Done done, TxnEffects& out) {
  KZ_ASSERT(facts_.state == TxnState::kOngoing);
  // Only a record that this machine did not write has a transaction open in the last epoch.
  const bool raise = !fence_failed_ && facts_.producer.epoch < INT16_MAX;
  // At once: the producer must not go on while the record is on its way.
  if (raise && !planted_bugs.forget_fence) ++facts_.producer.epoch;
  facts_.last = {};
  Facts next = facts_;
  next.state = TxnState::kPrepareAbort;
  next.updated_ms = now.wall_ms;
  fencing_ = true;
  go(std::move(next), std::move(done), out);
}

// ---- the transaction ----

void Transaction::add(TxnProducer producer, const std::vector<TopicPartition>& partitions, Now now, Done done,
                      TxnEffects& out) {
  const auto answer = [&](ErrorCode code) { out.calls.push_back([d = std::move(done), code]() mutable { d(code); }); };
  if (gone_) return answer(ErrorCode::kNotCoordinator);
  if (producer.id != facts_.producer.id) return answer(ErrorCode::kInvalidProducerIdMapping);
  if (producer.epoch != facts_.producer.epoch) return answer(ErrorCode::kProducerFenced);
  if (busy()) return answer(ErrorCode::kConcurrentTransactions);
  if (producer.epoch == INT16_MAX) return answer(ErrorCode::kProducerFenced);  // a fence's: it was given to nobody
  const bool first = facts_.state != TxnState::kOngoing;
  const auto known = [&](const TopicPartition& tp) { return facts_.partitions.contains(tp); };
  if (!first && std::ranges::all_of(partitions, known)) return answer(ErrorCode::kNone);
  Facts next = facts_;
  next.state = TxnState::kOngoing;
  next.partitions.insert(partitions.begin(), partitions.end());
  next.updated_ms = now.wall_ms;
  if (first) next.started_ms = now.wall_ms;
  go(std::move(next), std::move(done), out);
}

void Transaction::end(TxnProducer producer, bool commit, Now now, Done done, TxnEffects& out) {
  const auto answer = [&](ErrorCode code) { out.calls.push_back([d = std::move(done), code]() mutable { d(code); }); };
  if (gone_) return answer(ErrorCode::kNotCoordinator);
  if (producer.id != facts_.producer.id) return answer(ErrorCode::kInvalidProducerIdMapping);
  if (producer.epoch != facts_.producer.epoch) return answer(ErrorCode::kProducerFenced);
  if (busy()) return answer(ErrorCode::kConcurrentTransactions);
  if (facts_.state != TxnState::kOngoing) {
    // It asks again.
    const TxnState asked = commit ? TxnState::kCompleteCommit : TxnState::kCompleteAbort;
    return answer(facts_.state == asked ? ErrorCode::kNone : ErrorCode::kInvalidTxnState);
  }
  Facts next = facts_;
  next.state = commit ? TxnState::kPrepareCommit : TxnState::kPrepareAbort;
  next.updated_ms = now.wall_ms;
  go(std::move(next), std::move(done), out);
}

bool Transaction::abort_if_late(Now now, Done done, TxnEffects& out) {
  if (gone_ || busy() || facts_.state != TxnState::kOngoing) return false;
  if (facts_.started_ms >= now.wall_ms - facts_.timeout_ms) return false;
  fence_and_abort(now, std::move(done), out);
  return true;
}

void Transaction::appended(ErrorCode error, Now now, TxnEffects& out) {
  if (gone_) return;  // they have their answer
  KZ_ASSERT(next_);
  const bool fence = std::exchange(fencing_, false);
  if (error != ErrorCode::kNone) {
    if (ending()) {  // its markers are written: this record must follow while the broker is responsible
      out.again = true;
      return;
    }
    if (fence) fence_failed_ = true;
    next_.reset();
  } else {
    facts_ = std::move(*next_);
    next_.reset();
    if (ending()) {
      fence_failed_ = false;
      tell_leaders(now, out);
    }
  }
  if (done_) out.calls.push_back([d = std::exchange(done_, nullptr), error]() mutable { d(error); });
}

void Transaction::append_again(TxnEffects& out) {
  if (!gone_ && next_) out.append = record(*next_);
}

void Transaction::tell_leaders(Now now, TxnEffects& out) {
  if (facts_.partitions.empty()) return marked({}, now, out);
  out.end = TxnEnd{
      facts_.producer, facts_.state == TxnState::kPrepareCommit, {facts_.partitions.begin(), facts_.partitions.end()}};
}

void Transaction::marked(const std::vector<TopicPartition>& partitions, Now now, TxnEffects& out) {
  if (gone_ || !ending() || next_) return;
  for (const TopicPartition& tp : partitions) facts_.partitions.erase(tp);
  if (!facts_.partitions.empty()) return;
  Facts next = facts_;
  next.state = facts_.state == TxnState::kPrepareCommit ? TxnState::kCompleteCommit : TxnState::kCompleteAbort;
  next.updated_ms = now.wall_ms;
  go(std::move(next), nullptr, out);
}

// ---- its end ----

bool Transaction::expire(Now now, int64_t after_ms) {
  if (gone_ || busy() || open_or_ending(facts_.state) || facts_.updated_ms > now.wall_ms - after_ms) return false;
  return expiring_ = true;
}

void Transaction::expired(bool forgotten) {
  expiring_ = false;
  gone_ = gone_ || forgotten;
}

void Transaction::unload(TxnEffects& out) {
  gone_ = true;
  next_.reset();
  if (done_) {
    out.calls.push_back([d = std::exchange(done_, nullptr)]() mutable { d(ErrorCode::kNotCoordinator); });
  }
}

}  // namespace kz::broker
