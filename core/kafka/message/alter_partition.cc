#include "core/kafka/message/alter_partition.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(AlterPartitionRequest)
KZ_MESSAGE(AlterPartitionResponse)

}  // namespace kz::kafka
