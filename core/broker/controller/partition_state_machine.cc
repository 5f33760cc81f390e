#include "core/broker/controller/partition_state_machine.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/broker/zk/zk_reads.h"
#include "core/kafka/znode/paths.h"
#include "core/text/join.h"
#include "core/text/text.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

constexpr Duration kLogReportRetry = ms(250);

// Asserts rules about the change only. An operator may have edited the stored state, so it need not be valid itself.
void assert_valid_change(const ControllerContext& context, const StateChange& change) {
  const zkdata::PartitionStateNode& before = context.partition(change.tp)->leadership.value();
  const zkdata::PartitionStateNode& after = change.state;
  KZ_ASSERT_MSG(after.controller_epoch == context.epoch, "a state is written with its writer's epoch");
  KZ_ASSERT_MSG(after.partition_epoch == before.partition_epoch, "a write is conditional on the known version");
  KZ_ASSERT_MSG(after.leader_epoch >= before.leader_epoch, "leader epochs never decrease");
  if (after.leader == before.leader) return;
  KZ_ASSERT_MSG(after.leader_epoch > before.leader_epoch, "a leader epoch has one leader");
  KZ_ASSERT_MSG(after.leader == kNoLeader || std::ranges::count(after.isr, after.leader) > 0,
                "a new leader is in the ISR");
}

// Removes the partitions that need reports from `results`, and returns them.
std::vector<TopicPartition> take_needing_reports(PartitionErrors& results) {
  std::vector<TopicPartition> out;
  for (const auto& [tp, code] : results) {
    if (code == kNeedsLogReports) out.push_back(tp);
  }
  for (const TopicPartition& tp : out) results.erase(tp);
  return out;
}

// Returns the partitions in `reports` that now have a leader. An election by reports puts all equal logs into the ISR.
// That can complete a reassignment, and no AlterPartition request would follow to tell the controller so.
std::vector<TopicPartition> elected_by_reports(ControllerContext& context, const auto& reports) {
  std::vector<TopicPartition> out;
  for (const auto& [tp, collected] : reports) {
    const ControllerContext::Partition* p = context.partition(tp);
    if (p && p->leadership && p->leadership->leader >= 0) out.push_back(tp);
  }
  return out;
}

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

constexpr int16_t kTopicIdsSince = 2;

kafka::AlterPartitionResponse::TopicData& topic_of(kafka::AlterPartitionResponse& response, const std::string& name,
                                                   kafka::Uuid id) {
  const auto existing = std::ranges::find_if(
      response.topics, [&](const auto& t) { return name.empty() ? t.topic_id == id : t.topic_name == name; });
  if (existing != response.topics.end()) return *existing;
  kafka::AlterPartitionResponse::TopicData& topic = response.topics.emplace_back();
  topic.topic_name = name;
  topic.topic_id = id;
  return topic;
}

// Extracts the proposals from the request. Partitions with an unknown topic id get their error in `response` directly.
std::vector<IsrProposal> proposals_of(const ControllerContext& context, const kafka::AlterPartitionRequest& request,
                                      int16_t version, kafka::AlterPartitionResponse& response) {
  std::vector<IsrProposal> out;
  for (const auto& topic : request.topics) {
    const auto known = context.topic_names.find(topic.topic_id);
    const bool by_id = version >= kTopicIdsSince;
    for (const auto& p : topic.partitions) {
      if (by_id && known == context.topic_names.end()) {
        auto& rejected = topic_of(response, {}, topic.topic_id).partitions.emplace_back();
        rejected.partition_index = p.partition_index;
        rejected.error_code = ErrorCode::kUnknownTopicId;
        continue;
      }
      out.push_back({.tp = {by_id ? known->second : topic.topic_name, p.partition_index},
                     .leader = request.broker_id,
                     .leader_epoch = p.leader_epoch,
                     .isr = p.new_isr,
                     .recovering = p.leader_recovery_state != 0,
                     .partition_epoch = p.partition_epoch,
                     .handles_rejection = version > 0});
    }
  }
  return out;
}

