#include "core/kafka/message/envelope.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(EnvelopeRequest)
KZ_MESSAGE(EnvelopeResponse)

}  // namespace kz::kafka
