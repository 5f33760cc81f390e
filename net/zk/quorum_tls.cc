#include "net/zk/quorum_tls.h"

#include <utility>

#include "core/base/log.h"
#include "net/tls/tls_reload.h"

namespace kz::net {
namespace {

const log::Logger& quorum_tls_log() {
  static const log::Logger l("QuorumTls");
  return l;
}

}  // namespace

Fallible<std::shared_ptr<const QuorumTls>> QuorumTls::make(Reactor& reactor, QuorumTlsOptions options) {
  const auto created = std::make_shared<QuorumTls>();
  created->options_ = std::move(options);
  created->fingerprint_ = store_fingerprint(created->options_.settings);
  KZ_TRY(created->contexts_, load(created->options_));
  if (created->options_.reload) {
    created->reactor_ = &reactor;
    created->job_.emplace(reactor);
    created->schedule_reload();
  }
  return created;
}

QuorumTls::~QuorumTls() {
  if (reactor_) reactor_->cancel(timer_);
}

Fallible<QuorumTls::Contexts> QuorumTls::load(const QuorumTlsOptions& options) {
  Contexts out;
  out.accepting.allow_plaintext = options.allow_plaintext;
  tls::Settings accepting = options.settings;
  accepting.reverse_dns_lookup = options.reverse_dns_on_accept;
  KZ_TRY(out.accepting.context, TlsContext::make(accepting, TlsSide::kServer));
  if (options.encrypted) {
    KZ_TRY(out.connecting.context, TlsContext::make(options.settings, TlsSide::kClient));
  }
  return out;
}

// Polls instead of using inotify, which does not notice when a symbolic link in the path is retargeted. Containers
// renew secrets that way.
void QuorumTls::schedule_reload() {
  timer_ = reactor_->after(options_.reload_interval, [this] {
    timer_ = 0;
    job_->start([settings = options_.settings] { return store_fingerprint(settings); },
                [this](std::string fingerprint) { on_fingerprint(std::move(fingerprint)); });
  });
}

void QuorumTls::on_fingerprint(std::string fingerprint) {
  if (fingerprint.empty() || fingerprint == fingerprint_) return schedule_reload();
  // A failure is tried again with each check, because its cause may be a lack of file descriptors or permissions.
  const auto on_loaded = [this, fingerprint](Fallible<Contexts> loaded) {
    schedule_reload();
    if (loaded) {
      contexts_ = std::move(*loaded);
      fingerprint_ = fingerprint;
      quorum_tls_log().info("The key and trust stores have changed: new connections between servers use them");
    } else if (std::exchange(failed_fingerprint_, fingerprint) != fingerprint) {
      quorum_tls_log().error("{}; connections between servers keep using the previously loaded stores", loaded.error());
    }
  };
  job_->start([options = options_] { return load(options); }, on_loaded);
}

void QuorumAcceptor::accept(int fd, const Address& from) {
  configure_stream(fd, from);
  handshakes_.start(fd, tls_->accepting(), {from, ""}, [this, from](Result<SecuredSocket> socket) {
    if (!socket) return;
    // During a migration to TLS, this shows the operator which servers still use plaintext.
    if (!socket->tls && tls_->connecting()) {
      quorum_tls_log().info("Accepted a plaintext connection from /{} because portUnification is enabled", from.ip());
    }
    on_stream_(std::make_shared<Stream>(reactor_, std::move(*socket), from.loopback()), from.ip());
  });
}

bool begins_tls(Bytes first) { return first.size() >= 2 && first[0] == std::byte{0x16} && first[1] == std::byte{0x03}; }

}  // namespace kz::net
