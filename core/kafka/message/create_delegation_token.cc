#include "core/kafka/message/create_delegation_token.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(CreateDelegationTokenRequest)
KZ_MESSAGE(CreateDelegationTokenResponse)

}  // namespace kz::kafka
