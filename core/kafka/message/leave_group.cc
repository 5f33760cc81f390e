#include "core/kafka/message/leave_group.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(LeaveGroupRequest)
KZ_MESSAGE(LeaveGroupResponse)

}  // namespace kz::kafka
