// Records and offsets: Produce, ListOffsets, OffsetForLeaderEpoch, DeleteRecords, DescribeProducers, InitProducerId.
#include "core/broker/admin/topic_name.h"
#include "core/broker/api/handlers.h"
#include "core/broker/api/refuse_produce.h"
#include "core/broker/request_context.h"
#include "core/broker/security/access.h"
#include "core/broker/security/guard.h"
#include "core/broker/service.h"
#include "core/kafka/message/delete_records.h"
#include "core/kafka/message/describe_producers.h"
#include "core/kafka/message/init_producer_id.h"
#include "core/kafka/message/list_offsets.h"
#include "core/kafka/message/offset_for_leader_epoch.h"
#include "core/kafka/message/produce.h"

namespace kz::broker {

using kafka::AclOperation;
using kafka::ErrorCode;

bool guard(const Access& access, kafka::ProduceRequest& request) {
  const auto& id = request.transactional_id;
  if (has_transactional_records(request) && !(id && access.transactional_id(AclOperation::kWrite, *id))) {
    refuse_produce(access.context, request, ErrorCode::kTransactionalIdAuthorizationFailed);
    return false;
  }
  const auto refused = take_refused(request.topic_data, [&](const auto& topic) {
    return access.topic(AclOperation::kWrite, topic.name, Access::Audit::kAsked, topic.partition_data.size());
  });
  if (refused.empty()) return true;
  std::vector<kafka::ProduceResponse::TopicProduceResponse> answers;
  for (const auto& topic : refused) answers.push_back(refused_topic(topic, ErrorCode::kTopicAuthorizationFailed));
  access.context.set_response_filter<kafka::ProduceResponse>([answers = std::move(answers)](kafka::ProduceResponse& response) {
    response.responses.insert(response.responses.end(), answers.begin(), answers.end());
  });
  return true;
}

bool guard(const Access& access, kafka::ListOffsetsRequest& request) {
  auto refused = take_refused(request.topics,
                              [&](const auto& topic) { return access.topic(AclOperation::kDescribe, topic.name); });
  if (refused.empty()) return true;
  access.context.set_response_filter<kafka::ListOffsetsResponse>([refused = std::move(refused)](auto& response) {
    for (const auto& topic : refused) {
      auto& out = response.topics.emplace_back();
      out.name = topic.name;
      for (const auto& partition : topic.partitions) {
        auto& p = out.partitions.emplace_back();
        p.partition_index = partition.partition_index;
        p.error_code = ErrorCode::kTopicAuthorizationFailed;
      }
    }
  });
  return true;
}

bool guard(const Access& access, kafka::OffsetForLeaderEpochRequest& request) {
  if (access.cluster(AclOperation::kClusterAction, Access::Audit::kAllowedOnly)) return true;
  auto refused = take_refused(request.topics,
                              [&](const auto& topic) { return access.topic(AclOperation::kDescribe, topic.topic); });
  if (refused.empty()) return true;
  access.context.set_response_filter<kafka::OffsetForLeaderEpochResponse>([refused = std::move(refused)](auto& response) {
    for (const auto& topic : refused) {
      auto& out = response.topics.emplace_back();
      out.topic = topic.topic;
      for (const auto& partition : topic.partitions) {
        out.partitions.push_back({ErrorCode::kTopicAuthorizationFailed, partition.partition, -1, -1});
      }
    }
  });
  return true;
}

bool guard(const Access& access, kafka::DeleteRecordsRequest& request) {
  auto refused =
      take_refused(request.topics, [&](const auto& topic) { return access.topic(AclOperation::kDelete, topic.name); });
  if (refused.empty()) return true;
  access.context.set_response_filter<kafka::DeleteRecordsResponse>([refused = std::move(refused)](auto& response) {
    for (const auto& topic : refused) {
      auto& out = response.topics.emplace_back();
      out.name = topic.name;
      for (const auto& p : topic.partitions) {
        out.partitions.push_back({p.partition_index, -1, ErrorCode::kTopicAuthorizationFailed});
      }
    }
  });
  return true;
}

bool guard(const Access& access, kafka::DescribeProducersRequest& request) {
  auto refused = take_refused(request.topics, [&](const auto& topic) {
    return !valid_topic_name(topic.name) || access.topic(AclOperation::kRead, topic.name);
  });
  if (refused.empty()) return true;
  access.context.set_response_filter<kafka::DescribeProducersResponse>([refused = std::move(refused)](auto& response) {
    for (const auto& topic : refused) {
      auto& out = response.topics.emplace_back();
      out.name = topic.name;
      for (const int32_t index : topic.partition_indexes) {
        auto& p = out.partitions.emplace_back();
        p.partition_index = index;
        p.error_code = ErrorCode::kTopicAuthorizationFailed;
        p.error_message = std::string(kafka::error_message(p.error_code));
      }
    }
  });
  return true;
}

// An idempotent producer needs no more than to write to some topic (KIP-679).
bool guard(const Access& access, kafka::InitProducerIdRequest& request) {
  kafka::InitProducerIdResponse response;
  response.producer_epoch = -1;
  if (request.transactional_id) {
    if (access.transactional_id(AclOperation::kWrite, *request.transactional_id)) return true;
    response.error_code = ErrorCode::kTransactionalIdAuthorizationFailed;
  } else {
    if (access.cluster(AclOperation::kIdempotentWrite, Access::Audit::kAllowedOnly)) return true;
    if (access.some_topic(AclOperation::kWrite)) return true;
    response.error_code = ErrorCode::kClusterAuthorizationFailed;
  }
  access.context.respond(response);
  return false;
}

bool guard(const Access&, kafka::FetchRequest&) { return true; }        // FetchOperation
bool guard(const Access&, kafka::ApiVersionsRequest&) { return true; }  // for everybody

}  // namespace kz::broker
