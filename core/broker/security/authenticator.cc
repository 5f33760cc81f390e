#include "core/broker/security/authenticator.h"

#include <algorithm>

#include "core/bytes/base64.h"
#include "core/kafka/api.h"
#include "core/kafka/message/api_versions.h"
#include "core/kafka/message/sasl_authenticate.h"
#include "core/kafka/message/sasl_handshake.h"
#include "core/sasl/oauth.h"
#include "core/sasl/plain.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

constexpr Duration kReauthIntervalMin = ms(1000);  // minimum interval between re-authentications
constexpr int kApiVersionsRequestsMax = 8;         // before authentication; clients need at most two (KIP-511)
constexpr size_t kNonceRandom = 24;
// The longest session lifetime that a client is told. With Long.MaxValue, librdkafka authenticates again at once.
constexpr int64_t kLoginMaxMs = int64_t{100} * 365 * 24 * 3600 * 1000;

template <class Response>
Chain encode_sasl_response(const kafka::RequestHeader& header, const Response& response) {
  return kafka::encode_response(header.correlation_id, header.api_version, response);
}

template <class Request>
bool readable_version(int16_t version) {
  return version >= Request::kMinVersion && version <= Request::kMaxVersion;
}

// Returns ILLEGAL_SASL_STATE for a request of the login that comes out of order, and nothing for other requests.
Chain illegal_state_response(kafka::RequestHeader header) {
  const auto encode = [&header](auto response) {
    response.error_code = ErrorCode::kIllegalSaslState;
    return encode_sasl_response(header, response);
  };
  if (header.api_key == kafka::ApiVersionsRequest::kApiKey) {
    if (!readable_version<kafka::ApiVersionsRequest>(header.api_version)) header.api_version = 0;  // KIP-511
    return encode(kafka::ApiVersionsResponse());
  }
  const bool handshake = header.api_key == kafka::SaslHandshakeRequest::kApiKey &&
                         readable_version<kafka::SaslHandshakeRequest>(header.api_version);
  return handshake ? encode(kafka::SaslHandshakeResponse()) : Chain();
}

}  // namespace

std::string Authenticator::invalid_credentials() const {
  return std::string("Authentication failed during ") + (authenticated_ ? "re-authentication" : "authentication") +
         " due to invalid credentials with SASL mechanism " + mechanism_->name;
}

Authenticator::Verdict Authenticator::reject(std::string why, Chain reply) {
  state_ = State::kFailed;
  server_.reset();
  return {Verdict::Kind::kReject, std::move(reply), std::move(why)};
}

// Decides what happens to a frame that the connection has received. The empty verdict `{}` passes it on to the request
// handlers. A "bare" token is a frame that holds only SASL bytes, without a Kafka request header.
Authenticator::Verdict Authenticator::take(const Slice& frame, Now now) {
  if (state_ == State::kFailed) return reject("received a request after authentication failed");
  frame_ms_ = now.wall_ms;

  // A client from before KIP-43 sends no handshake. Its first frame is a GSSAPI token.
  const bool bare_gssapi =
      state_ == State::kStart && settings_->kerberos && frame.text().starts_with(sasl::kGssapiFirstByte);
  if (bare_gssapi) {
    mechanism_ = settings_->mechanism(sasl::kGssapi);
    bare_tokens_ = true;
    state_ = State::kAuthenticating;
  }
  login_bytes_ = state_ == State::kAuthenticating ? login_bytes_ + frame.size() : 0;
  if (state_ == State::kAuthenticating && bare_tokens_) return token(frame, now);

  // After authentication, every request passes until the session expires. A SaslHandshake starts a re-authentication.
  if (state_ == State::kComplete) {
    if (!expires_) return {};
    // Only a session that expires can re-authenticate. Otherwise the SaslHandshake handler returns an error.
    Reader peek{frame.bytes()};
    const bool renewal = peek.i16() == kafka::SaslHandshakeRequest::kApiKey &&
                         (!reauthenticated_at_ || now.mono - *reauthenticated_at_ >= kReauthIntervalMin);
    if (!renewal) {
      return now.mono < *expires_ ? Verdict{}
                                  : reject("the session has expired and the client did not re-authenticate");
    }
  }

  Reader reader(frame);
  const auto header = kafka::decode_request_header(reader);
  if (!header) return reject("malformed request before authentication");
  if (state_ == State::kAuthenticating) {
    if (header->api_key == kafka::SaslAuthenticateRequest::kApiKey) return authenticate(*header, reader, now);
    return reject("request " + std::string(kafka::api_name(header->api_key)) +
                      " after SaslHandshake: the client has to send SaslAuthenticate next",
                  illegal_state_response(*header));
  }

  // No exchange is in progress, so only ApiVersions and SaslHandshake are allowed.
  if (header->api_key == kafka::ApiVersionsRequest::kApiKey) {
    if (++api_versions_requests_ <= kApiVersionsRequestsMax) return {};
    return reject("too many ApiVersions requests before authentication");
  }
  if (header->api_key == kafka::SaslHandshakeRequest::kApiKey) return handshake(*header, reader, now);
  return reject("request " + std::string(kafka::api_name(header->api_key)) +
                " before authentication: the client has to use SASL on this listener");
}