void add_result(const ControllerContext& context, const TopicPartition& tp, ErrorCode code, int16_t version,
                kafka::AlterPartitionResponse& response) {
  const auto topic = context.topics.find(tp.topic);
  const kafka::Uuid id = topic == context.topics.end() ? kafka::Uuid{} : topic->second.id;
  auto& out = topic_of(response, tp.topic, id).partitions.emplace_back();
  out.partition_index = tp.partition;
  out.error_code =
      code == ErrorCode::kIneligibleReplica && version < kTopicIdsSince ? ErrorCode::kOperationNotAttempted : code;
  const ControllerContext::Partition* p = context.partition(tp);
  if (code != ErrorCode::kNone || !p || !p->leadership) return;
  out.leader_id = p->leadership->leader;
  out.leader_epoch = p->leadership->leader_epoch;
  out.isr = p->leadership->isr;
  out.leader_recovery_state = p->leadership->recovering ? 1 : 0;
  out.partition_epoch = p->leadership->partition_epoch;
}

}  // namespace

void PartitionStateMachine::reset() {
  unreadable_states_.clear();
  comparing_.clear();
}

Task<> PartitionStateMachine::create(std::vector<TopicPartition> partitions) {
  for (const TopicPartition& tp : partitions) {
    ControllerContext::Partition* p = context_.partition(tp);
    p->state = PartitionState::kNew;
    for (const BrokerId id : p->assignment.replicas) p->replicas[id] = ReplicaState::kOnline;
  }
  co_await initialize_partitions(std::move(partitions));
}

// Creates the state znodes of new partitions, and tells their replicas. The first ISR is all online replicas, and the
// first of them leads. A partition that gets no znode stays new, and trigger_online_state_change() tries it again.
Task<> PartitionStateMachine::initialize_partitions(std::vector<TopicPartition> partitions) {
  StatePlan plan = plan_new_partitions(context_, partitions);
  if (!plan.rejected.empty()) {
    const TopicPartition& first = plan.rejected.begin()->first;
    state_log_.warn(
        "{} new partitions have no live replica (first: {} with replicas [{}]). They will get a leader when one of "
        "their brokers starts",
        plan.rejected.size(), first.text(), fmt::join(context_.partition(first)->assignment.replicas, ","));
  }

  // The session preserves request order, so parents are created first. NODEEXISTS for a parent is harmless. The ops end
  // with one state znode for each change, so `states` is the index of the first of those.
  std::vector<ZkOp> ops = create_ops(plan);
  const size_t states = ops.size() - plan.changes.size();
  const std::vector<ZkOpResult> results = co_await zk_.write(std::move(ops));
  KZ_ASSERT(results.size() == states + plan.changes.size());

  // The controller detects that a replica has restarted since the last write by comparing its broker epoch, which is
  // the zxid of its registration, with leadership_zxid. A create returns no zxid. The newest broker epoch serves
  // instead: it marks every live broker as registered before the write, and any later registration as after it.
  Zxid newest_registration = 0;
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
                      config_.broker_id, context_.epoch, tp.text(), zk_code_name(code));
    } else {
      ControllerContext::Partition& p = *context_.partition(tp);
      p.leadership = std::move(state);
      p.leadership_zxid = newest_registration;
      p.state = PartitionState::kOnline;
      state_log_.debug("Changed partition {} from New to Online with state {}", tp.text(), show(*p.leadership));
      batch_.add_leader_and_isr(recipients, tp, ReplicaAge::kNew);
    }
  }

  batch_.flush();
  // After leader epoch 0, a replica that may have committed records ignores is_new; see is_new_replica().
  if (!existing.empty()) co_await adopt_states(std::move(existing), ReplicaAge::kNew);
}

Task<> PartitionStateMachine::adopt_states(std::vector<TopicPartition> partitions, ReplicaAge age) {
  co_await reload_states(partitions);
  for (const TopicPartition& tp : partitions) {
    ControllerContext::Partition* p = context_.partition(tp);
    if (!p || !p->leadership) continue;
    batch_.add_leader_and_isr(adopt_state(tp), tp, age);
  }
  batch_.flush();
  co_await elect_offline(std::move(partitions));
}

std::vector<BrokerId> PartitionStateMachine::adopt_state(const TopicPartition& tp) {
  ControllerContext::Partition& p = *context_.partition(tp);
  const bool deleting = context_.queued_for_deletion(tp.topic);
  const std::vector<BrokerId> restarted = deleting ? std::vector<BrokerId>() : context_.restarted_members(tp);
  const bool led = restarted.empty() && context_.replica_online(p.leadership.value().leader, tp);
  p.state = led ? PartitionState::kOnline : PartitionState::kOffline;
  std::vector<BrokerId> out = zkdata::without(p.assignment.replicas, restarted);
  std::erase_if(out, [this](BrokerId id) { return !context_.live.contains(id); });
  return out;
}

