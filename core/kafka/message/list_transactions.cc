#include "core/kafka/message/list_transactions.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(ListTransactionsRequest)
KZ_MESSAGE(ListTransactionsResponse)

}  // namespace kz::kafka
