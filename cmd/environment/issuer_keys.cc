#include "cmd/environment/issuer_keys.h"

#include <algorithm>

#include "cmd/environment/http_service.h"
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
  request_ = std::make_unique<net::HttpClient>(reactor_, service_request(*url, tls_),
                                               [this](const auto& body) { on_response(body); });
}

void IssuerKeys::on_response(const Fallible<std::string>& body) {
  auto keys = body ? sasl::KeySet::parse(*body) : std::unexpected(body.error());
  // A provider withdraws its last key by publishing a valid set without it.
  const bool withdrawn = body && !keys && keys.error().code == Errc::kNotFound;
  if (keys || withdrawn) {
    credentials_.set_issuer_keys(issuer_.keys_url, std::make_shared<const sasl::KeySet>(keys.value_or(sasl::KeySet())));
    if (withdrawn && !withdrawn_) log_.warn("JWKS {}: {}. Rejecting all tokens", issuer_.keys_url, keys.error());
    withdrawn_ = withdrawn;
  } else if (failures_ == 0) {
    log_.warn("JWKS {} cannot be read: {}. Retrying; the cached keys remain in use", issuer_.keys_url, keys.error());
  }
  failures_ = keys ? 0 : failures_ + 1;
  const ExponentialBackoff backoff{.initial = ms(issuer_.retry_ms), .max = ms(issuer_.retry_max_ms)};
  // A key that is withdrawn meanwhile stays trusted, so the provider cannot postpone a refresh.
  const Duration asked = std::min(request_->retry_after(), ms(issuer_.refresh_ms));
  wait(failures_ == 0 ? ms(issuer_.refresh_ms) : std::max(backoff.delay(failures_ - 1), asked));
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
