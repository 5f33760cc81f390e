// Mechanism-independent interfaces for the client and server side of a SASL exchange (RFC 4422). They do no I/O. Not
// thread-safe.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace kz::sasl {

struct Step {
  enum class Kind : uint8_t { kContinue, kDone, kFailed } kind = Kind::kFailed;
  std::string token;           // to send to the peer; may be empty
  std::string why;             // kFailed: the reason, for the local log only, as it may reveal whether the user exists
  std::string client_message;  // kFailed: the message for the peer; if empty, a generic message is sent

  static Step next(std::string token) { return {Kind::kContinue, std::move(token), {}, {}}; }
  static Step done(std::string token = {}) { return {Kind::kDone, std::move(token), {}, {}}; }
  static Step failed(std::string why, std::string client_message = {}) {
    return {Kind::kFailed, {}, std::move(why), std::move(client_message)};
  }
};

// The authenticated user.
struct Identity {
  std::string user;
  bool by_token = false;              // authenticated with one of the user's delegation tokens
  std::optional<int64_t> expires_ms;  // expiration time of the credentials, since the Unix epoch
};

class Server {
 public:
  virtual ~Server() = default;
  virtual Step step(std::string_view response) = 0;
  // Valid after kDone. Before that, `user` may hold the claimed name, for logging only.
  const Identity& identity() const { return identity_; }

 protected:
  Identity identity_;
};

class Client {
 public:
  virtual ~Client() = default;
  // Call first with an empty challenge, then with each server message. kDone means that the exchange is complete,
  // including any verification of the server.
  virtual Step step(std::string_view challenge) = 0;
};

}  // namespace kz::sasl
