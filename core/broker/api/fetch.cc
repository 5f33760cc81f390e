// Handles Fetch: reads from partitions, waiting up to max_wait_ms for min_bytes.
// Source: KafkaApis.handleFetchRequest @ 3.4.0.
#include <algorithm>
#include <memory>
#include <utility>

#include "core/broker/api/fetch_operation.h"
#include "core/broker/api/handlers.h"

namespace kz::broker {

namespace {
constexpr int16_t kFirstWithRack = 11;
}  // namespace

void handle(const Services& services, RequestContext& context, kafka::FetchRequest&& request) {
  Broker& broker = services.broker;
  // Every fetch has a session (KIP-227): a new one for a full request, or the cached one for an incremental request.
  // The lease gives this request the exclusive use of it.
  auto lease = broker.fetch_sessions().begin(request, context.version(), context.now().mono);
  if (!lease) {
    context.respond(kafka::FetchResponse{.error_code = lease.error()});
    return;
  }

  // begin_request() activates the entries that may have something to report, for example because the reader or the ACLs
  // have changed. Only active entries are read, so only they are charged. The memory of the request or the budget for
  // fetch sessions bounds their number.
  FetchSession& session = lease->session();
  const Authorizer* const authorizer = broker.security().authorizer();
  session.begin_request({context.connection().id, context.version(), request.replica_id, request.isolation_level,
                         authorizer != nullptr ? authorizer->version() : 0},
                        context.now().mono);
  context.charge(FetchOperation::memory_bytes(session.active().size()));

  // Followers are exempt from the request quota. A consumer's fetch quota also limits the size of its response.
  FetchOperation::Options options;
  options.replica_id = request.replica_id;
  options.max_wait = ms(std::max(request.max_wait_ms, 0));
  options.max_bytes = std::min(request.max_bytes, broker.config().fetch_max_bytes);
  if (request.replica_id >= 0) {
    context.exempt_from_request_quota();
  } else if (broker.quotas().any(QuotaKind::kFetch)) {
    options.max_bytes = std::min(options.max_bytes, broker.quotas().fetch_bytes_max(context.quota_client()));
  }
  options.min_bytes = std::min<int64_t>(request.min_bytes, options.max_bytes);

  // The replica id says who is reading: a follower (0 or more), a consumer (-1) or a debugging consumer. That decides
  // how far the request may read, and whether a follower may serve it. Isolation level 1 is read_committed.
  if (request.isolation_level == 1) options.isolation = FetchIsolation::kCommitted;
  if (request.replica_id >= 0) options.isolation = FetchIsolation::kLogEnd;
  if (request.replica_id == kDebuggingReplica) options.any_replica = true;  // used by kafka-replica-verification
  // From this version on, a consumer may fetch from a follower, and the leader may send it to one in its rack
  // (KIP-392).
  if (request.replica_id == -1 && context.version() >= kFirstWithRack) {
    options.any_replica = true;
    if (broker.config().replica_selector_class == config::kRackAwareSelector) options.rack = request.rack_id;
  }

  FetchOperation::run(std::make_shared<FetchOperation>(broker, services.isr, context.respond_later(), std::move(*lease),
                                                       std::move(options)));
}

}  // namespace kz::broker
