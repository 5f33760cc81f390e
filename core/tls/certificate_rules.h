// Where Java judges a peer's certificate differently from OpenSSL. Source: sun.security.validator.EndEntityChecker and
// sun.security.util.HostnameChecker (OpenJDK 17); ZKHostnameVerifier.java @ 3.8.0. Thread-safe.
#pragma once
#include <openssl/x509_vfy.h>

#include <cstdint>
#include <string>

namespace kz::tls {

// For OpenSSL's verify callback: corrects its verdict on the current certificate. A peer's key usage must allow
// signatures (key encipherment if the server's key is used for RSA key exchange), and anyExtendedKeyUsage allows TLS.
bool apply_java_usage_rules(bool accepted, X509_STORE_CTX* chain, bool rsa_key_exchange);

// The text of an X509_V_ERR_* code, with the remedy where Java would have accepted the certificate.
const char* verify_error_text(long code);

// When the subject's common name counts as a host name.
enum class CommonNameRule : uint8_t {
  kWithoutDnsNames,  // the JDK, and so Kafka: if the certificate has no DNS name, and never for an IP address
  kWithoutAltNames,  // ZooKeeper: if it has neither a DNS name nor an IP address
};
// host: a name or an IP address. Only the most specific common name counts, and a wildcard only in the first label.
bool certificate_names_host(X509* certificate, const std::string& host, CommonNameRule rule);

}  // namespace kz::tls
