#include "core/broker/replica/replica_fetcher.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include "core/base/error_text.h"
#include "core/base/planted_bugs.h"
#include "core/broker/replica/truncation.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {
constexpr int16_t kFirstVersionWithIds = 13;
}  // namespace

struct ReplicaFetcher::Round {
  struct Append {
    TopicPartition tp;
    uint64_t turn = 0;
    Offset leaders_watermark = 0;
    Offset leaders_start = 0;
    AppendResult result;
  };
  std::vector<std::unique_ptr<Append>> appends;  // stay in place while logs write into them
  std::atomic<size_t> outstanding{1};            // appends, and one for who starts them
};

ReplicaFetcher::ReplicaFetcher(const FetcherConfig& config, BrokerId leader, client::BrokerConnections& connections,
                               Executor& executor)
    : config_(config),
      leader_(leader),
      connections_(connections),
      executor_(executor),
      log_("kafka.server.ReplicaFetcherThread",
           "ReplicaFetcher replicaId=" + std::to_string(config.self) + ", leaderId=" + std::to_string(leader)),
      alive_(std::make_shared<ReplicaFetcher*>(this)) {}

ReplicaFetcher::~ReplicaFetcher() {
  *alive_ = nullptr;
  executor_.cancel(retry_);
  for (auto& [tp, f] : followed_) executor_.cancel(f.rest);
}

void ReplicaFetcher::follow(const std::shared_ptr<Partition>& partition, LeaderEpoch epoch) {
  const TopicPartition& tp = partition->topic_partition();
  Followed& f = followed_[tp];
  if (f.partition == partition && epoch < f.epoch) return;
  executor_.cancel(std::exchange(f.rest, 0));
  f.partition = partition;
  f.epoch = epoch;
  f.turn = ++turns_;
  f.busy = true;
  f.tail_checked = false;
  f.slowed = false;
  f.not_yet = 0;
  if (planted_bugs.truncate_to_high_watermark) return cut(tp, f, partition->log().high_watermark());
  // A cut or an append of the role before may still be running, and the leader believes the offset that it is asked
  // for.
  asker_.drop(tp);
  ++fencing_;
  auto done = [tp, turn = f.turn, alive = alive_, &executor = executor_](Offset) {
    executor.post([=] {
      if (*alive != nullptr) (*alive)->fenced(tp, turn);
    });
  };
  partition->log().fence(planted_bugs.append_after_resigning ? -1 : epoch, std::move(done));
}

void ReplicaFetcher::fenced(const TopicPartition& tp, uint64_t turn) {
  go_on(tp, turn, {});
  --fencing_;
  send();
}

void ReplicaFetcher::unfollow(const TopicPartition& tp) {
  const auto it = followed_.find(tp);
  if (it == followed_.end()) return;
  executor_.cancel(it->second.rest);
  followed_.erase(it);
  asker_.drop(tp);
}

void ReplicaFetcher::retry_now() {
  failures_ = 0;
  if (config_.lost_leaders != nullptr) config_.lost_leaders->found(leader_);
  executor_.cancel(std::exchange(retry_, 0));
  send();
}

ReplicaFetcher::Followed* ReplicaFetcher::current(const TopicPartition& tp, uint64_t turn) {
  const auto it = followed_.find(tp);
  return it == followed_.end() || it->second.turn != turn ? nullptr : &it->second;
}

void ReplicaFetcher::want(const TopicPartition& tp, const Followed& f) {
  const PartitionLog& log = f.partition->log();
  FetchSessionHandler::Want want{.topic_id = log.topic_id(), .ask = {}};
  want.ask.partition = tp.partition;
  want.ask.current_leader_epoch = f.epoch;
  want.ask.fetch_offset = log.log_end_offset();
  want.ask.last_fetched_epoch = log.latest_epoch();
  want.ask.log_start_offset = log.log_start_offset();
  want.ask.partition_max_bytes = config_.partition_max_bytes;
  asker_.want(tp, want);
}

