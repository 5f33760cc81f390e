#include "core/broker/txn/coordinator.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/kafka/internal_topics.h"
#include "core/kafka/record/builder.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

// What an append error means to a producer.
ErrorCode txn_append_error(ErrorCode code) {
  switch (code) {
    case ErrorCode::kRequestTimedOut:
      return ErrorCode::kCoordinatorNotAvailable;
    case ErrorCode::kMessageTooLarge:
    case ErrorCode::kRecordListTooLarge:
      return ErrorCode::kUnknownServerError;
    default:
      return coordinator_error(code);
  }
}

constexpr int64_t kAppendAgainMs = 100;
constexpr size_t kTombstoneBatchBytes = 16384;

}  // namespace

TransactionCoordinator::TransactionCoordinator(TxnConfig config, ReplicaManager& replicas, NewId new_id,
                                               MarkerSender& markers, Executor& executor)
    : config_(config),
      new_id_(std::move(new_id)),
      markers_(markers),
      executor_(executor),
      log_("kafka.coordinator.transaction.TransactionCoordinator",
           fmt::format("TransactionCoordinator id={}", replicas.self())),
      topic_(kafka::kTransactionsTopic, config.partitions, replicas, executor) {}

TransactionCoordinator::~TransactionCoordinator() { shutdown(); }

void TransactionCoordinator::startup() {
  active_ = true;
  ages_.read(executor_.now());
  repeat(abort_timer_, config_.abort_interval_ms, &TransactionCoordinator::abort_late);
  repeat(expiry_timer_, config_.expiry_interval_ms, &TransactionCoordinator::expire);
  log_.info("Startup complete.");
}

void TransactionCoordinator::shutdown() {
  active_ = false;
  executor_.cancel(std::exchange(abort_timer_, 0));
  executor_.cancel(std::exchange(expiry_timer_, 0));
}

void TransactionCoordinator::repeat(TimerId& timer, int32_t interval_ms, void (TransactionCoordinator::*work)(Caller)) {
  timer = executor_.after(ms(interval_ms), [this, &timer, interval_ms, work, w = std::weak_ptr<int>(alive_)] {
    if (w.expired() || !active_) return;
    (this->*work)({executor_.now(), &executor_});
    repeat(timer, interval_ms, work);
  });
}

// ---- steps and appends ----

template <class F>
void TransactionCoordinator::step(const IdPtr& id, Caller from, F&& fn) {
  TxnEffects out;
  id->with([&](Transaction& t) { fn(t, out); });
  carry_out(id, std::move(out), from);
}

void TransactionCoordinator::carry_out(const IdPtr& id, TxnEffects out, Caller from) {
  if (out.append) append(id, *out.append, from);
  if (out.again) append_later(id);
  // Before the answers: where this broker leads all partitions, the producer finds its transaction ended.
  if (out.end) {
    markers_.send(std::move(*out.end), id->tenure, from,
                  [this, id, w = std::weak_ptr<int>(alive_)](const std::vector<TopicPartition>& marked, Caller at) {
                    if (w.expired()) return;
                    step(id, at, [&](Transaction& t, TxnEffects& more) { t.marked(marked, at.now, more); });
                  });
  }
  for (auto& call : out.calls) call();
}

void TransactionCoordinator::append(const IdPtr& id, const kafka::TransactionLogValue& value, Caller from) {
  const std::string name = id->with([](const Transaction& t) { return t.id(); });
  kafka::BatchBuilder builder;
  const Slice key = kafka::encode_versioned(kafka::TransactionLogKey{name}, 0);
  const Slice record = kafka::encode_versioned(value, 0);
  builder.append(from.now.wall_ms, key.bytes(), record.bytes());
  topic_.append(id->tenure, builder.finish(), -1, ms(value.transaction_timeout_ms), from,
                [this, id](const AppendOutcome& outcome, Caller at) {
                  const ErrorCode error = txn_append_error(outcome.code);
                  step(id, at, [&](Transaction& t, TxnEffects& out) { t.appended(error, at.now, out); });
                });
}

void TransactionCoordinator::append_later(const IdPtr& id) {
  executor_.post([this, id, w = std::weak_ptr<int>(alive_)] {
    if (w.expired()) return;
    executor_.after(ms(kAppendAgainMs), [this, id, w] {
      if (w.expired()) return;
      step(id, {executor_.now(), &executor_}, [](Transaction& t, TxnEffects& out) { t.append_again(out); });
    });
  });
}

// ---- requests ----

KafkaResult<TenurePtr> TransactionCoordinator::responsible(const std::string& id) const {
  if (!active_) return std::unexpected(ErrorCode::kCoordinatorNotAvailable);
  if (id.empty()) return std::unexpected(ErrorCode::kInvalidRequest);
  return topic_.tenure_of(id);
}

