#include "core/kafka/message/describe_client_quotas.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(DescribeClientQuotasRequest)
KZ_MESSAGE(DescribeClientQuotasResponse)

}  // namespace kz::kafka
