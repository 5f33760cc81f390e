#include "core/kafka/message/heartbeat.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(HeartbeatRequest)
KZ_MESSAGE(HeartbeatResponse)

}  // namespace kz::kafka
