#include "core/kafka/message/describe_producers.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(DescribeProducersRequest)
KZ_MESSAGE(DescribeProducersResponse)

}  // namespace kz::kafka
