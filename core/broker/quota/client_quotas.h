// ClientQuotas: computes throttle times for clients that exceed their produce, fetch, request or controller mutation
// quota. The response carries throttle_time_ms, and the connection is muted for that long (KIP-219).
// Source: ClientQuotaManager, ClientRequestQuotaManager, ControllerMutationQuotaManager, ConfigHandler.scala @ 3.4.0;
// KIP-13, KIP-55, KIP-124, KIP-546, KIP-599, KIP-612. Thread-safe.
#pragma once
#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/base/guarded.h"
#include "core/broker/config_types.h"
#include "core/broker/quota/quota_manager.h"
#include "core/broker/quota/token_bucket.h"
#include "core/config/kafka_config.h"

namespace kz::broker {

// The units are, per second: bytes, bytes, percent of one thread, and partitions.
enum class QuotaKind : uint8_t { kProduce, kFetch, kRequest, kMutation };

class ClientQuotas {
 public:
  // `account_bytes_max` limits the recorded usage of each kind of quota; see QuotaManager.
  explicit ClientQuotas(const KafkaConfig& config, size_t account_bytes_max = SIZE_MAX);

  // Whether any quota of this kind is configured. Lock-free. `kind` must not be kMutation.
  bool any(QuotaKind kind) const { return manager(kind).any(); }

  // Applies the quotas in /config/<type>/<entity>, where `type` is users, clients or ips. Quotas absent from `config`
  // are removed.
  void set(const std::string& type, const std::string& entity, const ConfigMap& config);

  // Records usage and returns the throttle time in milliseconds, or 0.
  int32_t use(QuotaKind kind, const QuotaClient& client, double amount, TimePoint now);

  // The largest fetch that can succeed without being throttled.
  int64_t fetch_bytes_max(const QuotaClient& client) const;
  // The result of recording a fetch response. Over quota, the consumer gets an empty response and retries after the
  // throttle time. A batch larger than the whole window's quota is delivered when the client is otherwise within its
  // quota, so that it cannot stall forever.
  struct Fetched {
    int32_t wait_ms = 0;
    bool deliver = true;
  };
  Fetched fetch(const QuotaClient& client, double bytes, TimePoint now);

  // The result of recording partitions to create or delete. In strict mode, a client with an exhausted quota is
  // rejected. Otherwise the mutation proceeds and the client is throttled.
  struct Mutation {
    int32_t wait_ms = 0;
    bool allowed = true;
  };
  Mutation mutate(const QuotaClient& client, int32_t partitions, bool strict, TimePoint now);

  // Records that a response was throttled, for the metrics.
  void record_throttle(QuotaKind kind, const QuotaClient& client, int32_t wait_ms, TimePoint now);
  // Recent usage of one quota. `user` and `client_id` are as in QuotaShare.
  struct Usage {
    QuotaKind kind = QuotaKind::kProduce;
    std::string user, client_id;
    double rate = 0;
    double wait_ms = 0;  // average over throttled responses
    double tokens = 0;   // kMutation only: the remaining tokens
  };
  std::vector<Usage> usage(TimePoint now);

  // Connection creation rate limits per second, by IP address or host name. The key "" holds the default.
  std::map<std::string, int32_t> address_rates() const;
  // Whether some address has a positive rate of its own. Otherwise a default rate of 0 would reject every connection,
  // also the one that could undo it, so address_rates() omits it.
  bool admits_an_address() const;

 private:
  using Rates = QuotaManager<SampledRate>;
  const Rates& manager(QuotaKind kind) const { return rates_[static_cast<size_t>(kind)]; }
  Rates& manager(QuotaKind kind) { return rates_[static_cast<size_t>(kind)]; }

  std::array<Rates, 3> rates_;
  QuotaManager<TokenBucket> mutations_;
  Guarded<std::map<std::string, int32_t>> address_rates_;
};

}  // namespace kz::broker
