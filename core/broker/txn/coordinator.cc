#include "core/broker/txn/coordinator.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include "core/base/check.h"
#include "core/kafka/internal_topics.h"
#include "core/kafka/record/builder.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

// Maps an append error to the error for the producer.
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

constexpr int64_t kAppendRetryMs = 100;
constexpr Duration kHeldAddWaitMax = ms(100);  // as add.partitions.to.txn.retry.backoff.max.ms in Kafka 4.0

}  // namespace

TransactionCoordinator::TransactionCoordinator(TxnConfig config, ReplicaManager& replicas, NewId new_id,
                                               MarkerSender& markers, Executor& executor, CoordinatorLog::Run run_load)
    : config_(config),
      new_id_(std::move(new_id)),
      markers_(markers),
      executor_(executor),
      log_("kafka.coordinator.transaction.TransactionCoordinator",
           fmt::format("TransactionCoordinator id={}", replicas.self())),
      coordinator_log_(kafka::kTransactionsTopic, config.partitions, replicas, std::move(run_load)) {}

TransactionCoordinator::~TransactionCoordinator() { shutdown(); }

void TransactionCoordinator::startup() {
  active_ = true;
  ages_.read(executor_.now());
  repeat(abort_timer_, config_.abort_interval_ms, &TransactionCoordinator::abort_timed_out_transactions);
  repeat(expiry_timer_, config_.expiry_interval_ms, &TransactionCoordinator::expire);
  log_.info("Startup complete.");
}

void TransactionCoordinator::shutdown() {
  coordinator_log_.stop();
  active_ = false;
  executor_.cancel(std::exchange(abort_timer_, 0));
  executor_.cancel(std::exchange(expiry_timer_, 0));
}

void TransactionCoordinator::repeat(TimerId& timer, int32_t interval_ms, void (TransactionCoordinator::*work)(Caller)) {
  timer = executor_.after(ms(interval_ms), lifetime_.guard([this, &timer, interval_ms, work] {
    if (!active_) return;
    (this->*work)({executor_.now(), &executor_});
    repeat(timer, interval_ms, work);
  }));
}

// ---- steps and appends ----

template <class F>
void TransactionCoordinator::step(const IdPtr& id, Caller caller, F&& fn) {
  TxnEffects out;
  id->with([&](Transaction& t) { fn(t, out); });
  apply_effects(id, std::move(out), caller);
}

void TransactionCoordinator::apply_effects(const IdPtr& id, TxnEffects out, Caller caller) {
  KZ_ASSERT_MSG(!out.end || (!out.append && !out.end->partitions.empty()), "the Complete record waits for all markers");
  if (out.append) append(id, *out.append, caller);
  if (out.needs_retry) append_later(id);
  if (out.end) {
    markers_.send(std::move(*out.end), id->coordinator_epoch, caller,
                  lifetime_.guard([this, id](const std::vector<TopicPartition>& written, Caller at) {
                    step(id, at,
                         [&](Transaction& t, TxnEffects& more) { t.on_markers_written(written, at.now, more); });
                  }));
  }
  for (auto& call : out.calls) call();
}

void TransactionCoordinator::append(const IdPtr& id, const kafka::TransactionLogValue& value, Caller caller) {
  const std::string name = id->with([](const Transaction& t) { return t.id(); });
  kafka::BatchBuilder builder;
  const Slice key = kafka::encode_versioned(kafka::TransactionLogKey{name}, 0);
  const Slice record = kafka::encode_versioned(value, 0);
  builder.append(caller.now.wall_ms, key.bytes(), record.bytes());
  coordinator_log_.append(id->coordinator_epoch, builder.finish(), -1, ms(value.transaction_timeout_ms), caller,
                          [this, id](const AppendOutcome& outcome, Caller at) {
                            const ErrorCode error = txn_append_error(outcome.code);
                            step(id, at, [&](Transaction& t, TxnEffects& out) { t.on_appended(error, at.now, out); });
                          });
}

void TransactionCoordinator::append_later(const IdPtr& id) {
  ++append_retries_;
  executor_.post(lifetime_.guard([this, id] {
    executor_.after(ms(kAppendRetryMs), lifetime_.guard([this, id] {
      --append_retries_;
      step(id, {executor_.now(), &executor_}, [](Transaction& t, TxnEffects& out) { t.retry_append(out); });
    }));
  }));
}

// ---- requests ----

