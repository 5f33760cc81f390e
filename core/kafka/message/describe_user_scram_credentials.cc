#include "core/kafka/message/describe_user_scram_credentials.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(DescribeUserScramCredentialsRequest)
KZ_MESSAGE(DescribeUserScramCredentialsResponse)

}  // namespace kz::kafka
