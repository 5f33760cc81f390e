// ZabSim's workload, reconfigurations, fault injection and main loop.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "core/bytes/writer.h"
#include "core/zk/protocol/txn.h"
#include "tests/sim/lib/zab_sim_parts.h"

namespace kz::sim {

// Randomly makes each server a voter, an observer or a non-member. Returns nullopt if the leader would reject the
// result.
std::optional<zk::QuorumConfig> ZabSim::random_config(Node& leader, Zxid zxid) {
  if (leader.peer->last_seen().version != leader.peer->config().version) return std::nullopt;
  zk::QuorumConfig config;
  config.version = zxid;
  for (const auto& [id, n] : nodes_) {
    const auto role = rng_.below(6);
    if (role < 5) config.servers[id] = member(id, role == 4);
  }
  if (config.voters().size() < 2 || !leader.peer->leader()->quorum_synced(config)) return std::nullopt;
  return config;
}

void ZabSim::client_write(double reconfig_share) {
  std::vector<Node*> leaders;
  for (auto& [id, n] : nodes_) {
    if (n->up && !n->paused && n->serving && n->peer->leader() != nullptr && n->peer->leader()->serving())
      leaders.push_back(n.get());
  }
  if (leaders.empty()) return;
  Node& leader = *leaders[rng_.below(leaders.size())];
  const Zxid zxid = leader.next_zxid;
  Slice payload;
  if (reconfig_share > 0 && rng_.chance(reconfig_share)) {
    const auto config = random_config(leader, zxid);
    if (!config) return;
    note(leader.id, fmt::format("RECONFIG 0x{:x} voters {}", zxid, fmt::join(config->voters(), ",")));
    zk::Txn change;
    change.header = {0, 0, zxid, 0, static_cast<int32_t>(zk::OpCode::kReconfig)};
    change.body = zk::SetDataTxn{"/zookeeper/config", zk::NullableBytes(Slice::copy_of(config->text())), -1};
    payload = encode_txn(change);
  } else {
    Buffer b;
    b.u64(next_write_++);
    payload = b.to_slice();
  }
  ++leader.next_zxid;
  LoggedTxn txn{zxid, payload};
  leader.pending.push_back(txn);
  step(leader, [&](zab::Effects& out) { leader.peer->propose(txn.zxid, txn.payload, out); });
}

void ZabSim::fault() {
  Node& node = *nodes_[rng_.between(1, static_cast<int64_t>(nodes_.size()))];
  const auto kind = rng_.below(7);
  if (kind == 6 && scenario_.crashes) {
    // A rack power failure: several servers lose their unsynced writes at the same time.
    note(0, "POWER FAILURE");
    for (auto& [id, n] : nodes_) {
      if (!n->up || !rng_.chance(0.8)) continue;
      // Often keep the leader down for longer, so that the others must recover the committed data without it.
      const bool late = n->peer->leader() != nullptr && rng_.chance(0.6);
      crash(*n);
      after(ms(late ? 8000 : rng_.between(1, 500)), [this, id] {
        if (!nodes_[id]->up) boot(*nodes_[id]);
      });
    }
    return;
  }
  if (kind <= 1 && scenario_.crashes) {
    if (!node.up) return;
    crash(node);
    const ServerId id = node.id;
    after(ms(rng_.between(1, 6000)), [this, id] {
      if (!nodes_[id]->up) boot(*nodes_[id]);
    });
  } else if (kind == 2 && scenario_.pauses && node.up && !node.paused) {
    note(node.id, "PAUSE");
    node.paused = true;
    const ServerId id = node.id;
    const uint64_t life = node.life;
    after(ms(rng_.between(10, 4000)), [this, id, life] {
      Node& n = *nodes_[id];
      if (!n.up || n.life != life || !n.paused) return;
      note(id, "RESUME");
      n.paused = false;
      auto held = std::move(n.held);
      n.held.clear();
      for (auto& h : held) {
        if (n.up && n.life == life) h(n);
      }
    });
  } else if (kind <= 4 && scenario_.partitions) {
    std::set<ServerId> side;
    for (auto& [id, n] : nodes_) {
      if (rng_.chance(0.5)) side.insert(id);
    }
    const bool one_way = rng_.chance(0.3);
    note(0, fmt::format("PARTITION {} servers{}", side.size(), one_way ? " one way" : ""));
    for (ServerId a : side) {
      for (auto& [b, n] : nodes_) {
        if (side.contains(b)) continue;
        cut_.insert({a, b});
        if (!one_way) cut_.insert({b, a});
      }
    }
    after(ms(rng_.between(100, 5000)), [this] {
      note(0, "PARTITION over");
      reconnect_network();
    });
  } else if (!links_.empty()) {
    auto it = links_.begin();
    std::advance(it, static_cast<std::ptrdiff_t>(rng_.below(links_.size())));
    note(it->second.learner, "LINK RESET");
    close_link(it->first, 0);
  }
}

void ZabSim::heal() {
  reconnect_network();
  // Often add a power failure, so that lagging servers take part in the final election.
  if (scenario_.crashes && rng_.chance(0.6)) {
    note(0, "POWER FAILURE");
    for (auto& [id, n] : nodes_) {
      if (n->up) crash(*n);
    }
  }
  for (auto& [id, n] : nodes_) {
    if (n->paused) {
      n->paused = false;
      auto held = std::move(n->held);
      n->held.clear();
      const uint64_t life = n->life;
      for (auto& h : held) {
        if (n->up && n->life == life) h(*n);
      }
    }
    if (!n->up) boot(*n);
  }
}

void ZabSim::run_next_event() {
  Event e = events_.top();
  events_.pop();
  now_ = e.at;
  e.run();
}

// Restarts each server in turn. Proposals arrive during every sync, so a server that waits for an idle log never joins.
void ZabSim::check_joins_under_load() {
  note(0, "SLOW DISKS");
  for (auto& [id, n] : nodes_) n->sync_delay = ms(rng_.between(20, 150));
  const auto write_until = [this](Duration limit, auto done) {
    for (const TimePoint end = now_ + limit; !violation_ && now_ < end && !done();) {
      client_write(0);
      const TimePoint next_write = now_ + ms(10);
      while (!events_.empty() && events_.top().at < next_write) run_next_event();
      now_ = next_write;
    }
  };
  const auto all_serve = [this] {
    return std::ranges::all_of(nodes_, [](const auto& n) { return n.second->serving; });
  };

  for (auto& [id, n] : nodes_) {
    crash(*n);
    write_until(ms(rng_.between(10, 1000)), [] { return false; });  // it will need DIFF, the log on disk, or SNAP
    if (!n->up) boot(*n);
    write_until(ms(10'000), all_serve);
    if (!all_serve()) return fail(fmt::format("not all servers serve 10 s after server {} restarted under load", id));
  }
}

std::optional<std::string> ZabSim::run() {
  for (auto& [id, n] : nodes_) {
    Node* node = n.get();
    after(ms(rng_.between(0, 500)), [this, node] {
      if (!node->up) boot(*node);
    });
  }
  const TimePoint end = now_ + scenario_.duration;
  std::function<void()> writes = [&] {
    if (now_ >= end) return;
    client_write(scenario_.reconfig_share);
    after(std::chrono::microseconds{static_cast<int64_t>(1e6 / scenario_.write_per_second *
                                                         (0.2 + 1.6 * static_cast<double>(rng_.below(1000)) / 1000))},
          writes);
  };
  std::function<void()> faults = [&] {
    if (now_ >= end) return;
    fault();
    after(std::chrono::microseconds{static_cast<int64_t>(1e6 / scenario_.fault_per_second *
                                                         (0.2 + 1.6 * static_cast<double>(rng_.below(1000)) / 1000))},
          faults);
  };
  after(ms(1000), writes);
  after(ms(2000), faults);
  while (!events_.empty() && !violation_ && events_.top().at < end) run_next_event();
  if (violation_) return violation_;

  note(0, "HEAL");
  heal();
  const TimePoint limit = now_ + ms(60000);
  const size_t before = order_.size();
  auto all_have = [&] {
    if (order_.size() <= before) return false;
    for (auto& [id, n] : nodes_) {
      if (!n->up || n->delivered < order_.back().zxid) return false;
    }
    return true;
  };
  TimePoint next_write = now_;
  while (!violation_ && now_ < limit && !events_.empty() && !all_have()) {
    if (now_ >= next_write && order_.size() <= before) {
      client_write(scenario_.reconfig_share);
      next_write = now_ + ms(200);
    }
    run_next_event();
  }
  if (!violation_ && !all_have()) fail("no progress within 60 s of healing");
  if (!violation_) check_joins_under_load();
  return violation_;
}

}  // namespace kz::sim
