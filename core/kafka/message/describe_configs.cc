#include "core/kafka/message/describe_configs.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(DescribeConfigsRequest)
KZ_MESSAGE(DescribeConfigsResponse)

}  // namespace kz::kafka
