#include "core/broker/replica/replica_fetcher.h"

#include <algorithm>
#include <utility>

#include "core/base/backoff.h"
#include "core/base/check.h"
#include "core/base/error_text.h"
#include "core/base/planted_bugs.h"
#include "core/base/saturating_add.h"
#include "core/broker/replica/truncation.h"
#include "core/kafka/record/batch.h"
#include "core/kafka/releases.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {
constexpr int16_t kFirstVersionWithIds = 13;
// How long a slow disk may hold up the partitions on other disks.
constexpr Duration kAppendWaitMax = ms(100);
// While an append is slow, long polls are short, because only the next request can acknowledge it.
constexpr int32_t kSlowAppendPollMs = 20;
// How long a repair waits for records. An empty response does not tell whether the leader has none, or is throttled.
constexpr Duration kRepairWaitMax = ms(10'000);

// Whether `records`, which follow offset `next`, have a batch that skips offsets and ends just before `end`.
bool jumps_to(Bytes records, Offset next, Offset end) {
  kafka::BatchIterator batches(records);
  while (const auto batch = batches.next()) {
    const Offset first = Reader(*batch).i64();  // the last offset, for magic 0 and 1
    const bool is_v2 = batch->size() >= kafka::kBatchHeaderSize && kafka::magic_at(*batch) == 2;
    const Offset last = is_v2 ? kafka::BatchView(*batch).last_offset() : first;
    if (first > next && last == end - 1) return true;
    next = saturating_add(last, 1);
  }
  return false;
}
}  // namespace

ReplicaFetcher::ReplicaFetcher(const FetcherConfig& config, BrokerId leader, client::BrokerConnections& connections,
                               Executor& executor)
    : config_(config),
      leader_(leader),
      connections_(connections),
      executor_(executor),
      log_("kafka.server.ReplicaFetcherThread",
           "ReplicaFetcher replicaId=" + std::to_string(config.self) + ", leaderId=" + std::to_string(leader)) {}

ReplicaFetcher::~ReplicaFetcher() {
  lifetime_.end();
  executor_.cancel(retry_);
  executor_.cancel(append_timer_);
  executor_.cancel(fencing_timer_);
  for (auto& [tp, f] : followed_) executor_.cancel(f.delay_timer);
}

void ReplicaFetcher::follow(const std::shared_ptr<Partition>& partition, LeaderEpoch epoch) {
  const TopicPartition& tp = partition->topic_partition();
  PartitionFetchState& f = followed_[tp];
  if (f.partition == partition && epoch < f.epoch) return;
  executor_.cancel(std::exchange(f.delay_timer, 0));
  if (!requests_sent_ && partition->traffic()) requests_sent_ = partition->traffic()->all().fetcher_requests.add(0);

  f.partition = partition;
  f.epoch = epoch;
  f.generation = ++last_generation_;
  f.busy = true;
  f.tail_checked = false;
  f.retracted_end = -1;
  f.retraction_logged = false;
  f.throttled = false;
  f.leader_high_watermark = -1;
  f.transient_errors = 0;
  f.repair.reset();
  deferred_offsets_.erase(tp);
  // A planted bug is a deliberate fault that only the simulator turns on, to show that it finds it.
  if (planted_bugs.truncate_to_high_watermark) return truncate(tp, f, partition->log().high_watermark());

  // A truncation or append from the previous role may still be running. Wait for it, because the leader treats the
  // fetch offset as this replica's log end offset. The partition joins the session again in on_fenced(). Requests are
  // held back for up to kAppendWaitMax, so that it does not have to wait for a long poll to end.
  session_.remove_partition(tp);
  if (fencing_++ == 0) {
    fencing_timer_ = executor_.after(kAppendWaitMax, [this] {
      fencing_timer_ = 0;
      send();
    });
  }

  auto done = [this, tp, generation = f.generation, alive = lifetime_.token(), &executor = executor_](Offset) {
    executor.post([=, this] {
      if (!alive.expired()) on_fenced(tp, generation);
    });
  };

  if (planted_bugs.append_after_resigning) epoch = -1;
  // Fencing makes the log reject the writes of earlier roles. `done` runs when only this follower can still change the
  // log end offset.
  partition->log().fence(epoch, std::move(done));
}

