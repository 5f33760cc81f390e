#include <fmt/format.h>
#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "cmd/ui/api/handlers/handlers.h"
#include "core/admin/partitions/stop_safety.h"
#include "core/admin/reassignments.h"
#include "core/broker/topic_name.h"
#include "core/text/number.h"

namespace kz::cmd::ui {
namespace {

ApiResult<BrokerId> broker_id_of(const Call& call) {
  if (const auto id = parse_integer<BrokerId>(call.broker)) return *id;
  return api_failure(ApiErrc::kInvalidRequest, "The broker id is invalid");
}

struct RebalanceRequest {
  admin::RebalanceOptions options{};
  std::optional<int64_t> throttle = admin::kDefaultRebalanceThrottle;
};

// Reads the fields that a rebalance and a decommission share.
RebalanceRequest read_rebalance_request(Input& body) {
  RebalanceRequest out;
  out.options.rack_aware = body.flag("rack_aware", true);
  out.options.disk_percent_max =
      static_cast<int32_t>(body.maybe_integer("max_disk_usage", 1, 100).value_or(out.options.disk_percent_max));
  if (const auto throttle = body.maybe_integer("throttle", 0)) {
    body.require(*throttle == 0 || *throttle >= kThrottleMin, "throttle",
                 fmt::format("must be at least {}, or 0 for no limit", kThrottleMin));
    out.throttle = *throttle == 0 ? std::nullopt : throttle;
  }
  const auto unfinished_run = body.maybe_integer("unfinished_run", 0);
  body.require(!unfinished_run || body.has("moves"), "unfinished_run", "requires moves");
  if (!body.has("moves")) return out;
  out.options.approved = {.unfinished_run = unfinished_run};
  for (Input& entry : body.objects("moves")) {
    out.options.approved->moves.push_back(
        {{read_topic(entry, "topic"), entry.id("partition")}, entry.ids("replicas"), entry.ids("proposed")});
    const admin::Replicas& target = out.options.approved->moves.back().target;
    body.require(!target.empty() && std::set(target.begin(), target.end()).size() == target.size(), "proposed",
                 "must list at least one broker, and none twice");
  }
  return out;
}

ShellCommand rebalance_command(const Cluster& cluster, const RebalanceRequest& request) {
  const admin::RebalanceOptions& options = request.options;
  ShellCommand out = cluster.command(options.decommission.empty() ? "rebalance" : "decommission");
  for (const BrokerId id : options.decommission) out.word(std::to_string(id));
  for (const std::string& topic : options.topics) out.option("--topic", topic);
  if (options.replication_factor) out.option("--replication-factor", std::to_string(*options.replication_factor));
  if (!options.rack_aware) out.word("--disable-rack-aware");
  if (request.throttle != admin::kDefaultRebalanceThrottle)
    out.option("--throttle", request.throttle ? std::to_string(*request.throttle) : "none");
  if (options.disk_percent_max != admin::RebalanceOptions{}.disk_percent_max)
    out.option("--max-disk-usage", std::to_string(options.disk_percent_max));
  return out.word("--yes");
}

std::string skipped_text(const std::vector<admin::SkippedPartition>& skipped) {
  const admin::SkippedPartition& first = skipped.front();
  return fmt::format("{} partition(s) cannot move now. For example, {} has {}", skipped.size(), first.partition.text(),
                     first.has_leader ? "an offline replica on broker " + id_list(first.offline) : "no leader");
}

ApiError planning_error(const admin::AdminError& cause) {
  static constexpr std::pair<kafka::ErrorCode, const char*> kHints[] = {
      {kafka::ErrorCode::kReassignmentInProgress, "wait for it, or cancel it on the Reassignments page"},
      {kafka::ErrorCode::kInvalidReplicationFactor,
       "add a broker, or rebalance the topic with a lower replication factor"},
      {kafka::ErrorCode::kInvalidReplicaAssignment, "turn off the placement of replicas in different racks"},
      {kafka::ErrorCode::kKafkaStorageError, "add disk space or a broker, or raise the limit of the disk usage"}};
  ApiError error = cause;
  for (const auto& [code, hint] : kHints) {
    if (cause.code == admin::AdminErrc::kIllegalState && cause.kafka_error == code) error.hint = hint;
  }
  return error;
}

void describe_rebalance(const admin::RebalancePlan& plan, Change& change) {
  json::array moves;
  for (const admin::PlannedMove& move : plan.moves) {
    change.add("replicas of " + move.partition.text(), id_list(move.current), id_list(move.target));
    moves.push_back(json::value_from(admin::ProposalRow{move.partition, move.current, move.target}));
  }
  change.apply["moves"] = std::move(moves);
  change.apply["unfinished_run"] = json::value_from(plan.unfinished_run);
  if (plan.resumes) change.warnings.emplace_back("An earlier run has not finished. This run takes over from it.");
  if (!plan.skipped.empty()) change.warnings.push_back(skipped_text(plan.skipped) + ".");
  for (const admin::BrokerChange& broker : plan.brokers) {
    if (!broker.disk_limited) continue;
    change.warnings.push_back(fmt::format("Broker {} receives less data, because its disks would be over {}% full.",
                                          broker.broker, plan.options.disk_percent_max));
  }
}

admin::ReplicaMap move_targets(const std::vector<admin::PlannedMove>& moves) {
  admin::ReplicaMap targets;
  for (const admin::PlannedMove& move : moves) targets[move.partition] = move.target;
  return targets;
}

// Responds as soon as the run has started. Its end gets an audit entry of its own.
Response preview_or_start(Call& call, RebalanceRequest request) {
  Rebalancer& rebalancer = call.cluster->rebalancer();
  const auto& approved = request.options.approved;
  const std::optional<RebalanceRun>& latest = rebalancer.latest();
  if (approved && latest && latest->state == RebalanceRun::State::kRunning && latest->throttle == request.throttle &&
      latest->targets == move_targets(approved->moves))
    co_return call.change_result();  // a repeated request
  KZ_CO_RETURN_IF_ERROR(rebalancer.check_idle());
  // Planning needs Describe and DescribeConfigs on the cluster. This request tells which of them is missing.
  KZ_CO_RETURN_IF_ERROR(co_await admin::list_reassignments(call.client()));
  call.needs(kafka::AclOperation::kDescribeConfigs, kafka::ResourceType::kCluster);
  auto planned = co_await admin::plan_rebalance(call.client(), request.options);
  if (!planned) co_return std::unexpected(planning_error(planned.error()));
  admin::RebalancePlan& plan = *planned;
  KZ_CO_RETURN_IF_ERROR(rebalancer.check_idle());  // another request may have started a run in the meantime
  const bool has_work = !plan.moves.empty() || plan.resumes;
  if (!has_work && !plan.skipped.empty() && !request.options.decommission.empty())
    co_return api_failure(ApiErrc::kConflict, skipped_text(plan.skipped), "start a broker that has an in-sync replica");
  describe_rebalance(plan, call.change);
  call.change.add_command(rebalance_command(*call.cluster, request));
  json::value response = call.change_result();
  response.as_object()["plan"] = json::value_from(plan);
  if (call.dry_run || !has_work) co_return std::move(response);

  AuditEntry entry = call.audit_entry();
  entry.changes = {};
  RebalanceRun run{.summary = call.change.summary, .user = call.user, .throttle = request.throttle};
  run.targets = move_targets(approved ? approved->moves : plan.moves);
  rebalancer.start(std::move(run), std::move(plan),
                   [audit_log = &call.services.audit_log, cluster = call.cluster, entry](std::string_view result) {
                     audit_log->record(entry, result);
                     cluster->invalidate();
                   });
  co_return std::move(response);
}

json::object rebalance_run_json(const RebalanceRun& run) {
  json::object out = json::value_from(run.result).as_object();
  out.erase("canceled");
  out["summary"] = run.summary;
  out["user"] = json::value_from(run.user);
  out["decommission"] = json::array(run.decommission.begin(), run.decommission.end());
  out["throttle"] = json::value_from(run.throttle);
  out["state"] = run.state_name();
  out["started_ms"] = run.started_ms;
  out["ended_ms"] = json::value_from(run.ended_ms);
  if (run.error) out["error"] = run.error->to_json();
  return out;
}

}  // namespace

Response get_stop_safety_counts(Call& call) {
  KZ_CO_RETURN_IF_ERROR(co_await call.connect());
  call.needs(kafka::AclOperation::kDescribeConfigs, kafka::ResourceType::kTopic);
  admin::SnapshotOptions options;
  KZ_CO_TRY(admin::ClusterSnapshot snapshot, co_await admin::fetch_snapshot(call.client(), std::move(options)));
  const std::vector<BrokerId> ids = snapshot.broker_ids();
  json::array rows;
  for (const BrokerId id : ids) {
    KZ_CO_TRY(snapshot, co_await admin::add_min_isr(call.client(), std::move(snapshot), id));
    const admin::StopSafety safety = admin::evaluate_stop_safety(snapshot, id);
    rows.push_back(
        json::object{{"broker", id}, {"blocking", safety.blocking.size()}, {"outages", safety.outages.size()}});
  }
  // The snapshot lacks the topics that the console's principal may not describe. Only the log directories reveal them.
  call.needs(kafka::AclOperation::kDescribe, kafka::ResourceType::kTopic);
  const auto sized = co_await admin::add_sizes(call.cluster->quick(), std::move(snapshot), ids);
  if (!sized && sized.error().code == admin::AdminErrc::kAuthorization) co_return std::unexpected(sized.error());
  co_return std::move(rows);
}

Response get_stop_safety(Call& call) {
  KZ_CO_RETURN_IF_ERROR(call.check_input());
  KZ_CO_TRY(const auto id, broker_id_of(call));
  KZ_CO_RETURN_IF_ERROR(co_await call.connect());
  call.needs(kafka::AclOperation::kDescribeConfigs, kafka::ResourceType::kTopic);
  const admin::StopSafetyOptions options{.broker = id, .recheck_delay = Duration()};
  KZ_CO_TRY(const auto safety, co_await admin::check_stop_safety(call.client(), options));
  json::object out = json::value_from(safety).as_object();
  out["command"] = call.cluster->command("can-stop").word(std::to_string(id)).text();
  co_return std::move(out);
}

Response get_rebalance(Call& call) {
  KZ_CO_RETURN_IF_ERROR(call.check_input());
  const std::optional<RebalanceRun>& latest = call.cluster->rebalancer().latest();
  json::object out;
  out["run"] = latest ? json::value(rebalance_run_json(*latest)) : json::value();
  co_return std::move(out);
}

Response start_rebalance(Call& call) {
  RebalanceRequest request = read_rebalance_request(call.body);
  const std::vector<std::string> topics = call.body.texts("topics");
  call.body.require(std::ranges::all_of(topics, broker::valid_topic_name), "topics", "must list valid topic names");
  request.options.topics.insert(topics.begin(), topics.end());
  const auto factor = call.body.maybe_integer("replication_factor", 1, INT16_MAX);
  call.body.require(!factor || !topics.empty(), "topics", "is required to change the replication factor");
  KZ_CO_RETURN_IF_ERROR(co_await call.connect());
  const std::string scope = topics.empty() ? "all topics" : name_or_count(topics, "topic");
  call.change.summary = "Rebalance " + scope;
  if (factor) {
    request.options.replication_factor = static_cast<int32_t>(*factor);
    call.change.summary += fmt::format(" with replication factor {}", *factor);
  }
  co_return co_await preview_or_start(call, std::move(request));
}

Response start_decommission(Call& call) {
  RebalanceRequest request = read_rebalance_request(call.body);
  KZ_CO_TRY(const auto id, broker_id_of(call));
  request.options.decommission.insert(id);
  KZ_CO_RETURN_IF_ERROR(co_await call.connect());
  call.change.summary = fmt::format("Decommission broker {}", id);
  co_return co_await preview_or_start(call, std::move(request));
}

Response cancel_rebalance(Call& call) {
  const auto started_ms = call.body.maybe_integer("started_ms", 0);
  KZ_CO_RETURN_IF_ERROR(call.check_input());
  Rebalancer& rebalancer = call.cluster->rebalancer();
  const std::optional<RebalanceRun>& latest = rebalancer.latest();
  const bool repeated = latest && latest->started_ms == started_ms && latest->state == RebalanceRun::State::kCanceled;
  if (!rebalancer.active() && !repeated)
    co_return api_failure(ApiErrc::kConflict, "This console is not running a rebalance");
  const RebalanceRun& run = *latest;
  if (started_ms.value_or(run.started_ms) != run.started_ms)
    co_return api_failure(ApiErrc::kConflict, "That run has ended, and another has started: " + run.summary,
                          "nothing was canceled");
  call.change.summary = "Cancel: " + run.summary;
  call.change.apply["started_ms"] = run.started_ms;
  call.change.add(run.summary, std::string(run.state_name()), "canceled");
  call.change.warnings.emplace_back(
      "The moves in flight are reverted, and the earlier throttles are restored. Completed moves stay.");
  if (!call.dry_run) rebalancer.cancel();
  co_return call.change_result();
}

}  // namespace kz::cmd::ui
