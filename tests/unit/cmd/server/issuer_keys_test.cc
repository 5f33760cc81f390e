// JWKS refresh after an identity provider rotates its keys. Source: RefreshingHttpsJwks.maybeExpediteRefresh @ 3.4.0.
#include "cmd/environment/issuer_keys.h"

#include <doctest/doctest.h>

#include <atomic>
#include <chrono>
#include <memory>
#include <string>
#include <thread>

#include "net/http/http_server.h"
#include "tests/unit/net/socket_client.h"

using namespace kz;
using net::test::eventually;

namespace {

// The base point of P-256.
constexpr const char* kProviderKeys =
    R"({"keys":[{"kty":"EC","crv":"P-256","kid":"1","x":"axfR8uEsQkf4vOblY6RA8ncDfYEt6zOg9KE5RdiYwpY",)"
    R"("y":"T-NC4v4af5uO5-tKfA-eFivOM1drMV7Oy7ZAaDe_UfU"}]})";

}  // namespace

TEST_CASE("a token with an unknown key id triggers an early JWKS refresh") {
  std::atomic<int> asked{0};
  broker::Credentials credentials;
  broker::TokenIssuer issuer;
  issuer.retry_max_ms = 20;
  net::Reactor reactor("issuer-test");
  std::unique_ptr<net::HttpServer> provider;
  std::unique_ptr<server::IssuerKeys> keys;
  reactor.start_thread();
  reactor.run_sync([&] {
    provider = std::make_unique<net::HttpServer>(reactor, net::test::kNever, [&](const net::HttpRequest&) {
      ++asked;
      net::HttpResponse response;
      response.body = kProviderKeys;
      return response;
    });
    issuer.keys_url = "http://127.0.0.1:" + std::to_string(*provider->listen("127.0.0.1", 0)) + "/keys";
    keys = std::make_unique<server::IssuerKeys>(reactor, credentials, issuer, net::TlsConfig{});
  });
  CHECK(eventually([&] { return credentials.issuer_keys(issuer.keys_url) != nullptr; }));
  std::this_thread::sleep_for(std::chrono::milliseconds(100));
  CHECK(asked == 1);
  credentials.request_key_refresh(issuer.keys_url);
  CHECK(eventually([&] { return asked == 2; }));
  reactor.run_sync([&] {
    keys.reset();
    provider.reset();
  });
}
