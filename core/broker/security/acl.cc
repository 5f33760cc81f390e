#include "core/broker/security/acl.h"

#include <boost/json.hpp>

#include "core/kafka/znode/paths.h"
#include "core/text/json_fields.h"

namespace kz::broker {

using kafka::AclOperation;
using kafka::AclPermission;
using kafka::PatternType;
using kafka::ResourceType;

namespace {

std::string acl_field(const boost::json::object& object, const char* key) {
  return json_text(object, key).value_or("");
}

Result<boost::json::object> acl_object(std::string_view text, const char* what) {
  KZ_TRY(boost::json::object object, parse_json_object(text, what));
  if (json_number(object, "version") != 1) return fail(Errc::kMalformed, what);
  return object;
}

}  // namespace

bool AclFilter::matches(const AclResource& resource) const {
  if (type != ResourceType::kAny && type != resource.type) return false;
  const bool any = pattern == PatternType::kAny;
  if (!any && pattern != PatternType::kMatch && pattern != resource.pattern) return false;
  if (!name) return true;
  if (any || pattern == resource.pattern) return *name == resource.name;
  if (resource.pattern == PatternType::kPrefixed) return name->starts_with(resource.name);
  return *name == resource.name || resource.name == kafka::kAnyResource;
}

bool AclFilter::matches(const AclEntry& entry) const {
  return (!principal || *principal == entry.principal) && (!host || *host == entry.host) &&
         (operation == AclOperation::kAny || operation == entry.operation) &&
         (permission == AclPermission::kAny || permission == entry.permission);
}

std::vector<AclResource> AclFilter::named_resources() const {
  // An unknown resource type must not be mapped to the ACLs of another type.
  if (type < ResourceType::kTopic || type > ResourceType::kUser || !name) return {};
  if (pattern == PatternType::kLiteral || pattern == PatternType::kPrefixed) return {{type, pattern, *name}};
  if (pattern != PatternType::kAny) return {};
  return {{type, PatternType::kLiteral, *name}, {type, PatternType::kPrefixed, *name}};
}

std::string encode_acls(const AclSet& acls) {
  boost::json::array list;
  for (const AclEntry& entry : acls) {
    boost::json::object one;
    one["principal"] = entry.principal;
    one["permissionType"] = boost::json::string(permission_name(entry.permission));
    one["operation"] = boost::json::string(operation_name(entry.operation));
    one["host"] = entry.host;
    list.push_back(std::move(one));
  }
  boost::json::object out;
  out["version"] = 1;
  out["acls"] = std::move(list);
  return boost::json::serialize(out);
}

Result<AclSet> decode_acls(std::string_view json) {
  AclSet out;
  if (json.empty()) return out;
  KZ_TRY(const boost::json::object object, acl_object(json, "access control list"));
  const boost::json::value* list = json_member(object, "acls");
  if (list == nullptr || !list->is_array()) return fail(Errc::kMalformed, "access control list");
  for (const boost::json::value& item : list->as_array()) {
    if (!item.is_object()) return fail(Errc::kMalformed, "access control list");
    const boost::json::object& one = item.as_object();
    AclEntry entry{acl_field(one, "principal"), acl_field(one, "host"),
                   kafka::acl_operation(acl_field(one, "operation")),
                   kafka::acl_permission(acl_field(one, "permissionType"))};
    // Reject an invalid principal, operation or permission: a DENY entry would silently match nothing. An empty host is
    // accepted, because Kafka stores it.
    const bool has_principal_and_host = entry.principal.find(':') != std::string::npos && json_text(one, "host");
    const bool known_values = entry.operation >= AclOperation::kAll && entry.permission >= AclPermission::kDeny;
    if (!has_principal_and_host || !known_values) return fail(Errc::kMalformed, "access control entry");
    out.insert(std::move(entry));
  }
  return out;
}

std::string acl_root_path(PatternType pattern) {
  return pattern == PatternType::kPrefixed ? "/kafka-acl-extended/prefixed" : "/kafka-acl";
}
std::string acl_changes_path(PatternType pattern) {
  return pattern == PatternType::kPrefixed ? zkpath::kPrefixedAclChanges : zkpath::kAclChanges;
}
std::string acl_path(const AclResource& resource) {
  return acl_root_path(resource.pattern) + "/" + std::string(resource_name(resource.type)) + "/" + resource.name;
}

std::string encode_acl_change(const AclResource& resource) {
  if (resource.pattern == PatternType::kLiteral) {
    return std::string(resource_constant(resource.type)) + ":" + resource.name;
  }
  boost::json::object out;
  out["version"] = 1;
  out["resourceType"] = boost::json::string(resource_constant(resource.type));
  out["name"] = resource.name;
  out["patternType"] = boost::json::string(pattern_constant(resource.pattern));
  return boost::json::serialize(out);
}

Result<AclResource> decode_acl_change(std::string_view text) {
  AclResource out;
  if (text.starts_with('{')) {
    KZ_TRY(const boost::json::object object, acl_object(text, "access control change"));
    out = {kafka::resource_type(acl_field(object, "resourceType")),
           kafka::pattern_type(acl_field(object, "patternType")), acl_field(object, "name")};
  } else {
    const size_t colon = text.find(':');
    if (colon == std::string_view::npos) return fail(Errc::kMalformed, "access control change");
    out = {kafka::resource_type(text.substr(0, colon)), PatternType::kLiteral, std::string(text.substr(colon + 1))};
  }
  const bool stored = out.pattern == PatternType::kLiteral || out.pattern == PatternType::kPrefixed;
  if (out.type <= ResourceType::kAny || !stored || out.name.empty()) {
    return fail(Errc::kMalformed, "access control change");
  }
  return out;
}

}  // namespace kz::broker
