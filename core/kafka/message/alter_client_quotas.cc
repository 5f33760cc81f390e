#include "core/kafka/message/alter_client_quotas.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(AlterClientQuotasRequest)
KZ_MESSAGE(AlterClientQuotasResponse)

}  // namespace kz::kafka
