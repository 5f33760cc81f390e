// ClientQuotas: how long clients have to wait that send, read, work or create more than they may. An answer says so
// (throttle_time_ms), and the connection rests for that long (KIP-219).
// Source: ClientQuotaManager, ClientRequestQuotaManager, ControllerMutationQuotaManager, ConfigHandler.scala @ 3.4.0;
// KIP-13, KIP-55, KIP-124, KIP-546, KIP-599, KIP-612. Thread-safe.
#pragma once
#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/base/guarded.h"
#include "core/broker/quota/quota_manager.h"
#include "core/broker/quota/token_bucket.h"
#include "core/config/kafka_config.h"

namespace kz::broker {

// Bytes, bytes, percent of one thread, partitions; all a second.
enum class QuotaKind : uint8_t { kProduce, kFetch, kRequest, kMutation };

class ClientQuotas {
 public:
  explicit ClientQuotas(const KafkaConfig& config);

  // Whether any limit is set for users or client ids; one plain read. A kind of rates: not kMutation.
  bool any(QuotaKind kind) const { return book(kind).any(); }

  // What is stored at /config/<type>/<entity>, types users, clients and ips; no quota in it: it has none any more.
  void set(const std::string& type, const std::string& entity, const ConfigMap& config);

  // Counts, and says how many milliseconds the client has to wait for it; 0: none.
  int32_t use(QuotaKind kind, const QuotaClient& client, double amount, TimePoint now);

  // The most that is worth reading at once: more always means to wait.
  int64_t fetch_bytes_max(const QuotaClient& client) const;
  // A consumer is about to get that much. It gets nothing of it beyond its quota, and asks again after the wait; but
  // what is larger than a whole window allows must get through at some time, and then does.
  struct Fetched {
    int32_t wait_ms = 0;
    bool deliver = true;
  };
  Fetched fetch(const QuotaClient& client, double bytes, TimePoint now);

  // Partitions to be created or deleted. strict: who has overdrawn gets none; else it may go on, and waits.
  struct Mutation {
    int32_t wait_ms = 0;
    bool allowed = true;
  };
  Mutation mutate(const QuotaClient& client, int32_t partitions, bool strict, TimePoint now);

  // An answer told the client to wait, for its quota of that kind.
  void waited(QuotaKind kind, const QuotaClient& client, int32_t wait_ms, TimePoint now);
  // What clients with quotas have used in the last seconds; whose they are as in QuotaShare.
  struct Usage {
    QuotaKind kind = QuotaKind::kProduce;
    std::string user, client_id;
    double rate = 0;
    double wait_ms = 0;  // on average of those answers that told to wait
    double tokens = 0;   // kMutation: partitions that are left
  };
  std::vector<Usage> usage(TimePoint now);

  // New connections a second by address or host name; "" for those without a limit of their own.
  std::map<std::string, int32_t> address_rates() const {
    return address_rates_.with([](const auto& rates) { return rates; });
  }

 private:
  using Rates = QuotaManager<SampledRate>;
  const Rates& book(QuotaKind kind) const { return rates_[static_cast<size_t>(kind)]; }
  Rates& book(QuotaKind kind) { return rates_[static_cast<size_t>(kind)]; }

  std::array<Rates, 3> rates_;
  QuotaManager<TokenBucket> mutations_;
  Guarded<std::map<std::string, int32_t>> address_rates_;
};

}  // namespace kz::broker
