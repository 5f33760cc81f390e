#include "core/admin/partitions/rebalance_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <functional>
#include <map>
#include <utility>

#include "core/admin/partitions/leader_balance.h"
#include "core/admin/partitions/replica_layout.h"

namespace kz::admin {
namespace {

std::unexpected<AdminError> infeasible_plan(kafka::ErrorCode error, std::string message) {
  return std::unexpected(AdminError{AdminErrc::kIllegalState, error, std::move(message)});
}

AdminResult<void> check_rebalance_options(const ClusterSnapshot& snapshot, const RebalanceOptions& options) {
  const auto invalid = [](std::string text) { return std::unexpected(AdminError::invalid_argument(std::move(text))); };
  if (!options.decommission.empty() && (!options.topics.empty() || options.replication_factor)) {
    return invalid("a decommission cannot be limited to topics or change a replication factor");
  }
  if (options.replication_factor && *options.replication_factor < 1) {
    return invalid(fmt::format("the replication factor must be at least 1, not {}", *options.replication_factor));
  }
  if (options.disk_percent_max < 1 || options.disk_percent_max > 100) {
    return invalid(fmt::format("the disk usage limit must be from 1 to 100 percent, not {}", options.disk_percent_max));
  }
  for (const std::string& topic : options.topics) {
    if (snapshot.find({topic, 0}) != nullptr) continue;
    return std::unexpected(
        AdminError::of(kafka::ErrorCode::kUnknownTopicOrPartition, "topic '" + topic + "' does not exist"));
  }
  return {};
}

// Returns the partitions in an order that samples all topics evenly, so that a new broker does not receive all
// partitions of one topic. Multiples of the golden ratio are evenly distributed.
std::vector<const PartitionSnapshot*> interleaved_partitions(const ClusterSnapshot& snapshot) {
  constexpr uint32_t kGoldenRatio = 0x9E3779B9;
  std::vector<std::pair<uint32_t, uint32_t>> keys;
  for (uint32_t i = 0; i < snapshot.partitions.size(); ++i) {
    keys.emplace_back(static_cast<uint32_t>(uint64_t{i} * kGoldenRatio), i);
  }
  std::sort(keys.begin(), keys.end());
  std::vector<const PartitionSnapshot*> out;
  out.reserve(keys.size());
  for (const auto& key : keys) out.push_back(&snapshot.partitions[key.second]);
  return out;
}

class RebalancePlanner {
 public:
  RebalancePlanner(const ClusterSnapshot& snapshot, const RebalanceOptions& options)
      : snapshot_(snapshot), options_(options) {}

  AdminResult<RebalancePlan> make_plan() {
    KZ_RETURN_IF_ERROR(add_brokers());
    for (const PartitionSnapshot* p : interleaved_partitions(snapshot_)) KZ_RETURN_IF_ERROR(add_partition(*p));
    if (options_.approved) {
      KZ_RETURN_IF_ERROR(adopt(options_.approved->moves));
      return collect();
    }
    KZ_RETURN_IF_ERROR(place_replicas());
    if (!decommissioning()) layout_.balance();
    for (size_t i = 0; i < entries_.size(); ++i) entries_[i].target = layout_.replicas(i);
    balance_leaders();
    return collect();
  }

 private:
  // A partition of the layout, under the same index.
  struct Entry {
    const PartitionSnapshot* state;
    size_t factor;
    bool movable;
    bool must_change;
    Replicas current;
    Replicas target{};
  };

  bool decommissioning() const { return !options_.decommission.empty(); }

  AdminResult<void> add_brokers() {
    Replicas without_rack;
    for (const auto& [id, broker] : snapshot_.brokers) {
      if (options_.decommission.contains(id)) continue;
      usable_.push_back(id);
      if (!broker.rack) without_rack.push_back(id);
      const std::string name = options_.rack_aware ? broker.rack.value_or("") : "";
      const int rack = racks_.try_emplace(name, static_cast<int>(racks_.size())).first->second;
      const int64_t limit = broker.disk_total_bytes / 100 * options_.disk_percent_max;
      layout_.add_broker(id, rack, broker.disk_total_bytes > 0 ? limit - broker.disk_used_bytes : INT64_MAX);
    }
    if (!options_.rack_aware || without_rack.empty() || without_rack.size() == usable_.size()) return {};
    return infeasible_plan(kafka::ErrorCode::kInvalidReplicaAssignment,
                           "broker.rack is set on some brokers, but not on " + brokers_text(without_rack));
  }

