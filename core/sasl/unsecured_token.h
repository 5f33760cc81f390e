// Unsecured JSON web tokens ("alg":"none"), Kafka's OAUTHBEARER for development: any client can claim any name. Both
// sides are configured by options of the login module. Source: KIP-255; OAuthBearerUnsecuredLoginCallbackHandler and
// OAuthBearerUnsecuredValidatorCallbackHandler @ 3.4.0. Pure functions.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/failure.h"
#include "core/sasl/jwt.h"

namespace kz::sasl {

using LoginOptions = std::map<std::string, std::string>;

// Whether an option's name starts with unsecuredLogin or unsecuredValidator.
bool has_unsecured_options(const LoginOptions& options);

// From the unsecuredValidator* options.
struct UnsecuredTokenRules {
  std::string subject_claim, scope_claim;
  std::vector<std::string> required_scopes;
  int64_t clock_skew_ms = 0;
};
// The error is one line that names the option.
Fallible<UnsecuredTokenRules> unsecured_token_rules(const LoginOptions& options);

// The error is one line for the log, without the token.
Fallible<TokenClaims> check_unsecured_token(std::string_view token, const UnsecuredTokenRules& rules, int64_t now_ms);

// A token issued at now_ms, from the unsecuredLogin* options. The error is one line that names the option.
Fallible<std::string> make_unsecured_token(const LoginOptions& options, int64_t now_ms);

}  // namespace kz::sasl
