#include "core/kafka/kraft/list_config_resources.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(ListConfigResourcesRequest)
KZ_MESSAGE(ListConfigResourcesResponse)

}  // namespace kz::kafka
