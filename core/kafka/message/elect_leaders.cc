#include "core/kafka/message/elect_leaders.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(ElectLeadersRequest)
KZ_MESSAGE(ElectLeadersResponse)

}  // namespace kz::kafka