KafkaResult<CoordinatorEpochPtr> TransactionCoordinator::check_coordinator(const std::string& id) const {
  if (!active_) return std::unexpected(ErrorCode::kCoordinatorNotAvailable);
  if (id.empty()) return std::unexpected(ErrorCode::kInvalidRequest);
  return coordinator_log_.coordinator_epoch_of(id);
}

KafkaResult<TransactionCoordinator::IdPtr> TransactionCoordinator::find(const std::string& id) const {
  KZ_TRY(const auto coordinator_epoch, check_coordinator(id));
  return ids_.find(id, coordinator_epoch);
}

void TransactionCoordinator::init(const std::string& id, TxnInit input, Caller caller, Transaction::InitDone done) {
  if (id.empty()) return done(ErrorCode::kInvalidRequest, {});
  if (input.timeout_ms <= 0 || input.timeout_ms > config_.timeout_max_ms) {
    return done(ErrorCode::kInvalidTransactionTimeout, {});
  }
  init_with(id, input, caller, std::move(done));
}

// The part of InitProducerId after the validation. It runs a second time, with input.new_id set, if the transactional
// id needs a new producer id.
void TransactionCoordinator::init_with(const std::string& id, TxnInit input, Caller caller,
                                       Transaction::InitDone done) {
  // Find or create the entry. The loop repeats if the coordinator resigns between the check and the insertion.
  IdPtr entry;
  while (!entry) {
    const auto coordinator_epoch = check_coordinator(id);
    if (!coordinator_epoch) return done(coordinator_epoch.error(), {});
    // An entry that exists is of this coordinator epoch, because those of an earlier one are unloaded before the load.
    entry = ids_.find(id);
    if (entry) break;
    const ClientBudget::Reservation memory = id_memory_.reserve(caller.client, Transaction::id_bytes(id));
    if (!memory) return done(ErrorCode::kCoordinatorNotAvailable, {});
    entry = ids_.find_or_create(id, *coordinator_epoch, [&] { return Transaction(id, caller.now, memory); });
  }

  bool needs_id = false;
  step(entry, caller, [&](Transaction& t, TxnEffects& out) {
    needs_id = input.new_id < 0 && t.needs_new_id(input);
    if (needs_id) return;
    auto respond = [this, id, d = std::move(done)](ErrorCode code, TxnProducer producer) mutable {
      if (code == ErrorCode::kNone) {
        log_.info("Initialized transactionalId {} with producerId {} and producer epoch {}", id, producer.id,
                  producer.epoch);
      }
      d(code, producer);
    };
    t.init(input, caller.now, std::move(respond), out);
  });
  if (!needs_id) return;

  // The transactional id is new, or its epoch is exhausted. Allocate a producer id outside the lock, then start again.
  // begin_then() runs the first function, and passes its result to the second on the caller's executor.
  begin_then<KafkaResult<int64_t>>(
      caller, lifetime_.token(), [this](auto given) { new_id_(std::move(given)); },
      [this, id, input, done = std::move(done)](KafkaResult<int64_t> fresh, Caller at) mutable {
        if (!fresh) return done(fresh.error(), {});
        input.new_id = *fresh;
        init_with(id, input, at, std::move(done));
      });
}

void TransactionCoordinator::add(const std::string& id, TxnProducer producer, std::vector<TopicPartition> partitions,
                                 Caller caller, Transaction::Done done) {
  const auto entry = find(id);
  if (!entry || !*entry) return done(entry ? ErrorCode::kInvalidProducerIdMapping : entry.error());

  const TimePoint deadline = caller.now.mono + kHeldAddWaitMax;
  bool held = false;
  step(*entry, caller, [&](Transaction& t, TxnEffects& out) {
    if (producer == t.producer() && !t.reserve_partitions(partitions, partition_memory_, caller.client)) {
      return out.calls.push_back([d = std::move(done)]() mutable { d(ErrorCode::kCoordinatorNotAvailable); });
    }
    held = t.hold_add(producer, partitions, deadline, done);
    if (!held) t.add(producer, partitions, caller.now, std::move(done), out);
  });
  if (!held) return;

  // The request is held until the previous transaction completes. This timer limits the wait.
  caller.executor->at(deadline, lifetime_.guard([this, holder = *entry, deadline, executor = caller.executor] {
    const Caller at{executor->now(), executor};
    step(holder, at, [&](Transaction& t, TxnEffects& out) { t.release_held_add(deadline, at.now, out); });
  }));
}

