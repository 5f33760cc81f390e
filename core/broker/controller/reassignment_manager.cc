#include "core/broker/controller/reassignment_manager.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "core/broker/zk/zk_reads.h"
#include "core/kafka/znode/paths.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

// Marks the partitions that these replicas lead as offline, so that the next election replaces them. Returns those
// partitions.
std::vector<TopicPartition> mark_led_partitions_offline(ControllerContext& context,
                                                        const std::vector<PartitionReplica>& replicas) {
  std::vector<TopicPartition> marked;
  for (const auto& [tp, id] : replicas) {
    ControllerContext::Partition* p = context.partition(tp);
    if (!p || !p->leadership || p->leadership->leader != id) continue;
    p->state = PartitionState::kOffline;
    marked.push_back(tp);
  }
  return marked;
}

}  // namespace

Task<> ReassignmentManager::alter(ReassignmentTargets targets, ReassignDone done) {
  std::optional<ReassignmentErrors> results;
  if (events_.is_active()) {
    ReassignmentPlan plan = plan_reassignments(context_, targets, true);
    results = std::move(plan.rejected);
    std::vector<TopicPartition> partitions;
    for (const auto& [tp, assignment] : plan.next) partitions.push_back(tp);
    // This request supersedes /admin/reassign_partitions. Remove the entries, or the next controller would apply them.
    co_await unlist(partitions, UnlistReason::kObsolete);
    ReassignmentErrors begun = co_await reassign(std::move(plan.next));
    results->merge(begun);
  }
  events_.post([d = std::move(done), r = std::move(results)]() mutable { d(std::move(r)); });
}

// Reads /admin/reassign_partitions and sets a watch on it.
Task<ZkResult> ReassignmentManager::read_znode() {
  ZkResult node = co_await zk_.call(ZkRequest::get(zkpath::kReassign, true));
  while (node.code == ZkCode::kNoNode) {
    // getData sets no watch on a missing znode.
    const ZkResult existing = co_await zk_.call(ZkRequest::exists(zkpath::kReassign, true));
    if (!zk_.check_read(existing, zkpath::kReassign, ZkWatch::kDataChanged) || !existing.ok()) break;
    node = co_await zk_.call(ZkRequest::get(zkpath::kReassign, true));
  }
  zk_.check_read(node, zkpath::kReassign, ZkWatch::kDataChanged);
  co_return node;
}

Task<> ReassignmentManager::process_znode() {
  const ZkResult node = co_await read_znode();
  if (!node.ok()) co_return;
  const auto listed = zkdata::decode_reassignment(node.data);
  // The znode has nothing to execute, and would block later reassignments, which must create it.
  if (!listed || listed->empty()) {
    if (!listed) log_.error("Removing {} because it cannot be parsed: {}", zkpath::kReassign, node.data);
    ZkOp op = ZkOp::remove(zkpath::kReassign, node.stat.version);
    co_await zk_.write(std::move(op));
    co_return;
  }

  // Start the valid entries. They stay listed until they complete, but failed ones are removed now.
  ReassignmentPlan plan = plan_reassignments(context_, plan_listed(context_, *listed), false);
  ReassignmentErrors failed = co_await reassign(std::move(plan.next));
  std::erase_if(failed, [](const auto& result) { return result.second.ok(); });
  failed.merge(plan.rejected);
  if (failed.empty()) co_return;

  std::vector<TopicPartition> partitions;
  for (const auto& [tp, error] : failed) {
    log_.warn("Rejected the reassignment in {} for {}-{}: {} {}", zkpath::kReassign, tp.topic, tp.partition,
              kafka::error_name(error.code), error.message);
    partitions.push_back(tp);
  }
  co_await unlist(std::move(partitions), UnlistReason::kObsolete);
}

