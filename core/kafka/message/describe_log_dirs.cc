#include "core/kafka/message/describe_log_dirs.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(DescribeLogDirsRequest)
KZ_MESSAGE(DescribeLogDirsResponse)

}  // namespace kz::kafka