void ReplicaFetcher::send() {
  if (under_way_ || fencing_ > 0 || retry_ != 0 || !asker_.wants_any()) return;
  under_way_ = true;
  asked_.clear();
  const bool ids = std::ranges::all_of(
      followed_, [](const auto& entry) { return !entry.second.partition->log().topic_id().is_zero(); });
  client::SendOptions options;
  options.max_version = std::min<int16_t>(config_.fetch_version_max, ids ? INT16_MAX : kFirstVersionWithIds - 1);
  options.timeout_ms = config_.request_timeout_ms;
  const auto make = [this, alive = alive_](int16_t version) {
    kafka::FetchRequest request;
    if (*alive == nullptr) return request;
    request.replica_id = config_.self;
    request.max_wait_ms = config_.wait_max_ms;
    request.min_bytes = config_.min_bytes;
    request.max_bytes = config_.response_max_bytes;
    asker_.fill(request, version >= kFirstVersionWithIds);
    for (const auto& [tp, f] : followed_) asked_[tp] = f.turn;
    return request;
  };
  connections_.send_versioned<kafka::FetchRequest, kafka::FetchResponse>(
      leader_, make, options, [alive = alive_](Result<kafka::FetchResponse> response, int16_t version) {
        if (*alive != nullptr) (*alive)->answered(std::move(response), version);
      });
}

void ReplicaFetcher::answered(Result<kafka::FetchResponse> response, int16_t version) {
  if (!response) {
    under_way_ = false;
    asker_.lost();
    // The connections back off by themselves; this keeps a peer that answers nonsense from being asked all the time.
    const Duration pause = std::min(config_.backoff, ms(int64_t{20} << std::min(failures_, 10)));
    if (failures_++ == 0) {
      log_.warn("Cannot fetch from broker {}: {}; going on trying", leader_, error_text(response.error()));
      if (config_.lost_leaders != nullptr && response.error().code == Errc::kDisconnected) {
        config_.lost_leaders->lost(leader_, executor_.now().mono);
      }
    }
    retry_ = executor_.after(pause, [this] {
      retry_ = 0;
      send();
    });
    return;
  }
  if (!asker_.answered(*response)) {
    under_way_ = false;
    const bool session_gone = response->error_code == ErrorCode::kFetchSessionIdNotFound ||
                              response->error_code == ErrorCode::kInvalidFetchSessionEpoch;
    if (session_gone) return send();
    log_.warn("Broker {} refused a fetch: {}", leader_, kafka::error_name(response->error_code));
    retry_ = executor_.after(config_.backoff, [this] {
      retry_ = 0;
      send();
    });
    return;
  }
  if (std::exchange(failures_, 0) > 0) {
    log_.info("Fetching from broker {} again", leader_);
    if (config_.lost_leaders != nullptr) config_.lost_leaders->found(leader_);
  }
  const auto round = std::make_shared<Round>();
  for (const auto& topic : response->responses) {
    const std::string& name = version >= kFirstVersionWithIds ? asker_.name_of(topic.topic_id) : topic.topic;
    for (const auto& data : topic.partitions) {
      const TopicPartition tp{name, data.partition_index};
      const auto asked = asked_.find(tp);
      Followed* f = asked == asked_.end() ? nullptr : current(tp, asked->second);
      if (f != nullptr && !f->busy) take(tp, *f, data, round);
    }
  }
  if (round->outstanding.fetch_sub(1) == 1) finish(round);
}

void ReplicaFetcher::take(const TopicPartition& tp, Followed& f, const kafka::FetchResponse::PartitionData& data,
                          const std::shared_ptr<Round>& round) {
  if (data.error_code != ErrorCode::kNone) return failed(tp, f, data.error_code);
  f.not_yet = 0;
  PartitionLog& log = f.partition->log();
  if (data.diverging_epoch.epoch >= 0 || data.diverging_epoch.end_offset >= 0) {
    const Offset offset = truncation_offset(log, {data.diverging_epoch.epoch, data.diverging_epoch.end_offset});
    return cut(tp, f, offset);
  }
  const bool empty = data.records.size() == 0;
  if (!f.tail_checked && tail_may_be_stale(log, empty ? Bytes() : data.records.slice().bytes(), data.high_watermark)) {
    if (!empty) cut(tp, f, log.high_watermark());
    return;
  }
  if (empty) {
    f.partition->follow_high_watermark(f.epoch, data.high_watermark);
    if (data.log_start_offset > log.log_start_offset()) {
      // Above our high watermark when much was deleted at once: it comes again with the next answer.
      static_cast<void>(log.set_log_start_offset(data.log_start_offset));
      want(tp, f);
    }
    return;
  }
  round->appends.push_back(std::make_unique<Round::Append>());
  Round::Append* const slot = round->appends.back().get();
  slot->tp = tp;
  slot->turn = f.turn;
  slot->leaders_watermark = data.high_watermark;
  slot->leaders_start = data.log_start_offset;
  round->outstanding.fetch_add(1);
  if (const auto& traffic = f.partition->traffic()) {
    traffic->all().add(TopicMetric::kReplicationBytesIn, static_cast<int64_t>(data.records.size()));
  }
  if (config_.quota && f.partition->throttled_as_follower()) {
    config_.quota->record(static_cast<int64_t>(data.records.size()), executor_.now().mono);
  }
  log.append_as_follower(data.records.slice(), f.epoch, executor_.now(),
                         [slot, round, alive = alive_, &executor = executor_](AppendResult result) {
                           slot->result = std::move(result);
                           if (round->outstanding.fetch_sub(1) != 1) return;
                           executor.post([round, alive] {
                             if (*alive != nullptr) (*alive)->finish(round);
                           });
                         });
}

