#include "core/kafka/message/init_producer_id.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(InitProducerIdRequest)
KZ_MESSAGE(InitProducerIdResponse)

}  // namespace kz::kafka
