#include "cmd/kafka/configs/config_changes.h"

#include <set>

#include "cmd/kafka/common/java_text.h"
#include "core/admin/cluster.h"
#include "core/kafka/config_resource.h"
#include "core/kafka/message/incremental_alter_configs.h"

namespace kz::cmd {
namespace {

using kafka::IncrementalAlterConfigsRequest;
using kafka::IncrementalAlterConfigsResponse;

constexpr int8_t kSet = 0, kDelete = 1;  // AlterConfigOp.OpType @ 3.4.0
constexpr const char* kAlterCall = "incrementalAlterConfigs";

void add_changes(IncrementalAlterConfigsRequest& request, int8_t type, std::string name, const ConfigValues& values) {
  auto& resource = request.resources.emplace_back();
  resource.resource_type = type;
  resource.resource_name = std::move(name);
  for (const auto& [key, value] : values) resource.configs.push_back({key, value ? kSet : kDelete, value});
}

Done first_refusal(const admin::AdminResult<admin::TypedResponse<IncrementalAlterConfigsResponse>>& answer) {
  if (!answer) return std::unexpected(execution_exception(answer.error()));
  for (const auto& r : answer->body.responses) {
    if (r.error_code == kafka::ErrorCode::kNone) continue;
    return std::unexpected(execution_exception(admin::AdminError::of(r.error_code, r.error_message)));
  }
  return {};
}

Done ask_any(AdminSession& session, const IncrementalAlterConfigsRequest& request) {
  return first_refusal(session.ask<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>(
      kAlterCall, admin::Route::any(), 0, [&](int16_t) { return request; }));
}

}  // namespace

Done change_topic_configs(AdminSession& session, const std::map<std::string, ConfigValues>& topics,
                          bool validate_only) {
  IncrementalAlterConfigsRequest request;
  request.validate_only = validate_only;
  for (const auto& [name, values] : topics) add_changes(request, kafka::config_resource::kTopic, name, values);
  return request.resources.empty() ? Done{} : ask_any(session, request);
}

Done change_configs(AdminSession& session, int8_t type, const std::string& name, const ConfigValues& values,
                    bool validate_only) {
  IncrementalAlterConfigsRequest request;
  request.validate_only = validate_only;
  add_changes(request, type, name, values);
  return ask_any(session, request);
}

Done change_broker_configs(AdminSession& session, const std::map<BrokerId, ConfigValues>& brokers) {
  const auto cluster = session.run(admin::describe_cluster);
  if (!cluster) return std::unexpected(execution_exception(cluster.error()));
  std::set<BrokerId> live;
  for (const auto& node : cluster->nodes) live.insert(node.id);
  std::map<BrokerId, IncrementalAlterConfigsRequest> requests;
  std::vector<BrokerId> missing;
  for (const auto& [id, values] : brokers) {
    if (live.contains(id)) {
      add_changes(requests[id], kafka::config_resource::kBroker, std::to_string(id), values);
    } else {
      missing.push_back(id);
    }
  }
  for (const auto& [id, answer] :
       session.ask_each<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>(kAlterCall, 0, requests)) {
    if (auto done = first_refusal(answer); !done) return done;
  }
  if (missing.empty()) return {};
  ToolError out = execution_exception(admin::AdminError::no_broker_available(kAlterCall));
  out.hint = "not running, with its configuration as it was: broker " + joined(missing, ", ");
  return std::unexpected(std::move(out));
}

Done change_log_levels(AdminSession& session, BrokerId broker, const ConfigValues& levels, bool validate_only) {
  IncrementalAlterConfigsRequest request;
  request.validate_only = validate_only;
  add_changes(request, kafka::config_resource::kBrokerLogger, std::to_string(broker), levels);
  return first_refusal(session.ask<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>(
      kAlterCall, admin::Route::to_broker(broker), 0, [&](int16_t) { return request; }));
}

}  // namespace kz::cmd