Task<> PartitionStateMachine::reload_states(std::vector<TopicPartition> partitions) {
  std::vector<ZkRequest> reads;
  reads.reserve(partitions.size());
  for (const TopicPartition& tp : partitions) reads.push_back(ZkRequest::get(zkpath::state(tp)));
  const std::vector<ZkResult> r = co_await zk_.batch(std::move(reads));
  for (size_t i = 0; i < partitions.size(); ++i) {
    ControllerContext::Partition* p = context_.partition(partitions[i]);
    if (!p) continue;

    // The known state is dropped first. If the read fails, the partition has no state, and the plans skip it.
    const auto before = std::exchange(p->leadership, std::nullopt);
    if (!check_state_read(r[i], partitions[i]) || !r[i].ok()) continue;
    if (auto state = zkdata::decode_partition_state(r[i].data, r[i].stat.version)) {
      p->leadership = std::move(*state);
      p->leadership_zxid = r[i].stat.mzxid;
      // This may be our own write whose response was lost. In that case the brokers have not been notified yet.
      if (before && before->leader_epoch < p->leadership->leader_epoch) {
        std::vector<BrokerId> replicas = p->assignment.replicas;
        std::erase_if(replicas, [&](BrokerId id) { return !context_.live.contains(id); });
        batch_.add_leader_and_isr(replicas, partitions[i], ReplicaAge::kExisting);
      }
    } else {
      log_.error("The state znode of {} cannot be read ({}): {}. Correct {}", partitions[i].text(), state.error().what,
                 r[i].data, zkpath::state(partitions[i]));
    }
  }
}

bool PartitionStateMachine::check_state_read(const ZkResult& read, const TopicPartition& tp) {
  if (!read_failed(read)) return true;
  unreadable_states_.insert(tp);
  return zk_.check_read(
      read, {.key = "reread-states", .run = [this] { return recover_unreadable_states(); }, .needs_active = true});
}

// The controller has skipped these partitions since the failed read, so they may have missed an election or a broker
// startup.
Task<> PartitionStateMachine::recover_unreadable_states() {
  const std::set<TopicPartition> unreadable = std::exchange(unreadable_states_, {});
  std::vector<TopicPartition> partitions(unreadable.begin(), unreadable.end());
  std::erase_if(partitions, [this](const TopicPartition& tp) { return context_.queued_for_deletion(tp.topic); });
  co_await adopt_states(std::move(partitions), ReplicaAge::kExisting);
}

Task<std::vector<TopicPartition>> PartitionStateMachine::write_states(std::vector<StateChange> changes,
                                                                      PartitionErrors& results) {
  for (const StateChange& change : changes) assert_valid_change(context_, change);
  const std::vector<ZkOpResult> written = co_await zk_.write(update_ops(changes));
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
      state_log_.warn("Failed to write the state of partition {}: ZooKeeper returned {}", tp.text(),
                      zk_code_name(written[i].code));
      results[tp] = ErrorCode::kUnknownServerError;
      continue;
    }

    if (unclean) ++unclean_elections_;
    // The partition epoch is the version of the znode. A broker whose epoch is above leadership_zxid has registered
    // after this write, and may have lost records.
    state.partition_epoch = written[i].stat.version;
    p->leadership = std::move(state);
    p->leadership_zxid = written[i].stat.mzxid;
    p->state = p->leadership->leader == kNoLeader ? PartitionState::kOffline : PartitionState::kOnline;
    state_log_.debug("Changed partition {} to state {}", tp.text(), show(*p->leadership));
    results[tp] = ErrorCode::kNone;
    // The replicas of a topic that is being deleted must not be started again.
    if (!context_.queued_for_deletion(tp.topic)) batch_.add_leader_and_isr(recipients, tp, ReplicaAge::kExisting);
  }
  co_return stale;
}

