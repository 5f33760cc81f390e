// SCRAM-SHA-256 and SCRAM-SHA-512 (RFC 5802, RFC 7677) as implemented by Kafka, without channel binding.
//   client-first := "n," ["a=" user] "," "n=" user ",r=" nonce {"," extension}    extension: tokenauth=true
//   server-first := "r=" nonces ",s=" base64(salt) ",i=" iterations
//   client-final := "c=" base64("n," ["a=" user] ",") ",r=" nonces ",p=" base64(proof)
//   server-final := "v=" base64(signature) | "e=" error
// Source: ScramSaslServer, ScramSaslClient, ScramMessages, ScramFormatter, ScramCredentialUtils @ 3.4.0; KIP-84,
// KIP-48.
#pragma once
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/sasl/mechanism.h"

namespace kz::sasl {

// The values are the mechanism ids of AlterUserScramCredentials.
enum class ScramMechanism : int8_t { kSha256 = 1, kSha512 = 2 };
inline constexpr ScramMechanism kScramMechanisms[] = {ScramMechanism::kSha256, ScramMechanism::kSha512};
inline constexpr int32_t kScramIterationsMin = 4096, kScramIterationsMax = 16384;

std::string_view scram_name(ScramMechanism mechanism);  // "SCRAM-SHA-256"
std::optional<ScramMechanism> scram_mechanism(std::string_view name);
std::optional<ScramMechanism> scram_mechanism(int8_t number);

std::string hmac(ScramMechanism mechanism, std::string_view key, std::string_view text);

// The credential that the server stores instead of the password.
struct ScramCredential {
  std::string salt, stored_key, server_key;
  int32_t iterations = 0;
  friend bool operator==(const ScramCredential&, const ScramCredential&) = default;
};
std::string salted_password(ScramMechanism mechanism, std::string_view password, std::string_view salt,
                            int32_t iterations);
ScramCredential make_scram_credential(ScramMechanism mechanism, std::string_view salted_password, std::string salt,
                                      int32_t iterations);
// "salt=<base64>,stored_key=<base64>,server_key=<base64>,iterations=4096": the value under /config/users/<user>.
std::string encode_scram_credential(const ScramCredential& credential);
std::optional<ScramCredential> decode_scram_credential(std::string_view text);

class ScramServer final : public Server {
 public:
  // Looks up the credential of a user or, if `token` is set, of a delegation token id. For a token, it sets `identity`
  // to the token's owner. Returns nullopt if there is no credential.
  using Find = std::function<std::optional<ScramCredential>(const std::string& name, bool token, Identity& identity)>;
  // nonce: printable, at least 16 unpredictable bytes.
  ScramServer(ScramMechanism mechanism, Find find, std::string nonce)
      : mechanism_(mechanism), find_(std::move(find)), nonce_(std::move(nonce)) {}
  Step step(std::string_view response) override;

 private:
  Step first(std::string_view message);
  Step final(std::string_view message);

  const ScramMechanism mechanism_;
  const Find find_;
  std::string nonce_;  // the client nonce is prepended after the first message
  std::string name_;   // user or token id, for the log
  ScramCredential credential_;
  std::string header_, auth_message_;  // the client's GS2 header, and the AuthMessage built so far
  enum class State : uint8_t { kFirst, kFinal, kOver } state_ = State::kFirst;
};

class ScramClient final : public Client {
 public:
  // If `token` is set, `user` and `password` are the id and the HMAC of a delegation token.
  ScramClient(ScramMechanism mechanism, std::string user, std::string password, bool token, std::string nonce)
      : mechanism_(mechanism),
        user_(std::move(user)),
        password_(std::move(password)),
        token_(token),
        nonce_(std::move(nonce)) {}
  Step step(std::string_view challenge) override;

 private:
  Step client_final_message(std::string_view message);

  const ScramMechanism mechanism_;
  const std::string user_, password_;
  const bool token_;
  const std::string nonce_;
  std::string first_, signature_;
  enum class State : uint8_t { kStart, kChallenged, kProved } state_ = State::kStart;
};

}  // namespace kz::sasl
