#include "core/kafka/message/list_partition_reassignments.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(ListPartitionReassignmentsRequest)
KZ_MESSAGE(ListPartitionReassignmentsResponse)

}  // namespace kz::kafka
