#include "core/broker/txn/verifier.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/base/planted_bugs.h"
#include "core/kafka/internal_topics.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

// Maps a coordinator's error to the code of a Verdict.
ErrorCode verdict_code(ErrorCode code) {
  switch (code) {
    case ErrorCode::kProducerFenced:
      return ErrorCode::kInvalidProducerEpoch;
    case ErrorCode::kClusterAuthorizationFailed:  // concerns this broker, not the client
      return ErrorCode::kInvalidTxnState;
    case ErrorCode::kOperationNotAttempted:  // the coordinator does not know another partition yet
      return ErrorCode::kNetworkException;
    default:
      return code;
  }
}

// Returns the error that applies to all transactions of a request, if any.
ErrorCode verification_request_error(const Result<kafka::AddPartitionsToTxnResponse>& response) {
  if (response) return response->error_code;
  const bool unsupported = response.error().code == Errc::kUnsupportedVersion;
  return unsupported ? ErrorCode::kUnsupportedVersion : ErrorCode::kNetworkException;
}

}  // namespace

TransactionVerifier::TransactionVerifier(Broker& broker, const TransactionCoordinator& coordinator, Send send_remote)
    : broker_(broker),
      coordinator_(coordinator),
      send_(std::move(send_remote)),
      log_("kafka.server.AddPartitionsToTxnManager", fmt::format("AddPartitionsToTxnManager broker={}", broker.id())),
      waiting_memory_(broker.resources().requests(TrafficClass::kClient).limit()) {}

bool TransactionVerifier::enabled() const {
  if (planted_bugs.skip_verification) return false;
  return broker_.configs().current()->transaction_partition_verification_enable;
}

template <class F>
void TransactionVerifier::resolve(Job& job, F code_of) {
  int64_t failures = 0;
  for (size_t i = 0; i < job.positions.size(); ++i) {
    const ErrorCode code = verdict_code(code_of(i));
    job.verdicts[job.positions[i]].code = code;
    if (code != ErrorCode::kNone) ++failures;
  }
  if (job.positions.empty() || broker_.request_times() == nullptr) return;
  const TimePoint now = job.caller.executor->clock();
  counters_.with([&](Counters& counters) {
    counters.rotate(now);
    ++counters.current.verifications;
    counters.current.failures += failures;
    ++counters.current.times[LatencyHistogram::bucket_of(now - job.caller.now.mono)];
  });
}

bool TransactionVerifier::verify(Request request, Caller caller, Done done) {
  Job job{std::vector<Verdict>(request.partitions.size()), {}, {}, caller, std::move(done), {}};

  // Only a partition in which the producer has no open transaction yet needs the coordinator.
  int32_t coordinator_epoch_min = -1;
  for (size_t i = 0; i < request.partitions.size(); ++i) {
    TopicPartition& tp = request.partitions[i];
    Verdict& verdict = job.verdicts[i];
    const auto partition = broker_.replicas().find_or_error(tp.topic, tp.partition);
    // With -1, no particular leader epoch is required.
    verdict.code = partition ? (*partition)->check_leader(-1) : partition.error();
    if (verdict.code != ErrorCode::kNone) continue;
    const ProducerTxnState state = (*partition)->log().txn_state(request.producer.id, request.producer.epoch);
    verdict.guard = state.guard;
    if (state.open) continue;  // its first batch was verified
    // This is the epoch of the coordinator that wrote the producer's latest marker. An earlier one must not be asked.
    coordinator_epoch_min = std::max(coordinator_epoch_min, state.coordinator_epoch);
    job.unverified.push_back(std::move(tp));
    job.positions.push_back(i);
  }

  // The local coordinator responds at once. For a remote one, the job waits for handle_response().
  if (!job.unverified.empty()) {
    const auto coordinator = find_coordinator(request.transactional_id, coordinator_epoch_min);
    if (!coordinator) {
      resolve(job, [&](size_t) { return coordinator.error(); });
    } else if (*coordinator == broker_.id()) {
      const auto codes =
          verify_locally(request.transactional_id, request.producer, job.unverified, job.caller.executor->clock());
      resolve(job, [&](size_t i) { return codes[i]; });
    } else if (enqueue(*coordinator, request, job)) {
      return true;
    } else {
      resolve(job, [](size_t) { return ErrorCode::kNetworkException; });
    }
  }

  job.done(std::move(job.verdicts));
  return false;
}

std::vector<ErrorCode> TransactionVerifier::verify_locally(const std::string& id, TxnProducer producer,
                                                           const std::vector<TopicPartition>& partitions,
                                                           TimePoint now) const {
  std::vector<ErrorCode> codes = coordinator_.verify(id, producer, partitions);
  // A deposed coordinator lacks its successor's changes. Its rejection would make a correct producer fail.
  if (broker_.leadership_may_be_stale(now)) {
    std::ranges::replace_if(codes, [](ErrorCode code) { return code != ErrorCode::kNone; }, ErrorCode::kNotCoordinator);
  }
  return codes;
}

KafkaResult<BrokerId> TransactionVerifier::find_coordinator(const std::string& id,
                                                            int32_t coordinator_epoch_min) const {
  const MetadataImagePtr image = broker_.image();
  const PartitionInfo* info = image->coordinator_partition(kafka::kTransactionsTopic, id);
  // If the log has a marker from a later epoch, the metadata is stale. The coordinator that it names may still consider
  // the transaction ongoing.
  if (info == nullptr || !image->alive(info->leader) || info->leader_epoch < coordinator_epoch_min) {
    return std::unexpected(ErrorCode::kCoordinatorNotAvailable);
  }
  return info->leader;
}

// ---- remote coordinators ----

