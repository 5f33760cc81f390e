// Where the clients of a ZooKeeper server connect: clientPort and secureClientPort, each with its kind of TLS.
// Source: ZooKeeperServerMain, NettyServerCnxnFactory @ 3.8.0.
#pragma once
#include <cstdint>
#include <expected>
#include <optional>

#include "cmd/server/zookeeper/zookeeper.h"
#include "core/zk/config/config.h"
#include "net/zk/server_connections.h"

namespace kz::server {

// Binds what is configured; plain: the address of clientPort, empty when there is none. Gives clientPort as it is
// bound, 0 when there is none. On the link's reactor; again after stop_accepting().
std::expected<uint16_t, StartFailure> open_client_ports(net::ZkServerConnections& link, const zk::ZooConfig& config,
                                                        const std::optional<zk::HostPort>& plain);
// clientPort, where zoo.cfg has one. A member of an ensemble may have none, and then takes no clients.
std::optional<zk::HostPort> plain_client_address(const zk::ZooConfig& config);

}  // namespace kz::server
