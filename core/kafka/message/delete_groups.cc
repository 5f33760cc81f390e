#include "core/kafka/message/delete_groups.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(DeleteGroupsRequest)
KZ_MESSAGE(DeleteGroupsResponse)

}  // namespace kz::kafka
