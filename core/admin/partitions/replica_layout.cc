#include "core/admin/partitions/replica_layout.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace kz::admin {

int64_t ReplicaLayout::Partition::bytes_to_copy(BrokerId to) const {
  return has_broker(state->replicas, to) && !has_broker(state->adding, to) ? 0 : state->size_bytes;
}

void ReplicaLayout::add_broker(BrokerId id, int rack, int64_t room_bytes) {
  Broker& broker = brokers_[id];
  broker.rack = rack;
  broker.room_bytes = room_bytes;
}

size_t ReplicaLayout::add_partition(const PartitionSnapshot& state, Replicas replicas, bool movable) {
  const size_t index = partitions_.size();
  partitions_.push_back({&state, std::move(replicas), movable});
  for (const BrokerId id : partitions_.back().replicas) {
    if (brokers_.contains(id)) account(index, id, 1);
  }
  return index;
}

// A replica that moves away frees no room, because it may be deleted only after the new ones have arrived.
void ReplicaLayout::account(size_t partition, BrokerId id, int64_t sign) {
  const Partition& p = partitions_[partition];
  Broker& broker = brokers_.at(id);
  broker.load[kCount] += sign;
  if (p.measure() == kBytes) broker.load[kBytes] += sign * p.state->size_bytes;
  broker.room_bytes -= sign * p.bytes_to_copy(id);
  if (sign < 0) {
    broker.movable[p.measure()].erase(partition);
  } else if (p.movable) {
    broker.movable[p.measure()].insert(partition);
  }
}

void ReplicaLayout::replace(size_t partition, BrokerId from, BrokerId to) {
  *std::ranges::find(partitions_[partition].replicas, from) = to;
  account(partition, from, -1);
  account(partition, to, 1);
}

int ReplicaLayout::replicas_in_rack(const Partition& p, int rack) const {
  int count = 0;
  for (const BrokerId id : p.replicas) count += brokers_.at(id).rack == rack ? 1 : 0;
  return count;
}

bool ReplicaLayout::has_room(const Partition& p, BrokerId to) {
  Broker& broker = brokers_.at(to);
  const int64_t bytes = p.bytes_to_copy(to);
  if (bytes == 0 || bytes <= broker.room_bytes) return true;
  broker.disk_limited = true;
  return false;
}

bool ReplicaLayout::may_move(const Partition& p, BrokerId from, BrokerId to) {
  if (has_broker(p.replicas, to) || has_broker(p.state->offline, to)) return false;
  if (free_moves_only_ && p.bytes_to_copy(to) > p.bytes_to_copy(from)) return false;
  const int from_rack = brokers_.at(from).rack, to_rack = brokers_.at(to).rack;
  if (from_rack != to_rack && replicas_in_rack(p, to_rack) >= replicas_in_rack(p, from_rack)) return false;
  return has_room(p, to);
}

std::optional<BrokerId> ReplicaLayout::choose_destination(const Partition& p, bool new_rack_only) {
  std::vector<std::tuple<int, int64_t, int64_t, BrokerId>> candidates;  // the best is the least
  for (const auto& [id, broker] : brokers_) {
    if (has_broker(p.replicas, id) || has_broker(p.state->offline, id)) continue;
    const int in_rack = replicas_in_rack(p, broker.rack);
    if (in_rack == 0 || !new_rack_only)
      candidates.emplace_back(in_rack, broker.load[p.measure()], broker.load[kCount], id);
  }
  std::sort(candidates.begin(), candidates.end());
  for (const auto& candidate : candidates) {
    // A full disk is no reason to give up a rack.
    if (std::get<0>(candidate) > 0 && std::get<0>(candidates.front()) == 0) break;
    if (has_room(p, std::get<3>(candidate))) return std::get<3>(candidate);
  }
  return std::nullopt;
}

BrokerId ReplicaLayout::choose_removal(const Partition& p) const {
  return *std::ranges::max_element(p.replicas, {}, [&](BrokerId id) {
    const Broker& broker = brokers_.at(id);
    return std::tuple(replicas_in_rack(p, broker.rack), !has_broker(p.state->isr, id), broker.load[p.measure()],
                      id != p.state->leader);
  });
}

