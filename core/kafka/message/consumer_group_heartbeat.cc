#include "core/kafka/message/consumer_group_heartbeat.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(ConsumerGroupHeartbeatRequest)
KZ_MESSAGE(ConsumerGroupHeartbeatResponse)

}  // namespace kz::kafka
