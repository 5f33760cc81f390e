// ProviderToken: the OAuth token with which a broker or a tool authenticates all of its connections. It is fetched from
// the identity provider at once, and refreshed when most of its lifetime has passed.
// Source: ExpiringCredentialRefreshingLogin.java @ 3.4.0. Thread rule: one reactor.
#pragma once
#include <memory>
#include <string>

#include "cmd/environment/oauth_token.h"
#include "core/base/failure.h"
#include "core/base/guarded.h"
#include "core/base/log.h"
#include "net/reactor.h"

namespace kz::server {

class ProviderToken {
 public:
  // `request` is the result of token_request(settings). The reactor outlives the object.
  ProviderToken(net::Reactor& reactor, net::HttpClient::Request request, const TokenSettings& settings);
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
  Fallible<Duration> store_token(const std::string& body);
  void report(const Failure& error);
  void refresh_at(TimePoint due, int64_t due_wall_ms);

  net::Reactor& reactor_;
  net::HttpClient::Request request_;
  const std::string url_;
  const double refresh_window_factor_;
  const std::shared_ptr<Guarded<Token>> token_;
  int failures_ = 0;
  bool reported_ = false;  // a failure has been logged since the last token
  TimerId timer_ = 0;
  std::unique_ptr<net::HttpClient> exchange_;
  log::Logger log_{"org.apache.kafka.common.security.oauthbearer.internals.expiring.ExpiringCredentialRefreshingLogin"};
};

}  // namespace kz::server
