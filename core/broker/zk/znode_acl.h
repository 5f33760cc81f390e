// The ACLs of Kafka's znodes. With zookeeper.set.acl, the creator has all permissions, and everyone can read the znodes
// that contain no secrets.
// Source: ZkData.defaultAcls @ 3.4.0.
#pragma once
#include <string_view>
#include <vector>

#include "core/zk/protocol/proto.h"

namespace kz::broker {

// secure: zookeeper.set.acl is enabled. The session must then be authenticated.
std::vector<zk::Acl> znode_acl(std::string_view path, bool secure);

}  // namespace kz::broker
