#include "cmd/kafka/groups/group_requests.h"

#include <algorithm>
#include <functional>
#include <thread>
#include <utility>

#include "cmd/kafka/common/java_text.h"
#include "core/kafka/consumer_protocol.h"
#include "core/kafka/kraft/consumer_group_describe.h"
#include "core/kafka/kraft/list_typed_groups.h"
#include "core/kafka/message/delete_groups.h"
#include "core/kafka/message/describe_groups.h"
#include "core/kafka/message/find_coordinator.h"
#include "core/kafka/message/list_groups.h"
#include "core/kafka/message/offset_fetch.h"
#include "core/text/text.h"

namespace kz::cmd {
namespace {

using admin::AdminError;
using admin::AdminResult;
using admin::Route;
using kafka::ErrorCode;

constexpr std::chrono::milliseconds kAskAgain{50};

bool is_consumer_protocol(const std::string& type) { return type == "consumer" || type.empty(); }

AdminResult<GroupDescription> description_of(const kafka::DescribeGroupsResponse::DescribedGroup& group) {
  if (!is_consumer_protocol(group.protocol_type)) {
    return std::unexpected(AdminError::invalid_argument("GroupId " + group.group_id + " is not a consumer group (" +
                                                        group.protocol_type + ")."));
  }
  GroupDescription out{group.group_state, group.protocol_data, {}, {}};
  for (const auto& m : group.members) {
    GroupMember member{m.member_id, m.group_instance_id.value_or(""), m.client_id, m.client_host, {}};
    if (m.member_assignment.size() > 0) {
      const auto assignment = kafka::decode_assignment(m.member_assignment);
      if (!assignment) {
        return std::unexpected(AdminError::of(ErrorCode::kUnknownServerError, assignment.error().what));
      }
      for (const auto& topic : assignment->assigned_partitions) {
        for (const int32_t p : topic.partitions) member.assignment.push_back({topic.topic, p});
      }
      std::sort(member.assignment.begin(), member.assignment.end());
    }
    out.members.push_back(std::move(member));
  }
  return out;
}

GroupDescription newer_description_of(const kafka::ConsumerGroupDescribeResponse::DescribedGroup& group) {
  GroupDescription out{group.group_state, group.assignor_name, {}, {}};
  for (const auto& m : group.members) {
    GroupMember member{m.member_id, m.instance_id.value_or(""), m.client_id, m.client_host, {}};
    for (const auto& topic : m.assignment.topic_partitions) {
      for (const int32_t p : topic.partitions) member.assignment.push_back({topic.topic_name, p});
    }
    std::sort(member.assignment.begin(), member.assignment.end());
    out.members.push_back(std::move(member));
  }
  return out;
}

template <class Topics>
CommittedOffsets offsets_of(const Topics& topics) {
  CommittedOffsets out;
  bool sorted = true;  // as kz's brokers answer
  for (const auto& topic : topics) {
    sorted = sorted && (out.empty() || out.back().first.topic < topic.name);
    int32_t before = -1;
    for (const auto& p : topic.partitions) {
      if (p.error_code != ErrorCode::kNone || p.committed_offset < 0) continue;
      sorted = sorted && std::exchange(before, p.partition_index) < p.partition_index;
      out.emplace_back(TopicPartition{topic.name, p.partition_index}, p.committed_offset);
    }
  }
  if (!sorted) std::sort(out.begin(), out.end());
  return out;
}

// Each once: one that moves meanwhile may be seen twice.
void sort_by_name(std::vector<ListedGroup>& groups) {
  const auto not_before = [](const ListedGroup& a, const ListedGroup& b) { return a.id.compare(b.id) >= 0; };
  if (std::adjacent_find(groups.begin(), groups.end(), not_before) == groups.end()) return;
  std::sort(groups.begin(), groups.end(), std::not_fn(not_before));
  groups.erase(std::unique(groups.begin(), groups.end(), [](const auto& a, const auto& b) { return a.id == b.id; }),
               groups.end());
}

// The coordinator of each group, or why it is not known. Brokers before 3.0 tell one at a time.
std::map<std::string, AdminResult<BrokerId>> find_coordinators(AdminSession& session,
                                                               const std::vector<std::string>& groups) {
  std::map<std::string, AdminResult<BrokerId>> found;
  const auto ask = [&](const std::vector<std::string>& keys, int16_t min_version) {
    const auto answer = session.ask<kafka::FindCoordinatorRequest, kafka::FindCoordinatorResponse>(
        "findCoordinator", Route::any(), min_version, [keys](int16_t version) {
          kafka::FindCoordinatorRequest request;
          if (version >= 4) {
            request.coordinator_keys = keys;
          } else {
            request.key = keys[0];
          }
          return request;
        });
    const auto note = [&](const std::string& group, const auto& r) {
      found.insert_or_assign(group, r.error_code == ErrorCode::kNone
                                        ? AdminResult<BrokerId>(r.node_id)
                                        : std::unexpected(AdminError::of(r.error_code, r.error_message)));
    };
    if (!answer) {
      for (const auto& group : keys) found.insert_or_assign(group, std::unexpected(answer.error()));
    } else if (answer->version < 4) {
      note(keys[0], answer->body);
    } else {
      for (const auto& coordinator : answer->body.coordinators) note(coordinator.key, coordinator);
    }
    return answer || answer.error().kafka_error != ErrorCode::kUnsupportedVersion;
  };
  if (groups.empty() || (groups.size() > 1 && ask(groups, 4))) return found;
  for (const auto& group : groups) ask({group}, 0);
  return found;
}

}  // namespace

std::string ListedGroup::type_name() const {
  if (type.empty()) return type;
  for (const char* name : {"Classic", "Consumer", "Share", "Streams"}) {
    if (equals_ignore_case(name, type)) return name;
  }
  return type;
}

template <class Req, class Resp, class Make>
std::expected<std::vector<ListedGroup>, ToolError> GroupRequests::list_by(int16_t min_version, Make make) {
  auto answers = session_.ask_all<Req, Resp>("listConsumerGroups", min_version, make);
  if (!answers) {
    return std::unexpected(
        execution_exception({"org.apache.kafka.common.KafkaException", "Failed to find brokers to send ListGroups"}));
  }
  std::vector<ListedGroup> out;
  for (auto& [broker, answer] : *answers) {
    if (!answer) return std::unexpected(execution_exception(answer.error()));
    if (answer->body.error_code != ErrorCode::kNone) {
      return std::unexpected(execution_exception(AdminError::of(answer->body.error_code)));
    }
    if (out.empty()) out.reserve(answer->body.groups.size() * answers->size());
    for (auto& group : answer->body.groups) {
      ListedGroup& listed = out.emplace_back(std::move(group.group_id), std::move(group.group_state), std::string(),
                                             std::move(group.protocol_type), broker);
      if constexpr (requires { group.group_type; }) listed.type = std::move(group.group_type);
    }
  }
  sort_by_name(out);
  return out;
}

std::expected<std::vector<std::string>, ToolError> GroupRequests::names() {
  auto groups = list();
  if (!groups) return std::unexpected(groups.error());
  std::vector<std::string> out;
  for (ListedGroup& group : *groups) {
    coordinators_.insert_or_assign(coordinators_.end(), group.id, group.coordinator);
    out.push_back(std::move(group.id));
  }
  return out;
}

std::expected<std::vector<ListedGroup>, ToolError> GroupRequests::list(const std::vector<std::string>& states) {
  const int16_t min_version = states.empty() ? 0 : 4;
  auto groups = list_by<kafka::ListGroupsRequest, kafka::ListGroupsResponse>(min_version, [states](int16_t) {
    kafka::ListGroupsRequest request;
    request.states_filter = states;
    return request;
  });
  if (groups) std::erase_if(*groups, [](const ListedGroup& g) { return !is_consumer_protocol(g.protocol); });
  return groups;
}

std::expected<std::vector<ListedGroup>, ToolError> GroupRequests::list_all() {
  auto groups = list_by<kafka::ListTypedGroupsRequest, kafka::ListTypedGroupsResponse>(
      5, [](int16_t) { return kafka::ListTypedGroupsRequest{}; });
  if (groups || !groups.error().is_caused_by(admin::AdminErrc::kUnsupportedApi)) return groups;
  return list_by<kafka::ListGroupsRequest, kafka::ListGroupsResponse>(
      0, [](int16_t) { return kafka::ListGroupsRequest{}; });
}

std::expected<std::vector<ListedGroup>, ToolError> GroupRequests::list_typed(const std::vector<std::string>& types) {
  auto groups = list_all();
  if (!groups) return groups;
  for (ListedGroup& g : *groups) {
    if (g.type.empty()) g.type = "classic";
  }
  std::erase_if(*groups, [&](const ListedGroup& g) {
    const std::string type = lower(g.type);
    const bool of_consumers = type == "consumer" || (type == "classic" && is_consumer_protocol(g.protocol));
    return !of_consumers || (!types.empty() && std::ranges::find(types, type) == types.end());
  });
  return groups;
}

template <class Value, class Req, class Resp, class Add, class Read>
ByGroup<Value> GroupRequests::ask(const char* name, int16_t min_version, std::vector<std::string> open, Add add,
                                  Read read) {
  const auto deadline = std::chrono::steady_clock::now() + timeout_;
  ByGroup<Value> results;
  while (!open.empty()) {
    std::vector<std::string> later;
    // Whether another coordinator is to be asked, or the same one when it is ready.
    const auto ask_again = [&](const std::string& group, ErrorCode code) {
      if (!Route::group(group).is_misrouted(code) || std::chrono::steady_clock::now() >= deadline) return false;
      coordinators_.erase(group);
      later.push_back(group);
      return true;
    };
    std::vector<std::string> unknown;
    std::copy_if(open.begin(), open.end(), std::back_inserter(unknown),
                 [&](const auto& group) { return !coordinators_.contains(group); });
    for (const auto& [group, broker] : find_coordinators(session_, unknown)) {
      if (broker) {
        coordinators_[group] = *broker;
      } else if (!ask_again(group, broker.error().kafka_error)) {
        results.insert_or_assign(group, std::unexpected(broker.error()));
      }
    }
    std::map<BrokerId, Req> requests;
    std::map<BrokerId, std::vector<std::string>> asked;
    for (const auto& group : open) {
      const auto known = coordinators_.find(group);
      if (known == coordinators_.end()) continue;
      add(requests[known->second], group);
      asked[known->second].push_back(group);
    }
    for (auto& [broker, answer] : session_.ask_each<Req, Resp>(name, min_version, std::move(requests))) {
      if (!answer) {
        for (const auto& group : asked[broker]) results.insert_or_assign(group, std::unexpected(answer.error()));
        continue;
      }
      read(answer->body, [&](const std::string& group, ErrorCode code, AdminResult<Value> value) {
        if (ask_again(group, code)) return;
        if (code != ErrorCode::kNone) value = std::unexpected(AdminError::of(code));
        results.insert_or_assign(group, std::move(value));
      });
    }
    open = std::move(later);
    if (!open.empty()) std::this_thread::sleep_for(kAskAgain);
  }
  return results;
}

ByGroup<GroupDescription> GroupRequests::describe(const std::vector<std::string>& groups) {
  auto described = ask<GroupDescription, kafka::DescribeGroupsRequest, kafka::DescribeGroupsResponse>(
      "describeGroups", 0, groups,
      [](kafka::DescribeGroupsRequest& request, const std::string& group) { request.groups.push_back(group); },
      [](const kafka::DescribeGroupsResponse& response, const auto& tell) {
        for (const auto& group : response.groups) tell(group.group_id, group.error_code, description_of(group));
      });
  describe_newer(described);
  const auto brokers = session_.brokers();
  for (auto& [group, description] : described) {
    if (!description) continue;
    const auto node = brokers.find(coordinators_[group]);
    if (node != brokers.end()) description->coordinator = node->second;
  }
  return described;
}

void GroupRequests::describe_newer(ByGroup<GroupDescription>& described) {
  std::vector<std::string> dead;
  for (const auto& [group, description] : described) {
    if (description && description->state == "Dead") dead.push_back(group);
  }
  if (dead.empty()) return;
  using Response = kafka::ConsumerGroupDescribeResponse;
  auto found = ask<GroupDescription, kafka::ConsumerGroupDescribeRequest, Response>(
      "describeConsumerGroups", 0, std::move(dead),
      [](kafka::ConsumerGroupDescribeRequest& request, const std::string& group) {
        request.group_ids.push_back(group);
      },
      [](const Response& response, const auto& tell) {
        for (const auto& group : response.groups) tell(group.group_id, group.error_code, newer_description_of(group));
      });
  // Those that are not there, and brokers that do not know the request, leave them dead.
  for (auto& [group, description] : found) {
    if (description) described.insert_or_assign(group, std::move(description));
  }
}

ByGroup<CommittedOffsets> GroupRequests::committed(const std::vector<std::string>& groups) {
  auto all = ask<CommittedOffsets, kafka::OffsetFetchRequest, kafka::OffsetFetchResponse>(
      "listConsumerGroupOffsets", 8, groups,
      [](kafka::OffsetFetchRequest& request, const std::string& group) {
        auto& wanted = request.groups.emplace_back();
        wanted.group_id = group;
        wanted.topics.reset();
      },
      [](const kafka::OffsetFetchResponse& response, const auto& tell) {
        for (const auto& group : response.groups) tell(group.group_id, group.error_code, offsets_of(group.topics));
      });
  for (auto& [group, offsets] : all) {
    if (!offsets && offsets.error().kafka_error == ErrorCode::kUnsupportedVersion) offsets = committed_of(group);
  }
  return all;
}

AdminResult<CommittedOffsets> GroupRequests::committed_of(const std::string& group) {
  const auto answer = session_.ask<kafka::OffsetFetchRequest, kafka::OffsetFetchResponse>(
      "listConsumerGroupOffsets", Route::group(group), 2, [group](int16_t version) {
        kafka::OffsetFetchRequest request;
        request.topics.reset();
        if (version < 8) {
          request.group_id = group;
        } else {
          request.groups.push_back({group, std::nullopt});
        }
        return request;
      });
  if (!answer) return std::unexpected(answer.error());
  const bool batched = answer->version >= 8 && !answer->body.groups.empty();
  const ErrorCode code = batched ? answer->body.groups[0].error_code : answer->body.error_code;
  if (code != ErrorCode::kNone) return std::unexpected(AdminError::of(code));
  return batched ? offsets_of(answer->body.groups[0].topics) : offsets_of(answer->body.topics);
}

ByGroup<bool> GroupRequests::remove(const std::vector<std::string>& groups) {
  return ask<bool, kafka::DeleteGroupsRequest, kafka::DeleteGroupsResponse>(
      "deleteConsumerGroups", 0, groups,
      [](kafka::DeleteGroupsRequest& request, const std::string& group) { request.groups_names.push_back(group); },
      [](const kafka::DeleteGroupsResponse& response, const auto& tell) {
        for (const auto& group : response.results) tell(group.group_id, group.error_code, true);
      });
}

}  // namespace kz::cmd
