// What ZooKeeper keeps for clients below /config: quotas of users, client ids and addresses, and SCRAM credentials.
// Source: ZkAdminManager.describeClientQuotas, describeUserScramCredentials, Sanitizer.java @ 3.4.0; KIP-546, KIP-554.
// Pure functions.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/text/url_encoding.h"
#include "core/broker/zk/payloads.h"
#include "core/config/config_table.h"

namespace kz::broker {

// Names of users and clients as znodes have them, and back.
inline std::string znode_name(std::string_view name) { return url_encode(name); }
inline std::string name_of_znode(std::string_view text) { return url_decode(text); }

// By path below /config: "users/alice", "users/alice/clients/app", "clients/app", "ips/10.0.0.1".
using ClientConfigs = std::map<std::string, ConfigMap>;

// A quota that there is: whether it belongs to addresses or to users and clients, and what its values are.
struct QuotaKey {
  std::string_view name;
  bool of_address;
  ConfigType type;
};
const QuotaKey* find_quota_key(std::string_view name);  // null: none

struct QuotaEntity {
  // Type ("user", "client-id", "ip") to name; no name: the default of that type.
  std::map<std::string, std::optional<std::string>> parts;
  std::map<std::string, double> quotas;
};
// One condition of a filter; the numbers are the protocol's.
struct QuotaMatch {
  enum class Kind : int8_t { kExact = 0, kDefault = 1, kAny = 2 };
  std::string type;
  Kind kind = Kind::kAny;
  std::string name;  // for kExact
};
// Entities with quotas that have a part for each match and, if strict, no other.
std::vector<QuotaEntity> find_quotas(const ClientConfigs& configs, const std::vector<QuotaMatch>& matches, bool strict);

struct ScramCredential {
  int8_t mechanism = 0;  // ScramMechanism.type: 1 SCRAM-SHA-256, 2 SCRAM-SHA-512
  int32_t iterations = 0;
};
// By user; those without credentials are left out.
std::map<std::string, std::vector<ScramCredential>> scram_credentials(const ClientConfigs& configs);

}  // namespace kz::broker
