// The partition and replica state machines. Each transition is planned, written to ZooKeeper and sent to the brokers.
// Source: ZkPartitionStateMachine, ZkReplicaStateMachine @ 3.4.0.
#include <fmt/ranges.h>

#include <algorithm>

#include "core/base/check.h"
#include "core/broker/controller/controller.h"
#include "core/broker/zk/zk_reads.h"
#include "core/kafka/znode/paths.h"
#include "core/text/join.h"
#include "core/text/text.h"

namespace kz::broker {
namespace {

std::string show(const TopicPartition& tp) { return tp.topic + "-" + std::to_string(tp.partition); }

std::string show(const zkdata::PartitionStateNode& s) {
  return fmt::format("LeaderAndIsr(leader={}, leaderEpoch={}, isr=[{}], partitionEpoch={})", s.leader, s.leader_epoch,
                     fmt::join(s.isr, ","), s.partition_epoch);
}

std::string show(const kafka::ReplicaLogReports& reports) {
  std::vector<std::string> parts;
  for (const auto& [id, end] : reports) {
    parts.push_back(end ? fmt::format("broker {} has {}", id, kafka::log_end_text(*end))
                        : fmt::format("broker {} cannot report", id));
  }
  return join(parts, "; ");
}

}  // namespace

Task<> Controller::initialize_partitions(std::vector<TopicPartition> partitions) {
  StatePlan plan = plan_new_partitions(context_, partitions);
  if (!plan.rejected.empty()) {
    const TopicPartition& first = plan.rejected.begin()->first;
    state_log_.warn(
        "{} new partitions have no live replica (first: {} with replicas [{}]). They will get a leader when one of "
        "their brokers starts",
        plan.rejected.size(), show(first), fmt::join(context_.partition(first)->assignment.replicas, ","));
  }
  // The session preserves request order, so parents are created first. NODEEXISTS for a parent is harmless.
  std::vector<ZkOp> ops = create_ops(plan);
  const size_t states = ops.size() - plan.changes.size();
  const OpResults results = co_await write(std::move(ops));
  KZ_ASSERT(results.size() == states + plan.changes.size());
  Zxid newest_registration = 0;  // create returns no zxid, but this lower bound is sufficient
  for (const auto& [id, node] : context_.live) newest_registration = std::max(newest_registration, node.epoch);
  std::vector<TopicPartition> existing;
  for (size_t i = 0; i < plan.changes.size(); ++i) {
    auto& [tp, state, recipients, unclean] = plan.changes[i];
    const ZkCode code = results[states + i].code;
    if (code == ZkCode::kNodeExists) {
      // Either the response to our own write was lost, or a previous controller created the znode.
      existing.push_back(tp);
    } else if (code != ZkCode::kOk) {
      state_log_.warn("Controller {} epoch {} failed to change state for partition {} from New to Online: {}",
                      config_.broker_id, context_.epoch, show(tp), zk_code_name(code));
    } else {
      ControllerContext::Partition& p = *context_.partition(tp);
      p.leadership = std::move(state);
      p.leadership_zxid = newest_registration;
      p.state = PartitionState::kOnline;
      state_log_.debug("Changed partition {} from New to Online with state {}", show(tp), show(*p.leadership));
      batch_.add_leader_and_isr(recipients, tp, true);
    }
  }
  batch_.flush();
  if (!existing.empty()) co_await adopt_states(std::move(existing));
}

Task<> Controller::adopt_states(std::vector<TopicPartition> partitions) {
  co_await reload_states(partitions);
  for (const TopicPartition& tp : partitions) {
    ControllerContext::Partition* p = context_.partition(tp);
    if (!p || !p->leadership) continue;
    batch_.add_leader_and_isr(adopt_state(tp), tp, true);
  }
  batch_.flush();
  co_await elect_offline_partitions(std::move(partitions));
}

std::vector<BrokerId> Controller::adopt_state(const TopicPartition& tp) {
  ControllerContext::Partition& p = *context_.partition(tp);
  const bool deleting = context_.queued_for_deletion(tp.topic);
  const std::vector<BrokerId> restarted = deleting ? std::vector<BrokerId>() : context_.restarted_members(tp);
  const bool led = restarted.empty() && context_.replica_online(p.leadership.value().leader, tp);
  p.state = led ? PartitionState::kOnline : PartitionState::kOffline;
  std::vector<BrokerId> out = zkdata::without(p.assignment.replicas, restarted);
  std::erase_if(out, [this](BrokerId id) { return !context_.live.contains(id); });
  return out;
}

Task<> Controller::reload_states(std::vector<TopicPartition> partitions) {
  std::vector<ZkRequest> reads;
  for (const TopicPartition& tp : partitions) reads.push_back(ZkRequest::get(zkpath::state(tp)));
  const Results r = co_await zk_batch(std::move(reads));
  for (size_t i = 0; i < partitions.size(); ++i) {
    ControllerContext::Partition* p = context_.partition(partitions[i]);
    if (!p) continue;
    const auto before = std::exchange(p->leadership, std::nullopt);
    if (!check_state_read(r[i], partitions[i]) || !r[i].ok()) continue;
    if (auto state = zkdata::decode_partition_state(r[i].data, r[i].stat.version)) {
      p->leadership = std::move(*state);
      p->leadership_zxid = r[i].stat.mzxid;
      // This may be our own write whose response was lost. In that case the brokers have not been notified yet.
      if (before && before->leader_epoch < p->leadership->leader_epoch) {
        std::vector<BrokerId> replicas = p->assignment.replicas;
        std::erase_if(replicas, [&](BrokerId id) { return !context_.live.contains(id); });
        batch_.add_leader_and_isr(replicas, partitions[i], false);
      }
    } else {
      log_.error("The state znode of {} cannot be read ({}): {}. Correct {}", show(partitions[i]), state.error().what,
                 r[i].data, zkpath::state(partitions[i]));
    }
  }
}

Task<std::vector<TopicPartition>> Controller::write_states(std::vector<StateChange> changes, PartitionErrors& results) {
  for (const StateChange& change : changes) {
    KZ_ASSERT_MSG(change.state.controller_epoch == context_.epoch, "a state is written with its writer's epoch");
  }
  const OpResults written = co_await write(update_ops(changes));
  KZ_ASSERT(written.size() == changes.size());
  std::vector<TopicPartition> stale;
  for (size_t i = 0; i < changes.size(); ++i) {
    auto& [tp, state, recipients, unclean] = changes[i];
    ControllerContext::Partition* p = context_.partition(tp);
    if (!p) continue;
    if (written[i].code == ZkCode::kBadVersion) {
      stale.push_back(tp);
      continue;
    }
    if (written[i].code != ZkCode::kOk) {
      state_log_.warn("Failed to write the state of partition {}: ZooKeeper returned {}", show(tp),
                      zk_code_name(written[i].code));
      results[tp] = kafka::ErrorCode::kUnknownServerError;
      continue;
    }
    KZ_ASSERT_MSG(!p->leadership || state.leader_epoch >= p->leadership->leader_epoch, "leader epochs never decrease");
    if (unclean) ++unclean_elections_;
    state.partition_epoch = written[i].stat.version;
    p->leadership = std::move(state);
    p->leadership_zxid = written[i].stat.mzxid;
    p->state = p->leadership->leader == kNoLeader ? PartitionState::kOffline : PartitionState::kOnline;
    state_log_.debug("Changed partition {} to state {}", show(tp), show(*p->leadership));
    results[tp] = kafka::ErrorCode::kNone;
    if (!context_.queued_for_deletion(tp.topic)) batch_.add_leader_and_isr(recipients, tp, false);
  }
  co_return stale;
}

Task<std::set<std::string>> Controller::read_unclean_topics(std::set<std::string> topics) {
  std::vector<ZkRequest> reads;
  for (const std::string& topic : topics) reads.push_back(ZkRequest::get(zkpath::config("topics", topic)));
  const Results r = co_await zk_batch(std::move(reads));
  std::set<std::string> out;
  size_t i = 0;
  for (const std::string& topic : topics) {
    bool unclean = host_.unclean_by_default && host_.unclean_by_default();
    const auto config = stored_config(r[i++]);
    if (!config) {
      log_.warn("Skipping unclean leader election for topic {} because its configuration is unreadable. {}", topic,
                config.error());
      continue;
    }
    const auto own = config->find("unclean.leader.election.enable");
    if (own != config->end()) unclean = equals_ignore_case(trim(own->second), "true");
    if (unclean) out.insert(topic);
  }
  co_return out;
}

Task<PartitionErrors> Controller::elect_partitions(std::vector<TopicPartition> partitions, ElectionKind kind,
                                                   bool unclean, const LogReports* reports) {
  PartitionErrors results;
  ElectionRules rules;
  rules.kind = kind;
  rules.recovery_supported = config_.supports_recovery;
  rules.unclean = unclean;
  rules.reports = reports;
  rules.wait_ms = config_.leader_election_wait_ms;
  for (int tries = 0; !partitions.empty(); ++tries) {
    if (tries > 0) {
      co_await back_off(tries);
      co_await reload_states(partitions);
    }
    if (kind == ElectionKind::kOffline && !unclean) {
      rules.unclean_topics = co_await read_unclean_topics(topics_without_isr(context_, partitions));
    }
    StatePlan plan = plan_elections(context_, partitions, rules);
    partitions = co_await write_states(std::move(plan.changes), results);
    for (const auto& [tp, code] : plan.rejected) {
      state_log_.debug("Failed to elect leader for partition {}: {}", show(tp), kafka::error_name(code));
      if (results[tp] != kafka::ErrorCode::kUnknownServerError) results[tp] = code;  // unless the write has failed
    }
  }
  for (const auto& [tp, code] : results) {
    if (code != kafka::ErrorCode::kNone || reports == nullptr || !reports->contains(tp)) continue;
    const zkdata::PartitionStateNode& state = context_.partition(tp)->leadership.value();
    if (state.lossy_epoch != state.leader_epoch) continue;
    state_log_.info("Elected broker {} as the leader of {} after comparing the logs: {}", state.leader, show(tp),
                    show(reports->at(tp).replicas));
  }
  batch_.flush();
  co_return results;
}

Task<> Controller::trigger_online_state_change(std::vector<TopicPartition> candidates) {
  std::vector<TopicPartition> fresh;
  std::vector<TopicPartition> offline;
  for (TopicPartition& tp : candidates) {
    const ControllerContext::Partition* p = context_.partition(tp);
    if (!p || context_.queued_for_deletion(tp.topic)) continue;
    if (p->state == PartitionState::kNew) {
      fresh.push_back(std::move(tp));
    } else if (p->state == PartitionState::kOffline) {
      offline.push_back(std::move(tp));
    }
  }
  if (!fresh.empty()) co_await initialize_partitions(std::move(fresh));
  co_await elect_offline_partitions(std::move(offline));
}

void Controller::replicas_online(const std::vector<PartitionReplica>& replicas) {
  for (const PartitionReplica& r : replicas) {
    const ReplicaState state = context_.replica_state(r);
    const bool deleting = state == ReplicaState::kDeletionStarted || state == ReplicaState::kDeletionSuccessful;
    if (deleting) continue;
    if (state != ReplicaState::kNew) batch_.add_leader_and_isr({r.second}, r.first, false);
    context_.set_replica_state(r, ReplicaState::kOnline);
  }
}

Task<> Controller::replicas_offline(std::vector<PartitionReplica> replicas) {
  std::vector<PartitionReplica> leaving;
  for (PartitionReplica& r : replicas) {
    const ControllerContext::Partition* p = context_.partition(r.first);
    const ReplicaState state = context_.replica_state(r);
    if (!p || state == ReplicaState::kDeletionStarted || state == ReplicaState::kDeletionSuccessful) continue;
    batch_.add_stop_replica(r.second, r.first, false);
    context_.set_replica_state(r, ReplicaState::kOffline);
    if (p->leadership) {
      leaving.push_back(std::move(r));
    } else {
      batch_.add_update_metadata(context_.live_brokers(), {r.first});
    }
  }
  PartitionErrors results;
  for (int tries = 1;; ++tries) {
    StatePlan plan = plan_isr_removal(context_, leaving);
    const std::vector<TopicPartition> stale = co_await write_states(std::move(plan.changes), results);
    if (stale.empty()) break;
    std::erase_if(leaving, [&](const PartitionReplica& r) { return !std::ranges::binary_search(stale, r.first); });
    co_await back_off(tries);
    co_await reload_states(stale);
  }
  batch_.flush();
}

}  // namespace kz::broker
