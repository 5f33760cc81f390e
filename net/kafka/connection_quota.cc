#include "net/kafka/connection_quota.h"

#include <algorithm>
#include <utility>

namespace kz::net {
namespace {
constexpr double kBurstSeconds = 10;
constexpr size_t kIpCleanupThreshold = 100;  // expired rates are removed when this many addresses are tracked
}  // namespace

void ConnectionQuota::Rate::set(int32_t rate, TimePoint now) {
  if (rate == per_second) return;
  per_second = rate;
  tokens = kBurstSeconds * rate;
  at = now;
}

void ConnectionQuota::Rate::refill(TimePoint now) {
  if (per_second == ConnectionLimits::kNone) return;
  const double seconds = static_cast<double>((now - at) / ms(1)) / 1000;
  if (seconds <= 0) return;
  tokens = std::min(kBurstSeconds * per_second, tokens + seconds * per_second);
  at = now;
}

Duration ConnectionQuota::Rate::wait() const {
  if (per_second == ConnectionLimits::kNone || tokens >= 1) return {};
  if (per_second == 0) return kUntilSlotIsFree;
  return ms(static_cast<int64_t>((1 - tokens) * 1000 / per_second) + 1);
}

void ConnectionQuota::set_limits(ConnectionLimits limits, TimePoint now) {
  MutexLock lock(mutex_);
  limits_ = std::move(limits);
  rate_.set(limits_.per_second, now);
  for (auto& [name, listener] : listeners_) {
    if (limits_.listeners.contains(name)) continue;
    listener.total = ConnectionLimits::kNone;
    listener.rate.set(ConnectionLimits::kNone, now);
  }
  for (const auto& [name, own] : limits_.listeners) {
    PerListener& listener = listeners_[name];
    listener.total = own.total;
    listener.rate.set(own.per_second, now);
  }
}

Duration ConnectionQuota::ip_throttle_time(const std::string& ip, TimePoint now) {
  MutexLock lock(mutex_);
  if (limits_.per_second_of_ip.empty()) return {};
  auto limit = limits_.per_second_of_ip.find(ip);
  if (limit == limits_.per_second_of_ip.end()) limit = limits_.per_second_of_ip.find("");
  if (limit == limits_.per_second_of_ip.end() || limit->second == ConnectionLimits::kNone) return {};
  if (rates_of_ips_.size() >= kIpCleanupThreshold && !rates_of_ips_.contains(ip)) {
    const Duration whole = ms(limits_.window.whole_ms());
    std::erase_if(rates_of_ips_, [&](const auto& known) { return now - known.second.last_record() > whole; });
  }
  SampledRate& rate = rates_of_ips_[ip];
  rate.record(limits_.window, 1, now);
  const int64_t wait_ms = rate.wait_ms(limits_.window, limit->second, now);
  if (wait_ms == 0) return {};
  rate.record(limits_.window, -1, now);  // a throttled connection does not use up the quota
  return ms(std::min(wait_ms, limits_.window.length_ms()));
}

std::map<std::string, ListenerCounts> ConnectionQuota::counts(TimePoint now) {
  MutexLock lock(mutex_);
  std::map<std::string, ListenerCounts> out;
  for (const auto& [name, own] : listeners_) {
    out[name] = {own.count, own.created, own.paused + (now - std::min(now, own.paused_since.value_or(now)))};
  }
  return out;
}

std::optional<int32_t> ConnectionQuota::try_acquire(const std::string& ip, const std::string& listener, TimePoint now) {
  MutexLock lock(mutex_);
  PerListener& own = listeners_[listener];
  for (Rate* rate : {&rate_, &own.rate}) {
    if (rate->per_second == ConnectionLimits::kNone) continue;
    if (rate == &rate_ && listener == limits_.unlimited_listener) continue;
    rate->refill(now);
    rate->tokens -= 1;
  }
  const auto special = limits_.per_ip_overrides.find(ip);
  const int32_t limit = special == limits_.per_ip_overrides.end() ? limits_.per_ip : special->second;
  const auto known = per_ip_.find(ip);
  if ((known == per_ip_.end() ? 0 : known->second) >= limit) return limit;
  ++per_ip_[ip];
  ++own.count;
  ++own.created;
  ++count_;
  return std::nullopt;
}

void ConnectionQuota::release_slot(const std::string& ip, const std::string& listener) {
  MutexLock lock(mutex_);
  --count_;
  --listeners_[listener].count;
  if (const auto n = per_ip_.find(ip); n != per_ip_.end() && --n->second <= 0) per_ip_.erase(n);
}

Duration ConnectionQuota::wait(const std::string& listener, TimePoint now) {
  MutexLock lock(mutex_);
  PerListener& own = listeners_[listener];
  // Clients must not lock out the controller and the followers, so their listener has only its own limits.
  const bool shares_limits = listener != limits_.unlimited_listener;
  const bool full = (shares_limits && count_ >= limits_.total) || own.count >= own.total;
  rate_.refill(now);
  own.rate.refill(now);
  const Duration time = full ? kUntilSlotIsFree : std::max(shares_limits ? rate_.wait() : Duration{}, own.rate.wait());
  own.paused += now - own.paused_since.value_or(now);
  own.paused_since = time > Duration{} ? std::optional(now) : std::nullopt;
  return time;
}

}  // namespace kz::net
