// The format in which a rebalance saves the earlier replication throttles in the cluster, so that any later run can
// restore them. Kafka has no place for a tool's own data that is available without a group coordinator or a topic, so
// the backup uses values that brokers store and that have no effect. Pure functions.
//
// A topic's list of throttled replicas contains its own backup, so one request changes both:
//   list   = [earlier ","] marker ["," added]
//   marker = "2147483647:1" if the key was set, or "2147483647:0" if not; no topic has that partition
//
// A broker's rates are saved in the name of a client id that has a controller_mutation_rate quota. Of all quotas, this
// one costs produce and fetch requests nothing.
//   name = "kz-rebalance.broker-" id ".leader-" rate ".follower-" rate
//   rate = bytes per second | "unset"
// The quota of the client id "kz-rebalance.run" identifies the latest run that has not finished.
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "core/admin/throttles.h"
#include "core/base/ids.h"

namespace kz::admin {

inline constexpr const char* kThrottleBackupQuotaKey = "controller_mutation_rate";

// The values of the leader and follower throttle keys of a topic or broker. nullopt means that the key is not set.
struct ThrottleValues {
  std::optional<std::string> leader{};
  std::optional<std::string> follower{};
  friend bool operator==(const ThrottleValues&, const ThrottleValues&) = default;
};

// Returns a list of throttled replicas that has both `earlier` and `added`. "*" covers all replicas and stays as it is.
std::string extend_throttled_replicas(const std::optional<std::string>& earlier, std::string_view added);
// The inverse of extend_throttled_replicas(). A list without a marker is returned as it is.
std::optional<std::string> earlier_throttled_replicas(const std::optional<std::string>& list);

struct BrokerThrottleBackup {
  BrokerId broker = -1;
  ThrottleValues rates{};
  friend bool operator==(const BrokerThrottleBackup&, const BrokerThrottleBackup&) = default;
};
std::string throttle_backup_client_id(const BrokerThrottleBackup& backup);
// Returns nullopt for a client id that is not a backup.
std::optional<BrokerThrottleBackup> parse_throttle_backup_client_id(std::string_view client_id);

}  // namespace kz::admin
