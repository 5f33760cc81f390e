#include "cmd/environment/issuer_keys.h"

#include <algorithm>

#include "cmd/environment/oauth_http.h"
#include "core/base/backoff.h"

namespace kz::server {

std::optional<std::string> file_of_url(const std::string& url) {
  if (!url.starts_with("file:")) return std::nullopt;
  return url.starts_with("file://") ? url.substr(7) : url.substr(5);
}

IssuerKeys::IssuerKeys(net::Reactor& reactor, broker::Credentials& credentials, const broker::TokenIssuer& issuer,
                       net::TlsConfig tls)
    : reactor_(reactor), credentials_(credentials), issuer_(issuer), tls_(std::move(tls)) {
  read();
}

void IssuerKeys::read() {
  const auto url = net::HttpUrl::parse(issuer_.keys_url);
  if (!url) return log_.error("Invalid JWKS URL {}", issuer_.keys_url);
  request_ = std::make_unique<net::HttpClient>(reactor_, oauth_request(*url, tls_),
                                               [this](const auto& body) { on_response(body); });
}

void IssuerKeys::on_response(const Fallible<std::string>& body) {
  std::string problem = body ? "" : body.error().text();
  if (body) {
    auto keys = sasl::KeySet::parse(*body);
    if (keys) {
      credentials_.set_issuer_keys(issuer_.keys_url, std::make_shared<const sasl::KeySet>(std::move(*keys)));
      failures_ = 0;
    } else {
      problem = keys.error().text();
    }
  }
  if (!problem.empty() && failures_++ == 0) {
    log_.warn("JWKS {} cannot be read: {}. Retrying; the cached keys remain in use", issuer_.keys_url, problem);
  }
  const ExponentialBackoff backoff{.initial = ms(issuer_.retry_ms), .max = ms(issuer_.retry_max_ms)};
  wait(failures_ == 0 ? ms(issuer_.refresh_ms) : backoff.delay(failures_ - 1));
}

// Unauthenticated clients can present tokens with unknown keys. Limit the refreshes that they trigger to one per
// maximum retry backoff.
void IssuerKeys::wait(Duration left) {
  const Duration delay = std::min(left, ms(issuer_.retry_max_ms));
  timer_ = reactor_.after(delay, [this, rest = left - delay] {
    timer_ = 0;
    const bool wanted = credentials_.take_key_refresh_request(issuer_.keys_url);
    if (wanted || rest <= Duration{}) return read();
    wait(rest);
  });
}

}  // namespace kz::server
