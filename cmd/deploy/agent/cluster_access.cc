#include "cmd/deploy/agent/cluster_access.h"

#include <fmt/format.h>

#include "cmd/deploy/agent/inter_broker_access.h"
#include "cmd/deploy/agent/kerberos_helper.h"
#include "cmd/deploy/planning/extra_listeners.h"
#include "cmd/deploy/planning/secure_settings.h"
#include "cmd/deploy/planning/topology.h"
#include "core/admin/cluster.h"
#include "core/base/untrusted_files.h"

namespace kz::deploy {
namespace {

constexpr int32_t kFindKafkaTimeoutMs = 3000;

// Brokers stop and start all the time during a roll, and Java's defaults would add seconds to each.
const Settings kQuickRetries = {{"client.id", "kz-deploy"},
                                {"reconnect.backoff.max.ms", "100"},
                                {"reconnect.backoff.ms", "20"},
                                {"retry.backoff.ms", "20"},
                                {"socket.connection.setup.timeout.ms", "2000"}};

// A broker that stops during a handshake causes this too, so it must not end a rolling restart.
bool is_tls_failure(const admin::AdminError& error) {
  const auto& rejection = error.details().rejection;
  return rejection && rejection->exception.ends_with(".SslAuthenticationException");
}

// The properties include bootstrap.servers.
Fallible<KafkaAccess> kafka_access(const AgentSession& session) {
  KafkaAccess access;
  if (has_own_listeners(session.host)) {
    KZ_TRY(access, inter_broker_access(session));
  } else if (session.cluster.secure) {
    access.properties = host_client_settings(session.cluster, session.host);
  }
  access.properties.try_emplace("bootstrap.servers", bootstrap_servers(session.cluster));
  return access;
}

// The client loads its key store and its trust store here, and never again.
Fallible<std::unique_ptr<cmd::AdminSession>> open_as_reader(const KafkaAccess& access) {
  const UntrustedFiles key_stores;
  const ActingAs reader(access.reader);
  return open_admin_session(access.properties);
}

}  // namespace

Fallible<std::unique_ptr<cmd::AdminSession>> open_admin_session(Settings properties) {
  properties.insert(kQuickRetries.begin(), kQuickRetries.end());
  cmd::set_client_defaults(properties);
  auto kafka = cmd::AdminSession::open(properties["bootstrap.servers"], "");
  if (kafka) return std::move(*kafka);
  const cmd::ToolError& error = kafka.error();
  return failure("cannot create a Kafka client: " + (error.cause().empty() ? error.message : error.cause()),
                 error.hint);
}

Fallible<std::unique_ptr<cmd::AdminSession>> connect_to_kafka(const AgentSession& session, int32_t timeout_ms) {
  KZ_TRY(const KafkaAccess access, kafka_access(session));
  const std::string& servers = access.properties.at("bootstrap.servers");
  KZ_TRY(std::unique_ptr<cmd::AdminSession> kafka, open_as_reader(access));
  kafka->set_timeout(kFindKafkaTimeoutMs);
  const auto cluster = kafka->run(admin::find_cluster);
  if (!cluster && cluster.error().code != admin::AdminErrc::kTimeout) {
    return kafka_failure("connect to " + servers, cluster.error());
  }
  if (!cluster || cluster->nodes.empty()) {
    return failure(fmt::format("no broker at {} provides metadata", servers),
                   is_waiting_for_kdc() ? "the Kerberos login is waiting; check that this host reaches the KDC and DNS"
                                        : kafka->peer_problem().hint,
                   Errc::kUnavailable);
  }
  kafka->set_timeout(timeout_ms);
  return kafka;
}

std::unexpected<Failure> kafka_failure(const std::string& action, const admin::AdminError& error) {
  const bool transient = error.code == admin::AdminErrc::kTimeout || is_tls_failure(error);
  return failure(fmt::format("cannot {}: {}", action, error.message), "",
                 transient ? Errc::kUnavailable : Errc::kOther);
}

}  // namespace kz::deploy