KafkaResult<TransactionCoordinator::IdPtr> TransactionCoordinator::find(const std::string& id) const {
  const auto tenure = responsible(id);
  if (!tenure) return std::unexpected(tenure.error());
  return ids_.find(id, *tenure);
}

void TransactionCoordinator::init(const std::string& id, TxnInit input, Caller from, Transaction::InitDone done) {
  if (id.empty()) return done(ErrorCode::kInvalidRequest, {});
  if (input.timeout_ms <= 0 || input.timeout_ms > config_.timeout_max_ms) {
    return done(ErrorCode::kInvalidTransactionTimeout, {});
  }
  init_with(id, input, from, std::move(done));
}

void TransactionCoordinator::init_with(const std::string& id, TxnInit input, Caller from, Transaction::InitDone done) {
  IdPtr held;
  while (!held) {
    const auto tenure = responsible(id);
    if (!tenure) return done(tenure.error(), {});
    held = ids_.find_or_create(id, *tenure, [&] { return Transaction(id, from.now); });
  }
  bool needs_id = false;
  step(held, from, [&](Transaction& t, TxnEffects& out) {
    needs_id = input.new_id < 0 && t.needs_new_id(input);
    if (needs_id) return;
    auto answer = [this, id, d = std::move(done)](ErrorCode code, TxnProducer producer) mutable {
      if (code == ErrorCode::kNone) {
        log_.info("Initialized transactionalId {} with producerId {} and producer epoch {}", id, producer.id,
                  producer.epoch);
      }
      d(code, producer);
    };
    t.init(input, from.now, std::move(answer), out);
  });
  if (!needs_id) return;
  begin_then<KafkaResult<int64_t>>(
      from, executor_, alive_, [this](auto given) { new_id_(std::move(given)); },
      [this, id, input, done = std::move(done)](KafkaResult<int64_t> fresh, Caller at) mutable {
        if (!fresh) return done(fresh.error(), {});
        input.new_id = *fresh;
        init_with(id, input, at, std::move(done));
      });
}

void TransactionCoordinator::add(const std::string& id, TxnProducer producer, std::vector<TopicPartition> partitions,
                                 Caller from, Transaction::Done done) {
  const auto held = find(id);
  if (!held || !*held) return done(held ? ErrorCode::kInvalidProducerIdMapping : held.error());
  step(*held, from,
       [&](Transaction& t, TxnEffects& out) { t.add(producer, partitions, from.now, std::move(done), out); });
}

void TransactionCoordinator::end(const std::string& id, TxnProducer producer, bool commit, Caller from,
                                 Transaction::Done done) {
  const auto held = find(id);
  if (!held || !*held) return done(held ? ErrorCode::kInvalidProducerIdMapping : held.error());
  step(*held, from, [&](Transaction& t, TxnEffects& out) { t.end(producer, commit, from.now, std::move(done), out); });
}

KafkaResult<TransactionCoordinator::Description> TransactionCoordinator::describe(const std::string& id) const {
  const auto held = find(id);
  if (!held) return std::unexpected(held.error());
  if (!*held) return std::unexpected(ErrorCode::kTransactionalIdNotFound);
  return (*held)->with([](const Transaction& t) -> KafkaResult<Description> {
    if (t.state() == TxnState::kDead) return std::unexpected(ErrorCode::kTransactionalIdNotFound);
    return Description{t.id(), t.state(), t.producer(), t.timeout_ms(), t.started_ms(), t.partitions()};
  });
}

KafkaResult<std::vector<TransactionCoordinator::Description>> TransactionCoordinator::list() const {
  if (!active_) return std::unexpected(ErrorCode::kCoordinatorNotAvailable);
  if (topic_.loading()) return std::unexpected(ErrorCode::kCoordinatorLoadInProgress);
  std::vector<Description> out;
  for (const IdPtr& held : ids_.all()) {
    held->with([&](const Transaction& t) {
      if (t.state() != TxnState::kDead)
        out.push_back({t.id(), t.state(), t.producer(), t.timeout_ms(), t.started_ms(), {}});
    });
  }
  std::ranges::sort(out, {}, &Description::id);
  return out;
}

// ---- time ----

void TransactionCoordinator::abort_late(Caller from) {
  for (const IdPtr& held : ids_.all()) {
    step(held, from, [&](Transaction& t, TxnEffects& out) {
      const std::string name = t.id();
      t.abort_if_late(
          from.now,
          [this, name](ErrorCode code) {
            if (code == ErrorCode::kNone) {
              log_.info("The open transaction of {} is aborted: it took longer than its producer's time-out", name);
            } else {
              log_.warn("The open transaction of {} cannot be aborted after its time-out yet: {}", name,
                        kafka::error_name(code));
            }
          },
          out);
    });
  }
}

