#include "core/admin/admin.h"

#include "core/kafka/config_resource.h"
#include "core/kafka/message/create_partitions.h"
#include "core/kafka/message/create_topics.h"
#include "core/kafka/message/delete_topics.h"
#include "core/kafka/message/describe_configs.h"
#include "core/kafka/message/list_partition_reassignments.h"
#include "core/kafka/message/metadata.h"

namespace kz::client {
namespace {

using kafka::ErrorCode;

// DescribeConfigsResponse: DEFAULT_CONFIG; before v1 a flag said so.
constexpr int8_t kSourceDefault = 5;

template <class Part>
std::unexpected<AdminError> failure(const Part& part) {
  return std::unexpected(AdminError::of(part.error_code, part.error_message));
}

// The first error of a change's topics. in_earnest: the others were changed, not only looked at. already: what the
// broker says where the change was made before. When that may have been an earlier try of this call, all that is known
// is that its answer did not come in time.
template <class Parts>
AdminResult<void> outcome(const Parts& parts, bool in_earnest, bool repeated, ErrorCode already) {
  AdminResult<void> out;
  std::string failed, done;
  for (const auto& part : parts) {
    const bool ok = part.error_code == ErrorCode::kNone;
    std::string& names = ok ? done : failed;
    names += (names.empty() ? "" : ", ") + std::optional<std::string>(part.name).value_or("?");
    if (ok || !out) continue;
    out = repeated && part.error_code == already ? std::unexpected(AdminError::of(ErrorCode::kRequestTimedOut))
                                                 : failure(part);
  }
  if (!out && parts.size() > 1)
    out.error().parts = "it failed for " + failed + (in_earnest && !done.empty() ? " and was done for " + done : "");
  return out;
}

}  // namespace

void Admin::list_topics(AdminDone<std::map<std::string, TopicInfo>> done) {
  calls_.ask<kafka::MetadataRequest, kafka::MetadataResponse>(
      "listTopics", Route::any(), 1,
      [](int16_t) {
        kafka::MetadataRequest request;
        request.topics.reset();
        return request;
      },
      [this, done = std::move(done)](AdminResult<TypedResponse<kafka::MetadataResponse>> answer) mutable {
        if (!answer) return done(std::unexpected(answer.error()));
        // The client gets to know the brokers; a second copy of all partitions would serve nobody.
        auto topics = std::exchange(answer->body.topics, {});
        calls_.client().adopt(std::move(answer->body));
        done(topics_from(std::move(topics)));
      });
}

void Admin::describe_topics(std::vector<std::string> names, AdminDone<std::map<std::string, TopicInfo>> done) {
  calls_.ask<kafka::MetadataRequest, kafka::MetadataResponse>(
      "describeTopics", Route::any(), 4,
      [names = std::move(names)](int16_t) {
        kafka::MetadataRequest request;
        request.allow_auto_topic_creation = false;
        for (const auto& name : names) request.topics->emplace_back().name = name;
        return request;
      },
      [this, done = std::move(done)](AdminResult<TypedResponse<kafka::MetadataResponse>> answer) mutable {
        if (!answer) return done(std::unexpected(answer.error()));
        auto topics = std::exchange(answer->body.topics, {});
        calls_.client().adopt(std::move(answer->body));
        for (const auto& t : topics) {
          if (t.error_code != ErrorCode::kNone) return done(std::unexpected(AdminError::of(t.error_code)));
        }
        done(topics_from(std::move(topics)));
      });
}

void Admin::create_topic(NewTopic topic, AdminDone<void> done) {
  if (topic.name.empty()) {
    AdminError error = AdminError::of(ErrorCode::kInvalidTopicException,
                                      "The given topic name '' cannot be represented in a request.");
    return calls_.fail_later(std::move(done), std::move(error));
  }
  const bool defaults = topic.assignment.empty() && (topic.partitions < 0 || topic.replication_factor < 0);
  const int16_t min_version = defaults ? 4 : topic.validate_only ? 1 : 0;
  calls_.ask<kafka::CreateTopicsRequest, kafka::CreateTopicsResponse>(
      "createTopics", Route::controller(), min_version,
      [topic = std::move(topic)](int16_t) {
        kafka::CreateTopicsRequest request;
        request.validate_only = topic.validate_only;
        auto& t = request.topics.emplace_back();
        t.name = topic.name;
        t.num_partitions = topic.assignment.empty() ? topic.partitions : -1;
        t.replication_factor = topic.assignment.empty() ? topic.replication_factor : int16_t{-1};
        for (const auto& [index, brokers] : topic.assignment) t.assignments.push_back({index, brokers});
        for (const auto& [name, value] : topic.configs) t.configs.push_back({name, value});
        return request;
      },
      [done = std::move(done)](const auto& answer) mutable {
        if (!answer) return done(std::unexpected(answer.error()));
        done(outcome(answer->body.topics, true, answer->repeated, ErrorCode::kTopicAlreadyExists));
      });
}

void Admin::delete_topics(std::vector<std::string> names, AdminDone<void> done) {
  calls_.ask<kafka::DeleteTopicsRequest, kafka::DeleteTopicsResponse>(
      "deleteTopics", Route::controller(), 1,
      [names = std::move(names)](int16_t version) {
        kafka::DeleteTopicsRequest request;
        if (version >= 6) {
          for (const auto& name : names) request.topics.emplace_back().name = name;
        } else {
          request.topic_names = names;
        }
        return request;
      },
      [done = std::move(done)](const auto& answer) mutable {
        if (!answer) return done(std::unexpected(answer.error()));
        auto parts = answer->body.responses;
        for (auto& part : parts) {  // what an earlier try may have deleted is deleted
          if (answer->repeated && part.error_code == ErrorCode::kUnknownTopicOrPartition)
            part.error_code = ErrorCode::kNone;
        }
        done(outcome(parts, true, false, ErrorCode::kNone));
      });
}

void Admin::create_partitions(std::vector<NewPartitions> topics, AdminDone<void> done) {
  ask_partitions(std::move(topics), false, std::move(done));
}

void Admin::validate_partitions(std::vector<NewPartitions> topics, AdminDone<void> done) {
  ask_partitions(std::move(topics), true, std::move(done));
}

void Admin::ask_partitions(std::vector<NewPartitions> topics, bool validate_only, AdminDone<void> done) {
  calls_.ask<kafka::CreatePartitionsRequest, kafka::CreatePartitionsResponse>(
      "createPartitions", Route::controller(), 0,
      [topics = std::move(topics), validate_only](int16_t) {
        kafka::CreatePartitionsRequest request;
        request.validate_only = validate_only;
        for (const auto& topic : topics) {
          auto& t = request.topics.emplace_back();
          t.name = topic.topic;
          t.count = topic.total;
          if (topic.assignment) {
            for (const auto& brokers : *topic.assignment) t.assignments->push_back({brokers});
          } else {
            t.assignments.reset();
          }
        }
        return request;
      },
      [done = std::move(done), validate_only](const auto& answer) mutable {
        if (!answer) return done(std::unexpected(answer.error()));
        done(outcome(answer->body.results, !validate_only, answer->repeated, ErrorCode::kInvalidPartitions));
      });
}

void Admin::describe_topic_configs(std::vector<std::string> topics,
                                   AdminDone<std::map<std::string, std::vector<ConfigEntry>>> done) {
  calls_.ask<kafka::DescribeConfigsRequest, kafka::DescribeConfigsResponse>(
      "describeConfigs", Route::any(), 0,
      [topics = std::move(topics)](int16_t) {
        kafka::DescribeConfigsRequest request;
        for (const auto& topic : topics) {
          auto& r = request.resources.emplace_back();
          r.resource_type = kafka::config_resource::kTopic;
          r.resource_name = topic;
          r.configuration_keys.reset();
        }
        return request;
      },
      [done = std::move(done)](const auto& answer) mutable {
        if (!answer) return done(std::unexpected(answer.error()));
        std::map<std::string, std::vector<ConfigEntry>> out;
        for (const auto& r : answer->body.results) {
          if (r.error_code != ErrorCode::kNone) return done(failure(r));
          auto& entries = out[r.resource_name];
          for (const auto& c : r.configs) {
            const bool is_default = answer->version == 0 ? c.is_default : c.config_source == kSourceDefault;
            entries.push_back({c.name, c.value, is_default, c.read_only, c.is_sensitive, c.config_source});
          }
        }
        done(std::move(out));
      });
}

void Admin::describe_cluster(AdminDone<ClusterDescription> done) {
  // DescribeCluster is younger than 2.7; Metadata says the same everywhere.
  calls_.ask_nodes("listNodes", [done = std::move(done)](const auto& answer) mutable {
    if (!answer) return done(std::unexpected(answer.error()));
    const auto& response = answer->body;
    ClusterDescription out{response.cluster_id.value_or(""), response.controller_id, {}};
    for (const auto& b : response.brokers) {
      out.nodes.push_back({b.node_id, b.host, static_cast<uint16_t>(b.port), b.rack});
    }
    done(std::move(out));
  });
}

void Admin::list_reassignments(AdminDone<std::map<TopicPartition, Reassignment>> done) {
  calls_.ask<kafka::ListPartitionReassignmentsRequest, kafka::ListPartitionReassignmentsResponse>(
      "listPartitionReassignments", Route::controller(), 0,
      [](int16_t) { return kafka::ListPartitionReassignmentsRequest{}; },  // no topics: all
      [done = std::move(done)](const auto& answer) mutable {
        std::map<TopicPartition, Reassignment> out;
        const ErrorCode error = answer ? answer->body.error_code : answer.error().code;
        if (error == ErrorCode::kUnsupportedVersion || error == ErrorCode::kClusterAuthorizationFailed) {
          return done(std::move(out));
        }
        if (!answer) return done(std::unexpected(answer.error()));
        if (error != ErrorCode::kNone) return done(failure(answer->body));
        for (const auto& t : answer->body.topics) {
          for (const auto& p : t.partitions) {
            out[{t.name, p.partition_index}] = {p.replicas, p.adding_replicas, p.removing_replicas};
          }
        }
        done(std::move(out));
      });
}

}  // namespace kz::client
