#include "core/kafka/message/delete_acls.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(DeleteAclsRequest)
KZ_MESSAGE(DeleteAclsResponse)

}  // namespace kz::kafka
