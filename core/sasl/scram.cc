#include "core/sasl/scram.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <array>

#include "core/base/check.h"
#include "core/bytes/base64.h"
#include "core/sasl/plain.h"
#include "core/text/number.h"

namespace kz::sasl {
namespace {

const unsigned char* raw(std::string_view text) { return reinterpret_cast<const unsigned char*>(text.data()); }

const EVP_MD* hash_of(ScramMechanism mechanism) {
  return mechanism == ScramMechanism::kSha256 ? EVP_sha256() : EVP_sha512();
}

std::string digest(ScramMechanism mechanism, std::string_view text) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> out{};
  unsigned size = 0;
  const int done = EVP_Digest(text.data(), text.size(), out.data(), &size, hash_of(mechanism), nullptr);
  KZ_ASSERT_MSG(done == 1, "OpenSSL has no SHA-2");
  return {reinterpret_cast<const char*>(out.data()), size};
}

std::string exclusive_or(std::string a, std::string_view b) {
  for (size_t i = 0; i < a.size() && i < b.size(); ++i) a[i] = static_cast<char>(a[i] ^ b[i]);
  return a;
}

// Consumes a leading "name=value," attribute and returns its value. Returns nullopt if the text starts with something
// else.
std::optional<std::string_view> attribute(std::string_view& text, char name) {
  if (text.size() < 2 || text[0] != name || text[1] != '=') return std::nullopt;
  const size_t comma = std::min(text.find(','), text.size());
  const std::string_view value = text.substr(2, comma - 2);
  text.remove_prefix(std::min(comma + 1, text.size()));
  return value;
}

// In names, "," and "=" are escaped as =2C and =3D.
std::string encoded_name(std::string_view name) {
  std::string out;
  for (const char c : name) out += c == '=' ? "=3D" : c == ',' ? "=2C" : std::string(1, c);
  return out;
}
std::optional<std::string> decoded_name(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '=') {
      out += text[i];
    } else if (text.substr(i, 3) == "=2C" || text.substr(i, 3) == "=3D") {
      out += text[i + 1] == '2' ? ',' : '=';
      i += 2;
    } else {
      return std::nullopt;
    }
  }
  return out.empty() ? std::nullopt : std::optional(std::move(out));
}

}  // namespace

std::string hmac(ScramMechanism mechanism, std::string_view key, std::string_view text) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> out{};
  unsigned size = 0;
  const auto* done =
      HMAC(hash_of(mechanism), key.data(), static_cast<int>(key.size()), raw(text), text.size(), out.data(), &size);
  KZ_ASSERT_MSG(done != nullptr, "OpenSSL has no SHA-2");
  return {reinterpret_cast<const char*>(out.data()), size};
}

std::string_view scram_name(ScramMechanism mechanism) {
  return mechanism == ScramMechanism::kSha256 ? "SCRAM-SHA-256" : "SCRAM-SHA-512";
}

std::optional<ScramMechanism> scram_mechanism(std::string_view name) {
  for (const ScramMechanism m : kScramMechanisms) {
    if (scram_name(m) == name) return m;
  }
  return std::nullopt;
}

std::optional<ScramMechanism> scram_mechanism(int8_t number) {
  for (const ScramMechanism m : kScramMechanisms) {
    if (static_cast<int8_t>(m) == number) return m;
  }
  return std::nullopt;
}

std::string salted_password(ScramMechanism mechanism, std::string_view password, std::string_view salt,
                            int32_t iterations) {
  std::string out(static_cast<size_t>(EVP_MD_get_size(hash_of(mechanism))), '\0');
  const int done = PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), raw(salt),
                                     static_cast<int>(salt.size()), iterations, hash_of(mechanism),
                                     static_cast<int>(out.size()), reinterpret_cast<unsigned char*>(out.data()));
  KZ_ASSERT_MSG(done == 1, "OpenSSL has no PBKDF2");
  return out;
}

