#include "core/kafka/message/describe_cluster.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(DescribeClusterRequest)
KZ_MESSAGE(DescribeClusterResponse)

}  // namespace kz::kafka
