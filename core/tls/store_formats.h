// The format-specific readers used by key_store.h. Errors are one-line messages. Pure functions.
#pragma once
#include <optional>

#include "core/base/failure.h"
#include "core/tls/key_store.h"

namespace kz::tls {

struct StoreContent {
  std::vector<KeyEntry> keys;        // in the file's order
  std::vector<Certificate> trusted;  // as read_trust_store defines it
};

// key_password: null if the store is read as a trust store; its keys are then neither decrypted nor returned.
// RFC 7292, with the bag attributes of sun.security.pkcs12.PKCS12KeyStore (OpenJDK 17).
Fallible<StoreContent> read_pkcs12(Bytes file, const std::string& password,
                                   const std::optional<std::string>& key_password);
// RFC 7468. As in Kafka's PemParser, any white space is accepted in place of a line break.
Fallible<StoreContent> read_pem(std::string_view text, const std::optional<std::string>& key_password);

// Returns null if the input is not a DER certificate.
Certificate parse_certificate(std::string_view der);
// Another reference to the same certificate.
Certificate share(X509* certificate);
// OpenSSL's reason for the last failure on this thread. Clears its error queue.
std::string take_openssl_error();

}  // namespace kz::tls
