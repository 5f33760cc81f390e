// Tells the leaders of a transaction's partitions how it ended, until each has written it: into this broker's own
// partitions at once, to other brokers in one request at a time with all that has gathered meanwhile.
// Source: TransactionMarkerChannelManager.scala, TransactionMarkerRequestCompletionHandler.scala @ 3.4.0.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "core/base/executor.h"
#include "core/base/log.h"
#include "core/broker/coordinator/coordinator_log.h"
#include "core/broker/txn/transaction.h"
#include "core/kafka/message/write_txn_markers.h"

namespace kz::broker {

// send() from any thread; what other brokers are asked for, and repetitions, on the executor.
class MarkerSender {
 public:
  using Written = std::move_only_function<void(kafka::WriteTxnMarkersResponse)>;
  using Answer = std::move_only_function<void(Result<kafka::WriteTxnMarkersResponse>)>;
  struct Host {
    // Into partitions that this broker leads. Answered from any thread.
    std::function<void(kafka::WriteTxnMarkersRequest, Caller, Written)> write;
    // By another broker. Called and answered on the executor. Empty: there is no other.
    std::function<void(BrokerId, kafka::WriteTxnMarkersRequest, Answer)> ask;
  };
  // Both references outlive the object.
  MarkerSender(Host host, ReplicaManager& replicas, Executor& executor);

  // Partitions that have their marker, or are gone. Any thread; in the end all, unless the tenure is over before that.
  using Marked = std::function<void(const std::vector<TopicPartition>&, Caller)>;
  void send(TxnEnd end, TenurePtr tenure, Caller from, Marked marked);

 private:
  struct Job {
    TxnProducer producer;
    bool committed;
    TenurePtr tenure;
    Marked marked;
  };
  struct Part {
    std::shared_ptr<const Job> job;
    std::vector<TopicPartition> partitions;
    int tries = 0;
  };
  struct Queue {
    std::vector<Part> waiting;
    bool asking = false;
  };
  void route(Part part, Caller from);
  void ask_next(BrokerId broker);
  void answered(const std::vector<Part>& parts, const kafka::WriteTxnMarkersResponse& response, Caller at);
  void again(Part part);
  static kafka::WriteTxnMarkersRequest request_of(const std::vector<Part>& parts);

  const Host host_;
  ReplicaManager& replicas_;
  Executor& executor_;
  log::Logger log_;
  std::map<BrokerId, Queue> queues_;
  std::shared_ptr<int> alive_ = std::make_shared<int>(0);
};

}  // namespace kz::broker
