#include "core/kafka/storage_format/transaction_records.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(TransactionLogKey)
KZ_MESSAGE(TransactionLogValue)

}  // namespace kz::kafka
