#include "core/client/producer/transactions.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/base/backoff.h"
#include "core/client/find_coordinator.h"
#include "core/kafka/message/add_partitions_to_txn.h"
#include "core/kafka/message/end_txn.h"
#include "core/kafka/message/init_producer_id.h"
#include "core/kafka/releases.h"

namespace kz::client {

using kafka::ErrorCode;

namespace {

bool needs_coordinator_lookup(ErrorCode code) {
  return code == ErrorCode::kNotCoordinator || code == ErrorCode::kCoordinatorNotAvailable ||
         code == ErrorCode::kNetworkException;
}
// CONCURRENT_TRANSACTIONS means that the previous transaction is still being completed.
bool is_retriable_txn_error(ErrorCode code) {
  return needs_coordinator_lookup(code) || code == ErrorCode::kConcurrentTransactions || kafka::error_retriable(code);
}

}  // namespace

Transactions::Transactions(KafkaClient& client, Config config)
    : client_(client),
      config_(std::move(config)),
      log_("org.apache.kafka.clients.producer.internals.TransactionManager", client.config().log_prefix) {}

void Transactions::later(std::function<void()> fn) {
  // The first metadata and the end of the previous transaction take little time, so the pauses start short.
  constexpr int32_t kConcurrentTransactionsBackoffMs = 20;
  const int32_t limit_ms =
      last_error_ == ErrorCode::kConcurrentTransactions ? kConcurrentTransactionsBackoffMs : INT32_MAX;
  pause_ = ExponentialBackoff{ms(1), ms(std::min(config_.retry_backoff_ms, limit_ms))}.next(pause_);
  client_.executor().after(pause_, lifetime_.guard(std::move(fn)));
}

void Transactions::with_coordinator(std::function<void(BrokerId)> fn) {
  if (coordinator_ >= 0) return fn(coordinator_of(coordinator_));
  const BrokerId node = client_.has_metadata() ? client_.pick_node() : kNoNode;
  if (node == kNoNode) {
    client_.request_metadata();
    return later([this, fn = std::move(fn)] { with_coordinator(fn); });
  }
  find_coordinator(client_, node, kafka::CoordinatorType::kTransaction, config_.id, {},
                   lifetime_.guard([this, fn = std::move(fn)](Result<Coordinator> found) mutable {
                     const bool known =
                         found && found->error == ErrorCode::kNone && client_.cluster().nodes.contains(found->node.id);
                     if (found) last_error_ = found->error;
                     if (known) coordinator_ = found->node.id;
                     if (found && found->error != ErrorCode::kNone && !is_retriable_txn_error(found->error)) {
                       log_.error("Could not find a coordinator with type TRANSACTION with key {}: {}", config_.id,
                                  kafka::error_message(found->error));
                       return fn(kNoNode);
                     }
                     if (!known) client_.request_metadata();
                     known ? with_coordinator(std::move(fn))
                           : later([this, fn = std::move(fn)] { with_coordinator(fn); });
                   }));
}

template <class Req, class Resp>
void Transactions::send_to_coordinator(Req request, std::function<ErrorCode(const Resp&)> error_of,
                                       std::function<void(ErrorCode, const Resp*)> done) {
  with_coordinator([this, request = std::move(request), error_of, done](BrokerId node) {
    if (node == kNoNode) return done(last_error_, nullptr);
    SendOptions options;
    options.max_version = kafka::kMaxVersion34<Req>;  // later versions of AddPartitionsToTxn are for brokers
    client_.send<Req, Resp>(
        node, request, options, lifetime_.guard([this, request, error_of, done](Result<Resp> response, int16_t) {
          const ErrorCode error = response ? error_of(*response) : ErrorCode::kNetworkException;
          last_error_ = error;
          if (needs_coordinator_lookup(error)) coordinator_ = -1;
          if (error == ErrorCode::kNone) pause_ = {};
          if (!is_retriable_txn_error(error)) return done(error, response ? &*response : nullptr);
          later([this, request, error_of, done] { send_to_coordinator<Req, Resp>(request, error_of, done); });
        }));
  });
}

void Transactions::init(OnInitialized done) {
  kafka::InitProducerIdRequest request;
  request.transactional_id = config_.id;
  request.transaction_timeout_ms = config_.timeout_ms;
  request.producer_id = producer_id_;
  request.producer_epoch = epoch_;
  using Response = kafka::InitProducerIdResponse;
  send_to_coordinator<kafka::InitProducerIdRequest, Response>(
      std::move(request), [](const Response& r) { return r.error_code; },
      [this, done = std::move(done)](ErrorCode error, const Response* r) {
        if (error == ErrorCode::kNone) {
          producer_id_ = r->producer_id;
          epoch_ = r->producer_epoch;
        }
        done(error, producer_id_, epoch_);
      });
}

bool Transactions::includes(const TopicPartition& tp) {
  if (included_.contains(tp)) return true;
  if (!adding_.contains(tp) && to_add_.insert(tp).second) {
    // Post, so that partitions added during the same event share one request.
    client_.executor().post(lifetime_.guard([this] { add_partitions(); }));
  }
  return false;
}

void Transactions::add_partitions() {
  if (to_add_.empty() || !adding_.empty()) return;
  adding_ = std::exchange(to_add_, {});

  kafka::AddPartitionsToTxnRequest request;
  request.transactional_id = config_.id;
  request.producer_id = producer_id_;
  request.producer_epoch = epoch_;
  std::map<std::string, std::vector<int32_t>> topics;
  for (const TopicPartition& tp : adding_) topics[tp.topic].push_back(tp.partition);
  for (auto& [name, partitions] : topics) request.topics.push_back({name, std::move(partitions)});

  using Response = kafka::AddPartitionsToTxnResponse;
  const auto first_error = [](const Response& r) {
    for (const auto& topic : r.results) {
      for (const auto& p : topic.results) {
        // OPERATION_NOT_ATTEMPTED only means that another partition has the real error.
        if (p.error_code != ErrorCode::kNone && p.error_code != ErrorCode::kOperationNotAttempted) return p.error_code;
      }
    }
    return ErrorCode::kNone;
  };

  send_to_coordinator<kafka::AddPartitionsToTxnRequest, Response>(
      std::move(request), first_error, [this, during = ended_](ErrorCode error, const Response*) {
        // a stale response from an earlier transaction
        if (during != ended_) return;
        if (error == ErrorCode::kNone) included_.merge(adding_);
        adding_.clear();
        add_partitions();
        if (changed_) changed_(error);
      });
}

void Transactions::end(bool commit, std::function<void(ErrorCode)> done) {
  const bool begun = !included_.empty();
  // If a record failed while AddPartitionsToTxn was in flight, the coordinator may have started the transaction.
  const bool maybe_begun = !adding_.empty();
  included_.clear();
  to_add_.clear();
  adding_.clear();
  ++ended_;
  if (!begun && !maybe_begun) return done(ErrorCode::kNone);
  const auto pending = std::make_shared<std::function<void(ErrorCode)>>(std::move(done));
  const auto finish = [pending](ErrorCode error) {
    if (*pending) std::exchange(*pending, nullptr)(error);
  };
  const TimerId timer = client_.executor().after(ms(config_.max_block_ms),
                                                 lifetime_.guard([finish] { finish(ErrorCode::kRequestTimedOut); }));
  using Response = kafka::EndTxnResponse;
  send_to_coordinator<kafka::EndTxnRequest, Response>(
      {config_.id, producer_id_, epoch_, commit}, [](const Response& r) { return r.error_code; },
      [this, finish, timer, begun](ErrorCode error, const Response*) {
        client_.executor().cancel(timer);
        finish(!begun && error == ErrorCode::kInvalidTxnState ? ErrorCode::kNone : error);
      });
}

}  // namespace kz::client
