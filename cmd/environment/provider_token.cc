#include "cmd/environment/provider_token.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "core/base/backoff.h"
#include "core/sasl/jwt.h"
#include "core/text/json_fields.h"

namespace kz::server {

namespace {
constexpr Duration kRenewalMin = ms(1000);
constexpr Duration kSlowFirstToken = ms(1500);
constexpr Duration kUnknownLife = ms(60'000);  // the refresh interval for a token without a readable expiration
constexpr int64_t kTokenLifeMaxMs = int64_t{1} << 40;
}  // namespace

ProviderToken::ProviderToken(net::Reactor& reactor, net::HttpClient::Request request, const TokenSettings& settings)
    : reactor_(reactor),
      request_(std::move(request)),
      url_(settings.url),
      refresh_window_factor_(settings.renewal.refresh_window_factor),
      token_(std::make_shared<Guarded<Token>>(failure(url_ + " has not responded yet", "", Errc::kWouldBlock))) {
  const Duration retry_max = ms(settings.renewal.retry_max_ms);
  request_.retries = {.count_max = std::numeric_limits<int>::max(),
                      .backoff = {.initial = ms(settings.renewal.retry_ms), .max = retry_max},
                      .window = retry_max,
                      .on_retry = [this](const Failure& error, Duration) { report(error); }};
  timer_ = reactor_.after(kSlowFirstToken, [this] {
    timer_ = 0;
    if (!reported_) log_.warn("Waiting for a token from {}, which has not responded yet", url_);
  });
  fetch_token();
}

TokenSource ProviderToken::source() const {
  return [token = token_] { return token->with([](const Token& last) { return last; }); };
}

void ProviderToken::fetch_token() {
  exchange_ = std::make_unique<net::HttpClient>(reactor_, request_, [this](const Token& body) { on_response(body); });
}

// Returns the time until the refresh. The claim `exp` depends on this machine's clock, and `expires_in` is optional.
Fallible<Duration> ProviderToken::store_token(const std::string& body) {
  const auto response = parse_json_object(body, "token");
  const auto token = response ? json_text(*response, "access_token") : std::nullopt;
  if (!token) return failure("the response has no access_token");
  KZ_RETURN_IF_ERROR(check_token_text(*token));
  token_->with([&](Token& last) { last = *token; });

  const auto claims = sasl::read_token(*token, {});
  int64_t life_ms = kTokenLifeMaxMs;
  for (const int64_t stated_ms : {claims ? claims->expires_ms - reactor_.now().wall_ms : 0,
                                  int64_t{1000} * json_int32(*response, "expires_in").value_or(0)}) {
    if (stated_ms > 0) life_ms = std::min(life_ms, stated_ms);
  }
  if (life_ms == kTokenLifeMaxMs) return claims ? kRenewalMin : kUnknownLife;
  return std::max(kRenewalMin, ms(static_cast<int64_t>(static_cast<double>(life_ms) * refresh_window_factor_)));
}

void ProviderToken::report(const Failure& error) {
  if (!std::exchange(reported_, true)) log_.warn("Failed to fetch a token from {}: {}", url_, error);
}

// If the refresh fails, the old token is kept. It may still be valid, and the receiving broker decides.
void ProviderToken::on_response(const Token& body) {
  reactor_.cancel(std::exchange(timer_, 0));
  Fallible<Duration> delay = body ? store_token(*body) : std::unexpected(body.error());
  if (delay) {
    failures_ = 0;
    reported_ = false;
  } else {
    report(delay.error());
    token_->with([&](Token& last) {
      if (!last) last = failure(url_ + ": " + delay.error().text());
    });
    delay = std::max(request_.retries.backoff.delay(failures_++), exchange_->retry_after());
  }
  refresh_at(reactor_.now().mono + *delay, reactor_.now().wall_ms + *delay / ms(1));
}

// Watches both clocks, because the monotonic one stands still while a laptop sleeps.
void ProviderToken::refresh_at(TimePoint due, int64_t due_wall_ms) {
  timer_ = reactor_.at(std::min(due, reactor_.now().mono + kRenewalMin), [this, due, due_wall_ms] {
    timer_ = 0;
    const Now now = reactor_.now();
    now.mono >= due || now.wall_ms >= due_wall_ms ? fetch_token() : refresh_at(due, due_wall_ms);
  });
}

}  // namespace kz::server