void TransactionCoordinator::end(const std::string& id, TxnProducer producer, bool commit, Caller caller,
                                 Transaction::Done done) {
  const auto entry = find(id);
  if (!entry || !*entry) return done(entry ? ErrorCode::kInvalidProducerIdMapping : entry.error());
  step(*entry, caller,
       [&](Transaction& t, TxnEffects& out) { t.end(producer, commit, caller.now, std::move(done), out); });
}

std::vector<ErrorCode> TransactionCoordinator::verify(const std::string& id, TxnProducer producer,
                                                      const std::vector<TopicPartition>& partitions) const {
  const auto entry = find(id);
  std::vector<ErrorCode> codes(partitions.size(), entry ? ErrorCode::kInvalidProducerIdMapping : entry.error());
  if (!entry || !*entry) return codes;
  (*entry)->with([&](const Transaction& t) {
    for (size_t i = 0; i < partitions.size(); ++i) codes[i] = t.verify(producer, partitions[i]);
  });
  return codes;
}

KafkaResult<TransactionCoordinator::Description> TransactionCoordinator::describe(const std::string& id) const {
  KZ_TRY(const auto entry, find(id));
  if (!entry) return std::unexpected(ErrorCode::kTransactionalIdNotFound);
  return entry->with([](const Transaction& t) -> KafkaResult<Description> {
    if (t.state() == TxnState::kDead) return std::unexpected(ErrorCode::kTransactionalIdNotFound);
    return Description{t.id(), t.state(), t.producer(), t.timeout_ms(), t.started_ms(), t.partitions()};
  });
}

KafkaResult<std::vector<TransactionCoordinator::Description>> TransactionCoordinator::list() const {
  if (!active_) return std::unexpected(ErrorCode::kCoordinatorNotAvailable);
  if (coordinator_log_.loading()) return std::unexpected(ErrorCode::kCoordinatorLoadInProgress);
  std::vector<Description> out;
  for (const IdPtr& entry : ids_.all()) {
    entry->with([&](const Transaction& t) {
      if (t.state() != TxnState::kDead)
        out.push_back({t.id(), t.state(), t.producer(), t.timeout_ms(), t.started_ms(), {}});
    });
  }
  std::ranges::sort(out, {}, &Description::id);
  return out;
}

TransactionCoordinator::Metrics TransactionCoordinator::metrics() const {
  Metrics out;
  for (const IdPtr& entry : ids_.all()) {
    const TxnState state = entry->with([](const Transaction& t) { return t.state(); });
    if (state != TxnState::kDead) ++out.by_state[static_cast<size_t>(state)];
  }
  out.awaiting_leader = markers_.awaiting_leader();
  out.append_retries = append_retries_;
  load_times_.with([&](const LoadTimes& times) {
    out.load_max_ms = times.max_ms;
    if (times.count > 0) out.load_average_ms = times.total_ms / static_cast<double>(times.count);
  });
  return out;
}

// ---- timeouts and expiration ----

void TransactionCoordinator::abort_timed_out_transactions(Caller caller) {
  for (const IdPtr& entry : ids_.all()) {
    step(entry, caller, [&](Transaction& t, TxnEffects& out) {
      const std::string name = t.id();
      t.abort_if_timed_out(
          caller.now,
          [this, name](ErrorCode code) {
            if (code == ErrorCode::kNone) {
              log_.info("Aborted the ongoing transaction of {} because it exceeded its transaction timeout", name);
            } else {
              log_.warn("Failed to abort the timed-out transaction of {}: {}", name, kafka::error_name(code));
            }
          },
          out);
    });
  }
}

void TransactionCoordinator::expire(Caller caller) {
  const Now now = ages_.read(caller.now).now;
  std::map<CoordinatorEpochPtr, std::vector<IdPtr>> idle;
  for (const IdPtr& entry : ids_.all()) {
    if (entry->with([&](Transaction& t) { return t.expire(now, config_.expiry_ms); })) {
      idle[entry->coordinator_epoch].push_back(entry);
    }
  }
  for (auto& [coordinator_epoch, all] : idle) write_tombstones(coordinator_epoch, std::move(all), caller);
}

