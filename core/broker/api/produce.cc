// Handles Produce, which appends one batch to each partition. A one-record request should take 8.5 us, including
// decoding and encoding. The batch is never copied.
// Source: KafkaApis.handleProduceRequest, ReplicaManager.appendRecords @ 3.4.0; ReplicaManager.handleProduceAppend
// @ 3.9.1.
#include "core/kafka/message/produce.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/backoff.h"
#include "core/broker/api/handlers.h"
#include "core/broker/api/leader_hints.h"
#include "core/broker/api/reject_produce.h"
#include "core/broker/replica/append_operation.h"
#include "core/broker/txn/verifier.h"
#include "core/kafka/record/batch.h"

namespace kz::broker {

using kafka::ErrorCode;
using kafka::ProduceRequest;
using kafka::ProduceResponse;
using AppendStart = ReplicaManager::AppendStart;

namespace {

// AdminUtils.AdminClientId: the only client id that may write to internal topics.
constexpr std::string_view kAdminClientId = "__admin_client";
// How often a batch checks whether the queue of its log directory has room.
constexpr ExponentialBackoff kQueuePoll{.initial = ms(1), .max = ms(20)};

struct Pending {
  Broker& broker;
  RequestContext context;
  ProduceResponse response;  // topics and partitions are filled in; results are not
  bool no_acks = false;
  bool has_sequences = false;
  bool on_workers = false;  // the batches are large after decompression

