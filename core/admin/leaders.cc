#include "core/admin/leaders.h"

#include <algorithm>
#include <set>
#include <string>

namespace kz::admin {
namespace {

using kafka::ErrorCode;

// Longer than the ZooKeeper session timeout, after which the partitions of a crashed broker get new leaders.
constexpr Duration kElectionTimeout = ms(30000);
constexpr Duration kRoundBackoff = ms(100);

// A leader can be elected only if an in-sync replica is online.
bool can_have_leader(const client::PartitionInfo& p) {
  return std::ranges::any_of(p.isr, [&](BrokerId id) { return std::ranges::count(p.offline, id) == 0; });
}

}  // namespace

LeaderSearch::LeaderSearch(Client& client, std::vector<TopicPartition> partitions, Topics metadata)
    : client_(client),
      pending_(std::move(partitions)),
      topics_(std::move(metadata)),
      deadline_(client.now().mono + kElectionTimeout) {}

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
        topic.error == ErrorCode::kLeaderNotAvailable || (exists && can_have_leader(found->second));
    if (expect_leader && client_.now().mono < deadline_) {
      electing.push_back(std::move(tp));
      continue;
    }
    const ErrorCode error = topic.error == ErrorCode::kNone ? ErrorCode::kLeaderNotAvailable : topic.error;
    failed_.emplace(std::move(tp), AdminError::of(error));
  }
  pending_ = std::move(electing);
  topics_.clear();  // any further round needs fresh metadata
  return round;
}

bool LeaderSearch::retry_if_moved(const TopicPartition& tp, ErrorCode code) {
  // The errors after which Java's client refreshes its metadata. A new leader may not know the partition yet.
  const bool stale = code == ErrorCode::kNotLeaderOrFollower || code == ErrorCode::kLeaderNotAvailable ||
                     code == ErrorCode::kUnknownTopicOrPartition || code == ErrorCode::kReplicaNotAvailable ||
                     code == ErrorCode::kKafkaStorageError || code == ErrorCode::kFencedLeaderEpoch ||
                     code == ErrorCode::kUnknownLeaderEpoch || code == ErrorCode::kOffsetNotAvailable;
  if (!stale || client_.now().mono >= deadline_) return false;
  pending_.push_back(tp);
  return true;
}

}  // namespace kz::admin
