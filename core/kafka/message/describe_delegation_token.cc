#include "core/kafka/message/describe_delegation_token.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(DescribeDelegationTokenRequest)
KZ_MESSAGE(DescribeDelegationTokenResponse)

}  // namespace kz::kafka