Authenticator::Verdict Authenticator::handshake(const kafka::RequestHeader& header, Reader& body, Now now) {
  if (!readable_version<kafka::SaslHandshakeRequest>(header.api_version))
    return reject("unknown version of SaslHandshake");
  const auto request = kafka::decode_body<kafka::SaslHandshakeRequest>(body, header.api_version);
  if (!request) return reject("malformed SaslHandshake");

  kafka::SaslHandshakeResponse response;
  for (const auto& m : settings_->mechanisms) response.mechanisms.push_back(m.name);
  const auto* wanted = settings_->mechanism(request->mechanism);
  if (wanted == nullptr) {
    response.error_code = ErrorCode::kUnsupportedSaslMechanism;
    return reject("the client requested SASL mechanism " + request->mechanism + ", which this listener does not offer",
                  encode_sasl_response(header, response));
  }
  if (authenticated_ && wanted != mechanism_) {
    return reject("SASL mechanism '" + request->mechanism +
                  "' requested by client is not supported for "
                  "re-authentication of mechanism '" +
                  mechanism_->name + "'");
  }

  mechanism_ = wanted;
  bare_tokens_ = header.api_version == 0;
  if (authenticated_) reauthenticated_at_ = now.mono;
  server_ = make_server(*wanted);
  state_ = State::kAuthenticating;
  return {Verdict::Kind::kRespond, encode_sasl_response(header, response), {}};
}

std::unique_ptr<sasl::Server> Authenticator::make_server(const ListenerSecurity::Mechanism& mechanism) const {
  if (mechanism.name == sasl::kGssapi) return nullptr;
  if (const auto scram = sasl::scram_mechanism(mechanism.name)) {
    auto find = [this, scram = *scram](const std::string& name, bool token, sasl::Identity& identity) {
      return token ? credentials_.token_scram(scram, name, frame_ms_, identity) : credentials_.scram(scram, name);
    };
    return std::make_unique<sasl::ScramServer>(*scram, std::move(find), to_base64(random_(kNonceRandom)));
  }
  if (mechanism.name == kOauthBearer) {
    return std::make_unique<sasl::OauthServer>([this](std::string_view token) -> Fallible<sasl::TokenClaims> {
      if (settings_->unsecured_tokens)
        return sasl::check_unsecured_token(token, *settings_->unsecured_tokens, frame_ms_);
      const std::string& url = settings_->issuer->keys_url;
      const auto keys = credentials_.issuer_keys(url);  // token() has checked that they exist
      if (sasl::has_unknown_key_id(token, *keys)) credentials_.request_key_refresh(url);
      return sasl::check_token(token, *keys, settings_->issuer->rules, frame_ms_);
    });
  }
  return std::make_unique<sasl::PlainServer>(
      [&options = mechanism.login.options](const std::string& user, std::string_view password) -> Fallible<void> {
        const auto known = options.find("user_" + user);
        if (known == options.end()) return failure("there is no user " + user);
        if (sasl::constant_time_equals(known->second, password)) return {};
        return failure("the password of " + user + " is wrong");
      });
}

