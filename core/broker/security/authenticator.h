// Authenticator: the SASL login of one connection, as the broker sees it, and its renewals. Frames go through it until
// the client is known:
//   [ApiVersions] SaslHandshake v1  {SaslAuthenticate}    or    [ApiVersions] SaslHandshake v0  {bare SASL token}
// Source: SaslServerAuthenticator.java, KafkaChannel.maybeBeginServerReauthentication, SocketServer @ 3.4.0; KIP-43,
// KIP-152, KIP-368. Owner: the connection's reactor.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "core/base/random_bytes.h"
#include "core/base/time.h"
#include "core/broker/security/credentials.h"
#include "core/broker/security/listener_security.h"
#include "core/bytes/slab.h"
#include "core/kafka/header.h"
#include "core/sasl/mechanism.h"

namespace kz::broker {

class Authenticator {
 public:
  // credentials outlives the object.
  Authenticator(std::shared_ptr<const ListenerSecurity> settings, Credentials& credentials, RandomBytes random)
      : settings_(std::move(settings)), credentials_(credentials), random_(std::move(random)) {}

  struct Verdict {
    enum class Kind : uint8_t {
      kRequest,  // for the handlers
      kAnswer,
      kRefuse,  // the answer, if there is one, after settings().failure_delay_ms; then the connection ends
    } kind = Kind::kRequest;
    Chain answer;
    std::string why;  // of kRefuse, for the log: what was wrong
  };
  Verdict take(const Slice& frame, Now now);

  bool complete() const { return state_ == State::kComplete; }
  // An estimate of the memory that the login in progress holds: mechanisms keep a few copies of the client's messages.
  size_t retained_bytes() const { return server_ ? 4 * login_bytes_ : 0; }
  // After the first login; the same for the connection's life.
  const sasl::Identity& identity() const { return identity_; }
  const ListenerSecurity& settings() const { return *settings_; }

 private:
  enum class State : uint8_t { kStart, kAuthenticating, kComplete, kFailed };

  Verdict handshake(const kafka::RequestHeader& header, Reader& body, Now now);
  Verdict authenticate(const kafka::RequestHeader& header, Reader& body, Now now);
  Verdict token(const Slice& bytes, Now now);
  std::unique_ptr<sasl::Server> make_server(const ListenerSecurity::Mechanism& mechanism) const;
  // What is wrong with a login that the mechanism accepts; sets until when it holds.
  std::string conclude(Now now);
  Verdict refuse(std::string why, Chain answer = {});
  std::string invalid_credentials() const;

  const std::shared_ptr<const ListenerSecurity> settings_;
  Credentials& credentials_;
  const RandomBytes random_;
  State state_ = State::kStart;
  bool known_ = false;  // a first login succeeded: this one renews it
  bool bare_tokens_ = false;
  const ListenerSecurity::Mechanism* mechanism_ = nullptr;
  std::unique_ptr<sasl::Server> server_;
  size_t login_bytes_ = 0;         // received since the handshake
  int api_versions_requests_ = 0;  // before the login
  sasl::Identity identity_;
  int64_t frame_ms_ = 0;              // when the login's latest frame came: a client may wait between them
  int64_t lifetime_ms_ = 0;           // as told to the client; 0: for ever
  std::optional<TimePoint> expires_;  // then the connection is closed, at the next request
  std::optional<TimePoint> renewed_;  // when the last renewal began
};

}  // namespace kz::broker
