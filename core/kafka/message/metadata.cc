#include "core/kafka/message/metadata.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(MetadataRequest)
KZ_MESSAGE(MetadataResponse)

}  // namespace kz::kafka
