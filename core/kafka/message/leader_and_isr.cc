#include "core/kafka/message/leader_and_isr.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(LeaderAndIsrRequest)
KZ_MESSAGE(LeaderAndIsrResponse)

}  // namespace kz::kafka
