// Reads Java key stores in JKS format. Source: sun.security.provider.JavaKeyStore and KeyProtector (OpenJDK).
//
//   store   := 0xFEEDFEED version:u32 count:u32 entry* digest[20]        version 1 or 2
//   entry   := tag:u32 alias:utf date_ms:i64 (key | cert)                tag 1: key, 2: cert
//   key     := size:u32 protected[size] count:u32 cert*                  the chain, the key's own certificate first
//   cert    := (type:utf if version 2) size:u32 der[size]                type "X.509"
//   utf     := size:u16 bytes[size]
//   digest  := SHA-1(password as UTF-16BE, "Mighty Aphrodite", all before)
//
// `protected` is an EncryptedPrivateKeyInfo with Sun's algorithm 1.3.6.1.4.1.42.2.17.1.1: salt[20] body check[20]. The
// body is XORed with a key stream whose blocks are SHA-1(password, previous block), starting from the salt. check =
// SHA-1(password, PKCS #8 key).
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "core/bytes/slab.h"

namespace kz::tls {

struct JksEntry {
  std::string alias;
  std::string key;                        // encrypted; empty for a trusted certificate
  std::vector<std::string> certificates;  // DER
};

bool is_jks(Bytes file);
// Errors: kMalformed, kTruncated, kChecksum (wrong password or modified file). As in Java, the digest is not checked
// without a password.
Result<std::vector<JksEntry>> read_jks(Bytes file, std::optional<std::string_view> password);
// Decrypts a key to PKCS #8. Fails with kChecksum if the password is wrong.
Result<std::string> open_jks_key(std::string_view protected_key, std::string_view password);

}  // namespace kz::tls
