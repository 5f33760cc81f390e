#include "core/client/sasl_login.h"

#include <memory>
#include <utility>

#include "core/bytes/base64.h"
#include "core/kafka/message/sasl_authenticate.h"
#include "core/kafka/message/sasl_handshake.h"
#include "core/sasl/oauth.h"
#include "core/sasl/plain.h"
#include "core/sasl/scram.h"
#include "core/text/join.h"
#include "core/text/text.h"

namespace kz::client {

using kafka::ErrorCode;

namespace {

constexpr size_t kClientNonceRandom = 24;

std::string option_of(const zk::JaasEntry& login, const char* name) {
  const auto it = login.options.find(name);
  return it == login.options.end() ? "" : it->second;
}

std::map<std::string, std::string> extensions_of(const zk::JaasEntry& login) {
  std::map<std::string, std::string> out;
  for (const auto& [name, value] : login.options) {
    if (name.starts_with("extension_") || name.starts_with("unsecuredLoginExtension_"))
      out[name.substr(name.find('_') + 1)] = value;
  }
  return out;
}

constexpr const char* kCheckLoginRemedy =
    "check sasl.mechanism and the credentials in sasl.jaas.config in the client's properties";

std::unexpected<Rejection> rejected(ErrorCode code, std::string message, const char* remedy = kCheckLoginRemedy) {
  if (code == ErrorCode::kIllegalSaslState)
    remedy = "this listener does not use SASL; use the port of a SASL listener, or remove security.protocol";
  return std::unexpected(Rejection{std::string(kafka::error_exception(code)), std::move(message), remedy});
}

// One authentication in progress. The connection owns it.
struct Exchange : std::enable_shared_from_this<Exchange> {
  Exchange(BrokerConnections& c, BrokerId n, LoginDone d, std::string name)
      : connections(c), node(n), done(std::move(d)), mechanism_name(std::move(name)) {}

  BrokerConnections& connections;
  const BrokerId node;
  LoginDone done;
  const std::string mechanism_name;
  // One of these two is set.
  std::unique_ptr<sasl::Client> mechanism;
  std::unique_ptr<sasl::GssapiExchange> gssapi;
  int64_t lifetime_ms = 0;  // the session lifetime from the broker's last response

  void begin() {
    kafka::SaslHandshakeRequest request;
    request.mechanism = mechanism_name;
    // Connection errors are reported through the loss listener, not here.
    connections.send<kafka::SaslHandshakeRequest, kafka::SaslHandshakeResponse>(
        node, std::move(request), {.min_version = 1, .login = true},
        [weak = weak_from_this()](Result<kafka::SaslHandshakeResponse> response, int16_t) {
          const auto self = weak.lock();
          if (!self) return;
          if (response) return self->on_handshake(*response);
          if (response.error().code != Errc::kUnsupportedVersion) return;
          self->done(rejected(ErrorCode::kUnsupportedVersion, "The broker does not support SaslHandshake version 1"));
        });
  }

  // Waits for the first token, which another thread fetches. The connection's set-up timeout ends the wait.
  void begin_with_token(const SaslAccount& account) {
    constexpr Duration kTokenPollInterval = ms(5);
    auto token = account.token();
    if (token) {
      mechanism = std::make_unique<sasl::OauthClient>(std::move(*token), extensions_of(account.login));
      return begin();
    }
    if (token.error().code != Errc::kWouldBlock) {
      return done(rejected(ErrorCode::kSaslAuthenticationFailed, "no OAuth token: " + token.error().text(),
                           "check sasl.oauthbearer.token.endpoint.url and the options in sasl.jaas.config"));
    }
    connections.executor().after(kTokenPollInterval, [weak = weak_from_this(), account] {
      if (const auto self = weak.lock()) self->begin_with_token(account);
    });
  }

  void on_handshake(const kafka::SaslHandshakeResponse& response) {
    if (response.error_code == ErrorCode::kNone) return advance({});
    const std::string offered = join(response.mechanisms, ", ");
    if (response.error_code == ErrorCode::kUnsupportedSaslMechanism) {
      return done(rejected(response.error_code, "Client SASL mechanism '" + mechanism_name +
                                                    "' not enabled in the server, enabled mechanisms are [" + offered +
                                                    "]"));
    }
    done(rejected(response.error_code, "Unexpected handshake request with client mechanism " + mechanism_name +
                                           ", enabled mechanisms are [" + offered + "]"));
  }

