// IssuerKeys: the public keys of an identity provider, read from its URL at start, again and again, and soon after
// somebody has shown a token of a key that is not among them.
// Source: RefreshingHttpsJwks.java @ 3.4.0. Owner: one reactor.
#pragma once
#include <memory>
#include <optional>
#include <string>

#include "core/base/log.h"
#include "core/broker/security/security.h"
#include "net/http/http_client.h"

namespace kz::server {

// "file:///etc/keys.json" or "file:/etc/keys.json"; null: another kind of URL.
std::optional<std::string> file_of_url(const std::string& url);

class IssuerKeys {
 public:
  // tls: how the provider's certificate is judged. All outlive the object.
  IssuerKeys(net::Reactor& reactor, broker::Credentials& credentials, const broker::TokenIssuer& issuer,
             net::TlsConfig tls);
  ~IssuerKeys() { reactor_.cancel(timer_); }
  IssuerKeys(const IssuerKeys&) = delete;
  IssuerKeys& operator=(const IssuerKeys&) = delete;

 private:
  void read();
  void answered(const std::expected<std::string, std::string>& body);
  void wait(Duration left);

  net::Reactor& reactor_;
  broker::Credentials& credentials_;
  const broker::TokenIssuer issuer_;
  const net::TlsConfig tls_;
  int failures_ = 0;
  TimerId timer_ = 0;
  std::unique_ptr<net::HttpClient> request_;
  log::Logger log_{"org.apache.kafka.common.security.oauthbearer.internals.secured.RefreshingHttpsJwks"};
};

}  // namespace kz::server