Task<> ReassignmentManager::unlist(std::vector<TopicPartition> partitions, UnlistReason reason) {
  for (int tries = 0; !partitions.empty(); ++tries) {
    if (tries > 0) co_await zk_.back_off(tries);
    const ZkResult node = co_await read_znode();
    const auto listed = node.ok() ? zkdata::decode_reassignment(node.data) : fail(Errc::kNotFound);
    if (!listed) co_return;
    const ListedReplicas left = plan_unlisting(context_, *listed, partitions, reason);
    if (left.size() == listed->size()) co_return;
    ZkOp op = left.empty() ? ZkOp::remove(zkpath::kReassign, node.stat.version)
                           : ZkOp::set(zkpath::kReassign, zkdata::encode_reassignment(left), node.stat.version);
    const std::vector<ZkOpResult> written = co_await zk_.write(std::move(op));
    if (written[0].code != ZkCode::kBadVersion) co_return;
  }
}

// Each assignment in `next` lists the target replicas, followed by those that are to be removed at the end.
Task<ReassignmentErrors> ReassignmentManager::reassign(PartitionAssignments next) {
  // Leaders may have updated their ISRs directly in ZooKeeper.
  std::vector<TopicPartition> partitions;
  for (const auto& [tp, assignment] : next) partitions.push_back(tp);
  co_await partitions_.reload_states(partitions);

  // An added replica must start outside the ISR. Otherwise it could be elected before it has caught up.
  ReassignmentErrors results = co_await remove_stale_isr_members(next);
  // Both steps may have taken away the ISR member on which plan_reassignments() has relied.
  results.merge(check_dropped_replicas(context_, next));
  for (const auto& [tp, error] : results) next.erase(tp);

  // Store the assignments before the first step, so that the next controller can resume. Only the stored ones go on.
  ReassignmentErrors stored = co_await store_assignments(next);
  results.merge(stored);
  std::erase_if(next, [&](const auto& entry) { return !results[entry.first].ok(); });

  // A replica is dropped if an earlier reassignment was adding it, and `next` cancels or replaces that reassignment.
  const std::vector<PartitionReplica> dropped = plan_dropped_replicas(context_, next);
  std::erase_if(partitions, [&](const TopicPartition& tp) { return !next.contains(tp); });
  for (auto& [tp, assignment] : next) {
    if (ControllerContext::Partition* p = context_.partition(tp)) p->assignment = std::move(assignment);
  }
  mark_led_partitions_offline(context_, dropped);

  // Elect leaders for partitions whose leader was dropped, and for leaderless ones that may now have a live replica.
  // The dropped replicas are removed even if no leader is elected, because `next` keeps a member of the ISR.
  co_await partitions_.trigger_online_state_change(partitions);
  co_await replicas_.remove(dropped);

  // A reassignment whose target replicas are all in sync can finish now. So can one that adds and removes nothing,
  // such as a cancellation, whatever its ISR. For the others, a new leader epoch makes the added replicas start to
  // fetch.
  std::vector<TopicPartition> complete;
  std::vector<TopicPartition> waiting;
  for (const TopicPartition& tp : partitions) {
    (reassignment_complete(context_, tp) ? complete : waiting).push_back(tp);
  }
  co_await renew_leader_epochs(std::move(waiting));
  co_await finish(std::move(complete));
  co_return results;
}

Task<ReassignmentErrors> ReassignmentManager::remove_stale_isr_members(PartitionAssignments next) {
  ReassignmentErrors rejected;
  std::vector<PartitionReplica> stale = stale_isr_members(context_, next);
  if (stale.empty()) co_return rejected;

  // A stale member may even be the leader. Its successor is elected first, so that the partition stays online.
  co_await partitions_.trigger_online_state_change(mark_led_partitions_offline(context_, stale));
  co_await replicas_.set_offline(std::move(stale));

  for (const auto& [tp, id] : stale_isr_members(context_, next)) {
    rejected[tp] = {ErrorCode::kInvalidReplicaAssignment,
                    fmt::format("Broker {} is still in the ISR of {} from an earlier assignment, and the controller "
                                "could not remove it. Check {} and the controller's log, or choose another broker.",
                                id, tp.text(), zkpath::state(tp))};
  }
  co_return rejected;
}

