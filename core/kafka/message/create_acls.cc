#include "core/kafka/message/create_acls.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(CreateAclsRequest)
KZ_MESSAGE(CreateAclsResponse)

}  // namespace kz::kafka
