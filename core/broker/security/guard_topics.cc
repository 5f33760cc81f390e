// Topics: Metadata, and what creates, grows, deletes and configures them.
#include <map>
#include <set>

#include "core/broker/request_context.h"
#include "core/broker/security/access.h"
#include "core/broker/security/guard.h"
#include "core/broker/service.h"
#include "core/kafka/config_resource.h"
#include "core/kafka/message/alter_configs.h"
#include "core/kafka/message/create_partitions.h"
#include "core/kafka/message/create_topics.h"
#include "core/kafka/message/delete_topics.h"
#include "core/kafka/message/describe_configs.h"
#include "core/kafka/message/incremental_alter_configs.h"
#include "core/kafka/message/metadata.h"

namespace kz::broker {

using kafka::AclOperation;
using kafka::ErrorCode;
using Audit = Access::Audit;

namespace {

// What a refused topic is answered where only the controller can act: who is none says that first.
ErrorCode refused_by_controller(const Access& access) {
  return access.broker.image()->controller_id() == access.broker.id() ? ErrorCode::kTopicAuthorizationFailed
                                                                      : ErrorCode::kNotController;
}

std::string message_of_refusal(ErrorCode code, const char* refused) {
  return code == ErrorCode::kTopicAuthorizationFailed ? refused : std::string(kafka::error_message(code));
}

}  // namespace

// ---- metadata ----

namespace {

struct MetadataView {
  std::vector<kafka::MetadataResponse::MetadataResponseTopic> refused;
  bool all = false;   // every topic was asked for: those that may not be seen are left out
  bool none = false;  // nothing is left of what was asked for
  bool cluster_operations = false, topic_operations = false;
};

void amend_metadata(const MetadataView& view, const Access& access, kafka::MetadataResponse& response) {
  if (view.none) response.topics.clear();
  if (view.all) {
    std::erase_if(response.topics, [&](const auto& topic) {
      return !access.topic(AclOperation::kDescribe, topic.name.value_or(""), Audit::kAllowedOnly);
    });
  }
  if (view.topic_operations) {
    for (auto& topic : response.topics) {
      if (!topic.name) continue;  // an id that nobody knows
      topic.topic_authorized_operations = access.allowed_operations(kafka::ResourceType::kTopic, *topic.name);
    }
  }
  if (view.cluster_operations) {
    response.cluster_authorized_operations =
        access.cluster(AclOperation::kDescribe)
            ? access.allowed_operations(kafka::ResourceType::kCluster, kafka::kClusterName)
            : 0;
  }
  response.topics.insert(response.topics.end(), view.refused.begin(), view.refused.end());
}

}  // namespace

bool guard(const Access& access, kafka::MetadataRequest& request) {
  const int16_t version = access.context.version();
  MetadataView view;
  view.cluster_operations = request.include_cluster_authorized_operations;
  view.topic_operations = request.include_topic_authorized_operations;
  view.all = !request.topics || (version == 0 && request.topics->empty());
  if (!view.all) {
    const MetadataImagePtr image = access.broker.image();
    // Before the controller has told which topics there are, none is made: the client asks again.
    if (image->brokers().empty()) request.allow_auto_topic_creation = false;
    const bool creates = request.allow_auto_topic_creation && access.broker.config().auto_create_topics_enable;
    std::optional<bool> creates_all;
    const auto may = [&](const auto& topic) {
      if (version < 12 && (!topic.name || !topic.topic_id.is_zero())) return true;  // refused by the handler
      const TopicInfo* known =
          topic.topic_id.is_zero() ? image->topic(topic.name.value_or("")) : image->topic(topic.topic_id);
      if (!topic.topic_id.is_zero() && known == nullptr) return true;  // an unknown id tells nothing
      const std::string name = known ? known->name : topic.name.value_or("");
      if (!access.topic(AclOperation::kDescribe, name)) return false;
      if (known || !creates) return true;
      if (!creates_all) creates_all = access.cluster(AclOperation::kCreate, Audit::kAllowedOnly);
      return *creates_all || access.topic(AclOperation::kCreate, name);
    };
    std::set<std::pair<kafka::Uuid, std::optional<std::string>>> seen;
    for (auto& topic : take_refused(*request.topics, may)) {
      if (!seen.emplace(topic.topic_id, topic.name).second) continue;
      auto& out = view.refused.emplace_back();
      out.error_code = ErrorCode::kTopicAuthorizationFailed;
      out.topic_id = topic.topic_id;
      out.name = topic.topic_id.is_zero() ? topic.name : std::nullopt;
    }
    view.none = request.topics->empty();  // which version 0 takes for all
  }
  if (!view.all && view.refused.empty() && !view.cluster_operations && !view.topic_operations) return true;
  access.context.set_response_filter<kafka::MetadataResponse>(
      [view = std::move(view), &broker = access.broker](kafka::MetadataResponse& response, RequestContext& context) {
        amend_metadata(view, Access(broker, context), response);
      });
  return true;
}

// ---- creation and deletion ----

bool guard(const Access& access, kafka::CreateTopicsRequest& request) {
  const bool all = access.cluster(AclOperation::kCreate, Audit::kAllowedOnly);
  std::set<std::string> hidden;  // whose configuration may not be told
  for (const auto& topic : request.topics) {
    if (!access.topic(AclOperation::kDescribeConfigs, topic.name, Audit::kAllowedOnly)) hidden.insert(topic.name);
  }
  auto refused = take_refused(
      request.topics, [&](const auto& topic) { return all || access.topic(AclOperation::kCreate, topic.name); });
  if (refused.empty() && hidden.empty()) return true;
  const ErrorCode code = refused_by_controller(access);
  access.context.set_response_filter<kafka::CreateTopicsResponse>([refused = std::move(refused), hidden, code](auto& response) {
    for (auto& topic : response.topics) {
      if (topic.error_code != ErrorCode::kNone || !hidden.contains(topic.name)) continue;
      topic.topic_config_error_code = ErrorCode::kTopicAuthorizationFailed;
      topic.topic_id = {};
      topic.num_partitions = -1;
      topic.replication_factor = -1;
      topic.configs->clear();
    }
    for (const auto& topic : refused) {
      auto& out = response.topics.emplace_back();
      out.name = topic.name;
      out.error_code = code;
      out.error_message = message_of_refusal(code, "Authorization failed.");
      if (code == ErrorCode::kTopicAuthorizationFailed && hidden.contains(topic.name)) {
        out.topic_config_error_code = code;
      }
    }
  });
  return true;
}

bool guard(const Access& access, kafka::DeleteTopicsRequest& request) {
  const MetadataImagePtr image = access.broker.image();
  kafka::DeleteTopicsResponse refused;
  ErrorCode code = refused_by_controller(access);
  if (code == ErrorCode::kTopicAuthorizationFailed && !access.broker.config().delete_topic_enable) {
    code = access.context.version() < 3 ? ErrorCode::kInvalidRequest : ErrorCode::kTopicDeletionDisabled;
  }
  for (const std::string& name :
       take_refused(request.topic_names, [&](const auto& n) { return access.topic(AclOperation::kDelete, n); })) {
    refused.responses.push_back({name, {}, code, {}});
  }
  // A topic that is named by its id keeps its name from who may not describe it.
  std::erase_if(request.topics, [&](const auto& topic) {
    const bool by_id = !topic.topic_id.is_zero();
    const TopicInfo* known = by_id ? image->topic(topic.topic_id) : nullptr;
    if (by_id && (known == nullptr || topic.name)) return false;  // answered by the handler
    const std::string name = known ? known->name : topic.name.value_or("");
    const bool described = !by_id || access.topic(AclOperation::kDescribe, name);
    if (described && access.topic(AclOperation::kDelete, name)) return false;
    refused.responses.push_back({described ? std::optional(name) : std::nullopt, topic.topic_id, code, {}});
    return true;
  });
  if (refused.responses.empty()) return true;
  access.context.set_response_filter<kafka::DeleteTopicsResponse>([refused = std::move(refused.responses)](auto& response) {
    response.responses.insert(response.responses.end(), refused.begin(), refused.end());
  });
  return true;
}

bool guard(const Access& access, kafka::CreatePartitionsRequest& request) {
  auto refused =
      take_refused(request.topics, [&](const auto& topic) { return access.topic(AclOperation::kAlter, topic.name); });
  if (refused.empty()) return true;
  const ErrorCode code = refused_by_controller(access);
  access.context.set_response_filter<kafka::CreatePartitionsResponse>([refused = std::move(refused), code](auto& response) {
    for (const auto& topic : refused) {
      response.results.push_back({topic.name, code, message_of_refusal(code, "The topic authorization is failed.")});
    }
  });
  return true;
}

// ---- configurations ----

namespace {

// Rights to a resource of a configuration: a topic's, or else the cluster's.
std::optional<ErrorCode> config_refusal(const Access& access, AclOperation operation, int8_t type,
                                        const std::string& name) {
  if (type == kafka::config_resource::kTopic) {
    if (access.topic(operation, name)) return std::nullopt;
    return ErrorCode::kTopicAuthorizationFailed;
  }
  const bool of_broker = type == kafka::config_resource::kBroker || type == kafka::config_resource::kBrokerLogger;
  if (!of_broker) return std::nullopt;  // refused by the handler
  if (access.cluster(operation)) return std::nullopt;
  return ErrorCode::kClusterAuthorizationFailed;
}

template <class Response, class Request>
void guard_alterations(const Access& access, Request& request) {
  Response refused;
  std::erase_if(request.resources, [&](const auto& resource) {
    const auto code =
        config_refusal(access, AclOperation::kAlterConfigs, resource.resource_type, resource.resource_name);
    if (code) refused.responses.push_back({*code, std::nullopt, resource.resource_type, resource.resource_name});
    return code.has_value();
  });
  if (refused.responses.empty()) return;
  access.context.set_response_filter<Response>([refused = std::move(refused.responses)](Response& response) {
    response.responses.insert(response.responses.end(), refused.begin(), refused.end());
  });
}

}  // namespace

bool guard(const Access& access, kafka::AlterConfigsRequest& request) {
  guard_alterations<kafka::AlterConfigsResponse>(access, request);
  return true;
}
bool guard(const Access& access, kafka::IncrementalAlterConfigsRequest& request) {
  guard_alterations<kafka::IncrementalAlterConfigsResponse>(access, request);
  return true;
}

bool guard(const Access& access, kafka::DescribeConfigsRequest& request) {
  kafka::DescribeConfigsResponse refused;
  std::erase_if(request.resources, [&](const auto& resource) {
    const auto code =
        config_refusal(access, AclOperation::kDescribeConfigs, resource.resource_type, resource.resource_name);
    if (code) {
      refused.results.push_back(
          {*code, std::string(kafka::error_message(*code)), resource.resource_type, resource.resource_name, {}});
    }
    return code.has_value();
  });
  if (refused.results.empty()) return true;
  access.context.set_response_filter<kafka::DescribeConfigsResponse>([refused = std::move(refused.results)](auto& response) {
    response.results.insert(response.results.end(), refused.begin(), refused.end());
  });
  return true;
}

}  // namespace kz::broker
