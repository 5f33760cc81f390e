// Transaction verification (KIP-890 part 1). A batch that arrives after its transaction's marker would open a
// transaction that no coordinator ends, and block read_committed consumers permanently. Therefore, before a leader
// appends a transaction's first batch, it checks with the coordinator that the partition is in an ongoing transaction.
// A TxnGuard covers the time from the start of that check to the append.
//
// The local coordinator is called directly. Each other one has at most one AddPartitionsToTxn request in flight, and
// the verifications that arrive meanwhile share the next request.
// Source: AddPartitionsToTxnManager.scala, ReplicaManager.maybeStartTransactionVerificationForPartitions @ 3.9.1.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/guarded.h"
#include "core/base/lifetime.h"
#include "core/base/log.h"
#include "core/broker/broker.h"
#include "core/broker/memory_budget.h"
#include "core/broker/metrics/request_times.h"
#include "core/broker/txn/coordinator.h"
#include "core/kafka/message/add_partitions_to_txn.h"

namespace kz::broker {

// Replaces TRANSACTION_ABORTABLE with INVALID_TXN_STATE for request versions that predate it.
inline kafka::ErrorCode abortable_error_for_client(kafka::ErrorCode code, bool supports_abortable) {
  using enum kafka::ErrorCode;
  return code == kTransactionAbortable && !supports_abortable ? kInvalidTxnState : code;
}

// Owned by the ClusterMember. Thread-safe.
class TransactionVerifier {
 public:
  // The longest wait for a coordinator's response. The later requests of the producer's connection wait too.
  static constexpr int32_t kTimeoutMaxMs = 5000;

  using ResponseHandler = std::move_only_function<void(Result<kafka::AddPartitionsToTxnResponse>)>;
  // Sends version 4 or later to another broker, or fails with kUnsupportedVersion if the broker lacks it. The call and
  // the callback run on any thread. The callback may be dropped at shutdown, and never runs during the destructor.
  using Send = std::function<void(BrokerId, kafka::AddPartitionsToTxnRequest, ResponseHandler)>;
  // Both references outlive the verifier. `send_remote` is empty if there are no other brokers.
  TransactionVerifier(Broker& broker, const TransactionCoordinator& coordinator, Send send_remote);

  // transaction.partition.verification.enable.
  bool enabled() const;

  struct Request {
    std::string transactional_id;
    TxnProducer producer;
    std::vector<TopicPartition> partitions;
    size_t bytes = 0;  // the memory that the caller holds while it waits
  };
  struct Verdict {
    // Besides the errors of a replica and of a coordinator: kNetworkException if no result could be obtained now, and
    // kInvalidProducerEpoch in place of kProducerFenced.
    kafka::ErrorCode code = kafka::ErrorCode::kNone;
    TxnGuard guard;  // for the append, if `code` is kNone
  };
  using Done = std::move_only_function<void(std::vector<Verdict>)>;
  // Verifies a write to partitions that this broker leads. `done` receives a verdict for each. Returns true if `done`
  // will run later on the caller's executor, and false if it has already run.
  bool verify(Request request, Caller caller, Done done);

  // Returns the local coordinator's result for each partition.
  std::vector<kafka::ErrorCode> verify_locally(const std::string& id, TxnProducer producer,
                                               const std::vector<TopicPartition>& partitions, TimePoint now) const;

  // Collected only if the metrics endpoint is enabled.
  struct Metrics {
    int64_t verifications = 0;  // requests that needed a coordinator
    int64_t failures = 0;       // their partitions that failed
    LatencyHistogram times;     // of the last one to two minutes
  };
  Metrics metrics(TimePoint now);

 private:
  struct Job {
    std::vector<Verdict> verdicts;
    // The partitions without an open transaction, and their positions in `verdicts`.
    std::vector<TopicPartition> unverified;
    std::vector<size_t> positions;
    Caller caller;
    Done done;
    MemoryBudget::Reservation memory;
  };
  // A request has one entry per transactional id, because Apache's coordinator looks entries up by that id.
  struct Entry {
    TxnProducer producer;
    std::vector<Job> jobs;
  };
  using Batch = std::map<std::string, Entry>;
  struct Peer {
    Batch in_flight, waiting;
    kafka::ErrorCode problem = kafka::ErrorCode::kNone;  // of the last response; logged when it changes
  };
  struct Counters {
    void rotate(TimePoint now);
    Metrics current;  // `times` holds the current minute
    LatencyHistogram previous_times;
    TimePoint minute_start;
  };

  KafkaResult<BrokerId> find_coordinator(const std::string& id, int32_t coordinator_epoch_min) const;
  // Takes the job and returns true, unless it cannot wait now.
  bool enqueue(BrokerId coordinator, const Request& request, Job& job);
  // Moves the waiting jobs into a request, unless there are none or a request is in flight.
  static std::optional<kafka::AddPartitionsToTxnRequest> next_request(Peer& peer);
  void send(BrokerId coordinator, kafka::AddPartitionsToTxnRequest request);
  void handle_response(BrokerId coordinator, const Result<kafka::AddPartitionsToTxnResponse>& response);
  void log_problem(BrokerId coordinator, kafka::ErrorCode problem) const;
  // Sets the verdict of job.unverified[i] from code_of(i), and updates the metrics.
  template <class F>
  void resolve(Job& job, F code_of);

  Broker& broker_;
  const TransactionCoordinator& coordinator_;
  const Send send_;
  log::Logger log_;
  MemoryBudget waiting_memory_;  // a waiting request can outlive its connection
  Guarded<std::map<BrokerId, Peer>> peers_;
  Guarded<Counters> counters_;
  Lifetime lifetime_;
};

}  // namespace kz::broker
