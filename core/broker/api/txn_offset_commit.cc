// Handles TxnOffsetCommit. Source: KafkaApis.handleTxnOffsetCommitRequest @ 3.4.0; KIP-447 (member id, v3).
#include "core/kafka/message/txn_offset_commit.h"

#include "core/broker/api/handlers.h"
#include "core/broker/api/take_offsets.h"
#include "core/broker/group/coordinator.h"

namespace kz::broker {

using kafka::ErrorCode;

void handle(const Services& services, RequestContext& context, kafka::TxnOffsetCommitRequest&& request) {
  const Caller from = caller_of(context);
  kafka::TxnOffsetCommitResponse response;
  const auto set_times = [&](CommittedOffset& value, const auto&) { value.commit_ms = from.now.wall_ms; };
  OffsetMap offsets = take_offsets(*services.broker.image(), request, response, set_times);
  if (offsets.empty()) {
    context.respond(response);
    return;
  }
  // Producers before 2.3 may fail on COORDINATOR_LOAD_IN_PROGRESS.
  const bool knows_loading = context.version() >= 2;
  auto later = std::make_shared<RequestContext>(context.respond_later());
  services.groups->commit_in_txn(
      request.group_id, request.member_id, request.group_instance_id, request.generation_id,
      {request.producer_id, request.producer_epoch}, std::move(offsets), from,
      [later, knows_loading, response = std::move(response)](const OffsetCodes& codes) mutable {
        for (auto& topic : response.topics) {
          for (auto& p : topic.partitions) {
            const auto it = codes.find({topic.name, p.partition_index});
            if (it == codes.end()) continue;
            const bool unsupported = it->second == ErrorCode::kCoordinatorLoadInProgress && !knows_loading;
            p.error_code = unsupported ? ErrorCode::kCoordinatorNotAvailable : it->second;
          }
        }
        later->respond(response);
      });
}

}  // namespace kz::broker
