#include "core/sasl/token_parts.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "core/bytes/base64.h"
#include "core/text/json_fields.h"

namespace kz::sasl {
namespace {

// Counts the top-level members of a well-formed JSON object, including duplicates.
size_t count_members(std::string_view json) {
  size_t members = 0;
  int depth = 0;
  bool in_string = false;
  for (size_t i = 0; i < json.size(); ++i) {
    const char c = json[i];
    if (c == '\\') ++i;
    if (c == '"') in_string = !in_string;
    if (in_string) continue;
    depth += c == '{' ? 1 : c == '}' ? -1 : 0;
    if (c == ':' && depth == 1) ++members;
  }
  return members;
}

}  // namespace

Fallible<TokenParts> split_token(std::string_view token) {
  const size_t first = token.find('.'), second = token.rfind('.');
  const auto malformed = [] { return failure("the token is not a well-formed JSON web token"); };
  if (first == std::string_view::npos || second == first) return malformed();
  const auto header = from_base64url(token.substr(0, first));
  const auto claims = from_base64url(token.substr(first + 1, second - first - 1));
  auto signature = from_base64url(token.substr(second + 1));
  if (!header || !claims || !signature) return malformed();
  auto header_object = parse_json_object(*header, "token"), claims_object = parse_json_object(*claims, "token");
  if (!header_object || !claims_object) return malformed();
  if (header_object->size() != count_members(*header) || claims_object->size() != count_members(*claims)) {
    return failure("a header or a claim occurs twice in the token");
  }
  return TokenParts{std::move(*header_object), std::move(*claims_object), token.substr(0, second),
                    std::move(*signature)};
}

Fallible<std::optional<int64_t>> time_claim(const boost::json::object& claims, const char* name) {
  const boost::json::value* value = json_member(claims, name);
  if (value == nullptr || value->is_null()) return std::nullopt;
  const double seconds = value->is_number() ? value->to_number<double>() : -1;
  if (seconds >= 0 && seconds < 1e12) return static_cast<int64_t>(seconds * 1000);
  return failure(fmt::format("the token's claim {} is not a number of seconds since 1970", name));
}

Fallible<std::vector<std::string>> list_claim(const boost::json::object& claims, std::string_view name) {
  const boost::json::value* value = json_member(claims, name);
  std::vector<std::string> out;
  if (value == nullptr || value->is_null()) return out;
  const boost::json::array items = value->is_array() ? value->get_array() : boost::json::array(1, *value);
  for (const boost::json::value& item : items) {
    if (!item.is_string())
      return failure(fmt::format("the token's claim {} is neither a string nor a list of strings", name));
    out.emplace_back(item.get_string());
  }
  return out;
}

}  // namespace kz::sasl