void TransactionCoordinator::write_tombstones(const CoordinatorEpochPtr& coordinator_epoch, std::vector<IdPtr> idle,
                                              Caller caller) {
  const auto name_of = [](const IdPtr& entry) { return entry->with([](const Transaction& t) { return t.id(); }); };
  std::vector<Slice> keys;
  keys.reserve(idle.size());
  for (const IdPtr& entry : idle) keys.push_back(kafka::encode_versioned(kafka::TransactionLogKey{name_of(entry)}, 0));

  size_t at = 0;
  for (auto& tombstones : coordinator_log_.tombstone_batches(coordinator_epoch->partition, keys, caller.now.wall_ms)) {
    std::vector<std::pair<std::string, IdPtr>> batch;
    for (; batch.size() < tombstones.count; ++at) batch.emplace_back(name_of(idle[at]), idle[at]);

    coordinator_log_.append(coordinator_epoch, std::move(tombstones.records), -1, ms(config_.request_timeout_ms),
                            caller, [this, batch = std::move(batch)](const AppendOutcome& outcome, Caller) {
                              const bool removed = outcome.code == ErrorCode::kNone;
                              for (const auto& [name, entry] : batch) {
                                entry->with([&](Transaction& t) { t.expired(removed); });
                                if (removed) ids_.erase(name, entry);
                              }
                              if (removed) log_.info("{} idle transactional ids have expired", batch.size());
                            });
  }
}

// ---- leadership ----

void TransactionCoordinator::on_leadership_change(const ReplicaManager::LeadershipChange& change) {
  for (const CoordinatorEpochPtr& ended : coordinator_log_.on_resignation(change))
    coordinator_log_.schedule_unload(*ended, [this, ended] { unload(ended); });
  for (const auto& elected : coordinator_log_.on_election(change))
    coordinator_log_.schedule_load(elected, [this, elected] { load(elected); });
}

void TransactionCoordinator::unload(const CoordinatorEpochPtr& ended) {
  const std::vector<IdPtr> gone = ids_.take(ended);
  for (const IdPtr& entry : gone) {
    TxnEffects out;
    entry->with([&](Transaction& t) { t.unload(out); });
    for (auto& call : out.calls) call();
  }
  log_.info("Resigned as the coordinator of {}-{}; {} transactional ids are unloaded", kafka::kTransactionsTopic,
            ended->partition, gone.size());
}

// Rebuilds the transactional ids of one partition of __transaction_state after this broker has become its leader. It
// runs as a job that may wait for the disk. The last record of an id has its whole state, and a tombstone deletes it.
void TransactionCoordinator::load(const CoordinatorLog::ElectedPartition& elected) {
  const CoordinatorEpochPtr& coordinator_epoch = elected.coordinator_epoch;
  const TimePoint started = executor_.clock();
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

  // If this fails, the load is retried later, unless this broker is no longer the coordinator.
  if (!coordinator_log_.load_records(elected, config_.load_buffer_bytes, skipped, replay)) return;
  if (skipped > 0) {
    log_.warn("{} records of {}-{} cannot be read by this broker; they were skipped", skipped,
              kafka::kTransactionsTopic, coordinator_epoch->partition);
  }

  // A prepared transaction has its commit or abort in the log, but may still lack markers. Resume only those that are
  // prepared now. Requests are served before the posted job runs, and a transaction that they end sends its own
  // markers. A second marker could end the producer's next transaction.
  std::vector<IdPtr> prepared;
  for (auto& [id, transaction] : found) {
    const TxnState state = transaction.state();
    transaction.charge_restored(id_memory_, partition_memory_);
    auto entry = std::make_shared<Ids::Entry>(coordinator_epoch, std::move(transaction));
    ids_.replace(id, entry);
    if (state == TxnState::kPrepareCommit || state == TxnState::kPrepareAbort) prepared.push_back(std::move(entry));
  }

  // If this broker has resigned since the replay, loaded() does nothing, and the unload job that follows this one
  // removes the entries.
  coordinator_log_.loaded(*coordinator_epoch);
  const double took_ms = std::chrono::duration<double, std::milli>(executor_.clock() - started).count();
  load_times_.with(
      [&](LoadTimes& times) { times = {times.count + 1, times.total_ms + took_ms, std::max(times.max_ms, took_ms)}; });
  if (!found.empty()) {
    log_.info("Elected as the coordinator of {}-{} at epoch {}: {} transactional ids", kafka::kTransactionsTopic,
              coordinator_epoch->partition, coordinator_epoch->epoch.load(), found.size());
  }

  // Resume on the executor, because this thread has no wall clock.
  executor_.post(lifetime_.guard([this, prepared = std::move(prepared)] {
    const Caller at{executor_.now(), &executor_};
    for (const IdPtr& entry : prepared) {
      step(entry, at, [&](Transaction& t, TxnEffects& out) { t.loaded(at.now, out); });
    }
  }));
}

}  // namespace kz::broker
