#include "core/kafka/message/find_coordinator.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(FindCoordinatorRequest)
KZ_MESSAGE(FindCoordinatorResponse)

}  // namespace kz::kafka
