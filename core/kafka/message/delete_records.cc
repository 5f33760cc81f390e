#include "core/kafka/message/delete_records.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(DeleteRecordsRequest)
KZ_MESSAGE(DeleteRecordsResponse)

}  // namespace kz::kafka
