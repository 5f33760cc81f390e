#include "cmd/server/kafka/token_file.h"

#include <utility>

namespace kz::server {
namespace {
constexpr Duration kTokenFileInterval = ms(500);
}  // namespace

TokenFile::TokenFile(Executor& executor, TokenSource read, Token first)
    : executor_(executor),
      read_(std::move(read)),
      token_(std::make_shared<Guarded<Token>>(std::move(first))),
      job_(executor) {
  schedule_read();
}

TokenSource TokenFile::source() const {
  return [token = token_] { return token->with([](const Token& last) { return last; }); };
}

void TokenFile::schedule_read() {
  timer_ = executor_.after(kTokenFileInterval, [this] {
    timer_ = 0;
    job_.start(read_, [this](Token token) {
      token_->with([&](Token& last) {
        if (token || !last) last = std::move(token);  // a token outlasts a file that is missing for a moment
      });
      schedule_read();
    });
  });
}

}  // namespace kz::server
