// Outages of several hosts, disk faults, and what an operator does about them afterward.
#include <fmt/format.h>

#include <algorithm>

#include "tests/sim/cluster/faults.h"

namespace kz::sim {

void ClusterFaults::during_faults(Duration delay, std::move_only_function<void()> step) {
  world_.after(delay, [this, step = std::move(step)]() mutable {
    if (!over_) step();
  });
}

// The hosts fail together or one after another, so that the ISR shrinks in between. They return in any order.
void ClusterFaults::outage() {
  Rng& rng = world_.rng;
  world_.note(0, "OUTAGE");
  ++outages_;
  const bool all = rng.chance(0.6);
  const int64_t spread_ms = pick(rng, {0, 0, 50, 1000, 3000});
  for (const auto& [id, broker] : brokers_) {
    if (!all && rng.chance(0.4)) continue;
    const int64_t at_ms = rng.between(0, spread_ms);
    const Duration down = ms(spread_ms - at_ms + rng.between(1, pick(rng, {30, 1000, 5000})));
    during_faults(ms(at_ms), [this, victim = broker.get(), down] { take_down(*victim, down); });
  }
  if (!rng.chance(0.25)) return;
  for (const auto& zookeeper : zookeepers_) {
    if (zookeeper->up() && (all || rng.chance(0.5))) rng.chance(0.5) ? zookeeper->power_off() : zookeeper->kill();
  }
}

void ClusterFaults::take_down(SimBroker& broker, Duration time) {
  Rng& rng = world_.rng;
  const bool may_lose = scenario_.may_lose_records();
  if (may_lose && rng.chance(scenario_.disk_swap_chance)) {
    using Disk = SimBroker::Disk;
    broker.swap_disk_at_boot(pick(rng, {Disk::kEmpty, Disk::kEmpty, Disk::kOneEmptyDirectory, Disk::kBackup}));
  }
  down_until_[broker.id()] = world_.now + time;
  boot_later(broker.id(), time);
  if (!broker.up()) return;
  if (may_lose && rng.chance(scenario_.power_cut_chance)) return broker.power_off();
  if (broker.paused() || rng.chance(0.3)) return broker.kill();
  rng.chance(0.5) ? broker.stop() : broker.kill_with_watchdog();
}

void ClusterFaults::disk_fault(SimBroker& broker) {
  Rng& rng = world_.rng;
  SimDisk& disk = broker.disk();
  const auto note = [&](const std::string& what) { world_.note(broker.party(), "DISK " + what); };
  ++disk_faults_;
  faulty_disks_.insert(broker.id());
  const int64_t nth = rng.between(1, pick(rng, {5, 40, 200}));
  const Duration time = ms(rng.between(50, 3000));
  if (rng.chance(scenario_.rare_operation_share)) return fail_rare_operation(broker);
  switch (rng.below(scenario_.may_lose_records() ? 8 : 7)) {
    case 0:
    case 1:
      note("FULL");
      disk.set_capacity(disk.used_bytes() + (rng.chance(0.7) ? 0 : rng.between(0, 20'000)));
      world_.after(time, [&disk] { disk.set_capacity(INT64_MAX); });
      break;
    case 2:
      note(fmt::format("FULL for operation {}", nth));
      return disk.fail_nth_operation(nth, Errc::kDiskFull);
    case 3:
      note(fmt::format("FAILS operation {}", nth));
      return disk.fail_nth_operation(nth, rng.chance(0.7) ? Errc::kIo : Errc::kTooManyOpenFiles);
    case 4:
      note("FAILS the next sync");
      return disk.fail_next_sync(true);
    case 5:
    case 6: {
      const std::string part =
          pick(rng, {".log", ".log", "index", ".snapshot", "checkpoint", ".cleaned", ".swap", "partition.metadata",
                     "-future", "-delete", "set-aside", "/kafka/", "/kafka-1/"});
      const bool full = rng.chance(0.5);
      note(fmt::format("{} for *{}*", full ? "FULL" : "FAILS", part));
      disk.fail_paths(part, full ? Errc::kDiskFull : Errc::kIo);
      world_.after(time, [&disk] { disk.fail_paths(""); });
      break;
    }
    default:
      note(fmt::format("LOSES POWER in operation {}", nth));
      return disk.cut_power_at(nth);
  }
}

void ClusterFaults::accompany_operation() {
  if (scenario_.fault_per_second <= 0 || !world_.rng.chance(0.4)) return;
  during_faults(ms(world_.rng.between(0, pick(world_.rng, {10, 100, 1000}))), [this] {
    if (!race_) inject();
  });
}

void ClusterFaults::abandon_brokers() {
  const BrokerId survivor = any_broker().id();
  for (const auto& [id, broker] : brokers_) {
    take_down(*broker, ms(1));
    if (id == survivor || world_.rng.chance(0.4)) continue;
    if (broker->up()) broker->kill();
    broker->abandon();
  }
}

std::vector<TopicPartition> ClusterFaults::leaderless_partitions() const {
  std::vector<TopicPartition> out = partitions();
  std::erase_if(out, [this](const TopicPartition& tp) {
    const auto state = zk_.state(tp);
    return !state || state->leader >= 0;
  });
  return out;
}

// Every ISR member has lost its log, and no replica that runs or may return has one.
std::vector<TopicPartition> ClusterFaults::lost_partitions() const {
  std::vector<TopicPartition> out = leaderless_partitions();
  std::erase_if(out, [this](const TopicPartition& tp) {
    const auto state = zk_.state(tp);
    return !zkdata::without(state->isr, state->lost).empty() || std::ranges::any_of(zk_.replicas(tp), [&](BrokerId id) {
      return !brokers_[id]->serving() || brokers_[id]->has_log(tp);
    });
  });
  return out;
}

// The brokers that only a restart gives a log for one of their replicas, or a registration that an ACL has denied.
std::set<BrokerId> ClusterFaults::blocked_brokers() const {
  std::set<BrokerId> out;
  for (const auto& [id, broker] : brokers_) {
    if (scenario_.edits_znodes && zk_.broker_epoch(id) < 0) out.insert(id);
  }
  for (const TopicPartition& tp : partitions()) {
    const std::vector<BrokerId> replicas = zk_.replicas(tp);
    const bool deleting = zk_.being_deleted(tp.topic);
    for (const BrokerId id : replicas) {
      // A broker does not retry the creation of a log.
      const bool needs_restart = faulty_disks_.contains(id) || replicas.size() == 1 || deleting;
      const bool waits = brokers_[id]->serving() && brokers_[id]->running().replicas().absent_logs().report(tp);
      if (needs_restart && !waits && !brokers_[id]->partition(tp.partition, tp.topic)) out.insert(id);
    }
  }
  return out;
}

// Only the steps that the documents ask for. Anything more would hide a partition that stays offline without cause.
void ClusterFaults::repair() {
  for (const TopicPartition& tp : topic_exists() ? partitions() : std::vector<TopicPartition>()) {
    for (const BrokerId id : zk_.replicas(tp)) brokers_[id]->remove_stale_log(tp);
  }
  const std::set<BrokerId> blocked_before = std::exchange(blocked_, blocked_brokers());
  for (const auto& [id, broker] : brokers_) {
    const bool blocked = blocked_.contains(id) && blocked_before.contains(id);
    if (broker->serving() && (broker->has_failed_directory() || blocked)) {
      faulty_disks_.erase(id);
      blocked_.erase(id);
      broker->stop();
    }
  }
}

}  // namespace kz::sim
