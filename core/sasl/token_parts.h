// Parses a JSON Web Token (RFC 7515, RFC 7519). Shared by signed and unsecured tokens. Pure functions.
#pragma once
#include <boost/json/object.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/failure.h"

namespace kz::sasl {

struct TokenParts {
  boost::json::object header, claims;
  std::string_view text;  // the signing input; a view into the token
  std::string signature;
};
// Also fails if a header or claim name is duplicated, because parsers disagree on which value applies.
Fallible<TokenParts> split_token(std::string_view token);

// Returns a NumericDate claim in milliseconds since the epoch, or nullopt if it is absent. Fails if it is not a
// plausible time.
Fallible<std::optional<int64_t>> time_claim(const boost::json::object& claims, const char* name);

// Returns a claim that is a string or a list of strings, or an empty list if it is absent. Fails for other types.
Fallible<std::vector<std::string>> list_claim(const boost::json::object& claims, std::string_view name);

}  // namespace kz::sasl
