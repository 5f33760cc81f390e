#include "core/kafka/message/delete_topics.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(DeleteTopicsRequest)
KZ_MESSAGE(DeleteTopicsResponse)

}  // namespace kz::kafka
