#include "core/kafka/message/update_metadata.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(UpdateMetadataRequest)
KZ_MESSAGE(UpdateMetadataResponse)

}  // namespace kz::kafka
