#include "core/zab/learner.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/check.h"
#include "core/base/planted_bugs.h"
#include "core/bytes/reader.h"
#include "core/bytes/writer.h"
#include "core/zk/pipeline/reconfig.h"

namespace kz::zab {

Learner::Learner(LearnerOptions options, LinkId link, int64_t accepted_epoch, int64_t current_epoch,
                 int64_t config_version, Zxid last_zxid)
    : options_(options),
      link_(link),
      accepted_epoch_(accepted_epoch),
      current_epoch_(current_epoch),
      config_version_(config_version),
      last_zxid_(last_zxid),
      proposed_config_version_(options.proposed_config_version) {}

void Learner::enter_phase(Phase next) {
  KZ_ASSERT(next > phase_);
  phase_ = next;
}

void Learner::send(PacketType type, Zxid zxid, zk::NullableBytes data, Effects& out) {
  out.emplace_back(SendPacket{link_, QuorumPacket{type, zxid, std::move(data), std::nullopt}});
}

void Learner::start(TimePoint now, Effects& out) {
  read_limit_ = options_.tick * options_.init_limit;
  read_deadline_ = now + read_limit_;
  send(options_.observer ? PacketType::kObserverInfo : PacketType::kFollowerInfo, make_zxid(accepted_epoch_, 0),
       encode(LearnerInfo{options_.self, kProtocolVersion, config_version_}), out);
}

// Handles a packet from the leader. The leader first sends LEADERINFO with its epoch. Then it sends DIFF, TRUNC or SNAP
// with the history that this server lacks, NEWLEADER to end that history, and UPTODATE to let this server serve
// clients. A follower gets each new transaction as PROPOSAL and COMMIT, and an observer as one INFORM. quit() closes
// the link and ends the role, which leads to a new election.
void Learner::on_packet(const QuorumPacket& packet, TimePoint now, Effects& out) {
  if (phase_ == Phase::kOver) return;
  read_deadline_ = now + read_limit_;
  // The leader does not wait for a truncation. on_truncated() replays the packets that arrive in the meantime.
  if (truncating_) return held_.push_back(packet);

  // LEADERINFO must be the leader's first packet, and is valid at no other time.
  const bool before_sync = phase_ == Phase::kInfoSent || phase_ == Phase::kWritingAccepted;
  if (before_sync != (packet.type == PacketType::kLeaderInfo)) return quit("LEADERINFO is missing or unexpected", out);

  switch (packet.type) {
    case PacketType::kLeaderInfo:
      return on_leader_info(packet, out);
    case PacketType::kDiff:
    case PacketType::kTrunc:
    case PacketType::kSnap:
      return on_sync_kind(packet, out);
    case PacketType::kProposal:
      if (!packet.data) return quit("PROPOSAL without a transaction", out);
      return on_proposal(packet.zxid, *packet.data, out);
    case PacketType::kCommit:
      return on_commit(packet.zxid, std::nullopt, out);
    case PacketType::kCommitAndActivate:
      // The two ...ANDACTIVATE packets commit a reconfiguration. Their data begins with the 8-byte id of the server
      // that leads the new configuration.
      if (!packet.data || packet.data->size() < 8) return quit("COMMITANDACTIVATE without a leader", out);
      return on_commit(packet.zxid, Reader(packet.data->bytes()).i64(), out);
    case PacketType::kInform:
      if (!packet.data) return quit("INFORM without a transaction", out);
      return on_inform(packet.zxid, *packet.data, std::nullopt, out);
    case PacketType::kInformAndActivate:
      if (!packet.data || packet.data->size() < 8) return quit("INFORMANDACTIVATE without a leader", out);
      return on_inform(packet.zxid, packet.data->sub(8), Reader(packet.data->bytes()).i64(), out);
    case PacketType::kNewLeader:
      return on_new_leader(packet, out);
    case PacketType::kUpToDate:
      return on_up_to_date(out);
    case PacketType::kPing:
      // An Apache leader accepts only ACK as the response to NEWLEADER.
      if (phase_ != Phase::kAcked && phase_ != Phase::kServing) return;
      // The driver collects the sessions whose clients were active since the last ping, and on_touched() sends them as
      // the response. The zxid field is echoed, because the leader uses it to identify the ping.
      out.emplace_back(CollectTouches{packet.zxid});
      return;
    case PacketType::kRevalidate: {
      // The leader says whether a session that a client wants to resume is still valid. The client is either on this
      // server (revalidate) or on an observer that this server is the observer master of (relay).
      if (!packet.data) return;
      Reader r(packet.data->bytes());
      const SessionId session = r.i64();
      const bool valid = r.boolean();
      if (!r.ok()) return;
      // The leader responds to relayed revalidations in request order.
      if (revalidations_.empty() || revalidations_.front().session != session) {
        out.emplace_back(Revalidated{session, valid});
        return;
      }
      const RelayedSession pending = revalidations_.front();
      revalidations_.pop_front();
      out.emplace_back(SendPacket{pending.observer, packet});
      // The session is now active on the observer, so it belongs in this server's next ping response.
      if (valid) out.emplace_back(TouchSession{session, pending.timeout_ms});
      return;
    }
    case PacketType::kSync: {
      // The leader responds to syncs in request order.
      if (syncs_.empty()) return;
      const WaitingSync pending = syncs_.front();
      syncs_.pop_front();
      if (pending.observer != 0) {
        out.emplace_back(SendPacket{pending.observer, packet});
      } else {
        out.emplace_back(Synced{pending.session, pending.cxid});
      }
      return;
    }
    default:
      return quit(fmt::format("unexpected {} from the leader", packet_name(packet.type)), out);
  }
}

void Learner::on_leader_info(const QuorumPacket& packet, Effects& out) {
  if (phase_ != Phase::kInfoSent) return quit("duplicate LEADERINFO", out);
  epoch_ = epoch_of(packet.zxid);
  if (epoch_ > accepted_epoch_) {
    enter_phase(Phase::kWritingAccepted);
    out.emplace_back(WriteAcceptedEpoch{epoch_});
  } else if (epoch_ == accepted_epoch_) {
    // This epoch was accepted before, possibly from the same leader, and must not count toward a quorum twice.
    counts_for_quorum_ = false;
    ack_epoch(out);
  } else {
    if (planted_bugs.accept_stale_epoch) return ack_epoch(out);
    quit(fmt::format("the leader's epoch {} is older than the accepted epoch {}", epoch_, accepted_epoch_), out);
  }
}

void Learner::ack_epoch(Effects& out) {
  KZ_ASSERT(accepted_epoch_ >= epoch_);
  enter_phase(Phase::kAckEpochSent);
  // Reporting zxid 0 makes the leader send a snapshot. The local log is kept until that snapshot is on disk.
  send(PacketType::kAckEpoch, options_.want_snapshot ? 0 : last_zxid_,
       encode_i32(counts_for_quorum_ ? static_cast<int32_t>(current_epoch_) : -1), out);
}

void Learner::on_epoch_written(int64_t accepted, int64_t current, TimePoint, Effects& out) {
  if (phase_ == Phase::kWritingAccepted && accepted == epoch_) {
    accepted_epoch_ = accepted;
    ack_epoch(out);
  } else if (phase_ == Phase::kWritingCurrent && current == epoch_) {
    current_epoch_ = current;
    acknowledge_leader(out);
  }
}

void Learner::on_sync_kind(const QuorumPacket& packet, Effects& out) {
  if (phase_ != Phase::kAckEpochSent) return quit("duplicate DIFF, TRUNC or SNAP", out);

  // Each kind names a zxid. After SNAP and TRUNC, the leader's transactions continue from it. After DIFF, they continue
  // from the end of the local log.
  last_seen_ = packet.zxid;
  switch (packet.type) {
    case PacketType::kSnap:
      proposed_config_version_ = 0;
      enter_phase(Phase::kLoading);
      apply_at_once_ = true;
      out.emplace_back(ReceiveSnapshot{packet.zxid});
      return;
    case PacketType::kTrunc:
      if (proposed_config_version_ > packet.zxid)
        abandoned_config_version_ = std::exchange(proposed_config_version_, 0);
      enter_phase(Phase::kLoading);
      apply_at_once_ = true;
      truncating_ = true;
      truncated_from_ = last_zxid_;
      out.emplace_back(TruncateLog{packet.zxid});
      return;
    default:
      enter_phase(Phase::kSyncing);
      last_seen_ = last_zxid_;
      return;
  }
}

void Learner::on_snapshot_loaded(bool ok, TimePoint now, Effects& out) {
  if (phase_ != Phase::kLoading) return;
  if (!ok) return quit("the leader's snapshot could not be read", out);
  read_deadline_ = now + read_limit_;
  enter_phase(Phase::kSyncing);
}

void Learner::on_truncated(bool ok, TimePoint now, Effects& out) {
  if (phase_ != Phase::kLoading) return;
  if (!ok) return quit("the log could not be truncated to the leader's zxid", out);
  read_deadline_ = now + read_limit_;
  enter_phase(Phase::kSyncing);
  truncating_ = false;
  for (; !held_.empty() && phase_ != Phase::kOver; held_.pop_front()) on_packet(held_.front(), now, out);
}

// The zxids of an epoch are consecutive. An Apache leader sends a gap if its own log has one (ZOOKEEPER-4882). An
// Apache learner then only logs "Got zxid 0x.. expected 0x.." and continues without the missing transactions.
bool Learner::accept_next_zxid(Zxid zxid, Effects& out) {
  // The DIFF may overlap the local log.
  if (zxid <= last_seen_) return false;

  // The next zxid either continues the current epoch, or is the first one of an epoch.
  const bool first = epoch_of(zxid) != epoch_of(last_seen_) || counter_of(last_seen_) == 0;
  const bool in_order =
      first ? counter_of(zxid) == 1 || counter_of(zxid) == options_.initial_counter + 1 : zxid == last_seen_ + 1;
  if (!in_order) {
    quit(fmt::format("transactions are missing between 0x{:x} and 0x{:x}", static_cast<uint64_t>(last_seen_),
                     static_cast<uint64_t>(zxid)),
         out, true);
    return false;
  }
  // If the leader's history skips the proposed configuration, that proposal was abandoned.
  if (last_seen_ < proposed_config_version_ && proposed_config_version_ < zxid)
    abandoned_config_version_ = std::exchange(proposed_config_version_, 0);
  last_seen_ = zxid;
  return true;
}

void Learner::on_proposal(Zxid zxid, Slice payload, Effects& out) {
  if (phase_ == Phase::kLoading || phase_ == Phase::kAckEpochSent)
    return quit("PROPOSAL before DIFF, TRUNC or SNAP", out);
  if (!accept_next_zxid(zxid, out)) return;

  // A DIFF may also contain old reconfigurations.
  if (auto config = zk::config_of_reconfig(payload); config && config->version > proposed_config_version_) {
    proposed_config_version_ = config->version;
    out.emplace_back(SeenConfig{std::move(*config)});
  }

  LoggedTxn txn{zxid, std::move(payload)};
  // Do not append until the snapshot is saved: the entries would precede those still in `early_`.
  if (phase_ == Phase::kSyncing || phase_ == Phase::kSaving) {
    early_.push_back({std::move(txn), false});
  } else {
    append(std::move(txn), out);
  }
}

void Learner::activate(const Slice& payload, std::optional<ServerId> designated, Effects& out) {
  if (!designated) return;
  if (auto config = zk::config_of_reconfig(payload)) out.emplace_back(CommitConfig{std::move(*config), designated});
}

// Handles the leader's commit of `zxid`. ApplyTxn only changes the database, and is used while no clients are served.
// DeliverTxn passes the transaction to the request pipeline, which also fires watches and responds to the client.
// activate() puts a reconfiguration into effect, and does nothing for other transactions.
void Learner::on_commit(Zxid zxid, std::optional<ServerId> designated, Effects& out) {
  // During synchronization after SNAP or TRUNC, a committed transaction goes straight into the database. The snapshot
  // that is saved at NEWLEADER makes it durable. After DIFF, the commit waits for UPTODATE.
  if (phase_ == Phase::kSyncing) {
    if (apply_at_once_) {
      if (!early_.empty() && early_.front().txn.zxid == zxid) {
        activate(early_.front().txn.payload, designated, out);
        out.emplace_back(ApplyTxn{std::move(early_.front().txn)});
        early_.pop_front();
      }
      return;
    }
    committed_early_.emplace_back(zxid, designated);
    return;
  }

  // Between NEWLEADER and UPTODATE, commits wait too. on_up_to_date() replays them.
  if (phase_ != Phase::kServing) {
    committed_early_.emplace_back(zxid, designated);
    return;
  }

  // While serving, commits arrive in proposal order, so this one must be for the oldest logged transaction.
  if (logged_.empty() || logged_.front().zxid != zxid) {
    // Ignore commits that the snapshot or DIFF already covered. Any other mismatch is a protocol violation.
    if (!logged_.empty() && zxid > logged_.front().zxid) {
      quit(fmt::format("COMMIT 0x{:x}, but the next transaction is 0x{:x}", static_cast<uint64_t>(zxid),
                       static_cast<uint64_t>(logged_.front().zxid)),
           out);
    } else if (logged_.empty() && zxid > last_seen_) {
      quit("COMMIT of a transaction that was never proposed", out);
    }
    return;
  }

  LoggedTxn txn = std::move(logged_.front());
  logged_.pop_front();
  KZ_ASSERT(txn.zxid <= last_seen_);
  activate(txn.payload, designated, out);
  out.emplace_back(DeliverTxn{std::move(txn)});
}

void Learner::on_inform(Zxid zxid, Slice payload, std::optional<ServerId> designated, Effects& out) {
  if (phase_ == Phase::kLoading || phase_ == Phase::kAckEpochSent)
    return quit("INFORM before DIFF, TRUNC or SNAP", out);
  if (!accept_next_zxid(zxid, out)) return;

  // INFORM is a PROPOSAL and its COMMIT in one packet, so the cases are those of on_proposal() and on_commit().
  LoggedTxn txn{zxid, std::move(payload)};
  if (phase_ == Phase::kServing) {
    out.emplace_back(AppendTxn{txn.zxid, txn.payload});
    activate(txn.payload, designated, out);
    out.emplace_back(DeliverTxn{std::move(txn)});
  } else if (phase_ == Phase::kSyncing && apply_at_once_) {
    activate(txn.payload, designated, out);
    out.emplace_back(ApplyTxn{std::move(txn)});
  } else {
    committed_early_.emplace_back(zxid, designated);
    if (phase_ == Phase::kSyncing || phase_ == Phase::kSaving) {
      early_.push_back({std::move(txn), true});
    } else {
      append(std::move(txn), out);
    }
  }
}

void Learner::on_new_leader(const QuorumPacket& packet, Effects& out) {
  if (phase_ != Phase::kSyncing) return quit("unexpected NEWLEADER", out);
  if (epoch_of(packet.zxid) != epoch_) return quit("NEWLEADER has the wrong epoch", out);

  if (packet.data && packet.data->size() > 1) {
    if (auto config = zk::parse_quorum_config(packet.data->text())) {
      // A later proposal is still pending if the local log contains it. Otherwise it was abandoned.
      if (config->version >= proposed_config_version_ || proposed_config_version_ > last_seen_)
        out.emplace_back(SeenConfig{*config});
      leader_config_ = std::move(*config);
    }
  }

  // The leader's history must be durable before NEWLEADER is acknowledged. After SNAP or TRUNC, a part of it is only in
  // memory, so a snapshot is saved first.
  if (apply_at_once_) {
    enter_phase(Phase::kSaving);
    out.emplace_back(SaveSnapshot{});
  } else {
    flush_before_ack(out);
  }
}

void Learner::on_snapshot_saved(TimePoint now, Effects& out) {
  if (phase_ != Phase::kSaving) return;
  read_deadline_ = now + read_limit_;
  apply_at_once_ = false;
  flush_before_ack(out);
}

// Makes the transactions received so far durable before currentEpoch is written. Later ones do not delay that, because
// a busy leader sends more during every sync.
void Learner::flush_before_ack(Effects& out) {
  enter_phase(Phase::kFlushing);
  std::deque<InFlight> early;
  early.swap(early_);
  for (InFlight& f : early) append(std::move(f.txn), out);
  history_end_ = appended_;
  if (history_end_ <= durable_) write_current_epoch(out);
}

void Learner::write_current_epoch(Effects& out) {
  KZ_ASSERT_MSG(early_.empty() && !apply_at_once_ && history_end_ <= durable_, "the leader's history is on disk");
  enter_phase(Phase::kWritingCurrent);
  out.emplace_back(WriteCurrentEpoch{epoch_});
}

void Learner::append(LoggedTxn txn, Effects& out) {
  KZ_ASSERT(phase_ >= Phase::kFlushing);
  KZ_ASSERT(logged_.empty() || logged_.back().zxid < txn.zxid);
  appended_ = txn.zxid;
  out.emplace_back(AppendTxn{txn.zxid, txn.payload});
  if (!options_.observer) unacked_.push_back(txn.zxid);
  logged_.push_back(std::move(txn));
  if (planted_bugs.ack_before_sync) mark_durable(appended_, out);
}

void Learner::mark_durable(Zxid zxid, Effects& out) {
  durable_ = std::max(durable_, zxid);
  if (phase_ == Phase::kAcked || phase_ == Phase::kServing) acknowledge(durable_, out);
}

void Learner::on_durable(Zxid zxid, TimePoint, Effects& out) {
  mark_durable(zxid, out);
  if (phase_ == Phase::kFlushing && history_end_ <= durable_) write_current_epoch(out);
}

void Learner::acknowledge_leader(Effects& out) {
  KZ_ASSERT(current_epoch_ == epoch_ && accepted_epoch_ >= current_epoch_);
  KZ_ASSERT(early_.empty() && !apply_at_once_);
  enter_phase(Phase::kAcked);
  read_limit_ = options_.tick * options_.sync_limit;
  send(PacketType::kAck, make_zxid(epoch_, 0), std::nullopt, out);
  acknowledge(durable_, out);
}

// Sends one ACK per proposal, because an Apache leader does not treat acks as cumulative.
void Learner::acknowledge(Zxid up_to, Effects& out) {
  KZ_ASSERT_MSG(phase_ == Phase::kAcked || phase_ == Phase::kServing, "NEWLEADER is acknowledged first");
  KZ_ASSERT(up_to <= durable_);
  while (!unacked_.empty() && unacked_.front() <= up_to) {
    send(PacketType::kAck, unacked_.front(), std::nullopt, out);
    unacked_.pop_front();
  }
}

// Returns true if `config` is still an outstanding proposal. A serving Apache leader puts its last proposed
// configuration into NEWLEADER, even if it is not committed yet.
bool Learner::proposed_by_leader(const zk::QuorumConfig& config) const {
  if (epoch_of(config.version) != epoch_ || counter_of(config.version) == 0) return false;
  if (config.version > last_seen_) return true;
  const bool outstanding = std::ranges::any_of(logged_, [&](const auto& t) { return t.zxid == config.version; });
  return outstanding &&
         std::ranges::none_of(committed_early_, [&](const auto& c) { return c.first == config.version; });
}

void Learner::on_up_to_date(Effects& out) {
  if (phase_ != Phase::kAcked) return quit("unexpected UPTODATE", out);
  enter_phase(Phase::kServing);
  send(PacketType::kAck, make_zxid(epoch_, 0), std::nullopt, out);

  if (leader_config_ && !proposed_by_leader(*leader_config_))
    out.emplace_back(CommitConfig{std::move(*leader_config_), std::nullopt});

  // A fuzzy snapshot from the leader contains only transactions proposed before UPTODATE. A local snapshot reloaded
  // after TRUNC may contain parts of the truncated transactions, because an observer can be ahead of its next master.
  out.emplace_back(StartServing{epoch_, std::max(last_seen_, truncated_from_)});

  // Deliver the transactions whose commits arrived before UPTODATE.
  decltype(committed_early_) committed;
  committed.swap(committed_early_);
  for (const auto& [zxid, designated] : committed) on_commit(zxid, designated, out);
}

void Learner::on_link_closed(TimePoint, Effects& out) { quit("the connection to the leader was lost", out); }

void Learner::on_tick(TimePoint now, Effects& out) {
  if (phase_ != Phase::kOver && now >= read_deadline_) quit("timed out waiting for the leader", out);
}

void Learner::forward(const zk::ForwardedRequest& request, Effects& out) {
  Buffer b;
  b.i64(request.session);
  b.i32(request.cxid);
  b.i32(static_cast<int32_t>(request.type));
  b.raw(request.body.bytes());
  out.emplace_back(SendPacket{link_, QuorumPacket{PacketType::kRequest, -1, b.to_slice(), request.auth}});
}

void Learner::sync(SessionId session, int32_t cxid, const std::vector<zk::Id>& auth, Effects& out) {
  syncs_.push_back({session, cxid, 0});
  forward({session, cxid, zk::OpCode::kSync, {}, auth}, out);
}

void Learner::revalidate(SessionId session, int32_t timeout_ms, Effects& out) {
  Buffer b;
  b.i64(session);
  b.i32(timeout_ms);
  send(PacketType::kRevalidate, -1, b.to_slice(), out);
}

bool Learner::relay(LinkId observer, const QuorumPacket& packet, Effects& out) {
  if (!packet.data) return false;
  Reader r(packet.data->bytes());
  const SessionId session = r.i64();
  const int32_t number = r.i32();  // the cxid of a REQUEST, or the session timeout of a REVALIDATE
  if (packet.type == PacketType::kRevalidate) {
    if (!r.ok()) return false;
    revalidations_.push_back({session, number, observer});
  } else {
    const auto op = static_cast<zk::OpCode>(r.i32());
    if (!r.ok()) return false;
    if (op == zk::OpCode::kSync) syncs_.push_back({session, number, observer});
  }
  out.emplace_back(SendPacket{link_, packet});
  return true;
}

void Learner::on_touched(int64_t round, const Touches& touched, Effects& out) {
  send(PacketType::kPing, round, encode(touched), out);
}

void Learner::quit(std::string reason, Effects& out, bool want_snapshot) {
  if (phase_ == Phase::kOver) return;
  enter_phase(Phase::kOver);
  read_deadline_ = TimePoint::max();
  out.emplace_back(CloseLink{link_});
  out.emplace_back(BecomeLooking{std::move(reason), want_snapshot});
}

}  // namespace kz::zab