  // Whether the connection's next request waits until the batches are written. See seal_appends().
  bool delays_next_request() const { return has_sequences || on_workers; }
};

void fill(ProduceResponse::PartitionProduceResponse& to, AppendOutcome& from) {
  to.error_code = from.code;
  to.base_offset = from.base_offset;
  to.log_append_time_ms = from.log_append_time_ms;
  to.log_start_offset = from.log_start_offset;
  if (from.code == ErrorCode::kNone) return;
  // Clients have their own message for each error code, so a message is sent only with record errors.
  if (!from.record_errors.empty()) to.error_message = std::move(from.message);
  to.record_errors.reserve(from.record_errors.size());
  for (RecordError& error : from.record_errors) {
    to.record_errors.push_back({error.batch_index, std::move(error.message)});
  }
}

void respond(Pending& pending, std::vector<AppendOutcome> outcomes) {
  bool failed = false;
  size_t i = 0;
  for (auto& topic : pending.response.responses) {
    for (auto& partition : topic.partition_responses) {
      failed = failed || outcomes[i].code != ErrorCode::kNone;
      fill(partition, outcomes[i++]);
      if (partition.error_code == ErrorCode::kNotLeaderOrFollower &&
          pending.context.version() >= kFirstProduceWithLeaderHints) {
        partition.current_leader =
            add_leader_hint(pending.broker, pending.context, topic.name, partition.index, pending.response);
      }
    }
  }

  pending.context.record_quota_usage(QuotaKind::kProduce, static_cast<double>(pending.context.request_bytes()));
  if (!pending.no_acks) {
    pending.context.respond(pending.response);
  } else if (failed) {
    // With acks=0, closing the connection is the only way to signal an error.
    pending.context.count_errors(pending.response);
    pending.context.close();
  } else {
    pending.context.no_response();
  }
}

// Sends the response when all appends have completed. May be called from any thread.
void finish(const std::shared_ptr<Pending>& pending, std::vector<AppendOutcome> outcomes) {
  const auto tracked = [](const AppendOutcome& outcome) { return RejectedBatches::is_tracked(outcome.code); };
  if (!pending->has_sequences || std::ranges::none_of(outcomes, tracked)) {
    respond(*pending, std::move(outcomes));
    return;
  }

  // RejectedBatches belongs to the connection, so its errors are resolved on the reactor.
  pending->context.reactor().post([pending, outcomes = std::move(outcomes)]() mutable {
    RejectedBatches& rejections = pending->context.session().rejected_batches();
    size_t i = 0;
    for (const auto& topic : pending->response.responses) {
      for (const auto& partition : topic.partition_responses) {
        ErrorCode& code = outcomes[i++].code;
        // A deposed leader lacks the batches that its successor accepted, so the gap in the sequence may be in this
        // broker's log, not the producer's fault. Reporting it would make the producer fail, or bump its epoch and
        // write duplicates.
        if (code == ErrorCode::kOutOfOrderSequenceNumber &&
            pending->broker.leadership_may_be_stale(pending->context.reactor().clock())) {
          code = ErrorCode::kNotLeaderOrFollower;
        }
        code = rejections.resolve_error({topic.name, partition.index}, code);
      }
    }
    respond(*pending, std::move(outcomes));
  });
}

// Returns an error if the batch may have overtaken its producer's first batch on a new leader; see FirstBatches.
ErrorCode check_first_batch(Broker& broker, const AppendEntry& entry, RejectedBatches& rejections, TimePoint now) {
  if (entry.records.size() < kafka::kBatchHeaderSize) return ErrorCode::kNone;
  const kafka::BatchView batch(entry.records.bytes());
  if (batch.magic() != 2 || !batch.has_producer_id()) return ErrorCode::kNone;
  const bool after_rejection =
      rejections.any() && rejections.note_batch({std::string(entry.topic), entry.partition}, batch.base_sequence());
  const auto partition = broker.replicas().find(entry.topic, entry.partition);
  if (!partition) return ErrorCode::kNone;
  const FirstBatches::Sequence sequence{batch.producer_epoch(), batch.base_sequence()};
  if (!partition->may_have_overtaken(batch.producer_id(), sequence, after_rejection, now)) return ErrorCode::kNone;
  // After a rejection, the batch is reported as a sequence gap. finish() passes that to RejectedBatches, which replaces
  // it with the error of the batch that was rejected before.
  return after_rejection ? ErrorCode::kOutOfOrderSequenceNumber : ErrorCode::kNotLeaderOrFollower;
}

template <class F>
bool any_batch(const ProduceRequest& request, F predicate) {
  for (const auto& topic : request.topic_data) {
    for (const auto& partition : topic.partition_data) {
      if (!partition.records || partition.records->size() < kafka::kBatchHeaderSize) continue;
      const kafka::BatchView batch(partition.records->bytes());
      if (batch.magic() == 2 && predicate(batch)) return true;
    }
  }
  return false;
}
bool idempotent(const kafka::BatchView& batch) { return batch.has_producer_id(); }

// Call it on the reactor after every append of the request has been started.
void seal_appends(Pending& pending, const std::shared_ptr<AppendOperation>& operation) {
  // The connection's next batches need not wait for this response, because the log keeps appends in order. With
  // sequence numbers they wait until these batches are written: a batch that follows a rejected one must be rejected
  // too. They also wait for decompressed batches, which would otherwise fill the log directory's queue.
  if (!pending.delays_next_request()) pending.context.allow_pipelining();
  BrokerSession& session = pending.context.session();
  operation->seal();
  if (operation->options().acks == -1) session.add_pending(operation);
}

// Whether to stop working on a request because its connection is closed. A producer with acks=0 may close it without
// waiting, so its request continues until `deadline`.
bool abandoned(Pending& pending, TimePoint deadline) {
  if (!pending.context.session().closed()) return false;
  if (!pending.no_acks) return true;
  if (pending.context.reactor().clock() < deadline) return false;
  log::Logger("kafka.server.KafkaApis")
      .warn(
          "Dropped batches of a Produce request with acks=0 from {}: the connection is closed, and the worker threads "
          "are overloaded",
          pending.context.describe_client());
  return true;
}

// A request whose appends from entries[next] onward have not been started. The connection's next request waits, which
// keeps its batches in order. One thread at a time uses it.
struct Appends {
  std::shared_ptr<Pending> pending;
  std::shared_ptr<AppendOperation> operation;
  std::vector<AppendEntry> entries;
  CodecBudget budget;
  size_t next = 0;
  int64_t polls = 0;  // how often entries[next] has found the queue full

