#include "core/kafka/message/txn_offset_commit.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(TxnOffsetCommitRequest)
KZ_MESSAGE(TxnOffsetCommitResponse)

}  // namespace kz::kafka
