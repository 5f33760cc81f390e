#include "core/kafka/message/add_offsets_to_txn.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(AddOffsetsToTxnRequest)
KZ_MESSAGE(AddOffsetsToTxnResponse)

}  // namespace kz::kafka
