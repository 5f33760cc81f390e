// Who may do what with Kafka's znodes when zookeeper.set.acl is on: their creator everything, others read most of them.
// Source: ZkData.defaultAcls @ 3.4.0.
#pragma once
#include <string_view>
#include <vector>

#include "core/zk/protocol/proto.h"

namespace kz::broker {

// secure: the session that sets it has logged in.
std::vector<zk::Acl> znode_acl(std::string_view path, bool secure);

}  // namespace kz::broker
