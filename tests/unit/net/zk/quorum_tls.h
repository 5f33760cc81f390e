// TLS configurations for the tests of the election and quorum ports.
#pragma once
#include <memory>

#include "net/zk/quorum_tls.h"
#include "tests/unit/net/certificates.h"

namespace kz::net::test {

inline constexpr const char* kHere = "DNS:localhost,IP:127.0.0.1";

inline QuorumTlsOptions quorum_tls_options(const tls::StoreSettings& key, const tls::StoreSettings& trust) {
  QuorumTlsOptions options;
  options.settings.key_store = key;
  options.settings.trust_store = trust;
  options.settings.verify_client_name = true;
  options.encrypted = true;
  return options;
}

inline std::shared_ptr<const QuorumTls> quorum_tls(const tls::StoreSettings& key, const tls::StoreSettings& trust,
                                                   bool encrypted = true, bool allow_plaintext = false) {
  static Reactor unused("unused");
  QuorumTlsOptions options = quorum_tls_options(key, trust);
  options.encrypted = encrypted;
  options.allow_plaintext = allow_plaintext;
  auto made = QuorumTls::make(unused, std::move(options));
  KZ_ASSERT(made);
  return std::move(*made);
}

}  // namespace kz::net::test
