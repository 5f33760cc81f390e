#include "core/broker/replica/isr.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/planted_bugs.h"

namespace kz::broker {

std::optional<TimePoint> Isr::Follower::last_caught_up() const {
  return session ? std::max(caught_up, std::optional(session->load())) : caught_up;
}

void Isr::Follower::detach_session() {
  caught_up = last_caught_up();
  session.reset();
}

// The time of the session does not count, because a session goes on after the follower has dropped this partition.
bool Isr::Follower::is_silent(TimePoint now, Duration lag_max) const {
  return !grace_pending && now - std::max(last_fetch, grace_began) > lag_max;
}

void Isr::on_append() {
  for (Follower& f : followers_) f.detach_session();
}

void Isr::become_leader(BrokerId self, const std::vector<BrokerId>& replicas, std::vector<BrokerId> isr,
                        bool led_before) {
  KZ_ASSERT_MSG(std::ranges::find(isr, self) != isr.end(), "the leader is in the ISR");
  std::vector<Follower> before = std::exchange(followers_, {});
  self_ = self;
  committed_ = std::move(isr);
  pending_.reset();

  for (const BrokerId id : replicas) {
    if (id == self) continue;
    Follower f;
    f.id = id;
    if (led_before) {
      if (const auto known = std::ranges::find(before, id, &Follower::id); known != before.end()) f = *known;
    }
    f.detach_session();
    f.grace_pending = std::ranges::find(committed_, id) != committed_.end();
    // A follower outside the controller's ISR must not hold back the high watermark, even if it caught up recently.
    if (!f.grace_pending) {
      f.caught_up.reset();
      f.leader_end_at_fetch = -1;
    }
    followers_.push_back(f);
  }
}

void Isr::resign() {
  followers_.clear();
  committed_.clear();
  pending_.reset();
}

bool Isr::in_maximal_isr(BrokerId id) const {
  if (std::ranges::find(committed_, id) != committed_.end()) return true;
  if (planted_bugs.commit_with_recorded_isr) return false;
  return pending_ && std::ranges::find(*pending_, id) != pending_->end();
}

size_t Isr::maximal_size() const {
  // A proposal either adds or removes replicas, so the larger set contains the smaller one.
  KZ_ASSERT(!pending_ || pending_->size() != committed_.size());
  return pending_ ? std::max(pending_->size(), committed_.size()) : committed_.size();
}

std::optional<Isr::FetchUpdate> Isr::on_fetch(BrokerId follower, Offset offset, Offset log_start, Offset leader_end,
                                              TimePoint now, const LastFetchTime& session) {
  const auto f = std::ranges::find(followers_, follower, &Follower::id);
  if (f == followers_.end()) return std::nullopt;
  f->detach_session();

  // A follower that has reached the leader's log end offset of its previous fetch was caught up at that time.
  if (offset >= leader_end) {
    f->caught_up = now;
    f->session = session;
  } else if (f->leader_end_at_fetch >= 0 && offset >= f->leader_end_at_fetch) {
    f->caught_up = std::max(f->caught_up, std::optional(f->last_fetch));
  }

  f->log_end = offset;
  const bool moved = std::exchange(f->log_start, log_start) != log_start;
  f->leader_end_at_fetch = leader_end;
  f->last_fetch = now;
  f->confirmed_round = std::exchange(f->round_at_fetch, round_);
  return FetchUpdate{moved};
}

void Isr::reset_follower(BrokerId follower) {
  const auto f = std::ranges::find(followers_, follower, &Follower::id);
  if (f == followers_.end()) return;
  *f = Follower();
  f->id = follower;
}

bool Isr::is_caught_up(const Follower& f, Offset leader_end, TimePoint now, Duration lag_max) const {
  const std::optional<TimePoint> caught_up = f.last_caught_up();
  return f.log_end == leader_end || (caught_up && now - *caught_up <= lag_max);
}

bool Isr::is_caught_up(BrokerId follower, Offset leader_end, TimePoint now, Duration lag_max) const {
  const auto f = std::ranges::find(followers_, follower, &Follower::id);
  return f != followers_.end() && is_caught_up(*f, leader_end, now, lag_max);
}

Offset Isr::replicated_offset(Offset leader_end, TimePoint now, Duration lag_max) const {
  Offset lowest = leader_end;
  for (const Follower& f : followers_) {
    // Include caught-up followers outside the ISR. Otherwise they might never reach the high watermark and rejoin.
    if (f.log_end < lowest && (in_maximal_isr(f.id) || is_caught_up(f, leader_end, now, lag_max))) lowest = f.log_end;
  }
  return lowest;
}

bool Isr::has_reached(Offset offset) const {
  return std::ranges::all_of(followers_,
                             [&](const Follower& f) { return f.log_end >= offset || !in_maximal_isr(f.id); });
}

std::vector<FollowerPosition> Isr::positions(bool in_sync_only) const {
  std::vector<FollowerPosition> out;
  for (const Follower& f : followers_) {
    if (in_sync_only && std::ranges::find(committed_, f.id) == committed_.end()) continue;
    out.push_back({f.id, f.log_start, f.log_end, f.last_caught_up()});
  }
  return out;
}

bool Isr::is_confirmed(uint64_t round) const {
  return std::ranges::all_of(followers_,
                             [&](const Follower& f) { return f.confirmed_round >= round || !in_maximal_isr(f.id); });
}

bool Isr::owes_confirmation(BrokerId follower) const {
  const auto f = std::ranges::find(followers_, follower, &Follower::id);
  return f != followers_.end() && f->confirmed_round < round_ && in_maximal_isr(follower);
}

bool Isr::has_silent_follower(TimePoint now, Duration lag_max) const {
  return std::ranges::any_of(followers_,
                             [&](const Follower& f) { return f.is_silent(now, lag_max) && in_maximal_isr(f.id); });
}

std::optional<std::vector<BrokerId>> Isr::expand(BrokerId follower, Offset high_watermark, Offset epoch_start) {
  if (pending_ || in_maximal_isr(follower)) return std::nullopt;
  const auto f = std::ranges::find(followers_, follower, &Follower::id);
  if (f == followers_.end()) return std::nullopt;

  // A new leader's high watermark can be below the previous leader's. The records between it and the start of this
  // epoch may thus be committed, and a new ISR member must have them too (KAFKA-7128).
  if (f->log_end < high_watermark || f->log_end < epoch_start) return std::nullopt;

  pending_ = committed_;
  pending_->push_back(follower);
  return pending_;
}

std::optional<std::vector<BrokerId>> Isr::shrink(Offset leader_end, TimePoint now, Duration lag_max) {
  // The lag timer of the followers that were in the ISR when this leader epoch began starts now.
  for (Follower& f : followers_) {
    if (std::exchange(f.grace_pending, false)) f.caught_up = f.grace_began = now;
  }

  if (pending_ || committed_.size() < 2) return std::nullopt;
  std::vector<BrokerId> remaining = committed_;
  std::erase_if(remaining, [&](BrokerId id) { return id != self_ && !is_caught_up(id, leader_end, now, lag_max); });
  // On an idle partition, such a follower would stay in the ISR and fail every confirmation.
  for (const Follower& f : followers_) {
    if (f.confirmed_round < round_ && f.is_silent(now, lag_max)) std::erase(remaining, f.id);
  }
  if (remaining.size() == committed_.size()) return std::nullopt;
  pending_ = std::move(remaining);
  return pending_;
}

void Isr::commit(std::vector<BrokerId> isr) {
  committed_ = std::move(isr);
  pending_.reset();
}

void Isr::abort_pending() {
  for (Follower& f : followers_) {
    if (!in_maximal_isr(f.id) || std::ranges::count(committed_, f.id) > 0) continue;
    f.session.reset();
    f.caught_up.reset();
  }
  pending_.reset();
}

}  // namespace kz::broker
