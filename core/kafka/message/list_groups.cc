#include "core/kafka/message/list_groups.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(ListGroupsRequest)
KZ_MESSAGE(ListGroupsResponse)

}  // namespace kz::kafka