void ReplicaFetcher::finish(const std::shared_ptr<Round>& round) {
  for (const auto& a : round->appends) appended(a->tp, a->turn, a->result, a->leaders_watermark, a->leaders_start);
  under_way_ = false;
  send();
}

void ReplicaFetcher::appended(const TopicPartition& tp, uint64_t turn, const AppendResult& result,
                              Offset leaders_watermark, Offset leaders_start) {
  Followed* f = current(tp, turn);
  if (f == nullptr || f->busy) return;
  if (!result) {
    const bool role_is_over = result.error().code == ErrorCode::kFencedLeaderEpoch;
    if (!role_is_over) {
      log_.error("Cannot append what broker {} sent for {}-{}: {} {}", leader_, tp.topic, tp.partition,
                 kafka::error_name(result.error().code), result.error().message);
    }
    return rest(tp, *f);
  }
  f->tail_checked = true;
  f->partition->follow_high_watermark(f->epoch, leaders_watermark);
  PartitionLog& log = f->partition->log();
  if (leaders_start > log.log_start_offset()) static_cast<void>(log.set_log_start_offset(leaders_start));
  f->slowed = confirm(*f, leaders_watermark);
  if (f->slowed) return rest(tp, *f);
  want(tp, *f);
}

// AbstractFetcherThread's shouldFollowerThrottle: who has what is committed is never slowed down.
bool ReplicaFetcher::confirm(const Followed& f, Offset leaders_watermark) const {
  return config_.quota && f.partition->throttled_as_follower() &&
         f.partition->log().log_end_offset() < leaders_watermark && config_.quota->exceeded(executor_.now().mono);
}

void ReplicaFetcher::failed(const TopicPartition& tp, Followed& f, ErrorCode code) {
  if (code == ErrorCode::kOffsetOutOfRange) return out_of_range(tp, f);
  // These are usual while leadership moves: this broker hears of it sooner or later than the leader.
  const bool usual = code == ErrorCode::kNotLeaderOrFollower || code == ErrorCode::kUnknownLeaderEpoch ||
                     code == ErrorCode::kFencedLeaderEpoch || code == ErrorCode::kUnknownTopicOrPartition ||
                     code == ErrorCode::kUnknownTopicId || code == ErrorCode::kInconsistentTopicId;
  if (usual) {
    log_.debug("{}-{} cannot be fetched now: {}", tp.topic, tp.partition, kafka::error_name(code));
    return rest_briefly(tp, f);
  }
  log_.warn("Broker {} cannot serve {}-{}: {}", leader_, tp.topic, tp.partition, kafka::error_name(code));
  rest(tp, f);
}

// The leader learns its role within milliseconds of this broker. Until the first fetch its high watermark stands still:
// nothing is acknowledged, and what was acknowledged before cannot be read.
void ReplicaFetcher::rest_briefly(const TopicPartition& tp, Followed& f) {
  rest(tp, f, std::min(config_.backoff, ms(int64_t{5} << std::min(f.not_yet++, 10))));
}

