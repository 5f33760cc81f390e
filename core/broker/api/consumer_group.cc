// Handles ConsumerGroupHeartbeat and ConsumerGroupDescribe.
// Source: KafkaApis.handleConsumerGroupHeartbeat, handleConsumerGroupDescribe @ 4.4.0; KIP-848.
#include "core/broker/api/handlers.h"
#include "core/broker/api/response_size_limit.h"
#include "core/broker/authorized_operations.h"
#include "core/broker/group/consumer_protocol_gate.h"
#include "core/broker/group/coordinator.h"
#include "core/kafka/message/consumer_group_describe.h"
#include "core/kafka/message/consumer_group_heartbeat.h"

namespace kz::broker {
namespace {

// A heartbeat that may wait for its regular expression to be resolved, and then for replication.
struct PendingHeartbeat {
  Broker& broker;
  GroupCoordinator& groups;
  std::shared_ptr<RequestContext> context;
  ConsumerHeartbeat input;
};

// The returned function may be called on any thread.
std::function<bool(std::string_view)> describable_topics(const Authorizer* authorizer, const RequestContext& context) {
  return [authorizer, principal = std::string(context.session().principal()),
          host = std::string(context.session().host())](std::string_view topic) {
    const Authorizer::Caller caller{principal, host, kafka::ConsumerGroupHeartbeatRequest::kApiKey};
    return authorizer == nullptr || authorizer->allows(caller, kafka::AclOperation::kDescribe,
                                                       kafka::ResourceType::kTopic, topic, Authorizer::Audit::kFilter);
  };
}

// Passes the heartbeat to the group coordinator, which responds through the callback. If the member subscribes by a
// regular expression whose matches are unknown or outdated, the coordinator returns that expression instead. Call it on
// the connection's reactor.
void submit_heartbeat(const std::shared_ptr<PendingHeartbeat>& pending, Caller caller) {
  Broker& broker = pending->broker;
  const Authorizer* authorizer = broker.security().authorizer();
  // An expression matches only the topics that the sender may describe, so a change of the ACLs outdates its matches.
  const uint64_t acls_version = authorizer != nullptr ? authorizer->version() : 0;
  std::optional<std::string> regex = pending->groups.consumer_heartbeat(
      pending->input, acls_version, caller,
      [context = pending->context](const ConsumerHeartbeatResponse& response) { context->respond(response); });

  // A returned expression must first be matched against the topic names. A worker does that in steps, and then the
  // heartbeat is submitted again with the result. The job outlives its connection, so it needs a memory reservation,
  // which also bounds the number of compiled expressions.
  if (!regex) return;
  if (!pending->context->reserve(kafka::TopicRegex::kMemoryBytes)) {
    return pending->context->respond(
        heartbeat_error(kafka::ErrorCode::kCoordinatorLoadInProgress, "The memory for requests is in use"));
  }
  auto resolver = std::make_shared<RegexResolver>(std::move(*regex), broker.image(), acls_version,
                                                  describable_topics(authorizer, *pending->context));
  // offload() calls this function on a worker thread again and again, until it returns false.
  broker.resources().offload([pending, resolver] {
    if (resolver->step()) return true;
    pending->context->reactor().post([pending, resolver] {
      auto resolved = resolver->take_result();
      if (!resolved) {
        return pending->context->respond(
            heartbeat_error(kafka::ErrorCode::kInvalidRegularExpression, resolved.error().text()));
      }
      // With `resolved` set, the coordinator does not return an expression again, even if the matches are outdated.
      pending->input.resolved = std::move(*resolved);
      Executor& reactor = pending->context->reactor();
      submit_heartbeat(pending, {reactor.now(), &reactor, pending->context->session().client_name()});
    });
    return false;
  });
}

}  // namespace

void handle(const Services& services, RequestContext& context, kafka::ConsumerGroupHeartbeatRequest&& request) {
  // A member may always leave, so that its group can be deleted or converted at once.
  if (const auto rejection = services.consumer_protocol->rejection(); rejection && request.member_epoch >= 0) {
    services.consumer_protocol->report(*rejection, context.describe_client(), context.now().mono);
    return context.respond(heartbeat_error(rejection->code, rejection->message));
  }

  ConsumerHeartbeat input(std::move(request));
  if (const auto invalid = validate_heartbeat(input, context.version(), services.groups->consumer_config())) {
    return context.respond(*invalid);
  }

  input.client_id = context.client_id();
  input.client_host = "/" + context.session().host();
  const Caller from = caller_of(context);
  auto later = std::make_shared<RequestContext>(context.respond_later());
  submit_heartbeat(std::make_shared<PendingHeartbeat>(
                       PendingHeartbeat{services.broker, *services.groups, std::move(later), std::move(input)}),
                   from);
}

void handle(const Services& services, RequestContext& context, kafka::ConsumerGroupDescribeRequest&& request) {
  using kafka::ErrorCode;
  const auto rejection = services.consumer_protocol->rejection();
  const bool unsupported = rejection && rejection->code == ErrorCode::kUnsupportedVersion;
  kafka::ConsumerGroupDescribeResponse response;
  ResponseSizeLimit size_limit(context);
  for (const std::string& id : request.group_ids) {
    auto& out = response.groups.emplace_back(services.groups->describe_consumer_group(id));
    // While the protocol is disabled, existing groups stay visible. Any other group gets UNSUPPORTED_VERSION, which
    // makes a client try DescribeGroups, as GROUP_ID_NOT_FOUND does.
    if (unsupported && out.error_code == ErrorCode::kGroupIdNotFound) {
      out.error_code = rejection->code;
      out.error_message = rejection->message;
    }
    if (!size_limit.allow(id, out)) return;
    if (request.include_authorized_operations && out.error_code == ErrorCode::kNone) {
      out.authorized_operations = kGroupOperations;
    }
  }
  context.respond(response);
}

}  // namespace kz::broker
