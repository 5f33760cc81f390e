// ProbeCertificates. It uses OpenSSL directly, because it must also see certificates that it does not trust, and the
// CAs that a server accepts.
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>
#include <memory>
#include <optional>

#include "cmd/certificates/x509.h"
#include "cmd/deploy/agent/certificates.h"
#include "core/base/file_descriptor.h"
#include "core/tls/key_store.h"
#include "core/tls/store_formats.h"
#include "net/socket.h"
#include "net/tls/tls.h"

namespace kz::deploy {
namespace {

constexpr timeval kTlsProbeTimeout{.tv_sec = 2, .tv_usec = 0};

std::vector<uint16_t> tls_ports(const HostSpec& host) {
  std::vector<uint16_t> ports;
  if (const auto& broker = host.broker) ports = {broker->port, broker->internal_port};
  if (const auto& zookeeper = host.zookeeper) {
    ports.insert(ports.end(), {zookeeper->client_port, zookeeper->quorum_port, zookeeper->election_port});
  }
  return ports;
}

void probe_handshake(const net::TlsContext& context, int fd, ServedCertificate& served) {
  const std::unique_ptr<SSL, tls::Freed<SSL_free>> ssl(SSL_new(context.get()));
  SSL_set_verify(ssl.get(), SSL_VERIFY_NONE, nullptr);
  SSL_set_mode(ssl.get(), SSL_MODE_AUTO_RETRY);
  SSL_set_fd(ssl.get(), fd);
  ERR_clear_error();
  // The server presents its certificate and its CAs before it checks ours, so even a failed handshake can show them.
  if (SSL_connect(ssl.get()) == 1) SSL_shutdown(ssl.get());
  const X509* const certificate = SSL_get0_peer_certificate(ssl.get());
  if (certificate == nullptr) {
    served.error = ERR_peek_error() == 0 ? "no response" : tls::take_openssl_error();
    return;
  }
  ERR_clear_error();
  served.serial = pki::serial_text(certificate);
  const STACK_OF(X509_NAME)* const authorities = SSL_get0_peer_CA_list(ssl.get());
  for (int i = 0; i < sk_X509_NAME_num(authorities); ++i) {
    served.client_authorities.push_back(pki::common_name(sk_X509_NAME_value(authorities, i)));
  }
}

// Returns nullopt if nothing listens on the port.
std::optional<ServedCertificate> probe_tls_port(const net::TlsContext& context, const std::string& host,
                                                uint16_t port) {
  ServedCertificate served{.port = port};
  const Result<std::vector<net::Address>> addresses = net::resolve(host, port);
  if (!addresses) {
    served.error = "cannot resolve " + host;
    return served;
  }
  bool refused = false;
  for (const net::Address& address : *addresses) {
    const FileDescriptor fd(::socket(address.get()->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
    for (const int option : {SO_SNDTIMEO, SO_RCVTIMEO}) {
      ::setsockopt(fd.get(), SOL_SOCKET, option, &kTlsProbeTimeout, sizeof kTlsProbeTimeout);
    }
    if (::connect(fd.get(), address.get(), address.size) == 0) {
      served.error.clear();
      probe_handshake(context, fd.get(), served);
      return served;
    }
    refused = refused || errno == ECONNREFUSED;
    served.error = std::strerror(errno == EINPROGRESS ? ETIMEDOUT : errno);
  }
  if (refused) return std::nullopt;
  return served;
}

}  // namespace

Fallible<std::vector<ServedCertificate>> probe_certificates(AgentSession& session, const ProbeCertificates&) {
  const auto context = net::TlsContext::make(host_tls_settings(session.host), net::TlsSide::kClient);
  if (!context) return failure(context.error().text(), "run `kz deploy apply`");
  std::vector<ServedCertificate> ports;
  for (const uint16_t port : tls_ports(session.host)) {
    if (auto served = probe_tls_port(**context, session.host.address, port)) ports.push_back(std::move(*served));
  }
  return ports;
}

}  // namespace kz::deploy
