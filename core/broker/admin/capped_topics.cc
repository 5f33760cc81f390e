#include "core/broker/admin/capped_topics.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>
#include <vector>

#include "core/broker/admin/topic_rules.h"
#include "core/broker/zk/zk_batch.h"
#include "core/broker/zk/zk_reads.h"
#include "core/config/internal_replication.h"
#include "core/kafka/config_resource.h"
#include "core/kafka/internal_topics.h"
#include "core/kafka/znode/paths.h"
#include "core/text/number.h"

namespace kz::broker {
namespace {

constexpr Duration kGrowthDelay = ms(200);  // combines the changes of a burst
constexpr Duration kGrowthRetryDelay = ms(5000);
// No partition has this many replicas.
constexpr int32_t kChosenFactor = INT16_MAX;

std::string reached_factor_path(const std::string& topic) { return zkpath::topic(topic) + "/kz_replicas"; }

// Adds brokers until there are `count`, or none is left. Prefers a rack without a replica, and then the broker with the
// fewest replicas in `load`.
std::vector<BrokerId> with_more_replicas(const ControllerContext& context, const TopicPartition& tp,
                                         std::vector<BrokerId> replicas, int32_t count,
                                         std::map<BrokerId, int32_t>& load) {
  const auto cost = [&](BrokerId id) {
    const std::optional<std::string>& rack = context.live.at(id).rack;
    const bool shares_rack = rack && std::ranges::any_of(replicas, [&](BrokerId other) {
                               return context.live.contains(other) && context.live.at(other).rack == rack;
                             });
    return std::tuple(shares_rack, load[id], id);
  };
  std::vector<BrokerId> candidates = zkdata::without(context.live_brokers(), replicas);
  std::erase_if(candidates, [&](BrokerId id) { return !context.replica_online(id, tp); });
  while (std::ssize(replicas) < count && !candidates.empty()) {
    const auto best = std::ranges::min_element(candidates, {}, cost);
    replicas.push_back(*best);
    ++load[*best];
    candidates.erase(best);
  }
  return replicas;
}

}  // namespace

ZkOp keep_replication_factor(const std::string& topic) {
  return ZkOp::create(reached_factor_path(topic), std::to_string(kChosenFactor));
}

GrowthStep plan_growth(const ControllerContext& context, const std::string& topic, std::optional<int32_t> recorded,
                       int32_t factor) {
  GrowthStep step;
  const auto found = context.topics.find(topic);
  if (found == context.topics.end() || found->second.partitions.empty() || context.queued_for_deletion(topic))
    return step;

  int32_t smallest = INT32_MAX;
  bool is_settled = true;
  std::map<BrokerId, int32_t> load;
  for (const auto& [index, partition] : found->second.partitions) {
    smallest = std::min(smallest, static_cast<int32_t>(partition.assignment.origin().size()));
    is_settled &= !partition.assignment.being_reassigned();
    for (const BrokerId id : partition.assignment.replicas) ++load[id];
  }
  if (!recorded || smallest > *recorded) step.reached = smallest;
  if (recorded != smallest || !is_settled) return step;

  for (const auto& [index, partition] : found->second.partitions) {
    const TopicPartition tp{topic, index};
    // Without a leader, a new replica has nothing to copy.
    if (!partition.leadership || !context.replica_online(partition.leadership->leader, tp)) continue;
    std::vector<BrokerId> replicas = with_more_replicas(context, tp, partition.assignment.replicas, factor, load);
    if (replicas != partition.assignment.replicas) step.targets[tp] = std::move(replicas);
  }
  return step;
}

void CappedTopics::on_metadata() {
  if (!broker_.config().kz_internal_topics_replication_cap || !controller_.active()) return;
  changed_ = true;
  if (!pending_) check_after(kGrowthDelay);
}

void CappedTopics::check_after(Duration delay) {
  pending_ = true;
  executor_.after(delay, lifetime_.guard([this] {
    changed_ = false;
    tasks_.spawn(check_topics(), [this](bool complete) {
      pending_ = false;
      if (controller_.active() && (changed_ || !complete)) check_after(complete ? kGrowthDelay : kGrowthRetryDelay);
    });
  }));
}

Task<bool> CappedTopics::check_topics() {
  // A failover sends the metadata before it is complete.
  if (!controller_.ready()) changed_ = true;
  auto offsets = check_topic(std::string(kafka::kOffsetsTopic));
  const bool offsets_complete = co_await offsets;
  auto transactions = check_topic(std::string(kafka::kTransactionsTopic));
  const bool transactions_complete = co_await transactions;
  co_return offsets_complete&& transactions_complete;
}

Task<bool> CappedTopics::check_topic(std::string topic) {
  if (!controller_.ready() || !controller_.context().topics.contains(topic)) co_return true;
  const std::string path = reached_factor_path(topic);
  auto reading = zk_send(zk_, ZkRequest::get(path));
  const ZkResult node = co_await reading;
  if (read_failed(node) || !controller_.ready()) co_return false;

  std::optional<int32_t> recorded;
  if (node.ok()) recorded = parse_integer<int32_t>(node.data).value_or(kChosenFactor);
  GrowthStep step =
      plan_growth(controller_.context(), topic, recorded, auto_topic(topic, broker_.config()).replication_factor);
  if (!step.targets.empty()) {
    auto starting = start_reassignments(topic, std::move(step.targets));
    co_return co_await starting;
  }
  if (!step.reached) co_return true;

  // The record comes last, so that the next controller repeats this step if it is interrupted.
  if (recorded && topic == kafka::kTransactionsTopic) {
    auto raising = raise_min_isr(*recorded, *step.reached);
    const bool raised = co_await raising;
    if (!raised) co_return false;
  }
  const std::string text = std::to_string(*step.reached);
  ZkRequest write = recorded ? ZkRequest::set(path, text, node.stat.version) : ZkRequest::create(path, text);
  auto writing = zk_send(zk_, std::move(write));
  const ZkResult written = co_await writing;
  if (written.ok()) changed_ = true;  // there may be brokers for the next step
  co_return written.ok();
}

Task<bool> CappedTopics::start_reassignments(std::string topic, ReassignmentTargets targets) {
  log_.info("Adding replicas to {} partitions of {}, because more brokers have joined", targets.size(), topic);
  Future<std::optional<ReassignmentErrors>> started;
  controller_.alter_reassignments(std::move(targets), started.callback());
  const std::optional<ReassignmentErrors> errors = co_await started;
  if (!errors) co_return false;
  for (const auto& [tp, error] : *errors) {
    if (error.ok()) continue;
    log_.warn("Cannot add replicas to {} yet: {} {}", tp.text(), kafka::error_name(error.code), error.message);
    co_return false;
  }
  co_return true;
}

// Replaces only the value that the cap has caused.
Task<bool> CappedTopics::raise_min_isr(int32_t old_factor, int32_t new_factor) {
  const std::string topic(kafka::kTransactionsTopic);
  const int32_t before = config::capped_transaction_min_isr(broker_.config(), old_factor);
  const int32_t after = config::capped_transaction_min_isr(broker_.config(), new_factor);
  if (after <= before || broker_.configs().log_config(topic).min_insync_replicas != before) co_return true;
  // Transactions would fail on a partition that has lost its new replicas again.
  for (const auto& [index, partition] : controller_.context().topics.at(topic).partitions) {
    if (!partition.leadership || std::ssize(partition.leadership->isr) < after) co_return false;
  }

  std::vector<ConfigAlteration> alterations(1);
  alterations[0].resource_type = kafka::config_resource::kTopic;
  alterations[0].resource_name = topic;
  alterations[0].entries.push_back({"min.insync.replicas", ConfigAlteration::Op::kSet, std::to_string(after)});
  Future<std::vector<ApiError>> altered;
  configs_.alter_configs(std::move(alterations), AlterMode::kApply, altered.callback());
  const std::vector<ApiError> results = co_await altered;
  if (results.front().ok()) {
    log_.info("Raised min.insync.replicas of {} to {}, because it has {} replicas", topic, after, new_factor);
  } else {
    log_.warn("Cannot raise min.insync.replicas of {} yet: {} {}", topic, kafka::error_name(results.front().code),
              results.front().message);
  }
  co_return results.front().ok();
}

}  // namespace kz::broker
