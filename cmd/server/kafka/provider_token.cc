#include "cmd/server/kafka/provider_token.h"

#include <algorithm>

#include "core/base/backoff.h"
#include "core/sasl/jwt.h"

namespace kz::server {

namespace {
constexpr int64_t kRenewalMinMs = 1000;
constexpr int64_t kUnknownLifeMs = 60'000;  // the refresh interval for a token without a readable expiration
}  // namespace

ProviderToken::ProviderToken(net::Reactor& reactor, net::HttpClient::Request request, std::string url,
                             broker::TokenRenewal renewal)
    : reactor_(reactor),
      request_(std::move(request)),
      url_(std::move(url)),
      renewal_(renewal),
      token_(std::make_shared<Guarded<Token>>(failure(url_ + " has not responded yet"))) {
  fetch_token();
}

TokenSource ProviderToken::source() const {
  return [token = token_] { return token->with([](const Token& last) { return last; }); };
}

void ProviderToken::fetch_token() {
  exchange_ = std::make_unique<net::HttpClient>(reactor_, request_, [this](const Token& body) { on_response(body); });
}

// If the refresh fails, the old token is kept. It may still be valid, and the receiving broker decides.
void ProviderToken::on_response(const Token& body) {
  Token token = body ? token_from_response(*body) : std::unexpected(body.error());
  int64_t left_ms = 0;
  if (token) {
    failures_ = 0;
    const auto claims = sasl::read_token(*token, {});
    left_ms = claims ? static_cast<int64_t>(static_cast<double>(claims->expires_ms - reactor_.now().wall_ms) *
                                            renewal_.refresh_window_factor)
                     : kUnknownLifeMs;
    left_ms = std::max(left_ms, kRenewalMinMs);
    token_->with([&](Token& last) { last = std::move(token); });
  } else {
    const std::string why = url_ + ": " + token.error().text();
    if (failures_++ == 0) log_.error("Failed to fetch a token for inter-broker authentication: {}; retrying", why);
    const ExponentialBackoff backoff{.initial = ms(renewal_.retry_ms), .max = ms(renewal_.retry_max_ms)};
    left_ms = backoff.delay(failures_ - 1) / ms(1);
    token_->with([&](Token& last) {
      if (!last) last = failure(why);
    });
  }
  timer_ = reactor_.after(ms(left_ms), [this] {
    timer_ = 0;
    fetch_token();
  });
}

}  // namespace kz::server
