// Handles DeleteTopics. Source: KafkaApis.handleDeleteTopicsRequest @ 3.4.0; KIP-516 (by id, v6).
#include "core/kafka/message/delete_topics.h"

#include "core/broker/admin/admin_manager.h"
#include "core/broker/api/authorize/access.h"
#include "core/broker/api/handlers.h"

namespace kz::broker {

using kafka::DeleteTopicsRequest;
using kafka::DeleteTopicsResponse;
using kafka::ErrorCode;

namespace {
// Authorization skips unknown topic ids, and the topic may have been created since then.
bool may_delete_by_id(const Access& access, const std::string& name) {
  return access.topic(kafka::AclOperation::kDescribe, name, Access::Audit::kFilter) &&
         access.topic(kafka::AclOperation::kDelete, name, Access::Audit::kFilter);
}
}  // namespace

void handle(const Services& services, RequestContext& context, DeleteTopicsRequest&& request) {
  // Before version 6, the request has only a list of names. Convert it to the later form, which has a name or an id.
  if (context.version() < 6) {
    for (std::string& name : request.topic_names) request.topics.push_back({std::move(name), {}});
  }

  DeleteTopicsResponse response;
  std::vector<std::string> to_delete;
  const MetadataImagePtr image = services.broker.image();
  for (DeleteTopicsRequest::DeleteTopicState& topic : request.topics) {
    DeleteTopicsResponse::DeletableTopicResult& result = response.responses.emplace_back();
    result.name = topic.name;
    result.topic_id = topic.topic_id;

    if (ApiError not_controller = services.admin->check_controller(); !not_controller.ok()) {
      result.error_code = not_controller.code;
      result.error_message = not_controller.text();
      continue;
    }
    if (!services.broker.config().delete_topic_enable) {
      result.error_code = context.version() < 3 ? ErrorCode::kInvalidRequest : ErrorCode::kTopicDeletionDisabled;
      continue;
    }
    if (topic.name && !topic.topic_id.is_zero()) {
      result.error_code = ErrorCode::kInvalidRequest;
      result.error_message = "Topic name and topic ID can not both be specified.";
      continue;
    }

    // A topic that is given by id is deleted by its name.
    if (!topic.topic_id.is_zero()) {
      const TopicInfo* known = image->topic(topic.topic_id);
      if (!known || !may_delete_by_id(Access(services.broker, context), known->name)) {
        result.error_code = ErrorCode::kUnknownTopicId;
        continue;
      }
      result.name = known->name;
    }

    const TopicInfo* known = result.name ? image->topic(*result.name) : nullptr;
    if (!known) {
      result.error_code = ErrorCode::kUnknownTopicOrPartition;
      continue;
    }
    to_delete.push_back(*result.name);
  }

  if (to_delete.empty()) {
    context.respond(response);
    return;
  }

  auto later = std::make_shared<RequestContext>(context.respond_later());
  // From version 5 on, clients understand THROTTLING_QUOTA_EXCEEDED (KIP-599). Only they are rejected when they exceed
  // controller_mutation_rate. Older clients are just throttled.
  auto quota_check = [later, strict = later->version() >= 5](int32_t n) {
    return later->check_mutation_quota(n, strict);
  };
  services.admin->delete_topics(
      std::move(to_delete), request.timeout_ms, std::move(quota_check),
      [later, response = std::move(response)](const AdminManager::TopicErrors& errors) mutable {
        for (auto& result : response.responses) {
          if (result.error_code != ErrorCode::kNone || !result.name) continue;
          if (const auto it = errors.find(*result.name); it != errors.end()) {
            result.error_code = it->second.code;
            // Kafka sends only the code. kz adds the message where the code does not tell the cause.
            if (result.error_code == ErrorCode::kUnknownServerError) result.error_message = it->second.text();
          }
        }
        later->respond(response);
      });
}

}  // namespace kz::broker
