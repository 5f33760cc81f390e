// Rejects SaslHandshake and SaslAuthenticate on connections that are already authenticated or do not use SASL. The SASL
// exchange itself is handled by security/authenticator.h and never reaches these handlers.
// Source: KafkaApis.handleSaslHandshakeRequest, handleSaslAuthenticateRequest @ 3.4.0; KIP-43, KIP-152.
#include "core/broker/api/handlers.h"
#include "core/kafka/message/sasl_authenticate.h"
#include "core/kafka/message/sasl_handshake.h"

namespace kz::broker {

void handle(const Services&, RequestContext& context, kafka::SaslHandshakeRequest&&) {
  context.respond(kafka::SaslHandshakeResponse{.error_code = kafka::ErrorCode::kIllegalSaslState});
}

void handle(const Services&, RequestContext& context, kafka::SaslAuthenticateRequest&&) {
  kafka::SaslAuthenticateResponse response;
  response.error_code = kafka::ErrorCode::kIllegalSaslState;
  response.error_message = "SaslAuthenticate request received after successful authentication";
  context.respond(response);
}

}  // namespace kz::broker
