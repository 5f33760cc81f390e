#include "core/kafka/message/add_partitions_to_txn.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(AddPartitionsToTxnRequest)
KZ_MESSAGE(AddPartitionsToTxnResponse)

}  // namespace kz::kafka