void ReplicaFetcher::on_fenced(const TopicPartition& tp, uint64_t generation) {
  KZ_ASSERT(fencing_ > 0);
  if (PartitionFetchState* f = current(tp, generation)) begin_repair(*f);
  resume(tp, generation, {});
  if (--fencing_ == 0) executor_.cancel(std::exchange(fencing_timer_, 0));
  send();
}

void ReplicaFetcher::unfollow(const TopicPartition& tp) {
  const auto it = followed_.find(tp);
  if (it == followed_.end()) return;
  executor_.cancel(it->second.delay_timer);
  followed_.erase(it);
  deferred_offsets_.erase(tp);
  session_.remove_partition(tp);
}

void ReplicaFetcher::retry_now() {
  failures_ = 0;
  if (config_.suspected_leaders != nullptr) config_.suspected_leaders->on_reconnect(leader_);
  executor_.cancel(std::exchange(retry_, 0));
  send();
}

ReplicaFetcher::PartitionFetchState* ReplicaFetcher::current(const TopicPartition& tp, uint64_t generation) {
  const auto it = followed_.find(tp);
  return it == followed_.end() || it->second.generation != generation ? nullptr : &it->second;
}

void ReplicaFetcher::add_to_session(const TopicPartition& tp, PartitionFetchState& f) {
  const PartitionLog& log = f.partition->log();
  // A log directory stays offline until the broker restarts. Outside the ISR, no new leader epoch ends the fetches.
  if (log.offline()) return session_.remove_partition(tp);

  FetchSessionHandler::PartitionFetch fetch{.topic_id = f.partition->request_topic_id(), .params = {}};
  fetch.params.partition = tp.partition;
  fetch.params.current_leader_epoch = f.epoch;
  fetch.params.fetch_offset = f.repair ? f.repair->fetch_offset() : log.log_end_offset();
  fetch.params.last_fetched_epoch = f.repair ? f.repair->last_fetched_epoch() : log.latest_epoch();
  fetch.params.log_start_offset = f.reported_log_start = log.durable_log_start_offset();
  fetch.params.partition_max_bytes = config_.partition_max_bytes;
  session_.add_partition(tp, fetch);
  sync_log_start(tp, f);

  // A repair that gets no records must not keep the replica out of the ISR, so it ends after kRepairWaitMax. While the
  // leader is unreachable, or once the log is known to differ from the leader's, the wait starts again instead.
  if (!f.repair) return;
  executor_.cancel(f.delay_timer);
  f.delay_timer = executor_.after(kRepairWaitMax, [this, tp] {
    PartitionFetchState& waiting = followed_.at(tp);
    waiting.delay_timer = 0;
    if (failures_ > 0 || waiting.repair->divergence()) return add_to_session(tp, waiting);
    log_.info("Broker {} sends no records for offset {} of {}-{}: following it without a further check of the log",
              leader_, waiting.repair->fetch_offset(), tp.topic, tp.partition);
    end_repair(tp, waiting);
    send();
  });
}

// The leader acknowledges DeleteRecords with the log start offsets that its followers report, so a follower reports
// only a durable one. The fetches continue during the sync.
void ReplicaFetcher::sync_log_start(const TopicPartition& tp, PartitionFetchState& f) {
  PartitionLog& log = f.partition->log();
  if (f.syncing_log_start || f.reported_log_start >= log.log_start_offset() || log.offline()) return;
  f.syncing_log_start = true;

  auto report = lifetime_.guard([this, tp] {
    const auto found = followed_.find(tp);
    if (found == followed_.end()) return;
    PartitionFetchState& now = found->second;
    now.syncing_log_start = false;
    now.reported_log_start = now.partition->log().durable_log_start_offset();
    session_.set_log_start_offset(tp, now.reported_log_start);
    sync_log_start(tp, now);
  });
  log.sync_log_start_offset([report, pause = config_.backoff, &executor = executor_](Status synced) {
    if (synced) return executor.post(report);
    executor.post([report, pause, &executor] { executor.after(pause, report); });
  });
}

