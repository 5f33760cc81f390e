#include "core/sasl/plain.h"

#include <openssl/crypto.h>

#include <algorithm>

namespace kz::sasl {

bool constant_time_equals(std::string_view a, std::string_view b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

Step PlainServer::step(std::string_view response) {
  const auto reject = [](std::string text) { return Step::failed(text, text); };
  const auto nulls = std::ranges::count(response, '\0');
  if (nulls != 2) {
    return reject("Invalid SASL/PLAIN response: expected 3 tokens, got " +
                  std::to_string(std::min<long>(nulls, 3) + 1));
  }
  const size_t first = response.find('\0'), second = response.find('\0', first + 1);
  const std::string_view authorization_id = response.substr(0, first), password = response.substr(second + 1);
  identity_.user = response.substr(first + 1, second - first - 1);
  if (identity_.user.empty()) return reject("Authentication failed: username not specified");
  if (password.empty()) return reject("Authentication failed: password not specified");
  if (const auto verified = verify_(identity_.user, password); !verified) {
    return Step::failed(verified.error().text(), "Authentication failed: Invalid username or password");
  }
  if (!authorization_id.empty() && authorization_id != identity_.user) {
    return reject("Authentication failed: Client requested an authorization id that is different from username");
  }
  return Step::done();
}

Step PlainClient::step(std::string_view) {
  if (sent_) return Step::done();
  sent_ = true;
  std::string token;
  token += '\0';
  token += user_;
  token += '\0';
  token += password_;
  return Step::next(std::move(token));
}

}  // namespace kz::sasl
