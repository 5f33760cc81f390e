#include "tests/sim/lib/zab_sim.h"

#include <fmt/format.h>

#include <algorithm>

#include "tests/sim/lib/zab_sim_parts.h"

namespace kz::sim {

ZabScenario ZabScenario::from_seed(uint64_t seed) {
  Rng rng(seed ^ 0x5ca1ab1e);
  ZabScenario s;
  s.voters = static_cast<int>(rng.between(3, 7));
  s.observers = rng.chance(0.3) ? static_cast<int>(rng.between(1, 2)) : 0;
  s.duration = ms(rng.between(5000, 25000));
  s.fault_per_second = rng.chance(0.2) ? 0.05 : 0.2 + static_cast<double>(rng.below(200)) / 100;
  s.write_per_second = static_cast<double>(rng.between(10, 120));
  if (rng.chance(0.4)) s.reconfig_share = rng.chance(0.5) ? 0.02 : 0.1;
  return s;
}

ZabSim::ZabSim(uint64_t seed, ZabScenario scenario) : scenario_(scenario), rng_(seed) {
  for (int i = 1; i <= scenario.voters + scenario.observers; ++i) {
    auto node = std::make_unique<Node>();
    node->id = i;
    node->observer = i > scenario.voters;
    nodes_[i] = std::move(node);
  }
  zk::QuorumConfig config;
  for (const auto& [id, n] : nodes_) config.servers[id] = member(id, n->observer);
  for (const auto& [id, n] : nodes_) n->config = config;
}
ZabSim::~ZabSim() = default;

void ZabSim::note(ServerId id, const std::string& what) {
  if (trace) trace(fmt::format("{:>12.3f} {:>3} {}", static_cast<double>(now_.ns) / 1e6, id, what));
}

void ZabSim::fail(const std::string& what) {
  if (!violation_) {
    violation_ = fmt::format("{} (at {:.3f} ms)", what, static_cast<double>(now_.ns) / 1e6);
    note(0, "VIOLATION " + what);
  }
}

void ZabSim::after(Duration delay, std::function<void()> run) {
  events_.push({now_ + delay, ++sequence_, std::move(run)});
}

void ZabSim::on_node(ServerId id, Duration delay, std::function<void(Node&)> run) {
  const uint64_t life = nodes_[id]->life;
  after(delay, [this, id, life, run = std::move(run)] {
    Node& node = *nodes_[id];
    if (!node.up || node.life != life) return;
    if (node.paused) {
      node.held.push_back(run);
    } else {
      run(node);
    }
  });
}

Duration ZabSim::latency() { return std::chrono::microseconds{rng_.between(50, rng_.chance(0.02) ? 200000 : 3000)}; }

bool ZabSim::reachable(ServerId from, ServerId to) const { return !cut_.contains({from, to}); }

void ZabSim::boot(Node& node) {
  node.up = true;
  node.paused = false;
  node.held.clear();
  ++node.life;
  node.serving = node.port_open = node.syncing = node.unsaved_snapshot = false;
  node.pending.clear();
  node.links.clear();
  node.ticked_until = {};
  node.history = node.snapshot;
  node.committed = std::make_unique<zab::CommittedLog>(50);
  for (const LoggedTxn& t : node.log) {
    if (t.zxid > node.last_applied()) node.history.push_back(t);
  }
  for (size_t i = node.history.size() > 50 ? node.history.size() - 50 : 0; i < node.history.size(); ++i) {
    node.committed->add(node.history[i].zxid, node.history[i].payload);
  }
  zab::PeerOptions o;
  o.self = node.id;
  const auto self = node.config.servers.find(node.id);
  o.observer = self != node.config.servers.end() && self->second.observer;
  o.reconfig_enabled = scenario_.reconfig_share > 0;
  o.tick = ms(200);
  o.election.notification_interval_max = ms(2000);
  // The node may have logged a new epoch without writing currentEpoch. QuorumStorage::recover() repairs that too.
  node.current_epoch = std::max(node.current_epoch, zab::epoch_of(node.last_applied()));
  node.peer = std::make_unique<zab::QuorumPeer>(
      o, node.config, zab::QuorumPeer::Durable{node.accepted_epoch, node.current_epoch, node.last_applied()},
      *node.committed, node.next);
  note(node.id,
       fmt::format("BOOT last=0x{:x} epoch={}/{} config=0x{:x}/0x{:x}", node.last_applied(), node.accepted_epoch,
                   node.current_epoch, node.config.version, node.next ? node.next->version : node.config.version));
  step(node, [&](zab::Effects& out) { node.peer->start(now_, out); });
}

void ZabSim::crash(Node& node) {
  note(node.id, "CRASH");
  node.up = false;
  const std::set<LinkId> links = node.links;
  for (LinkId link : links) close_link(link, node.id);
  node.links.clear();
  // A prefix of the unsynced writes may have reached the disk.
  const auto keep = static_cast<std::ptrdiff_t>(rng_.below(node.unsynced.size() + 1));
  node.log.insert(node.log.end(), node.unsynced.begin(), node.unsynced.begin() + keep);
  node.unsynced.clear();
  node.serving = node.port_open = false;
  for (auto& [id, other] : nodes_) {
    if (id == node.id || !other->up || !rng_.chance(0.7)) continue;
    const ServerId dead = node.id;
    on_node(id, latency(), [this, dead](Node& n) {
      step(n, [&](zab::Effects& out) { n.peer->on_voter_unreachable(dead, now_, out); });
    });
  }
}

void ZabSim::step(Node& node, const std::function<void(zab::Effects&)>& input) {
  zab::Effects effects;
  input(effects);
  apply(node, effects);
  arm_tick(node);
}

void ZabSim::arm_tick(Node& node) {
  const TimePoint at = node.peer->deadline();
  if (at == TimePoint::max() || at == node.ticked_until) return;
  node.ticked_until = at;
  on_node(node.id, std::max(at - now_, Duration{0}) + std::chrono::microseconds{10}, [this](Node& n) {
    n.ticked_until = {};
    step(n, [&](zab::Effects& out) { n.peer->on_tick(now_, out); });
  });
}

void ZabSim::apply(Node& node, zab::Effects& effects) {
  for (auto& effect : effects) {
    if (!node.up || violation_) return;
    std::visit([&](auto& e) { execute(node, e); }, effect);
  }
}

void ZabSim::deliver(Node& node, const LoggedTxn& txn) {
  if (!node.history.empty() && txn.zxid <= node.last_applied()) {
    return fail(fmt::format("server {} delivers 0x{:x} after 0x{:x}", node.id, txn.zxid, node.last_applied()));
  }
  node.history.push_back(txn);
  node.delivered = txn.zxid;
  // Total order: a delivered transaction either extends the committed history or is already in it.
  if (order_.empty() || txn.zxid > order_.back().zxid) {
    order_.push_back(txn);
    return;
  }
  const auto it =
      std::lower_bound(order_.begin(), order_.end(), txn.zxid, [](const LoggedTxn& t, Zxid z) { return t.zxid < z; });
  if (it == order_.end() || !same(*it, txn)) {
    fail(fmt::format("server {} delivers 0x{:x}, which is not in the committed order", node.id, txn.zxid));
  }
}

void ZabSim::sync_log(Node& node) {
  if (node.syncing || node.unsynced.empty()) return;
  node.syncing = true;
  const size_t count = node.unsynced.size();
  on_node(node.id, node.sync_delay + std::chrono::microseconds{rng_.between(100, rng_.chance(0.1) ? 300000 : 2000)},
          [this, count](Node& n) {
            n.syncing = false;
            if (n.unsynced.size() < count) return;  // truncated meanwhile
            const Zxid zxid = n.unsynced[count - 1].zxid;
            n.log.insert(n.log.end(), n.unsynced.begin(), n.unsynced.begin() + static_cast<std::ptrdiff_t>(count));
            n.unsynced.erase(n.unsynced.begin(), n.unsynced.begin() + static_cast<std::ptrdiff_t>(count));
            step(n, [&](zab::Effects& out) { n.peer->on_durable(zxid, now_, out); });
            sync_log(n);
          });
}

}  // namespace kz::sim
