#include "core/kafka/message/end_txn.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(EndTxnRequest)
KZ_MESSAGE(EndTxnResponse)

}  // namespace kz::kafka
