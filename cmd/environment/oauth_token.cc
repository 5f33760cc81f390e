#include "cmd/environment/oauth_token.h"

#include "cmd/environment/allowed_urls.h"
#include "cmd/environment/issuer_keys.h"
#include "cmd/environment/oauth_http.h"
#include "cmd/process/wall_clock.h"
#include "core/bytes/base64.h"
#include "core/sasl/unsecured_token.h"
#include "core/text/json_fields.h"
#include "core/text/text.h"
#include "core/text/url_encoding.h"
#include "net/http/http_client.h"
#include "storage/fs.h"

namespace kz::server {
namespace {

constexpr const char* kTokenUrlKey = "sasl.oauthbearer.token.endpoint.url";

Fallible<std::string> token_in_file(const std::string& path) {
  KZ_TRY(auto text, with_context(storage::posix_fs().read_file(path), path));
  return std::string(trim(text));
}

}  // namespace

Fallible<std::string> token_from_response(const std::string& body) {
  const auto response = parse_json_object(body, "token");
  auto token = response ? json_text(*response, "access_token") : std::nullopt;
  if (!token) return failure("the response has no access_token");
  return std::move(*token);
}

Fallible<net::HttpClient::Request> token_request(const std::string& url,
                                                 const std::map<std::string, std::string>& options) {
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
  net::HttpClient::Request what = oauth_request(*parsed, std::move(tls));
  what.body = "grant_type=client_credentials";
  what.authorization = "Basic " + to_base64(option("clientId") + ":" + option("clientSecret"));
  if (const std::string scope = option("scope"); !scope.empty()) what.body += "&scope=" + url_encode(scope);
  return what;
}

Fallible<TokenSource> token_source(const std::string& url, const std::map<std::string, std::string>& options) {
  if (const auto file = file_of_url(url)) {
    KZ_RETURN_IF_ERROR(cmd::check_oauth_url(kTokenUrlKey, url));
    return [path = *file] { return token_in_file(path); };
  }
  if (url.empty() && sasl::has_unsecured_options(options)) {
    KZ_RETURN_IF_ERROR(sasl::make_unsecured_token(options, 0));
    return [options] { return sasl::make_unsecured_token(options, wall_ms()); };
  }
  KZ_TRY(auto request, token_request(url, options));
  return [what = std::move(request), url]() -> Fallible<std::string> {
    const auto body = net::http_request_blocking(what);
    return with_context(body ? token_from_response(*body) : std::unexpected(body.error()), url);
  };
}

}  // namespace kz::server
