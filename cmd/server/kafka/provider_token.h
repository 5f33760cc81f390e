// ProviderToken: the OAuth token with which a broker authenticates to other brokers. It is fetched from the identity
// provider at startup and refreshed when most of its lifetime has passed.
// Source: ExpiringCredentialRefreshingLogin.java @ 3.4.0. Thread rule: one reactor.
#pragma once
#include <memory>
#include <string>

#include "cmd/environment/oauth_token.h"
#include "core/base/failure.h"
#include "core/base/guarded.h"
#include "core/base/log.h"
#include "core/broker/security/listener_security.h"
#include "net/reactor.h"

namespace kz::server {

class ProviderToken {
 public:
  // `url` is used in messages. The reactor outlives the object.
  ProviderToken(net::Reactor& reactor, net::HttpClient::Request request, std::string url, broker::TokenRenewal renewal);
  ~ProviderToken() { reactor_.cancel(timer_); }
  ProviderToken(const ProviderToken&) = delete;
  ProviderToken& operator=(const ProviderToken&) = delete;

  // Returns a source that yields the latest token without blocking, or the reason why there is none. The source may be
  // used on any thread and may outlive the object.
  TokenSource source() const;

 private:
  using Token = Fallible<std::string>;
  void fetch_token();
  void on_response(const Token& body);

  net::Reactor& reactor_;
  const net::HttpClient::Request request_;
  const std::string url_;
  const broker::TokenRenewal renewal_;
  const std::shared_ptr<Guarded<Token>> token_;
  int failures_ = 0;
  TimerId timer_ = 0;
  std::unique_ptr<net::HttpClient> exchange_;
  log::Logger log_{"org.apache.kafka.common.security.oauthbearer.internals.expiring.ExpiringCredentialRefreshingLogin"};
};

}  // namespace kz::server
