#include "core/admin/acls.h"

#include <fmt/format.h>
#include <algorithm>
#include <boost/json.hpp>
#include <cctype>
#include <ranges>
#include <utility>

#include "core/kafka/message/create_acls.h"
#include "core/kafka/message/delete_acls.h"
#include "core/kafka/message/describe_acls.h"
#include "core/text/number.h"
#include "core/text/text.h"

namespace kz::admin {
namespace {

// Whether brokers write a client's address like this: "10.0.0.1", or "0:0:0:0:0:0:0:1" for ::1.
bool is_client_address(std::string_view host) {
  const bool v6 = host.contains(':');
  if (v6) host = host.substr(0, host.find('%'));
  size_t count = 0;
  for (const auto part : std::views::split(host, v6 ? ':' : '.')) {
    const std::string_view text(part.begin(), part.end());
    const unsigned number = parse_integer<unsigned>(text, v6 ? 16 : 10).value_or(0);
    if (text != (v6 ? fmt::format("{:x}", number & 0xffff) : std::to_string(number & 0xff))) return false;
    ++count;
  }
  return count == (v6 ? 8 : 4);
}

// ANY has this wire value in all four ACL enumerations.
constexpr int8_t kAclAny = 1;

// Version 1 added pattern types (KIP-290), and version 3 added the USER resource type (KIP-373).
int16_t acl_min_version(kafka::ResourceType type) { return type == kafka::ResourceType::kUser ? 3 : 1; }

// Appends one creation or deletion filter per entry. Both have the same fields.
template <class Bindings>
void add_acl_bindings(Bindings& bindings, const AclChange& change) {
  const AclResource& r = change.resource;
  for (const AclEntry& e : change.entries) {
    bindings.push_back({static_cast<int8_t>(r.type), r.name, static_cast<int8_t>(r.pattern), e.principal, e.host,
                        static_cast<int8_t>(e.operation), static_cast<int8_t>(e.permission)});
  }
}

void collect_acls(const kafka::DescribeAclsResponse& response, Acls& out) {
  for (const auto& r : response.resources) {
    AclSet& entries = out[{static_cast<kafka::ResourceType>(r.resource_type),
                           static_cast<kafka::PatternType>(r.pattern_type), r.resource_name}];
    for (const auto& a : r.acls) {
      entries.insert({a.principal, a.host, static_cast<kafka::AclOperation>(a.operation),
                      static_cast<kafka::AclPermission>(a.permission_type)});
    }
  }
}

}  // namespace

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const AclRow& row) {
  json = boost::json::object{{"resource_type", kafka::resource_constant(row.resource.type)},
                             {"name", row.resource.name},
                             {"pattern_type", kafka::pattern_constant(row.resource.pattern)},
                             {"principal", row.entry.principal},
                             {"host", row.entry.host},
                             {"operation", kafka::operation_constant(row.entry.operation)},
                             {"permission", kafka::permission_constant(row.entry.permission)}};
}

std::optional<std::string> acl_never_matches(const AclResource& resource, const AclEntry& entry) {
  // A principal builder may use other types than User.
  const std::string type = entry.principal.substr(0, entry.principal.find(':'));
  const std::string_view name =
      std::string_view(entry.principal).substr(std::min(type.size() + 1, entry.principal.size()));
  if ((type != "User" && equals_ignore_case(trim(type), "User")) || name.empty() || name != trim(name)) {
    return fmt::format("No client has the principal '{}'; write it as in User:{}", entry.principal,
                       name.empty() ? "alice" : trim(name));
  }
  if (entry.host.contains('/')) {
    return fmt::format(
        "A cluster with ZooKeeper matches no range such as '{}'; add a rule for each address. "
        "For Apache Kafka 4.4, which has ranges, use kafka-acls.sh",
        entry.host);
  }
  if (entry.host != "*" && !is_client_address(entry.host)) {
    return fmt::format("No client has the host '{}'; use * or an IP address, such as 127.0.0.1 or 0:0:0:0:0:0:0:1",
                       entry.host);
  }
  const auto in_topic_name = [](unsigned char c) { return std::isalnum(c) != 0 || c == '.' || c == '_' || c == '-'; };
  const bool all = resource.name == kafka::kAnyResource && resource.pattern == kafka::PatternType::kLiteral;
  if (resource.type != kafka::ResourceType::kTopic || all || std::ranges::all_of(resource.name, in_topic_name))
    return std::nullopt;
  return fmt::format("No topic can have '{}' in its name; use a name, a prefix without *, or the literal name *",
                     resource.name);
}

Task<AdminResult<Acls>> describe_acls(Client& client, std::vector<AclResource> filters) {
  const bool all = filters.empty();
  if (all) filters.push_back({kafka::ResourceType::kAny, kafka::PatternType::kAny, ""});
  Acls out;
  for (const AclResource& filter : filters) {
    kafka::DescribeAclsRequest request{
        static_cast<int8_t>(filter.type), {}, static_cast<int8_t>(filter.pattern), {}, {}, kAclAny, kAclAny};
    if (!all) request.resource_name_filter = filter.name;
    KZ_CO_TRY(const auto response, co_await client.send<kafka::DescribeAclsResponse>(
                                       "describeAcls", Route::any(), acl_min_version(filter.type), std::move(request)));
    if (response.body.error_code != kafka::ErrorCode::kNone) co_return error_of(response.body);
    collect_acls(response.body, out);
  }
  co_return std::move(out);
}

Task<AdminResult<void>> create_acls(Client& client, AclChange change) {
  kafka::CreateAclsRequest request;
  add_acl_bindings(request.creations, change);
  KZ_CO_TRY(const auto response,
            co_await client.send<kafka::CreateAclsResponse>("createAcls", Route::any(),
                                                            acl_min_version(change.resource.type), std::move(request)));
  co_return first_entry_error(response.body.results);
}

Task<AdminResult<void>> delete_acls(Client& client, AclChange change) {
  const AclResource& filter = change.resource;
  kafka::DeleteAclsRequest request;
  add_acl_bindings(request.filters, change);
  if (change.entries.empty()) {
    request.filters.push_back(
        {static_cast<int8_t>(filter.type), filter.name, static_cast<int8_t>(filter.pattern), {}, {}, kAclAny, kAclAny});
  }
  KZ_CO_TRY(const auto response, co_await client.send<kafka::DeleteAclsResponse>(
                                     "deleteAcls", Route::any(), acl_min_version(filter.type), std::move(request)));
  for (const auto& result : response.body.filter_results) {
    if (auto deleted = first_entry_error(result.matching_acls); !deleted) co_return std::move(deleted);
  }
  co_return first_entry_error(response.body.filter_results);
}

Acls plan_create_acls(const AclChange& change, const Acls& existing) {
  const auto current = existing.find(change.resource);
  Acls out;
  for (const AclEntry& entry : change.entries) {
    if (current == existing.end() || !current->second.contains(entry)) out[change.resource].insert(entry);
  }
  return out;
}

Acls plan_delete_acls(const AclChange& change, const Acls& existing) {
  Acls out;
  for (const auto& [resource, entries] : existing) {
    for (const AclEntry& entry : entries) {
      if (change.entries.empty() || change.entries.contains(entry)) out[resource].insert(entry);
    }
  }
  return out;
}

}  // namespace kz::admin