void TransactionCoordinator::expire(Caller from) {
  const Now now = ages_.read(from.now).now;
  std::map<TenurePtr, std::vector<IdPtr>> idle;
  for (const IdPtr& held : ids_.all()) {
    if (held->with([&](Transaction& t) { return t.expire(now, config_.expiry_ms); })) {
      idle[held->tenure].push_back(held);
    }
  }
  for (auto& [tenure, all] : idle) forget(tenure, std::move(all), from);
}

// Tombstones, in batches of the original's size.
void TransactionCoordinator::forget(const TenurePtr& tenure, std::vector<IdPtr> idle, Caller from) {
  size_t at = 0;
  while (at < idle.size()) {
    kafka::BatchBuilder builder;
    std::vector<std::pair<std::string, IdPtr>> batch;
    for (; at < idle.size() && (builder.empty() || builder.uncompressed_size() < kTombstoneBatchBytes); ++at) {
      std::string name = idle[at]->with([](const Transaction& t) { return t.id(); });
      const Slice key = kafka::encode_versioned(kafka::TransactionLogKey{name}, 0);
      builder.append(from.now.wall_ms, key.bytes(), std::nullopt);
      batch.emplace_back(std::move(name), std::move(idle[at]));
    }
    topic_.append(tenure, builder.finish(), -1, ms(config_.request_timeout_ms), from,
                  [this, batch = std::move(batch)](const AppendOutcome& outcome, Caller) {
                    const bool forgotten = outcome.code == ErrorCode::kNone;
                    for (const auto& [name, held] : batch) {
                      held->with([&](Transaction& t) { t.expired(forgotten); });
                      if (forgotten) ids_.erase(name, held);
                    }
                    if (forgotten) log_.info("{} idle transactional ids have expired", batch.size());
                  });
  }
}

// ---- leadership ----

void TransactionCoordinator::on_leadership_change(const ReplicaManager::LeadershipChange& change) {
  for (const TenurePtr& ended : topic_.lose(change)) {
    const std::vector<IdPtr> gone = ids_.take(ended);
    for (const IdPtr& held : gone) {
      TxnEffects out;
      held->with([&](Transaction& t) { t.unload(out); });
      for (auto& call : out.calls) call();
    }
    log_.info("Resigned as the coordinator of {}-{}; {} transactional ids are unloaded", kafka::kTransactionsTopic,
              ended->partition, gone.size());
  }
  for (const auto& gained : topic_.gain(change)) load(gained);
}

void TransactionCoordinator::load(const CoordinatorLog::Gained& gained) {
  const TenurePtr& tenure = gained.tenure;
  std::map<std::string, Transaction> found;
  size_t skipped = 0;
  const auto replay = [&](const kafka::BatchView& batch, const kafka::RecordView& record) {
    if (batch.control()) return;
    const auto key = kafka::decode_versioned<kafka::TransactionLogKey>(Slice::copy_of(record.key));
    if (!record.has_key || !key) {
      ++skipped;
      return;
    }
    if (!record.has_value) {
      found.erase(key->transactional_id);
      return;
    }
    const auto value = kafka::decode_versioned<kafka::TransactionLogValue>(Slice::copy_of(record.value));
    auto transaction = value ? Transaction::from_record(key->transactional_id, *value) : std::unexpected(value.error());
    if (!transaction) {
      ++skipped;
      return;
    }
    found.insert_or_assign(key->transactional_id, std::move(*transaction));
  };
  if (!topic_.read_back(gained, config_.load_buffer_bytes, skipped, replay)) return;
  if (skipped > 0) {
    log_.warn("{} records of {}-{} cannot be read by this broker; they were skipped", skipped,
              kafka::kTransactionsTopic, tenure->partition);
  }
  std::vector<IdPtr> held_now;
  for (auto& [id, transaction] : found) {
    auto held = std::make_shared<Ids::Held>(tenure, std::move(transaction));
    ids_.replace(id, held);
    held_now.push_back(std::move(held));
  }
  topic_.loaded(*tenure);
  if (!found.empty()) {
    log_.info("Elected as the coordinator of {}-{} at epoch {}: {} transactional ids", kafka::kTransactionsTopic,
              tenure->partition, tenure->epoch, found.size());
  }
  // This thread has no clock.
  executor_.post([this, held_now = std::move(held_now), w = std::weak_ptr<int>(alive_)] {
    if (w.expired()) return;
    const Caller at{executor_.now(), &executor_};
    for (const IdPtr& held : held_now) {
      step(held, at, [&](Transaction& t, TxnEffects& out) { t.loaded(at.now, out); });
    }
  });
}

}  // namespace kz::broker
