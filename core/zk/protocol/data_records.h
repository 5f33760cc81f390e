// The jute records for ACLs and znode metadata, used on the wire and on disk. Source: zookeeper.jute @ 3.8.0.
#pragma once
#include <compare>
#include <cstdint>
#include <string>
#include <vector>

#include "core/zk/protocol/zoo_defs.h"

namespace kz::zk {

struct Id {
  std::string scheme;
  std::string id;
  static constexpr void fields(auto&& v, auto& m) {
    v(m.scheme, "scheme");
    v(m.id, "id");
  }
  friend auto operator<=>(const Id&, const Id&) = default;
};

struct Acl {
  int32_t perms = 0;
  Id id;
  static constexpr void fields(auto&& v, auto& m) {
    v(m.perms, "perms");
    v(m.id, "id");
  }
  friend auto operator<=>(const Acl&, const Acl&) = default;
};
using AclList = std::vector<Acl>;
inline AclList open_acl() { return {{kPermAll, {"world", "anyone"}}}; }

// The stat sent to clients. cversion and ephemeralOwner are derived from the stored values (tree.h).
struct Stat {
  int64_t czxid = 0, mzxid = 0, ctime = 0, mtime = 0;
  int32_t version = 0, cversion = 0, aversion = 0;
  int64_t ephemeral_owner = 0;
  int32_t data_length = 0, num_children = 0;
  int64_t pzxid = 0;
  static constexpr void fields(auto&& v, auto& m) {
    v(m.czxid, "czxid");
    v(m.mzxid, "mzxid");
    v(m.ctime, "ctime");
    v(m.mtime, "mtime");
    v(m.version, "version");
    v(m.cversion, "cversion");
    v(m.aversion, "aversion");
    v(m.ephemeral_owner, "ephemeralOwner");
    v(m.data_length, "dataLength");
    v(m.num_children, "numChildren");
    v(m.pzxid, "pzxid");
  }
  friend bool operator==(const Stat&, const Stat&) = default;
};

// The stat stored in snapshots and hashed into digests.
struct StatPersisted {
  int64_t czxid = 0, mzxid = 0, ctime = 0, mtime = 0;
  int32_t version = 0, cversion = 0, aversion = 0;
  int64_t ephemeral_owner = 0, pzxid = 0;
  static constexpr void fields(auto&& v, auto& m) {
    v(m.czxid, "czxid");
    v(m.mzxid, "mzxid");
    v(m.ctime, "ctime");
    v(m.mtime, "mtime");
    v(m.version, "version");
    v(m.cversion, "cversion");
    v(m.aversion, "aversion");
    v(m.ephemeral_owner, "ephemeralOwner");
    v(m.pzxid, "pzxid");
  }
  friend bool operator==(const StatPersisted&, const StatPersisted&) = default;
};

}  // namespace kz::zk
