// Blocking health queries that `kz status`, `kz lag` and `kz doctor` share. They combine core/admin/health.h with the
// state of the ZooKeeper servers, and they change the session's timeout.
#pragma once
#include <chrono>
#include <expected>

#include "cmd/tool/tool.h"
#include "core/admin/health.h"
#include "net/tls/tls_handshake.h"

namespace kz::cmd {

inline constexpr Option kStalledAfterOption{.name = "stalled-after",
                                            .kind = ArgKind::kInt,
                                            .metavar = "SECONDS",
                                            .help =
                                                "Warn about partitions on which a group with members has had lag and "
                                                "has not advanced for this long (default: 120).",
                                            .unit = Unit::kSeconds};
// The value of --stalled-after, or its default.
std::chrono::seconds stalled_after(const Parsed& options);

// Queries each server in a zookeeper.connect value, and skips further names of the same server. Without `tls`, uses the
// TLS settings in KAFKA_OPTS.
std::vector<admin::ZooKeeperHealth> query_ensemble(const std::string& connect,
                                                   const std::optional<net::TlsConfig>& tls = {});

// Runs admin::find_usable_cluster() and then sets the timeout for health queries.
std::expected<admin::ClusterDescription, ToolError> connect_for_health_check(AdminSession& session);
// Queries the brokers, the group coordinators and the ZooKeeper servers. Fails only if no broker provides metadata.
std::expected<admin::ClusterStatus, ToolError> query_cluster_status(
    AdminSession& session, std::chrono::seconds stall_window = admin::kDefaultStallWindow);

}  // namespace kz::cmd
