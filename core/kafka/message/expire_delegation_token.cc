#include "core/kafka/message/expire_delegation_token.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(ExpireDelegationTokenRequest)
KZ_MESSAGE(ExpireDelegationTokenResponse)

}  // namespace kz::kafka
