#include "core/kafka/message/sasl_handshake.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(SaslHandshakeRequest)
KZ_MESSAGE(SaslHandshakeResponse)

}  // namespace kz::kafka