  AdminResult<void> add_partition(const PartitionSnapshot& p) {
    const bool selected = options_.topics.empty() || options_.topics.contains(p.partition.topic);
    if (!selected && !p.reassigning) return {};
    const Replicas assigned = p.target();
    Replicas offline, leaving;
    for (const BrokerId id : assigned) {
      if (!snapshot_.is_online(p, id)) offline.push_back(id);
      if (options_.decommission.contains(id)) leaving.push_back(id);
    }
    const size_t factor =
        selected && options_.replication_factor ? static_cast<size_t>(*options_.replication_factor) : assigned.size();
    const bool must_change = !leaving.empty() || factor != assigned.size() || (p.reassigning && !offline.empty());
    const bool wanted = must_change || (selected && !decommissioning());
    const bool has_leader = snapshot_.brokers.contains(p.leader);
    const bool movable = wanted && has_leader && (must_change || offline.empty());
    if (wanted && !movable) skipped_.push_back({p.partition, has_leader, offline});
    if (movable) KZ_RETURN_IF_ERROR(check_feasible(p, factor, !leaving.empty()));
    layout_.add_partition(p, movable ? without_brokers(without_brokers(assigned, offline), leaving) : assigned,
                          movable);
    entries_.push_back({&p, factor, movable, must_change, p.origin()});
    return {};
  }

  AdminResult<void> check_feasible(const PartitionSnapshot& p, size_t factor, bool loses_broker) const {
    size_t available = usable_.size();
    for (const BrokerId id : p.offline) available -= has_broker(usable_, id) ? 1 : 0;
    if (factor > available) {
      return infeasible_plan(
          kafka::ErrorCode::kInvalidReplicationFactor,
          fmt::format("topic {} needs {} for its replication factor, but only {} can hold it", p.partition.topic,
                      factor == 1 ? "1 broker" : fmt::format("{} brokers", factor), available));
    }
    if (!loses_broker || !options_.rack_aware) return {};
    std::set<std::string> spanned;
    for (const BrokerId id : p.target()) {
      const auto broker = snapshot_.brokers.find(id);
      if (broker != snapshot_.brokers.end() && broker->second.rack) spanned.insert(*broker->second.rack);
    }
    if (spanned.size() <= racks_.size()) return {};
    return infeasible_plan(kafka::ErrorCode::kInvalidReplicaAssignment,
                           fmt::format("partition {} spans {} racks, but only {} would remain", p.partition.text(),
                                       spanned.size(), racks_.size()));
  }

  // Takes the targets from the approved moves. A partition that has its target already, or is moving there, is fine.
  AdminResult<void> adopt(const std::vector<PlannedMove>& moves) {
    const auto outdated = [](const TopicPartition& tp, const std::string& problem) {
      return std::unexpected(AdminError::illegal_state(
          fmt::format("the plan no longer holds, because partition {} {}; nothing was changed", tp.text(), problem)));
    };
    std::map<TopicPartition, const PlannedMove*> unmatched;
    for (const PlannedMove& move : moves) unmatched[move.partition] = &move;
    for (Entry& entry : entries_) {
      const PartitionSnapshot& p = *entry.state;
      entry.target = p.target();
      const auto approved = unmatched.extract(p.partition);
      if (approved.empty() && (p.reassigning || (entry.movable && entry.must_change)))
        return outdated(p.partition, p.reassigning ? "has begun to move" : "must move too");
      if (approved.empty() || approved.mapped()->target == entry.target) continue;
      const PlannedMove& move = *approved.mapped();
      if (entry.current != move.current) return replicas_changed(p.partition, move.current, entry.current);
      if (!snapshot_.brokers.contains(p.leader)) return outdated(p.partition, "has no leader");
      for (const BrokerId id : move.target) {
        if (!snapshot_.is_online(p, id))
          return outdated(p.partition, fmt::format("needs broker {}, which is down", id));
      }
      entry.target = move.target;
    }
    if (!unmatched.empty()) return outdated(unmatched.begin()->first, "is no longer among its topics");
    return {};
  }

  // Gives each partition its replication factor and its racks. The largest are placed first, so that the small ones
  // can even out the rest.
  AdminResult<void> place_replicas() {
    std::vector<size_t> order;
    for (size_t i = 0; i < entries_.size(); ++i) {
      if (entries_[i].movable) order.push_back(i);
    }
    std::ranges::stable_sort(order, std::greater{}, [&](size_t i) { return entries_[i].state->size_bytes; });
    for (const size_t i : order) {
      while (layout_.replicas(i).size() > entries_[i].factor) layout_.remove_replica(i);
      while (layout_.replicas(i).size() < entries_[i].factor) {
        if (!layout_.add_replica(i)) return no_room(*entries_[i].state);
      }
    }
    if (decommissioning() || racks_.size() < 2) return {};
    for (const size_t i : order) layout_.spread_over_racks(i);
    return {};
  }

  std::unexpected<AdminError> no_room(const PartitionSnapshot& p) const {
    Replicas full = usable_;
    std::erase_if(full, [&](BrokerId id) { return !layout_.is_disk_limited(id); });
    return infeasible_plan(
        kafka::ErrorCode::kKafkaStorageError,
        fmt::format("no broker has room for partition {} ({} bytes): the disks of {} would be more "
                    "than {}% full",
                    p.partition.text(), p.size_bytes, brokers_text(full), options_.disk_percent_max));
  }