bool TransactionVerifier::enqueue(BrokerId coordinator, const Request& request, Job& job) {
  constexpr size_t kJobOverheadBytes = 1024;
  job.memory = waiting_memory_.reserve(request.bytes + kJobOverheadBytes);
  if (!job.memory || !send_) return false;

  std::optional<kafka::AddPartitionsToTxnRequest> next;
  const bool queued = peers_.with([&](auto& peers) {
    Peer& peer = peers[coordinator];
    Entry& entry = peer.waiting[request.transactional_id];
    if (!entry.jobs.empty() && entry.producer != request.producer) return false;
    entry.producer = request.producer;
    entry.jobs.push_back(std::move(job));
    next = next_request(peer);
    return true;
  });
  if (next) send(coordinator, std::move(*next));
  return queued;
}

std::optional<kafka::AddPartitionsToTxnRequest> TransactionVerifier::next_request(Peer& peer) {
  if (!peer.in_flight.empty() || peer.waiting.empty()) return std::nullopt;
  peer.in_flight.swap(peer.waiting);
  kafka::AddPartitionsToTxnRequest request;
  for (const auto& [id, entry] : peer.in_flight) {
    std::set<TopicPartition> partitions;
    for (const Job& job : entry.jobs) partitions.insert(job.unverified.begin(), job.unverified.end());
    request.transactions.push_back({id, entry.producer.id, entry.producer.epoch, true, {}});
    auto& topics = request.transactions.back().topics;
    for (const TopicPartition& tp : partitions) {  // ordered by topic
      if (topics.empty() || topics.back().name != tp.topic) topics.emplace_back().name = tp.topic;
      topics.back().partitions.push_back(tp.partition);
    }
  }
  return request;
}

void TransactionVerifier::send(BrokerId coordinator, kafka::AddPartitionsToTxnRequest request) {
  send_(coordinator, std::move(request),
        lifetime_.guard([this, coordinator](const Result<kafka::AddPartitionsToTxnResponse>& response) {
          handle_response(coordinator, response);
        }));
}

void TransactionVerifier::handle_response(BrokerId coordinator,
                                          const Result<kafka::AddPartitionsToTxnResponse>& response) {
  const ErrorCode problem = verification_request_error(response);
  Batch sent, abandoned;
  std::optional<kafka::AddPartitionsToTxnRequest> next;
  const ErrorCode previous_problem = peers_.with([&](auto& peers) {
    Peer& peer = peers[coordinator];
    sent.swap(peer.in_flight);
    // After a network failure, the waiting jobs fail too, instead of waiting for a second timeout. The producers'
    // retries look up the coordinator again.
    if (problem == ErrorCode::kNetworkException) abandoned.swap(peer.waiting);
    next = next_request(peer);
    return std::exchange(peer.problem, problem);
  });
  if (next) send(coordinator, std::move(*next));
  if (problem != previous_problem) log_problem(coordinator, problem);

  std::map<std::string_view, std::map<TopicPartition, ErrorCode>> results;
  // `fallback` is the code of a partition without a result. If the coordinator predates verification, the write is
  // accepted unverified.
  ErrorCode fallback = !response && problem == ErrorCode::kUnsupportedVersion ? ErrorCode::kNone : problem;
  if (problem == ErrorCode::kNone) {
    fallback = ErrorCode::kNetworkException;
    for (const auto& transaction : response->results_by_transaction) {
      auto& codes = results[transaction.transactional_id];
      for (const auto& topic : transaction.topic_results) {
        for (const auto& p : topic.results) codes[{topic.name, p.partition_index}] = p.error_code;
      }
    }
  }

  // Complete each job on the executor of its caller.
  for (Batch* batch : {&sent, &abandoned}) {
    for (auto& [id, entry] : *batch) {
      const auto& codes = results[id];
      for (Job& job : entry.jobs) {
        resolve(job, [&](size_t i) {
          const auto found = codes.find(job.unverified[i]);
          return found == codes.end() ? fallback : found->second;
        });
        Executor& executor = *job.caller.executor;
        executor.post([finished = std::move(job)]() mutable { finished.done(std::move(finished.verdicts)); });
      }
    }
  }
}

void TransactionVerifier::log_problem(BrokerId coordinator, ErrorCode problem) const {
  switch (problem) {
    case ErrorCode::kNone:
      return log_.info("Transaction verification with broker {} works again", coordinator);
    case ErrorCode::kUnsupportedVersion:
      return log_.warn(
          "Broker {} does not support transaction verification, which requires kz or Apache Kafka 3.6 or later. The "
          "batches of the transactions that it coordinates are appended unverified",
          coordinator);
    case ErrorCode::kClusterAuthorizationFailed:
      return log_.error(
          "Transaction verification with broker {} failed: {}. Transactional writes are rejected until this broker's "
          "principal has the ClusterAction permission",
          coordinator, kafka::error_name(problem));
    default:
      return log_.warn("Transaction verification with broker {} failed: {}", coordinator, kafka::error_name(problem));
  }
}

// ---- metrics ----

void TransactionVerifier::Counters::rotate(TimePoint now) {
  constexpr Duration kMinute = ms(60'000);
  const Duration age = now - minute_start;
  if (age < kMinute) return;
  previous_times = age < 2 * kMinute ? current.times : LatencyHistogram{};
  current.times = {};
  minute_start = now;
}

TransactionVerifier::Metrics TransactionVerifier::metrics(TimePoint now) {
  return counters_.with([&](Counters& counters) {
    counters.rotate(now);
    Metrics out = counters.current;
    out.times += counters.previous_times;
    return out;
  });
}

}  // namespace kz::broker
