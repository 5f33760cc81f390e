// Sends a transaction's commit or abort markers to the leaders of its partitions, and retries until all are written.
// Markers for local partitions are written directly. Those for another broker are batched, with one WriteTxnMarkers
// request in flight per broker.
// Source: TransactionMarkerChannelManager.scala, TransactionMarkerRequestCompletionHandler.scala @ 3.4.0.
#pragma once
#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "core/base/executor.h"
#include "core/base/lifetime.h"
#include "core/base/log.h"
#include "core/broker/coordinator_runtime/coordinator_log.h"
#include "core/broker/txn/transaction.h"
#include "core/kafka/message/write_txn_markers.h"

namespace kz::broker {

// send() may be called from any thread. Remote requests and retries run on the executor.
class MarkerSender {
 public:
  using Written = std::move_only_function<void(kafka::WriteTxnMarkersResponse)>;
  using ResponseHandler = std::move_only_function<void(Result<kafka::WriteTxnMarkersResponse>)>;
  struct Host {
    // Writes markers to partitions that this broker leads. The callback may run on any thread.
    std::function<void(kafka::WriteTxnMarkersRequest, Caller, Written)> write;
    // Sends markers to another broker. The call and the callback run on the executor. Unset if there are no peers.
    std::function<void(BrokerId, kafka::WriteTxnMarkersRequest, ResponseHandler)> send_remote;
  };
  // Both references must outlive the object.
  MarkerSender(Host host, ReplicaManager& replicas, Executor& executor);

  // Reports partitions whose marker is written or that no longer exist. Called on any thread, possibly several times,
  // until all partitions are reported or the coordinator resigns.
  using Marked = std::function<void(const std::vector<TopicPartition>&, Caller)>;
  void send(TxnEnd end, CoordinatorEpochPtr coordinator_epoch, Caller caller, Marked marked);
  // The number of unsent parts of transactions whose partitions have no known leader. Callable from any thread.
  int64_t awaiting_leader() const { return awaiting_leader_; }

 private:
  struct Job {
    TxnProducer producer;
    bool committed;
    CoordinatorEpochPtr coordinator_epoch;
    Marked marked;
  };
  struct Part {
    std::shared_ptr<const Job> job;
    std::vector<TopicPartition> partitions;
    int tries = 0;
  };
  struct Queue {
    std::vector<Part> waiting;
    bool in_flight = false;
  };
  enum class RetryReason : uint8_t {
    kNoLeader,    // the markers count in awaiting_leader() until the retry
    kNotWritten,  // the markers were sent to a leader, which has not confirmed them
  };
  void route(Part part, Caller caller);
  void send_next(BrokerId broker);
  void handle_response(const std::vector<Part>& parts, const kafka::WriteTxnMarkersResponse& response, Caller at);
  void retry(Part part, RetryReason reason);
  static kafka::WriteTxnMarkersRequest request_of(const std::vector<Part>& parts);

  const Host host_;
  ReplicaManager& replicas_;
  Executor& executor_;
  log::Logger log_;
  std::map<BrokerId, Queue> queues_;
  std::atomic<int64_t> awaiting_leader_{0};
  Lifetime lifetime_;
};

}  // namespace kz::broker
