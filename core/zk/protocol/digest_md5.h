// The server and client sides of SASL DIGEST-MD5 (RFC 2831), with quality of protection "auth".
//   server: realm="zk-sasl-md5",nonce="...",charset=utf-8,algorithm=md5-sess
//   client: charset=utf-8,username="bob",realm=...,nonce=...,nc=00000001,cnonce=...,digest-uri="zookeeper/zk-sasl-md5",
//           maxbuf=65536,response=<32 hex digits>,qop=auth[,authzid="bob"]
//   server: rspauth=<32 hex digits>
// Protocol and server names: SecurityUtils, QuorumAuth @ 3.8.0. Randomness is passed in. Not thread-safe.
#pragma once
#include <map>
#include <string>
#include <string_view>

#include "core/sasl/mechanism.h"

namespace kz::zk {

// user -> password
using SaslUsers = std::map<std::string, std::string, std::less<>>;

// The service name that both sides include in every digest.
struct SaslService {
  const char* protocol;
  const char* server;  // also the realm
};
inline constexpr SaslService kClientSaslService{"zookeeper", "zk-sasl-md5"};
inline constexpr SaslService kQuorumSaslService{"zookeeper-quorum", "zk-quorum-sasl-md5"};

using SaslStep = sasl::Step;

class DigestMd5Server {
 public:
  // `users` must outlive the object. `nonce` is at least 16 unpredictable, printable bytes (see sasl_nonce).
  DigestMd5Server(const SaslService& service, const SaslUsers& users, std::string nonce)
      : service_(service), users_(users), nonce_(std::move(nonce)) {}
  // The first call ignores `response` and returns the challenge. The second verifies the response and returns rspauth;
  // user() is then authenticated.
  SaslStep step(std::string_view response);
  const std::string& user() const { return user_; }

 private:
  const SaslService& service_;
  const SaslUsers& users_;
  std::string nonce_;
  bool challenged_ = false;
  bool over_ = false;
  std::string user_;
};

class DigestMd5Client {
 public:
  DigestMd5Client(const SaslService& service, std::string user, std::string password, std::string cnonce)
      : service_(service), user_(std::move(user)), password_(std::move(password)), cnonce_(std::move(cnonce)) {}
  // The first call returns the response to the challenge (kContinue). The second verifies rspauth and returns kDone, or
  // kFailed if the server does not know the password.
  SaslStep step(std::string_view challenge);

 private:
  const SaslService& service_;
  std::string user_, password_, cnonce_;
  std::string expected_;  // the expected rspauth
};

// Encodes random bytes as text that needs no quoting.
std::string sasl_nonce(std::string_view random_bytes);

}  // namespace kz::zk
