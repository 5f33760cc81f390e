#include "core/admin/health.h"

#include <algorithm>
#include <utility>

#include "core/admin/configs.h"
#include "core/admin/log_dirs.h"
#include "core/kafka/config_resource.h"
#include "core/kafka/internal_topics.h"
#include "core/kafka/message/describe_configs.h"
#include "core/kafka/message/describe_groups.h"
#include "core/kafka/message/list_partition_reassignments.h"
#include "core/kafka/message/metadata.h"
#include "core/text/number.h"

namespace kz::admin {
namespace {

using kafka::ErrorCode;

// The configurations of fully replicated topics are fetched only up to this count, because the response is large.
constexpr size_t kHealthyTopicConfigsMax = 500;
constexpr const char* kZooKeeperConnectKey = "zookeeper.connect";

// `subject` is a case of the phrase @subject.
void record_failed_query(ClusterStatus& status, const char* subject, const AdminError& error,
                         std::optional<BrokerId> broker = {}) {
  if (error.code == AdminErrc::kAuthorization) return;  // reported through missing_permissions
  boost::json::object arguments{{"subject", subject}, {"broker", boost::json::value_from(broker)}};
  if (error.code == AdminErrc::kUnsupportedApi)
    return add_once(status.unsupported_checks, Finding::note("query_unsupported", "", std::move(arguments)));
  const auto& stall = error.details().stall;
  arguments["error"] = stall ? stall->cause : error.message;
  status.failed_queries.push_back(Finding::problem("query_failed", "", std::move(arguments)));
}

Task<AdminResult<Topics>> describe_offsets_topic(Client& client) {
  return describe_topics(client, {std::string(kafka::kOffsetsTopic)});
}

// Records the reassignments in progress. The response also shows whether the user may describe the cluster and whether
// the controller can apply changes. Returns false if there is no response.
Task<bool> check_controller(Client& client, ClusterStatus& status) {
  kafka::ListPartitionReassignmentsRequest request;
  const auto response = co_await client.send<kafka::ListPartitionReassignmentsResponse>(
      "listPartitionReassignments", Route::controller(), 0, std::move(request));
  if (!response) {
    if (response.error().code != AdminErrc::kUnsupportedApi)
      record_failed_query(status, "controller", response.error(), status.controller);
    co_return false;
  }
  const auto& body = response->body;
  for (const auto& topic : body.topics) {
    for (const auto& p : topic.partitions)
      status.reassigning[{topic.name, p.partition_index}] = {p.replicas, p.adding_replicas, p.removing_replicas};
  }
  status.missing_permissions.cluster = body.error_code == ErrorCode::kClusterAuthorizationFailed;
  if (body.error_code == ErrorCode::kUnknownServerError) status.controller_error = error_of(body).error().message;
  co_return true;
}

Task<void> fetch_min_isr_of(Client& client, std::vector<std::string> topics, ClusterStatus& status) {
  if (topics.empty()) co_return;
  const auto configs = co_await describe_topic_configs(client, std::move(topics));
  if (!configs) {
    if (configs.error().code == AdminErrc::kUnsupportedApi)
      co_return record_failed_query(status, "min_isr", configs.error());
    co_return status.record_skipped_check("min_isr", configs.error().message);
  }
  for (const auto& topic : *configs) {
    for (const ConfigEntry& entry : topic.second) {
      if (entry.name != "min.insync.replicas" || !entry.value) continue;
      status.min_isr[topic.first] = leading_integer<uint32_t>(*entry.value).value_or(0);
    }
  }
}

Task<void> check_min_isr(Client& client, ClusterStatus& status) {
  std::vector<std::string> under_replicated, healthy;
  for (const auto& topic : status.topics) {
    (count_unhealthy(topic, {}).under_replicated > 0 ? under_replicated : healthy).push_back(topic.first);
  }
  co_await fetch_min_isr_of(client, std::move(under_replicated), status);
  // A fully replicated topic has a problem only if min.insync.replicas exceeds its replication factor.
  if (healthy.size() <= kHealthyTopicConfigsMax) co_await fetch_min_isr_of(client, std::move(healthy), status);
}

// Returns the brokers that responded.
Task<std::set<BrokerId>> check_log_dirs(Client& client, ClusterStatus& status) {
  DescribeLogDirsOptions options;
  for (const auto& entry : status.brokers) options.brokers.push_back(entry.first);
  options.partitions.emplace();
  const auto described = co_await describe_log_dirs(client, std::move(options));
  std::set<BrokerId> responsive;
  for (const auto& entry : described) {
    const BrokerId broker = entry.first;
    if (entry.second || entry.second.error().code != AdminErrc::kTimeout) responsive.insert(broker);
    if (!entry.second) {
      record_failed_query(status, "log_dirs", entry.second.error(), broker);
      continue;
    }
    for (const LogDirDescription& dir : *entry.second) {
      LogDirHealth health{broker, dir.path, dir.error != ErrorCode::kNone, std::nullopt, dir.stalled};
      if (dir.total_bytes > 0) health.used_percent = static_cast<int>(100 - 100 * dir.usable_bytes / dir.total_bytes);
      status.log_dirs.push_back(std::move(health));
    }
  }
  co_return std::move(responsive);
}

Task<void> check_throttles(Client& client, const std::set<BrokerId>& responsive, ClusterStatus& status) {
  if (!status.reassigning.empty() || status.missing_permissions.cluster) co_return;
  std::vector<std::string> topics = topic_names(status.topics);
  auto found = co_await find_left_throttles(client, responsive, std::move(topics));
  if (found) {
    status.left_throttles = std::move(*found);
    // A throttled reassignment may have started in the meantime.
    if (!status.left_throttles.brokers.empty()) co_await check_controller(client, status);
  } else if (found.error().code != AdminErrc::kUnsupportedApi) {
    status.record_skipped_check("throttles", found.error().message);
  }
}

// A broker that the controller cannot reach serves other requests, but its Metadata response is empty or delayed.
Task<void> check_broker_metadata(Client& client, const std::set<BrokerId>& responsive, ClusterStatus& status) {
  std::map<BrokerId, kafka::MetadataRequest> requests;
  for (const BrokerId id : responsive) requests.try_emplace(id);
  const auto responses = co_await client.send_each<kafka::MetadataResponse>("listNodes", 1, std::move(requests));
  for (const auto& entry : responses) {
    if (!entry.second || entry.second->body.brokers.empty()) status.brokers_without_metadata.insert(entry.first);
    const std::string cluster = entry.second ? entry.second->body.cluster_id.value_or(status.id) : status.id;
    if (cluster != status.id) status.misdirected[entry.first] = {{"other_cluster", cluster}};
  }
}

// No response names the broker that sent it, except the rejection of a DescribeConfigs request for another broker.
// Source: ConfigHelper.scala @ 3.9.1.
Task<void> check_broker_ids(Client& client, const std::set<BrokerId>& responsive, ClusterStatus& status) {
  constexpr std::string_view kOtherBroker = "Unexpected broker id, expected ";
  std::map<BrokerId, kafka::DescribeConfigsRequest> requests;
  for (const BrokerId id : responsive) {
    requests[id].resources.push_back(
        {kafka::config_resource::kBroker, std::to_string(id), std::vector<std::string>(1, "broker.id")});
  }
  const auto responses =
      co_await client.send_each<kafka::DescribeConfigsResponse>("describeConfigs", 0, std::move(requests));
  for (const auto& [id, response] : responses) {
    if (!response || response->body.results.empty()) continue;
    const std::string message = response->body.results.front().error_message.value_or("");
    if (!message.starts_with(kOtherBroker)) continue;
    const auto actual = leading_integer<BrokerId>(std::string_view(message).substr(kOtherBroker.size()));
    if (actual) status.misdirected.emplace(id, boost::json::object{{"other_broker", *actual}});
  }
}

Task<void> check_group_lag(Client& client, ClusterStatus& status) {
  auto groups = co_await all_consumer_groups(client);
  if (!groups) {
    record_failed_query(status, "groups", groups.error());
    co_return;
  }
  LagOptions options{std::move(*groups)};
  auto lags = co_await measure_lag(client, std::move(options));
  if (!lags) {
    record_failed_query(status, "lag", lags.error());
    co_return;
  }
  status.groups = std::move(*lags);
  GroupProgress progress = co_await check_group_progress(client, status.groups, status.stall_window);
  status.record_group_progress(std::move(progress));
}

Task<void> check_consumer_groups(Client& client, ClusterStatus& status) {
  // Looking up a coordinator would create __consumer_offsets, so groups are queried only if that topic may exist.
  const bool has_offsets_topic = status.topics.contains(std::string(kafka::kOffsetsTopic));
  bool topics_visible = true, groups_visible = true;
  if (!has_offsets_topic) topics_visible = co_await may_describe_topics(client);
  if (has_offsets_topic || !topics_visible) co_await check_group_lag(client, status);
  if (status.groups.empty()) groups_visible = co_await may_describe_groups(client);
  status.missing_permissions.topics = !topics_visible && status.topics.empty();
  status.missing_permissions.groups = !groups_visible;
}

}  // namespace

std::set<BrokerId> ClusterStatus::down_brokers() const {
  std::set<BrokerId> out;
  for (const auto& [name, topic] : topics) {
    for (const auto& [index, p] : topic.partitions) {
      for (const BrokerId replica : p.replicas) {
        if (!brokers.contains(replica)) out.insert(replica);
      }
    }
  }
  return out;
}

size_t ClusterStatus::partition_count() const {
  size_t count = 0;
  for (const auto& [name, topic] : topics) count += topic.partitions.size();
  return count;
}

void ClusterStatus::record_skipped_check(const char* subject, const std::string& error) {
  add_once(skipped_checks, Finding::warning("check_skipped", "", {{"subject", subject}, {"error", error}}));
}

void ClusterStatus::record_group_progress(GroupProgress progress) {
  group_progress = std::move(progress);
  if (!group_progress.check_error.empty()) record_skipped_check("stalled_groups", group_progress.check_error);
}

Task<AdminResult<ClusterDescription>> find_usable_cluster(Client& client) {
  auto cluster = co_await find_cluster(client);
  if (!cluster || !cluster->nodes.empty()) co_return std::move(cluster);
  co_return std::unexpected(
      AdminError::of(ErrorCode::kBrokerNotAvailable, "the broker receives no metadata from the controller"));
}

Task<AdminResult<ClusterStatus>> fetch_cluster_status(Client& client, ClusterStatusOptions options) {
  KZ_ASSERT(!options.cluster.nodes.empty());
  ClusterStatus status;
  status.id = options.cluster.id;
  status.controller = options.cluster.controller;
  status.stall_window = options.stall_window;
  // Reassignments are listed before and after the topics, to cover one that starts or ends in between.
  bool controller_responds = false;
  if (status.controller >= 0) controller_responds = co_await check_controller(client, status);
  KZ_CO_TRY(status.topics, co_await list_topics(client));
  status.brokers = client.brokers();
  if (controller_responds) co_await check_controller(client, status);
  status.offline_partitions = co_await describe_offline_partitions(client, status.topics);
  co_await check_min_isr(client, status);
  std::set<BrokerId> responsive = co_await check_log_dirs(client, status);
  co_await check_broker_metadata(client, responsive, status);
  co_await check_broker_ids(client, responsive, status);
  std::erase_if(responsive, [&](BrokerId id) {
    return status.brokers_without_metadata.contains(id) || status.misdirected.contains(id);
  });
  std::erase_if(status.log_dirs, [&](const LogDirHealth& dir) { return status.misdirected.contains(dir.broker); });
  if (controller_responds) co_await check_throttles(client, responsive, status);
  const BrokerId healthy_broker = responsive.empty() ? options.cluster.nodes.front().id : *responsive.begin();
  std::vector<std::string> keys(1, kZooKeeperConnectKey);
  auto settings = co_await fetch_broker_settings(client, healthy_broker, std::move(keys));
  status.zookeeper_connect = settings[kZooKeeperConnectKey];
  // The requests for a misdirected broker's groups and partitions would only time out.
  if (status.misdirected.empty()) co_await check_consumer_groups(client, status);
  co_return std::move(status);
}

Task<AdminResult<ClusterStatus>> fetch_coordinator_status(Client& client) {
  ClusterStatus status;
  auto topics = co_await describe_offsets_topic(client);
  if (topics) {
    status.topics = std::move(*topics);
  } else if (topics.error().code == AdminErrc::kTimeout) {
    co_return std::unexpected(topics.error());
  } else if (topics.error().code == AdminErrc::kAuthorization) {
    status.skipped_checks.push_back(Finding::warning("coordinators_unchecked", ""));
  }
  status.brokers = client.brokers();
  co_return std::move(status);
}

Task<bool> may_describe_topics(Client& client) {
  // A broker checks authorization before it checks that the topic exists. This request does not create the topic.
  const auto topics = co_await describe_offsets_topic(client);
  co_return topics || topics.error().kafka_error != ErrorCode::kTopicAuthorizationFailed;
}

Task<bool> may_describe_groups(Client& client) {
  // A broker checks authorization before it looks up the group, so any group id and any broker will do.
  kafka::DescribeGroupsRequest request;
  request.groups.emplace_back("kz-status");
  const auto response =
      co_await client.send<kafka::DescribeGroupsResponse>("describeGroups", Route::any(), 0, std::move(request));
  const auto denied = [](const auto& group) { return group.error_code == ErrorCode::kGroupAuthorizationFailed; };
  co_return !response || std::ranges::none_of(response->body.groups, denied);
}

Task<std::map<std::string, std::string>> fetch_broker_settings(Client& client, BrokerId broker,
                                                               std::vector<std::string> keys) {
  DescribeConfigsOptions options{kafka::config_resource::kBroker, {std::to_string(broker)}, std::move(keys)};
  const auto described = co_await describe_configs(client, std::move(options));
  std::map<std::string, std::string> out;
  for (const auto& resource : described) {
    if (!resource.second) continue;
    for (const ConfigEntry& entry : *resource.second) {
      if (entry.value) out[entry.name] = *entry.value;
    }
  }
  co_return std::move(out);
}

}  // namespace kz::admin
