// Describes the certificates of a secure cluster, as plain data.
#pragma once
#include <boost/describe/class.hpp>
#include <cstdint>
#include <string>
#include <vector>

namespace kz::pki {

inline constexpr int64_t kCertificateDayMs = 86'400'000;
// The organizational unit (OU) in the subject of every host certificate.
inline constexpr const char* kHostCertificateUnit = "kz hosts";

// A certificate authority of the cluster. All times in this file are in milliseconds since the Unix epoch.
struct Authority {
  std::string name{};      // the common name, which has a random part and so identifies the CA
  int64_t generation = 0;  // 1 for the first CA; each rotation adds 1
  int64_t not_after_ms = 0;
  std::string pem{};     // the certificate
  std::string sha256{};  // of its DER form, as 64 hex digits
  bool operator==(const Authority&) const = default;
};
BOOST_DESCRIBE_STRUCT(Authority, (), (name, generation, not_after_ms, pem, sha256))

struct HostCertificate {
  std::string serial{};  // hexadecimal
  std::string issuer{};  // Authority::name
  int64_t not_before_ms = 0;
  int64_t not_after_ms = 0;
  std::vector<std::string> names{};  // the DNS names and IP addresses
};
BOOST_DESCRIBE_STRUCT(HostCertificate, (), (serial, issuer, not_before_ms, not_after_ms, names))

}  // namespace kz::pki