ScramCredential make_scram_credential(ScramMechanism mechanism, std::string_view salted, std::string salt,
                                      int32_t iterations) {
  return {std::move(salt), digest(mechanism, hmac(mechanism, salted, "Client Key")),
          hmac(mechanism, salted, "Server Key"), iterations};
}

std::string encode_scram_credential(const ScramCredential& c) {
  return "salt=" + to_base64(c.salt) + ",stored_key=" + to_base64(c.stored_key) +
         ",server_key=" + to_base64(c.server_key) + ",iterations=" + std::to_string(c.iterations);
}

std::optional<ScramCredential> decode_scram_credential(std::string_view text) {
  ScramCredential out;
  while (!text.empty()) {
    const size_t comma = std::min(text.find(','), text.size());
    const std::string_view item = text.substr(0, comma);
    text.remove_prefix(std::min(comma + 1, text.size()));
    const size_t equals = item.find('=');
    if (equals == std::string_view::npos) return std::nullopt;
    const std::string_view name = item.substr(0, equals), value = item.substr(equals + 1);
    if (name == "iterations") {
      out.iterations = parse_integer_in<int32_t>(value, 1).value_or(0);
      continue;
    }
    auto bytes = from_base64(value);
    if (!bytes) return std::nullopt;
    std::string* const into = name == "salt"         ? &out.salt
                              : name == "stored_key" ? &out.stored_key
                              : name == "server_key" ? &out.server_key
                                                     : nullptr;
    if (into == nullptr) return std::nullopt;
    *into = std::move(*bytes);
  }
  if (out.iterations == 0 || out.stored_key.empty() || out.server_key.empty()) return std::nullopt;
  return out;
}

// ---- server ----

Step ScramServer::step(std::string_view response) {
  const State now = std::exchange(state_, State::kOver);
  if (now == State::kFirst) return first(response);
  if (now == State::kFinal) return final(response);
  return Step::failed("a message after the end of the exchange");
}

Step ScramServer::first(std::string_view message) {
  const auto malformed = [] { return Step::failed("malformed first message"); };
  std::string_view rest = message;
  if (!rest.starts_with("n,"))
    return Step::failed("the client requested channel binding, which Kafka does not support");
  rest.remove_prefix(2);
  std::optional<std::string> authorization_id;
  if (const auto id = attribute(rest, 'a')) {
    authorization_id = decoded_name(*id);
    if (!authorization_id) return malformed();
  } else if (rest.starts_with(',')) {
    rest.remove_prefix(1);
  } else {
    return malformed();
  }
  header_ = message.substr(0, message.size() - rest.size());
  auth_message_ = rest;
  attribute(rest, 'm');  // reserved, and ignored
  const auto user = attribute(rest, 'n');
  const auto client_nonce = attribute(rest, 'r');
  const auto name = user ? decoded_name(*user) : std::nullopt;
  if (!name || !client_nonce || client_nonce->empty()) return malformed();
  name_ = *name;
  const bool token = ("," + std::string(rest) + ",").find(",tokenauth=true,") != std::string::npos;
  identity_.user = name_;
  auto found = find_(name_, token, identity_);
  if (!found) {
    return Step::failed(token ? "there is no delegation token " + name_
                              : "user " + name_ + " has no " + std::string(scram_name(mechanism_)) + " credentials");
  }
  if (authorization_id && *authorization_id != name_) {
    const std::string text =
        "Authentication failed: Client requested an authorization id that is different from username";
    return Step::failed(text, text);
  }
  if (found->iterations < kScramIterationsMin) {
    return Step::failed("the credentials of " + name_ + " have less than 4096 iterations");
  }
  credential_ = std::move(*found);
  nonce_.insert(0, *client_nonce);
  std::string server_first =
      "r=" + nonce_ + ",s=" + to_base64(credential_.salt) + ",i=" + std::to_string(credential_.iterations);
  auth_message_ += "," + server_first + ",";
  state_ = State::kFinal;
  return Step::next(std::move(server_first));
}

