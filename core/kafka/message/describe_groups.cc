#include "core/kafka/message/describe_groups.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(DescribeGroupsRequest)
KZ_MESSAGE(DescribeGroupsResponse)

}  // namespace kz::kafka
