// Configures an SSL_CTX from the TLS settings. Source: X509Util.java, SSLContextAndOptions.java @ 3.8.0.
#include <fcntl.h>
#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <map>

#include "core/base/assert_may_block.h"
#include "core/base/failure.h"
#include "core/base/file_descriptor.h"
#include "core/base/guarded.h"
#include "core/base/log.h"
#include "core/base/untrusted_files.h"
#include "core/text/byte_order_mark.h"
#include "core/text/join.h"
#include "core/text/text.h"
#include "core/tls/certificate_rules.h"
#include "core/tls/key_store.h"
#include "net/tls/expired_trust.h"
#include "net/tls/tls.h"

namespace kz::net {
namespace {

constexpr size_t kStoreMax = 16 << 20;

// The defaults of X509Util: GCM first, then CBC.
constexpr const char* kDefaultCiphers =
    "ECDHE-ECDSA-AES128-GCM-SHA256:ECDHE-RSA-AES128-GCM-SHA256:ECDHE-ECDSA-AES256-GCM-SHA384:"
    "ECDHE-RSA-AES256-GCM-SHA384:ECDHE-ECDSA-AES128-SHA256:ECDHE-RSA-AES128-SHA256:ECDHE-ECDSA-AES128-SHA:"
    "ECDHE-RSA-AES128-SHA:ECDHE-ECDSA-AES256-SHA384:ECDHE-RSA-AES256-SHA384:ECDHE-ECDSA-AES256-SHA:"
    "ECDHE-RSA-AES256-SHA";

// OpenSSL's default TLS 1.3 suites, with the fastest first.
constexpr const char* kDefaultSuites = "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256";

Fallible<std::string> read_store_bytes(const std::string& path) {
  assert_may_block(path);
  const FileDescriptor file(
      ::open(path.c_str(), O_RDONLY | O_CLOEXEC | (UntrustedFiles::in_effect() ? O_NONBLOCK | O_NOCTTY : 0)));
  if (!file) return failure(std::strerror(errno));
  std::string out;
  char buffer[16384];
  ssize_t n;
  while ((n = ::read(file.get(), buffer, sizeof buffer)) > 0 && out.size() <= kStoreMax) out.append(buffer, size_t(n));
  if (n < 0) return failure(std::strerror(errno));
  if (out.size() > kStoreMax)
    return failure(fmt::format("the file is larger than the limit of {} MiB", kStoreMax >> 20));
  // These are for a PEM or password file. No binary store starts with a mark.
  if (has_utf16_mark(out)) return failure(kUtf16Error);
  return std::string(without_byte_order_mark(out));
}

// A command loads a store for each of its clients, but a pipe yields it only once.
Fallible<std::string> read_file(const std::string& path) {
  assert_may_block(path);
  std::error_code ignored;
  if (UntrustedFiles::in_effect() || !std::filesystem::is_fifo(path, ignored)) return read_store_bytes(path);
  static Guarded<std::map<std::string, Fallible<std::string>>> pipes;
  return pipes.with([&](auto& all) { return all.contains(path) ? all.at(path) : all[path] = read_store_bytes(path); });
}

Guarded<tls::JvmDefaults>& jvm_defaults() {
  static Guarded<tls::JvmDefaults> defaults;
  return defaults;
}

// Loads a store with parse(content, type, password). `key` is the store's configuration key, for error messages.
template <class Parse>
auto load(const std::string& key, const tls::StoreSettings& store, Parse parse) -> decltype(parse(Bytes(), "", "")) {
  const auto failed = [&](const std::string& why) {
    return failure(fmt::format("{}{}={}: {}", key, key.starts_with("-D") ? "" : ".location", store.location, why));
  };
  if (!store.pem.empty()) {
    auto read = parse(as_bytes(store.pem), "PEM", store.password);
    if (!read) return failure(fmt::format("the PEM text of {}: {}", key, read.error()));
    return read;
  }

  std::string type = store.type;
  if (type.empty()) type = tls::store_type(store.location);
  if (type.empty()) {
    return failed(fmt::format("the file extension is not .jks, .p12 or .pem; set {}.type", key));
  }

  std::string password = store.password;
  if (!store.password_path.empty()) {
    auto read = read_file(store.password_path);
    if (!read) return failure(fmt::format("{}.passwordPath={}", key, store.password_path), read.error());
    password = std::move(*read);
    while (password.ends_with('\n') || password.ends_with('\r')) password.pop_back();
  }

  const auto file = read_file(store.location);
  if (!file) return failed(file.error().text());
  auto read = parse(as_bytes(*file), type, password);
  if (!read) return failed(read.error().text());
  return read;
}

// Returns the OpenSSL constant for a protocol name, or 0 if the name is unknown.
int version_of(std::string_view protocol) {
  if (equals_ignore_case(protocol, "TLSv1.3")) return TLS1_3_VERSION;
  if (equals_ignore_case(protocol, "TLSv1.2")) return TLS1_2_VERSION;
  return 0;
}

// Java accepts these names but ignores them (jdk.tls.disabledAlgorithms in Java 17).
bool is_disabled_protocol(std::string_view name) {
  return name == "TLSv1.1" || name == "TLSv1" || name == "SSLv3" || name == "SSLv2Hello";
}
bool is_disabled_suite(std::string_view name) {
  constexpr std::string_view kParts[] = {"_RC4_", "_DES_", "_DES40_", "_3DES_", "_anon_", "_NULL_", "_ECDH_", "_SCSV"};
  return std::ranges::any_of(kParts, [name](std::string_view part) { return name.contains(part); });
}

using KeyEntries = std::vector<tls::KeyEntry>;

struct ClientKeys {
  KeyEntries entries;
  std::atomic<bool> warned = false;  // that none of them suits a server
};

log::Logger key_store_logger() { return log::Logger("org.apache.kafka.common.security.ssl.DefaultSslEngineFactory"); }

// The test certificates of several client libraries are signed with SHA-1.
bool allows_sha1() {
  static const bool allowed = [] {
    const char* const value = std::getenv("KZ_TLS_ALLOW_SHA1");
    if (value == nullptr || std::string_view(value) != "true") return false;
    key_store_logger().warn("KZ_TLS_ALLOW_SHA1=true: accepting certificates signed with SHA-1, which can be forged");
    return true;
  }();
  return allowed;
}

// Exempts SHA-1 in this side's own certificates. A lower security level would also allow MD5 and short keys.
void allow_own_sha1_certificates(SSL_CTX* context) {
  static const auto standard = SSL_CTX_get_security_callback(context);
  SSL_CTX_set_security_callback(context, [](const SSL* ssl, const SSL_CTX* of, int operation, int bits, int nid,
                                            void* other, void* data) {
    return operation == SSL_SECOP_CA_MD && nid == NID_sha1 ? 1 : standard(ssl, of, operation, bits, nid, other, data);
  });
}

// Whether the verification has failed because the current certificate of a peer's chain is signed with SHA-1.
bool is_sha1_error(X509_STORE_CTX* chain) {
  int digest = NID_undef;
  return X509_STORE_CTX_get_error(chain) == X509_V_ERR_CA_MD_TOO_WEAK &&
         X509_get_signature_info(X509_STORE_CTX_get_current_cert(chain), &digest, nullptr, nullptr, nullptr) == 1 &&
         digest == NID_sha1;
}

// Whether a CertificateRequest can list these subjects. Its limit is 64 KiB, and Java's clients reject a handshake
// message above 32 KiB. A client that gets no list may send any certificate.
bool names_fit_in_request(const std::vector<tls::Certificate>& certificates) {
  constexpr int64_t kNameBytesMax = 30 << 10, kLengthBytes = 2;
  int64_t bytes = 0;
  for (const tls::Certificate& certificate : certificates) {
    bytes += kLengthBytes + i2d_X509_NAME(X509_get_subject_name(certificate.get()), nullptr);
  }
  return bytes <= kNameBytesMax;
}

tls::PeerUsage peer_usage(const SSL* ssl) {
  if (SSL_is_server(ssl)) return tls::PeerUsage::kClient;
  const SSL_CIPHER* const cipher = SSL_get_pending_cipher(ssl);
  const bool rsa = cipher != nullptr && SSL_CIPHER_get_kx_nid(cipher) == NID_kx_rsa;
  return rsa ? tls::PeerUsage::kServerWithRsaKeyExchange : tls::PeerUsage::kServer;
}

// The ex_data index of a client's candidate keys. The SSL_CTX owns them because connections may outlive the TlsContext.
int client_keys_slot() {
  static const int slot = SSL_CTX_get_ex_new_index(
      0, nullptr, nullptr, nullptr,
      [](void*, void* keys, CRYPTO_EX_DATA*, int, long, void*) { delete static_cast<ClientKeys*>(keys); });
  return slot;
}

// A server that names no authority accepts any. It may also trust a certificate directly.
bool issued_by_one_of(const tls::KeyEntry& entry, const STACK_OF(X509_NAME) * authorities) {
  for (const tls::Certificate& certificate : entry.chain) {
    for (int i = 0; i < sk_X509_NAME_num(authorities); ++i) {
      const X509_NAME* const name = sk_X509_NAME_value(authorities, i);
      if (X509_NAME_cmp(X509_get_issuer_name(certificate.get()), name) == 0) return true;
      if (X509_NAME_cmp(X509_get_subject_name(certificate.get()), name) == 0) return true;
    }
  }
  return sk_X509_NAME_num(authorities) <= 0;
}

// Presents the first certificate issued by a CA that the server accepts. Like Java, presents none otherwise: a server
// whose client authentication is optional accepts that, but rejects an untrusted certificate.
int choose_client_key(SSL* ssl, void* argument) {
  ClientKeys& keys = *static_cast<ClientKeys*>(argument);
  const auto chosen = std::ranges::find_if(
      keys.entries, [ssl](const auto& key) { return issued_by_one_of(key, SSL_get0_peer_CA_list(ssl)); });
  SSL_certs_clear(ssl);
  if (chosen == keys.entries.end()) {
    if (!keys.warned.exchange(true)) {
      key_store_logger().warn(
          "No certificate in the key store is from an authority that the server trusts; connecting without one");
    }
    return 1;
  }
  if (SSL_use_cert_and_key(ssl, chosen->chain[0].get(), chosen->key.get(), nullptr, 1) != 1) return 0;
  for (size_t i = 1; i < chosen->chain.size(); ++i) SSL_add1_chain_cert(ssl, chosen->chain[i].get());
  return 1;
}

// OpenSSL 3.0 checks the signatures of this side's own certificates, but 3.5 does not.
bool has_weak_signature(const tls::Certificate& certificate) {
  constexpr int kSecurityBitsMin = 80;  // of OpenSSL's security level 1
  int digest = NID_undef, bits = 0;
  return (X509_get_extension_flags(certificate.get()) & EXFLAG_SS) == 0 &&
         X509_get_signature_info(certificate.get(), &digest, nullptr, &bits, nullptr) == 1 && bits < kSecurityBitsMin &&
         !(digest == NID_sha1 && allows_sha1());
}

// Replaces the context's key of the same type. The error is a one-line message.
Fallible<void> use_key(SSL_CTX* context, const tls::KeyEntry& entry) {
  if (std::ranges::any_of(entry.chain, has_weak_signature))
    return failure(tls::verify_error_text(X509_V_ERR_CA_MD_TOO_WEAK));
  bool usable = SSL_CTX_use_certificate(context, entry.chain[0].get()) == 1 &&
                SSL_CTX_use_PrivateKey(context, entry.key.get()) == 1 && SSL_CTX_clear_chain_certs(context) == 1;
  for (size_t i = 1; usable && i < entry.chain.size(); ++i)
    usable = SSL_CTX_add1_chain_cert(context, entry.chain[i].get()) == 1;
  if (usable) return {};
  const char* const why = ERR_reason_error_string(ERR_peek_last_error());
  return failure(why ? why : "unusable key");
}

}  // namespace

TlsContext::TlsContext(tls::Settings settings, TlsSide side)
    : settings_(std::move(settings)),
      side_(side),
      context_(SSL_CTX_new(side == TlsSide::kServer ? TLS_server_method() : TLS_client_method())) {
  if (context_ == nullptr) return;  // make() reports it
  SSL_CTX_set_mode(context_,
                   SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_RELEASE_BUFFERS);
  // Return to TlsTransport::receive after each message without application data, so that it can limit them.
  SSL_CTX_clear_mode(context_, SSL_MODE_AUTO_RETRY);
  SSL_CTX_set_options(context_, SSL_OP_NO_RENEGOTIATION | SSL_OP_CIPHER_SERVER_PREFERENCE);
  // Match Java's minimum key and signature strength. Debian's default is stricter.
  SSL_CTX_set_security_level(context_, 1);
  if (allows_sha1()) allow_own_sha1_certificates(context_);
  SSL_CTX_set_dh_auto(context_, 1);  // for TLS_DHE_* suites, if they are listed
  // Disable session resumption, so that every connection presents its certificate.
  SSL_CTX_set_session_cache_mode(context_, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context_, 0);
  SSL_CTX_set_options(context_, SSL_OP_NO_TICKET);
}

Fallible<std::shared_ptr<const TlsContext>> TlsContext::make(const tls::Settings& settings, TlsSide side) {
  std::string unsupported = jvm_defaults().with([](const tls::JvmDefaults& jvm) { return jvm.unsupported; });
  if (!unsupported.empty()) return failure(std::move(unsupported));
  std::shared_ptr<TlsContext> created(new TlsContext(settings, side));
  if (created->context_ == nullptr) {
    const char* const why = ERR_reason_error_string(ERR_peek_error());
    ERR_clear_error();
    return failure(fmt::format(
        "OpenSSL cannot be initialized: {}. Check openssl.cnf, and that getrandom() or /dev/urandom is available",
        why != nullptr ? why : "unknown error"));
  }
  for (const auto step :
       {&TlsContext::set_protocols, &TlsContext::set_ciphers, &TlsContext::set_key, &TlsContext::set_trust}) {
    if (auto done = (created.get()->*step)(); !done) {
      ERR_clear_error();
      return std::unexpected(std::move(done.error()));
    }
  }
  for (tls::StoreSettings* store : {&created->settings_.key_store, &created->settings_.trust_store}) {
    for (std::string* secret : {&store->password, &store->key_password, &store->pem}) secret->clear();
  }
  return created;
}

Fallible<void> TlsContext::set_protocols() {
  const auto unknown = [this](const char* key, const std::string& value) {
    return failure(fmt::format("{}{}={}: must be TLSv1.2 or TLSv1.3", settings_.prefix, key, value));
  };

  // As with Java's SSLContext, the protocol name only selects the default for the enabled protocols.
  const int protocol = version_of(settings_.protocol);
  const bool all = equals_ignore_case(settings_.protocol, "TLS") || equals_ignore_case(settings_.protocol, "SSL");
  const bool listed = !settings_.enabled_protocols.empty();
  if (protocol == 0 && !all && !(listed && is_disabled_protocol(settings_.protocol))) {
    return unknown(settings_.names.protocol, settings_.protocol);
  }

  // A Java client configured for TLSv1.3 also supports TLSv1.2.
  int min_version = all || side_ == TlsSide::kClient ? TLS1_2_VERSION : protocol,
      max_version = all ? TLS1_3_VERSION : protocol;
  if (listed) {
    min_version = TLS1_3_VERSION;
    max_version = 0;
  }
  for (const std::string& name : settings_.enabled_protocols) {
    if (is_disabled_protocol(name)) continue;
    const int version = version_of(name);
    if (version == 0) return unknown(settings_.names.enabled_protocols, name);
    min_version = std::min(min_version, version);
    max_version = std::max(max_version, version);
  }
  if (max_version == 0) return unknown(settings_.names.enabled_protocols, settings_.enabled_protocols[0]);

  SSL_CTX_set_min_proto_version(context_, min_version);
  SSL_CTX_set_max_proto_version(context_, max_version);
  return {};
}

Fallible<void> TlsContext::set_ciphers() {
  std::string tls12_suites, tls13_suites;
  for (const std::string& name : settings_.cipher_suites) {
    if (is_disabled_suite(name)) continue;
    // Java's older names begin with SSL_.
    const std::string standard = name.starts_with("SSL_") ? "TLS_" + name.substr(4) : name;
    const std::string openssl_name = OPENSSL_cipher_name(standard.c_str());
    if (openssl_name == "(NONE)") {
      return failure(
          fmt::format("{}{}: unknown cipher suite {}", settings_.prefix, settings_.names.cipher_suites, name),
          "use a name such as TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384");
    }
    std::string& list = openssl_name.starts_with("TLS_") ? tls13_suites : tls12_suites;
    append_separated(list, ":", openssl_name);
  }

  if (settings_.cipher_suites.empty()) {
    tls12_suites = kDefaultCiphers;
    tls13_suites = kDefaultSuites;
  }
  if (tls12_suites.empty() && tls13_suites.empty()) {
    return failure(settings_.prefix + settings_.names.cipher_suites +
                   ": all listed cipher suites are obsolete and disabled, as in Java");
  }

  // As in Java, a protocol version is disabled if none of its cipher suites is listed.
  if (tls12_suites.empty()) SSL_CTX_set_min_proto_version(context_, TLS1_3_VERSION);
  if (tls13_suites.empty()) SSL_CTX_set_max_proto_version(context_, TLS1_2_VERSION);
  if (SSL_CTX_get_min_proto_version(context_) > SSL_CTX_get_max_proto_version(context_)) {
    return failure(fmt::format("{0}{1}: all listed cipher suites require {2}, which is disabled; add it to {0}{3}",
                               settings_.prefix, settings_.names.cipher_suites,
                               tls12_suites.empty() ? "TLSv1.3" : "TLSv1.2", settings_.names.enabled_protocols));
  }

  SSL_CTX_set_ciphersuites(context_, tls13_suites.c_str());
  if (!tls12_suites.empty() && SSL_CTX_set_cipher_list(context_, tls12_suites.c_str()) != 1) {
    return failure(settings_.prefix + settings_.names.cipher_suites +
                   ": OpenSSL supports none of the listed cipher suites");
  }
  return {};
}

Fallible<void> TlsContext::set_key() {
  const std::string name = settings_.prefix + settings_.names.key_store;
  if (!settings_.key_store.given()) {
    if (side_ == TlsSide::kClient) return {};
    return failure(name + ".location is not set: a TLS port needs a key and its certificate");
  }

  const auto parse = [this](Bytes content, std::string_view type, const std::string& password) {
    return tls::read_key_store(content, type, password, settings_.key_store.key_password);
  };
  KZ_TRY(KeyEntries keys, load(name, settings_.key_store, parse));

  const auto failed = [&](std::string_view why) {
    if (!settings_.key_store.pem.empty()) return failure(fmt::format("the PEM text of {}: {}", name, why));
    return failure(fmt::format("{}.location={}: {}", name, settings_.key_store.location, why));
  };
  const auto is_dsa = [](const tls::KeyEntry& entry) { return EVP_PKEY_is_a(entry.key.get(), "DSA") == 1; };
  if (std::ranges::all_of(keys, is_dsa)) {
    const auto problem = failed(
        keys.empty() ? "it contains no private key with a certificate"
                     : "kz cannot use a DSA key; create an RSA or EC key, as with keytool -genkeypair -keyalg RSA");
    if (side_ == TlsSide::kServer) return problem;
    key_store_logger().warn("{}; connecting without a client certificate", problem.error());
    return {};
  }

  // Iterate in reverse so that the first key of each type wins. A server picks the type from the client's algorithms.
  for (auto entry = keys.rbegin(); entry != keys.rend(); ++entry) {
    if (const auto used = use_key(context_, *entry); !used) return failed(used.error().text());
  }
  if (side_ == TlsSide::kClient) {
    auto* const held = new ClientKeys{std::move(keys)};
    SSL_CTX_set_ex_data(context_, client_keys_slot(), held);
    SSL_CTX_set_cert_cb(context_, &choose_client_key, held);
  }
  return {};
}

void TlsContext::set_jvm_defaults(tls::JvmDefaults defaults) {
  jvm_defaults().with([&](tls::JvmDefaults& jvm) { jvm = std::move(defaults); });
}

int TlsContext::verify(int accepted, X509_STORE_CTX* chain) {
  const auto* const ssl = static_cast<SSL*>(X509_STORE_CTX_get_ex_data(chain, SSL_get_ex_data_X509_STORE_CTX_idx()));
  if (accepted != 1 && allows_sha1() && is_sha1_error(chain)) {
    X509_STORE_CTX_set_error(chain, X509_V_OK);
    accepted = 1;
  }
  if (accepted != 1) tls::mark_expired_trust_anchor(chain);
  return tls::apply_java_rules(accepted == 1, chain, peer_usage(ssl));
}

Fallible<void> TlsContext::set_trust() {
  const bool own = settings_.trust_store.given();
  const std::string name = own ? settings_.prefix + settings_.names.trust_store : "-Djavax.net.ssl.trustStore";
  const tls::StoreSettings store =
      own ? settings_.trust_store : jvm_defaults().with([](const tls::JvmDefaults& jvm) { return jvm.trust_store; });

  if (!store.given()) {
    assert_may_block("the system's CAs");
    SSL_CTX_set_default_verify_paths(context_);  // the system's CAs, in place of Java's cacerts
  } else {
    KZ_TRY(const auto certificates, load(name, store, tls::read_trust_store));
    if (side_ == TlsSide::kServer) warn_of_expired_trust(store.pem.empty() ? store.location : name, certificates);
    X509_STORE* const trusted = SSL_CTX_get_cert_store(context_);
    const bool announce = side_ == TlsSide::kServer && names_fit_in_request(certificates);
    for (const tls::Certificate& certificate : certificates) {
      X509_STORE_add_cert(trusted, certificate.get());
      if (announce) SSL_CTX_add_client_CA(context_, certificate.get());
    }
    // As in Java, any certificate in the trust store is a trust anchor, even if it is not self-signed.
    X509_STORE_set_flags(trusted, X509_V_FLAG_PARTIAL_CHAIN);
  }
  tls::use_java_path_building(SSL_CTX_get_cert_store(context_));

  int mode = SSL_VERIFY_PEER;
  if (side_ == TlsSide::kServer) {
    if (settings_.client_auth == tls::ClientAuth::kNone) mode = SSL_VERIFY_NONE;
    if (settings_.client_auth == tls::ClientAuth::kNeed) mode |= SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
  }
  SSL_CTX_set_verify(context_, mode, &verify);
  return {};
}

}  // namespace kz::net
