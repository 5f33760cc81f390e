#include "core/kafka/message/create_topics.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(CreateTopicsRequest)
KZ_MESSAGE(CreateTopicsResponse)

}  // namespace kz::kafka
