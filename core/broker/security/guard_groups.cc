// Consumer groups and transactions.
#include <map>
#include <set>

#include "core/broker/request_context.h"
#include "core/broker/security/access.h"
#include "core/broker/security/guard.h"
#include "core/broker/service.h"
#include "core/kafka/internal_topics.h"
#include "core/kafka/message/add_offsets_to_txn.h"
#include "core/kafka/message/add_partitions_to_txn.h"
#include "core/kafka/message/delete_groups.h"
#include "core/kafka/message/describe_groups.h"
#include "core/kafka/message/describe_transactions.h"
#include "core/kafka/message/end_txn.h"
#include "core/kafka/message/find_coordinator.h"
#include "core/kafka/message/heartbeat.h"
#include "core/kafka/message/join_group.h"
#include "core/kafka/message/leave_group.h"
#include "core/kafka/message/list_groups.h"
#include "core/kafka/message/list_transactions.h"
#include "core/kafka/message/offset_commit.h"
#include "core/kafka/message/offset_delete.h"
#include "core/kafka/message/offset_fetch.h"
#include "core/kafka/message/sync_group.h"
#include "core/kafka/message/txn_offset_commit.h"

namespace kz::broker {

using kafka::AclOperation;
using kafka::ErrorCode;

namespace {

// Answers with nothing but the code.
template <class Response>
bool refuse_with(const Access& access, ErrorCode code) {
  Response response;
  response.error_code = code;
  access.context.respond(response);
  return false;
}

// Every partition of the topics with one code: OffsetCommit, TxnOffsetCommit, OffsetDelete.
template <class Response, class Topics>
void add_refused(Response& response, const Topics& topics, ErrorCode code) {
  for (const auto& topic : topics) {
    auto& out = response.topics.emplace_back();
    out.name = topic.name;
    for (const auto& p : topic.partitions) out.partitions.push_back({p.partition_index, code});
  }
}

template <class Response, class Topics>
void refuse_topics(const Access& access, Topics& topics, AclOperation operation) {
  auto refused = take_refused(topics, [&](const auto& topic) { return access.topic(operation, topic.name); });
  if (refused.empty()) return;
  access.context.set_response_filter<Response>([refused = std::move(refused)](Response& response) {
    if constexpr (requires { response.error_code; }) {
      if (response.error_code != ErrorCode::kNone) return;  // an error of the whole group stands alone
    }
    add_refused(response, refused, ErrorCode::kTopicAuthorizationFailed);
  });
}

template <class Response, class Topics>
bool refuse_partitions(const Access& access, const Topics& topics, ErrorCode code) {
  Response response;
  add_refused(response, topics, code);
  access.context.respond(response);
  return false;
}

}  // namespace

bool guard(const Access& access, kafka::FindCoordinatorRequest& request) {
  using enum kafka::CoordinatorType;
  const int16_t version = access.context.version();
  const auto type = version >= 1 ? static_cast<kafka::CoordinatorType>(request.key_type) : kGroup;
  if (type != kGroup && type != kTransaction) return true;  // refused by the handler
  const ErrorCode code =
      type == kGroup ? ErrorCode::kGroupAuthorizationFailed : ErrorCode::kTransactionalIdAuthorizationFailed;
  const auto may = [&](const std::string& key) {
    return type == kGroup ? access.group(AclOperation::kDescribe, key)
                          : access.transactional_id(AclOperation::kDescribe, key);
  };
  kafka::FindCoordinatorResponse response;
  if (version < 4) {
    if (may(request.key)) return true;
    response.error_code = code;
    response.error_message = std::string(kafka::error_message(code));
    response.node_id = response.port = -1;
    access.context.respond(response);
    return false;
  }
  auto refused = take_refused(request.coordinator_keys, may);
  if (refused.empty()) return true;
  const auto add = [refused = std::move(refused), code](kafka::FindCoordinatorResponse& out) {
    for (const std::string& key : refused) {
      auto& one = out.coordinators.emplace_back();
      one.key = key;
      one.node_id = one.port = -1;
      one.error_code = code;
    }
  };
  if (!request.coordinator_keys.empty()) {
    access.context.set_response_filter<kafka::FindCoordinatorResponse>(add);
    return true;
  }
  add(response);
  access.context.respond(response);
  return false;
}

bool guard(const Access& access, kafka::JoinGroupRequest& request) {
  if (access.group(AclOperation::kRead, request.group_id)) return true;
  kafka::JoinGroupResponse response;
  response.error_code = ErrorCode::kGroupAuthorizationFailed;
  if (access.context.version() >= 7) response.protocol_name.reset();
  access.context.respond(response);
  return false;
}

bool guard(const Access& access, kafka::SyncGroupRequest& request) {
  const bool incomplete = access.context.version() >= 5 && !(request.protocol_type && request.protocol_name);
  return incomplete /* refused by the handler */ || access.group(AclOperation::kRead, request.group_id) ||
         refuse_with<kafka::SyncGroupResponse>(access, ErrorCode::kGroupAuthorizationFailed);
}
bool guard(const Access& access, kafka::HeartbeatRequest& request) {
  return access.group(AclOperation::kRead, request.group_id) ||
         refuse_with<kafka::HeartbeatResponse>(access, ErrorCode::kGroupAuthorizationFailed);
}
bool guard(const Access& access, kafka::LeaveGroupRequest& request) {
  return access.group(AclOperation::kRead, request.group_id) ||
         refuse_with<kafka::LeaveGroupResponse>(access, ErrorCode::kGroupAuthorizationFailed);
}

bool guard(const Access& access, kafka::OffsetCommitRequest& request) {
  using Response = kafka::OffsetCommitResponse;
  if (!access.group(AclOperation::kRead, request.group_id)) {
    return refuse_partitions<Response>(access, request.topics, ErrorCode::kGroupAuthorizationFailed);
  }
  refuse_topics<Response>(access, request.topics, AclOperation::kRead);
  return true;
}

namespace {

// The partitions of topics that the sender may not describe, as they are answered.
template <class Answered, class Asked>
std::vector<Answered> take_hidden_offsets(const Access& access, std::optional<std::vector<Asked>>& topics) {
  std::vector<Answered> out;
  if (!topics) return out;  // all of them: hide_offsets() leaves out what may not be seen
  const auto may = [&](const Asked& topic) { return access.topic(AclOperation::kDescribe, topic.name); };
  for (const Asked& topic : take_refused(*topics, may)) {
    auto& one = out.emplace_back();
    one.name = topic.name;
    for (const int32_t index : topic.partition_indexes) {
      auto& p = one.partitions.emplace_back();
      p.partition_index = index;
      p.committed_offset = -1;
      p.error_code = ErrorCode::kTopicAuthorizationFailed;
    }
  }
  return out;
}

template <class Answered>
void hide_offsets(const Access& access, bool all, const std::vector<Answered>& refused, std::vector<Answered>& topics) {
  if (all) {
    std::erase_if(topics, [&](const Answered& t) { return !access.topic(AclOperation::kDescribe, t.name); });
  }
  topics.insert(topics.end(), refused.begin(), refused.end());
}

using FetchedOffsets = kafka::OffsetFetchResponse;

bool guard_offsets_of_one(const Access& access, kafka::OffsetFetchRequest& request) {
  const int16_t version = access.context.version();
  if (!access.group(AclOperation::kDescribe, request.group_id)) {
    FetchedOffsets response;
    response.error_code = ErrorCode::kGroupAuthorizationFailed;
    if (version < 2 && request.topics) {  // no place for an error of the group
      for (const auto& topic : *request.topics) {
        auto& out = response.topics.emplace_back();
        out.name = topic.name;
        for (const int32_t p : topic.partition_indexes) {
          out.partitions.push_back({p, -1, -1, "", ErrorCode::kGroupAuthorizationFailed});
        }
      }
    }
    access.context.respond(response);
    return false;
  }
  const bool all = !request.topics;
  auto refused = take_hidden_offsets<FetchedOffsets::OffsetFetchResponseTopic>(access, request.topics);
  if (!all && refused.empty()) return true;
  access.context.set_response_filter<FetchedOffsets>(
      [all, refused = std::move(refused), &broker = access.broker](FetchedOffsets& response, RequestContext& context) {
        if (response.error_code != ErrorCode::kNone && context.version() >= 2) return;
        hide_offsets(Access(broker, context), all, refused, response.topics);
      });
  return true;
}

}  // namespace

bool guard(const Access& access, kafka::OffsetFetchRequest& request) {
  if (access.context.version() < 8) return guard_offsets_of_one(access, request);
  using FetchedGroup = FetchedOffsets::OffsetFetchResponseGroup;
  const auto refused = take_refused(
      request.groups, [&](const auto& group) { return access.group(AclOperation::kDescribe, group.group_id); });
  struct Hidden {
    bool all;
    std::vector<FetchedOffsets::OffsetFetchResponseTopics> refused;
  };
  std::vector<Hidden> hidden;  // of the groups that are left, which are answered in this order
  for (auto& group : request.groups) {
    const bool all = !group.topics;
    hidden.push_back({all, take_hidden_offsets<FetchedOffsets::OffsetFetchResponseTopics>(access, group.topics)});
  }
  std::vector<FetchedGroup> refusals;
  for (const auto& group : refused) refusals.push_back({group.group_id, {}, ErrorCode::kGroupAuthorizationFailed});
  access.context.set_response_filter<FetchedOffsets>([hidden = std::move(hidden), refusals = std::move(refusals),
                                        &broker = access.broker](FetchedOffsets& response, RequestContext& context) {
    const Access later(broker, context);
    for (size_t i = 0; i < hidden.size() && i < response.groups.size(); ++i) {
      FetchedGroup& group = response.groups[i];
      if (group.error_code == ErrorCode::kNone) {
        hide_offsets(later, hidden[i].all, hidden[i].refused, group.topics);
      }
    }
    response.groups.insert(response.groups.end(), refusals.begin(), refusals.end());
  });
  return true;
}

bool guard(const Access& access, kafka::OffsetDeleteRequest& request) {
  using Response = kafka::OffsetDeleteResponse;
  if (!access.group(AclOperation::kDelete, request.group_id)) {
    return refuse_with<Response>(access, ErrorCode::kGroupAuthorizationFailed);
  }
  refuse_topics<Response>(access, request.topics, AclOperation::kRead);
  return true;
}

bool guard(const Access& access, kafka::DescribeGroupsRequest& request) {
  auto refused =
      take_refused(request.groups, [&](const auto& id) { return access.group(AclOperation::kDescribe, id); });
  std::map<std::string, int32_t> operations;
  if (request.include_authorized_operations) {
    for (const std::string& id : request.groups) {
      operations[id] = access.allowed_operations(kafka::ResourceType::kGroup, id);
    }
  }
  if (refused.empty() && operations.empty()) return true;
  access.context.set_response_filter<kafka::DescribeGroupsResponse>(
      [refused = std::move(refused), operations = std::move(operations)](auto& response) {
        for (auto& group : response.groups) {
          const auto allowed = operations.find(group.group_id);
          if (allowed != operations.end() && group.error_code == ErrorCode::kNone) {
            group.authorized_operations = allowed->second;
          }
        }
        for (const std::string& id : refused) {
          auto& out = response.groups.emplace_back();
          out.group_id = id;
          out.error_code = ErrorCode::kGroupAuthorizationFailed;
        }
      });
  return true;
}

// Who may describe the cluster sees all groups.
bool guard(const Access& access, kafka::ListGroupsRequest&) {
  if (access.cluster(AclOperation::kDescribe, Access::Audit::kAllowedOnly)) return true;
  access.context.set_response_filter<kafka::ListGroupsResponse>(
      [&broker = access.broker](kafka::ListGroupsResponse& response, RequestContext& context) {
        const Access later(broker, context);
        std::erase_if(response.groups, [&](const auto& group) {
          return !later.group(AclOperation::kDescribe, group.group_id, Access::Audit::kAllowedOnly);
        });
      });
  return true;
}

bool guard(const Access& access, kafka::DeleteGroupsRequest& request) {
  const auto refusals =
      take_refused(request.groups_names, [&](const auto& id) { return access.group(AclOperation::kDelete, id); });
  std::set<std::string> refused(refusals.begin(), refusals.end());
  if (refused.empty()) return true;
  access.context.set_response_filter<kafka::DeleteGroupsResponse>([refused = std::move(refused)](auto& response) {
    for (const std::string& id : refused) response.results.push_back({id, ErrorCode::kGroupAuthorizationFailed});
  });
  return true;
}

// ---- transactions ----

bool guard(const Access& access, kafka::AddPartitionsToTxnRequest& request) {
  const bool own = access.transactional_id(AclOperation::kWrite, request.transactional_id);
  std::vector<bool> allowed;
  bool all = own;
  for (const auto& topic : request.topics) {
    allowed.push_back(own && !kafka::is_internal_topic(topic.name) && access.topic(AclOperation::kWrite, topic.name));
    all = all && allowed.back();
  }
  if (all) return true;
  // All or nothing: partitions that could have been added say that this was not tried.
  const MetadataImagePtr image = access.broker.image();
  kafka::AddPartitionsToTxnResponse response;
  for (size_t i = 0; i < request.topics.size(); ++i) {
    const std::string& name = request.topics[i].name;
    auto& out = response.results.emplace_back();
    out.name = name;
    for (const int32_t p : request.topics[i].partitions) {
      ErrorCode code = own ? ErrorCode::kTopicAuthorizationFailed : ErrorCode::kTransactionalIdAuthorizationFailed;
      if (allowed[i]) {
        const bool known = image->partition(name, p) != nullptr;
        code = known ? ErrorCode::kOperationNotAttempted : ErrorCode::kUnknownTopicOrPartition;
      }
      out.results.push_back({p, code});
    }
  }
  access.context.respond(response);
  return false;
}

bool guard(const Access& access, kafka::AddOffsetsToTxnRequest& request) {
  using Response = kafka::AddOffsetsToTxnResponse;
  if (!access.transactional_id(AclOperation::kWrite, request.transactional_id)) {
    return refuse_with<Response>(access, ErrorCode::kTransactionalIdAuthorizationFailed);
  }
  return access.group(AclOperation::kRead, request.group_id) ||
         refuse_with<Response>(access, ErrorCode::kGroupAuthorizationFailed);
}

bool guard(const Access& access, kafka::EndTxnRequest& request) {
  return access.transactional_id(AclOperation::kWrite, request.transactional_id) ||
         refuse_with<kafka::EndTxnResponse>(access, ErrorCode::kTransactionalIdAuthorizationFailed);
}

bool guard(const Access& access, kafka::TxnOffsetCommitRequest& request) {
  using Response = kafka::TxnOffsetCommitResponse;
  if (!access.transactional_id(AclOperation::kWrite, request.transactional_id)) {
    return refuse_partitions<Response>(access, request.topics, ErrorCode::kTransactionalIdAuthorizationFailed);
  }
  if (!access.group(AclOperation::kRead, request.group_id)) {
    return refuse_partitions<Response>(access, request.topics, ErrorCode::kGroupAuthorizationFailed);
  }
  refuse_topics<Response>(access, request.topics, AclOperation::kRead);
  return true;
}

bool guard(const Access& access, kafka::DescribeTransactionsRequest& request) {
  auto refused = take_refused(request.transactional_ids,
                              [&](const auto& id) { return access.transactional_id(AclOperation::kDescribe, id); });
  access.context.set_response_filter<kafka::DescribeTransactionsResponse>(
      [refused = std::move(refused), &broker = access.broker](kafka::DescribeTransactionsResponse& response,
                                                              RequestContext& context) {
        const Access later(broker, context);
        for (auto& state : response.transaction_states) {
          std::erase_if(state.topics,
                        [&](const auto& topic) { return !later.topic(AclOperation::kDescribe, topic.topic); });
        }
        for (const std::string& id : refused) {
          auto& out = response.transaction_states.emplace_back();
          out.transactional_id = id;
          out.error_code = ErrorCode::kTransactionalIdAuthorizationFailed;
        }
      });
  return true;
}

bool guard(const Access& access, kafka::ListTransactionsRequest&) {
  access.context.set_response_filter<kafka::ListTransactionsResponse>(
      [&broker = access.broker](kafka::ListTransactionsResponse& response, RequestContext& context) {
        const Access later(broker, context);
        std::erase_if(response.transaction_states, [&](const auto& state) {
          return !later.transactional_id(AclOperation::kDescribe, state.transactional_id);
        });
      });
  return true;
}

}  // namespace kz::broker
