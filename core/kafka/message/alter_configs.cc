#include "core/kafka/message/alter_configs.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(AlterConfigsRequest)
KZ_MESSAGE(AlterConfigsResponse)

}  // namespace kz::kafka