void ReplicaFetcher::send() {
  const bool must_wait = in_flight_ || fencing_timer_ != 0 || retry_ != 0;
  if (must_wait || !session_.has_partitions()) return;
  in_flight_ = true;

  const bool ids = session_.has_all_topic_ids();
  client::SendOptions options;
  options.max_version = std::min<int16_t>(config_.fetch_version_max, ids ? INT16_MAX : kFirstVersionWithIds - 1);
  options.timeout_ms = config_.request_timeout_ms;

  // The request is built only when the version is known, because the version decides whether topics are sent by id.
  const auto make = [this, alive = lifetime_.token()](int16_t version) {
    kafka::FetchRequest request;
    if (alive.expired()) return request;
    request.set_replica_id(config_.self, version);
    const bool awaits_disk = !slow_appends_.empty() || fencing_ > 0;
    request.max_wait_ms = awaits_disk ? std::min(config_.wait_max_ms, kSlowAppendPollMs) : config_.wait_max_ms;
    request.min_bytes = config_.min_bytes;
    request.max_bytes = config_.response_max_bytes;
    session_.build_request(request, version >= kFirstVersionWithIds);
    requested_generation_ = last_generation_;
    if (requests_sent_) requests_sent_->fetch_add(1, std::memory_order_relaxed);
    return request;
  };
  connections_.send_versioned<kafka::FetchRequest, kafka::FetchResponse>(
      leader_, make, options, lifetime_.guard([this](Result<kafka::FetchResponse> response, int16_t version) {
        handle_response(std::move(response), version);
      }));
}

