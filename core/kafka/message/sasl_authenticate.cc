#include "core/kafka/message/sasl_authenticate.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(SaslAuthenticateRequest)
KZ_MESSAGE(SaslAuthenticateResponse)

}  // namespace kz::kafka
