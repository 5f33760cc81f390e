#include "core/kafka/kraft/raft_voters.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(AddRaftVoterRequest)
KZ_MESSAGE(AddRaftVoterResponse)
KZ_MESSAGE(RemoveRaftVoterRequest)
KZ_MESSAGE(RemoveRaftVoterResponse)

}  // namespace kz::kafka
