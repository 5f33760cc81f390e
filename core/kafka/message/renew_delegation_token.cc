#include "core/kafka/message/renew_delegation_token.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(RenewDelegationTokenRequest)
KZ_MESSAGE(RenewDelegationTokenResponse)

}  // namespace kz::kafka
