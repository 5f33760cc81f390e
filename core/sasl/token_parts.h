// A JSON web token taken apart (RFC 7515, RFC 7519): what signed and unsecured tokens share. Pure functions.
#pragma once
#include <boost/json/object.hpp>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kz::sasl {

struct TokenParts {
  boost::json::object header, claims;
  std::string_view text;  // what is signed; a view of the token
  std::string signature;
};
// An error also if a header or claim name occurs twice: parsers disagree on which one applies.
std::expected<TokenParts, std::string> split_token(std::string_view token);

// A NumericDate claim in milliseconds since the epoch. Null: absent. The error: it is not a plausible time.
std::expected<std::optional<int64_t>, std::string> time_claim(const boost::json::object& claims, const char* name);

// A claim that is a string or a list of strings. Empty: absent. The error: it is something else.
std::expected<std::vector<std::string>, std::string> list_claim(const boost::json::object& claims,
                                                                std::string_view name);

}  // namespace kz::sasl
