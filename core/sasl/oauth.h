// SASL OAUTHBEARER (RFC 7628): authentication with a bearer token.
//   client := "n," ["a=" user] "," ^A "auth=Bearer " token ^A {key "=" value ^A} ^A        ^A is the octet 1
//   server := "" | {"status":"invalid_token"}, which the client acknowledges with ^A
// Source: OAuthBearerSaslServer, OAuthBearerSaslClient, OAuthBearerClientInitialResponse @ 3.4.0; KIP-255.
#pragma once
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "core/base/failure.h"
#include "core/sasl/jwt.h"
#include "core/sasl/mechanism.h"

namespace kz::sasl {

class OauthServer final : public Server {
 public:
  using Check = std::function<Fallible<TokenClaims>(std::string_view token)>;
  explicit OauthServer(Check check) : check_(std::move(check)) {}
  Step step(std::string_view response) override;

 private:
  const Check check_;
  std::string problem_;  // validation error; the exchange fails when the client acknowledges it
};

class OauthClient final : public Client {
 public:
  // extensions: sent along with the token (KIP-342).
  explicit OauthClient(std::string token, std::map<std::string, std::string> extensions = {})
      : token_(std::move(token)), extensions_(std::move(extensions)) {}
  Step step(std::string_view challenge) override;

 private:
  const std::string token_;
  const std::map<std::string, std::string> extensions_;
  bool sent_ = false;
};

}  // namespace kz::sasl
