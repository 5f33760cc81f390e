#include "core/kafka/message/consumer_group_describe.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(ConsumerGroupDescribeRequest)
KZ_MESSAGE(ConsumerGroupDescribeResponse)

}  // namespace kz::kafka
