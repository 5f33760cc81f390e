#include "cmd/checks/health_check.h"

#include <algorithm>
#include <set>
#include <utility>

#include "cmd/checks/machine.h"
#include "cmd/cli/command.h"
#include "cmd/environment/system_properties.h"
#include "cmd/environment/zk_tls.h"
#include "cmd/zk_client/blocking_zk_client.h"
#include "cmd/zk_client/four_letter_client.h"
#include "core/admin/diagnosis.h"
#include "core/admin/znodes.h"
#include "core/client/zk/zk_client.h"
#include "core/text/host_port.h"

namespace kz::cmd {
namespace {

constexpr int kSrvrTimeoutMs = 1500;
constexpr size_t kEnsembleServersMax = 16;  // a broker supplies the list, and each server may take the timeout

net::TlsConfig tool_zookeeper_tls() {
  const auto system = load_system_properties(Launcher::kKafkaTool);
  const auto tls = system ? zk_client_tls(*system) : std::unexpected(system.error());
  if (!tls) hint("querying ZooKeeper without TLS: " + tls.error().text());
  return tls.value_or(net::TlsConfig{});
}

// False if the id cannot be read, as when the server requires a login: the brokers chose this address, so it gets none.
bool is_foreign_zookeeper(const admin::ClusterStatus& status, const net::TlsConfig& tls) {
  net::ConnectorOptions connector;
  connector.tls = tls;
  ToolRuntime runtime(std::move(connector));
  BlockingZkClient zookeeper(runtime, {});
  zookeeper.open(
      {.connect = status.zookeeper_connect, .connection_timeout_ms = 2 * kSrvrTimeoutMs, .fail_queued = true});
  return !zookeeper.run(admin::zookeeper_has_cluster, status.id).value_or(true);
}

}  // namespace

std::vector<admin::ZooKeeperHealth> query_ensemble(const std::string& connect,
                                                   const std::optional<net::TlsConfig>& tls) {
  std::vector<admin::ZooKeeperHealth> out;
  const auto ensemble = client::parse_zk_connect(connect);
  if (!ensemble) return out;
  const net::TlsConfig used_tls = tls ? *tls : tool_zookeeper_tls();
  std::set<std::string> seen;
  for (const auto& server : ensemble->hosts) {
    std::vector<std::string> endpoints = ip_addresses(server.host);
    for (std::string& endpoint : endpoints) endpoint = host_port_text(endpoint, server.port);
    if (std::ranges::any_of(endpoints, [&](const std::string& e) { return seen.contains(e); })) continue;  // an alias
    seen.insert(endpoints.begin(), endpoints.end());
    out.push_back(query_zookeeper(server.host, server.port, used_tls, kSrvrTimeoutMs));
    if (out.size() == kEnsembleServersMax) break;
  }
  return out;
}

std::chrono::seconds stalled_after(const Parsed& options) {
  const char* name = kStalledAfterOption.name;
  if (!options.has(name)) return admin::kDefaultStallWindow;
  return std::chrono::seconds(std::max<int64_t>(options.number(name), 0));
}

std::expected<admin::ClusterDescription, ToolError> connect_for_health_check(AdminSession& session) {
  session.set_timeout(admin::kFindClusterTimeoutMs);
  auto cluster = session.run(admin::find_usable_cluster);
  session.set_timeout(admin::kHealthTimeoutMs);
  if (cluster) return std::move(*cluster);
  ToolError error = cluster.error();
  if (error.is_caused_by(kafka::ErrorCode::kBrokerNotAvailable))
    error.hint = Finding::problem("no_metadata", "").remedy();
  return std::unexpected(std::move(error));
}

std::expected<admin::ClusterStatus, ToolError> query_cluster_status(AdminSession& session,
                                                                    std::chrono::seconds stall_window) {
  KZ_TRY(const auto cluster, connect_for_health_check(session));
  KZ_TRY(auto status, session.run(admin::fetch_cluster_status, {cluster, stall_window}));
  if (status.zookeeper_connect.empty()) return status;
  const net::TlsConfig tls = tool_zookeeper_tls();
  status.zookeeper = query_ensemble(status.zookeeper_connect, tls);
  status.foreign_zookeeper = admin::can_identify_ensemble(status.zookeeper) && is_foreign_zookeeper(status, tls);
  if (status.foreign_zookeeper) status.zookeeper.clear();
  return status;
}

}  // namespace kz::cmd
