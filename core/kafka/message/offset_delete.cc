#include "core/kafka/message/offset_delete.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(OffsetDeleteRequest)
KZ_MESSAGE(OffsetDeleteResponse)

}  // namespace kz::kafka
