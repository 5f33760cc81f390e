#include "core/admin/quotas.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "core/kafka/message/alter_client_quotas.h"
#include "core/kafka/message/describe_client_quotas.h"

namespace kz::admin {
namespace {

// DescribeClientQuotasRequest.MATCH_TYPE_* @ 3.4.0.
constexpr int8_t kQuotaMatchExact = 0, kQuotaMatchDefault = 1, kQuotaMatchAny = 2;

// Brokers return the entries and their parts in any order.
using QuotaEntityKey = std::map<std::string, std::optional<std::string>>;

Task<AdminResult<void>> send_quota_change(Client& client, QuotaChange change, bool validate_only) {
  std::vector<QuotaChange> changes{std::move(change)};
  KZ_CO_TRY(const auto results, co_await change_quotas(client, std::move(changes), validate_only));
  co_return results.front();
}

}  // namespace

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const QuotaRow& row) {
  const auto name_of = [&](std::string_view type) {
    const auto part = std::ranges::find(row.entity, type, &QuotaEntityPart::type);
    return part == row.entity.end() ? boost::json::value() : boost::json::value(part->name.value_or("<default>"));
  };
  json = boost::json::object{{"user", name_of("user")},
                             {"client_id", name_of("client-id")},
                             {"ip", name_of("ip")},
                             {"key", row.quota.key},
                             {"value", row.quota.value}};
}

Task<AdminResult<std::vector<ClientQuotas>>> describe_client_quotas(Client& client, DescribeQuotasOptions options) {
  kafka::DescribeClientQuotasRequest request;
  request.strict = true;
  for (const QuotaEntityPart& part : options.entity) {
    request.components.push_back({part.type, part.name ? kQuotaMatchExact : kQuotaMatchDefault, part.name});
  }
  for (const std::string& type : options.wildcard_types)
    request.components.push_back({type, kQuotaMatchAny, std::nullopt});
  KZ_CO_TRY(auto response, co_await client.send<kafka::DescribeClientQuotasResponse>(
                               "describeClientQuotas", Route::any(), 0, std::move(request)));
  if (response.body.error_code != kafka::ErrorCode::kNone) co_return error_of(response.body);
  std::vector<ClientQuotas> out;
  if (!response.body.entries) co_return std::move(out);
  for (auto& entry : *response.body.entries) {
    ClientQuotas& quotas = out.emplace_back();
    for (auto& part : entry.entity) quotas.entity.push_back({std::move(part.entity_type), std::move(part.entity_name)});
    for (auto& quota : entry.values) quotas.values.push_back({std::move(quota.key), quota.value});
  }
  co_return std::move(out);
}

Task<AdminResult<QuotaChangePlan>> plan_quota_change(Client& client, QuotaChange change) {
  DescribeQuotasOptions describe;
  describe.entity = change.entity;
  KZ_CO_TRY(auto described, co_await describe_client_quotas(client, std::move(describe)));
  QuotaChangePlan plan;
  plan.change = std::move(change);
  if (!described.empty()) plan.current = std::move(described.front().values);
  std::vector<std::string> unknown;
  for (const std::string& key : plan.change.remove) {
    if (std::ranges::count(plan.current, key, &QuotaValue::key) == 0) unknown.push_back(key);
  }
  if (unknown.empty() || plan.change.may_be_unset) co_return std::move(plan);
  co_return std::unexpected(AdminError::invalid_config(fmt::format("Invalid config(s): {}", fmt::join(unknown, ","))));
}

Task<AdminResult<std::vector<AdminResult<void>>>> change_quotas(Client& client, std::vector<QuotaChange> changes,
                                                                bool validate_only) {
  kafka::AlterClientQuotasRequest request;
  request.validate_only = validate_only;
  std::map<QuotaEntityKey, size_t> entries;  // a request may have each entity only once
  std::vector<size_t> entry_of_change;
  for (const QuotaChange& change : changes) {
    QuotaEntityKey entity;
    for (const QuotaEntityPart& part : change.entity) entity[part.type] = part.name;
    const auto [index, is_new] = entries.try_emplace(std::move(entity), request.entries.size());
    entry_of_change.push_back(index->second);
    auto& entry = is_new ? request.entries.emplace_back() : request.entries[index->second];
    if (is_new) {
      for (const QuotaEntityPart& part : change.entity) entry.entity.push_back({part.type, part.name});
    }
    for (const auto& [key, value] : change.set) entry.ops.push_back({key, value, false});
    for (const std::string& key : change.remove) entry.ops.push_back({key, 0, true});
  }
  KZ_CO_TRY(const auto response, co_await client.send<kafka::AlterClientQuotasResponse>(
                                     "alterClientQuotas", Route::any(), 0, std::move(request)));
  std::vector<AdminResult<void>> by_entry(entries.size());
  for (const auto& entry : response.body.entries) {
    if (entry.error_code == kafka::ErrorCode::kNone) continue;
    QuotaEntityKey entity;
    for (const auto& part : entry.entity) entity[part.entity_type] = part.entity_name;
    if (!entries.contains(entity)) co_return error_of(entry);
    by_entry[entries.at(entity)] = error_of(entry);
  }
  std::vector<AdminResult<void>> results;
  for (const size_t entry : entry_of_change) results.push_back(by_entry[entry]);
  co_return std::move(results);
}

Task<AdminResult<void>> validate_quota_change(Client& client, QuotaChangePlan plan) {
  return send_quota_change(client, std::move(plan.change), true);
}

Task<AdminResult<void>> apply_quota_change(Client& client, QuotaChangePlan plan) {
  return send_quota_change(client, std::move(plan.change), false);
}

}  // namespace kz::admin
