// What an SSL_CTX is told. Source: X509Util.java, SSLContextAndOptions.java @ 3.8.0.
#include <fcntl.h>
#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "core/tls/key_store.h"
#include "net/tls.h"

namespace kz::net {
namespace {

constexpr size_t kStoreMax = 16 << 20;

// X509Util's GCM, then CBC.
constexpr const char* kDefaultCiphers =
    "ECDHE-ECDSA-AES128-GCM-SHA256:ECDHE-RSA-AES128-GCM-SHA256:ECDHE-ECDSA-AES256-GCM-SHA384:"
    "ECDHE-RSA-AES256-GCM-SHA384:ECDHE-ECDSA-AES128-SHA256:ECDHE-RSA-AES128-SHA256:ECDHE-ECDSA-AES128-SHA:"
    "ECDHE-RSA-AES128-SHA:ECDHE-ECDSA-AES256-SHA384:ECDHE-RSA-AES256-SHA384:ECDHE-ECDSA-AES256-SHA:"
    "ECDHE-RSA-AES256-SHA";

// OpenSSL's, with the cheapest first, as above.
constexpr const char* kDefaultSuites = "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256";

std::expected<std::string, std::string> read_file(const std::string& path) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return std::unexpected(std::strerror(errno));
  std::string out;
  char buffer[16384];
  ssize_t n;
  while ((n = ::read(fd, buffer, sizeof buffer)) > 0 && out.size() < kStoreMax) out.append(buffer, size_t(n));
  const int error = errno;
  ::close(fd);
  if (n < 0) return std::unexpected(std::strerror(error));
  return out;
}

std::expected<tls::KeyStore, std::string> load(const std::string& key, const tls::StoreSettings& store) {
  const auto failed = [&](const std::string& why) {
    return std::unexpected(fmt::format("{}.location={}: {}", key, store.location, why));
  };
  if (!store.pem.empty()) {
    auto read = tls::read_key_store(as_bytes(store.pem), "PEM", store.password, store.key_password);
    if (!read) return std::unexpected(fmt::format("the PEM text of {}: {}", key, read.error()));
    return read;
  }
  std::string type = store.type;
  if (type.empty()) type = tls::store_type(store.location);
  if (type.empty()) {
    return failed(fmt::format("its name ends neither in .jks, .p12 nor .pem: say what it is by {}.type", key));
  }
  std::string password = store.password;
  if (!store.password_path.empty()) {
    auto read = read_file(store.password_path);
    if (!read) {
      return std::unexpected(fmt::format("{}.passwordPath={}: {}", key, store.password_path, read.error()));
    }
    password = std::move(*read);
    while (password.ends_with('\n') || password.ends_with('\r')) password.pop_back();
  }
  const auto file = read_file(store.location);
  if (!file) return failed(file.error());
  auto read = tls::read_key_store(as_bytes(*file), type, password, store.key_password);
  if (!read) return failed(read.error());
  return read;
}

// What SSL_CTX_set_min_proto_version and its like take; 0: unknown.
int version_of(std::string_view protocol) {
  if (protocol == "TLSv1.3") return TLS1_3_VERSION;
  if (protocol == "TLSv1.2" || protocol == "TLS") return TLS1_2_VERSION;
  return 0;
}

}  // namespace

TlsContext::TlsContext(tls::Settings settings, TlsSide side)
    : settings_(std::move(settings)),
      side_(side),
      context_(SSL_CTX_new(side == TlsSide::kServer ? TLS_server_method() : TLS_client_method())) {
  SSL_CTX_set_mode(context_,
                   SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_RELEASE_BUFFERS);
  // Each message that is no data comes back to TlsTransport::receive, which counts them.
  SSL_CTX_clear_mode(context_, SSL_MODE_AUTO_RETRY);
  SSL_CTX_set_options(context_, SSL_OP_NO_RENEGOTIATION | SSL_OP_CIPHER_SERVER_PREFERENCE);
  // Java's limits on keys and signatures, which Debian's default goes beyond.
  SSL_CTX_set_security_level(context_, 1);
  // Clients that resume name no session of ours: each connection shows its certificate.
  SSL_CTX_set_session_cache_mode(context_, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context_, 0);
  SSL_CTX_set_options(context_, SSL_OP_NO_TICKET);
}

std::expected<std::shared_ptr<const TlsContext>, std::string> TlsContext::make(const tls::Settings& settings,
                                                                               TlsSide side) {
  std::shared_ptr<TlsContext> made(new TlsContext(settings, side));
  for (const auto step :
       {&TlsContext::set_protocols, &TlsContext::set_ciphers, &TlsContext::set_key, &TlsContext::set_trust}) {
    if (auto done = (made.get()->*step)(); !done) {
      ERR_clear_error();
      return std::unexpected(std::move(done.error()));
    }
  }
  for (tls::StoreSettings* store : {&made->settings_.key_store, &made->settings_.trust_store}) {
    for (std::string* secret : {&store->password, &store->key_password, &store->pem}) secret->clear();
  }
  return made;
}

