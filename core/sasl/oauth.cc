#include "core/sasl/oauth.h"

namespace kz::sasl {
namespace {

constexpr char kSeparator = '\x01';
constexpr std::string_view kBearer = "auth=Bearer ";

}  // namespace

Step OauthServer::step(std::string_view response) {
  if (!problem_.empty()) return Step::failed(problem_, "{\"status\":\"invalid_token\"}");
  const size_t header_end = response.find(kSeparator);
  if (!response.starts_with("n,") || header_end == std::string_view::npos || header_end < 3) {
    return Step::failed("malformed OAUTHBEARER message");
  }
  std::string_view authorization_id = response.substr(2, header_end - 3);  // without the trailing comma
  if (authorization_id.starts_with("a=")) authorization_id.remove_prefix(2);
  std::string_view token;
  for (std::string_view rest = response.substr(header_end + 1); !rest.empty();) {
    const size_t end = std::min(rest.find(kSeparator), rest.size());
    if (rest.starts_with(kBearer)) token = rest.substr(kBearer.size(), end - std::min(end, kBearer.size()));
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  if (token.empty()) return Step::failed("no token in the OAUTHBEARER message");
  const auto claims = check_(token);
  if (!claims) {
    problem_ = claims.error().text();
    return Step::next("{\"status\":\"invalid_token\"}");
  }
  if (!authorization_id.empty() && authorization_id != claims->subject) {
    const std::string text = "Authentication failed: Client requested an authorization id (" +
                             std::string(authorization_id) + ") that is different from the token's principal name (" +
                             claims->subject + ")";
    return Step::failed(text, text);
  }
  identity_ = {claims->subject, false, claims->expires_ms};
  return Step::done();
}

Step OauthClient::step(std::string_view challenge) {
  if (!sent_) {
    sent_ = true;
    std::string message = "n,," + std::string(1, kSeparator) + std::string(kBearer) + token_ + kSeparator;
    for (const auto& [name, value] : extensions_) message += name + "=" + value + kSeparator;
    return Step::next(message + kSeparator);
  }
  // Acknowledge an error challenge. The server then fails the exchange.
  return challenge.empty() ? Step::done() : Step::next(std::string(1, kSeparator));
}

}  // namespace kz::sasl
