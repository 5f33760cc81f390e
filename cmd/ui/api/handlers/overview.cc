#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "cmd/ui/api/handlers/handlers.h"
#include "core/admin/diagnosis.h"
#include "core/admin/log_dirs.h"
#include "core/base/failure.h"
#include "core/base/lifetime.h"
#include "core/base/saturating_add.h"
#include "core/text/text.h"

namespace kz::cmd::ui {
namespace {

constexpr size_t kStatusGroupsMax = 20, kBusiestTopicsMax = 10;
constexpr Duration kReplicaPollInterval = ms(500), kFailurePause = ms(1000);

json::value text_or_null(const std::string& text) { return text.empty() ? json::value() : json::value(text); }

json::value broker_rows(const admin::ClusterStatus& metadata) { return admin::status_json(metadata)["brokers"]; }

json::object log_dir_row(BrokerId id, const admin::LogDirDescription& dir) {
  json::object row = json::value_from(admin::LogDirRow{id, dir}).as_object();
  for (const char* key : {"topic", "partition", "offset_lag", "is_future"}) row.erase(key);
  int64_t size = 0, replicas = 0;
  for (const admin::TopicLogs& topic : dir.topics) {
    for (const admin::ReplicaLog& log : topic.partitions)
      size = saturating_add(size, std::max<int64_t>(log.size_bytes, 0));
    replicas += std::ssize(topic.partitions);
  }
  row["size_bytes"] = size;
  row["replicas"] = replicas;
  return row;
}

json::value throughput_event(const Throughput& sample, const std::optional<std::string>& only) {
  admin::WriteRate total;
  std::vector<std::pair<std::string_view, admin::WriteRate>> busy;
  for (const auto& [name, rate] : sample.topics) {
    if (only && name != *only) continue;
    total.add(rate);
    if (rate.records_per_second > 0) busy.emplace_back(name, rate);
  }
  if (sample.topics.empty()) total.add({0, 0, 0});
  std::ranges::sort(busy, std::greater(), [](const auto& topic) { return topic.second.records_per_second; });
  busy.resize(std::min(busy.size(), kBusiestTopicsMax));
  json::array topics;
  for (const auto& [name, rate] : busy) {
    topics.push_back(json::object{{"topic", name},
                                  {"records_per_second", rate.records_per_second},
                                  {"bytes_per_second", json::value_from(rate.bytes_per_second)}});
  }
  return json::object{{"time_ms", sample.time_ms},
                      {"records_per_second", total.records_per_second},
                      {"bytes_per_second", json::value_from(total.bytes_per_second)},
                      {"size_bytes", json::value_from(total.size_bytes)},
                      {"size_complete", total.size_complete},
                      {"topics", std::move(topics)}};
}

struct ReplicaSelection {
  std::string filter;  // in lowercase
  std::optional<std::string> topic;
  bool internal;
  size_t limit;
};

json::value replicas_event(const admin::ClusterStatus& metadata, const ReplicaSelection& selection,
                           const ReplicaChanges& changes) {
  size_t total = 0;
  json::array partitions;
  for (const auto& [name, topic] : metadata.topics) {
    if (selection.topic ? name != *selection.topic : topic.internal && !selection.internal) continue;
    if (!lower(name).contains(selection.filter)) continue;
    for (const auto& [index, p] : topic.partitions) {
      if (++total > selection.limit) continue;
      partitions.push_back(json::object{{"topic", name},
                                        {"partition", index},
                                        {"leader", p.leader < 0 ? json::value() : json::value(p.leader)},
                                        {"replicas", json::array(p.replicas.begin(), p.replicas.end())},
                                        {"isr", json::array(p.isr.begin(), p.isr.end())}});
    }
  }
  json::array recent;
  for (const ReplicaChanges::Change& change : changes.recent()) {
    recent.push_back(json::object{{"id", change.id},
                                  {"time_ms", change.time_ms},
                                  {"kind", change.kind},
                                  {"broker", change.broker},
                                  {"partitions", change.partitions}});
  }
  return json::object{{"controller", metadata.controller},
                      {"brokers", broker_rows(metadata)},
                      {"total", total},
                      {"partitions", std::move(partitions)},
                      {"changes", std::move(recent)},
                      {"changes_since_ms", changes.since_ms()}};
}

Task<void> report_and_pause(Call& call, ApiError error) {
  const json::value event = call.explain(std::move(error)).to_json();
  co_await call.send_event("failure", event);
  co_await call.client().sleep(kFailurePause);
}

}  // namespace

Response get_clusters(Call& call) {
  KZ_CO_RETURN_IF_ERROR(call.check_input());
  json::array rows;
  for (const auto& cluster : call.services.clusters) {
    const ClusterSettings& s = cluster->settings;
    if (!call.covers(Permission::kView, s.name)) continue;
    rows.push_back(json::object{{"name", s.name},
                                {"bootstrap_server", text_or_null(s.bootstrap_servers)},
                                {"zookeeper", text_or_null(s.zookeeper.connect)},
                                {"default", s.is_default}});
  }
  co_return std::move(rows);
}

Response get_cluster(Call& call) {
  KZ_CO_RETURN_IF_ERROR(call.check_input());
  KZ_CO_TRY(const auto metadata, co_await call.cluster->metadata.get());
  admin::ClusterDescription description{metadata->id, metadata->controller, {}};
  for (const auto& node : metadata->brokers) description.nodes.push_back(node.second);
  const admin::PartitionCounts unhealthy = admin::count_unhealthy(metadata->topics, metadata->reassigning);
  json::object out = json::value_from(description).as_object();
  out["topics"] = metadata->topics.size();
  out["partitions"] = metadata->partition_count();
  out["under_replicated"] = unhealthy.under_replicated;
  out["offline"] = unhealthy.offline;
  co_return std::move(out);
}

Response get_status(Call& call) {
  KZ_CO_RETURN_IF_ERROR(call.check_input());
  KZ_CO_TRY(const auto status, co_await call.cluster->status.get());
  json::object out = admin::status_json(*status, call.cluster->target());
  out["groups"].as_array().resize(std::min(status->groups.size(), kStatusGroupsMax));
  out["group_count"] = status->groups.size();
  co_return std::move(out);
}

Response get_findings(Call& call) {
  KZ_CO_RETURN_IF_ERROR(call.check_input());
  KZ_CO_TRY(const auto findings, co_await call.cluster->findings.get());
  json::array rows;
  for (const Finding& f : *findings) rows.push_back(f.to_json("finding", call.cluster->target()));
  co_return std::move(rows);
}

Response get_brokers(Call& call) {
  KZ_CO_RETURN_IF_ERROR(call.check_input());
  KZ_CO_TRY(const auto metadata, co_await call.cluster->metadata.get());
  co_return broker_rows(*metadata);
}

Response get_log_dirs(Call& call) {
  KZ_CO_RETURN_IF_ERROR(co_await call.connect());
  admin::DescribeLogDirsOptions options;
  for (const auto& node : call.client().brokers()) options.brokers.push_back(node.first);
  const admin::BrokerLogDirs described = co_await admin::describe_log_dirs(call.client(), std::move(options));
  json::array rows;
  for (const auto& node : described) {
    if (node.second) {
      for (const admin::LogDirDescription& dir : *node.second) rows.push_back(log_dir_row(node.first, dir));
      continue;
    }
    if (node.second.error().code == admin::AdminErrc::kAuthorization) co_return std::unexpected(node.second.error());
    json::object row{{"broker", node.first}, {"error", node.second.error().message}};
    for (const char* key : {"log_dir", "total_bytes", "usable_bytes", "size_bytes", "replicas"}) row[key] = nullptr;
    rows.push_back(std::move(row));
  }
  co_return std::move(rows);
}

Response watch_throughput(Call& call) {
  const auto topic = call.query.maybe_text("topic");
  KZ_CO_RETURN_IF_ERROR(call.check_input());
  while (true) {
    auto sample = co_await call.cluster->throughput.get();
    if (!sample) {
      co_await report_and_pause(call, sample.error());
      continue;
    }
    const json::value event = throughput_event(*std::exchange(*sample, nullptr), topic);
    co_await call.send_event("sample", event);
  }
}

Response get_throughput_history(Call& call) {
  const std::string topic = call.query.maybe_text("topic").value_or("");
  KZ_CO_RETURN_IF_ERROR(call.check_input());
  const ClusterHistory& history = call.cluster->history();
  const std::vector<History::Point> records = history.records.points(topic), bytes = history.bytes.points(topic);
  json::array rows;
  for (size_t i = 0; i < records.size(); ++i) {
    rows.push_back(json::object{{"time_ms", records[i].time_ms},
                                {"records_per_second", json::value_from(records[i].value)},
                                {"bytes_per_second", json::value_from(bytes[i].value)}});
  }
  co_return std::move(rows);
}

Response watch_replicas(Call& call) {
  const ReplicaSelection selection{lower(call.query.maybe_text("filter").value_or("")), call.query.maybe_text("topic"),
                                   call.query.flag("internal"),
                                   static_cast<size_t>(call.query.maybe_integer("limit", 1, 5000).value_or(500))};
  KZ_CO_RETURN_IF_ERROR(call.check_input());
  for (std::string sent;;) {
    auto metadata = co_await call.cluster->metadata.get();
    if (!metadata) {
      sent.clear();
      co_await report_and_pause(call, metadata.error());
      continue;
    }
    // Metadata is expensive in a large cluster. A stalled client must not keep its copy alive.
    const Duration pause = kReplicaPollInterval + ms(std::ssize((*metadata)->topics) / 4);
    std::string event = Call::event_text(
        "replicas", replicas_event(*std::exchange(*metadata, nullptr), selection, call.cluster->changes()));
    if (event != sent) {
      sent = event;
      co_await call.write(std::move(event));
    }
    co_await call.client().sleep(pause);
  }
}

Response call_dev(Call& call) {
  const std::string& method = call.exchange->request.method;
  if (method == "POST" || !call.services.dev) KZ_CO_RETURN_IF_ERROR(call.query.check());
  if (!call.services.dev) co_return api_failure(ApiErrc::kUnsupported, "This console does not run inside kz dev");
  Future<ApiResult<json::value>> response;
  DevRequest request{fmt::format("{} {}", method, call.route.substr(call.route.rfind('/') + 1)),
                     method == "POST" ? call.body : call.query, call.dry_run};
  request.respond = [&reactor = call.services.reactor, done = response.callback()](ApiResult<json::value> outcome) {
    reactor.post([done, outcome] { done(outcome); });
  };
  const Lifetime waiting;  // the console destroys this coroutine when the client of a GET disconnects
  request.client_gone = [alive = waiting.token()] { return alive.expired(); };
  call.services.dev(std::move(request));

  KZ_CO_TRY(json::value result, co_await response);
  if (method == "POST") {
    call.change.summary = result.at("summary").as_string();
    call.change.changes = result.at("changes").as_array();
  }
  json::value* const security = result.is_object() ? result.get_object().if_contains("security") : nullptr;
  if (security != nullptr && !call.require(Permission::kAdmin, "")) *security = nullptr;
  co_return std::move(result);
}

}  // namespace kz::cmd::ui
