#include "core/kafka/message/incremental_alter_configs.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(IncrementalAlterConfigsRequest)
KZ_MESSAGE(IncrementalAlterConfigsResponse)

}  // namespace kz::kafka
