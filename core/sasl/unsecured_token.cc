#include "core/sasl/unsecured_token.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <cmath>

#include "core/bytes/base64.h"
#include "core/sasl/token_parts.h"
#include "core/text/json_fields.h"
#include "core/text/number.h"
#include "core/text/text.h"

namespace kz::sasl {
namespace {

std::string option_or(const LoginOptions& options, const std::string& name, std::string_view fallback) {
  const auto it = options.find(name);
  const std::string_view value = it == options.end() ? "" : trim(it->second);
  return std::string(value.empty() ? fallback : value);
}

template <class Number>
Fallible<Number> number_option(const LoginOptions& options, const std::string& name, std::string_view fallback) {
  const std::string text = option_or(options, name, fallback);
  if constexpr (std::floating_point<Number>) {
    if (const auto number = parse_double(text); number && std::isfinite(*number)) return *number;
  } else {
    if (const auto number = parse_integer<Number>(text)) return *number;
  }
  return failure(fmt::format("{}=\"{}\" in the OAUTHBEARER login module is not a valid number", name, text));
}

std::vector<std::string> split_at(std::string_view text, char separator) {
  std::vector<std::string> out;
  while (!text.empty()) {
    const size_t end = std::min(text.find(separator), text.size());
    if (end > 0) out.emplace_back(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return out;
}

}  // namespace

bool has_unsecured_options(const LoginOptions& options) {
  return std::ranges::any_of(options, [](const auto& option) {
    return option.first.starts_with("unsecuredLogin") || option.first.starts_with("unsecuredValidator");
  });
}

Fallible<UnsecuredTokenRules> unsecured_token_rules(const LoginOptions& options) {
  KZ_TRY(const uint32_t skew_ms, number_option<uint32_t>(options, "unsecuredValidatorAllowableClockSkewMs", "0"));
  return UnsecuredTokenRules{option_or(options, "unsecuredValidatorPrincipalClaimName", "sub"),
                             option_or(options, "unsecuredValidatorScopeClaimName", "scope"),
                             split_at(option_or(options, "unsecuredValidatorRequiredScope", ""), ' '), skew_ms};
}

Fallible<TokenClaims> check_unsecured_token(std::string_view token, const UnsecuredTokenRules& rules, int64_t now_ms) {
  KZ_TRY(const TokenParts parts, split_token(token));
  if (json_text(parts.header, "alg") != "none" || !parts.signature.empty()) {
    return failure("the token is signed, but this listener accepts only unsecured tokens");
  }
  const std::string subject = json_text(parts.claims, rules.subject_claim).value_or("");
  if (trim(subject).empty()) return failure("the token's claim " + rules.subject_claim + " is missing or empty");
  KZ_TRY(const auto expires, time_claim(parts.claims, "exp"));
  KZ_TRY(const auto issued, time_claim(parts.claims, "iat"));
  if (!expires || *expires + rules.clock_skew_ms <= now_ms) {
    return failure("the token of " + subject + " has expired or has no claim exp");
  }
  if (issued && (*issued > now_ms + rules.clock_skew_ms || *issued >= *expires)) {
    return failure("the token of " + subject + " was issued in the future");
  }
  KZ_TRY(const auto scopes, list_claim(parts.claims, rules.scope_claim));
  for (const std::string& required : rules.required_scopes) {
    if (std::ranges::any_of(scopes, [&](const std::string& scope) { return trim(scope) == required; })) continue;
    return failure("the token of " + subject + " lacks the scope " + required);
  }
  return TokenClaims{subject, *expires <= now_ms ? *expires + rules.clock_skew_ms : *expires};
}

Fallible<std::string> make_unsecured_token(const LoginOptions& options, int64_t now_ms) {
  KZ_TRY(const int32_t lifetime_s, number_option<int32_t>(options, "unsecuredLoginLifetimeSeconds", "3600"));
  boost::json::object claims{{"iat", now_ms / 1000}, {"exp", (now_ms + 999) / 1000 + lifetime_s}};
  for (const auto& [name, value] : options) {
    const std::string kind = name.substr(0, name.find('_') + 1), claim = name.substr(kind.size());
    if (!kind.starts_with("unsecuredLogin") || !kind.ends_with("Claim_")) continue;
    if (claim == "iat" || claim == "exp") return failure(name + ": this claim cannot be set");
    if (kind == "unsecuredLoginStringClaim_") {
      claims[claim] = value;
    } else if (kind == "unsecuredLoginNumberClaim_") {
      KZ_TRY(claims[claim], number_option<double>(options, name, ""));
    } else if (kind == "unsecuredLoginListClaim_") {  // the first character is the separator
      boost::json::array& list = claims[claim].emplace_array();
      for (const std::string& item : split_at(value, value[0])) list.emplace_back(item);
    }
  }
  const std::string subject_claim = option_or(options, "unsecuredLoginPrincipalClaimName", "sub");
  if (trim(json_text(claims, subject_claim).value_or("")).empty()) {
    return failure("the OAUTHBEARER login module specifies no user: set unsecuredLoginStringClaim_" + subject_claim);
  }
  return to_base64url(R"({"alg":"none"})") + "." + to_base64url(boost::json::serialize(claims)) + ".";
}

}  // namespace kz::sasl