std::expected<void, std::string> TlsContext::set_protocols() {
  const auto unknown = [this](const char* key, const std::string& value) {
    return std::unexpected(fmt::format("{}{}={}: it is TLSv1.2 or TLSv1.3", settings_.prefix, key, value));
  };
  const int protocol = version_of(settings_.protocol);
  if (protocol == 0) return unknown(settings_.names.protocol, settings_.protocol);
  int least = protocol, most = protocol;
  // Java's client with TLSv1.3 speaks the one before as well.
  if (side_ == TlsSide::kClient) least = TLS1_2_VERSION;
  for (size_t i = 0; i < settings_.enabled_protocols.size(); ++i) {
    const int version = version_of(settings_.enabled_protocols[i]);
    // Off in Java, too, since 11.0.11.
    if (settings_.enabled_protocols[i] == "TLSv1" || settings_.enabled_protocols[i] == "TLSv1.1") continue;
    if (version == 0) return unknown(settings_.names.enabled_protocols, settings_.enabled_protocols[i]);
    least = i == 0 ? version : std::min(least, version);
    most = i == 0 ? version : std::max(most, version);
  }
  SSL_CTX_set_min_proto_version(context_, least);
  SSL_CTX_set_max_proto_version(context_, most);
  return {};
}

std::expected<void, std::string> TlsContext::set_ciphers() {
  std::string before, since_13;
  for (const std::string& name : settings_.cipher_suites) {
    // Java's older names begin with SSL_.
    const std::string standard = name.starts_with("SSL_") ? "TLS_" + name.substr(4) : name;
    const std::string ours = OPENSSL_cipher_name(standard.c_str());
    if (ours == "(NONE)") {
      return std::unexpected(
          fmt::format("{}{}: {} is not known; names are such as "
                      "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
                      settings_.prefix, settings_.names.cipher_suites, name));
    }
    std::string& list = ours.starts_with("TLS_") ? since_13 : before;
    list += (list.empty() ? "" : ":") + ours;
  }
  if (settings_.cipher_suites.empty()) {
    before = kDefaultCiphers;
    since_13 = kDefaultSuites;
  }
  // As in Java, a version of which no suite is listed is not spoken.
  if (before.empty()) SSL_CTX_set_min_proto_version(context_, TLS1_3_VERSION);
  if (since_13.empty()) SSL_CTX_set_max_proto_version(context_, TLS1_2_VERSION);
  if (SSL_CTX_get_min_proto_version(context_) > SSL_CTX_get_max_proto_version(context_)) {
    return std::unexpected(fmt::format("{0}{1}: all are of {2}, which is off; add it to {0}{3}", settings_.prefix,
                                       settings_.names.cipher_suites, before.empty() ? "TLSv1.3" : "TLSv1.2",
                                       settings_.names.enabled_protocols));
  }
  SSL_CTX_set_ciphersuites(context_, since_13.c_str());
  if (!before.empty() && SSL_CTX_set_cipher_list(context_, before.c_str()) != 1) {
    return std::unexpected(settings_.prefix + settings_.names.cipher_suites + ": OpenSSL has none of them");
  }
  return {};
}

std::expected<void, std::string> TlsContext::set_key() {
  const std::string name = settings_.prefix + settings_.names.key_store;
  if (!settings_.key_store.given()) {
    if (side_ == TlsSide::kClient) return {};
    return std::unexpected(name + ".location is not set: a TLS port needs a key and its certificate");
  }
  auto store = load(name, settings_.key_store);
  if (!store) return std::unexpected(std::move(store.error()));
  if (!store->key || store->chain.empty()) {
    return std::unexpected(
        fmt::format("{}.location={}: no private key with its certificate in it", name, settings_.key_store.location));
  }
  if (SSL_CTX_use_certificate(context_, store->chain[0].get()) != 1 ||
      SSL_CTX_use_PrivateKey(context_, store->key.get()) != 1) {
    const char* why = ERR_reason_error_string(ERR_peek_last_error());
    return std::unexpected(
        fmt::format("{}.location={}: {}", name, settings_.key_store.location, why ? why : "unusable key"));
  }
  for (size_t i = 1; i < store->chain.size(); ++i) SSL_CTX_add1_chain_cert(context_, store->chain[i].get());
  return {};
}

std::expected<void, std::string> TlsContext::set_trust() {
  const std::string name = settings_.prefix + settings_.names.trust_store;
  if (!settings_.trust_store.given()) {
    SSL_CTX_set_default_verify_paths(context_);  // those of the system, as Java takes its own
  } else {
    const auto store = load(name, settings_.trust_store);
    if (!store) return std::unexpected(store.error());
    X509_STORE* const trusted = SSL_CTX_get_cert_store(context_);
    size_t count = 0;
    // A certificate file with a key in it trusts all its certificates; of a key in its own formats Java trusts the
    // first.
    const bool pem = settings_.trust_store.type == "PEM" || tls::store_type(settings_.trust_store.location) == "PEM";
    const std::span chain(store->chain);
    for (const auto list : {std::span(store->others), pem || chain.empty() ? chain : chain.first(1)}) {
      for (const auto& certificate : list) {
        X509_STORE_add_cert(trusted, certificate.get());
        ++count;
        if (side_ == TlsSide::kServer) SSL_CTX_add_client_CA(context_, certificate.get());
      }
    }
    if (count == 0) {
      return std::unexpected(
          fmt::format("{}.location={}: no trusted certificate in it", name, settings_.trust_store.location));
    }
    // A certificate that is listed itself is trusted, whoever signed it.
    X509_STORE_set_flags(trusted, X509_V_FLAG_PARTIAL_CHAIN);
  }
  int mode = SSL_VERIFY_PEER;
  if (side_ == TlsSide::kServer) {
    if (settings_.client_auth == tls::ClientAuth::kNone) mode = SSL_VERIFY_NONE;
    if (settings_.client_auth == tls::ClientAuth::kNeed) mode |= SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
  }
  SSL_CTX_set_verify(context_, mode, nullptr);
  return {};
}

}  // namespace kz::net
