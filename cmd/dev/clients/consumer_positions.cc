#include "cmd/dev/clients/consumer_positions.h"

#include <utility>

#include "core/kafka/consumer_protocol.h"
#include "core/kafka/decode_request.h"
#include "core/kafka/message/consumer_group_heartbeat.h"
#include "core/kafka/message/find_coordinator.h"
#include "core/kafka/message/join_group.h"
#include "core/kafka/message/leave_group.h"
#include "core/kafka/message/list_offsets.h"
#include "core/kafka/message/offset_fetch.h"
#include "core/kafka/message/sync_group.h"

namespace kz::dev {
namespace {

constexpr size_t kDisconnectedMembersMax = 1000;
constexpr size_t kFirstJoinsMax = 1000;  // for further groups, every fetch with the client id counts
// librdkafka can look up its group half a second or more after its first fetch.
constexpr Duration kGroupLookupDelayMax = ms(2000);
// Its members ask where to start 100 ms after they have found no committed offset. Until then, a request for the start
// may be another consumer's. Every wait for a new group lasts that long, so the margin is wide only if one is known.
constexpr Duration kStartLookupDelayMax = ms(300);
constexpr Duration kStartLookupDelayMaxBesideOthers = ms(2000);

// Returns nullopt if the request has another API, or is malformed.
template <class Request>
std::optional<Request> request_as(const kafka::RequestHeader& header, Reader body) {
  if (header.api_key != Request::kApiKey) return std::nullopt;
  kafka::RequestDecoding decoding{.share_frame = true};
  auto request = kafka::decode_request_body<Request>(body, header.api_version, decoding);
  return request ? std::optional(std::move(*request)) : std::nullopt;
}

// Newer requests have the id in place of the name.
std::string name_of_topic(const std::string& name, kafka::Uuid id, const broker::MetadataImage& image) {
  const broker::TopicInfo* const by_id = name.empty() ? image.topic(id) : nullptr;
  return by_id != nullptr ? by_id->name : name;
}

// With the eager protocol, a member owns nothing while it rejoins. With the cooperative one, it lists what it keeps.
std::set<TopicPartition> owned_partitions(const kafka::JoinGroupRequest& request) {
  std::set<TopicPartition> owned;
  if (request.protocols.empty()) return owned;
  const auto subscription = kafka::decode_subscription(request.protocols.front().metadata);
  if (!subscription) return owned;
  for (const auto& topic : subscription->owned_partitions) {
    for (const int32_t partition : topic.partitions) owned.insert({topic.topic, partition});
  }
  return owned;
}

}  // namespace

void ConsumerPositions::on_request(ConnectionKey key, const RequestSummary& request, Reader body,
                                   const broker::Broker& broker, TimePoint now) {
  const kafka::RequestHeader& header = request.header;
  const std::string client_id = header.client_id.value_or("");
  const broker::MetadataImagePtr image = broker.image();
  const auto join = request_as<kafka::JoinGroupRequest>(header, body);
  const auto heartbeat = request_as<kafka::ConsumerGroupHeartbeatRequest>(header, body);

  const std::lock_guard held(mutex_);
  ++requests_;
  Connection& connection = connections_[key];
  connection.client_id = client_id;
  connection.broker = broker.id();
  if (!request.member_id.empty()) {
    connection.member_id = request.member_id;
    std::erase(disconnected_, std::pair(broker.id(), request.member_id));
  }

  if ((join || heartbeat) && first_joins_.size() < kFirstJoinsMax)
    first_joins_.try_emplace({join ? join->group_id : heartbeat->group_id, client_id}, FirstJoin{requests_});
  if (header.api_key == kafka::FindCoordinatorRequest::kApiKey) connection.looked_up_group = request.group;
  if (header.api_key == kafka::ListOffsetsRequest::kApiKey) connection.listed_offsets = requests_;
  if (const auto first = first_joins_.find({request.group, client_id}); first != first_joins_.end()) {
    FirstJoin& member = first->second;
    if (header.api_key == kafka::SyncGroupRequest::kApiKey) {
      member.began_lookup = now;
      member.needs_offsets = true;
    } else if (header.api_key == kafka::OffsetFetchRequest::kApiKey) {
      if (member.fetched_offsets == 0) member.fetched_offsets = requests_;
      if (std::exchange(member.needs_offsets, false)) member.began_lookup = now;
    }
  }
  // A consumer that changes from assign() to subscribe() keeps its connection, but looks up a new position.
  if (header.api_key == kafka::ListOffsetsRequest::kApiKey && connection.reading_since != 0)
    connection.reading_since = requests_;
  if (const auto fetch = request_as<kafka::FetchRequest>(header, body)) {
    if (!connection.first_fetch) connection.first_fetch = now;
    on_fetch(connection, *fetch, broker);
  }

  // The remaining requests say which partitions the client still owns.
  if (join) keep_only(owned_partitions(*join), client_id);
  if (header.api_key == kafka::LeaveGroupRequest::kApiKey) keep_only({}, client_id);
  if (heartbeat && heartbeat->member_epoch <= 0) {
    keep_only({}, client_id);  // it joins or leaves
  } else if (heartbeat && heartbeat->topic_partitions) {
    Partitions owned;
    for (const auto& topic : *heartbeat->topic_partitions) {
      for (const int32_t partition : topic.partitions)
        owned.insert({name_of_topic("", topic.topic_id, *image), partition});
    }
    keep_only(owned, client_id);
  }
}

void ConsumerPositions::on_fetch(Connection& connection, const kafka::FetchRequest& request,
                                 const broker::Broker& broker) {
  const broker::MetadataImagePtr image = broker.image();
  const bool incremental = request.session_epoch > 0;
  if (!incremental) connection.last_fetch.clear();
  if (connection.reading_since == 0) connection.reading_since = requests_;
  connection.read_committed = request.isolation_level == 1;

  for (const auto& topic : request.topics) {
    const std::string name = name_of_topic(topic.topic, topic.topic_id, *image);
    for (const auto& wanted : topic.partitions) {
      // An offset that is out of range is no position, because the consumer will look up another one.
      const auto replica = broker.replicas().find(name, wanted.partition);
      const bool valid = replica && wanted.fetch_offset >= replica->log().log_start_offset() &&
                         wanted.fetch_offset <= replica->log().log_end_offset();
      if (valid) {
        connection.last_fetch.insert({name, wanted.partition});
      } else {
        connection.last_fetch.erase({name, wanted.partition});
        connection.fetched.erase({name, wanted.partition});
      }
    }
  }
  for (const auto& topic : request.forgotten_topics_data) {
    const std::string name = name_of_topic(topic.topic, topic.topic_id, *image);
    for (const int32_t partition : topic.partitions) connection.last_fetch.erase({name, partition});
  }
  connection.fetched.insert(connection.last_fetch.begin(), connection.last_fetch.end());
}

// Other consumers with the same client id lose their marks too. Their next fetch restores them.
void ConsumerPositions::keep_only(const Partitions& owned, const std::string& client_id) {
  const auto is_given_up = [&](const TopicPartition& partition) { return !owned.contains(partition); };
  for (auto& [key, connection] : connections_) {
    if (connection.client_id == client_id) std::erase_if(connection.fetched, is_given_up);
  }
}

void ConsumerPositions::on_fault(const RequestSummary& request) {
  if (request.header.api_key != kafka::OffsetFetchRequest::kApiKey) return;
  const std::lock_guard held(mutex_);
  const auto first = first_joins_.find({request.group, request.header.client_id.value_or("")});
  if (first != first_joins_.end()) first->second.needs_offsets = true;
}

void ConsumerPositions::on_closed(ConnectionKey key) {
  const std::lock_guard held(mutex_);
  const auto closed = connections_.extract(key);
  if (!closed || closed.mapped().member_id.empty()) return;
  if (disconnected_.size() == kDisconnectedMembersMax) disconnected_.pop_front();
  disconnected_.emplace_back(closed.mapped().broker, closed.mapped().member_id);
}

bool ConsumerPositions::has_disconnected(BrokerId coordinator, const std::string& member_id) const {
  const std::lock_guard held(mutex_);
  return std::ranges::count(disconnected_, std::pair(coordinator, member_id)) > 0;
}

void ConsumerPositions::on_dropped(ConnectionKey key) {
  const std::lock_guard held(mutex_);
  connections_.at(key).member_id.clear();
}

void ConsumerPositions::on_broker_stopped(BrokerId broker) {
  const std::lock_guard held(mutex_);
  std::erase_if(disconnected_, [&](const auto& member) { return member.first == broker; });
}

void ConsumerPositions::forget(ConnectionKey key, const std::function<bool(const TopicPartition&)>& selects) {
  const std::lock_guard held(mutex_);
  std::erase_if(connections_.at(key).last_fetch, selects);
  std::erase_if(connections_.at(key).fetched, selects);
}

// The connections to all brokers count, because a consumer may go on fetching from a former leader.
size_t ConsumerPositions::consumers_with_position(const std::string& client_id, const TopicPartition& partition) const {
  const std::lock_guard held(mutex_);
  size_t count = 0;
  for (const auto& [key, connection] : connections_) {
    if (connection.client_id == client_id) count += connection.fetched.count(partition);
  }
  return count;
}

bool ConsumerPositions::has_fetched_since_join(const std::string& group, const std::string& client_id,
                                               const TopicPartition& partition) const {
  const std::lock_guard held(mutex_);
  const auto first_join = first_joins_.find({group, client_id});
  const uint64_t joined = first_join != first_joins_.end() ? first_join->second.joined : 0;
  for (const auto& [key, connection] : connections_) {
    if (connection.client_id != client_id) continue;
    if (connection.reading_since > joined && connection.fetched.contains(partition)) return true;
  }
  return false;
}

bool ConsumerPositions::may_be_fetched_only_by_others(const std::string& group, const std::string& client_id,
                                                      const TopicPartition& partition, TimePoint now) const {
  const std::lock_guard held(mutex_);
  const auto first_join = first_joins_.find({group, client_id});
  if (first_join == first_joins_.end()) return false;

  const size_t other_groups = groups_not_joined(client_id);
  const uint64_t fetched_offsets = first_join->second.fetched_offsets;
  const Duration delay_max = other_groups == 0 ? kStartLookupDelayMax : kStartLookupDelayMaxBesideOthers;
  const bool had_time_to_ask = fetched_offsets != 0 && now - first_join->second.began_lookup >= delay_max;
  size_t fetching = 0;
  size_t just_begun = 0;
  bool asked_for_start = false;
  for (const auto& [key, connection] : connections_) {
    if (connection.client_id != client_id) continue;
    // A member that finds no committed offset then asks the leader where to start. franz-go fetches on another
    // connection.
    const bool asked = had_time_to_ask && connection.listed_offsets > fetched_offsets;
    asked_for_start |= asked;
    if (!connection.fetched.contains(partition)) continue;
    if (asked) return false;
    ++fetching;
    if (now - connection.first_fetch.value_or(now) < kGroupLookupDelayMax) ++just_begun;
  }
  return fetching <= other_groups + (asked_for_start ? 0 : just_begun);
}

size_t ConsumerPositions::groups_not_joined(const std::string& client_id) const {
  std::set<std::string> groups;
  for (const auto& [key, connection] : connections_) {
    const std::string& group = connection.looked_up_group;
    if (connection.client_id == client_id && !group.empty() && !first_joins_.contains({group, client_id}))
      groups.insert(group);
  }
  return groups.size();
}

bool ConsumerPositions::reads_committed(const std::string& client_id, const TopicPartition& partition) const {
  const std::lock_guard held(mutex_);
  bool found = false;
  for (const auto& [key, connection] : connections_) {
    if (connection.client_id != client_id || !connection.fetched.contains(partition)) continue;
    if (!connection.read_committed) return false;
    found = true;
  }
  return found;
}

std::vector<std::string> ConsumerPositions::fetched_topics(ConnectionKey key) const {
  const std::lock_guard held(mutex_);
  std::vector<std::string> topics;
  for (const TopicPartition& partition : connections_.at(key).last_fetch) {
    if (topics.empty() || topics.back() != partition.topic) topics.push_back(partition.topic);
  }
  return topics;
}

}  // namespace kz::dev
