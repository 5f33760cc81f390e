#include "core/kafka/message/allocate_producer_ids.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(AllocateProducerIdsRequest)
KZ_MESSAGE(AllocateProducerIdsResponse)

}  // namespace kz::kafka
