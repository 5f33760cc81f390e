#include "core/kafka/message/produce.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(ProduceRequest)
KZ_MESSAGE(ProduceResponse)

}  // namespace kz::kafka
