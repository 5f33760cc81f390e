#include "core/broker/api/table.h"

#include <algorithm>
#include <array>
#include <memory>

#include "core/base/log.h"
#include "core/broker/api/authorize/access.h"
#include "core/broker/api/authorize/authorize.h"
#include "core/broker/api/confirm_coordinator.h"
#include "core/broker/api/handlers.h"
#include "core/broker/metrics/request_times.h"
#include "core/kafka/decode_request.h"
#include "core/kafka/message/all.h"

namespace kz::broker {
namespace {

// A request whose decoded form does not fit into the budget yet. It keeps only its bytes, and is decoded again later.
struct WaitingRequest {
  const Services& services;
  RequestContext context;
  Slice body;
  size_t weight = 0;     // in bytes
  bool no_acks = false;  // a Produce request whose client waits for no response
};

// The connection reads no further request meanwhile. Call it on the reactor.
void wait_for_memory(std::shared_ptr<WaitingRequest> request, Duration waited = {}) {
  constexpr Duration kRetryAfter = ms(20), kWarnAfter = ms(500);
  RequestContext& context = request->context;
  const log::Logger logger("kafka.server.KafkaApis");
  if (context.session().closed()) {
    // No budget would bound the requests of closed connections.
    if (request->no_acks) {
      logger.warn(
          "Dropped batches of a Produce request with acks=0 from {}: the connection is closed, and the memory for "
          "requests is in use",
          context.describe_client());
    }
    return;
  }

  if (context.reserve(request->weight)) {
    Reader body(request->body);
    // These bytes have been decoded before, so this cannot fail.
    (void)find_served_api(context.header().api_key)->handle(request->services, context, body);
    return;
  }

  if (waited == kWarnAfter) {
    logger.warn(
        "Not reading from {} until memory for requests is free: its {} request needs {} bytes when it is decoded",
        context.describe_client(), kafka::api_name(context.header().api_key), request->weight);
  }
  context.reactor().after(kRetryAfter, [request, next = waited + kRetryAfter] { wait_for_memory(request, next); });
}

template <class Request>
void handle_authorized(const Services& services, RequestContext& context, Request& request) {
  if constexpr (requires(CoordinatorsInDoubt& out) { add_coordinators(request, out); }) {
    CoordinatorsInDoubt in_doubt(services.broker, context);
    add_coordinators(request, in_doubt);
    if (!in_doubt.empty()) {
      auto resume = [&services, waiting = std::move(request)](RequestContext& later, bool confirmed) mutable {
        if (confirmed) return handle(services, later, std::move(waiting));
        later.respond(unconfirmed_response(waiting, later.version()));
      };
      return std::move(in_doubt).confirm(context.respond_later(), std::move(resume));
    }
  }
  handle(services, context, std::move(request));
}

template <class Request>
Status decode_and_handle(const Services& services, RequestContext& context, Reader& body) {
  const MemoryBudget& budget = services.broker.resources().requests(context.session().traffic_class());
  // Only Produce shares the frame's memory. Otherwise a few retained bytes would keep the whole frame alive.
  kafka::RequestDecoding decoding{.weight_max = std::min(kafka::kMessageWeightMax, budget.limit()),
                                  .share_frame = std::is_same_v<Request, kafka::ProduceRequest>};
  Reader unread = body;
  KZ_TRY(Request request, kafka::decode_request_body<Request>(body, context.version(), decoding));

  // A request that has waited has its reservation already.
  if (context.reserved_bytes() == 0 && !context.reserve(decoding.weight)) {
    bool no_acks = false;
    if constexpr (std::is_same_v<Request, kafka::ProduceRequest>) no_acks = request.acks == 0;

    // The frame is charged to the connection, so that waiting requests do not keep others from being read.
    context.park(context.request_bytes());
    wait_for_memory(std::make_shared<WaitingRequest>(services, std::move(context), unread.slice(unread.remaining()),
                                                     decoding.weight, no_acks));
    return {};
  }

  if constexpr (std::is_same_v<Request, kafka::FetchRequest>) {
    // Authorization, quotas and the handler all read replica_id, so they cannot disagree about who is fetching.
    if (context.version() >= Request::kReplicaStateSince) request.replica_id = request.replica_state.replica_id;
  }
  if (!services.broker.security().authorizer() || authorize(Access(services.broker, context), request)) {
    handle_authorized(services, context, request);
  }
  return {};
}

template <class Request, class Response, int16_t kMin, int16_t kMax>
constexpr ServedApi served_api() {
  static_assert(kMin <= kMax);
  static_assert(Request::kMinVersion <= kMin && kMax <= Request::kMaxVersion, "the codec must decode every version");
  static_assert(Response::kMinVersion <= kMin && kMax <= Response::kMaxVersion, "the codec must encode every version");
  return {Request::kApiKey, kMin, kMax, decode_and_handle<Request>};
}

// The ranges are those of Apache Kafka 3.9.1 in ZooKeeper mode. Raise one only when its handler implements the new
// version. Envelope is not served, because it only forwards requests to a KRaft controller.
#define KZ_SERVE(name, min, max) served_api<kafka::name##Request, kafka::name##Response, min, max>()
constexpr std::array kServed{
    KZ_SERVE(Produce, 0, 11),
    KZ_SERVE(Fetch, 0, 17),
    KZ_SERVE(ListOffsets, 0, 9),
    KZ_SERVE(Metadata, 0, 12),
    KZ_SERVE(LeaderAndIsr, 0, 7),
    KZ_SERVE(StopReplica, 0, 4),
    KZ_SERVE(UpdateMetadata, 0, 8),
    KZ_SERVE(ControlledShutdown, 0, 3),
    KZ_SERVE(OffsetCommit, 0, 9),
    KZ_SERVE(OffsetFetch, 0, 9),
    KZ_SERVE(FindCoordinator, 0, 6),
    KZ_SERVE(JoinGroup, 0, 9),
    KZ_SERVE(Heartbeat, 0, 4),
    KZ_SERVE(LeaveGroup, 0, 5),
    KZ_SERVE(SyncGroup, 0, 5),
    KZ_SERVE(DescribeGroups, 0, 5),
    KZ_SERVE(ListGroups, 0, 5),
    KZ_SERVE(SaslHandshake, 0, 1),
    KZ_SERVE(ApiVersions, 0, 4),
    KZ_SERVE(CreateTopics, 0, 7),
    KZ_SERVE(DeleteTopics, 0, 6),
    KZ_SERVE(DeleteRecords, 0, 2),
    KZ_SERVE(InitProducerId, 0, 5),
    KZ_SERVE(OffsetForLeaderEpoch, 0, 4),
    KZ_SERVE(AddPartitionsToTxn, 0, 5),
    KZ_SERVE(AddOffsetsToTxn, 0, 4),
    KZ_SERVE(EndTxn, 0, 4),
    KZ_SERVE(WriteTxnMarkers, 0, 1),
    KZ_SERVE(TxnOffsetCommit, 0, 4),
    KZ_SERVE(DescribeAcls, 0, 3),
    KZ_SERVE(CreateAcls, 0, 3),
    KZ_SERVE(DeleteAcls, 0, 3),
    KZ_SERVE(DescribeConfigs, 0, 4),
    KZ_SERVE(AlterConfigs, 0, 2),
    KZ_SERVE(AlterReplicaLogDirs, 0, 2),
    KZ_SERVE(DescribeLogDirs, 0, 4),
    KZ_SERVE(SaslAuthenticate, 0, 2),
    KZ_SERVE(CreatePartitions, 0, 3),
    KZ_SERVE(CreateDelegationToken, 0, 3),
    KZ_SERVE(RenewDelegationToken, 0, 2),
    KZ_SERVE(ExpireDelegationToken, 0, 2),
    KZ_SERVE(DescribeDelegationToken, 0, 3),
    KZ_SERVE(DeleteGroups, 0, 2),
    KZ_SERVE(ElectLeaders, 0, 2),
    KZ_SERVE(IncrementalAlterConfigs, 0, 1),
    KZ_SERVE(AlterPartitionReassignments, 0, 0),
    KZ_SERVE(ListPartitionReassignments, 0, 0),
    KZ_SERVE(OffsetDelete, 0, 0),
    KZ_SERVE(DescribeClientQuotas, 0, 1),
    KZ_SERVE(AlterClientQuotas, 0, 1),
    KZ_SERVE(DescribeUserScramCredentials, 0, 0),
    KZ_SERVE(AlterUserScramCredentials, 0, 0),
    KZ_SERVE(AlterPartition, 0, 3),
    KZ_SERVE(UpdateFeatures, 0, 1),
    KZ_SERVE(DescribeCluster, 0, 1),
    KZ_SERVE(DescribeProducers, 0, 0),
    KZ_SERVE(DescribeTransactions, 0, 0),
    KZ_SERVE(ListTransactions, 0, 1),
    KZ_SERVE(AllocateProducerIds, 0, 0),
    // As in Kafka 4.4. Clients cache the ranges, so these are advertised even while ConsumerProtocolGate rejects them.
    KZ_SERVE(ConsumerGroupHeartbeat, 0, 1),
    KZ_SERVE(ConsumerGroupDescribe, 0, 1),
};
#undef KZ_SERVE
static_assert(std::ranges::is_sorted(kServed, {}, &ServedApi::api_key));
static_assert(static_cast<size_t>(kServed.back().api_key) < RequestTimes::kFollowerFetch);

constexpr auto kByKey = [] {
  std::array<const ServedApi*, kServed.back().api_key + 1> by_key{};
  for (const ServedApi& api : kServed) by_key[static_cast<size_t>(api.api_key)] = &api;
  return by_key;
}();

}  // namespace

std::span<const ServedApi> served_apis() { return kServed; }

const ServedApi* find_served_api(int16_t api_key) {
  const auto key = static_cast<size_t>(api_key);
  return api_key >= 0 && key < kByKey.size() ? kByKey[key] : nullptr;
}

}  // namespace kz::broker
