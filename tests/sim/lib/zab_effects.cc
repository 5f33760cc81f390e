// Executes the effects of a QuorumPeer on ZabSim's simulated disks and links.
#include <fmt/format.h>

#include <algorithm>

#include "tests/sim/lib/zab_sim_parts.h"

namespace kz::sim {

void ZabSim::execute(Node& node, zab::SendPacket& e) {
  const LinkId link = e.link;
  // Discovery phase invariant: a learner never acknowledges an epoch below its accepted epoch.
  if (e.packet.type == zab::PacketType::kAckEpoch && node.peer->learner() != nullptr &&
      node.peer->learner()->epoch() < node.accepted_epoch) {
    return fail(fmt::format("server {} accepts epoch {} after {}", node.id, node.peer->learner()->epoch(),
                            node.accepted_epoch));
  }
  auto bytes = encode(e.packet);
  transmit(link, node.id, [this, link, bytes](Node& n) {
    auto parsed = zab::parse_packet(bytes, 1 << 20);
    step(n, [&](zab::Effects& out) { n.peer->on_packet(link, *parsed->packet, now_, out); });
  });
}

void ZabSim::execute(Node& node, zab::SendSnapshot& e) {
  const LinkId link = e.link;
  transmit(link, node.id, [this, link, history = node.history](Node& n) {
    n.incoming = history;
    const Zxid zxid = history.empty() ? 0 : history.back().zxid;
    step(n, [&](zab::Effects& out) {
      n.peer->on_packet(link, {zab::PacketType::kSnap, zxid, std::nullopt, std::nullopt}, now_, out);
    });
  });
}

void ZabSim::execute(Node& node, zab::FindInLog& e) {
  on_node(node.id, std::chrono::microseconds{rng_.between(100, 20000)}, [this, e](Node& n) {
    std::optional<Zxid> common;
    for (const LoggedTxn& t : n.log) {
      if (t.zxid <= e.peer_last) common = t.zxid;
    }
    note(n.id, fmt::format("FIND 0x{:x} in the log: {}", e.peer_last, common.has_value()));
    step(n, [&](zab::Effects& out) { n.peer->on_log_found(e.link, common, now_, out); });
  });
}

void ZabSim::execute(Node& node, zab::SendLog& e) {
  const LinkId link = e.link;
  if (rng_.chance(0.02)) {
    on_node(node.id, ms(1),
            [this, link](Node& n) { step(n, [&](zab::Effects& out) { n.peer->on_log_unreadable(link, now_, out); }); });
  }
  for (const LoggedTxn& t : node.log) {
    if (t.zxid <= e.after || t.zxid >= e.before) continue;
    for (const bool proposal : {true, false}) {
      transmit(link, node.id, [this, link, t, proposal](Node& n) {
        zab::QuorumPacket packet{proposal ? zab::PacketType::kProposal : zab::PacketType::kCommit, t.zxid, std::nullopt,
                                 std::nullopt};
        if (proposal) packet.data = t.payload;
        step(n, [&](zab::Effects& out) { n.peer->on_packet(link, packet, now_, out); });
      });
    }
  }
}

void ZabSim::execute(Node& node, zab::ReceiveSnapshot&) {
  node.history = node.incoming;
  node.unsaved_snapshot = true;
  const Zxid zxid = node.last_applied();
  note(node.id, fmt::format("SNAP 0x{:x}", zxid));
  step(node, [&](zab::Effects& out) { node.peer->on_snapshot_loaded(zxid, now_, out); });
}

void ZabSim::execute(Node& node, zab::TruncateLog& e) {
  const Zxid zxid = e.zxid;
  note(node.id, fmt::format("TRUNC 0x{:x}", zxid));
  // A server cannot truncate to a zxid below its snapshot.
  if (!node.snapshot.empty() && node.snapshot.back().zxid > zxid) {
    note(node.id, "TRUNC below the snapshot");
    return step(node, [&](zab::Effects& out) { node.peer->on_truncated(false, node.last_applied(), now_, out); });
  }
  auto cut = [zxid](std::vector<LoggedTxn>& v) {
    std::erase_if(v, [zxid](const LoggedTxn& t) { return t.zxid > zxid; });
  };
  cut(node.log);
  cut(node.unsynced);
  cut(node.snapshot);
  cut(node.history);
  node.unsaved_snapshot = true;  // transactions up to NEWLEADER are applied but not logged
  step(node, [&](zab::Effects& out) { node.peer->on_truncated(true, zxid, now_, out); });
}

void ZabSim::execute(Node& node, zab::SaveSnapshot&) {
  on_node(node.id, ms(rng_.between(1, 20)), [this](Node& n) {
    if (!n.unsaved_snapshot) return;  // already saved when the role ended
    n.snapshot = n.history;
    n.log.clear();
    n.unsaved_snapshot = false;
    step(n, [&](zab::Effects& out) { n.peer->on_snapshot_saved(now_, out); });
  });
}

void ZabSim::execute(Node& node, zab::AppendTxn& e) {
  node.unsynced.push_back({e.zxid, e.payload});
  sync_log(node);
}

void ZabSim::execute(Node& node, zab::SeenConfig& e) { node.next = e.config; }

void ZabSim::execute(Node& node, zab::CommitConfig& e) {
  const auto proposes_it = [&e](const LoggedTxn& t) { return t.zxid == e.config.version; };
  if (e.designated && node.peer->leader() != nullptr && zab::counter_of(e.config.version) != 0 &&
      std::ranges::none_of(node.pending, proposes_it) && std::ranges::none_of(node.history, proposes_it)) {
    return fail(
        fmt::format("server {} commits configuration 0x{:x}, which it has not logged", node.id, e.config.version));
  }
  node.config = e.config;
  if (node.next && node.next->version <= node.config.version) node.next.reset();
  if (e.designated && node.peer->leader() != nullptr) ++reconfigs_;
  note(node.id, fmt::format("CONFIG 0x{:x}", node.config.version));
}

void ZabSim::execute(Node& node, zab::WriteAcceptedEpoch& e) {
  on_node(node.id, std::chrono::microseconds{rng_.between(200, 5000)}, [this, epoch = e.epoch](Node& n) {
    n.accepted_epoch = epoch;
    step(n, [&](zab::Effects& out) { n.peer->on_epoch_written(epoch, -1, now_, out); });
  });
}

void ZabSim::execute(Node& node, zab::WriteCurrentEpoch& e) {
  on_node(node.id, std::chrono::microseconds{rng_.between(200, 5000)}, [this, epoch = e.epoch](Node& n) {
    n.current_epoch = epoch;
    step(n, [&](zab::Effects& out) { n.peer->on_epoch_written(-1, epoch, now_, out); });
  });
}

void ZabSim::execute(Node& node, zab::Committed& e) {
  while (!node.pending.empty() && node.pending.front().zxid <= e.zxid) {
    const LoggedTxn txn = node.pending.front();
    node.pending.erase(node.pending.begin());
    deliver(node, txn);
  }
}

void ZabSim::execute(Node& node, zab::DeliverTxn& e) { deliver(node, e.txn); }

void ZabSim::execute(Node& node, zab::ApplyTxn& e) {
  if (e.txn.zxid > node.last_applied()) node.history.push_back(e.txn);
}

void ZabSim::execute(Node& node, zab::SendVote& e) {
  const ServerId to = e.to;
  const ServerId from = node.id;
  if (!nodes_[to]->up) {
    on_node(from, latency(),
            [this, to](Node& n) { step(n, [&](zab::Effects& out) { n.peer->on_voter_unreachable(to, now_, out); }); });
  } else if (reachable(from, to)) {
    on_node(to, latency(), [this, from, notification = e.notification](Node& n) {
      step(n, [&](zab::Effects& out) { n.peer->on_notification(from, notification, now_, out); });
    });
  }
}

void ZabSim::execute(Node& node, zab::ConnectToLeader& e) { connect(node, e.leader, 5); }

void ZabSim::execute(Node& node, zab::CollectTouches& e) {
  on_node(node.id, Duration{}, [this, round = e.round](Node& n) {
    step(n, [&](zab::Effects& out) {
      if (n.peer->learner() != nullptr) n.peer->learner()->on_touched(round, {}, out);
    });
  });
}

void ZabSim::execute(Node& node, zab::OpenQuorumPort&) { node.port_open = true; }

void ZabSim::execute(Node& node, zab::CloseLink& e) { close_link(e.link, node.id); }

void ZabSim::execute(Node& node, zab::StartServing& e) {
  node.serving = true;
  node.epoch = e.epoch;
  note(node.id, fmt::format("SERVING epoch {}{}", e.epoch, node.peer->leader() ? " as leader" : ""));
  if (node.peer->leader() != nullptr) {
    node.next_zxid = zab::make_zxid(e.epoch, 1);
    const auto [it, fresh] = leaders_by_epoch_.emplace(e.epoch, node.id);
    if (!fresh) return fail(fmt::format("servers {} and {} both lead epoch {}", it->second, node.id, e.epoch));
    // The leader must have every committed transaction, in order.
    size_t at = 0;
    for (const LoggedTxn& t : node.history) {
      if (at < order_.size() && same(t, order_[at])) ++at;
    }
    if (at < order_.size()) {
      return fail(fmt::format("server {} leads epoch {} without 0x{:x}, which was committed", node.id, e.epoch,
                              order_[at].zxid));
    }
    // The new leader's uncommitted tail becomes committed.
    for (const LoggedTxn& t : node.history) {
      if (order_.empty() || t.zxid > order_.back().zxid) order_.push_back(t);
    }
  }
  node.delivered = node.last_applied();
  for (const LoggedTxn& t : node.history) {
    const auto it =
        std::lower_bound(order_.begin(), order_.end(), t.zxid, [](const LoggedTxn& o, Zxid z) { return o.zxid < z; });
    if (it == order_.end() || !same(*it, t)) {
      return fail(fmt::format("server {} serves 0x{:x}, which is not in the committed order", node.id, t.zxid));
    }
  }
}

void ZabSim::execute(Node& node, zab::LeaveRole& e) {
  note(node.id, "LEAVE " + e.reason);
  node.serving = node.port_open = false;
  node.pending.clear();
  const std::set<LinkId> links = node.links;
  for (LinkId link : links) close_link(link, node.id);
  node.links.clear();
  if (node.unsaved_snapshot) {
    node.snapshot = node.history;
    node.log.clear();
    node.unsaved_snapshot = false;
  }
  on_node(node.id, std::chrono::microseconds{rng_.between(100, 2000)}, [this](Node& n) {
    n.log.insert(n.log.end(), n.unsynced.begin(), n.unsynced.end());
    n.unsynced.clear();
    step(n, [&](zab::Effects& out) { n.peer->on_role_left(now_, out); });
  });
}

void ZabSim::execute(Node& node, zab::StateChanged& e) {
  static const char* const kNames[] = {"LOOKING", "FOLLOWING", "LEADING", "OBSERVING"};
  note(node.id, fmt::format("{} {}", kNames[static_cast<int>(e.state)], e.leader));
}

}  // namespace kz::sim
