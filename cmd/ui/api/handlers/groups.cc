#include <fmt/chrono.h>
#include <fmt/format.h>
#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "cmd/ui/api/handlers/handlers.h"
#include "core/admin/offset_reset.h"
#include "core/admin/record_lag.h"
#include "core/broker/topic_name.h"
#include "core/kafka/internal_topics.h"
#include "core/text/join.h"
#include "core/text/text.h"

namespace kz::cmd::ui {
namespace {

constexpr int64_t kResetTimeMaxMs = 253'402'300'799'999;  // the end of the year 9999

// Returns the lag columns by group, or an "error" column.
Task<std::map<std::string, json::object>> fetch_lag_columns(Call& call, admin::GroupSet groups) {
  std::map<std::string, json::object> columns;
  if (groups.empty()) co_return std::move(columns);
  admin::LagOptions options{groups};
  const auto lags = co_await admin::measure_lag(call.client(), std::move(options));
  if (lags) {
    for (const admin::GroupRecordLag& lag : *lags) columns[lag.group] = json::value_from(lag).as_object();
  } else {
    for (const auto& group : groups) columns[group.first]["error"] = call.explain(lags.error()).to_json();
  }
  co_return std::move(columns);
}

json::value group_detail(const admin::GroupRecordLag& lag) {
  json::object out = json::value_from(admin::GroupRow{lag.group, lag.description}).as_object();
  json::object totals = json::value_from(lag).as_object();
  for (const char* key : {"lag", "lag_estimated", "lag_ms"}) out[key] = totals[key];
  json::array members, partitions;
  for (const admin::GroupMember& member : lag.description.members)
    members.push_back(json::value_from(admin::MemberRow{lag.group, member}));
  for (const admin::PartitionRecordLag& p : lag.partitions)
    partitions.push_back(json::value_from(admin::PartitionRecordLagRow{lag, p}));
  out["consumer_group"] = true;
  out["members"] = std::move(members);
  out["partitions"] = std::move(partitions);
  return out;
}

// A group of another type or protocol has what the listing says. A streams group also commits offsets.
Response other_group_detail(Call& call, admin::ListedGroup listed) {
  admin::GroupRecordLag group{listed.id, {listed.state, "", {}, {}}};
  const auto node = call.client().brokers().find(listed.coordinator);
  if (node != call.client().brokers().end()) group.description.coordinator = node->second;
  group.description.coordinator.id = listed.coordinator;
  if (listed.type_name() == "Streams") {
    admin::ByGroup<admin::GroupDescription> described;
    described.emplace(listed.id, group.description);
    KZ_CO_TRY(const auto offsets, co_await admin::fetch_described_lags(call.client(), std::move(described)));
    auto measured = co_await admin::measure_fetched_lag(call.client(), offsets, true);
    group = std::move(measured.front());
  }
  json::value out = group_detail(group);
  out.as_object()["consumer_group"] = false;
  out.as_object()["type"] =
      listed.type.empty() || listed.type_name() == "Classic" ? listed.protocol : listed.type_name();
  co_return std::move(out);
}

std::unexpected<ApiError> no_such_group(const std::string& group) {
  return api_failure(ApiErrc::kNotFound, "There is no group " + group);
}

admin::ResetTarget read_reset_target(Input& body) {
  using enum admin::ResetTarget::Kind;
  constexpr admin::ResetTarget::Kind kKinds[] = {kEarliest, kLatest, kOffset, kTimestamp, kShift};
  admin::ResetTarget target{kKinds[body.choice("to", {"earliest", "latest", "offset", "timestamp", "shift"})]};
  if (target.kind == kOffset) target.value = body.integer("value", 0);
  if (target.kind == kTimestamp) target.value = body.integer("value", 0, kResetTimeMaxMs);
  if (target.kind == kShift) target.value = body.integer("value", INT32_MIN, INT32_MAX);
  return target;
}

void add_target_option(ShellCommand& command, const admin::ResetTarget& target) {
  using enum admin::ResetTarget::Kind;
  if (target.kind == kTimestamp) {
    command.option("--to-datetime",
                   fmt::format("{:%Y-%m-%dT%H:%M:%S}.{:03}Z",
                               fmt::gmtime(static_cast<std::time_t>(target.value / 1000)), target.value % 1000));
  } else if (target.kind == kOffset || target.kind == kShift) {
    command.option(target.kind == kOffset ? "--to-offset" : "--shift-by", std::to_string(target.value));
  } else {
    command.word(target.kind == kEarliest ? "--to-earliest" : "--to-latest");
  }
}

// Stays short for any number of partitions.
std::string offsets_state(const admin::AdminResult<admin::GroupOffsets>& offsets) {
  if (!offsets) return "unknown";
  if (offsets->empty()) return "none";
  std::vector<std::string> items;
  for (const auto& [tp, offset] : *offsets) items.push_back(fmt::format("{} at {}", tp.text(), offset));
  std::ranges::sort(items);
  if (items.size() == 1) return items.front();
  return fmt::format("{} offsets with the checksum {:x}", items.size(), std::hash<std::string>()(join(items, ",")));
}

}  // namespace

Response get_groups(Call& call) {
  const Page page(call.query);
  const bool details = call.query.flag("details");
  const auto state = call.query.maybe_text("state");
  const bool by_lag = call.query.maybe_choice("sort", {"name", "lag"}) == 1;
  const bool descending = call.query.flag("descending");
  KZ_CO_RETURN_IF_ERROR(call.check_input());
  KZ_CO_TRY(const auto groups, co_await call.cluster->groups.get());
  std::vector<const admin::ListedGroup*> matching;
  for (const admin::ListedGroup& group : *groups) {
    if (page.matches(group.id) && (!state || equals_ignore_case(*state, group.state))) matching.push_back(&group);
  }
  if (by_lag) {
    KZ_CO_TRY(const auto all, co_await call.cluster->lags.get());
    std::map<std::string, std::optional<int64_t>> totals;
    for (const admin::GroupRecordLag& group : *all) totals[group.group] = group.lag.records;
    std::ranges::stable_sort(matching, {}, [&totals](const admin::ListedGroup* group) { return totals[group->id]; });
  }
  if (descending) std::ranges::reverse(matching);
  if (!by_lag && !descending)
    std::ranges::stable_partition(matching, [&](const admin::ListedGroup* group) { return page.is_filter(group->id); });
  admin::GroupSet visible;
  for (const admin::ListedGroup* group : page.slice(matching)) {
    if (details && admin::is_consumer_protocol(group->protocol)) visible[group->id] = group->coordinator;
  }
  auto columns = co_await fetch_lag_columns(call, std::move(visible));
  json::array rows;
  for (const admin::ListedGroup* group : page.slice(matching)) {
    json::object row = json::value_from(*group).as_object();
    for (const auto& column : columns[group->id]) row[column.key()] = column.value();
    rows.push_back(std::move(row));
  }
  json::value result = Page::result(matching.size(), std::move(rows));
  // No broker lists the groups that an offline partition stores.
  if (const auto current = co_await call.cluster->metadata.get()) {
    const auto offsets = (*current)->topics.find(std::string(kafka::kOffsetsTopic));
    const auto is_offline = [](const auto& partition) { return partition.second.leader < 0; };
    if (offsets != (*current)->topics.end() && std::ranges::any_of(offsets->second.partitions, is_offline))
      result.get_object()["incomplete"] = true;
  }
  co_return std::move(result);
}

Response get_group(Call& call) {
  const std::string group = call.query.text("group");
  KZ_CO_RETURN_IF_ERROR(co_await call.connect());
  call.needs(kafka::AclOperation::kDescribe, kafka::ResourceType::kGroup, group);
  admin::LagOptions options{admin::group_set({group}), true};
  const auto lags = co_await admin::measure_lag(call.client(), std::move(options));
  if (!lags && lags.error().code == admin::AdminErrc::kInvalidArgument) {
    KZ_CO_TRY(const auto all, co_await call.cluster->groups.get());
    const auto listed = std::ranges::find(*all, group, &admin::ListedGroup::id);
    if (listed != all->end()) co_return co_await other_group_detail(call, *listed);
  }
  if (!lags) co_return std::unexpected(lags.error());
  if (lags->empty() || !lags->front().description.exists()) co_return no_such_group(group);
  co_return group_detail(lags->front());
}

Response get_lag_history(Call& call) {
  const std::string group = call.query.text("group");
  KZ_CO_RETURN_IF_ERROR(call.check_input());
  json::array rows;
  for (const History::Point& point : call.cluster->history().lag.points(group))
    rows.push_back(json::object{{"time_ms", point.time_ms}, {"lag", json::value_from(point.value)}});
  co_return std::move(rows);
}

Response get_topic_groups(Call& call) {
  KZ_CO_RETURN_IF_ERROR(call.check_input());
  KZ_CO_TRY(const auto all, co_await call.cluster->lags.get());
  admin::LagOptions options;
  for (const admin::GroupRecordLag& group : *all) {
    if (group.topics.contains(call.topic)) options.groups[group.group] = group.description.coordinator.id;
  }
  KZ_CO_TRY(auto lags, co_await admin::measure_lag(call.client(), std::move(options)));
  std::ranges::sort(lags, {}, &admin::GroupRecordLag::group);
  json::array rows;
  for (admin::GroupRecordLag& group : lags) {
    const admin::RecordLag& lag = group.topics[call.topic];
    rows.push_back(json::object{{"group", group.group},
                                {"state", group.description.state},
                                {"members", group.description.members.size()},
                                {"lag", json::value_from(lag.records)},
                                {"lag_estimated", lag.estimated}});
  }
  co_return std::move(rows);
}

Response reset_offsets(Call& call) {
  const std::string group = call.body.text("group");
  admin::ResetOffsetsOptions options{admin::group_set({group}), read_reset_target(call.body)};
  const auto topic = call.body.maybe_text("topic");
  const std::vector<int32_t> partitions = call.body.ids("partitions");
  call.body.require(topic ? broker::valid_topic_name(*topic) : partitions.empty(), "topic",
                    "must be the name of a topic");
  admin::GroupOffsets previewed;
  for (Input& row : call.body.objects("offsets"))
    previewed.push_back({{read_topic(row, "topic"), row.id("partition")}, row.integer("offset", 0)});
  KZ_CO_RETURN_IF_ERROR(co_await call.connect());
  call.change.summary = "Reset the offsets of group " + group;
  ShellCommand command = call.cluster->command("consumer-groups").word("--reset-offsets").option("--group", group);
  options.all_topics = !topic;
  if (!topic) {
    command.word("--all-topics");
  } else {
    if (partitions.empty()) options.selection.topics.push_back(*topic);
    for (const int32_t partition : partitions) options.selection.partitions.push_back({*topic, partition});
    command.option("--topic", *topic + (partitions.empty() ? "" : ":" + id_list(partitions)));
  }
  add_target_option(command, options.target);
  call.change.add_command(command.word("--execute"));

  call.needs(kafka::AclOperation::kRead, kafka::ResourceType::kGroup, group);
  call.needs(kafka::AclOperation::kRead, kafka::ResourceType::kTopic, topic.value_or("*"));
  if (!previewed.empty()) options.target = {admin::ResetTarget::Kind::kListed, 0, {{group, previewed}}};
  auto planned = co_await admin::plan_offset_reset(call.client(), std::move(options));
  const auto& plan = planned[group];
  if (!plan && admin::is_missing_commit(plan.error()))
    co_return api_failure(ApiErrc::kConflict, plan.error().message, "reset it to a specific offset");
  if (!plan) co_return std::unexpected(plan.error());
  if (plan->skip == admin::GroupReset::Skip::kActive) {
    co_return api_failure(ApiErrc::kConflict, "Group " + group + " has members; its state is " + plan->state,
                          "stop its consumers first");
  }
  if (plan->offsets.empty())
    co_return api_failure(ApiErrc::kNotFound, "Group " + group + " has no committed offsets", "choose a topic");
  json::array offsets;
  for (const auto& [tp, offset] : plan->offsets) {
    const auto before = plan->old_offset(tp).transform([](int64_t old) { return std::to_string(old); });
    KZ_CO_RETURN_IF_ERROR(call.based_on("the offset of " + tp.text(), before.value_or("none"), std::to_string(offset)));
    call.change.add(tp.text(), before, std::to_string(offset));
    offsets.push_back(json::object{{"topic", tp.topic}, {"partition", tp.partition}, {"offset", offset}});
  }
  call.change.apply["offsets"] = std::move(offsets);
  for (const admin::ClampedOffset& clamped : plan->clamped) {
    if (clamped.requested == clamped.limit) continue;
    if (!previewed.empty()) {
      co_return api_failure(ApiErrc::kConflict,
                            fmt::format("Offset {} is no longer in {}", clamped.requested, clamped.partition.text()),
                            "nothing was changed; preview it again");
    }
    call.change.warnings.push_back(fmt::format("Offset {} is outside of {}, so {} is used.", clamped.requested,
                                               clamped.partition.text(), clamped.limit));
  }
  if (!call.dry_run) KZ_CO_RETURN_IF_ERROR(co_await admin::commit_offsets(call.client(), group, plan->offsets));
  co_return call.change_result();
}

Response delete_offsets(Call& call) {
  const std::string group = call.body.text("group"), topic = read_topic(call.body, "topic");
  KZ_CO_RETURN_IF_ERROR(co_await call.connect());
  call.change.summary = fmt::format("Delete the offsets of group {} for topic {}", group, topic);
  call.change.add_command(call.cluster->command("consumer-groups")
                              .word("--delete-offsets")
                              .option("--group", group)
                              .option("--topic", topic));
  call.needs(kafka::AclOperation::kDelete, kafka::ResourceType::kGroup, group);
  call.needs(kafka::AclOperation::kRead, kafka::ResourceType::kTopic, topic);
  const admin::GroupSet groups = admin::group_set({group});
  // The commits of a running consumer would make each Apply a conflict, which hides the cause.
  auto described = co_await admin::describe_groups(call.client(), groups);
  const auto reads_topic = [&topic](const admin::GroupMember& member) {
    return std::ranges::count(member.assignment, topic, &TopicPartition::topic) > 0;
  };
  if (described[group] && std::ranges::any_of(described[group]->members, reads_topic)) {
    co_return api_failure(ApiErrc::kConflict, fmt::format("Group {} is reading topic {}", group, topic),
                          "stop its consumers first");
  }
  auto fetched = co_await admin::fetch_committed_offsets(call.client(), groups);
  if (!fetched[group]) co_return std::unexpected(fetched[group].error());
  admin::DeleteOffsetsPlan plan{group};
  for (const auto& entry : *fetched[group]) {
    if (entry.first.topic != topic) continue;
    KZ_CO_RETURN_IF_ERROR(call.based_on("the offset of " + entry.first.text(), std::to_string(entry.second)));
    plan.partitions.insert(entry.first);
    call.change.add(entry.first.text(), std::to_string(entry.second), std::nullopt);
  }
  if (plan.partitions.empty() && !call.basis.empty()) co_return call.change_result();  // a repeated Apply
  if (plan.partitions.empty())
    co_return api_failure(ApiErrc::kNotFound, fmt::format("Group {} has no offsets for topic {}", group, topic));
  call.change.warnings.emplace_back("If the group reads this topic again, it starts where its auto.offset.reset says.");
  if (call.dry_run) co_return call.change_result();
  const admin::DeletedOffsets deleted = co_await admin::delete_offsets(call.client(), std::move(plan));
  for (const auto& result : deleted.partitions) KZ_CO_RETURN_IF_ERROR(result.second);
  if (deleted.first_error != kafka::ErrorCode::kNone)
    co_return std::unexpected(admin::AdminError::of(deleted.first_error));
  co_return call.change_result();
}

Response delete_groups(Call& call) {
  const std::vector<std::string> names = call.body.texts("groups");
  call.body.require(!names.empty(), "groups", "must not be empty");
  KZ_CO_RETURN_IF_ERROR(co_await call.connect());
  call.change.summary = "Delete " + name_or_count(names, "group");
  ShellCommand command = call.cluster->command("consumer-groups").word("--delete");
  const admin::GroupSet groups = admin::group_set(names);
  auto fetched = co_await admin::fetch_committed_offsets(call.client(), groups);
  for (const std::string& name : names) {
    KZ_CO_RETURN_IF_ERROR(call.based_on("the position of group " + name, offsets_state(fetched[name]), "none"));
    call.change.add(name, "the group and its committed offsets", std::nullopt);
    command.option("--group", name);
  }
  call.change.add_command(command);
  // Validating first keeps one active group from causing a partial deletion.
  std::vector<decltype(&admin::delete_groups)> steps(1, admin::validate_delete_groups);
  if (!call.dry_run) steps.push_back(admin::delete_groups);
  for (const auto step : steps) {
    const auto results = co_await step(call.client(), groups);
    for (const auto& result : results) {
      if (result.second) continue;
      // The group has gone since the preview, perhaps through an earlier Apply.
      if (!call.basis.empty() && result.second.error().kafka_error == kafka::ErrorCode::kGroupIdNotFound) continue;
      call.needs(kafka::AclOperation::kDelete, kafka::ResourceType::kGroup, result.first);
      ApiError error = result.second.error();
      error.message = "Group " + result.first + ": " + error.message;
      co_return std::unexpected(std::move(error));
    }
  }
  co_return call.change_result();
}

}  // namespace kz::cmd::ui
