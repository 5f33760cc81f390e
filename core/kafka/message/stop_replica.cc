#include "core/kafka/message/stop_replica.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(StopReplicaRequest)
KZ_MESSAGE(StopReplicaResponse)

}  // namespace kz::kafka
