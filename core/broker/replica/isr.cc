#include "core/broker/replica/isr.h"

#include <algorithm>
#include <utility>

#include "core/base/planted_bugs.h"

namespace kz::broker {

void Isr::lead(BrokerId self, const std::vector<BrokerId>& replicas, std::vector<BrokerId> isr, bool led_before) {
  std::vector<Follower> before = std::exchange(followers_, {});
  recorded_ = std::move(isr);
  wanted_.reset();
  for (const BrokerId id : replicas) {
    if (id == self) continue;
    Follower f;
    f.id = id;
    if (led_before) {
      if (const auto known = std::ranges::find(before, id, &Follower::id); known != before.end()) f = *known;
    }
    f.trusted = std::ranges::find(recorded_, id) != recorded_.end();
    // One that the controller took out (it left, or is dead) holds back nothing, however lately it had everything.
    if (!f.trusted) {
      f.caught_up.reset();
      f.leader_end_at_fetch = -1;
    }
    followers_.push_back(f);
  }
}

void Isr::resign() {
  followers_.clear();
  recorded_.clear();
  wanted_.reset();
}

bool Isr::counts(BrokerId id) const {
  return std::ranges::find(recorded_, id) != recorded_.end() ||
         (wanted_ && !planted_bugs.commit_with_recorded_isr && std::ranges::find(*wanted_, id) != wanted_->end());
}

size_t Isr::largest_size() const {
  // A wish either adds one or takes some away, so the longer set holds the other.
  return wanted_ ? std::max(wanted_->size(), recorded_.size()) : recorded_.size();
}

bool Isr::alone(BrokerId self) const { return largest_size() == 1 && !recorded_.empty() && recorded_.front() == self; }

std::optional<Isr::Fetched> Isr::fetched(BrokerId follower, Offset offset, Offset log_start, Offset leader_end,
                                         TimePoint now) {
  const auto f = std::ranges::find(followers_, follower, &Follower::id);
  if (f == followers_.end()) return std::nullopt;
  // It has now what there was at its last fetch: then it had caught up with that moment.
  if (offset >= leader_end) {
    f->caught_up = now;
  } else if (f->leader_end_at_fetch >= 0 && offset >= f->leader_end_at_fetch) {
    f->caught_up = std::max(f->caught_up, std::optional(f->last_fetch));
  }
  f->log_end = offset;
  const bool moved = std::exchange(f->log_start, log_start) != log_start;
  f->leader_end_at_fetch = leader_end;
  f->last_fetch = now;
  return Fetched{moved};
}

void Isr::forget(BrokerId follower) {
  const auto f = std::ranges::find(followers_, follower, &Follower::id);
  if (f == followers_.end()) return;
  *f = Follower();
  f->id = follower;
}

bool Isr::keeps_up(const Follower& f, Offset leader_end, TimePoint now, Duration lag_max) const {
  return f.log_end == leader_end || (f.caught_up && now - *f.caught_up <= lag_max);
}

Offset Isr::replicated(Offset leader_end, TimePoint now, Duration lag_max) const {
  Offset lowest = leader_end;
  for (const Follower& f : followers_) {
    // Who is about to join counts as well: otherwise the high watermark could run away from it for ever.
    if (f.log_end < lowest && (counts(f.id) || keeps_up(f, leader_end, now, lag_max))) lowest = f.log_end;
  }
  return lowest;
}

std::vector<FollowerPosition> Isr::positions(bool in_sync_only) const {
  std::vector<FollowerPosition> out;
  for (const Follower& f : followers_) {
    if (!in_sync_only || std::ranges::find(recorded_, f.id) != recorded_.end()) out.push_back(f);
  }
  return out;
}

std::optional<std::vector<BrokerId>> Isr::expand(BrokerId follower, Offset high_watermark, Offset epoch_start) {
  if (wanted_ || counts(follower)) return std::nullopt;
  const auto f = std::ranges::find(followers_, follower, &Follower::id);
  if (f == followers_.end() || f->log_end < high_watermark || f->log_end < epoch_start) return std::nullopt;
  wanted_ = recorded_;
  wanted_->push_back(follower);
  return wanted_;
}

std::optional<std::vector<BrokerId>> Isr::shrink(Offset leader_end, TimePoint now, Duration lag_max) {
  for (Follower& f : followers_) {
    if (std::exchange(f.trusted, false)) f.caught_up = now;
  }
  if (wanted_ || recorded_.size() < 2) return std::nullopt;
  std::vector<BrokerId> rest = recorded_;
  std::erase_if(rest, [&](BrokerId id) {
    const auto f = std::ranges::find(followers_, id, &Follower::id);
    return f != followers_.end() && !keeps_up(*f, leader_end, now, lag_max);
  });
  if (rest.size() == recorded_.size()) return std::nullopt;
  wanted_ = std::move(rest);
  return wanted_;
}

void Isr::record(std::vector<BrokerId> isr) {
  recorded_ = std::move(isr);
  wanted_.reset();
}

}  // namespace kz::broker
