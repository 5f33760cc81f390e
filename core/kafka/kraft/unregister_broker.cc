#include "core/kafka/kraft/unregister_broker.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(UnregisterBrokerRequest)
KZ_MESSAGE(UnregisterBrokerResponse)

}  // namespace kz::kafka
