#include <fmt/format.h>
#include <algorithm>
#include <boost/json.hpp>
#include <ranges>
#include <utility>

#include "cmd/kafka_client/reassignment_file.h"
#include "cmd/ui/api/handlers/handlers.h"
#include "core/admin/partitions/leader_balance.h"
#include "core/admin/partitions/reassignment_plan.h"
#include "core/admin/transactions.h"

namespace kz::cmd::ui {
namespace {

TopicPartition read_partition(Input& input) { return {read_topic(input, "topic"), input.id("partition")}; }

std::set<TopicPartition> read_partitions(Input& body) {
  std::set<TopicPartition> partitions;
  for (Input& entry : body.objects("partitions")) partitions.insert(read_partition(entry));
  return partitions;
}

ShellCommand reassign_command(const Call& call, std::string_view action, const admin::ReplicaMap& partitions) {
  return call.cluster->command("reassign-partitions")
      .word(action)
      .file_option("--reassignment-json-file", reassignment_json(partitions));
}

ApiResult<void> first_rejection(const admin::RejectedPartitions& rejected, size_t requested) {
  if (rejected.empty()) return {};
  ApiError error = rejected.begin()->second;
  error.message = fmt::format("The change was applied to {} of {} partitions. {}: {}", requested - rejected.size(),
                              requested, rejected.begin()->first.text(), error.message);
  return std::unexpected(std::move(error));
}

Task<admin::AdminResult<admin::ClusterSnapshot>> fetch_leaders_and_replicas(Call& call) {
  return admin::fetch_snapshot(call.client(), {.reassignments = false});
}

void need_throttle_permissions(Call& call) {
  call.needs(kafka::AclOperation::kAlterConfigs, kafka::ResourceType::kCluster);
  call.needs(kafka::AclOperation::kAlterConfigs, kafka::ResourceType::kTopic);
}

}  // namespace

Response get_reassignments(Call& call) {
  KZ_CO_RETURN_IF_ERROR(co_await call.connect());
  KZ_CO_TRY(const auto active, co_await admin::list_reassignments(call.client()));
  const auto copied = co_await admin::reassignment_progress(call.cluster->quick(), active);
  json::array rows;
  for (const auto& entry : active) {
    const auto percent = copied.find(entry.first);
    rows.push_back(json::value_from(admin::ReassignmentRow{
        entry.first, entry.second, percent == copied.end() ? std::nullopt : std::optional(percent->second)}));
  }
  co_return std::move(rows);
}

Response propose_reassignment(Call& call) {
  admin::PlacementOptions options{read_topics(call.query, "topics"), call.query.ids("brokers"),
                                  call.query.flag("rack_aware", true)};
  call.query.require(!options.brokers.empty(), "brokers", "is required");
  KZ_CO_RETURN_IF_ERROR(co_await call.connect());
  KZ_CO_TRY(auto placement, co_await admin::describe_placement(call.client(), std::move(options)));
  KZ_CO_TRY(const auto proposed, admin::propose_assignment(placement, call.cluster->rng()));
  json::array rows;
  for (const auto& entry : proposed)
    rows.push_back(json::value_from(admin::ProposalRow{entry.first, placement.current[entry.first], entry.second}));
  co_return std::move(rows);
}

Response start_reassignment(Call& call) {
  admin::PlanReassignmentOptions options;
  options.additional = true;
  for (Input& entry : call.body.objects("partitions"))
    options.spec.partitions.emplace_back(read_partition(entry), entry.ids("replicas"));
  const auto throttle = call.body.maybe_integer("throttle", kThrottleMin);
  KZ_CO_RETURN_IF_ERROR(co_await call.connect());
  call.change.summary = fmt::format("Reassign {} partition(s)", options.spec.partitions.size());
  KZ_CO_RETURN_IF_ERROR(call.cluster->rebalancer().check_idle());
  call.needs(kafka::AclOperation::kAlter, kafka::ResourceType::kCluster);
  KZ_CO_TRY(const auto plan, co_await admin::plan_reassignment(call.client(), std::move(options)));
  for (const auto& [tp, basis] : plan.basis()) {
    const std::string proposed = id_list(plan.proposed.at(tp));
    KZ_CO_RETURN_IF_ERROR(call.based_on("the replica list of " + tp.text(), id_list(basis), proposed));
    call.change.add("replicas of " + tp.text(), plan.current_text(tp), proposed);
  }
  ShellCommand command = reassign_command(call, "--execute", plan.proposed);
  if (!plan.factor_changes().empty()) call.change.warnings.emplace_back("The replication factor changes.");
  if (!plan.in_progress.empty()) {
    call.change.warnings.emplace_back("Other reassignments are in progress.");
    command.word("--additional");
  }
  if (throttle) {
    call.change.warnings.emplace_back("The throttle stays until you remove it.");
    command.option("--throttle", std::to_string(*throttle));
  }
  call.change.add_command(command);
  if (call.dry_run) co_return call.change_result();
  admin::AdminResult<void> throttled;
  if (throttle) {
    need_throttle_permissions(call);
    throttled = co_await admin::throttle_replication(
        call.client(), admin::plan_moves(plan.in_progress, plan.proposed, plan.current), *throttle, false);
  }
  ApiResult<void> started = throttled;
  if (throttled) {
    call.needs(kafka::AclOperation::kAlter, kafka::ResourceType::kCluster);
    started = first_rejection(co_await admin::start_reassignment(call.client(), plan.proposed), plan.proposed.size());
  }
  if (started) co_return call.change_result();
  if (throttle) {
    const auto keys = std::views::keys(plan.proposed);
    std::set<TopicPartition> partitions(keys.begin(), keys.end());
    const auto removed = co_await admin::remove_move_throttle(call.client(), std::move(partitions));
    if (!removed && throttled) started.error().message += " The throttle stays until you remove it.";
  }
  co_return std::unexpected(std::move(started.error()));
}

Response cancel_reassignments(Call& call) {
  const std::set<TopicPartition> partitions = read_partitions(call.body);
  call.body.require(!partitions.empty(), "partitions", "must not be empty");
  KZ_CO_RETURN_IF_ERROR(co_await call.connect());
  call.change.summary = "Cancel reassignments";
  KZ_CO_RETURN_IF_ERROR(call.cluster->rebalancer().check_idle());
  call.needs(kafka::AclOperation::kAlter, kafka::ResourceType::kCluster);
  KZ_CO_TRY(const auto active, co_await admin::list_reassignments(call.client()));
  admin::ReplicaMap original;
  std::set<TopicPartition> moving;
  for (const auto& [tp, move] : active) {
    if (!partitions.contains(tp)) continue;
    moving.insert(tp);
    original[tp] = move.origin();
    KZ_CO_RETURN_IF_ERROR(call.based_on("the target of " + tp.text(), id_list(move.target())));
    KZ_CO_RETURN_IF_ERROR(call.based_on("the replica list of " + tp.text(), id_list(move.origin())));
    call.change.add("replicas of " + tp.text(), id_list(move.replicas), id_list(move.origin()));
  }
  if (moving.empty() && call.basis.empty())
    co_return api_failure(ApiErrc::kConflict, "None of these partitions is being reassigned");
  if (moving.empty()) {  // either the request is repeated, or the moves have completed
    KZ_CO_TRY(const auto snapshot, co_await fetch_leaders_and_replicas(call));
    for (const admin::PartitionSnapshot& p : snapshot.partitions) {
      if (partitions.contains(p.partition))
        KZ_CO_RETURN_IF_ERROR(call.based_on("the replica list of " + p.partition.text(), id_list(p.replicas)));
    }
    co_return call.change_result();
  }
  // A principal that may not read the throttles can still cancel.
  const auto removal =
      (co_await admin::find_move_throttle(call.client(), moving, active)).value_or(admin::MoveThrottle());
  for (const auto& list : removal.lists) call.change.add(list.key + " of " + list.topic, list.before, list.after);
  for (const BrokerId id : removal.brokers)
    call.change.add(fmt::format("broker {}", id), "any throttled rates", std::nullopt);
  ShellCommand command = reassign_command(call, "--cancel", original);
  call.change.add_command(removal.lists.empty() ? command.word("--preserve-throttles") : command);
  if (call.dry_run) co_return call.change_result();
  KZ_CO_TRY(const auto canceled, co_await admin::cancel_reassignments(call.client(), moving));
  admin::AdminResult<void> removed;
  if (!removal.lists.empty()) removed = co_await admin::remove_move_throttle(call.client(), moving);
  KZ_CO_RETURN_IF_ERROR(first_rejection(canceled.rejected, canceled.active.size()));
  if (removed) co_return call.change_result();
  need_throttle_permissions(call);
  removed.error().message = "The reassignments were canceled, but their throttle stays: " + removed.error().message;
  co_return std::unexpected(removed.error());
}

Response clear_throttles(Call& call) {
  const std::vector<std::string> names = read_topics(call.body, "topics");
  KZ_CO_RETURN_IF_ERROR(co_await call.connect());
  call.change.summary = "Remove the replication throttles of all brokers and of " + name_or_count(names, "topic");
  KZ_CO_RETURN_IF_ERROR(call.cluster->rebalancer().check_idle());
  KZ_CO_TRY(const auto active, co_await admin::list_reassignments(call.client()));
  if (!active.empty())
    co_return api_failure(ApiErrc::kConflict, "A reassignment is in progress and needs the throttles",
                          "wait for it or cancel it");
  KZ_CO_TRY(const auto topics, co_await admin::describe_topics(call.client(), names));
  admin::ReassignmentSpec spec;
  for (const auto& topic : topics) {
    for (const auto& p : topic.second.partitions)
      spec.partitions.emplace_back(TopicPartition{topic.first, p.first}, p.second.replicas);
    call.change.add("topic " + topic.first, "any throttled replicas", std::nullopt);
  }
  KZ_CO_TRY(const auto brokers, co_await admin::find_throttled_brokers(call.client(), spec));
  for (const BrokerId id : brokers) call.change.add(fmt::format("broker {}", id), "any throttled rates", std::nullopt);
  call.change.add_command(reassign_command(call, "--verify", spec.replicas()));
  if (call.dry_run) co_return call.change_result();
  need_throttle_permissions(call);
  KZ_CO_RETURN_IF_ERROR(co_await admin::clear_broker_throttles(call.client(), brokers));
  KZ_CO_RETURN_IF_ERROR(co_await admin::clear_topic_throttles(call.client(), spec.topics()));
  co_return call.change_result();
}

Response elect_leaders(Call& call) {
  const std::set<TopicPartition> selected = read_partitions(call.body);
  KZ_CO_RETURN_IF_ERROR(co_await call.connect());
  call.change.summary = "Move leadership to the preferred replicas";
  std::vector<TopicPartition> named(selected.begin(), selected.end());
  if (!named.empty()) KZ_CO_RETURN_IF_ERROR(co_await admin::verify_partitions(call.client(), std::move(named)));
  KZ_CO_TRY(const auto snapshot, co_await fetch_leaders_and_replicas(call));
  const admin::PreferredElectionPlan plan = admin::plan_preferred_elections(snapshot, selected);
  admin::ElectLeadersOptions options;
  options.partitions.emplace();
  json::array listed;
  for (const auto& [tp, leader] : plan.changes) {
    KZ_CO_RETURN_IF_ERROR(call.based_on("the replica to elect for " + tp.text(), std::to_string(leader.to)));
    options.partitions->insert(tp);
    listed.push_back(json::object{{"topic", tp.topic}, {"partition", tp.partition}});
    call.change.add("leader of " + tp.text(), std::to_string(leader.from), std::to_string(leader.to));
  }
  if (!listed.empty()) call.change.apply["partitions"] = listed;
  // An empty basis would let Apply elect whatever needs it by then.
  if (listed.empty() && call.dry_run) KZ_CO_RETURN_IF_ERROR(call.based_on("the leaders to elect", "none"));
  if (plan.out_of_sync > 0 && !call.basis.empty() && !call.basis.contains("the leaders to elect"))
    co_return api_failure(ApiErrc::kConflict, "Changed since the preview: a replica to elect is no longer in sync",
                          "nothing was changed; preview it again");
  if (plan.out_of_sync > 0)
    call.change.warnings.push_back(
        fmt::format("The preferred replica of {} partition(s) is not in sync.", plan.out_of_sync));
  ShellCommand command = call.cluster->command("leader-election").option("--election-type", "preferred");
  json::object file;
  file["partitions"] = listed;
  if (selected.empty()) {
    call.change.add_command(command.word("--all-topic-partitions"));
  } else if (!listed.empty()) {
    call.change.add_command(command.file_option("--path-to-json-file", json::serialize(file)));
  }
  if (call.dry_run || listed.empty()) co_return call.change_result();
  call.needs(kafka::AclOperation::kAlter, kafka::ResourceType::kCluster);
  KZ_CO_TRY(const auto elections, co_await admin::elect_leaders(call.client(), std::move(options)));
  admin::RejectedPartitions rejected;
  for (const auto& entry : elections) {
    if (admin::election_failed(entry.second)) rejected.emplace(entry.first, *entry.second);
  }
  KZ_CO_RETURN_IF_ERROR(first_rejection(rejected, listed.size()));
  co_return call.change_result();
}

Response get_transactions(Call& call) {
  const Page page(call.query);
  KZ_CO_RETURN_IF_ERROR(co_await call.connect());
  admin::BrokerErrors silent;
  admin::ListTransactionsOptions options{.left_out = &silent};
  KZ_CO_TRY(auto transactions, co_await admin::list_transactions(call.client(), std::move(options)));
  std::erase_if(transactions, [&page](const auto& transaction) { return !page.matches(transaction.transactional_id); });
  std::ranges::sort(transactions, {}, &admin::TransactionListing::transactional_id);
  json::array rows;
  for (const admin::TransactionListing& transaction : page.slice(transactions))
    rows.push_back(json::value_from(transaction));
  json::value result = Page::result(transactions.size(), std::move(rows));
  const auto coordinators = co_await admin::check_transaction_coordinators(call.client());
  if (!coordinators || !silent.empty()) result.get_object()["incomplete"] = true;
  co_return std::move(result);
}

Response get_transaction(Call& call) {
  const std::string id = call.query.text("id");
  KZ_CO_RETURN_IF_ERROR(co_await call.connect());
  call.needs(kafka::AclOperation::kDescribe, kafka::ResourceType::kTransactionalId, id);
  KZ_CO_TRY(const auto transaction, co_await admin::describe_transaction(call.client(), id));
  co_return json::value_from(transaction);
}

Response get_hanging_transactions(Call& call) {
  admin::SearchScope scope{call.query.maybe_text("topic")};
  std::map<TopicPartition, admin::AdminError> unchecked;
  admin::FindHangingOptions options{.left_out = &unchecked};
  options.idle_minutes_min = call.query.maybe_integer("minutes", 0, INT32_MAX).value_or(options.idle_minutes_min);
  KZ_CO_RETURN_IF_ERROR(co_await call.connect());
  call.needs(kafka::AclOperation::kRead, kafka::ResourceType::kTopic, scope.topic.value_or("*"));
  KZ_CO_TRY(options.partitions, co_await admin::partitions_to_search(call.client(), std::move(scope)));
  KZ_CO_TRY(const auto hanging, co_await admin::find_hanging_transactions(call.client(), std::move(options)));
  json::array rows = json::value_from(hanging).as_array();
  for (const auto& [tp, error] : unchecked)
    rows.push_back(
        json::object{{"topic", tp.topic}, {"partition", tp.partition}, {"error", ApiError(error).to_json()}});
  co_return std::move(rows);
}

Response abort_transaction(Call& call) {
  const admin::PlanAbortOptions options{read_partition(call.body), call.body.integer("start_offset", 0)};
  const TopicPartition& tp = options.partition;
  KZ_CO_RETURN_IF_ERROR(co_await call.connect());
  call.change.summary = fmt::format("Abort the transaction at offset {} of {}", options.start_offset, tp.text());
  call.needs(kafka::AclOperation::kRead, kafka::ResourceType::kTopic, tp.topic);
  KZ_CO_TRY(auto spec, co_await admin::plan_abort_transaction(call.client(), options));
  call.change.add(fmt::format("transaction of producer {}", spec.producer_id), "open", "aborted");
  call.change.warnings.emplace_back("This bypasses the coordinator. Use it only for a hanging transaction.");
  call.change.add_command(call.cluster->command("transactions")
                              .word("abort")
                              .option("--topic", tp.topic)
                              .option("--partition", std::to_string(tp.partition))
                              .option("--start-offset", std::to_string(options.start_offset)));
  call.needs(kafka::AclOperation::kClusterAction, kafka::ResourceType::kCluster);
  if (!call.dry_run) KZ_CO_RETURN_IF_ERROR(co_await admin::abort_transaction(call.client(), std::move(spec)));
  co_return call.change_result();
}

}  // namespace kz::cmd::ui