void ReplicaFetcher::rest(const TopicPartition& tp, Followed& f, Duration pause) {
  asker_.drop(tp);
  executor_.cancel(f.rest);
  f.rest = executor_.after(pause, [this, tp, turn = f.turn] {
    Followed* again = current(tp, turn);
    if (again == nullptr) return;
    again->rest = 0;
    if (again->slowed && again->partition->throttled_as_follower() && config_.quota->exceeded(executor_.now().mono)) {
      return rest(tp, *again);
    }
    again->slowed = false;
    want(tp, *again);
    send();
  });
}

void ReplicaFetcher::cut(const TopicPartition& tp, Followed& f, Offset offset) {
  PartitionLog& log = f.partition->log();
  if (offset < log.high_watermark()) {
    log_.warn("Truncating {}-{} to offset {}, below its high watermark {}", tp.topic, tp.partition, offset,
              log.high_watermark());
  } else {
    log_.info("Truncating {}-{} to offset {}, where it parts from the leader's log", tp.topic, tp.partition, offset);
  }
  f.busy = true;
  asker_.drop(tp);
  log.truncate_to(offset, f.epoch, [tp, turn = f.turn, alive = alive_, &executor = executor_](Status done) {
    executor.post([=] {
      if (*alive != nullptr) (*alive)->go_on(tp, turn, done);
    });
  });
}

void ReplicaFetcher::cut_all(const TopicPartition& tp, Followed& f, Offset start) {
  log_.info("The leader's log of {}-{} begins at {}, behind the end of ours: starting there", tp.topic, tp.partition,
            start);
  f.partition->log().truncate_fully_and_start_at(
      start, f.epoch, [tp, turn = f.turn, alive = alive_, &executor = executor_](Status done) {
        executor.post([=] {
          if (*alive != nullptr) (*alive)->go_on(tp, turn, done);
        });
      });
}

void ReplicaFetcher::go_on(const TopicPartition& tp, uint64_t turn, Status cut) {
  Followed* f = current(tp, turn);
  if (f == nullptr) return;
  f->busy = false;
  if (!cut) {
    if (cut.error().code != Errc::kCancelled) {
      log_.error("Cannot truncate {}-{}: {}", tp.topic, tp.partition, error_text(cut.error()));
    }
    return rest(tp, *f);
  }
  want(tp, *f);
  send();
}

void ReplicaFetcher::out_of_range(const TopicPartition& tp, Followed& f) {
  f.busy = true;
  asker_.drop(tp);
  ask_offset(tp, f, kafka::ListOffsetsRequest::kLatest, [this, tp](Followed& now, Offset leaders_end) {
    const Offset end = now.partition->log().log_end_offset();
    if (leaders_end < end) {
      log_.warn("The leader's log of {}-{} ends at {}, before ours at {}: an unclean election, or data lost there",
                tp.topic, tp.partition, leaders_end, end);
      return cut(tp, now, leaders_end);
    }
    ask_offset(tp, now, kafka::ListOffsetsRequest::kEarliest, [this, tp, end](Followed& then, Offset leaders_start) {
      if (leaders_start > end) return cut_all(tp, then, leaders_start);
      go_on(tp, then.turn, {});
    });
  });
}

void ReplicaFetcher::ask_offset(const TopicPartition& tp, const Followed& f, int64_t timestamp,
                                std::function<void(Followed&, Offset)> done) {
  kafka::ListOffsetsRequest request;
  request.replica_id = config_.self;
  auto& topic = request.topics.emplace_back();
  topic.name = tp.topic;
  topic.partitions.push_back({tp.partition, f.epoch, timestamp, 1});
  client::SendOptions options;
  options.min_version = 1;
  options.max_version = config_.offsets_version_max;
  options.timeout_ms = config_.request_timeout_ms;
  connections_.send<kafka::ListOffsetsRequest, kafka::ListOffsetsResponse>(
      leader_, std::move(request), options,
      [tp, turn = f.turn, done = std::move(done), alive = alive_](Result<kafka::ListOffsetsResponse> response,
                                                                  int16_t) {
        if (*alive == nullptr) return;
        ReplicaFetcher& self = **alive;
        Followed* now = self.current(tp, turn);
        if (now == nullptr) return;
        const bool answer = response && !response->topics.empty() && !response->topics[0].partitions.empty();
        if (!answer || response->topics[0].partitions[0].error_code != ErrorCode::kNone) {
          now->busy = false;
          return self.rest_briefly(tp, *now);
        }
        done(*now, response->topics[0].partitions[0].offset);
      });
}

}  // namespace kz::broker
