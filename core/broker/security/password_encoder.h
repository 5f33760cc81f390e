// PasswordEncoder: encrypts the passwords of dynamic broker configuration for storage in ZooKeeper. The encoded form is
// a list of pairs in any order:
//   keyFactoryAlgorithm:PBKDF2WithHmacSHA512,cipherAlgorithm:AES/CBC/PKCS5Padding,keyLength:128,salt:<base64>,
//   iterations:4096,encryptedPassword:<base64>,passwordLength:6,initializationVector:<base64>
//   [,authenticationTagLength:128]            with AES/GCM/NoPadding, whose tag follows the ciphertext
// passwordLength is in UTF-16 code units. Source: PasswordEncoder.scala @ 3.4.0; KIP-226. Immutable.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/failure.h"
#include "core/base/random_bytes.h"

namespace kz::broker {

// The parameters for encrypting new passwords (password.encoder.*).
struct PasswordEncoding {
  std::string key_factory = "PBKDF2WithHmacSHA512";
  std::string cipher = "AES/CBC/PKCS5Padding";
  int32_t key_bits = 128;
  int32_t iterations = 4096;
};

class PasswordEncoder {
 public:
  // Fails for unsupported parameters. The error never contains the secret.
  static Fallible<PasswordEncoder> make(std::string secret, PasswordEncoding encoding);

  std::string encode(std::string_view password, const RandomBytes& random) const;
  // Decrypts with the parameters stored in `encoded`. Returns nullopt if the secret is wrong or the input is malformed.
  std::optional<std::string> decode(std::string_view encoded) const;

 private:
  PasswordEncoder(std::string secret, PasswordEncoding encoding)
      : secret_(std::move(secret)), encoding_(std::move(encoding)) {}
  std::string secret_;
  PasswordEncoding encoding_;
};

}  // namespace kz::broker
