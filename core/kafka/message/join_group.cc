#include "core/kafka/message/join_group.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(JoinGroupRequest)
KZ_MESSAGE(JoinGroupResponse)

}  // namespace kz::kafka