bool ReplicaLayout::add_replica(size_t partition) {
  const std::optional<BrokerId> to = choose_destination(partitions_[partition], false);
  if (!to) return false;
  partitions_[partition].replicas.push_back(*to);
  account(partition, *to, 1);
  return true;
}

void ReplicaLayout::remove_replica(size_t partition) {
  const BrokerId from = choose_removal(partitions_[partition]);
  std::erase(partitions_[partition].replicas, from);
  account(partition, from, -1);
}

void ReplicaLayout::spread_over_racks(size_t partition) {
  const Partition& p = partitions_[partition];
  while (true) {
    const BrokerId from = choose_removal(p);
    if (replicas_in_rack(p, brokers_.at(from).rack) == 1) return;
    const std::optional<BrokerId> to = choose_destination(p, true);
    if (!to) return;
    replace(partition, from, *to);
  }
}

void ReplicaLayout::balance() {
  // The second measure moves only small partitions, which the first ignores, so it cannot undo the first.
  for (const Measure measure : {kBytes, kCount}) {
    // A replica that the plan adds can go to another broker without an extra copy.
    for (const bool free_moves_only : {true, false}) {
      free_moves_only_ = free_moves_only;
      balance(measure);
    }
  }
}

// Shifts load from the fullest broker to the emptiest one that can take some, until all are in range. Each move lowers
// the sum of the squared loads, so this ends.
void ReplicaLayout::balance(Measure measure) {
  const auto load = [&](BrokerId id) { return brokers_.at(id).load[measure]; };
  std::vector<BrokerId> ids;
  int64_t total = 0;
  for (const auto& [id, broker] : brokers_) {
    ids.push_back(id);
    total += broker.load[measure];
  }
  const BalanceRange range(total, ids.size());
  std::set<std::pair<BrokerId, BrokerId>> exhausted;  // the pairs for which a search found nothing to move
  const auto shift_once = [&] {
    std::ranges::sort(ids, {}, [&](BrokerId id) { return std::pair(load(id), id); });
    for (auto from = ids.rbegin(); from != ids.rend(); ++from) {
      for (const BrokerId to : ids) {
        if (!range.should_shift(load(*from), load(to))) break;
        if (exhausted.contains({*from, to})) continue;
        if (shift_load(measure, range, *from, to)) return true;
        exhausted.emplace(*from, to);
      }
    }
    return false;
  };
  // Later moves can give an exhausted pair something to move, so the passes repeat until one changes nothing.
  while (shift_once()) {
    while (shift_once()) {
    }
    exhausted.clear();
  }
}

bool ReplicaLayout::shift_load(Measure measure, const BalanceRange& range, BrokerId from, BrokerId to) {
  const int64_t gap = brokers_.at(from).load[measure] - brokers_.at(to).load[measure];
  const auto from_load = static_cast<double>(brokers_.at(from).load[measure]);
  const auto to_load = static_cast<double>(brokers_.at(to).load[measure]);
  // No more than brings both into the range, and not so much that one of them leaves it on the other side.
  double budget = std::min(std::max(from_load - range.high(), range.low() - to_load), static_cast<double>(gap) / 2);
  if (from_load > range.low()) budget = std::min(budget, from_load - range.low());
  if (to_load < range.high()) budget = std::min(budget, range.high() - to_load);

  // Small steps let all the fuller brokers contribute.
  const double step = std::min(budget, range.tolerance() / 4);
  const std::set<size_t>& movable = brokers_.at(from).movable[measure];
  int64_t moved = 0;
  for (auto next = movable.begin(); next != movable.end() && static_cast<double>(moved) < step;) {
    const size_t index = *next++;
    const Partition& p = partitions_[index];
    if (static_cast<double>(moved + p.weight()) > budget || !may_move(p, from, to)) continue;
    moved += p.weight();
    replace(index, from, to);
  }
  if (moved > 0) return true;

  // Nothing fits the budget, so the smallest partition moves. One that is nearly as large as the gap would only swap
  // the roles of the two brokers.
  std::optional<size_t> smallest;
  for (const size_t index : movable) {
    const Partition& p = partitions_[index];
    if (smallest && p.state->size_bytes >= partitions_[*smallest].state->size_bytes) continue;
    if (p.weight() * 5 <= gap * 4 && may_move(p, from, to)) smallest = index;
  }
  if (smallest) replace(*smallest, from, to);
  return smallest.has_value();
}

}  // namespace kz::admin
