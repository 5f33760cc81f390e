#include "cmd/container/health.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>

#include "cmd/container/files.h"
#include "cmd/container/probes.h"
#include "cmd/environment/zk_tls.h"
#include "cmd/process/container_user.h"
#include "cmd/process/daemon.h"
#include "cmd/zk_client/four_letter_client.h"
#include "core/base/error_text.h"
#include "core/base/failure.h"
#include "core/text/host_port.h"
#include "net/http/http_client.h"

namespace kz::cmd::container {
namespace {

constexpr int kSrvrTimeoutMs = 2000;

// The server's own key serves as the client's.
net::TlsConfig own_zookeeper_tls() {
  ZkProperties properties{{"zookeeper.client.secure", "true"}, {"zookeeper.ssl.hostnameVerification", "false"}};
  for (const auto& [key, setting] : read_settings_file(find_generated_file(kZooKeeperFile)).value_or(Settings())) {
    properties.emplace("zookeeper." + key, setting.value);
  }
  return zk_client_tls(properties).value_or(net::TlsConfig{});
}

Fallible<void> probe_zookeeper(const HostPort& address, bool secure, HealthLevel level) {
  const auto response = send_four_letter_word(address.host, address.port, "srvr",
                                              secure ? own_zookeeper_tls() : net::TlsConfig{}, kSrvrTimeoutMs);
  const admin::ZooKeeperHealth server = admin::parse_srvr(response.value_or(""));
  if (server.lacks_quorum() && level != HealthLevel::kLive) return failure("the server is not part of a quorum");
  if (!server.mode.empty()) return {};
  // A server need not trust its own certificate.
  if (secure && (response || response.error().code != Errc::kTimeout)) return probe_port(address);
  return failure(address.text() + ": " + (response ? "unexpected response to srvr" : error_text(response.error())));
}

Fallible<void> probe_server(const std::string& kind, const std::string& target, HealthLevel level) {
  if (target.starts_with("http://")) {
    const auto body = probe_url(target);
    if (body || (level == HealthLevel::kLive && net::is_response_error(body.error()))) return {};
    return failure(target, body.error());
  }
  const auto address = parse_host_port(target);
  if (!address) return failure("'" + target + "' is not host:port");
  if (kind == kZooKeeperProbe || kind == kSecureZooKeeperProbe)
    return probe_zookeeper(*address, kind != kZooKeeperProbe, level);
  return probe_port(*address);
}

}  // namespace

bool is_server_container() {
  // These also match a shell that will run them, as in `sh -c 'sleep 10; start-kafka.sh'`.
  constexpr const char* kCommands =
      "container run,container configure,container launch,kz dev,kz ui,/docker/run,/docker/launch,/kafka/run.sh,"
      "/zookeeper/run.sh,start-kafka.sh,start-zk.sh,-server-start,zkServer.sh start,QuorumPeerMain,kafka.Kafka,"
      "testcontainers_start.sh,tc-start.sh,entrypoint.sh /run.sh";
  return !find_generated_file(kHealthFile).empty() || ::access(kServerStartedMark, F_OK) == 0 ||
         std::ranges::any_of(split_list(kCommands, ","),
                             [](const std::string& command) { return !find_processes({command}).empty(); });
}

int check_health(Role role, HealthLevel level) {
  Settings probes = read_settings_file(find_generated_file(kHealthFile)).value_or(Settings());
  if (probes.empty()) {
    if (role == Role::kZooKeeper) probes[kZooKeeperProbe].value = "localhost:2181";
    if (role == Role::kUi) probes[kConsoleProbe].value = "localhost:8080";
    if (role == Role::kKafka || role == Role::kAll) probes[kBrokerProbe].value = "localhost:9092";
  }
  int status = 0;
  for (const auto& [kind, target] : probes) {
    const Fallible<void> result = probe_server(kind, target.value, level);
    const std::string state = level == HealthLevel::kLive ? "live" : "ready";
    fmt::print("{}: {}\n", kind, result ? state : "not " + state + ": " + result.error().text());
    if (!result) status = 1;
  }
  return status;
}

}  // namespace kz::cmd::container