void ReplicaFetcher::handle_response(Result<kafka::FetchResponse> response, int16_t version) {
  // No response arrived. The state of the leader's session is unknown, so the retry is a full fetch.
  if (!response) {
    in_flight_ = false;
    session_.handle_error();
    // The connection has its own reconnect backoff. This one covers a leader that keeps sending invalid responses.
    constexpr ExponentialBackoff kBackoff{.initial = ms(20), .max = ms(20'480)};
    const Duration pause = std::min(config_.backoff, kBackoff.delay(failures_));
    if (failures_++ == 0) {
      log_.warn("Cannot fetch from broker {}: {}; retrying", leader_, error_text(response.error()));
      // The leader may have crashed. Metadata responses that would name it are briefly held back, so that the
      // controller can elect another one first.
      if (config_.suspected_leaders != nullptr && response.error().code == Errc::kDisconnected) {
        config_.suspected_leaders->on_disconnect(leader_, executor_.now().mono);
      }
    }
    retry_ = executor_.after(pause, [this] {
      retry_ = 0;
      send();
    });
    return;
  }

  // The leader rejected the whole request. If it has only lost the session, a full fetch creates a new one at once.
  if (!session_.handle_response(*response)) {
    in_flight_ = false;
    const bool session_gone = response->error_code == ErrorCode::kFetchSessionIdNotFound ||
                              response->error_code == ErrorCode::kInvalidFetchSessionEpoch;
    if (session_gone) return send();
    log_.warn("Broker {} rejected a Fetch request: {}", leader_, kafka::error_name(response->error_code));
    retry_ = executor_.after(config_.backoff, [this] {
      retry_ = 0;
      send();
    });
    return;
  }

  if (std::exchange(failures_, 0) > 0) {
    log_.info("Fetching from broker {} again", leader_);
    if (config_.suspected_leaders != nullptr) config_.suspected_leaders->on_reconnect(leader_);
  }

  // The data of a partition is ignored if follow() or the end of a repair has changed its state after the request was
  // built, or if the partition is busy.
  for (const auto& topic : response->responses) {
    const std::string& name = version >= kFirstVersionWithIds ? session_.name_of(topic.topic_id) : topic.topic;
    for (const auto& data : topic.partitions) {
      const TopicPartition tp{name, data.partition_index};
      const auto found = followed_.find(tp);
      if (found == followed_.end()) continue;
      if (found->second.generation > requested_generation_ || found->second.busy) continue;
      deferred_offsets_.erase(tp);
      process_partition(tp, found->second, data);
    }
  }

  apply_deferred_offsets();

  // The next request acknowledges these records, so it waits for their appends, but for at most kAppendWaitMax.
  // It does not wait for a truncation: that partition leaves the fetch session until it is done.
  if (appends_.empty()) return finish_round();
  append_timer_ = executor_.after(kAppendWaitMax, [this] { finish_round(); });
}

template <class Apply>
auto ReplicaFetcher::await_log(const Append& append, Apply apply) {
  appends_.emplace(++last_append_, append);
  return [this, apply, number = last_append_, alive = lifetime_.token(), &executor = executor_](auto result) {
    executor.post([this, apply, number, alive, outcome = std::move(result)] {
      if (alive.expired()) return;
      on_appended(number, [&](const Append& done, PartitionFetchState& f) { apply(done, f, outcome); });
    });
  };
}

// Acts on one partition of a Fetch response: it handles an error, truncates the log, or appends the records. After an
// append, apply_append() puts the new fetch offset into the session.
void ReplicaFetcher::process_partition(const TopicPartition& tp, PartitionFetchState& f,
                                       const kafka::FetchResponse::PartitionData& data) {
  if (data.error_code != ErrorCode::kNone) return handle_failure(tp, f, data.error_code);
  f.transient_errors = 0;

  // The leader has found that this log diverges from its own (KIP-595).
  PartitionLog& log = f.partition->log();
  if (data.diverging_epoch.epoch >= 0 || data.diverging_epoch.end_offset >= 0) {
    const Offset offset = truncation_offset(log, {data.diverging_epoch.epoch, data.diverging_epoch.end_offset});
    return truncate(tp, f, offset);
  }

  if (f.repair) return process_repair(tp, f, data);

  // A follower that has caught up must stay unthrottled after an empty response, because the leader now waits for it.
  if (data.records.size() > 0 || f.leader_high_watermark < 0) f.leader_high_watermark = data.high_watermark;
  if (is_subject_to_throttle(f)) must_check_throttle_ = true;

  // Until the first append in this epoch, the records above the high watermark may be stale although the leader has
  // found no divergence. Only the leader's first records can decide that, so an empty response changes nothing.
  const bool empty = data.records.size() == 0;
  // That happens if the leader's log is compacted: it knows each epoch only from its first surviving batch.
  if (!f.tail_checked && tail_may_be_stale(log, empty ? Bytes() : data.records.slice().bytes(), data.high_watermark)) {
    if (empty) return;
    // By its epochs, the leader has these records, or has compacted them away. Fetching them again is only a
    // precaution, so the truncated records are treated as an ordinary uncommitted tail and raise no alarm, even after a
    // lossy election. They are still set aside.
    log.distrust_high_watermark(false);
    return truncate(tp, f, log.high_watermark());
  }

  // A response without records can still advance the high watermark and the log start offset.
  if (empty) {
    f.partition->follow_high_watermark(f.epoch, data.high_watermark);
    if (data.log_start_offset > log.log_start_offset()) {
      // This fails if the offset is above our high watermark. The response that raises the high watermark repeats it.
      static_cast<void>(log.set_log_start_offset(data.log_start_offset));
    }
    // DeleteRecords waits for this report, even if retention has already removed the records here.
    if (f.reported_log_start < std::max(data.log_start_offset, log.log_start_offset())) add_to_session(tp, f);
    return;
  }

  // The leader has deleted every record that this log has, and its first batch overlaps the end of this log. Only an
  // empty log can take such a batch.
  const Offset end = log.log_end_offset();
  const bool has_only_deleted_records = data.log_start_offset >= end && log.log_start_offset() < end;
  if (has_only_deleted_records && Reader(data.records.slice().bytes()).i64() < end)
    return truncate_fully(tp, f, data.log_start_offset);

  // The leader may be sending the same corrupt batch that it has just made this follower truncate.
  if (f.retracted_end >= 0 && jumps_to(data.records.slice().bytes(), log.log_end_offset(), f.retracted_end))
    return reject_retracted_batch(tp, f);

  if (const auto& traffic = f.partition->traffic()) {
    traffic->all().add(TopicMetric::kReplicationBytesIn, static_cast<int64_t>(data.records.size()));
  }
  if (config_.quota && f.partition->throttled_as_follower()) {
    config_.quota->record(static_cast<int64_t>(data.records.size()), executor_.now().mono);
  }

  const auto apply = [this](const Append& append, PartitionFetchState& now, const AppendResult& result) {
    apply_append(append, now, result);
  };
  log.append_as_follower(data.records.slice(), f.epoch, executor_.now(),
                         await_log({tp, f.generation, data.high_watermark, data.log_start_offset}, apply));
}

// A batch on the leader has a corrupt base offset, which lies beyond the end of the leader's own log. The follower
// would append that batch, be told to truncate it, and fetch it again without end. It waits instead: if it kept the
// batch, it would skip the leader's records up to that offset.
void ReplicaFetcher::reject_retracted_batch(const TopicPartition& tp, PartitionFetchState& f) {
  if (!std::exchange(f.retraction_logged, true)) {
    log_.error(
        "Cannot replicate {}-{} from offset {} on: broker {} sends a batch that ends at offset {}, beyond its own log. "
        "Its segment is corrupt. Stop that broker, and move its copy of the partition away if another replica is in "
        "sync, or else remove that segment's .index file",
        tp.topic, tp.partition, f.partition->log().log_end_offset(), leader_, f.retracted_end - 1);
  }
  delay(tp, f);
}

// Starts a LogRepair, which checks the log against the leader's. An ISR member skips it, because the high watermark
// waits for its first ordinary fetch, unless its log has a later epoch than the leader.
void ReplicaFetcher::begin_repair(PartitionFetchState& f) {
  const PartitionLog& log = f.partition->log();
  f.repair.reset();
  if (f.partition->state().follows_in_sync && log.latest_epoch() <= f.epoch) return;
  if (f.repair.emplace(log, f.epoch).done()) f.repair.reset();
}

// Handles a response during a repair, which finds what leader epochs cannot reveal before the follower rejoins the ISR.
// A repair first fetches the records that are missing from gaps in this log. It then compares the last batch with the
// leader's, and if they differ, searches for the first batch that does. Its fetches are below the log end offset, so
// the leader's offsets in their responses are put aside until the repair has ended.
void ReplicaFetcher::process_repair(const TopicPartition& tp, PartitionFetchState& f,
                                    const kafka::FetchResponse::PartitionData& data) {
  auto& deferred = deferred_offsets_[tp];
  deferred.high_watermark = data.high_watermark;
  deferred.log_start_offset = data.log_start_offset;

  // Without a complete batch from the leader, this step of the repair is either repeated or skipped.
  const Offset offset = f.repair->fetch_offset();
  const Slice records = data.records.size() == 0 ? Slice() : data.records.slice();
  if (!kafka::BatchIterator(records.bytes()).next()) {
    // The leader has the record, but the response was full or its disk was slow.
    if (offset < data.high_watermark || !records.empty()) return;
    f.repair->skip();
    return continue_repair(tp, f);
  }

  executor_.cancel(std::exchange(f.delay_timer, 0));
  PartitionLog& log = f.partition->log();

  // The leader's records either fill a gap in this log, or are compared with the local batch at the same offset.
  // A disk error does not fail the repair: the gap then stays unfilled, or the unreadable batch counts as matching.
  if (f.repair->filling_gap()) {
    const auto filled = [this](const Append& step, PartitionFetchState& now, Offset next_offset) {
      now.repair->on_gap_filled(next_offset);
      continue_repair(step.tp, now);
    };
    return log.fill_gap(offset, records, f.epoch, await_log({tp, f.generation}, filled));
  }
  const auto compare = [this, records](const Append& step, PartitionFetchState& now, const Slice& own) {
    now.repair->on_batches(own.bytes(), records.bytes());
    continue_repair(step.tp, now);
  };
  log.load_batch(offset, await_log({tp, f.generation}, compare));
}

void ReplicaFetcher::continue_repair(const TopicPartition& tp, PartitionFetchState& f) {
  if (!f.repair->done()) return add_to_session(tp, f);
  const std::optional<Offset> divergence = f.repair->divergence();
  if (!divergence) return end_repair(tp, f);
  truncate(tp, f, *divergence);
}

void ReplicaFetcher::end_repair(const TopicPartition& tp, PartitionFetchState& f) {
  executor_.cancel(std::exchange(f.delay_timer, 0));
  f.repair.reset();
  f.generation = ++last_generation_;
  if (const LeaderEpoch own = f.partition->log().latest_epoch(); own > f.epoch) {
    log_.warn(
        "Cannot follow broker {} for {}-{}: its leader epoch is {}, but this log already has epoch {}. If ZooKeeper "
        "was restored from a backup and this replica does not rejoin the ISR, stop all brokers and start them again",
        leader_, tp.topic, tp.partition, f.epoch, own);
  }
  add_to_session(tp, f);
}

// Applies the leader's offsets that were held back during a repair. An incremental response does not repeat them: it
// leaves out a partition that has no records, no error and the same offsets as before.
void ReplicaFetcher::apply_deferred_offsets() {
  for (auto it = deferred_offsets_.begin(); it != deferred_offsets_.end();) {
    PartitionFetchState& f = followed_.at(it->first);
    const auto entry = it++;
    if (f.repair || f.busy || f.generation > requested_generation_) continue;
    const auto node = deferred_offsets_.extract(entry);
    process_partition(node.key(), f, node.mapped());
  }
}

// Ends the processing of a response and sends the next request. A partition whose append has not completed leaves the
// session until it has, so that one slow disk does not hold up the others.
void ReplicaFetcher::finish_round() {
  KZ_ASSERT(in_flight_);
  executor_.cancel(std::exchange(append_timer_, 0));
  for (const auto& [number, append] : appends_) {
    PartitionFetchState* f = current(append.tp, append.generation);
    if (f == nullptr || std::exchange(f->busy, true)) continue;
    session_.remove_partition(append.tp);
    slow_appends_.emplace(number, append);
  }
  appends_.clear();
  if (std::exchange(must_check_throttle_, false)) throttle_lagging_partitions();
  in_flight_ = false;
  send();
}

void ReplicaFetcher::on_appended(uint64_t number,
                                 const std::function<void(const Append&, PartitionFetchState&)>& apply) {
  const bool slow = !appends_.contains(number);
  const auto node = (slow ? slow_appends_ : appends_).extract(number);
  if (!node) return;
  if (PartitionFetchState* f = current(node.mapped().tp, node.mapped().generation)) {
    if (slow) f->busy = false;
    if (!f->busy) apply(node.mapped(), *f);
  }
  if (slow) return send();
  if (appends_.empty()) finish_round();
}

void ReplicaFetcher::apply_append(const Append& append, PartitionFetchState& f, const AppendResult& result) {
  const auto& [tp, generation, leader_high_watermark, leader_log_start] = append;
  // The leader's offsets also apply if the disk had no room for the records. Retention needs them to free space. An
  // offline log may end with records whose flush has failed, and its high watermark must not cover them.
  PartitionLog& log = f.partition->log();
  if (result || (result.error().code == ErrorCode::kKafkaStorageError && !log.offline())) {
    f.partition->follow_high_watermark(f.epoch, leader_high_watermark);
    if (leader_log_start > log.log_start_offset()) static_cast<void>(log.set_log_start_offset(leader_log_start));
  }

  if (!result) {
    const bool fenced_by_newer_epoch = result.error().code == ErrorCode::kFencedLeaderEpoch;
    if (!fenced_by_newer_epoch) {
      log_.error("Failed to append the records from broker {} to {}-{}: {} {}", leader_, tp.topic, tp.partition,
                 kafka::error_name(result.error().code), result.error().message);
    }
    return delay(tp, f);
  }

  f.tail_checked = true;
  f.throttled = is_subject_to_throttle(f) && config_.quota->exceeded(executor_.now().mono);
  if (f.throttled) return delay(tp, f);
  add_to_session(tp, f);
}

// A follower that has reached the leader's high watermark is never throttled. Source: shouldFollowerThrottle in
// AbstractFetcherThread.
bool ReplicaFetcher::is_subject_to_throttle(const PartitionFetchState& f) const {
  return config_.quota && f.partition->throttled_as_follower() &&
         f.partition->log().log_end_offset() < f.leader_high_watermark;
}

// Once the quota is exceeded, the partitions that did not fit into the last response wait too. Otherwise each of them
// would still receive replica.fetch.max.bytes.
void ReplicaFetcher::throttle_lagging_partitions() {
  if (!config_.quota->exceeded(executor_.now().mono)) return;
  for (auto& [tp, f] : followed_) {
    const bool repairing = f.repair || deferred_offsets_.contains(tp);
    if (f.busy || repairing || f.delay_timer != 0 || !is_subject_to_throttle(f)) continue;
    f.throttled = true;
    delay(tp, f);
  }
}

void ReplicaFetcher::handle_failure(const TopicPartition& tp, PartitionFetchState& f, ErrorCode code) {
  // A follower does not need the leader's old records, so their absence or corruption must not keep it out of the ISR.
  const bool unreadable = code == ErrorCode::kOffsetOutOfRange || code == ErrorCode::kCorruptMessage ||
                          code == ErrorCode::kUnknownServerError;
  if (f.repair && unreadable) {
    f.repair->skip();
    return continue_repair(tp, f);
  }
  if (code == ErrorCode::kOffsetOutOfRange) return out_of_range(tp, f);

  // These errors are expected during a leadership change, because brokers do not learn of it at the same time.
  const bool expected = code == ErrorCode::kNotLeaderOrFollower || code == ErrorCode::kUnknownLeaderEpoch ||
                        code == ErrorCode::kFencedLeaderEpoch || code == ErrorCode::kUnknownTopicOrPartition ||
                        code == ErrorCode::kUnknownTopicId || code == ErrorCode::kInconsistentTopicId;
  if (expected) {
    constexpr int kAttemptsBeforeWarning = 40;  // about 30 s with the default replica.fetch.backoff.ms
    if (f.transient_errors == kAttemptsBeforeWarning) {
      log_.warn("Broker {} still rejects fetches of {}-{} in leader epoch {} after {} attempts: {}", leader_, tp.topic,
                tp.partition, f.epoch, kAttemptsBeforeWarning, kafka::error_name(code));
    }
    log_.debug("{}-{} cannot be fetched now: {}", tp.topic, tp.partition, kafka::error_name(code));
    return delay_briefly(tp, f);
  }

  log_.warn("Broker {} cannot serve {}-{}: {}", leader_, tp.topic, tp.partition, kafka::error_name(code));
  delay(tp, f);
}

// The leader learns of the change within milliseconds, so retry quickly. Its high watermark cannot advance before the
// first fetch, which blocks acks=all producers and hides committed records from consumers.
void ReplicaFetcher::delay_briefly(const TopicPartition& tp, PartitionFetchState& f) {
  constexpr ExponentialBackoff kBackoff{.initial = ms(5), .max = ms(5120)};
  delay(tp, f, std::min(config_.backoff, kBackoff.delay(f.transient_errors++)));
}

void ReplicaFetcher::delay(const TopicPartition& tp, PartitionFetchState& f, Duration pause) {
  session_.remove_partition(tp);
  executor_.cancel(f.delay_timer);
  f.delay_timer = executor_.after(pause, [this, tp, generation = f.generation] {
    PartitionFetchState* again = current(tp, generation);
    if (again == nullptr) return;
    again->delay_timer = 0;

    const bool still_throttled =
        again->throttled && again->partition->throttled_as_follower() && config_.quota->exceeded(executor_.now().mono);
    if (still_throttled) return delay(tp, *again);

    again->throttled = false;
    add_to_session(tp, *again);
    send();
  });
}

void ReplicaFetcher::truncate(const TopicPartition& tp, PartitionFetchState& f, Offset offset) {
  PartitionLog& log = f.partition->log();
  if (offset < log.high_watermark()) {
    log_.warn("Truncating {}-{} to offset {}, below its high watermark {}", tp.topic, tp.partition, offset,
              log.high_watermark());
  } else if (offset < log.log_end_offset()) {
    log_.info("Truncating {}-{} to offset {}, to fetch the rest from the leader", tp.topic, tp.partition, offset);
  }

  // tail_checked is set by the first append in this epoch, so this leader now takes back records that it has sent
  // itself. process_partition() uses retracted_end to recognize them if they arrive again.
  if (f.tail_checked && offset < log.log_end_offset()) f.retracted_end = log.log_end_offset();

  // The partition leaves the session until the truncation has completed.
  f.busy = true;
  session_.remove_partition(tp);
  executor_.cancel(std::exchange(f.delay_timer, 0));
  deferred_offsets_.erase(tp);
  log.truncate_to(offset, f.epoch,
                  [this, tp, generation = f.generation, alive = lifetime_.token(), &executor = executor_](Status done) {
                    executor.post([=, this] {
                      if (alive.expired()) return;
                      if (PartitionFetchState* now = current(tp, generation)) begin_repair(*now);
                      resume(tp, generation, done);
                    });
                  });
}

void ReplicaFetcher::truncate_fully(const TopicPartition& tp, PartitionFetchState& f, Offset start) {
  log_.info("Truncating {}-{} fully: the leader's log start offset {} is beyond the local records", tp.topic,
            tp.partition, start);
  f.busy = true;
  session_.remove_partition(tp);
  f.partition->log().truncate_fully_and_start_at(
      start, f.epoch,
      [this, tp, generation = f.generation, alive = lifetime_.token(), &executor = executor_](Status done) {
        executor.post([=, this] {
          if (!alive.expired()) resume(tp, generation, done);
        });
      });
}

void ReplicaFetcher::resume(const TopicPartition& tp, uint64_t generation, Status status) {
  PartitionFetchState* f = current(tp, generation);
  if (f == nullptr) return;
  f->busy = false;
  if (!status) {
    if (status.error().code != Errc::kCancelled) {
      log_.error("Cannot truncate {}-{}: {}{}", tp.topic, tp.partition, error_text(status.error()),
                 status.error().code == Errc::kDiskFull
                     ? ". The records are set aside first, which needs up to twice segment.bytes: free up disk space"
                     : "");
    }
    return delay(tp, *f);
  }
  add_to_session(tp, *f);
  send();
}

void ReplicaFetcher::out_of_range(const TopicPartition& tp, PartitionFetchState& f) {
  f.busy = true;
  session_.remove_partition(tp);

  // The error does not say on which side the offset is out of range. Ask for the leader's log end offset first.
  list_offset(tp, f, kafka::ListOffsetsRequest::kLatest, [this, tp](PartitionFetchState& now, Offset leader_log_end) {
    const Offset end = now.partition->log().log_end_offset();
    if (leader_log_end < end) {
      log_.warn(
          "The leader's log end offset for {}-{} is {}, below the local {}: unclean election or data loss on the "
          "leader",
          tp.topic, tp.partition, leader_log_end, end);
      return truncate(tp, now, leader_log_end);
    }

    // This log is not ahead of the leader's. If it ends before the leader's begins, it starts again there. Otherwise
    // the offset is in range by now, and the fetch is repeated.
    list_offset(tp, now, kafka::ListOffsetsRequest::kEarliest,
                [this, tp, end](PartitionFetchState& then, Offset leader_log_start) {
                  if (leader_log_start > end) return truncate_fully(tp, then, leader_log_start);
                  resume(tp, then.generation, {});
                });
  });
}

void ReplicaFetcher::list_offset(const TopicPartition& tp, const PartitionFetchState& f, int64_t timestamp,
                                 std::function<void(PartitionFetchState&, Offset)> done) {
  kafka::ListOffsetsRequest request;
  request.replica_id = config_.self;
  auto& topic = request.topics.emplace_back();
  topic.name = tp.topic;
  topic.partitions.push_back({tp.partition, f.epoch, timestamp, 1});

  client::SendOptions options;
  options.min_version = 1;
  options.max_version = std::min(config_.offsets_version_max, kafka::kMaxVersion34<kafka::ListOffsetsRequest>);
  options.timeout_ms = config_.request_timeout_ms;

  connections_.send<kafka::ListOffsetsRequest, kafka::ListOffsetsResponse>(
      leader_, std::move(request), options,
      lifetime_.guard([this, tp, generation = f.generation, done = std::move(done)](
                          Result<kafka::ListOffsetsResponse> response, int16_t) {
        PartitionFetchState* now = current(tp, generation);
        if (now == nullptr) return;
        const bool has_result = response && !response->topics.empty() && !response->topics[0].partitions.empty();
        if (!has_result || response->topics[0].partitions[0].error_code != ErrorCode::kNone) {
          now->busy = false;
          return delay_briefly(tp, *now);
        }
        done(*now, response->topics[0].partitions[0].offset);
      }));
}

}  // namespace kz::broker
