#include "core/kafka/message/sync_group.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(SyncGroupRequest)
KZ_MESSAGE(SyncGroupResponse)

}  // namespace kz::kafka