  AppendStart start_next(Now now) {
    return pending->broker.replicas().start_append(*operation, next, entries[next], now, budget);
  }
  // Returns false after the last entry.
  bool advance() {
    entries[next].records = {};
    polls = 0;
    return ++next < entries.size();
  }
};

// The part of a request that the worker threads validate.
struct WorkerAppends : Appends {
  MemoryBudget::Reservation memory;
  TimePoint deadline;
  size_t rejected = 0;
};

// Starts the remaining appends of a request whose batches take too long to decompress and validate on the reactor.
// offload() calls the function on a worker thread until it returns false, and each call starts one append.
void run_worker_appends(std::shared_ptr<WorkerAppends> job) {
  job->pending->broker.resources().offload([job] {
    Pending& pending = *job->pending;
    if (abandoned(pending, job->deadline)) return false;
    Executor& reactor = pending.context.reactor();
    // reactor.now() may not be called on a worker, so the wall-clock time is that of the request's arrival.
    const AppendStart start = job->start_next({reactor.clock(), pending.context.now().wall_ms});

    // The log directory's queue is full. Free the worker, and try the same entry again after a delay. Once the queue
    // has been full for seconds, start_next() rejects the entry with KAFKA_STORAGE_ERROR instead.
    if (start == AppendStart::kQueueFull) {
      reactor.post(
          [job, &reactor] { reactor.after(kQueuePoll.delay(job->polls++), [job] { run_worker_appends(job); }); });
      return false;
    }

    // Even a worker's budget does not cover this batch. It is rejected, and nothing is left for later batches.
    if (start == AppendStart::kOverBudget) {
      job->operation->reject(job->next, ErrorCode::kMessageTooLarge);
      job->budget.bytes = 0;
      ++job->rejected;
    }

    if (job->advance()) return true;
    reactor.post([job] {
      if (job->rejected > 0) {
        log::Logger("kafka.server.KafkaApis")
            .warn(
                "Rejected {} batches from {}: the Produce request is too large after decompression. Send smaller "
                "requests",
                job->rejected, job->pending->context.describe_client());
      }
      seal_appends(*job->pending, job->operation);
    });
    return false;
  });
}

// Call it on the reactor.
void append_on_workers(Appends job) {
  constexpr Duration kRetryAfter = ms(20), kUnattendedMax = ms(10'000);
  RequestContext& context = job.pending->context;
  RequestResources& resources = job.pending->broker.resources();

  // A job outlives its connection, so even a small one needs a memory reservation. If none is available, the request
  // waits and stays charged to its connection. It cannot be rejected: earlier batches may be appended already, and the
  // producer's retry would duplicate them.
  auto memory = resources.requests(context.session().traffic_class()).reserve(context.request_bytes());
  if (!memory) {
    context.reactor().after(kRetryAfter, [job = std::move(job)]() mutable {
      if (!abandoned(*job.pending, TimePoint{})) append_on_workers(std::move(job));
    });
    return;
  }

  context.park(context.reserved_bytes() + context.request_bytes());
  job.pending->on_workers = true;
  job.budget = resources.worker_budget(context.request_bytes());
  const TimePoint deadline = context.reactor().clock() + kUnattendedMax;
  run_worker_appends(std::make_shared<WorkerAppends>(WorkerAppends{std::move(job), std::move(memory), deadline}));
}

// A request that waits here for a full queue stays charged to its connection, so the broker reads requests only as fast
// as it writes them. Once the connection is closed, the request needs the reservation of a worker job.
void append_on_reactor(Appends job, Now now) {
  RequestContext& context = job.pending->context;
  for (; job.next < job.entries.size(); job.advance()) {
    const AppendStart start = job.start_next(now);
    if (start == AppendStart::kDone) continue;
    if (start == AppendStart::kOverBudget || context.session().closed()) return append_on_workers(std::move(job));

    // The queue is full. Continue with this entry after a delay.
    const Duration delay = kQueuePoll.delay(job.polls++);
    context.reactor().after(delay, [job = std::move(job), &reactor = context.reactor()]() mutable {
      if (!abandoned(*job.pending, TimePoint::max())) append_on_reactor(std::move(job), reactor.now());
    });
    return;
  }
  seal_appends(*job.pending, job.operation);
}

// Call it on the reactor.
void start_appends(Broker& broker, std::shared_ptr<Pending> pending, const AppendOptions& options,
                   std::vector<AppendEntry> entries, Now now) {
  auto done = [pending](std::vector<AppendOutcome> outcomes) { finish(pending, std::move(outcomes)); };
  auto on_wait = [waiting = pending.get()](bool all_written) {  // kept alive by `done`
    waiting->context.park();
    if (waiting->delays_next_request() && all_written) waiting->context.allow_pipelining();
  };
  auto operation =
      std::make_shared<AppendOperation>(pending->context.reactor(), options, entries.size(), std::move(done), on_wait);
  const CodecBudget budget = broker.resources().reactor_budget(pending->context.request_bytes());
  append_on_reactor({std::move(pending), std::move(operation), std::move(entries), budget}, now);
}

// Maps a verdict to the producer's error. Sets `message` where Apache's broker sends one.
ErrorCode produce_verification_error(ErrorCode verdict, int16_t version, std::optional<std::string>& message) {
  const ErrorCode code = abortable_error_for_client(verdict, version >= 11);
  switch (code) {
    case ErrorCode::kInvalidTxnState:
      message = "Partition was not added to the transaction";
      return code;
    // Every producer retries NOT_ENOUGH_REPLICAS, and does not refresh its metadata first.
    case ErrorCode::kConcurrentTransactions:
    case ErrorCode::kNetworkException:
    case ErrorCode::kCoordinatorLoadInProgress:
    case ErrorCode::kCoordinatorNotAvailable:
    case ErrorCode::kNotCoordinator:
      message = fmt::format("Unable to verify the partition has been added to the transaction. Underlying error: {}",
                            kafka::error_name(code));
      return ErrorCode::kNotEnoughReplicas;
    default:
      return code;
  }
}

// Verifies the transactional batches (KIP-890), and then starts all appends. Because the request has sequence numbers,
// the connection's next request waits until they are written, and RejectedBatches covers the batches that follow a
// rejected one.
void verify_and_append(const Services& services, std::shared_ptr<Pending> pending, const AppendOptions& options,
                       std::vector<AppendEntry> entries, std::string transactional_id) {
  struct Verified {
    size_t entry;
    std::optional<std::string>* error_message;  // in pending->response
  };

  RequestContext& context = pending->context;
  const size_t bytes = context.reserved_bytes() + context.request_bytes();
  TransactionVerifier::Request request{std::move(transactional_id), {}, {}, bytes};

  // Collect the partitions that have a transactional batch.
  std::vector<Verified> verified;
  bool one_producer = true;
  size_t next = 0;
  for (auto& topic : pending->response.responses) {
    for (auto& partition : topic.partition_responses) {
      const AppendEntry& entry = entries[next++];
      if (entry.error != ErrorCode::kNone || entry.records.size() < kafka::kBatchHeaderSize) continue;
      const kafka::BatchView batch(entry.records.bytes());
      if (batch.magic() != 2 || !batch.transactional() || !batch.has_producer_id()) continue;
      const TxnProducer producer{batch.producer_id(), batch.producer_epoch()};
      one_producer = one_producer && (verified.empty() || producer == request.producer);
      request.producer = producer;
      request.partitions.push_back({topic.name, partition.index});
      verified.push_back({next - 1, &partition.error_message});
    }
  }

  // One verification covers one producer id and epoch. A request that mixes several is rejected as a whole.
  if (!one_producer) {
    for (AppendEntry& entry : entries) entry.error = ErrorCode::kInvalidProducerIdMapping;
    request.partitions.clear();
  }

  // A verdict either rejects its batch, or gives it a guard. With the guard, the log rejects the batch if the
  // transaction ends before the append.
  auto append = [&broker = services.broker, pending, options, entries = std::move(entries),
                 verified = std::move(verified)](const std::vector<TransactionVerifier::Verdict>& verdicts) mutable {
    if (abandoned(*pending, TimePoint::max())) return;
    for (size_t i = 0; i < verdicts.size(); ++i) {
      AppendEntry& entry = entries[verified[i].entry];
      entry.error = produce_verification_error(verdicts[i].code, options.produce_version, *verified[i].error_message);
      entry.guard = verdicts[i].guard;
    }
    const Now now = pending->context.reactor().now();
    start_appends(broker, std::move(pending), options, std::move(entries), now);
  };

  // While it waits for the coordinator, the request is parked. An unresponsive coordinator must not make the broker
  // stop reading from other connections.
  if (services.verifier->verify(std::move(request), caller_of(context), std::move(append))) context.park(bytes);
}

}  // namespace

ProduceResponse::TopicProduceResponse rejected_topic(const ProduceRequest::TopicProduceData& topic, ErrorCode code) {
  ProduceResponse::TopicProduceResponse out;
  out.name = topic.name;
  for (const auto& partition : topic.partition_data) {
    out.partition_responses.push_back({.index = partition.index, .error_code = code, .base_offset = -1});
  }
  return out;
}

void reject_produce(RequestContext& context, const ProduceRequest& request, ErrorCode code) {
  if (request.acks == 0) return context.close();
  ProduceResponse response;
  for (const auto& topic : request.topic_data) response.responses.push_back(rejected_topic(topic, code));
  context.respond(response);
}

bool has_transactional_records(const ProduceRequest& request) {
  return any_batch(request, [](const kafka::BatchView& batch) { return batch.transactional(); });
}

void handle(const Services& services, RequestContext& context, ProduceRequest&& request) {
  // As in Kafka, the request quota does not throttle acks=0.
  if (request.acks == 0) context.exempt_from_request_quota();
  // Transactional records are authorized by their transactional id, so a request without one may not have any.
  if (!request.transactional_id && has_transactional_records(request)) {
    return reject_produce(context, request, ErrorCode::kTransactionalIdAuthorizationFailed);
  }
  if (request.acks < -1 || request.acks > 1) {
    return reject_produce(context, request, ErrorCode::kInvalidRequiredAcks);
  }

  AppendOptions options;
  options.acks = request.acks;
  options.timeout = ms(std::max(request.timeout_ms, 0));
  options.produce_version = context.version();
  options.internal_topics_allowed = context.header().client_id == kAdminClientId;

  const bool has_sequences = any_batch(request, idempotent);
  // The context is moved, not parked with respond_later(). The frame thus stays charged until its batches are written,
  // which slows down reading if the disk is slow.
  auto pending = std::make_shared<Pending>(Pending{.broker = services.broker,
                                                   .context = std::move(context),
                                                   .response = {},
                                                   .no_acks = request.acks == 0,
                                                   .has_sequences = has_sequences});

  BrokerSession& session = pending->context.session();
  RejectedBatches& rejections = session.rejected_batches();
  // Idempotent producers pipeline their batches. The connection remembers its rejected ones, so that
  // check_first_batch() can tell whether a batch may have overtaken an earlier one. A rejection expires at the fifth
  // later batch that note_batch() counts for its partition, or in a periodic sweep by begin_request().
  if (has_sequences) rejections.begin_request();

  // Build one entry per partition, and the response's skeleton in the same order. The entries point to the topic names
  // in `responses`, so that vector must not reallocate.
  std::vector<AppendEntry> entries;
  entries.reserve(request.topic_data.size() == 1 ? request.topic_data.front().partition_data.size() : 16);
  auto& responses = pending->response.responses;
  responses.reserve(request.topic_data.size());
  for (auto& topic : request.topic_data) {
    auto& out = responses.emplace_back();
    out.name = std::move(topic.name);
    out.partition_responses.resize(topic.partition_data.size());
    for (size_t i = 0; i < topic.partition_data.size(); ++i) {
      auto& partition = topic.partition_data[i];
      out.partition_responses[i].index = partition.index;
      AppendEntry entry{out.name, partition.index, partition.records ? std::move(*partition.records) : Slice{}};
      if (has_sequences)
        entry.error = check_first_batch(services.broker, entry, rejections, pending->context.now().mono);
      entries.push_back(std::move(entry));
    }
  }

  // Before a transaction's first batch is appended, its coordinator must confirm that it has the partition (KIP-890).
  const bool must_verify = request.transactional_id && has_sequences && services.verifier->enabled();
  if (must_verify) {
    return verify_and_append(services, std::move(pending), options, std::move(entries),
                             std::move(*request.transactional_id));
  }
  const Now now = pending->context.now();
  start_appends(services.broker, std::move(pending), options, std::move(entries), now);
}

}  // namespace kz::broker
