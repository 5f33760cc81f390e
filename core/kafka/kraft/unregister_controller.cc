#include "core/kafka/kraft/unregister_controller.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(UnregisterControllerRequest)
KZ_MESSAGE(UnregisterControllerResponse)

}  // namespace kz::kafka
