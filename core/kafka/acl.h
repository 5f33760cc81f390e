// The ACL types, with their wire values and the names used in ZooKeeper, the tools and the audit log.
// Source: ResourceType, PatternType, AclOperation, AclPermissionType, SecurityUtils.java, AclEntry.scala @ 3.4.0.
#pragma once
#include <compare>
#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <string_view>

namespace kz::kafka {

enum class ResourceType : int8_t {
  kUnknown = 0,
  kAny = 1,
  kTopic = 2,
  kGroup = 3,
  kCluster = 4,
  kTransactionalId = 5,
  kDelegationToken = 6,
  kUser = 7,
};
enum class PatternType : int8_t { kUnknown = 0, kAny = 1, kMatch = 2, kLiteral = 3, kPrefixed = 4 };
enum class AclOperation : int8_t {
  kUnknown = 0,
  kAny = 1,
  kAll = 2,
  kRead = 3,
  kWrite = 4,
  kCreate = 5,
  kDelete = 6,
  kAlter = 7,
  kDescribe = 8,
  kClusterAction = 9,
  kDescribeConfigs = 10,
  kAlterConfigs = 11,
  kIdempotentWrite = 12,
  kCreateTokens = 13,
  kDescribeTokens = 14,
};
enum class AclPermission : int8_t { kUnknown = 0, kAny = 1, kDeny = 2, kAllow = 3 };

inline constexpr std::string_view kClusterName = "kafka-cluster";  // the only valid name of a kCluster resource
inline constexpr std::string_view kAnyResource = "*";              // the literal name that matches every resource

// *_name() returns the form "TransactionalId" and *_constant() the form "TRANSACTIONAL_ID". Values out of range are
// treated as kUnknown.
std::string_view resource_name(ResourceType type);
std::string_view resource_constant(ResourceType type);
std::string_view pattern_constant(PatternType type);             // "LITERAL"
std::string_view operation_name(AclOperation operation);         // "DescribeConfigs"
std::string_view operation_constant(AclOperation operation);     // "DESCRIBE_CONFIGS"
std::string_view permission_name(AclPermission permission);      // "Allow"
std::string_view permission_constant(AclPermission permission);  // "ALLOW"
// These parse either form, ignoring case, and return kUnknown for any other text.
ResourceType resource_type(std::string_view name);
PatternType pattern_type(std::string_view name);
AclOperation acl_operation(std::string_view name);
AclPermission acl_permission(std::string_view name);

// Returns the operations that apply to a resource type, excluding kAll.
std::span<const AclOperation> operations_of(ResourceType type);

struct AclEntry {
  std::string principal;  // "User:alice", or "User:*" for all users
  std::string host = "*";
  AclOperation operation = AclOperation::kAll;
  AclPermission permission = AclPermission::kAllow;
  friend auto operator<=>(const AclEntry&, const AclEntry&) = default;
  std::string text() const;  // as AccessControlEntry.toString
};
using AclSet = std::set<AclEntry>;

// A resource pattern: one resource or, with kPrefixed, all resources whose names start with `name`. In a filter,
// `pattern` may also be kAny or kMatch.
struct AclResource {
  ResourceType type = ResourceType::kTopic;
  PatternType pattern = PatternType::kLiteral;
  std::string name;
  friend auto operator<=>(const AclResource&, const AclResource&) = default;
  std::string text() const;  // as ResourcePattern.toString
};

}  // namespace kz::kafka