Task<std::set<std::string>> PartitionStateMachine::read_unclean_topics(std::set<std::string> topics) {
  std::vector<ZkRequest> reads;
  for (const std::string& topic : topics) reads.push_back(ZkRequest::get(zkpath::config("topics", topic)));
  const std::vector<ZkResult> r = co_await zk_.batch(std::move(reads));
  std::set<std::string> out;
  size_t i = 0;
  for (const std::string& topic : topics) {
    bool unclean = unclean_by_default_ && unclean_by_default_();
    const auto config = stored_config(r[i++]);
    if (!config) {
      log_.warn("Skipping unclean leader election for topic {} because its configuration is unreadable. {}", topic,
                config.error().text());
      continue;
    }
    const auto own = config->find("unclean.leader.election.enable");
    if (own != config->end()) unclean = equals_ignore_case(trim(own->second), "true");
    if (unclean) out.insert(topic);
  }
  co_return out;
}

// Elects leaders, writes the new states, tells the brokers, and returns a code for each partition. `reports` tell where
// the replicas' logs end, which decides the election if all ISR members have failed or restarted.
Task<PartitionErrors> PartitionStateMachine::elect(std::vector<TopicPartition> partitions, ElectionKind kind,
                                                   UncleanElection unclean, const LogReports* reports) {
  PartitionErrors results;
  ElectionRules rules;
  rules.kind = kind;
  rules.recovery_supported = config_.supports_recovery;
  rules.unclean = unclean == UncleanElection::kAllowed;
  rules.reports = reports;
  rules.wait_ms = config_.leader_election_wait_ms;

  // Plan and write. A write fails on its version if the znode has changed since it was read, for example by a leader
  // that stores its ISR itself. Only those partitions are read and planned again.
  for (int tries = 0; !partitions.empty(); ++tries) {
    if (tries > 0) {
      co_await zk_.back_off(tries);
      co_await reload_states(partitions);
    }
    // unclean.leader.election.enable is read only for the topics in which some partition has no ISR member that can be
    // elected directly.
    if (kind == ElectionKind::kOffline && !rules.unclean) {
      rules.unclean_topics = co_await read_unclean_topics(topics_without_isr(context_, partitions));
    }
    StatePlan plan = plan_elections(context_, partitions, rules);
    partitions = co_await write_states(std::move(plan.changes), results);
    // A rejected partition may have been written too, for example to remove its leader. The rejection is its result.
    for (const auto& [tp, code] : plan.rejected) {
      state_log_.debug("Failed to elect leader for partition {}: {}", tp.text(), kafka::error_name(code));
      if (results[tp] != ErrorCode::kUnknownServerError) results[tp] = code;  // unless the write has failed
    }
  }

  // Log the evidence for each election that compared logs and may have lost records. Such an election sets lossy_epoch
  // to the new leader epoch.
  for (const auto& [tp, code] : results) {
    if (code != ErrorCode::kNone || reports == nullptr || !reports->contains(tp)) continue;
    const zkdata::PartitionStateNode& state = context_.partition(tp)->leadership.value();
    if (state.lossy_epoch != state.leader_epoch) continue;
    state_log_.info("Elected broker {} as the leader of {} after comparing the logs: {}", state.leader, tp.text(),
                    show(reports->at(tp).replicas));
  }

  batch_.flush();
  co_return results;
}

Task<> PartitionStateMachine::trigger_online_state_change(std::vector<TopicPartition> candidates) {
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
  co_await elect_offline(std::move(offline));
}

Task<> PartitionStateMachine::elect_offline(std::vector<TopicPartition> partitions) {
  return elect_offline(std::move(partitions), {});
}

