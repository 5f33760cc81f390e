#include "core/admin/leaders.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <set>
#include <string>

namespace kz::admin {
namespace {

using kafka::ErrorCode;

// Longer than the ZooKeeper session timeout, after which the partitions of a crashed broker get new leaders.
constexpr Duration kElectionTimeout = ms(30000);
constexpr Duration kRoundBackoff = ms(100);
constexpr Duration kLeaderCheckInterval = ms(500);  // while a leader has not responded

// The requests of one round that are in flight. Each has its own AdminCalls, whose destruction ends its retries.
struct RoundInFlight {
  std::map<BrokerId, std::unique_ptr<AdminCalls>> calls;
  AnyResponses responses;
  std::function<void()> on_complete;

  void end_call(BrokerId leader) {
    calls.erase(leader);
    if (calls.empty()) on_complete();
  }
};

// Ends the calls to brokers that have been replaced as leaders. A dead broker loses all of its partitions, so one
// partition of each is checked.
Task<void> watch_leaders(Client& client, const char* name, const LeaderSearch::Round& round, RoundInFlight& flight) {
  while (true) {
    co_await client.sleep(kLeaderCheckInterval);
    std::map<BrokerId, TopicPartition> samples;
    std::set<std::string> names;
    for (const auto& call : flight.calls) names.insert((samples[call.first] = round.at(call.first).front()).topic);
    if (samples.empty()) break;
    auto topics = co_await find_topics(client, std::move(names));
    for (const auto& [leader, tp] : samples) {
      if (!flight.calls.contains(leader)) continue;
      if (topics) {
        const client::Partitions& partitions = (*topics)[tp.topic].partitions;
        const auto found = partitions.find(tp.partition);
        if (found != partitions.end() && found->second.leader == leader) continue;
      } else {
        // The client's calls have been aborted, because the lookup's timeout ends after that of the round.
        const bool timed_out = topics.error().code == AdminErrc::kTimeout;
        flight.responses.emplace(leader,
                                 std::unexpected(timed_out ? AdminError::no_broker_available(name) : topics.error()));
      }
      flight.end_call(leader);
    }
  }
}

}  // namespace

LeaderSearch::LeaderSearch(Client& client, std::vector<TopicPartition> partitions, Topics metadata)
    : client_(client),
      pending_(std::move(partitions)),
      topics_(std::move(metadata)),
      api_deadline_(client.now().mono + client.api_timeout()),
      // The last round needs time for its response. Otherwise a timeout would hide the cause of the retries.
      retries_(client, std::min(client.api_timeout() * 4 / 5, kElectionTimeout)) {}

Task<AnyResponses> LeaderSearch::send(const char* name, int16_t min_version, const Round& round,
                                      std::map<BrokerId, AnyRequest> requests) {
  client::KafkaClient& kafka_client = client_.calls().client();
  const auto timeout_ms = static_cast<int32_t>((api_deadline_ - client_.now().mono) / ms(1));
  Future<bool> completed;
  RoundInFlight flight;
  // Posted, because resuming this task destroys the watcher.
  flight.on_complete = [&executor = kafka_client.executor(), wake = completed.callback()] {
    executor.post([wake] { wake(true); });
  };
  for (auto& entry : requests) {
    const BrokerId leader = entry.first;
    flight.calls[leader] = std::make_unique<AdminCalls>(kafka_client, timeout_ms);
    flight.calls[leader]->send(name, Route::to_broker(leader), min_version, std::move(entry.second),
                               [&flight, leader](AdminResult<AnyResponse> response) {
                                 flight.responses.emplace(leader, std::move(response));
                                 flight.end_call(leader);
                               });
  }
  Task<void> watcher = watch_leaders(client_, name, round, flight);
  watcher.start();
  co_await completed;
  for (const auto& entry : round) {
    if (!flight.responses.contains(entry.first))
      pending_.insert(pending_.end(), entry.second.begin(), entry.second.end());
  }
  co_return std::move(flight.responses);
}

Task<LeaderSearch::Round> LeaderSearch::next_round() {
  Round round;
  while (!pending_.empty() && round.empty()) {
    if (!std::exchange(first_round_, false)) co_await client_.sleep(kRoundBackoff);
    const bool fetched = co_await fetch_missing_metadata();
    if (!fetched) break;
    round = group_by_leader();
  }
  co_return std::move(round);
}

Task<bool> LeaderSearch::fetch_missing_metadata() {
  std::set<std::string> missing;
  for (const TopicPartition& tp : pending_) {
    if (!topics_.contains(tp.topic)) missing.insert(tp.topic);
  }
  if (missing.empty()) co_return true;
  auto found = co_await find_topics(client_, std::move(missing));
  if (!found) {
    for (const TopicPartition& tp : pending_) failed_.emplace(tp, found.error());
    co_return false;
  }
  topics_.merge(std::move(*found));
  co_return true;
}

LeaderSearch::Round LeaderSearch::group_by_leader() {
  Round round;
  std::vector<TopicPartition> electing;
  std::sort(pending_.begin(), pending_.end());
  for (TopicPartition& tp : pending_) {
    const client::TopicInfo& topic = topics_[tp.topic];
    const auto found = topic.partitions.find(tp.partition);
    const bool exists = found != topic.partitions.end();
    if (topic.error == ErrorCode::kNone && exists && found->second.leader >= 0) {
      round[found->second.leader].push_back(std::move(tp));
      continue;
    }
    const bool expect_leader =
        topic.error == ErrorCode::kLeaderNotAvailable || (exists && found->second.can_have_leader());
    if (expect_leader &&
        retries_.allow("the leader of " + tp.text(), ErrorCode::kLeaderNotAvailable, client::kNoNode, tp)) {
      electing.push_back(std::move(tp));
      continue;
    }
    const ErrorCode error = topic.error == ErrorCode::kNone ? ErrorCode::kLeaderNotAvailable : topic.error;
    AdminError failure = AdminError::of(error);
    if (exists && error == ErrorCode::kLeaderNotAvailable) {
      client::Stall stall{.target = client_.calls().client().config().target};
      client::explain_no_leader(tp, &found->second, stall);
      std::string text = stall.cause;
      failure = std::move(failure).explained(client_.calls().client().config(), std::move(stall), std::move(text));
    }
    failed_.emplace(std::move(tp), std::move(failure));
  }
  pending_ = std::move(electing);
  topics_.clear();  // any further round needs fresh metadata
  return round;
}

std::optional<AdminError> LeaderSearch::retry_or_fail(const TopicPartition& tp, BrokerId leader, ErrorCode code) {
  // The errors after which Java's client refreshes its metadata. A new leader may not know the partition yet.
  const bool stale = code == ErrorCode::kNotLeaderOrFollower || code == ErrorCode::kLeaderNotAvailable ||
                     code == ErrorCode::kUnknownTopicOrPartition || code == ErrorCode::kReplicaNotAvailable ||
                     code == ErrorCode::kKafkaStorageError || code == ErrorCode::kFencedLeaderEpoch ||
                     code == ErrorCode::kUnknownLeaderEpoch || code == ErrorCode::kOffsetNotAvailable;
  if (!stale) return AdminError::of(code);
  if (!retries_.allow("the leader of " + tp.text(), code, leader, tp)) return retries_.error();
  pending_.push_back(tp);
  return std::nullopt;
}

}  // namespace kz::admin
