#include "core/kafka/message/fetch.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(FetchRequest)
KZ_MESSAGE(FetchResponse)

}  // namespace kz::kafka
