// The transaction coordinator of a broker: which transactional ids it is responsible for, their machines, their records
// in __transaction_state, and the end of what is open too long. Source: TransactionCoordinator.scala,
// TransactionStateManager.scala @ 3.4.0. Thread-safe: requests come from any reactor; loading and unloading from the
// thread that changes leaderships.
#pragma once
#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/base/age_clock.h"
#include "core/base/executor.h"
#include "core/base/log.h"
#include "core/broker/coordinator/coordinator_log.h"
#include "core/broker/coordinator/state_cache.h"
#include "core/broker/producer_ids.h"
#include "core/broker/txn/marker_sender.h"
#include "core/broker/txn/transaction.h"

namespace kz::broker {

struct TxnConfig {
  int32_t timeout_max_ms = 900'000;
  int32_t abort_interval_ms = 10'000;      // how often open transactions are looked at
  int32_t expiry_interval_ms = 3'600'000;  // how often idle ids are
  int32_t expiry_ms = 604'800'000;
  int32_t load_buffer_bytes = 5 * 1024 * 1024;
  int32_t partitions = 50;  // until the topic exists
  int32_t request_timeout_ms = 30'000;
};

class TransactionCoordinator {
 public:
  // A producer id that nobody has had.
  using NewId = std::function<void(ProducerIds::Done)>;
  // Timers run on `executor`. All references outlive the coordinator.
  TransactionCoordinator(TxnConfig config, ReplicaManager& replicas, NewId new_id, MarkerSender& markers,
                         Executor& executor);
  ~TransactionCoordinator();

  // Executor thread.
  void startup();
  void shutdown();
  // This broker leads, or no longer leads, partitions; those of other topics are ignored. What is still loading()
  // afterwards could not be read for now: the next change, which may be empty, tries it again.
  void on_leadership_change(const ReplicaManager::LeadershipChange& change);

  // ---- requests; see Transaction ----
  void init(const std::string& id, TxnInit input, Caller from, Transaction::InitDone done);
  void add(const std::string& id, TxnProducer producer, std::vector<TopicPartition> partitions, Caller from,
           Transaction::Done done);
  void end(const std::string& id, TxnProducer producer, bool commit, Caller from, Transaction::Done done);
  struct Description {
    std::string id;
    TxnState state = TxnState::kEmpty;
    TxnProducer producer;
    int32_t timeout_ms = 0;
    int64_t started_ms = -1;
    std::set<TopicPartition> partitions;
  };
  // kTransactionalIdNotFound.
  KafkaResult<Description> describe(const std::string& id) const;
  // All that this broker coordinates, without their partitions.
  KafkaResult<std::vector<Description>> list() const;

  bool loading() const { return topic_.loading(); }  // some partition of __transaction_state is still being read

  // The timers' work. Executor thread.
  void abort_late(Caller from);
  void expire(Caller from);

 private:
  using Ids = CoordinatorStateCache<Transaction>;
  using IdPtr = Ids::Ptr;

  KafkaResult<TenurePtr> responsible(const std::string& id) const;
  KafkaResult<IdPtr> find(const std::string& id) const;
  // Runs fn(Transaction&, TxnEffects&) under the guard, then what follows from it.
  template <class F>
  void step(const IdPtr& id, Caller from, F&& fn);
  void carry_out(const IdPtr& id, TxnEffects out, Caller from);
  void append(const IdPtr& id, const kafka::TransactionLogValue& value, Caller from);
  void append_later(const IdPtr& id);
  void init_with(const std::string& id, TxnInit input, Caller from, Transaction::InitDone done);
  void load(const CoordinatorLog::Gained& gained);
  void forget(const TenurePtr& tenure, std::vector<IdPtr> idle, Caller from);
  void repeat(TimerId& timer, int32_t interval_ms, void (TransactionCoordinator::*work)(Caller));

  const TxnConfig config_;
  const NewId new_id_;
  MarkerSender& markers_;
  Executor& executor_;
  log::Logger log_;
  std::atomic<bool> active_{false};
  CoordinatorLog topic_;
  Ids ids_;
  TimerId abort_timer_ = 0;
  TimerId expiry_timer_ = 0;
  AgeClock ages_;  // executor thread
  std::shared_ptr<int> alive_ = std::make_shared<int>(0);
};

}  // namespace kz::broker
