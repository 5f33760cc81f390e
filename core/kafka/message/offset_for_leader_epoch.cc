#include "core/kafka/message/offset_for_leader_epoch.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(OffsetForLeaderEpochRequest)
KZ_MESSAGE(OffsetForLeaderEpochResponse)

}  // namespace kz::kafka
