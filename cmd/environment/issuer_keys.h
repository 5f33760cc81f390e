// IssuerKeys fetches an OAuth identity provider's public keys (JWKS). It fetches them at startup, periodically, and
// soon after a client presents a token signed with an unknown key.
// Source: RefreshingHttpsJwks.java @ 3.4.0. Runs on one reactor.
#pragma once
#include <memory>
#include <optional>
#include <string>

#include "core/base/failure.h"
#include "core/base/log.h"
#include "core/broker/security/security.h"
#include "net/http/http_client.h"

namespace kz::server {

// Returns the path in "file:///etc/keys.json" or "file:/etc/keys.json", or nullopt for any other URL scheme.
std::optional<std::string> file_of_url(const std::string& url);

class IssuerKeys {
 public:
  // `tls` verifies the provider's certificate. `reactor` and `credentials` must outlive this object.
  IssuerKeys(net::Reactor& reactor, broker::Credentials& credentials, const broker::TokenIssuer& issuer,
             net::TlsConfig tls);
  ~IssuerKeys() { reactor_.cancel(timer_); }
  IssuerKeys(const IssuerKeys&) = delete;
  IssuerKeys& operator=(const IssuerKeys&) = delete;

 private:
  void read();
  void on_response(const Fallible<std::string>& body);
  void wait(Duration left);

  net::Reactor& reactor_;
  broker::Credentials& credentials_;
  const broker::TokenIssuer issuer_;
  const net::TlsConfig tls_;
  int failures_ = 0;
  bool withdrawn_ = false;  // the last key set had no usable key
  TimerId timer_ = 0;
  std::unique_ptr<net::HttpClient> request_;
  log::Logger log_{"org.apache.kafka.common.security.oauthbearer.internals.secured.RefreshingHttpsJwks"};
};

}  // namespace kz::server
