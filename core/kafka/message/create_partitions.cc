#include "core/kafka/message/create_partitions.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(CreatePartitionsRequest)
KZ_MESSAGE(CreatePartitionsResponse)

}  // namespace kz::kafka
