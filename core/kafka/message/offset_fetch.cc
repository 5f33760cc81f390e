#include "core/kafka/message/offset_fetch.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(OffsetFetchRequest)
KZ_MESSAGE(OffsetFetchResponse)

}  // namespace kz::kafka
