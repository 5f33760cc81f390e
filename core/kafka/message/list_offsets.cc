#include "core/kafka/message/list_offsets.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(ListOffsetsRequest)
KZ_MESSAGE(ListOffsetsResponse)

}  // namespace kz::kafka
