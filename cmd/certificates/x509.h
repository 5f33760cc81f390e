// Creates and reads the keys and certificates of a secure cluster with OpenSSL. All keys are ECDSA P-256. All texts are
// PEM, and all times are in milliseconds since the Unix epoch. These functions use no file and no clock.
// Source: RFC 5280, RFC 2986.
#pragma once
#include <openssl/x509.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cmd/certificates/descriptions.h"
#include "core/base/failure.h"

namespace kz::pki {

// Returns the private key and the self-signed certificate of a new CA, which is valid for ten years.
Fallible<std::string> generate_authority(const std::string& cluster, int64_t generation, int64_t now_ms);

struct KeyAndRequest {
  std::string key{};
  std::string request{};
};
Fallible<KeyAndRequest> generate_key_and_request();

struct CertificateOrder {
  std::string request{};  // in PKCS #10; only its public key is used
  std::string cluster{};
  std::string host{};
  std::vector<std::string> names{};  // the DNS names and IP addresses
  int64_t days = 365;                // the certificate expires with the CA if that is earlier
};
// Returns a host certificate for servers and clients. `authority` is a result of generate_authority(). The validity
// starts one day before now_ms, for peers whose clock is behind.
Fallible<std::string> sign_host_certificate(const std::string& authority, const CertificateOrder& order,
                                            int64_t now_ms);

// Returns the certificates of a trust store, oldest generation first. Empty if the text is invalid.
std::vector<Authority> read_authorities(const std::string& trust_store);
// These return nullopt unless the text has a private key and the certificate of that key.
std::optional<Authority> read_signer(const std::string& key_store);
std::optional<HostCertificate> read_host_certificate(const std::string& key_store);

std::string serial_text(const X509* certificate);
// Empty if the name has no common name.
std::string common_name(const X509_NAME* name);

}  // namespace kz::pki
