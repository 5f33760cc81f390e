#include "tests/sim/cluster/faults.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/kafka/internal_topics.h"

namespace kz::sim {

const std::vector<ClusterFaults::Fault> ClusterFaults::kFaults = {
    {20, &ClusterFaults::kill},
    {20, &ClusterFaults::kill_leader},
    {10, &ClusterFaults::restart},
    {12, &ClusterFaults::pause},
    {20, &ClusterFaults::partition},
    {10, &ClusterFaults::break_connection},
    {8, &ClusterFaults::zookeeper_restarts},
    {6, &ClusterFaults::kill_controller},
    {4, &ClusterFaults::pause_others},
    {6, &ClusterFaults::back_up},
    {16, &ClusterFaults::lossy_restart},
};

void ClusterFaults::start(Duration begin) {
  if (scenario_.fault_per_second <= 0) return;
  world_.after(begin, [this] {
    if (over_) return;
    started_ = true;
    if (loss_ && all_caught_up()) loss_ = false;
    if (scenario_.lossy_restarts && !race_ && world_.rng.chance(0.7)) {
      if (world_.rng.chance(0.3)) back_up(any_broker());
      if (!loss_ && all_caught_up()) lossy_restart(any_broker());
    } else if (!race_) {
      inject();
    }
    const double share = 0.2 + 1.6 * static_cast<double>(world_.rng.below(1000)) / 1000;
    start(std::chrono::microseconds{static_cast<int64_t>(1e6 / scenario_.fault_per_second * share)});
  });
}

void ClusterFaults::move_replicas() {
  world_.after(ms(world_.rng.between(50, 1000)), [this] {
    if (over_) return;
    const auto broker = static_cast<BrokerId>(world_.rng.below(brokers_.size()));
    brokers_[broker]->move(static_cast<int32_t>(world_.rng.below(static_cast<uint64_t>(scenario_.partitions))));
    move_replicas();
  });
}

SimBroker& ClusterFaults::any_broker() { return *brokers_[static_cast<BrokerId>(world_.rng.below(brokers_.size()))]; }

SimBroker* ClusterFaults::controller() {
  for (const auto& [id, broker] : brokers_) {
    if (broker->serving() && broker->controller() >= 0) return brokers_[broker->controller()].get();
  }
  return nullptr;
}

void ClusterFaults::inject() {
  SimBroker& broker = any_broker();
  if (inject_rare_fault(broker)) return;
  if (world_.rng.chance(scenario_.outage_share)) return outage();
  if (world_.rng.chance(scenario_.disk_fault_share)) return disk_fault(broker);
  if (scenario_.cut_links && world_.rng.chance(0.4)) return cut_link(broker);
  int all = 0;
  for (const Fault& fault : kFaults) all += fault.weight;
  auto drawn = static_cast<int>(world_.rng.below(static_cast<uint64_t>(all)));
  for (const Fault& fault : kFaults) {
    if ((drawn -= fault.weight) < 0) return (this->*fault.inject)(broker);
  }
}

std::vector<TopicPartition> ClusterFaults::partitions() const {
  std::vector<TopicPartition> out;
  for (const std::string_view name :
       std::initializer_list<std::string_view>{kTopic, kTxnTopic, kafka::kOffsetsTopic, kafka::kTransactionsTopic}) {
    const auto topic = zk_.topic(name);
    if (!topic) continue;
    for (const auto& [number, assignment] : topic->partitions) out.push_back({std::string(name), number});
  }
  return out;
}

bool ClusterFaults::all_caught_up() const {
  if (!std::ranges::all_of(zookeepers_, &SimServer::up)) return false;
  for (const auto& [id, broker] : brokers_) {
    if (!broker->serving() || broker->paused() || broker->has_failed_directory()) return false;
    for (const auto& [other, peer] : brokers_) {
      if (!network_.reachable(broker->party(), peer->party())) return false;
    }
    for (const auto& zookeeper : zookeepers_) {
      if (!network_.reachable(broker->party(), zookeeper->id()) ||
          !network_.reachable(zookeeper->id(), broker->party()))
        return false;
    }
  }
  if (!topic_exists()) return false;
  return std::ranges::all_of(partitions(), [this](const TopicPartition& tp) {
    const auto state = zk_.state(tp);
    const std::vector<BrokerId> replicas = zk_.replicas(tp);
    if (!state || state->leader < 0 || state->isr.size() != replicas.size()) return false;
    return std::ranges::all_of(replicas, [&](BrokerId id) {
      const auto partition = brokers_[id]->partition(tp.partition, tp.topic);
      return partition && partition->state().leader_epoch == state->leader_epoch;
    });
  });
}

void ClusterFaults::boot_later(BrokerId id, Duration delay) {
  world_.after(delay, [this, id] { boot(id); });
}

void ClusterFaults::boot(BrokerId id) {
  SimBroker& broker = *brokers_[id];
  if (broker.up() || broker.abandoned() || (!over_ && world_.now < down_until_[id])) return;
  const double chance = started_ && !over_ ? scenario_.disk_fault_share / 2 : 0;
  if (world_.rng.chance(chance)) disk_fault(broker);  // hits the recovery
  if (world_.rng.chance(chance)) broker.corrupt_file_at_boot();
  if (scenario_.wrong_starts && started_ && !over_ && world_.rng.chance(0.3)) broker.start_wrongly_at_boot();
  broker.boot();
}

void ClusterFaults::boot_when_down(BrokerId id, Duration delay) {
  if (!brokers_[id]->up()) return boot_later(id, delay);
  if (!brokers_[id]->serving()) world_.after(ms(2), [this, id, delay] { boot_when_down(id, delay); });
}

void ClusterFaults::boot_zookeepers() {
  for (const auto& zookeeper : zookeepers_) {
    if (!zookeeper->up()) zookeeper->boot();
  }
}

void ClusterFaults::kill(SimBroker& broker) {
  if (!broker.up()) return;
  world_.rng.chance(0.5) ? broker.kill() : broker.kill_with_watchdog();
  boot_when_down(broker.id(), ms(world_.rng.between(1, world_.rng.chance(0.3) ? 30 : 6000)));
}

void ClusterFaults::kill_controller(SimBroker&) {
  if (SimBroker* broker = controller()) kill(*broker);
}

void ClusterFaults::kill_leader(SimBroker&) {
  for (const auto& [id, broker] : brokers_) {
    const auto partition = broker->up() ? broker->partition(0) : nullptr;
    if (partition && partition->state().is_leader) return kill(*broker);
  }
}

void ClusterFaults::restart(SimBroker& broker) {
  if (!broker.serving() || broker.paused()) return;
  broker.stop();
}

void ClusterFaults::pause(SimBroker& broker) { pause_for(broker, ms(world_.rng.between(10, 6000))); }

// These pauses are usually shorter than the session timeout, so the brokers lag but stay in the ISR.
void ClusterFaults::pause_others(SimBroker& broker) {
  for (const auto& [id, other] : brokers_) {
    if (id != broker.id()) pause_for(*other, ms(world_.rng.between(50, 1500)));
  }
}

void ClusterFaults::pause_for(SimBroker& broker, Duration time) {
  if (!broker.up() || broker.paused()) return;
  broker.pause();
  world_.after(time, [this, id = broker.id()] { brokers_[id]->resume(); });
}

std::vector<Party> ClusterFaults::hosts() const {
  std::vector<Party> all;
  for (const auto& zookeeper : zookeepers_) all.push_back(zookeeper->id());
  for (const auto& [id, broker] : brokers_) all.push_back(broker->party());
  for (Party i = 0; i < scenario_.clients(); ++i) all.push_back(kFirstClient + i);
  return all;
}

void ClusterFaults::cut_off(const std::set<Party>& side, bool one_way) {
  std::string names;
  for (const Party p : side) names += fmt::format(" {}", p);
  world_.note(0, fmt::format("PARTITION{}{}", names, one_way ? " one way" : ""));
  for (const Party a : side) {
    for (const Party b : hosts()) {
      if (side.contains(b)) continue;
      network_.cut(a, b);
      if (!one_way) network_.cut(b, a);
    }
  }
}

void ClusterFaults::unplug_host() {
  Rng& rng = world_.rng;
  const SimBroker& broker = rng.chance(0.6) && controller() != nullptr ? *controller() : any_broker();
  auto zookeeper = std::ranges::find_if(zookeepers_, &SimServer::leads);
  if (zookeeper == zookeepers_.end() || rng.chance(0.4))
    zookeeper = zookeepers_.begin() + rng.between(0, std::ssize(zookeepers_) - 1);
  cut_off({broker.party(), (*zookeeper)->id()}, false);
}

void ClusterFaults::partition(SimBroker&) {
  std::set<Party> side;
  for (const Party p : hosts()) {
    if (world_.rng.chance(0.4)) side.insert(p);
  }
  cut_off(side, world_.rng.chance(0.3));
  world_.after(ms(world_.rng.between(100, 6000)), [this] {
    world_.note(0, "PARTITION over");
    network_.restore_links();
  });
}

// Cuts only the link between two brokers. Both can still reach ZooKeeper, the third broker and all clients.
void ClusterFaults::cut_link(SimBroker& broker) {
  const size_t others = brokers_.size() - 1;
  if (others == 0) return;
  const auto step = static_cast<BrokerId>(1 + world_.rng.below(others));
  const Party from = broker.party();
  const Party to = brokers_[(broker.id() + step) % static_cast<BrokerId>(brokers_.size())]->party();
  const bool one_way = world_.rng.chance(0.5);
  world_.note(0, fmt::format("LINK CUT {} to {}{}", from, to, one_way ? " one way" : ""));
  ++links_cut_;
  network_.cut(from, to);
  if (!one_way) network_.cut(to, from);
  world_.after(ms(world_.rng.between(100, 8000)), [this, from, to] {
    world_.note(0, fmt::format("LINK {} to {} restored", from, to));
    network_.restore_links(from, to);
    network_.restore_links(to, from);
  });
}

void ClusterFaults::break_connection(SimBroker&) {
  if (network_.reset_one()) world_.note(0, "CONNECTION RESET");
}

// In an ensemble this causes an election.
void ClusterFaults::zookeeper_restarts(SimBroker&) {
  const auto leader = std::ranges::find_if(zookeepers_, &SimServer::leads);
  if (leader == zookeepers_.end()) return;
  (*leader)->kill();
  world_.after(ms(world_.rng.between(1, 3000)), [this] { boot_zookeepers(); });
}

void ClusterFaults::back_up(SimBroker& broker) {
  if (broker.serving()) broker.back_up_disk();
}

// The victim, often the controller, loses its unsynced writes, its disk, or everything since a backup. Up to three more
// faults follow at once, so that they overlap with its restart.
void ClusterFaults::lossy_restart(SimBroker& broker) {
  if (loss_ || scenario_.keeps_disks() || (scenario_.replication_factor == 1 && !scenario_.may_lose_records()) ||
      !all_caught_up())
    return kill(broker);
  SimBroker& victim = world_.rng.chance(0.5) && controller() != nullptr ? *controller() : broker;
  loss_ = true;
  ++lossy_restarts_;
  const uint64_t kind = world_.rng.below(3);
  if (kind > 0) victim.swap_disk_at_boot(kind == 1 ? SimBroker::Disk::kEmpty : SimBroker::Disk::kBackup);
  kind == 0 || world_.rng.chance(0.2) ? victim.power_off() : victim.kill_with_watchdog();
  boot_when_down(victim.id(), ms(world_.rng.between(1, world_.rng.chance(0.7) ? 30 : 6000)));
  if (world_.rng.chance(0.3)) pause_others(victim);
  for (uint64_t more = world_.rng.below(3); more > 0; --more) {
    during_faults(ms(world_.rng.between(0, world_.rng.chance(0.5) ? 20 : 2500)), [this] { inject(); });
  }
}

void ClusterFaults::replace_disk(BrokerId id) {
  brokers_[id]->swap_disk_at_boot(SimBroker::Disk::kEmpty);
  brokers_[id]->kill();
}

void ClusterFaults::heal() {
  world_.note(0, "HEAL");
  over_ = true;
  network_.garble(nullptr);
  network_.restore_links();
  boot_zookeepers();
  for (auto& [id, broker] : brokers_) {
    SimDisk& disk = broker->disk();
    disk.set_capacity(INT64_MAX);
    disk.fail_paths("");
    disk.fail_nth_operation(0);
    disk.fail_operations({}, 0, 0, {});
    disk.fail_next_sync(false);
    disk.cut_power_at(0);
    disk.repair_sectors();
    broker->resume();
    boot(id);
  }
}

}  // namespace kz::sim
