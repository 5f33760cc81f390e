#include "cmd/environment/oauth_token.h"

#include <algorithm>
#include <memory>
#include <mutex>
#include <optional>

#include "cmd/environment/allowed_urls.h"
#include "cmd/environment/http_service.h"
#include "cmd/environment/issuer_keys.h"
#include "cmd/environment/oauth_http.h"
#include "cmd/environment/provider_token.h"
#include "cmd/process/wall_clock.h"
#include "core/base/guarded.h"
#include "core/bytes/base64.h"
#include "core/sasl/unsecured_token.h"
#include "core/text/text.h"
#include "core/text/url_encoding.h"
#include "storage/fs.h"

namespace kz::server {
namespace {

constexpr const char* kTokenUrlKey = "sasl.oauthbearer.token.endpoint.url";

// A file that is being rewritten is empty for a moment. Its last token then applies.
Fallible<std::string> token_in_file(const std::string& path) {
  static auto& last_tokens = *new Guarded<std::map<std::string, std::string>>;  // a FileJob may outlive main()
  KZ_TRY(const auto text, with_context(storage::posix_fs().read_file(path), path));
  std::string token(trim(text));
  if (token.empty()) token = last_tokens.with([&](auto& tokens) { return tokens[path]; });
  KZ_RETURN_IF_ERROR(with_context(check_token_text(token), path));
  last_tokens.with([&](auto& tokens) { tokens[path] = token; });
  return token;
}

// A ProviderToken with its own reactor, for clients that come and go on other reactors. Thread-safe.
class SharedProviderToken {
 public:
  SharedProviderToken(net::HttpClient::Request request, TokenSettings settings)
      : request_(std::move(request)), settings_(std::move(settings)) {}
  ~SharedProviderToken() {
    if (reactor_) reactor_->run_sync([this] { token_.reset(); });
  }

  Fallible<std::string> get() {
    std::call_once(started_, [this] {
      reactor_.emplace("oauth-token").start_thread();
      reactor_->run_sync([this] { source_ = token_.emplace(*reactor_, request_, settings_).source(); });
    });
    return source_();
  }

 private:
  const net::HttpClient::Request request_;
  const TokenSettings settings_;
  std::once_flag started_;
  std::optional<net::Reactor> reactor_;
  std::optional<ProviderToken> token_;  // accessed on the reactor only
  TokenSource source_;
};

}  // namespace

Fallible<void> check_token_text(std::string_view token) {
  constexpr size_t kTokenBytesMax = 256 << 10;
  if (token.empty()) return failure("the token is empty");
  if (token.size() > kTokenBytesMax) return failure("the token is larger than 256 KiB");
  if (std::ranges::all_of(token, [](unsigned char c) { return c > ' ' && c < 0x7F; })) return {};
  return failure("the token has white space or a character that is not ASCII; expected only the token, on one line");
}

Fallible<net::HttpClient::Request> token_request(const TokenSettings& settings) {
  const std::string& url = settings.url;
  const auto& options = settings.options;
  const std::string key = kTokenUrlKey;
  const auto parsed = net::HttpUrl::parse(url);
  if (!parsed) {
    return failure(key + "=" + url + ": expected the URL of a token file (file:///...) or of the identity provider");
  }
  KZ_RETURN_IF_ERROR(cmd::check_oauth_url(key, url));
  const auto option = [&](const char* name) {
    const auto it = options.find(name);
    return it == options.end() ? std::string() : it->second;
  };
  if (option("clientId").empty() || option("clientSecret").empty()) {
    return failure(key + " needs clientId=\"...\" and clientSecret=\"...\" in sasl.jaas.config");
  }
  KZ_TRY(net::TlsConfig tls, parsed->tls ? oauth_tls(options) : net::TlsConfig());
  net::HttpClient::Request what = service_request(*parsed, std::move(tls));
  what.body = "grant_type=client_credentials";
  const auto credential = [&](const char* name) {
    return settings.encodes_header ? url_encode(option(name)) : option(name);  // RFC 6749, section 2.3.1
  };
  what.authorization = "Basic " + to_base64(credential("clientId") + ":" + credential("clientSecret"));
  if (const std::string scope = option("scope"); !scope.empty()) what.body += "&scope=" + url_encode(scope);
  return what;
}

Fallible<TokenSource> token_source(const TokenSettings& settings) {
  const std::string& url = settings.url;
  const auto& options = settings.options;
  if (const auto file = file_of_url(url)) {
    KZ_RETURN_IF_ERROR(cmd::check_oauth_url(kTokenUrlKey, url));
    return [path = *file] { return token_in_file(path); };
  }
  if (url.empty() && sasl::has_unsecured_options(options)) {
    KZ_RETURN_IF_ERROR(sasl::make_unsecured_token(options, 0));
    return [options] { return sasl::make_unsecured_token(options, wall_ms()); };
  }

  KZ_TRY(auto request, token_request(settings));
  using Identity = std::pair<std::string, std::map<std::string, std::string>>;
  static Guarded<std::map<Identity, std::weak_ptr<SharedProviderToken>>> known;
  const auto shared = known.with([&](auto& tokens) {
    auto& slot = tokens[Identity(url + " " + request.authorization, options)];
    auto token = slot.lock();
    if (!token) slot = token = std::make_shared<SharedProviderToken>(std::move(request), settings);
    return token;
  });
  return [shared] { return shared->get(); };
}

}  // namespace kz::server
