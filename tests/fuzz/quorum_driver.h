// Drives server 1 of three for the fuzzers. Its disk operations complete in order, when the caller says so.
#pragma once
#include "core/zab/quorum_peer.h"

namespace kz::fuzz {

struct QuorumDriver {
  QuorumDriver(const zab::PeerOptions& options, bool observer)
      : peer(options, config(observer), {1, 1, zab::make_zxid(1, 5)}, history) {
    peer.start(now, effects);
  }

  // Lets both other servers vote for `leader`.
  void elect(ServerId leader) {
    election::Notification n;
    n.vote = {leader, peer.durable().last_zxid, peer.election().round(), peer.durable().current_epoch};
    for (const ServerId from : {2, 3}) peer.on_notification(from, n, now, effects);
    wait(ms(1000));
  }
  void open_link() { peer.on_link_open(++links, now, effects); }
  void wait(Duration time) {
    now = now + time;
    peer.on_tick(now, effects);
  }
  // Does nothing unless the server is a serving leader.
  void propose() {
    complete();
    if (peer.leader() && peer.leader()->serving()) peer.propose(next_++, Slice::copy_of("transaction"), effects);
  }
  // Executes the effects, and those that they cause. Appends still need sync_log().
  void complete() {
    // A server that is its own quorum may take and leave its role again and again.
    for (int round = 0; round < 20 && !effects.empty(); ++round) {
      for (zab::Effect& effect : std::exchange(effects, {})) std::visit([this](const auto& e) { execute(e); }, effect);
    }
  }
  void sync_log() {
    if (appended_) peer.on_durable(*std::exchange(appended_, std::nullopt), now, effects);
    complete();
  }

  TimePoint now{1'000'000'000};
  zab::CommittedLog history{500};
  zab::QuorumPeer peer;
  zab::Effects effects;   // not executed yet
  zab::LinkId links = 0;  // the last one opened

 private:
  static const zk::QuorumConfig& config(bool observer) {
    const auto with = [](const std::string& role) {
      return zk::parse_quorum_config("server.1=host1:2888:3888:" + role +
                                     "\nserver.2=host2:2888:3888\nserver.3=host3:2888:3888\nversion=0")
          .value();
    };
    static const zk::QuorumConfig configs[] = {with("participant"), with("observer")};
    return configs[observer];
  }

  void execute(const zab::WriteAcceptedEpoch& e) { peer.on_epoch_written(e.epoch, -1, now, effects); }
  void execute(const zab::WriteCurrentEpoch& e) { peer.on_epoch_written(-1, e.epoch, now, effects); }
  void execute(const zab::ReceiveSnapshot& e) {
    peer.on_snapshot_loaded(e.zxid % 3 == 0 ? std::nullopt : std::optional(e.zxid), now, effects);
  }
  void execute(const zab::TruncateLog& e) {
    peer.on_truncated(e.zxid >= 0 && e.zxid < peer.durable().last_zxid, e.zxid, now, effects);
  }
  void execute(const zab::FindInLog& e) {
    const Zxid common = std::min(e.peer_last, peer.durable().last_zxid);
    peer.on_log_found(e.link, common % 2 == 0 ? std::optional(common) : std::nullopt, now, effects);
  }
  void execute(const zab::SendLog& e) {
    if (e.after % 3 == 0) peer.on_log_unreadable(e.link, now, effects);
  }
  void execute(const zab::SaveSnapshot&) { peer.on_snapshot_saved(now, effects); }
  void execute(const zab::AppendTxn& e) { appended_ = e.zxid; }
  void execute(const zab::StartServing& e) { next_ = zab::make_zxid(e.epoch, 1); }
  void execute(const zab::LeaveRole&) {
    appended_.reset();
    peer.on_role_left(now, effects);
  }
  void execute(const auto&) {}

  std::optional<Zxid> appended_;
  Zxid next_ = 0;
};

}  // namespace kz::fuzz
