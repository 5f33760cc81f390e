// The permissions that routes require, and the roles that grant them.
#pragma once
#include <cstdint>
#include <optional>
#include <set>
#include <string_view>

namespace kz::cmd::ui {

enum class Permission : uint8_t {
  kPublic,  // needs no login
  kView,    // metadata
  kRead,    // the contents of records and znodes
  kProduce,
  kAdmin,
};
using Permissions = std::set<Permission>;

inline constexpr std::string_view kPermissionNames[] = {"public", "view", "read", "produce", "admin"};

inline std::string_view permission_name(Permission permission) {
  return kPermissionNames[static_cast<size_t>(permission)];
}

constexpr bool changes_cluster(Permission permission) { return permission >= Permission::kProduce; }

// A role is named after its permission. Every role includes view, and admin includes all. nullopt for an unknown role.
inline std::optional<Permissions> role_permissions(std::string_view role) {
  using enum Permission;
  if (role == permission_name(kAdmin)) return Permissions{kView, kRead, kProduce, kAdmin};
  for (const Permission permission : {kView, kRead, kProduce}) {
    if (role == permission_name(permission)) return Permissions{kView, permission};
  }
  return std::nullopt;
}

}  // namespace kz::cmd::ui
