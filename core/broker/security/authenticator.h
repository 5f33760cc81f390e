// Authenticator: the broker side of SASL authentication and re-authentication for one connection. Every frame passes
// through it. Until the client is authenticated, only these sequences are allowed:
//   [ApiVersions] SaslHandshake v1  {SaslAuthenticate}    or    [ApiVersions] SaslHandshake v0  {bare SASL token}
// Clients from before KIP-43 send bare GSSAPI tokens without a handshake.
// Source: SaslServerAuthenticator.java, KafkaChannel.maybeBeginServerReauthentication, SocketServer @ 3.4.0; KIP-43,
// KIP-152, KIP-368. Owner: the connection's reactor.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "core/base/failure.h"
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
  // `credentials` must outlive the authenticator.
  Authenticator(std::shared_ptr<const ListenerSecurity> settings, Credentials& credentials, RandomBytes random)
      : settings_(std::move(settings)), credentials_(credentials), random_(std::move(random)) {}

  struct Verdict {
    enum class Kind : uint8_t {
      kRequest,  // pass the frame to the request handlers
      kRespond,
      kNoResponse,
      kWait,    // pass `token` to the connection's GssapiExchange, and the result to on_gssapi_step()
      kReject,  // after settings().failure_delay_ms, send the response (if any) and close
    } kind = Kind::kRequest;
    Chain response;
    std::string why;  // the reason for a rejection, for the log
    Slice token{};
  };
  Verdict take(const Slice& frame, Now now);
  Verdict on_gssapi_step(sasl::GssapiStep step, Now now);

  bool complete() const { return state_ == State::kComplete; }
  // An estimate of the memory that the login in progress holds: mechanisms keep a few copies of the client's messages.
  size_t retained_bytes() const { return state_ == State::kAuthenticating ? 4 * login_bytes_ : 0; }
  // Set by the first successful authentication. Re-authentication cannot change it.
  const sasl::Identity& identity() const { return identity_; }
  const ListenerSecurity& settings() const { return *settings_; }

 private:
  enum class State : uint8_t { kStart, kAuthenticating, kComplete, kFailed };

  Verdict handshake(const kafka::RequestHeader& header, Reader& body, Now now);
  Verdict authenticate(const kafka::RequestHeader& header, Reader& body, Now now);
  Verdict token(const Slice& bytes, Now now);
  // `peer` is the authenticated user if the step is the last one.
  Verdict respond(sasl::Step step, const sasl::Identity& peer, Now now);
  std::unique_ptr<sasl::Server> make_server(const ListenerSecurity::Mechanism& mechanism) const;
  // Finishes an authentication that the mechanism accepted, and sets the session's expiration time. Fails if it must
  // be rejected anyway.
  Fallible<void> finish_authentication(const sasl::Identity& peer, Now now);
  Verdict reject(std::string why, Chain response = {});
  std::string invalid_credentials() const;

  const std::shared_ptr<const ListenerSecurity> settings_;
  Credentials& credentials_;
  const RandomBytes random_;
  State state_ = State::kStart;
  bool authenticated_ = false;  // if set, the current exchange is a re-authentication
  bool bare_tokens_ = false;
  const ListenerSecurity::Mechanism* mechanism_ = nullptr;
  std::unique_ptr<sasl::Server> server_;  // null for GSSAPI
  int32_t correlation_id_ = 0;            // of the last SaslAuthenticate request
  int16_t api_version_ = 0;               // likewise
  size_t login_bytes_ = 0;                // received since the handshake
  int api_versions_requests_ = 0;         // before authentication
  sasl::Identity identity_;
  int64_t frame_ms_ = 0;                         // arrival of the latest frame; a client may pause between frames
  int64_t lifetime_ms_ = 0;                      // session lifetime sent to the client; 0 for unlimited
  std::optional<TimePoint> expires_;             // a request after this time closes the connection
  std::optional<TimePoint> reauthenticated_at_;  // start of the last re-authentication
};

}  // namespace kz::broker
