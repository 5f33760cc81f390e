// QuotaManager: limits of one kind, and what each client has used of them. Meter: SampledRate or TokenBucket.
// Thread-safe.
#pragma once
#include <atomic>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

#include "core/base/guarded.h"
#include "core/base/sampled_rate.h"
#include "core/broker/quota/quota_table.h"

namespace kz::broker {

struct QuotaClient {
  std::string_view user, client_id;  // "alice"; the id may be empty
};

template <class Meter>
class QuotaManager {
 public:
  explicit QuotaManager(SampleWindow window) : window_(window) {}

  const SampleWindow& window() const { return window_; }
  // Whether there is a limit for anybody; one plain read.
  bool any() const { return any_.load(std::memory_order_relaxed); }

  void set(const QuotaOwner& owner, std::optional<double> limit) {
    state_.with([&](State& s) {
      s.limits.set(owner, limit);
      any_.store(!s.limits.empty(), std::memory_order_relaxed);
    });
  }

  std::optional<double> limit(const QuotaClient& client) const {
    return state_.with([&](const State& s) -> std::optional<double> {
      const auto share = s.limits.find(client.user, client.client_id);
      return share ? std::optional(share->limit) : std::nullopt;
    });
  }

  // step(meter, limit) with what the client's share has used; without a limit `otherwise`.
  template <class R, class F>
  R with(const QuotaClient& client, TimePoint now, R otherwise, F step) {
    return state_.with([&](State& s) {
      const auto share = s.limits.find(client.user, client.client_id);
      return share ? step(s.account(*share, now).used, share->limit) : otherwise;
    });
  }

  // The client was told to wait, for this limit.
  void waited(const QuotaClient& client, int32_t wait_ms, TimePoint now) {
    state_.with([&](State& s) {
      const auto share = s.limits.find(client.user, client.client_id);
      if (!share) return;
      Account& account = s.account(*share, now);
      account.waits_ms.record(window_, wait_ms, now);
      account.waits.record(window_, 1, now);
    });
  }

  // What those have used who did so in the last hour, for monitors. visit(share, meter, average wait in milliseconds)
  template <class F>
  void each(TimePoint now, F visit) {
    state_.with([&](State& s) {
      for (auto& [key, account] : s.accounts) {
        if (now - account.last > kIdle) continue;
        const double waits = account.waits.sum(window_, now);
        visit(account.share, account.used, waits > 0 ? account.waits_ms.sum(window_, now) / waits : 0);
      }
    });
  }

 private:
  // ClientQuotaManager.InactiveSensorExpirationTimeSeconds; and how often somebody looks.
  static constexpr Duration kIdle = std::chrono::hours(1), kLook = std::chrono::minutes(1);

  struct Account {
    QuotaShare share;  // with the limit that held when it was last used
    Meter used;
    SampledRate waits_ms, waits;
    TimePoint last;
  };
  struct State {
    QuotaTable limits;
    std::unordered_map<std::string, Account> accounts;
    TimePoint looked;

    Account& account(const QuotaShare& share, TimePoint now) {
      std::string key = share.user;
      key += '\0';
      key += share.client_id;
      auto known = accounts.find(key);
      if (known == accounts.end()) {
        if (now - looked > kLook) {
          looked = now;
          std::erase_if(accounts, [&](const auto& a) { return now - a.second.last > kIdle; });
        }
        known = accounts.emplace(std::move(key), Account{share, {}, {}, {}, now}).first;
      }
      known->second.share.limit = share.limit;
      known->second.last = now;
      return known->second;
    }
  };
  const SampleWindow window_;
  std::atomic<bool> any_{false};
  Guarded<State> state_;
};

}  // namespace kz::broker