Task<> ReassignmentManager::replace_dropped_leaders() {
  std::vector<PartitionReplica> dropped = dropped_leaders(context_);
  for (const auto& [tp, id] : dropped) {
    log_.warn("Replacing broker {} as the leader of {}, because it is no longer a replica. It keeps its log", id,
              tp.text());
  }
  // An offline election skips a partition in postponed_failures, which would then lose its leader below. The first
  // election does not, and it leaves the ISR as it is. The second is for those whose successor is not in the target.
  const std::vector<TopicPartition> led = mark_led_partitions_offline(context_, dropped);
  co_await partitions_.elect(led, ElectionKind::kReassign, UncleanElection::kIfConfigured);
  co_await partitions_.trigger_online_state_change(led);
  co_await replicas_.set_offline(std::move(dropped));
}

Task<> ReassignmentManager::resume(std::vector<TopicPartition> partitions) {
  PartitionAssignments unchanged;
  for (const TopicPartition& tp : partitions) unchanged[tp] = context_.partition(tp)->assignment;
  if (!unchanged.empty()) co_await reassign(std::move(unchanged));
}

Task<> ReassignmentManager::complete(std::vector<TopicPartition> candidates) {
  std::erase_if(candidates, [this](const TopicPartition& tp) {
    const ControllerContext::Partition* p = context_.partition(tp);
    const bool ongoing = p && p->assignment.being_reassigned() && !context_.queued_for_deletion(tp.topic);
    return !ongoing || !reassignment_complete(context_, tp);
  });
  co_await finish(std::move(candidates));
}

// Updates only the given partitions in each topic znode, because partitions may have been added since it was last read.
Task<ReassignmentErrors> ReassignmentManager::store_assignments(PartitionAssignments next) {
  ReassignmentErrors results;
  std::map<std::string, std::vector<TopicPartition>> topics;
  for (const auto& [tp, assignment] : next) topics[tp.topic].push_back(tp);

  for (int tries = 0; !topics.empty(); ++tries) {
    if (tries > 0) co_await zk_.back_off(tries);
    std::vector<ZkRequest> reads;
    for (const auto& [name, partitions] : topics) reads.push_back(ZkRequest::get(zkpath::topic(name)));
    const std::vector<ZkResult> nodes = co_await zk_.batch(std::move(reads));

    // Put the new assignments into each topic's znode. A topic that has them already needs no write.
    std::vector<ZkOp> ops;
    std::vector<std::string> written;
    size_t i = 0;
    for (const auto& [name, partitions] : topics) {
      const ZkResult& node = nodes[i++];
      auto topic = node.ok() ? zkdata::decode_topic(node.data) : fail(Errc::kNotFound);
      bool changed = false;
      for (const TopicPartition& tp : partitions) {
        results[tp] =
            topic ? ApiError{} : ApiError{ErrorCode::kUnknownTopicOrPartition, "The partition does not exist."};
        if (read_failed(node)) results[tp] = {ErrorCode::kUnknownServerError, read_failure(node)};
        if (!topic || topic->partitions[tp.partition] == next[tp]) continue;
        topic->partitions[tp.partition] = next[tp];
        changed = true;
      }
      if (!changed) continue;
      ops.push_back(ZkOp::set(zkpath::topic(name), zkdata::encode_topic(*topic), node.stat.version));
      written.push_back(name);
    }

    // A topic whose znode has changed since the read goes into the next round.
    const std::vector<ZkOpResult> write_results = co_await zk_.write(std::move(ops));
    std::map<std::string, std::vector<TopicPartition>> stale;
    for (size_t k = 0; k < written.size(); ++k) {
      const ZkCode code = write_results[k].code;
      if (code == ZkCode::kOk) continue;
      if (code == ZkCode::kBadVersion) {
        stale[written[k]] = std::move(topics[written[k]]);
        continue;
      }
      log_.error("Failed to write the replica assignment of topic {}: ZooKeeper returned {}", written[k],
                 zk_code_name(code));
      for (const TopicPartition& tp : topics[written[k]]) {
        results[tp] = {ErrorCode::kUnknownServerError,
                       std::string(kafka::error_message(ErrorCode::kUnknownServerError))};
      }
    }
    topics = std::move(stale);
  }
  co_return results;
}

