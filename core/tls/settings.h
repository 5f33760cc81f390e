// What a TLS port or client is made from, as ZooKeeper's ssl.* and ssl.quorum.* keys say it, and Kafka's ssl.* keys.
// Source: X509Util.java, SSLContextAndOptions.java @ 3.8.0; SslConfigs.java, DefaultSslEngineFactory.java @ 3.4.0.
#pragma once
#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"

namespace kz::tls {

// A file with keys and certificates.
struct StoreSettings {
  std::string location;  // empty: none
  std::string password;
  std::string password_path;  // a file with the password, which goes before `password`
  std::string type;           // JKS, PKCS12 or PEM; empty: by the file's extension
  std::string key_password;   // of the key in it, if it has one of its own
  std::string pem;            // the content itself, instead of a file
  bool given() const { return !location.empty() || !pem.empty(); }
};

// How the keys are called behind their prefix, for messages.
struct KeyNames {
  const char* key_store = "keyStore";
  const char* trust_store = "trustStore";
  const char* protocol = "protocol";
  const char* enabled_protocols = "enabledProtocols";
  const char* cipher_suites = "ciphersuites";
};

enum class ClientAuth : uint8_t { kNone, kWant, kNeed };

struct Settings {
  std::string prefix = "ssl.";  // of the keys, for messages
  KeyNames names;
  StoreSettings key_store, trust_store;
  std::string protocol = "TLSv1.2";
  std::vector<std::string> enabled_protocols;  // empty: the protocol alone
  std::vector<std::string> cipher_suites;      // IANA's names, as Java's; empty: forward secrecy with AES
  ClientAuth client_auth = ClientAuth::kNeed;
  bool verify_server_name = true;   // a client looks whether the certificate names the server
  bool verify_client_name = false;  // the quorum ports do so with who connects
  // The name must be the one that was dialled (RFC 6125). ZooKeeper also takes the peer's address and its name in DNS.
  bool dialled_name_only = false;
  Duration detection_timeout = ms(5000);  // with port unification: how long a silent peer may turn out to speak TLS
};

// What Java's system properties say about all TLS connections of a process. Source: the JSSE Reference Guide (Java 17).
struct JvmDefaults {
  StoreSettings trust_store;  // javax.net.ssl.trustStore: replaces the system's authorities where no trust store is set
  std::string unsupported;    // one line about a restriction that kz cannot apply; TLS must not be used then
};
JvmDefaults read_jvm_defaults(const std::map<std::string, std::string>& system_properties);

// The value of a key, without the prefix's "zookeeper.": "ssl.quorum.keyStore.location".
using Lookup = std::function<std::optional<std::string>(const std::string& key)>;

// The settings under a prefix ("ssl.", "ssl.quorum."); else one line that names the key, its value and what is allowed.
std::expected<Settings, std::string> read_settings(const std::string& prefix, const Lookup& lookup);
// Whether read_settings or its callers use this key; `name` is without the prefix.
bool is_zookeeper_tls_key(std::string_view name);
// The same as read_settings from Kafka's keys, for a listener or a client. prefix: "" or "listener.name.x.", for
// messages; lookup is asked for keys without it.
std::expected<Settings, std::string> read_kafka_settings(const std::string& prefix, const Lookup& lookup);

}  // namespace kz::tls