// Elects leaders for offline partitions. If all ISR members have failed or restarted, any of them may have lost
// records. The election then needs log reports, in which the replicas tell where their logs end. It may also decide to
// wait for absent replicas, until the time that it stores in the state as wait_until_ms.
Task<> PartitionStateMachine::elect_offline(std::vector<TopicPartition> partitions, LogReports reports) {
  // An election that needs log reports passes through here at least twice: first without them, and again with them.
  // A partition in postponed_failures gets no election yet: the controller waits until a remaining ISR member has
  // responded or has failed too.
  std::erase_if(partitions, [this](const TopicPartition& tp) {
    const ControllerContext::Partition* p = context_.partition(tp);
    const bool offline = p && p->state == PartitionState::kOffline;
    return !offline || context_.queued_for_deletion(tp.topic) || context_.postponed_failures.contains(tp);
  });

  // track_waits() repeats the election when a wait ends.
  PartitionErrors results =
      co_await elect(std::move(partitions), ElectionKind::kOffline, UncleanElection::kIfConfigured, &reports);
  comparison_.track_waits(results, [this](std::vector<TopicPartition> due) { return elect_offline(std::move(due)); });

  co_await on_logs_compared_(elected_by_reports(context_, reports));

  // If a wait ended while the replicas were being asked, the election has judged by the earlier time and still waits.
  // Ask them again, so that the next election sees that the wait is over.
  for (auto& [tp, code] : results) {
    const ControllerContext::Partition* p = context_.partition(tp);
    const int64_t until_ms = p && p->leadership ? p->leadership->wait_until_ms.value_or(INT64_MAX) : INT64_MAX;
    const bool asked_during_wait = reports.contains(tp) && reports.at(tp).asked_ms < until_ms;
    if (asked_during_wait && until_ms <= executor_.now().wall_ms) code = kNeedsLogReports;
  }

  // Ask for the missing reports, except where a query is in flight already. If a replica did not respond last time,
  // pause first, so that the controller does not spin.
  std::vector<TopicPartition> pending = take_needing_reports(results);
  std::erase_if(pending, [this](const TopicPartition& tp) { return !comparing_.insert(tp).second; });
  if (pending.empty()) co_return;
  const bool failed = std::ranges::any_of(
      reports, [](const auto& entry) { return entry.second.replicas.size() < entry.second.asked.size(); });
  comparison_.collect_reports(pending, failed ? kLogReportRetry : Duration(), [this, pending](LogReports collected) {
    for (const TopicPartition& tp : pending) comparing_.erase(tp);
    return elect_offline(pending, std::move(collected));
  });
}

Task<> PartitionStateMachine::elect_requested(RequestedElection request, LogReports reports) {
  if (!events_.is_active()) {
    for (const TopicPartition& tp : request.partitions) request.results[tp] = ErrorCode::kNotController;
  } else {
    RequestedElections planned = plan_requested_elections(context_, request.partitions, request.all, request.unclean);
    const ElectionKind kind = request.unclean ? ElectionKind::kOffline : ElectionKind::kPreferred;
    const UncleanElection unclean = request.unclean ? UncleanElection::kAllowed : UncleanElection::kIfConfigured;
    PartitionErrors results = co_await elect(std::move(planned.partitions), kind, unclean, &reports);
    co_await on_logs_compared_(elected_by_reports(context_, reports));

    // The request keeps the results so far. Partitions that need log reports continue in a later event, and the
    // response waits for them.
    request.partitions = take_needing_reports(results);
    request.all = false;
    request.results.merge(results);
    request.results.merge(planned.rejected);
    if (!request.partitions.empty()) {
      const std::vector<TopicPartition> pending = request.partitions;
      comparison_.collect_reports(pending, {}, [this, rest = std::move(request)](LogReports collected) mutable {
        return elect_requested(std::move(rest), std::move(collected));
      });
      co_return;
    }
  }
  events_.post([d = std::move(request.done), r = std::move(request.results)]() mutable { d(std::move(r)); });
}

Task<std::vector<TopicPartition>> PartitionStateMachine::alter_isrs(const kafka::AlterPartitionRequest& request,
                                                                    int16_t version,
                                                                    kafka::AlterPartitionResponse& response) {
  std::vector<TopicPartition> named;
  IsrPlan plan = plan_alter_partitions(context_, proposals_of(context_, request, version, response));
  PartitionErrors results;
  std::vector<TopicPartition> stale = co_await write_states(std::move(plan.changes), results);

  // After a version conflict, the controller does not plan again as it does for elections. The leader gets an error.
  for (const TopicPartition& tp : stale) results[tp] = ErrorCode::kInvalidUpdateVersion;
  // Reload, so that the next proposal is validated against the current state.
  co_await reload_states(std::move(stale));

  results.merge(plan.rejected);
  for (TopicPartition& tp : plan.unchanged) results[std::move(tp)] = ErrorCode::kNone;
  for (const auto& [tp, code] : results) {
    add_result(context_, tp, code, version, response);
    named.push_back(tp);
  }
  batch_.add_update_metadata(context_.live_brokers(), named);
  batch_.flush();
  co_return named;
}

}  // namespace kz::broker
