#include "core/kafka/message/describe_acls.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(DescribeAclsRequest)
KZ_MESSAGE(DescribeAclsResponse)

}  // namespace kz::kafka