  void advance(std::string_view challenge) { gssapi ? gssapi->step(challenge) : on_step(mechanism->step(challenge)); }

  void on_step(const sasl::Step& step) {
    if (step.kind == sasl::Step::Kind::kFailed)
      return done(rejected(ErrorCode::kSaslAuthenticationFailed, step.why, gssapi ? "" : kCheckLoginRemedy));
    if (step.kind == sasl::Step::Kind::kDone) return done(lifetime_ms);
    kafka::SaslAuthenticateRequest request;
    request.auth_bytes = Slice::copy_of(step.token);
    connections.send<kafka::SaslAuthenticateRequest, kafka::SaslAuthenticateResponse>(
        node, std::move(request), {.login = true},
        [weak = weak_from_this()](Result<kafka::SaslAuthenticateResponse> response, int16_t) {
          if (const auto self = weak.lock(); self && response) self->on_authenticate_response(*response);
        });
  }

  void on_authenticate_response(const kafka::SaslAuthenticateResponse& response) {
    if (response.error_code != ErrorCode::kNone) {
      if (gssapi) gssapi->on_rejected();
      const std::string text = response.error_message.value_or("");
      return done(rejected(response.error_code,
                           text.empty() ? std::string(kafka::error_message(response.error_code)) : text,
                           gssapi ? "the broker's log has the reason" : kCheckLoginRemedy));
    }
    lifetime_ms = response.session_lifetime_ms;
    advance(response.auth_bytes.text());
  }
};

}  // namespace

Fallible<SaslAccount> sasl_account(const std::string& mechanism, const std::string& jaas_config) {
  auto login = zk::parse_jaas_config(jaas_config);
  if (!login) {
    return failure(
        "sasl.jaas.config: " + login.error().text() +
        "; expected one login module with its options, followed by a semicolon, such as "
        "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"alice\" password=\"...\";");
  }
  return sasl_account(mechanism, std::move(*login));
}

Fallible<SaslAccount> sasl_account(const std::string& mechanism, zk::JaasEntry login) {
  const bool has_kerberos = login.module == sasl::kKerberosLoginModule;
  if (mechanism == sasl::kGssapi && !has_kerberos) {
    return failure("sasl.mechanism=GSSAPI, which is the default, needs Krb5LoginModule; for " + login.module +
                   ", set sasl.mechanism to PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER");
  }
  if (has_kerberos && mechanism != sasl::kGssapi)
    return failure("sasl.mechanism=" + mechanism + ": Krb5LoginModule needs sasl.mechanism=GSSAPI");
  if (has_kerberos || mechanism == "OAUTHBEARER") return SaslAccount{mechanism, std::move(login), {}};
  if (mechanism != "PLAIN" && !sasl::scram_mechanism(mechanism)) {
    return failure("sasl.mechanism=" + mechanism +
                   ": unsupported mechanism (allowed: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER, GSSAPI)");
  }
  if (!login.options.contains("username") || !login.options.contains("password")) {
    return failure("sasl.jaas.config: username=\"...\" and password=\"...\" are missing");
  }
  return SaslAccount{mechanism, std::move(login), {}};
}

Login sasl_login(SaslAccount account, RandomBytes random) {
  return [account = std::move(account), random = std::move(random)](BrokerConnections& connections, BrokerId node,
                                                                    LoginDone done) -> std::shared_ptr<void> {
    const std::string user = option_of(account.login, "username"), password = option_of(account.login, "password");
    const auto exchange = std::make_shared<Exchange>(connections, node, std::move(done), account.mechanism);

    if (account.kerberos) {
      exchange->gssapi = account.kerberos(connections.state(node).address.host, connections.executor(),
                                          [weak = std::weak_ptr(exchange)](const sasl::GssapiStep& step) {
                                            if (const auto self = weak.lock()) self->on_step(step);
                                          });
    } else if (const auto scram = sasl::scram_mechanism(account.mechanism)) {
      const bool token = equals_ignore_case(option_of(account.login, "tokenauth"), "true");
      exchange->mechanism =
          std::make_unique<sasl::ScramClient>(*scram, user, password, token, to_base64(random(kClientNonceRandom)));
    } else if (account.token) {
      exchange->begin_with_token(account);
      return exchange;
    } else {
      exchange->mechanism = std::make_unique<sasl::PlainClient>(user, password);
    }

    exchange->begin();
    return exchange;
  };
}

}  // namespace kz::client
