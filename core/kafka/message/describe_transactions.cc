#include "core/kafka/message/describe_transactions.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(DescribeTransactionsRequest)
KZ_MESSAGE(DescribeTransactionsResponse)

}  // namespace kz::kafka