Task<> ReassignmentManager::renew_leader_epochs(std::vector<TopicPartition> partitions) {
  PartitionErrors results;
  for (int tries = 0; !partitions.empty(); ++tries) {
    if (tries > 0) {
      co_await zk_.back_off(tries);
      co_await partitions_.reload_states(partitions);
    }
    partitions = co_await partitions_.write_states(plan_new_epochs(context_, partitions), results);
  }

  for (const auto& [tp, code] : results) {
    ControllerContext::Partition* p = context_.partition(tp);
    if (!p || code != ErrorCode::kNone) continue;
    for (const BrokerId id : p->assignment.adding) p->replicas.try_emplace(id, ReplicaState::kOnline);
    // Only added replicas get is_new. The others must not create an empty log in place of one in an offline directory.
    if (!context_.queued_for_deletion(tp.topic)) batch_.add_leader_and_isr(p->assignment.adding, tp, ReplicaAge::kNew);
  }
  batch_.flush();
}

// Completes reassignments whose target replicas are all in the ISR: it moves the leadership into the target if
// necessary, and then deletes the other replicas. It also gets the partitions with no replica to add or remove, as
// after a cancellation, which may have any ISR, no leader or no state.
Task<> ReassignmentManager::finish(std::vector<TopicPartition> partitions) {
  if (partitions.empty()) co_return;
  const auto led_by_target = [this](const TopicPartition& tp) {
    const ControllerContext::Partition& p = *context_.partition(tp);
    const BrokerId leader = p.leadership ? p.leadership->leader : kNoLeader;
    return std::ranges::count(p.assignment.replicas, leader) > 0 && context_.replica_online(leader, tp);
  };

  // Switch to the target assignment in memory. `leaderless` gets the partitions whose leader is offline or is not in
  // the target, and `led` those that keep their leader.
  PartitionAssignments before;
  std::vector<TopicPartition> leaderless;
  std::vector<TopicPartition> led;
  for (const TopicPartition& tp : partitions) {
    ControllerContext::Partition& p = *context_.partition(tp);
    before[tp] = p.assignment;
    p.assignment = {before[tp].target(), {}, {}};
    (led_by_target(tp) ? led : leaderless).push_back(tp);
    log_.info("Completing the reassignment of {}-{} to replicas {}", tp.topic, tp.partition,
              fmt::join(p.assignment.replicas, ","));
  }

  // Both the election and the renewal start a leader epoch, which sends the new assignment to the replicas.
  co_await partitions_.elect(std::move(leaderless), ElectionKind::kReassign, UncleanElection::kIfConfigured);
  co_await renew_leader_epochs(std::move(led));

  // Only now are the old replicas stopped and deleted. If the election has failed, they may be the only ones in sync:
  // before KIP-497, the leader can shrink the ISR at any time. That reassignment goes on until the ISR changes again.
  PartitionAssignments done;
  std::vector<PartitionReplica> leaving;
  for (auto& [tp, assignment] : before) {
    ControllerContext::Partition& p = *context_.partition(tp);
    if (!assignment.removing.empty() && !led_by_target(tp)) {
      log_.warn(
          "The reassignment of {} stays in progress, because none of the replicas {} could be elected as the leader. "
          "It completes when the ISR changes, or when you submit it again.",
          tp.text(), fmt::join(p.assignment.replicas, ","));
      p.assignment = std::move(assignment);
      continue;
    }
    for (const BrokerId id : assignment.removing) leaving.push_back({tp, id});
    done[tp] = p.assignment;
  }
  co_await replicas_.remove(std::move(leaving));

  // Write the assignment last: until now, the znode must record which replicas remain to be removed.
  co_await store_assignments(std::move(done));
  co_await unlist(partitions, UnlistReason::kCompleted);

  batch_.add_update_metadata(context_.live_brokers(), partitions);
  batch_.flush();
}

}  // namespace kz::broker
