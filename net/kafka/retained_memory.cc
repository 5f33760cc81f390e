#include "net/kafka/retained_memory.h"

#include <algorithm>
#include <utility>

namespace kz::net {

RetainedMemory::Account::Account(RetainedMemory& budget, ConnId id, Victim owner)
    : budget_(budget), id_(id), owner_(std::move(owner)) {
  MutexLock lock(budget_.mutex_);
  budget_.accounts_.emplace(id_, this);
}

RetainedMemory::Account::~Account() {
  MutexLock lock(budget_.mutex_);
  budget_.accounts_.erase(id_);
  budget_.used_.fetch_sub(bytes(), std::memory_order_relaxed);
}

std::vector<RetainedMemory::Victim> RetainedMemory::Account::set(size_t bytes, TimePoint now) {
  const size_t before = this->bytes();
  bytes_.store(bytes, std::memory_order_relaxed);
  if (before == 0 || bytes < before) since_ns_.store(now.ns, std::memory_order_relaxed);
  if (bytes <= before) {
    budget_.used_.fetch_sub(before - bytes, std::memory_order_relaxed);
    return {};
  }
  const size_t used = budget_.used_.fetch_add(bytes - before, std::memory_order_relaxed) + (bytes - before);
  if (used <= budget_.threshold_.load(std::memory_order_relaxed)) return {};
  return budget_.choose_victims(owner_.reactor, now);
}

void RetainedMemory::set_limit(size_t bytes) {
  limit_.store(bytes, std::memory_order_relaxed);
  threshold_.store(bytes == 0 ? SIZE_MAX : bytes, std::memory_order_relaxed);
}

std::vector<RetainedMemory::Victim> RetainedMemory::choose_victims(const Reactor* caller, TimePoint now) {
  struct Holder {
    Account* account;
    size_t bytes;
    double score;
    size_t largest_from_here = 0;
  };

  MutexLock lock(mutex_);
  std::vector<Victim> victims;
  std::vector<Holder> holders;
  size_t total = 0;
  for (const auto& [id, account] : accounts_) {
    const size_t bytes = account->bytes();
    if (account->evicted_) {
      if (account->owner_.reactor == caller) victims.push_back(account->owner_);
    } else if (bytes > 0) {
      // Age multiplies the score by up to 11, so an unread response is evicted before one that is being read.
      const TimePoint since{account->since_ns_.load(std::memory_order_relaxed)};
      const double seconds = std::clamp(std::chrono::duration<double>(now - since).count(), 0.0, 10.0);
      holders.push_back({account, bytes, static_cast<double>(bytes) * (1 + seconds)});
      total += bytes;
    }
  }

  std::ranges::stable_sort(holders, std::greater(), &Holder::score);
  size_t largest = 0;
  for (auto it = holders.rbegin(); it != holders.rend(); ++it) {
    it->largest_from_here = largest = std::max(largest, it->bytes);
  }

  // Freeing a quarter of the budget at once keeps these scans rare.
  const size_t target = total - largest > limit() ? limit() - limit() / 4 : limit();
  for (const Holder& holder : holders) {
    largest = holder.largest_from_here;
    if (total - largest <= target) break;
    holder.account->evicted_ = true;
    victims.push_back(holder.account->owner_);
    total -= holder.bytes;
  }

  threshold_.store(limit() + largest, std::memory_order_relaxed);
  return victims;
}

}  // namespace kz::net
