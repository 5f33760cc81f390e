#include "core/kafka/message/controlled_shutdown.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(ControlledShutdownRequest)
KZ_MESSAGE(ControlledShutdownResponse)

}  // namespace kz::kafka
