#include "cmd/kafka/common/leader_requests.h"

#include <algorithm>
#include <set>
#include <thread>

#include "core/kafka/message/metadata.h"

namespace kz::cmd {
namespace {

using kafka::ErrorCode;

// Longer than ZooKeeper's session of a broker that died, after which the others elect.
constexpr std::chrono::seconds kElectionMax{30};
constexpr std::chrono::milliseconds kLookAgain{100};

// Whether an election under way, or none at all, is to be waited for: one in-sync replica lives.
bool can_have_leader(const client::PartitionInfo& p) {
  return std::any_of(p.isr.begin(), p.isr.end(),
                     [&](BrokerId id) { return std::find(p.offline.begin(), p.offline.end(), id) == p.offline.end(); });
}

}  // namespace

client::AdminResult<Topics> find_topics(AdminSession& session, const std::set<std::string>& names) {
  auto answer = session.ask<kafka::MetadataRequest, kafka::MetadataResponse>(
      "describeTopics", client::Route::any(), 4, [&](int16_t) {
        kafka::MetadataRequest request;
        request.allow_auto_topic_creation = false;
        for (const auto& name : names) request.topics->emplace_back().name = name;
        return request;
      });
  if (!answer) return std::unexpected(answer.error());
  return client::topics_from(std::move(answer->body.topics));
}

Done verify_partitions(AdminSession& session, const std::vector<TopicPartition>& partitions) {
  std::set<std::string> names;
  for (const TopicPartition& tp : partitions) names.insert(tp.topic);
  KZ_TRY(Topics topics, find_topics(session, names));
  for (const TopicPartition& tp : partitions) {
    const client::TopicInfo& topic = topics[tp.topic];
    if (topic.error == ErrorCode::kTopicAuthorizationFailed)
      return std::unexpected(client::AdminError::of(topic.error));
    if (!topic.partitions.contains(tp.partition)) return std::unexpected(no_such_partition(tp));
  }
  return {};
}

ToolError no_such_partition(const TopicPartition& tp) {
  return {client::AdminError::of(ErrorCode::kUnknownTopicOrPartition).exception, "There is no partition " + tp.text(),
          "`kz topics --describe` shows those that there are"};
}

LeaderSearch::LeaderSearch(AdminSession& session, std::vector<TopicPartition> partitions, Topics known)
    : session_(session),
      open_(std::move(partitions)),
      topics_(std::move(known)),
      give_up_(std::chrono::steady_clock::now() + kElectionMax) {}

bool LeaderSearch::learn_topics() {
  std::set<std::string> wanted;
  for (const auto& tp : open_) {
    if (!topics_.contains(tp.topic)) wanted.insert(tp.topic);
  }
  if (wanted.empty()) return true;
  auto found = find_topics(session_, wanted);
  if (!found) {
    for (const auto& tp : open_) rejected_.emplace(tp, found.error());
    return false;
  }
  topics_.merge(std::move(*found));
  return true;
}

std::map<BrokerId, std::deque<TopicPartition>> LeaderSearch::next() {
  std::map<BrokerId, std::deque<TopicPartition>> leaders;
  while (!open_.empty() && leaders.empty()) {
    if (!std::exchange(first_, false)) std::this_thread::sleep_for(kLookAgain);
    if (!learn_topics()) return {};
    std::vector<TopicPartition> later;
    std::sort(open_.begin(), open_.end());
    for (TopicPartition& tp : open_) {
      const client::TopicInfo& topic = topics_[tp.topic];
      const auto found = topic.partitions.find(tp.partition);
      ErrorCode rejection = topic.error;
      if (rejection == ErrorCode::kNone && found != topic.partitions.end() && found->second.leader >= 0) {
        leaders[found->second.leader].push_back(std::move(tp));
        continue;
      }
      const bool wait = rejection == ErrorCode::kLeaderNotAvailable ||
                        (found != topic.partitions.end() && can_have_leader(found->second));
      if (wait && std::chrono::steady_clock::now() < give_up_) {
        later.push_back(std::move(tp));
        continue;
      }
      if (rejection == ErrorCode::kNone) rejection = ErrorCode::kLeaderNotAvailable;
      rejected_.emplace(std::move(tp), client::AdminError::of(rejection));
    }
    open_ = std::move(later);
    topics_.clear();  // whoever is asked for again has moved
  }
  return leaders;
}

bool LeaderSearch::has_moved(const TopicPartition& tp, ErrorCode code) {
  // Java's InvalidMetadataException; a broker that was just told of a partition may not know it yet.
  const bool moved = code == ErrorCode::kNotLeaderOrFollower || code == ErrorCode::kLeaderNotAvailable ||
                     code == ErrorCode::kUnknownTopicOrPartition || code == ErrorCode::kReplicaNotAvailable ||
                     code == ErrorCode::kKafkaStorageError || code == ErrorCode::kFencedLeaderEpoch ||
                     code == ErrorCode::kUnknownLeaderEpoch;
  if (!moved || std::chrono::steady_clock::now() >= give_up_) return false;
  open_.push_back(tp);
  return true;
}

}  // namespace kz::cmd