  void balance_leaders() {
    std::map<BrokerId, int64_t> counts;
    for (const BrokerId id : usable_) counts[id] = 0;
    std::vector<Replicas*> reorderable, changed;
    for (Entry& entry : entries_) {
      if (entry.target.empty() || !counts.contains(entry.target.front())) continue;
      ++counts[entry.target.front()];
      if (entry.movable) (entry.target == entry.current ? reorderable : changed).push_back(&entry.target);
    }
    // The partitions that move anyway are reordered first, which keeps the plan short.
    reorderable.insert(reorderable.end(), changed.begin(), changed.end());
    balance_preferred_leaders(std::move(counts), reorderable);
  }

  RebalancePlan collect() {
    RebalancePlan plan{.options = options_, .skipped = std::move(skipped_)};
    std::map<BrokerId, BrokerChange> brokers;
    for (const auto& [id, broker] : snapshot_.brokers) brokers[id].rack = broker.rack;
    const auto add_load = [&](const Replicas& replicas, BrokerId leader, int64_t bytes,
                              ReplicaLoad BrokerChange::* side) {
      for (const BrokerId id : replicas) {
        ReplicaLoad& load = brokers[id].*side;
        ++load.replicas;
        load.leaders += id == leader ? 1 : 0;
        load.bytes += bytes;
      }
    };
    const PreferredElectionPlan elections = plan_preferred_elections(snapshot_, {});
    for (Entry& entry : entries_) {
      const PartitionSnapshot& p = *entry.state;
      const bool stays = entry.target == entry.current && !p.reassigning;
      add_load(entry.current, p.leader, p.size_bytes, &BrokerChange::before);
      add_load(entry.target, stays ? p.leader : entry.target.front(), p.size_bytes, &BrokerChange::after);
      if (stays && elections.changes.contains(p.partition)) ++plan.leaders_to_elect;
      if (stays) continue;
      plan.moves.push_back(
          {p.partition, std::move(entry.current), std::move(entry.target), p.size_bytes, p.reassigning});
    }
    for (auto& [id, change] : brokers) {
      change.broker = id;
      change.registered = snapshot_.brokers.contains(id);
      change.disk_limited = layout_.is_disk_limited(id);
      plan.brokers.push_back(std::move(change));
    }
    std::ranges::sort(plan.moves, {}, &PlannedMove::partition);
    std::ranges::sort(plan.skipped, {}, &SkippedPartition::partition);
    return plan;
  }

  const ClusterSnapshot& snapshot_;
  const RebalanceOptions& options_;
  Replicas usable_;                   // the brokers that may receive replicas
  std::map<std::string, int> racks_;  // of those brokers; has one entry if racks do not apply
  ReplicaLayout layout_;
  std::vector<Entry> entries_;
  std::vector<SkippedPartition> skipped_;
};

boost::json::object replica_load_json(const ReplicaLoad& load) {
  return {{"replicas", load.replicas}, {"leaders", load.leaders}, {"size_bytes", load.bytes}};
}

}  // namespace

int64_t PlannedMove::bytes_to_copy() const { return size_bytes * std::ssize(adding()); }

int64_t RebalancePlan::bytes_to_copy() const {
  int64_t total = 0;
  for (const PlannedMove& move : moves) total += move.bytes_to_copy();
  return total;
}

AdminResult<RebalancePlan> compute_rebalance_plan(const ClusterSnapshot& snapshot, const RebalanceOptions& options) {
  KZ_RETURN_IF_ERROR(check_rebalance_options(snapshot, options));
  return RebalancePlanner(snapshot, options).make_plan();
}

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const PlannedMove& move) {
  json = boost::json::value_from(ProposalRow{move.partition, move.current, move.target});
  boost::json::object& fields = json.get_object();
  fields["size_bytes"] = move.size_bytes;
  fields["bytes_to_copy"] = move.bytes_to_copy();
  fields["in_progress"] = move.in_progress;
}

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const BrokerChange& change) {
  json = boost::json::object{{"broker", change.broker},
                             {"rack", boost::json::value_from(change.rack)},
                             {"registered", change.registered},
                             {"disk_limited", change.disk_limited},
                             {"before", replica_load_json(change.before)},
                             {"after", replica_load_json(change.after)}};
}

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const SkippedPartition& skipped) {
  json = boost::json::object{{"topic", skipped.partition.topic},
                             {"partition", skipped.partition.partition},
                             {"has_leader", skipped.has_leader},
                             {"offline", boost::json::value_from(skipped.offline)}};
}

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const RebalancePlan& plan) {
  using boost::json::value_from;
  json = boost::json::object{{"moves", value_from(plan.moves)},
                             {"brokers", value_from(plan.brokers)},
                             {"skipped", value_from(plan.skipped)},
                             {"bytes_to_copy", plan.bytes_to_copy()},
                             {"resumes", plan.resumes},
                             {"leaders_to_elect", plan.leaders_to_elect}};
}

}  // namespace kz::admin
