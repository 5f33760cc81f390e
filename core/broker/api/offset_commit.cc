// OffsetCommit. Source: KafkaApis.handleOffsetCommitRequest @ 3.4.0; KIP-211. Version 0, which old brokers took to
// ZooKeeper, stores in __consumer_offsets like the others.
#include "core/kafka/message/offset_commit.h"

#include "core/base/later_by.h"
#include "core/broker/api/handlers.h"
#include "core/broker/api/take_offsets.h"
#include "core/broker/group/coordinator.h"

namespace kz::broker {

using kafka::ErrorCode;
using kafka::OffsetCommitRequest;
using kafka::OffsetCommitResponse;

void handle(const Services& services, RequestContext& context, OffsetCommitRequest&& request) {
  const int64_t now_ms = context.now().wall_ms;
  OffsetCommitResponse response;
  const auto when = [&](CommittedOffset& value, const auto& partition) {
    value.commit_ms = partition.commit_timestamp == -1 ? now_ms : partition.commit_timestamp;
    if (request.retention_time_ms >= 0) value.expire_ms = later_by(now_ms, request.retention_time_ms);
  };
  OffsetMap offsets = take_offsets(*services.broker.image(), request, response, when);
  if (offsets.empty()) {
    context.respond(response);
    return;
  }
  const Caller from = caller_of(context);
  auto later = std::make_shared<RequestContext>(context.respond_later());
  services.groups->commit(request.group_id, request.member_id, request.group_instance_id, request.generation_id,
                          std::move(offsets), from,
                          [later, response = std::move(response)](const OffsetCodes& codes) mutable {
                            for (auto& topic : response.topics) {
                              for (auto& p : topic.partitions) {
                                if (p.error_code != ErrorCode::kNone) continue;
                                const auto it = codes.find({topic.name, p.partition_index});
                                if (it != codes.end()) p.error_code = it->second;
                              }
                            }
                            later->respond(response);
                          });
}

}  // namespace kz::broker
