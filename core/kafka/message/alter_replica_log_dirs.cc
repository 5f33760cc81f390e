#include "core/kafka/message/alter_replica_log_dirs.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(AlterReplicaLogDirsRequest)
KZ_MESSAGE(AlterReplicaLogDirsResponse)

}  // namespace kz::kafka
