#include "core/kafka/message/offset_commit.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(OffsetCommitRequest)
KZ_MESSAGE(OffsetCommitResponse)

}  // namespace kz::kafka
