// Handles CreateTopics. Source: KafkaApis.handleCreateTopicsRequest @ 3.4.0; KIP-464 (-1 selects the default), KIP-525
// (configs in the response), KIP-516 (topic ids).
#include "core/kafka/message/create_topics.h"

#include <map>
#include <string_view>

#include "core/broker/admin/admin_manager.h"
#include "core/broker/api/handlers.h"

namespace kz::broker {

using kafka::CreateTopicsRequest;
using kafka::CreateTopicsResponse;
using kafka::ErrorCode;

namespace {

constexpr int16_t kFirstConfigsVersion = 5;      // the first version whose results list the configuration (KIP-525)
constexpr int16_t kFirstStrictQuotaVersion = 6;  // the first version with THROTTLING_QUOTA_EXCEEDED (KIP-599)

using TopicResult = CreateTopicsResponse::CreatableTopicResult;

NewTopic to_new_topic(CreateTopicsRequest::CreatableTopic&& topic) {
  NewTopic out;
  out.name = std::move(topic.name);
  out.partitions = topic.num_partitions;
  out.replication_factor = topic.replication_factor;
  for (auto& a : topic.assignments) out.assignments[a.partition_index] = std::move(a.broker_ids);
  for (auto& c : topic.configs) {
    if (c.value) {
      out.configs[c.name] = std::move(*c.value);
    } else {
      out.null_configs.push_back(c.name);
    }
  }
  return out;
}

// Returns the topic's effective configuration for the response. Overrides are taken from the request, so that this also
// works with validate_only.
std::vector<CreateTopicsResponse::CreatableTopicConfigs> configs_of(const std::vector<config::ConfigEntry>& defaults,
                                                                    const NewTopic& topic) {
  std::vector<CreateTopicsResponse::CreatableTopicConfigs> out;
  out.reserve(defaults.size());
  for (const config::ConfigEntry& entry : defaults) {
    CreateTopicsResponse::CreatableTopicConfigs c;
    c.name = entry.name;
    c.value = entry.sensitive ? std::nullopt : entry.value;
    c.read_only = entry.read_only;
    c.config_source = static_cast<int8_t>(entry.source);
    c.is_sensitive = entry.sensitive;
    if (const auto given = topic.configs.find(entry.name); given != topic.configs.end()) {
      c.value = given->second;
      c.config_source = static_cast<int8_t>(config::ConfigSource::kTopicConfig);
    }
    out.push_back(std::move(c));
  }
  return out;
}

// Returns for how many topics a response may list the configuration. Such a list is a thousand times as large as the
// topic's entry in the request, even if nothing is created.
size_t config_lists_max(const std::vector<config::ConfigEntry>& defaults, size_t bytes_max) {
  size_t bytes = 1;
  for (const config::ConfigEntry& entry : defaults) {
    bytes += sizeof(CreateTopicsResponse::CreatableTopicConfigs) + entry.name.size() + entry.value.value_or("").size();
  }
  return bytes_max / bytes;
}

}  // namespace

void handle(const Services& services, RequestContext& context, CreateTopicsRequest&& request) {
  Broker& broker = services.broker;
  CreateTopicsResponse response;
  // Every topic gets a result. The errors that the request alone shows are filled in first.
  std::map<std::string_view, int> occurrences;
  for (const auto& topic : request.topics) ++occurrences[topic.name];
  for (const auto& topic : request.topics) {
    TopicResult& result = response.topics.emplace_back();
    result.name = topic.name;
    result.error_message.reset();
    if (const ApiError not_controller = services.admin->check_controller(); !not_controller.ok()) {
      result.error_code = not_controller.code;
      result.error_message = not_controller.text();
    } else if (topic.name == "__cluster_metadata") {  // KAFKA-16975
      result.error_code = ErrorCode::kInvalidRequest;
      result.error_message = "Creation of internal topic __cluster_metadata is prohibited.";
    } else if (occurrences.at(topic.name) > 1) {
      result.error_code = ErrorCode::kInvalidRequest;
      result.error_message = "Found multiple entries for this topic.";
    }
  }

  std::vector<NewTopic> wanted;
  std::vector<size_t> result_indexes;  // each wanted topic's index in the response
  for (size_t i = 0; i < request.topics.size(); ++i) {
    if (response.topics[i].error_code != ErrorCode::kNone) continue;
    result_indexes.push_back(i);
    wanted.push_back(to_new_topic(std::move(request.topics[i])));
  }
  if (wanted.empty()) {
    context.respond(response);
    return;
  }

  auto later = std::make_shared<RequestContext>(context.respond_later());
  const bool validate_only = request.validate_only;
  // The first callback charges the new partitions to controller_mutation_rate. With `strict`, a topic beyond that quota
  // is rejected; otherwise the client is just throttled. The second callback gets one result per wanted topic.
  services.admin->create_topics(
      wanted, validate_only, request.timeout_ms,
      [later, strict = later->version() >= kFirstStrictQuotaVersion](int32_t partitions) {
        return later->check_mutation_quota(partitions, strict);
      },
      [&broker, later, response = std::move(response), wanted,
       result_indexes](std::vector<CreatedTopic> created) mutable {
        // The limit on listed configurations does not affect the creation. A topic beyond it only lacks its list.
        // `defaults` is the configuration of a topic without overrides.
        const std::vector<config::ConfigEntry> defaults = broker.configs().describe_topic({});
        size_t lists_left = config_lists_max(defaults, broker.resources().limits().client_requests);
        for (size_t i = 0; i < created.size(); ++i) {
          const CreatedTopic& one = created[i];
          TopicResult& result = response.topics[result_indexes[i]];
          result.error_code = one.error.code;
          result.error_message = one.error.text();
          if (!one.error.ok()) continue;
          result.topic_id = one.id;
          result.num_partitions = one.partitions;
          result.replication_factor = one.replication_factor;
          if (later->version() < kFirstConfigsVersion) continue;
          if (lists_left == 0) {
            // A result without its list needs an error code (KIP-525). No create-topic policy is involved.
            result.topic_config_error_code = ErrorCode::kPolicyViolation;
          } else {
            --lists_left;
            result.configs = configs_of(defaults, wanted[i]);
          }
        }
        later->respond(response);
      });
}

}  // namespace kz::broker
