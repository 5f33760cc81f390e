#include "core/kafka/kraft/describe_quorum.h"
#include "core/kafka/kraft/list_config_resources.h"
#include "core/kafka/kraft/raft_voters.h"
#include "core/kafka/kraft/unregister_broker.h"
#include "core/kafka/kraft/unregister_controller.h"
#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(DescribeQuorumRequest)
KZ_MESSAGE(DescribeQuorumResponse)
KZ_MESSAGE(ListConfigResourcesRequest)
KZ_MESSAGE(ListConfigResourcesResponse)
KZ_MESSAGE(AddRaftVoterRequest)
KZ_MESSAGE(AddRaftVoterResponse)
KZ_MESSAGE(RemoveRaftVoterRequest)
KZ_MESSAGE(RemoveRaftVoterResponse)
KZ_MESSAGE(UnregisterBrokerRequest)
KZ_MESSAGE(UnregisterBrokerResponse)
KZ_MESSAGE(UnregisterControllerRequest)
KZ_MESSAGE(UnregisterControllerResponse)

}  // namespace kz::kafka
