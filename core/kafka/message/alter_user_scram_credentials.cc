#include "core/kafka/message/alter_user_scram_credentials.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(AlterUserScramCredentialsRequest)
KZ_MESSAGE(AlterUserScramCredentialsResponse)

}  // namespace kz::kafka
