// Salted password hashes (PBKDF2-HMAC-SHA-256, RFC 8018) and their text in kz.toml:
//
//   hash := "pbkdf2-sha256:" iterations ":" base64(salt) ":" base64(key)
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kz::cmd::ui {

// From OWASP's Password Storage Cheat Sheet (2023). One hash takes about 0.2 seconds.
inline constexpr int32_t kPasswordIterations = 600'000;
inline constexpr int32_t kPasswordIterationsMin = 4096, kPasswordIterationsMax = 10'000'000;

// Immutable. create() and matches() are slow, so do not call them on a reactor.
class PasswordHash {
 public:
  static PasswordHash create(std::string_view password, int32_t iterations = kPasswordIterations);
  static std::optional<PasswordHash> parse(std::string_view encoded);

  bool matches(std::string_view password) const;
  std::string text() const;

 private:
  PasswordHash() = default;

  int32_t iterations_ = 0;
  std::string salt_, key_;
};

}  // namespace kz::cmd::ui
