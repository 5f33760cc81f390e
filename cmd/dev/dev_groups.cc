#include "cmd/dev/dev_groups.h"

#include "cmd/dev/cluster/dev_broker.h"
#include "core/admin/record_lag.h"
#include "core/broker/group/coordinator.h"
#include "core/kafka/consumer_protocol.h"
#include "core/text/join.h"

namespace kz::dev {
namespace {

constexpr Duration kCoordinatorTimeout = ms(30'000);
constexpr int64_t kLagReadBytes = 256 << 10;

void add_consumer_members(const broker::ConsumerGroup::Description& group, GroupStatus& out) {
  out.state = group.group_state;
  for (const auto& member : group.members) {
    out.topics.insert(member.subscribed_topic_names.begin(), member.subscribed_topic_names.end());
    for (const auto& topic : member.assignment.topic_partitions) {
      out.topics.insert(topic.topic_name);  // it may match a regular expression
      for (const int32_t partition : topic.partitions) out.owners[{topic.topic_name, partition}] = out.members.size();
    }
    out.members.push_back({member.member_id, member.client_id, member.instance_id});
  }
}

void add_classic_members(const broker::GroupCoordinator::Description& group, GroupStatus& out) {
  out.state = group.state;
  for (const auto& member : group.members) {
    // The members of other groups, such as the workers of Kafka Connect, have no partitions.
    if (group.protocol_type == "consumer") {
      if (const auto subscription = kafka::decode_subscription(member.metadata))
        out.topics.insert(subscription->topics.begin(), subscription->topics.end());
      const auto assignment = kafka::decode_assignment(member.assignment).value_or(kafka::ConsumerProtocolAssignment());
      for (const auto& topic : assignment.assigned_partitions) {
        for (const int32_t partition : topic.partitions) out.owners[{topic.topic, partition}] = out.members.size();
      }
    }
    out.members.push_back({member.id, member.client_id, member.instance_id});
  }
}

kafka::ErrorCode read_group(broker::GroupCoordinator& coordinator, const std::string& group, GroupStatus& out) {
  using kafka::ErrorCode;
  if (const auto consumers = coordinator.describe_consumer_group(group); consumers.error_code == ErrorCode::kNone) {
    add_consumer_members(consumers, out);
  } else {
    const auto classic = coordinator.describe(group);
    if (classic.error != ErrorCode::kNone) return classic.error;
    add_classic_members(classic, out);
  }

  std::map<TopicPartition, broker::OffsetMetadataManager::FetchedOffset> offsets;
  const ErrorCode error = coordinator.offsets().fetch(group, std::nullopt, false, offsets);
  for (const auto& [partition, fetched] : offsets) out.committed[partition] = fetched.value.offset;
  return error;
}

Fallible<GroupStatus> describe_group(DevCluster& cluster, const std::string& group) {
  GroupStatus out;
  const auto coordinator = cluster.snapshot().find("coordinator:" + group);
  if (!coordinator && coordinator.error().code == Errc::kNotFound) return out;
  KZ_RETURN_IF_ERROR(coordinator);

  out.coordinator = coordinator->id;
  out.image = coordinator->image;
  kafka::ErrorCode error = kafka::ErrorCode::kCoordinatorNotAvailable;
  cluster.with_broker(out.coordinator, [&](DevBroker& b) { error = read_group(*b.services().groups, group, out); });
  if (error == kafka::ErrorCode::kNone) return out;
  return failure(fmt::format("cannot describe group {}: {}", group, kafka::error_name(error)));
}

// Returns the partitions of those topics that exist, with their leaders.
std::map<TopicPartition, BrokerId> leaders_of(const std::set<std::string>& topics, const broker::MetadataImage& image) {
  std::map<TopicPartition, BrokerId> leaders;
  for (const std::string& name : topics) {
    const broker::TopicInfo* const topic = image.topic(name);
    if (topic == nullptr) continue;
    for (const auto& [number, partition] : topic->partitions) leaders[{name, number}] = partition.leader;
  }
  return leaders;
}

// Returns the groups of all running coordinators, by id.
Fallible<std::map<std::string, GroupStatus>> describe_all_groups(DevCluster& cluster) {
  std::map<std::string, GroupStatus> groups;
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  for (const ServerStatus& server : cluster.snapshot().brokers) {
    cluster.with_broker(server.id, [&](DevBroker& b) {
      std::vector<broker::GroupCoordinator::Overview> listed;
      error = b.services().groups->list({}, {}, listed);
      for (const auto& group : listed) {
        groups[group.id].coordinator = server.id;
        read_group(*b.services().groups, group.id, groups[group.id]);
      }
    });
    if (error != kafka::ErrorCode::kNone) return failure(server.title() + " is loading its groups");
  }
  return groups;
}

Fallible<void> check_positions(DevCluster& cluster, const std::string& group, const GroupStatus& status) {
  const std::map<TopicPartition, BrokerId> leaders = leaders_of(status.topics, *status.image);
  if (leaders.empty() && !status.topics.empty())
    return failure(fmt::format("no topic of group {} exists: {}", group, join(status.topics, ", ")));
  KZ_TRY(const auto all_groups, describe_all_groups(cluster));
  TimePoint now;
  cluster.with_broker(status.coordinator, [&](DevBroker& b) { now = b.reactor().clock(); });

  for (const auto& [partition, leader] : leaders) {
    // Between the two rounds of a cooperative rebalance, the group is stable, but the moving partitions have no owner.
    const auto owner = status.owners.find(partition);
    if (owner == status.owners.end())
      return failure(fmt::format("no member of group {} is assigned {}", group, partition.text()));
    if (leader == kNoLeader) continue;

    const GroupStatus::Member& member = status.members[owner->second];
    // A static member does not leave its group when it closes, and its last fetch may still be waiting.
    if (cluster.traffic().positions.has_disconnected(status.coordinator, member.id))
      return failure(fmt::format("member {} of group {} has disconnected", member.id, group));

    const size_t fetching = cluster.traffic().positions.consumers_with_position(member.client_id, partition);
    if (fetching == 0) {
      return failure(
          fmt::format("member {} of group {} has not fetched {}", member.id, group, partition.text()),
          "most consumers fetch only if they are polled during the wait, and none fetches a paused partition");
    }

    // With a committed offset, the member skips nothing, whichever client has fetched.
    if (!status.committed.contains(partition) &&
        !cluster.traffic().positions.has_fetched_since_join(group, member.client_id, partition)) {
      return failure(fmt::format("member {} of group {} has not fetched {}; an older consumer with its client.id has",
                                 member.id, group, partition.text()),
                     "give each consumer its own client.id, or poll all of them");
    }

    if (!status.committed.contains(partition) &&
        cluster.traffic().positions.may_be_fetched_only_by_others(group, member.client_id, partition, now)) {
      return failure(fmt::format("member {} of group {} has not looked up its position in {}; a consumer outside the "
                                 "group may have the same client.id",
                                 member.id, group, partition.text()),
                     "give each consumer its own client.id, or poll all of them");
    }

    // All consumers of librdkafka have the same client id by default, and so have those of franz-go. If several groups
    // read the partition under that id, a fetch may belong to any of them, so all of them must have fetched.
    std::vector<std::string> alike;
    for (const auto& [id, other] : all_groups) {
      const auto reader = other.owners.find(partition);
      if (reader == other.owners.end()) continue;
      const GroupStatus::Member& rival = other.members[reader->second];
      const bool gone = id != group && cluster.traffic().positions.has_disconnected(other.coordinator, rival.id);
      if (rival.client_id == member.client_id && !gone) alike.push_back(id);
    }
    if (fetching >= alike.size()) continue;
    return failure(fmt::format("the groups {} read {} with the same client.id '{}', and only {} of them fetched it",
                               join(alike, ", "), partition.text(), member.client_id, fetching),
                   "give each consumer its own client.id, or poll all of them");
  }
  return {};
}

enum class AbortedRecords : uint8_t { kCounted, kSkipped };

// Reads the log directly, because a client's fetches would be subject to faults and count as traffic. The records of
// open transactions count. It stops reading when it has found more than `enough`.
int64_t count_records(PartitionLog& log, std::optional<Offset> committed, AbortedRecords aborted, int64_t enough) {
  admin::UnreadRecords unread(committed, log.log_start_offset(), log.log_end_offset());
  client::RecordReader reader(false);
  while (unread.position < unread.end && unread.counted <= enough) {
    const auto read = log.read_committed(unread.position, kLagReadBytes, unread.end, ReadLimit::kAtLeastOneBatch);
    if (!read) break;
    const auto records = read_into_memory(read->records);
    if (!records) break;
    const Offset next = client::end_of_records(records->bytes(), unread.position);
    client::FetchedChunk chunk{{}, *records, unread.position, next, aborted == AbortedRecords::kSkipped, {}};
    for (const AbortedTxn& txn : read->aborted) chunk.aborted.emplace_back(txn.producer_id, txn.first_offset);
    std::ranges::sort(chunk.aborted, {}, &std::pair<int64_t, Offset>::second);
    if (next == chunk.from || !unread.count(reader, chunk, [] { return true; })) break;
  }
  return unread.lag();
}

// Only a member with isolation.level=read_uncommitted will read the records of aborted transactions.
AbortedRecords aborted_records_for(DevCluster& cluster, const GroupStatus& status, const TopicPartition& partition) {
  const auto owner = status.owners.find(partition);
  const bool skipped = owner == status.owners.end() ||
                       cluster.traffic().positions.reads_committed(status.members[owner->second].client_id, partition);
  return skipped ? AbortedRecords::kSkipped : AbortedRecords::kCounted;
}

// It covers whole topics, like `kz lag`.
Fallible<void> check_lag(DevCluster& cluster, const std::string& group, const GroupStatus& status, int64_t lag_max) {
  std::set<std::string> topics = status.topics;
  for (const auto& [partition, offset] : status.committed) topics.insert(partition.topic);
  const std::map<TopicPartition, BrokerId> leaders = leaders_of(topics, *status.image);
  if (leaders.empty()) return failure("group " + group + " reads no topic that exists");

  int64_t total = 0;
  std::string example;
  for (const auto& [partition, leader] : leaders) {
    const auto committed = status.committed.find(partition);
    const Offset position = committed != status.committed.end() ? committed->second : -1;
    const AbortedRecords aborted = aborted_records_for(cluster, status, partition);
    std::optional<int64_t> lag;
    cluster.with_broker(leader, [&](DevBroker& b) {
      const auto replica = b.services().broker.replicas().find(partition.topic, partition.partition);
      if (replica) lag = count_records(replica->log(), admin::committed_position(position), aborted, lag_max);
    });
    if (!lag) return failure(partition.text() + " has no running leader");
    if (*lag <= 0) continue;
    total += *lag;
    example = position < 0 ? "it has committed no offset for " + partition.text()
                           : fmt::format("its offset for {} is {}", partition.text(), position);
  }
  if (total <= lag_max) return {};
  return failure(fmt::format("group {} has a lag of {}, and {}", group, total, example));
}

Fallible<void> check_goal(DevCluster& cluster, const std::string& group, const GroupStatus& status, GroupGoal goal) {
  const int64_t count = std::ssize(status.members);
  if (goal.members == 0 && count == 0 && !goal.lag) return {};
  if (status.state == "Dead") return failure("group " + group + " does not exist");

  const bool settled = status.state == "Stable" || (goal.lag && status.state == "Empty");
  if (!settled || goal.members.value_or(count) != count)
    return failure(fmt::format("group {} is {}, and its number of members is {}", group, status.state, count));
  return goal.lag ? check_lag(cluster, group, status, *goal.lag) : check_positions(cluster, group, status);
}

// Waits for a coordinator that is being elected or is loading the group.
Fallible<GroupStatus> describe_group_when_ready(DevCluster& cluster, const std::string& group) {
  GroupStatus status;
  KZ_RETURN_IF_ERROR(cluster.wait_until(kCoordinatorTimeout, [&]() -> Fallible<void> {
    KZ_TRY(status, describe_group(cluster, group));
    return {};
  }));
  return status;
}

}  // namespace

Fallible<GroupStatus> check_group(DevCluster& cluster, const std::string& group, GroupGoal goal) {
  KZ_TRY(GroupStatus status, describe_group(cluster, group));
  KZ_RETURN_IF_ERROR(check_goal(cluster, group, status, goal));
  return status;
}

Fallible<std::vector<std::string>> find_members(DevCluster& cluster, const std::string& group,
                                                const std::optional<std::string>& name) {
  KZ_TRY(const GroupStatus status, describe_group_when_ready(cluster, group));
  if (status.state == "Dead") return failure("group " + group + " does not exist", "", Errc::kNotFound);
  if (status.members.empty()) return failure("group " + group + " has no members", "", Errc::kNotFound);

  std::vector<std::string> ids;
  for (const GroupStatus::Member& member : status.members) {
    if (!name || name == member.id || name == member.instance_id || name == member.client_id) ids.push_back(member.id);
  }
  if (!ids.empty()) return ids;
  return failure(fmt::format("group {} has no member {}", group, *name),
                 "its members are " + join(status.members, ", ", &GroupStatus::Member::id), Errc::kNotFound);
}

Fallible<void> evict_members(DevCluster& cluster, const std::string& group, const std::vector<std::string>& ids) {
  KZ_TRY(const GroupStatus status, describe_group_when_ready(cluster, group));
  std::vector<broker::MemberIdentity> members;
  for (const std::string& id : ids) members.push_back({id, std::nullopt, "kz dev evict"});

  kafka::ErrorCode error = kafka::ErrorCode::kCoordinatorNotAvailable;
  cluster.with_broker(status.coordinator, [&](DevBroker& b) {
    b.reactor().run_sync([&] {
      std::vector<kafka::ErrorCode> ignored;  // a member may have left meanwhile
      error = b.services().groups->leave(group, members, {b.reactor().now(), &b.reactor()}, ignored);
    });
  });
  if (error == kafka::ErrorCode::kNone) return {};
  return failure(fmt::format("cannot evict the members of group {}: {}", group, kafka::error_name(error)));
}

}  // namespace kz::dev
