// Base64 (RFC 4648). The padded form (section 4) is used by SCRAM, ZooKeeper payloads and the tools. The unpadded
// URL-safe form (section 5) is used by JSON Web Tokens (RFC 7515, section 2) and Kafka's ids. Pure functions.
#pragma once
#include <optional>
#include <string>
#include <string_view>

namespace kz {

std::string to_base64(std::string_view bytes);
std::string to_base64url(std::string_view bytes);
// Returns nullopt for invalid characters or missing padding.
std::optional<std::string> from_base64(std::string_view text);
// Like java.util.Base64, also accepts text without padding.
std::optional<std::string> from_base64_optional_padding(std::string text);
std::optional<std::string> from_base64url(std::string_view text);

}  // namespace kz
