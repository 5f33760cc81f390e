#include "cmd/server/zookeeper/quorum_security.h"

#include "cmd/process/random_bytes.h"
#include "cmd/server/zookeeper/zookeeper_options.h"
#include "core/base/log.h"

namespace kz::server {

net::QuorumSasl quorum_sasl(const zk::ZooConfig& config) {
  net::QuorumSasl sasl;
  sasl.enabled = config.quorum_sasl_enabled;
  sasl.required = config.quorum_sasl_required_of_learners;
  sasl.as_learner = config.quorum_sasl_used_as_learner;
  sasl.users = config.quorum_sasl_users;
  sasl.user = config.quorum_sasl_user;
  sasl.password = config.quorum_sasl_password;
  sasl.nonce = [] { return zk::sasl_nonce(random_bytes(24)); };
  return sasl;
}

std::expected<std::shared_ptr<const net::QuorumTls>, std::string> quorum_tls(net::Reactor& reactor,
                                                                             const zk::ZooConfig& config) {
  static const log::Logger kLog("QuorumPeer");
  // The Administrator's Guide tells operators to look for these two log lines.
  kLog.info("Using {} quorum communication", config.quorum_tls ? "TLS encrypted" : "insecure (non-TLS)");
  kLog.info("Port unification {}", config.quorum_port_unification ? "enabled" : "disabled");
  if (!config.quorum_tls && !config.quorum_port_unification) return std::make_shared<net::QuorumTls>();
  auto settings = tls_settings(config, "ssl.quorum.");
  if (!settings) return std::unexpected(std::move(settings.error()));
  if (!config.quorum_tls && settings->key_store.location.empty()) {
    kLog.warn(
        "portUnification=true: without ssl.quorum.keyStore.location the quorum and election ports accept only "
        "plaintext connections");
    return std::make_shared<net::QuorumTls>();
  }
  net::QuorumTlsOptions options;
  options.settings = std::move(*settings);
  options.encrypted = config.quorum_tls;
  options.allow_plaintext = config.quorum_port_unification;
  options.reload = config.quorum_tls_reload;
  return net::QuorumTls::make(reactor, std::move(options));
}

}  // namespace kz::server
