// Certificate checks in which Java differs from OpenSSL. tests/interop/test_certificate_chains.py compares the two.
// Source: PKIXValidator, PKIXCertPathValidator, EndEntityChecker and HostnameChecker (OpenJDK 17);
// ZKHostnameVerifier.java @ 3.8.0. Thread-safe.
#pragma once
#include <openssl/x509_vfy.h>

#include <cstdint>
#include <string>

namespace kz::tls {

// Makes `store` choose among trusted certificates of one name, and enforce policy constraints, as Java does.
void use_java_path_building(X509_STORE* store);

// What the peer uses its certificate for.
enum class PeerUsage : uint8_t { kClient, kServer, kServerWithRsaKeyExchange };

// Call from OpenSSL's verify callback, and return the result. It overrides OpenSSL's decision in both directions:
// - A peer whose own certificate is in the trust store needs only valid dates and a strong key.
// - A trust anchor that signs another certificate must be a CA. Its path length and unknown extensions are ignored.
// - Only the peer's certificate must allow `usage`. The extended key usages of its issuers are ignored.
bool apply_java_rules(bool accepted, X509_STORE_CTX* chain, PeerUsage usage);

// Call from OpenSSL's verify callback after a failure. Java ignores the dates of a certificate that is itself in the
// trust store. If such a certificate has expired, this changes the error to one whose text says so.
void mark_expired_trust_anchor(X509_STORE_CTX* chain);

// The text of an X509_V_ERR_* code, with the remedy where Java would have accepted the certificate.
const char* verify_error_text(long code);

// When the subject's common name may be used as a host name.
enum class CommonNameRule : uint8_t {
  kWithoutDnsNames,  // the JDK, and so Kafka: if the certificate has no DNS name, and never for an IP address
  kWithoutAltNames,  // ZooKeeper: if it has neither a DNS name nor an IP address
};
// Verifies a host name or IP address. Only the most specific common name is used, and a wildcard is allowed only in the
// first label.
bool certificate_names_host(X509* certificate, const std::string& host, CommonNameRule rule);

}  // namespace kz::tls
