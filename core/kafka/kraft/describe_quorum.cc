#include "core/kafka/kraft/describe_quorum.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(DescribeQuorumRequest)
KZ_MESSAGE(DescribeQuorumResponse)

}  // namespace kz::kafka