Fallible<void> Authenticator::finish_authentication(const sasl::Identity& peer, Now now) {
  if (authenticated_ && (peer.user != identity_.user || peer.by_token != identity_.by_token)) {
    return failure("Cannot change principals during re-authentication from User." + identity_.user + ": User." +
                   peer.user);
  }

  // The login module's option kzReservedUser names a user who authenticates with a certificate on another listener. A
  // user who may create SASL users must not be able to take that name.
  const auto& options = mechanism_->login.options;
  if (const auto reserved = options.find("kzReservedUser");
      reserved != options.end() && reserved->second == peer.user) {
    return failure("The user name " + peer.user + " is reserved and cannot be used with SASL");
  }

  // SCRAM checked the token one frame earlier, and it may have expired since.
  if (peer.by_token && peer.expires_ms.value_or(INT64_MAX) < now.wall_ms)
    return failure("The delegation token has expired");

  // The session lifetime is the shorter of connections.max.reauth.ms and the credential's remaining lifetime.
  int64_t lifetime = mechanism_->max_reauth_ms;
  if (peer.expires_ms) {
    const int64_t left = std::max<int64_t>(*peer.expires_ms - now.wall_ms, 0);
    lifetime = lifetime > 0 ? std::min(lifetime, left) : left;
  }
  expires_.reset();
  if (peer.expires_ms || mechanism_->max_reauth_ms > 0) expires_ = now.mono + ms(lifetime);
  lifetime_ms_ = std::min(lifetime, kLoginMaxMs);

  if (!authenticated_) identity_ = peer;
  authenticated_ = true;
  state_ = State::kComplete;
  server_.reset();
  return {};
}

Authenticator::Verdict Authenticator::authenticate(const kafka::RequestHeader& header, Reader& body, Now now) {
  if (!readable_version<kafka::SaslAuthenticateRequest>(header.api_version)) {
    return reject("unknown version of SaslAuthenticate");
  }
  const auto request = kafka::decode_body<kafka::SaslAuthenticateRequest>(body, header.api_version);
  if (!request) return reject("malformed SaslAuthenticate");
  correlation_id_ = header.correlation_id;
  api_version_ = header.api_version;
  return token(request->auth_bytes, now);
}

Authenticator::Verdict Authenticator::token(const Slice& bytes, Now now) {
  if (!server_) return {Verdict::Kind::kWait, {}, {}, bytes};

  // Close the connection without a response. Clients then connect again, but an authentication error is fatal to them.
  const auto& issuer = settings_->issuer;
  if (mechanism_->name == kOauthBearer && issuer && !credentials_.issuer_keys(issuer->keys_url))
    return reject("the keys of " + issuer->keys_url + " could not be read yet");

  sasl::Step step = server_->step(bytes.text());
  return respond(std::move(step), sasl::Identity(server_->identity()), now);
}

// If no rule maps the principal, Apache reports success and closes the connection at the first request.
Authenticator::Verdict Authenticator::on_gssapi_step(sasl::GssapiStep step, Now now) {
  if (step.kind != sasl::Step::Kind::kDone) return respond(std::move(step), {}, now);
  auto user = settings_->kerberos->rules.short_name(step.peer.principal, step.peer.default_realm);
  if (user) return respond(std::move(step), {std::move(*user), false, std::nullopt}, now);
  const std::string why = user.error().text() + "; see the broker's sasl.kerberos.principal.to.local.rules";
  return respond(sasl::Step::failed(why, "Authentication failed: " + why), {}, now);
}

Authenticator::Verdict Authenticator::respond(sasl::Step step, const sasl::Identity& peer, Now now) {
  const bool done = step.kind == sasl::Step::Kind::kDone;
  Fallible<void> accepted;
  if (done) accepted = finish_authentication(peer, now);
  if (step.kind == sasl::Step::Kind::kFailed) accepted = failure(std::move(step.why));

  if (bare_tokens_) {
    // SaslHandshake v0 has no error response, so closing the connection signals the failure.
    if (!accepted) return reject(accepted.error().text());
    if (done && mechanism_->name == sasl::kGssapi) return {Verdict::Kind::kNoResponse, {}, {}};
    return {Verdict::Kind::kRespond, Chain(Slice::copy_of(step.token)), {}};
  }

  kafka::SaslAuthenticateResponse response;
  if (!accepted) {
    std::string why = accepted.error().text();
    response.error_code = ErrorCode::kSaslAuthenticationFailed;
    response.error_message = done ? why : step.client_message.empty() ? invalid_credentials() : step.client_message;
    return reject(std::move(why), kafka::encode_response(correlation_id_, api_version_, response));
  }
  response.auth_bytes = Slice::copy_of(step.token);
  if (complete()) response.session_lifetime_ms = lifetime_ms_;
  return {Verdict::Kind::kRespond, kafka::encode_response(correlation_id_, api_version_, response), {}};
}

}  // namespace kz::broker
