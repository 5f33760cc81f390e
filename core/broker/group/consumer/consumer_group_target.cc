// Computes a group's target assignment. Source: TargetAssignmentBuilder.java @ 4.4.0.
#include <algorithm>
#include <tuple>
#include <utility>

#include "core/broker/group/consumer/consumer_group.h"

namespace kz::broker {
namespace {

// The limit on the topics of all distinct subscriptions together, which bounds the assignor's time.
constexpr size_t kDistinctSubscriptionTopicsMax = 1'000'000;
constexpr Duration kTargetRetryBackoff = ms(10'000);

// Returns nullopt if the subscriptions exceed the limit.
std::optional<AssignorInput> make_assignor_input(const std::vector<ConsumerMember*>& members,
                                                 const Subscriptions& subscriptions, const MetadataImage& image) {
  AssignorInput input;
  std::map<std::string_view, size_t> topic_indexes;
  for (const TopicInfo* topic : subscriptions.existing_topics(image)) {
    topic_indexes.emplace(topic->name, input.topics.size());
    input.topics.push_back({topic->id, topic->partition_count()});
  }
  std::map<std::tuple<const std::vector<std::string>&, const std::string&>, size_t> distinct;
  size_t total = 0;
  for (const ConsumerMember* member : members) {
    const std::vector<std::string>& names = member->metadata.subscribed_topic_names;
    const std::string& regex = *member->metadata.subscribed_topic_regex;
    const auto [subscription, added] = distinct.try_emplace(std::tie(names, regex), distinct.size());
    input.members.push_back({subscription->second, &member->target});
    if (!added) continue;
    std::vector<size_t>& topics = input.subscriptions.emplace_back();
    for (const auto* list : {&names, &subscriptions.matching_topics(regex)}) {
      total += list->size();
      if (total > kDistinctSubscriptionTopicsMax) return std::nullopt;
      for (const std::string& name : *list) {
        if (const auto index = topic_indexes.find(name); index != topic_indexes.end()) topics.push_back(index->second);
      }
    }
    std::ranges::sort(topics);
    topics.erase(std::unique(topics.begin(), topics.end()), topics.end());
  }
  return input;
}

}  // namespace

// The assignor that most members name. The order of group.consumer.assignors breaks a tie.
Assignor ConsumerGroup::preferred_assignor() const {
  std::map<Assignor, size_t> votes;
  for (const auto& [member_id, member] : members_) {
    if (const auto assignor = config_.enabled_assignor(member.metadata.server_assignor)) ++votes[*assignor];
  }
  return *std::ranges::max_element(config_.assignors, {}, [&](Assignor assignor) { return votes[assignor]; });
}

void ConsumerGroup::compute_target(const HeartbeatEnvironment& environment) {
  // Static members come first, by instance id. Their ranges then stay the same when they get new member ids.
  std::vector<ConsumerMember*> ordered;
  for (const auto& [instance_id, member_id] : static_members_) ordered.push_back(&members_.at(member_id));
  for (auto& [member_id, member] : members_) {
    if (!member.metadata.instance_id) ordered.push_back(&member);
  }
  next_target_time_ = environment.now.mono + kTargetRetryBackoff;
  const std::optional<AssignorInput> input = make_assignor_input(ordered, subscriptions_, environment.image);
  if (!input) {
    return log_.error(
        "Cannot assign the partitions of group {}: its distinct subscriptions have more than {} topics in total. Give "
        "its members the same subscription, or split the group",
        id_, kDistinctSubscriptionTopicsMax);
  }
  size_t bytes = 0;
  for (const auto& topic : input->topics) bytes += kAssignedPartitionBytes * static_cast<size_t>(topic.partitions);
  ClientBudget::Reservation memory = environment.memory.reserve(environment.client, bytes, target_memory_);
  if (!memory) {
    return log_.error(
        "Cannot assign the partitions of group {}: they need {} bytes, and the budget for group members is exhausted. "
        "Look for clients that create many groups, or give the broker more memory",
        id_, bytes);
  }
  target_memory_ = std::move(memory);

  const Assignor assignor = preferred_assignor();
  std::vector<PartitionIds> targets = assign_partitions(assignor, *input);
  for (size_t i = 0; i < ordered.size(); ++i) {
    if (targets[i] == ordered[i]->target) continue;
    ordered[i]->target = std::move(targets[i]);
    store_target(*ordered[i]);
  }
  target_epoch_ = epoch_;
  store_target_epoch(environment.now.wall_ms);
  // Requests on different threads may carry slightly older times, so an interval of 0 needs its own case.
  const bool batches = config_.assignment_interval_ms > 0;
  next_target_time_ = batches ? environment.now.mono + ms(config_.assignment_interval_ms) : TimePoint{INT64_MIN};
  log_.info("Computed a new target assignment for epoch {} of the consumer group {} with the {} assignor: {} members.",
            epoch_, id_, assignor_name(assignor), members_.size());
}

}  // namespace kz::broker
