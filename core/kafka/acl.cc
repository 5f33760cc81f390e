#include "core/kafka/acl.h"

#include <array>
#include <cstddef>

#include "core/text/text.h"

namespace kz::kafka {
namespace {

struct Names {
  std::string_view name;
  std::string_view constant;
};
constexpr Names kResources[] = {{"Unknown", "UNKNOWN"},
                                {"Any", "ANY"},
                                {"Topic", "TOPIC"},
                                {"Group", "GROUP"},
                                {"Cluster", "CLUSTER"},
                                {"TransactionalId", "TRANSACTIONAL_ID"},
                                {"DelegationToken", "DELEGATION_TOKEN"},
                                {"User", "USER"}};
constexpr Names kPatterns[] = {
    {"Unknown", "UNKNOWN"}, {"Any", "ANY"}, {"Match", "MATCH"}, {"Literal", "LITERAL"}, {"Prefixed", "PREFIXED"}};
constexpr Names kOperations[] = {{"Unknown", "UNKNOWN"},
                                 {"Any", "ANY"},
                                 {"All", "ALL"},
                                 {"Read", "READ"},
                                 {"Write", "WRITE"},
                                 {"Create", "CREATE"},
                                 {"Delete", "DELETE"},
                                 {"Alter", "ALTER"},
                                 {"Describe", "DESCRIBE"},
                                 {"ClusterAction", "CLUSTER_ACTION"},
                                 {"DescribeConfigs", "DESCRIBE_CONFIGS"},
                                 {"AlterConfigs", "ALTER_CONFIGS"},
                                 {"IdempotentWrite", "IDEMPOTENT_WRITE"},
                                 {"CreateTokens", "CREATE_TOKENS"},
                                 {"DescribeTokens", "DESCRIBE_TOKENS"}};
constexpr Names kPermissions[] = {{"Unknown", "UNKNOWN"}, {"Any", "ANY"}, {"Deny", "DENY"}, {"Allow", "ALLOW"}};

template <size_t N, class E>
const Names& names_of(const Names (&table)[N], E value) {
  const auto index = static_cast<size_t>(static_cast<uint8_t>(value));
  return table[index < N ? index : 0];
}

template <class E, size_t N>
E find_named(const Names (&table)[N], std::string_view name) {
  for (size_t i = 0; i < N; ++i) {
    if (equals_ignore_case(table[i].name, name) || equals_ignore_case(table[i].constant, name))
      return static_cast<E>(i);
  }
  return E::kUnknown;
}

}  // namespace

std::string_view resource_name(ResourceType type) { return names_of(kResources, type).name; }
std::string_view resource_constant(ResourceType type) { return names_of(kResources, type).constant; }
std::string_view pattern_constant(PatternType type) { return names_of(kPatterns, type).constant; }
std::string_view operation_name(AclOperation operation) { return names_of(kOperations, operation).name; }
std::string_view operation_constant(AclOperation operation) { return names_of(kOperations, operation).constant; }
std::string_view permission_name(AclPermission permission) { return names_of(kPermissions, permission).name; }
std::string_view permission_constant(AclPermission permission) { return names_of(kPermissions, permission).constant; }

ResourceType resource_type(std::string_view name) { return find_named<ResourceType>(kResources, name); }
PatternType pattern_type(std::string_view name) { return find_named<PatternType>(kPatterns, name); }
AclOperation acl_operation(std::string_view name) { return find_named<AclOperation>(kOperations, name); }
AclPermission acl_permission(std::string_view name) { return find_named<AclPermission>(kPermissions, name); }

std::span<const AclOperation> operations_of(ResourceType type) {
  using enum AclOperation;
  static constexpr std::array kTopic = {kRead,   kWrite, kCreate,          kDescribe,
                                        kDelete, kAlter, kDescribeConfigs, kAlterConfigs};
  static constexpr std::array kGroup = {kRead, kDescribe, kDelete};
  static constexpr std::array kCluster = {kCreate,          kClusterAction, kDescribeConfigs, kAlterConfigs,
                                          kIdempotentWrite, kAlter,         kDescribe};
  static constexpr std::array kTransactionalId = {kDescribe, kWrite};
  static constexpr std::array kDelegationToken = {kDescribe};
  static constexpr std::array kUser = {kCreateTokens, kDescribeTokens};
  switch (type) {
    case ResourceType::kTopic:
      return kTopic;
    case ResourceType::kGroup:
      return kGroup;
    case ResourceType::kCluster:
      return kCluster;
    case ResourceType::kTransactionalId:
      return kTransactionalId;
    case ResourceType::kDelegationToken:
      return kDelegationToken;
    case ResourceType::kUser:
      return kUser;
    default:
      return {};
  }
}

std::string AclEntry::text() const {
  return "(principal=" + principal + ", host=" + host + ", operation=" + std::string(operation_constant(operation)) +
         ", permissionType=" + std::string(permission_constant(permission)) + ")";
}

std::string AclResource::text() const {
  return "ResourcePattern(resourceType=" + std::string(resource_constant(type)) + ", name=" + name +
         ", patternType=" + std::string(pattern_constant(pattern)) + ")";
}

}  // namespace kz::kafka
