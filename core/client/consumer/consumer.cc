#include "core/client/consumer/consumer.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/client/consumer/broker_fetch.h"
#include "core/kafka/message/list_offsets.h"
#include "core/kafka/releases.h"

namespace kz::client {

using kafka::ErrorCode;

namespace {

// Limits how long an unresponsive coordinator can delay the application or the shutdown.
constexpr Duration kCoordinatorWaitMax = ms(5000);
// A coordinator soon learns of a new topic. If it still does not know the topic after this time, the topic was deleted.
constexpr Duration kUnknownTopicWaitMax = ms(1000);
// A topic cannot be deleted, created and filled between two fetches that are closer together.
constexpr Duration kRecreationTimeMin = ms(100);

}  // namespace

Consumer::Consumer(KafkaClient& client, ConsumerConfig config)
    : client_(client),
      config_(std::move(config)),
      log_("org.apache.kafka.clients.consumer.KafkaConsumer", client.config().log_prefix),
      resumed_(now()),
      wait_source_(client.add_wait_source(std::bind_front(&Consumer::add_waits, this))) {
  client_.set_metadata_listener([this](bool ok) {
    if (ok) check_topics();
    if (failed_) return;  // a fenced member must not rejoin
    if (ok && matches_) update_topics();
    if (ok && group_) group_->on_metadata();
    pump();
  });
  client_.set_ready_listener([this](BrokerId) { pump(); });

  if (!config_.group.group_id.empty()) {
    GroupMember::Callbacks callbacks;
    callbacks.revoke = std::bind_front(&Consumer::revoke, this);
    callbacks.assigned = [this](const std::vector<TopicPartition>& list) { take_assignment(list); };
    callbacks.failed = [this](std::string exception, std::string message, ErrorCode code) {
      fail(std::move(exception), std::move(message), code);
      // Another member takes over, so the application must drop its chunks.
      if (subscribed_ && !partitions_.empty()) stop_consuming(assignment(), [] {});
    };
    group_ = std::make_unique<GroupMember>(client_, config_.group, std::move(callbacks));
    arm_auto_commit();
  }
}

Consumer::~Consumer() {
  lifetime_.end();
  client_.executor().cancel(timer_);
  client_.executor().cancel(commit_timer_);
  client_.set_metadata_listener(nullptr);
  client_.set_ready_listener(nullptr);
}

void Consumer::fail(ErrorCode code, std::string message) {
  fail(std::string(kafka::error_exception(code)), std::move(message), code);
}

void Consumer::fail(std::string exception, std::string message, ErrorCode code) {
  if (std::exchange(failed_, true)) return;
  client_.executor().post(lifetime_.guard([this, f = ConsumerFailure{std::move(exception), std::move(message), code}] {
    if (on_failure_) on_failure_(f);
  }));
}

void Consumer::check_topics() {
  for (const auto& [name, info] : client_.cluster().topics) {
    std::string why = rejection(name, info.error);
    if (!why.empty()) return fail(info.error, std::move(why));
    const bool being_created = info.error == ErrorCode::kLeaderNotAvailable && info.partitions.empty();
    if (being_created && !std::exchange(new_topic_logged_, true))
      log_.warn("Topic {} is new and empty: the broker is creating it. If you expected records, check its name", name);
  }
  for (auto& [tp, p] : partitions_) {
    const TopicInfo* topic = client_.cluster().topic(tp.topic);
    if (topic != nullptr && !topic->id.is_zero() && !p.topic_id.is_zero() && !(topic->id == p.topic_id))
      on_recreation(tp, p, topic->id);
    if (topic == nullptr || topic->partitions.empty() || topic->partitions.contains(tp.partition)) continue;
    if (std::exchange(missing_partition_logged_, true)) continue;
    const TopicPartition last{tp.topic, topic->partitions.rbegin()->first};
    log_.warn("Partition {} does not exist, the last one is {}; waiting for it", tp.text(), last.text());
  }
}

void Consumer::add_waits(TimePoint before, std::vector<Wait>& out) const {
  if (closing_ || failed_ || buffered_ >= config_.buffer_bytes_max || resumed_ > before) return;
  if (!client_.has_metadata()) return out.push_back({"the metadata of the cluster", resumed_});
  for (const auto& [name, topic] : client_.cluster().topics) {
    // A consumer is often started before its topic exists.
    if (topic.error == ErrorCode::kUnknownTopicOrPartition) {
      out.push_back({"topic " + name, resumed_, kNoNode, topic.error, TopicPartition{name, -1}, true});
    }
  }
  for (const auto& [tp, p] : partitions_) {
    // A broker holds a valid fetch for an idle partition. That includes the retry after an error.
    const TimePoint since = std::max(p.progressed, resumed_) + ms(config_.fetch_max_wait_ms);
    if (since > before || p.revoked || (p.stage == Stage::kNeedReset && p.buffered_bytes > 0)) continue;
    if (p.stage == Stage::kNeedCommitted)
      return out.push_back(group_->coordinator_wait("the committed offsets", since));
    const BrokerId leader = client_.cluster().leader(tp);
    out.push_back({"records from " + tp.text(), since, leader < 0 ? kNoNode : leader,
                   leader < 0 ? ErrorCode::kLeaderNotAvailable : p.last_error, tp, true});
  }
  if (auto joining = group_ ? group_->join_wait() : std::nullopt; joining && joining->since <= before) {
    out.push_back(std::move(*joining));
  }
}

// ---- subscription and assignment ----

// Subscriptions need a group.
bool Consumer::check_group() {
  if (!group_) {
    fail("org.apache.kafka.common.errors.InvalidGroupIdException",
         std::string(kafka::error_message(ErrorCode::kInvalidGroupId)));
  }
  return group_ != nullptr;
}

void Consumer::subscribe(std::set<std::string> topics) {
  if (!check_group()) return;
  subscribed_ = true;
  client_.set_topics(topics);
  client_.request_metadata();
  group_->subscribe(std::move(topics));
}

void Consumer::subscribe_matching(std::function<bool(const std::string&)> matches) {
  if (!check_group()) return;
  subscribed_ = true;
  matches_ = std::move(matches);
  client_.want_all_topics(true);
}

// Subscribes to the topics that match the pattern in the current metadata.
void Consumer::update_topics() {
  std::set<std::string> topics;
  for (const auto& [name, info] : client_.cluster().topics) {
    if (info.error == ErrorCode::kNone && matches_(name)) topics.insert(name);
  }
  group_->subscribe(std::move(topics));
}

void Consumer::assign(std::map<TopicPartition, std::optional<Offset>> partitions) {
  std::set<std::string> topics;
  std::vector<TopicPartition> list;
  for (const auto& [tp, offset] : partitions) {
    topics.insert(tp.topic);
    list.push_back(tp);
  }
  client_.set_topics(std::move(topics));
  take_assignment(list);
  for (const auto& [tp, offset] : partitions) {
    Partition& p = partitions_[tp];
    if (offset && *offset >= 0) {
      seek(p, {*offset});
    } else if (offset) {
      p.stage = Stage::kNeedReset;
      p.reset_to = *offset;
    } else if (!group_) {
      reset(tp, p);
    }
  }
  pump();
}

void Consumer::take_assignment(const std::vector<TopicPartition>& list) {
  std::erase_if(partitions_,
                [&](const auto& entry) { return std::find(list.begin(), list.end(), entry.first) == list.end(); });
  for (const auto& tp : list) {
    auto [it, fresh] = partitions_.try_emplace(tp);
    if (!fresh) continue;
    it->second.generation = next_generation_++;
    it->second.progressed = now();
  }
  if (on_assignment_) on_assignment_(list);
  schedule_pump(now());
}

std::vector<TopicPartition> Consumer::assignment() const {
  std::vector<TopicPartition> out;
  for (const auto& [tp, p] : partitions_) out.push_back(tp);
  return out;
}

std::optional<Offset> Consumer::position(const TopicPartition& tp) const {
  const auto it = partitions_.find(tp);
  if (it == partitions_.end() || it->second.stage != Stage::kFetching) return std::nullopt;
  return it->second.position;
}

uint64_t Consumer::generation(const TopicPartition& tp) const {
  const auto it = partitions_.find(tp);
  return it == partitions_.end() ? 0 : it->second.generation;
}

bool Consumer::drained(const TopicPartition& tp) const {
  const auto it = partitions_.find(tp);
  return it != partitions_.end() && it->second.drained;
}

LeaderEpoch Consumer::leader_epoch(const TopicPartition& tp) const {
  const PartitionInfo* info = client_.cluster().find(tp);
  return info == nullptr ? -1 : info->leader_epoch;
}

// ---- fetching ----

void Consumer::schedule_pump(TimePoint when) {
  if (timer_ != 0 && timer_at_ <= when) return;
  client_.executor().cancel(timer_);
  timer_at_ = when;
  timer_ = client_.executor().at(when, [this] {
    timer_ = 0;
    pump();
  });
}

void Consumer::pump() {
  if (closing_ || failed_ || !client_.has_metadata()) return;
  request_committed_offsets();
  request_offset_resets();
  if (buffered_ >= config_.buffer_bytes_max) return;

  const TimePoint at = now();
  TimePoint next = TimePoint::max();
  std::map<BrokerId, std::vector<TopicPartition>> by_node;
  bool stale = false;
  for (auto& [tp, p] : partitions_) {
    if (p.stage != Stage::kFetching || p.revoked) continue;
    if (p.not_before > at) {
      next = std::min(next, p.not_before);
      continue;
    }
    BrokerId node = client_.cluster().leader(tp);
    if (p.preferred >= 0 && p.preferred_until > at && client_.cluster().nodes.contains(p.preferred)) node = p.preferred;
    if (node < 0) {
      stale = true;
      continue;
    }
    if (!fetching_[node]) by_node[node].push_back(tp);
  }
  if (stale) client_.request_metadata();

  for (auto& [node, list] : by_node) {
    if (client_.connections().ready(node)) {
      fetch(node, list);
    } else {
      if (client_.connections().state(node).failure) {
        for (const TopicPartition& tp : list) partitions_.at(tp).preferred = -1;  // back to the leader
      }
      client_.connections().connect(node);
      next = std::min(next, at + ms(client_.config().reconnect_backoff_ms));
    }
  }
  if (next != TimePoint::max()) schedule_pump(next);
}

void Consumer::fetch(BrokerId node, const std::vector<TopicPartition>& list) {
  BrokerFetch fetch;
  kafka::FetchRequest& request = fetch.request;
  request.max_wait_ms = config_.fetch_max_wait_ms;
  request.min_bytes = config_.fetch_min_bytes;
  request.max_bytes = config_.fetch_max_bytes;
  request.isolation_level = config_.read_committed ? 1 : 0;
  request.rack_id = config_.rack;

  const auto id_of = [this](const TopicPartition& tp) {
    const TopicInfo* topic = client_.cluster().topic(tp.topic);
    return topic != nullptr ? topic->id : kafka::Uuid();
  };
  const bool by_id =
      BrokerFetch::takes_topic_ids(client_, node) && std::ranges::none_of(list, &kafka::Uuid::is_zero, id_of);
  std::map<TopicPartition, std::pair<uint64_t, Offset>> requested;
  // The broker fills the response in request order, so rotate the partitions for fairness.
  const size_t first = rotate_++ % list.size();
  for (size_t i = 0; i < list.size(); ++i) {
    const TopicPartition& tp = list[(i + first) % list.size()];
    Partition& p = partitions_.at(tp);
    if (p.topic_id.is_zero()) p.topic_id = id_of(tp);
    if (p.needs_leader) request.rack_id.clear();  // otherwise the leader names the follower again and checks nothing
    p.checks_recreation = !by_id && p.recreation.is_due(p.position, now());
    fetch.add(tp, by_id ? p.topic_id : kafka::Uuid(),
              {.current_leader_epoch = leader_epoch(tp),
               .fetch_offset = p.position - (p.checks_recreation ? 1 : 0),
               .last_fetched_epoch = p.epochs.before(p.position),
               .partition_max_bytes = config_.max_partition_fetch_bytes});
    requested[tp] = {p.generation, p.position};
  }

  fetching_[node] = true;
  auto on_response = [this, node, asked = std::move(requested),
                      sent = now()](Result<kafka::FetchResponse> response) mutable {
    fetching_[node] = false;
    on_fetch(std::move(asked), node, sent, std::move(response));
  };
  std::move(fetch).send(client_, node, 0, lifetime_.guard(std::move(on_response)));
}

void Consumer::on_fetch(std::map<TopicPartition, std::pair<uint64_t, Offset>> requested, BrokerId node, TimePoint sent,
                        Result<kafka::FetchResponse> response) {
  if (!response) {
    if (response.error().code == Errc::kUnsupportedVersion) {
      return fail("org.apache.kafka.common.errors.UnsupportedVersionException",
                  "The broker does not support Fetch of version 4 or later");
    }
    return schedule_pump(now() + ms(config_.retry_backoff_ms));
  }

  client_.connections().throttle(node, ms(response->throttle_time_ms));
  if (response->throttle_time_ms > 0 && response->responses.empty()) {  // KIP-219
    for (auto& [tp, p] : partitions_) {
      if (requested.contains(tp)) p.last_error = ErrorCode::kThrottlingQuotaExceeded;
    }
  }

  const auto alive = lifetime_.token();
  for (auto& t : response->responses) {
    for (auto& data : t.partitions) {
      const TopicPartition tp{t.topic, data.partition_index};
      const auto was = requested.find(tp);
      auto it = partitions_.find(tp);
      // Skip a partition that was revoked, reassigned or repositioned while the fetch was in flight.
      if (was == requested.end() || it == partitions_.end() || it->second.generation != was->second.first ||
          it->second.revoked || it->second.stage != Stage::kFetching || it->second.position != was->second.second) {
        continue;
      }
      if (passes_recreation_check(tp, it->second, data, sent)) on_fetched(tp, it->second, node, data);
      if (alive.expired() || failed_) return;
    }
  }
  pump();
}

// Returns false if the check has used up the response.
bool Consumer::passes_recreation_check(const TopicPartition& tp, Partition& p,
                                       const kafka::FetchResponse::PartitionData& data, TimePoint sent) {
  using Log = RecreationCheck::Log;
  const Bytes records = data.records.slice().bytes();
  const Log log = p.recreation.judge(p.checks_recreation, data.error_code, records);
  if (log == Log::kUnknown) return false;
  if (log == Log::kRecreated) {
    // Kafka 2.8 and 3.0 have the ids in their metadata, where check_topics() finds the new one.
    if (p.topic_id.is_zero()) on_recreation(tp, p, {});
    p.not_before = now() + ms(config_.retry_backoff_ms);
    client_.request_metadata();
    return false;
  }
  if (data.error_code != ErrorCode::kNone || (p.checks_recreation && records.empty())) return true;

  const bool only_repeats = p.checks_recreation && end_of_records(records, p.position) == p.position;
  // A response may have waited in the socket while this process was stopped.
  const TimePoint seen = only_repeats ? now() : std::min(now(), sent + ms(config_.fetch_max_wait_ms));
  p.recreation.add(records, seen + kRecreationTimeMin);
  return !only_repeats;
}

void Consumer::on_fetched(const TopicPartition& tp, Partition& p, BrokerId node,
                          kafka::FetchResponse::PartitionData& data) {
  const auto retry = [&] {
    p.preferred = -1;  // that broker may have lost its replica; the leader names a preferred replica again
    p.not_before = now() + ms(config_.retry_backoff_ms);
    client_.request_metadata();
  };
  // The time that the broker held the fetch before its first error is no part of a stall. In a rolling restart, each
  // new leader epoch ends a held fetch with an error, and there may be no success in between.
  const bool new_epoch = std::exchange(p.epoch_at_response, leader_epoch(tp)) != leader_epoch(tp);
  if (p.last_error == ErrorCode::kNone || new_epoch) p.progressed = now();
  p.last_error = data.error_code;
  const GroupMember::Position epoch_end{data.diverging_epoch.end_offset, data.diverging_epoch.epoch};
  const bool diverged = data.error_code == ErrorCode::kNone && epoch_end.offset >= 0;
  if (diverged || data.error_code == ErrorCode::kOffsetOutOfRange) {
    if (node == p.preferred) {
      p.preferred = -1;  // the follower may be lagging, so retry on the leader
      p.needs_leader = diverged;
      return;
    }
    // Only an election truncates. If the current epoch ends too early, the topic was created again.
    const bool truncated = diverged && epoch_end.epoch != leader_epoch(tp);
    return truncated ? on_truncation(tp, p, epoch_end) : on_out_of_range(tp, p);
  }

  switch (data.error_code) {
    case ErrorCode::kNone:
      p.progressed = now();
      p.needs_leader = false;
      break;
    case ErrorCode::kTopicAuthorizationFailed:
      return fail(ErrorCode::kTopicAuthorizationFailed, rejection(tp.topic, data.error_code));
    case ErrorCode::kCorruptMessage:
      return fail("org.apache.kafka.common.KafkaException", "Encountered corrupt message when fetching offset " +
                                                                std::to_string(p.position) + " for topic-partition " +
                                                                tp.text());
    default:
      if (kafka::error_retriable(data.error_code) || data.error_code == ErrorCode::kFencedLeaderEpoch ||
          data.error_code == ErrorCode::kUnknownServerError) {
        return retry();
      }
      return fail("java.lang.IllegalStateException", "Unexpected error code " +
                                                         std::to_string(static_cast<int>(data.error_code)) +
                                                         " while fetching from partition " + tp.text());
  }

  if (data.preferred_read_replica >= 0 && data.preferred_read_replica != node) {
    p.preferred = data.preferred_read_replica;
    p.preferred_until = now() + ms(client_.config().metadata_max_age_ms);
  }

  const Slice& records = data.records.slice();
  p.drained = records.empty();
  if (records.empty()) return;
  FetchedChunk chunk = fetched_chunk(tp, p.position, config_.read_committed, data);
  if (chunk.next == p.position) {
    // There is no complete batch. A broker must return the first batch in full regardless of its size.
    return fail("org.apache.kafka.common.errors.RecordTooLargeException",
                "There are some messages at [Partition=Offset]: " + tp.text() + "=" + std::to_string(p.position) +
                    " whose size is larger than the fetch size " + std::to_string(config_.max_partition_fetch_bytes) +
                    " and hence cannot be returned.");
  }

  p.position = chunk.next;
  p.epochs.add(records.bytes(), leader_epoch(tp));
  p.buffered_bytes += records.size();
  buffered_ += records.size();
  if (on_chunk_) on_chunk_(std::move(chunk));
}

void Consumer::release(const TopicPartition& tp, size_t bytes, Offset next) {
  const bool was_full = buffered_ >= config_.buffer_bytes_max;
  buffered_ -= std::min(buffered_, bytes);
  if (auto it = partitions_.find(tp); it != partitions_.end()) {
    Partition& p = it->second;
    p.buffered_bytes -= std::min(p.buffered_bytes, bytes);
    if (next > p.consumed.offset) {
      p.consumed = {next, p.epochs.before(next)};
      p.epochs.trim(next);
    }
    if (p.stage == Stage::kNeedReset) schedule_pump(now());
  }
  if (!was_full) return;
  resumed_ = now();
  schedule_pump(now());
}

void Consumer::close(std::function<void()> done) {
  auto leave = [this, until = now() + kCoordinatorWaitMax, done = std::move(done)] {
    if (group_) return group_->leave(until, done);
    client_.executor().post(done);
  };
  closing_ = true;
  if (!group_ || partitions_.empty()) return leave();
  stop_consuming(assignment(), [this, leave] {
    if (!config_.auto_commit) return leave();
    commit_with_retries(now() + kCoordinatorWaitMax, [this, leave](ErrorCode error) {
      close_error_ = error;
      leave();
    });
  });
}

// The order matters. If the commit came first, the next owner would repeat what the application writes after it.
void Consumer::revoke(const std::vector<TopicPartition>& list, std::function<void()> then) {
  if (matches_) client_.request_metadata();  // another member may have found a new topic
  const auto remove = [this, list, then = std::move(then)] {
    for (const TopicPartition& tp : list) partitions_.erase(tp);
    then();
  };
  stop_consuming(list, [this, remove] {
    if (!config_.auto_commit) return remove();
    // The member cannot rejoin without its coordinator either, so it gains nothing by giving up early.
    commit_with_retries(now() + ms(config_.group.rebalance_timeout_ms), [this, remove](ErrorCode error) {
      if (error != ErrorCode::kNone) {
        log_.error("The commit before a rebalance failed with {}, so group {} may get some records again",
                   kafka::error_name(error), config_.group.group_id);
      }
      remove();
    });
  });
}

// Stops delivering the chunks of these partitions, and waits until the application has released those that it has.
void Consumer::stop_consuming(std::vector<TopicPartition> list, std::function<void()> then) {
  // A close and a rebalance can overlap. The application hears of each partition once.
  std::erase_if(list, [&](const TopicPartition& tp) { return std::exchange(partitions_.at(tp).revoked, true); });
  if (!on_revocation_ || !subscribed_ || (closing_ && list.empty())) return then();
  on_revocation_(list, lifetime_.guard(std::move(then)));
}

void Consumer::commit_with_retries(TimePoint until, std::function<void(ErrorCode)> done) {
  commit(until, [this, until, done = std::move(done)](GroupMember::Commit outcome) {
    const Duration pause = ms(config_.retry_backoff_ms);
    const bool unknown_topic = outcome.error == ErrorCode::kUnknownTopicOrPartition;
    const TimePoint deadline = unknown_topic ? std::min(until, now() + kUnknownTopicWaitMax) : until;
    if (!outcome.retriable || now() + pause >= deadline) return done(outcome.error);
    client_.executor().after(pause, lifetime_.guard([this, deadline, done] { commit_with_retries(deadline, done); }));
  });
}

void Consumer::commit_released(std::function<void(bool)> done) {
  commit_with_retries(now() + kCoordinatorWaitMax,
                      [done = std::move(done)](ErrorCode error) { done(error == ErrorCode::kNone); });
}

void Consumer::commit(TimePoint until, std::function<void(GroupMember::Commit)> done) {
  GroupMember::Offsets offsets;
  for (const auto& [tp, p] : partitions_) {
    // After an offset reset, the new offset may be lower than the committed one.
    if (p.consumed.offset >= 0 && p.consumed != p.committed) offsets[tp] = p.consumed;
  }
  if (!group_ || offsets.empty()) return done({});
  auto once = std::make_shared<std::function<void(GroupMember::Commit)>>(std::move(done));
  const auto finish = [once](GroupMember::Commit outcome) {
    if (auto fn = std::exchange(*once, nullptr)) fn(outcome);
  };
  client_.executor().at(until, lifetime_.guard([finish] { finish({ErrorCode::kRequestTimedOut, true}); }));
  group_->commit(offsets, [this, offsets, finish](GroupMember::Commit outcome) {
    if (outcome.error == ErrorCode::kNone) {
      for (const auto& [tp, offset] : offsets) {
        if (auto it = partitions_.find(tp); it != partitions_.end()) it->second.committed = offset;
      }
    }
    finish(outcome);
  });
}

void Consumer::arm_auto_commit() {
  if (!config_.auto_commit || !group_) return;
  commit_timer_ = client_.executor().after(ms(config_.auto_commit_interval_ms), [this] {
    commit_timer_ = 0;
    if (closing_) return;
    if (!subscribed_ || group_->stable()) commit(now() + kCoordinatorWaitMax, [](GroupMember::Commit) {});
    arm_auto_commit();
  });
}

// ---- positions ----
// Source: OffsetFetcher.java @ 3.4.0.

void Consumer::seek(Partition& p, GroupMember::Position position) {
  p.stage = Stage::kFetching;
  p.position = position.offset;
  p.out_of_range = false;
  p.recreation = {};
  p.epochs.restart(position.offset, position.epoch);
  p.generation = next_generation_++;
}

void Consumer::on_out_of_range(const TopicPartition& tp, Partition& p) {
  if (config_.reset == OffsetReset::kNone) {
    return fail("org.apache.kafka.clients.consumer.OffsetOutOfRangeException",
                "Fetch position FetchPosition{offset=" + std::to_string(p.position) +
                    "} is out of range for partition " + tp.text());
  }
  log_.info("Fetch position {} is out of range for partition {}, resetting offset", p.position, tp.text());
  reset(tp, p);
  p.out_of_range = true;
}

// A move back to the start of a log that has become shorter skips nothing.
void Consumer::report_skipped(const TopicPartition& tp, const Partition& p, Offset to) {
  const bool to_end = p.reset_to == kafka::ListOffsetsRequest::kLatest;
  if (!p.out_of_range || (to_end ? to == 0 || to == p.position : to <= p.position)) return;
  has_skipped_ = true;
  if (to_end) {
    return log_.error("Left out records of {}: offset {} is not in the log, and auto.offset.reset=latest moves to {}",
                      tp.text(), p.position, to);
  }
  log_.error("Left out offsets {} to {} of {}: they were deleted before they were read", p.position, to - 1, tp.text());
}

// Every record of the new topic is newer than the consumer's position, so none is skipped, whatever the reset policy.
void Consumer::on_recreation(const TopicPartition& tp, Partition& p, kafka::Uuid topic_id) {
  if (config_.reset == OffsetReset::kNone) return on_out_of_range(tp, p);
  log_.error("Topic {} was deleted and created again; reading partition {} of the new topic from its start", tp.topic,
             tp.partition);
  reset(tp, p);
  p.reset_to = kafka::ListOffsetsRequest::kEarliest;
  p.topic_id = topic_id;
  p.out_of_range = false;

  // No offset of the old topic may be committed for the new one, and one that has been must be replaced.
  p.generation = next_generation_++;
  if (p.consumed.offset >= 0 || p.committed.offset >= 0) p.consumed = {0};
  p.committed = {};
}

// `end` is where the leader's log leaves the epochs that the consumer has read.
void Consumer::on_truncation(const TopicPartition& tp, Partition& p, GroupMember::Position end) {
  p.progressed = now();
  if (p.buffered_bytes > 0) {
    p.not_before = now() + ms(config_.retry_backoff_ms);  // the next fetch reports the truncation again
    return;
  }
  if (end.offset >= p.position) return seek(p, {p.position, end.epoch});

  const std::string what = fmt::format("Truncation detected for partition {} at offset {}", tp.text(), p.position);
  if (config_.reset == OffsetReset::kNone) {
    return fail("org.apache.kafka.clients.consumer.LogTruncationException",
                fmt::format("{} (the end offset from the broker is {}), but no reset policy is set", what, end.offset));
  }
  log_.info("{}, resetting offset to the first offset known to diverge {}", what, end.offset);
  seek(p, end);
  if (std::max(p.consumed.offset, p.committed.offset) > end.offset) p.consumed = end;
}

void Consumer::on_committed_offset(const TopicPartition& tp, Partition& p, GroupMember::Position committed) {
  if (committed.offset < 0) return reset(tp, p);
  p.committed = committed;
  if (const LeaderEpoch known = leader_epoch(tp); known >= 0 && committed.epoch > known) {
    // The metadata is stale, and a former leader would take the offset for out of range.
    if (now() - p.progressed < ms(client_.config().request_timeout_ms)) {
      client_.request_metadata();
      p.not_before = now() + ms(config_.retry_backoff_ms);
      return schedule_pump(p.not_before);
    }
    committed.epoch = -1;  // it belongs to another log, such as an earlier topic of this name
  }
  seek(p, committed);
  log_.info("Setting offset for partition {} to the committed offset {}", tp.text(), p.position);
}

void Consumer::reset(const TopicPartition& tp, Partition& p) {
  if (config_.reset == OffsetReset::kNone) {
    return fail("org.apache.kafka.clients.consumer.NoOffsetForPartitionException",
                "Undefined offset with no reset policy for partitions: [" + tp.text() + "]");
  }
  p.stage = Stage::kNeedReset;
  p.reset_to = config_.reset == OffsetReset::kEarliest ? kafka::ListOffsetsRequest::kEarliest
                                                       : kafka::ListOffsetsRequest::kLatest;
  p.request_in_flight = false;
  schedule_pump(now());
}

void Consumer::request_committed_offsets() {
  std::vector<TopicPartition> wanted;
  std::map<TopicPartition, uint64_t> generations;
  for (auto& [tp, p] : partitions_) {
    if (p.stage != Stage::kNeedCommitted || p.request_in_flight || p.not_before > now()) continue;
    p.request_in_flight = true;
    wanted.push_back(tp);
    generations[tp] = p.generation;
  }
  if (wanted.empty()) return;

  group_->fetch_committed(wanted, [this, generations](std::optional<GroupMember::Offsets> offsets) {
    for (const auto& [tp, expected_generation] : generations) {
      auto it = partitions_.find(tp);
      if (it == partitions_.end() || it->second.generation != expected_generation) continue;
      Partition& p = it->second;
      p.request_in_flight = false;
      if (!offsets) {
        p.not_before = now() + ms(config_.retry_backoff_ms);
        schedule_pump(p.not_before);
        continue;
      }
      const auto found = offsets->find(tp);
      on_committed_offset(tp, p, found == offsets->end() ? GroupMember::Position() : found->second);
    }
    pump();
  });
}

void Consumer::request_offset_resets() {
  const TimePoint at = now();
  std::map<BrokerId, std::vector<TopicPartition>> by_node;
  bool stale = false;
  for (auto& [tp, p] : partitions_) {
    if (p.stage != Stage::kNeedReset || p.request_in_flight || p.buffered_bytes > 0) continue;
    if (p.not_before > at) {
      schedule_pump(p.not_before);
      continue;
    }
    const BrokerId leader = client_.cluster().leader(tp);
    if (leader < 0) {
      stale = true;
      continue;
    }
    p.request_in_flight = true;
    by_node[leader].push_back(tp);
  }
  if (stale) client_.request_metadata();

  for (auto& [node, list] : by_node) {
    kafka::ListOffsetsRequest request;
    request.replica_id = -1;
    request.isolation_level = config_.read_committed ? 1 : 0;
    std::map<TopicPartition, uint64_t> generations;
    std::map<std::string, size_t> index;
    for (const auto& tp : list) {
      auto [it, fresh] = index.emplace(tp.topic, request.topics.size());
      if (fresh) request.topics.emplace_back().name = tp.topic;
      auto& part = request.topics[it->second].partitions.emplace_back();
      part.partition_index = tp.partition;
      part.current_leader_epoch = leader_epoch(tp);
      part.timestamp = partitions_.at(tp).reset_to;
      generations[tp] = partitions_.at(tp).generation;
    }

    SendOptions options;
    options.min_version = config_.read_committed ? 2 : 1;
    options.max_version = kafka::kMaxVersion34<kafka::ListOffsetsRequest>;
    client_.send<kafka::ListOffsetsRequest, kafka::ListOffsetsResponse>(
        node, std::move(request), options,
        lifetime_.guard([this, generations](Result<kafka::ListOffsetsResponse> response, int16_t) {
          std::map<TopicPartition, std::pair<ErrorCode, Offset>> results;
          if (response) {
            for (const auto& t : response->topics) {
              for (const auto& p : t.partitions) results[{t.name, p.partition_index}] = {p.error_code, p.offset};
            }
          }

          for (const auto& [tp, expected_generation] : generations) {
            auto it = partitions_.find(tp);
            if (it == partitions_.end() || it->second.generation != expected_generation) continue;
            Partition& p = it->second;
            p.request_in_flight = false;

            const auto result = results.find(tp);
            if (result != results.end()) p.last_error = result->second.first;
            if (result != results.end() && result->second.first == ErrorCode::kNone && result->second.second >= 0) {
              report_skipped(tp, p, result->second.second);
              seek(p, {result->second.second});
              // Auto-commit this position even if no record arrives. Otherwise the group's next run would reset to
              // "latest" again and skip the records written in between. Manual commits cover only consumed records,
              // but they too must replace an offset that is out of range.
              if (config_.auto_commit || p.consumed.offset >= 0 || p.committed.offset >= 0) p.consumed = {p.position};
              p.committed = {};  // it may have been deleted with its topic
              log_.info("Resetting offset for partition {} to position {}", tp.text(), p.position);
              continue;
            }

            if (result != results.end() && result->second.first == ErrorCode::kTopicAuthorizationFailed) {
              return fail(ErrorCode::kTopicAuthorizationFailed, rejection(tp.topic, result->second.first));
            }
            p.not_before = now() + ms(config_.retry_backoff_ms);
            client_.request_metadata();
          }
          pump();
        }));
  }
}

}  // namespace kz::client
