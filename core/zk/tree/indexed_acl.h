// IndexedAcl is an ACL with lookup tables. An ACL can have tens of thousands of entries, and is checked for every
// operation and watch event. If a check scanned the entries, as in Apache, one client could stall the server.
// Immutable. Source of the ip scheme's syntax: IPAuthenticationProvider @ 3.8.0.
#pragma once
#include <cstdint>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "core/zk/protocol/proto.h"

namespace kz::zk {

inline bool is_anyone(const Id& id) { return id.scheme == "world" && id.id == "anyone"; }
// Whether `text` is an IPv4 or IPv6 address with an optional /bits suffix.
bool is_ip_expression(std::string_view text);

class IndexedAcl {
 public:
  IndexedAcl() = default;
  explicit IndexedAcl(AclList entries);

  const AclList& entries() const { return entries_; }  // in their original order

  // Each of these returns the union of the permissions in the entries that it selects.
  int32_t perms_of_anyone() const { return anyone_; }
  int32_t perms_of_all_sasl_users() const { return all_sasl_users_; }
  int32_t perms_of(const Id& id) const;                      // not for world:anyone or the ip scheme
  int32_t perms_of_address(std::string_view address) const;  // the ip entries whose network contains it

 private:
  AclList entries_;
  int32_t anyone_ = 0;
  int32_t all_sasl_users_ = 0;
  std::map<Id, int32_t> by_id_;
  std::map<int, std::map<std::vector<uint8_t>, int32_t>> by_network_;  // by prefix length, then by masked address
};

}  // namespace kz::zk
