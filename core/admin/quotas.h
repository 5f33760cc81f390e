// Admin operations on the quotas of users, client ids and IP addresses (KIP-546, KIP-612).
#pragma once
#include <boost/json/value_from.hpp>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/admin/client.h"

namespace kz::admin {

struct QuotaEntityPart {
  std::string type;                 // "user", "client-id" or "ip"
  std::optional<std::string> name;  // nullopt: the default entity of this type
  bool operator==(const QuotaEntityPart&) const = default;
};
// What a quota applies to: a user, a client id, an IP address, or a user together with a client id.
using QuotaEntity = std::vector<QuotaEntityPart>;

struct QuotaValue {
  std::string key;  // for example "producer_byte_rate"
  double value = 0;
};
struct ClientQuotas {
  QuotaEntity entity;
  std::vector<QuotaValue> values;
};

// A view of one quota of an entity.
struct QuotaRow {
  const QuotaEntity& entity;
  const QuotaValue& quota;
};
// {"user", "client_id", "ip", "key", "value"}; a name is "<default>" for the default entity and null for an absent
// part.
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const QuotaRow& row);

// Selects the entities that consist of exactly the parts in these two lists.
struct DescribeQuotasOptions {
  QuotaEntity entity{};                       // parts whose name must match
  std::vector<std::string> wildcard_types{};  // parts that may have any name
};
Task<AdminResult<std::vector<ClientQuotas>>> describe_client_quotas(Client& client, DescribeQuotasOptions options);

struct QuotaChange {
  QuotaEntity entity{};
  std::map<std::string, double> set{};
  std::vector<std::string> remove{};
  bool may_be_unset = false;  // a quota to remove need not be set, as when a change is repeated
};
struct QuotaChangePlan {
  QuotaChange change;
  std::vector<QuotaValue> current;  // the entity's quotas before the change
};
// Fails with AdminError::invalid_config() if a quota to remove is not set. Changes nothing.
Task<AdminResult<QuotaChangePlan>> plan_quota_change(Client& client, QuotaChange change);
// Has a broker check the plan without applying it.
Task<AdminResult<void>> validate_quota_change(Client& client, QuotaChangePlan plan);
Task<AdminResult<void>> apply_quota_change(Client& client, QuotaChangePlan plan);
// Sends one request, and returns a result for each change. The changes of one entity fail together.
Task<AdminResult<std::vector<AdminResult<void>>>> change_quotas(Client& client, std::vector<QuotaChange> changes,
                                                                bool validate_only);

}  // namespace kz::admin