Step ScramServer::final(std::string_view message) {
  std::string_view rest = message;
  const auto binding = attribute(rest, 'c');
  const auto nonces = attribute(rest, 'r');
  const size_t proof_at = message.rfind(",p=");
  if (!binding || !nonces || proof_at == std::string_view::npos) return Step::failed("malformed final message");
  const auto proof = from_base64(message.substr(proof_at + 3));
  // librdkafka 2.0 repeats its own nonce, so check only the suffix.
  if (from_base64(*binding) != header_ || !nonces->ends_with(nonce_) || !proof) {
    return Step::failed("the final message does not belong to this exchange");
  }
  auth_message_ += message.substr(0, proof_at);
  const std::string signature = hmac(mechanism_, credential_.stored_key, auth_message_);
  const bool proof_valid =
      proof->size() == signature.size() &&
      constant_time_equals(digest(mechanism_, exclusive_or(signature, *proof)), credential_.stored_key);
  const std::string server_key = std::exchange(credential_, {}).server_key;
  if (!proof_valid) return Step::failed("the password of " + name_ + " is wrong");
  return Step::done("v=" + to_base64(hmac(mechanism_, server_key, auth_message_)));
}

// ---- client ----

Step ScramClient::step(std::string_view challenge) {
  if (state_ == State::kStart) {
    state_ = State::kChallenged;
    first_ = "n=" + encoded_name(user_) + ",r=" + nonce_ + (token_ ? ",tokenauth=true" : "");
    return Step::next("n,," + first_);
  }
  if (state_ == State::kChallenged) return client_final_message(challenge);
  if (challenge.starts_with("e="))
    return Step::failed("the server rejected the authentication: " + std::string(challenge.substr(2)));
  const auto signature = attribute(challenge, 'v');
  const auto bytes = signature ? from_base64(*signature) : std::nullopt;
  if (!bytes || !constant_time_equals(*bytes, signature_))
    return Step::failed("Invalid server signature in server final message");
  return Step::done();
}

Step ScramClient::client_final_message(std::string_view message) {
  std::string_view rest = message;
  attribute(rest, 'm');
  const auto nonces = attribute(rest, 'r');
  const auto salt_text = attribute(rest, 's');
  const auto iterations_text = attribute(rest, 'i');
  const auto salt = salt_text ? from_base64(*salt_text) : std::nullopt;
  const auto iterations = iterations_text ? parse_integer_in<int32_t>(*iterations_text, 1) : std::nullopt;
  if (!nonces || !salt || !iterations) return Step::failed("Invalid SCRAM server first message");
  if (!nonces->starts_with(nonce_)) return Step::failed("Invalid server nonce: does not start with client nonce");
  if (*iterations < kScramIterationsMin) {
    return Step::failed("Requested iterations " + std::to_string(*iterations) + " is less than the minimum " +
                        std::to_string(kScramIterationsMin) + " for " + std::string(scram_name(mechanism_)));
  }
  // The server is not authenticated yet, and must not occupy this thread for minutes (RFC 5802, section 9). The limit
  // exceeds kScramIterationsMax, which does not apply to credentials that were written directly to ZooKeeper.
  constexpr int32_t kRequestedIterationsMax = 1'000'000;
  if (*iterations > kRequestedIterationsMax) {
    return Step::failed("Requested iterations " + std::to_string(*iterations) + " is more than the maximum " +
                        std::to_string(kRequestedIterationsMax) + "; set the password again with fewer iterations");
  }
  const std::string salted = salted_password(mechanism_, password_, *salt, *iterations);
  const std::string client_key = hmac(mechanism_, salted, "Client Key");
  const std::string final = "c=" + to_base64("n,,") + ",r=" + std::string(*nonces);
  const std::string all = first_ + "," + std::string(message) + "," + final;
  const std::string proof = exclusive_or(client_key, hmac(mechanism_, digest(mechanism_, client_key), all));
  signature_ = hmac(mechanism_, hmac(mechanism_, salted, "Server Key"), all);
  state_ = State::kProved;
  return Step::next(final + ",p=" + to_base64(proof));
}

}  // namespace kz::sasl
