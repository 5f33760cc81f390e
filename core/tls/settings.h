// TLS settings for a listener or client, read from ZooKeeper's ssl.* and ssl.quorum.* keys or Kafka's ssl.* keys.
// Source: X509Util.java, SSLContextAndOptions.java @ 3.8.0; SslConfigs.java, DefaultSslEngineFactory.java @ 3.4.0.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/failure.h"
#include "core/base/time.h"

namespace kz::tls {

// A key store or trust store.
struct StoreSettings {
  std::string location;  // empty if not set
  std::string password;
  std::string password_path;  // a file that holds the password; overrides `password`
  std::string type;           // JKS, PKCS12 or PEM; if empty, inferred from the file extension
  std::string key_password;   // password of the private key, if it differs from the store password
  std::string pem;            // inline PEM content, used instead of a file
  bool given() const { return !location.empty() || !pem.empty(); }
};

// The configuration key names without their prefix, for error messages.
struct KeyNames {
  const char* key_store = "keyStore";
  const char* trust_store = "trustStore";
  const char* protocol = "protocol";
  const char* enabled_protocols = "enabledProtocols";
  const char* cipher_suites = "ciphersuites";
};

enum class ClientAuth : uint8_t { kNone, kWant, kNeed };

struct Settings {
  std::string prefix = "ssl.";  // key prefix, for error messages
  KeyNames names;
  StoreSettings key_store, trust_store;
  std::string protocol = "TLSv1.2";
  std::vector<std::string> enabled_protocols;  // if empty, only `protocol` is enabled
  std::vector<std::string> cipher_suites;      // IANA names, as in Java; if empty, AES suites with forward secrecy
  ClientAuth client_auth = ClientAuth::kNeed;
  bool verify_server_name = true;   // clients verify the server's host name
  bool verify_client_name = false;  // servers verify the client's host name (quorum ports)
  bool reverse_dns_lookup = true;   // a certificate may name the reverse DNS name of the peer's address
  // If set, the certificate must match the name that the client connected to (RFC 6125). ZooKeeper also accepts the
  // peer's IP address and its reverse DNS name.
  bool strict_host_name_check = false;
  Duration detection_timeout = ms(5000);  // with port unification: how long to wait for a TLS handshake
};

// Process-wide TLS settings from Java system properties. Source: the JSSE Reference Guide (Java 17).
struct JvmDefaults {
  StoreSettings trust_store;  // javax.net.ssl.trustStore: the default trust store, instead of the system CAs
  std::string unsupported;    // describes a restriction that kz cannot enforce; if set, TLS must not be used
};
JvmDefaults read_jvm_defaults(const std::map<std::string, std::string>& system_properties);

// Returns the value of a key such as "ssl.quorum.keyStore.location" (without the "zookeeper." prefix).
using Lookup = std::function<std::optional<std::string>(const std::string& key)>;

// Reads ZooKeeper's settings under `prefix` ("ssl." or "ssl.quorum."). The error names the key, its value and the
// allowed values.
Fallible<Settings> read_settings(const std::string& prefix, const Lookup& lookup);
// Like read_settings, but for Kafka's keys. `prefix` ("" or "listener.name.x.") is used only in error messages, and
// `lookup` is called without it.
Fallible<Settings> read_kafka_settings(const std::string& prefix, const Lookup& lookup);

}  // namespace kz::tls
