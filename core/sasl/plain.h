// SASL PLAIN (RFC 4616): [authzid] NUL user NUL password. Client-visible messages are from PlainSaslServer.java @
// 3.4.0.
#pragma once
#include <functional>
#include <string>
#include <utility>

#include "core/base/failure.h"
#include "core/sasl/mechanism.h"

namespace kz::sasl {

class PlainServer final : public Server {
 public:
  // Checks a password. The failure is for the log, not for the client.
  using Verify = std::function<Fallible<void>(const std::string& user, std::string_view password)>;
  explicit PlainServer(Verify verify) : verify_(std::move(verify)) {}
  Step step(std::string_view response) override;

 private:
  const Verify verify_;
};

class PlainClient final : public Client {
 public:
  PlainClient(std::string user, std::string password) : user_(std::move(user)), password_(std::move(password)) {}
  Step step(std::string_view challenge) override;

 private:
  const std::string user_, password_;
  bool sent_ = false;
};

// Compares two secrets in constant time.
bool constant_time_equals(std::string_view a, std::string_view b);

}  // namespace kz::sasl
