// TokenFile: the OAuth token with which a broker authenticates to other brokers, if it comes from a file. The file is
// read periodically, so that a new connection does not wait for it. Thread rule: one reactor.
#pragma once
#include <memory>
#include <string>

#include "cmd/environment/oauth_token.h"
#include "core/base/failure.h"
#include "core/base/guarded.h"
#include "net/file_job.h"

namespace kz::server {

class TokenFile {
 public:
  using Token = Fallible<std::string>;
  // `read` reads the file, and `first` is its first result. The executor outlives the object.
  TokenFile(Executor& executor, TokenSource read, Token first);
  ~TokenFile() { executor_.cancel(timer_); }

  // Like ProviderToken::source().
  TokenSource source() const;

 private:
  void schedule_read();

  Executor& executor_;
  const TokenSource read_;
  const std::shared_ptr<Guarded<Token>> token_;
  TimerId timer_ = 0;
  net::FileJob job_;
};

}  // namespace kz::server
