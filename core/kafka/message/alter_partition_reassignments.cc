#include "core/kafka/message/alter_partition_reassignments.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(AlterPartitionReassignmentsRequest)
KZ_MESSAGE(AlterPartitionReassignmentsResponse)

}  // namespace kz::kafka
