#include "core/kafka/message/api_versions.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(ApiVersionsRequest)
KZ_MESSAGE(ApiVersionsResponse)

}  // namespace kz::kafka
