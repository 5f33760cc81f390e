#include "cmd/dev/dev_api.h"

#include <fmt/chrono.h>

#include <boost/json/serialize.hpp>

#include "cmd/dev/dev_groups.h"
#include "cmd/dev/suggest_dev.h"
#include "cmd/ui/api/common/shell_command.h"
#include "core/base/log.h"
#include "core/text/join.h"
#include "core/text/number.h"
#include "core/text/text.h"

namespace kz::dev {
namespace {

using Outcome = ui::ApiResult<json::value>;

constexpr size_t kRequestsMax = 256, kWaitsMax = 192, kRulesMax = 1000;
constexpr int64_t kWaitMsDefault = 30'000, kWaitMsMax = 600'000;

// In the order of Action, whose last two are variants that a further field selects.
const std::initializer_list<std::string_view> kActions = {"start", "stop",   "restart", "kill",
                                                          "pause", "resume", "isolate", "heal"};
constexpr const char* kActionsDone[] = {"started", "stopped", "restarted", "killed",
                                        "paused",  "resumed", "isolated",  "healed"};

// Builds the schema Change.
struct DevChange {
  explicit DevChange(const std::string& verb) : command("kz dev " + verb) {}

  void add(const std::string& subject, const char* before, const char* after) {
    const auto state = [](const char* text) { return text != nullptr ? json::value(text) : json::value(); };
    changes.push_back(json::object{{"subject", subject}, {"before", state(before)}, {"after", state(after)}});
  }
  json::value finish(const DevCluster& cluster, const ui::DevRequest& request, json::object out) {
    command.option("--data-dir", cluster.options().data_dir);
    out.insert({{"dry_run", request.dry_run},
                {"summary", summary},
                {"changes", changes},
                {"warnings", warnings},
                {"command", command.text()}});
    if (!request.dry_run) out["message"] = message;
    return out;
  }

  ui::ShellCommand command;
  std::string summary, message;
  json::array changes, warnings;
};

// Call it before the change, so that the log has the cause before its effects.
void log_verb(const ui::DevRequest& request, const std::string& text) {
  if (!request.dry_run) log::Logger(kDevLogger).info("{}", text);
}

// Repeats `check` until it succeeds, the request's timeout_ms has passed, or its client has gone. It rejects invalid
// input first, so read the request's other fields before.
ui::ApiResult<void> serve_wait(DevCluster& cluster, ui::DevRequest& request,
                               const std::function<Fallible<void>()>& check) {
  const int64_t timeout_ms = request.input.maybe_integer("timeout_ms", 0, kWaitMsMax).value_or(kWaitMsDefault);
  KZ_RETURN_IF_ERROR(request.input.check());
  KZ_RETURN_IF_ERROR(cluster.wait_until(ms(timeout_ms), check, request.client_gone));
  return {};
}

Outcome get_status(DevCluster& cluster, ui::DevRequest& request) {
  KZ_RETURN_IF_ERROR(request.input.check());
  return cluster_status(cluster);
}

Fallible<std::vector<ServerStatus>> select_servers(DevCluster& cluster, Action action,
                                                   const std::optional<std::string>& selector) {
  if (action == Action::kRestart && !selector) return cluster.snapshot().brokers;
  // After `kill controller`, `start controller` means the same server, although another one has the role now.
  std::vector<ServerStatus> servers = cluster.snapshot().servers();
  std::erase_if(servers, [&](const ServerStatus& s) {
    const bool returns = !s.healthy() && action != Action::kRestart &&
                         state_after(action, s, cluster.options().data_dir) == State::kRunning;
    return !returns || (selector && s.selected_as != selector);
  });
  if (!servers.empty() || !selector) return servers;
  KZ_TRY(ServerStatus found, cluster.find(*selector));
  found.selected_as = *selector;
  return std::vector{found};
}

Outcome change_servers(DevCluster& cluster, ui::DevRequest& request) {
  const size_t index = request.input.choice("action", kActions);
  auto action = static_cast<Action>(index);
  const bool keep_session = request.input.flag("keep_session");
  const auto from = request.input.maybe_choice("from", {"servers", "clients"});
  request.input.require(!keep_session || action == Action::kKill, "keep_session", "applies only to kill");
  request.input.require(!from || action == Action::kIsolate, "from", "applies only to isolate");
  if (keep_session) action = Action::kKillKeepingSession;
  if (from == 1U) action = Action::kIsolateFromClients;
  const auto selector = request.input.maybe_text("server");
  request.input.require(selector || action == Action::kRestart || action == Action::kResume || action == Action::kHeal,
                        "server", "is required");
  KZ_RETURN_IF_ERROR(request.input.check());
  KZ_TRY(const auto servers, select_servers(cluster, action, selector));

  const std::string verb(kActions.begin()[index]);
  DevChange change(verb);
  if (selector) change.command.word(*selector);
  if (keep_session) change.command.word("--keep-session");
  if (action == Action::kIsolateFromClients) change.command.option("--from", "clients");
  change.summary = upper(verb.substr(0, 1)) + verb.substr(1) + " " +
                   (servers.empty() ? "no server" : join(servers, ", ", &ServerStatus::title));
  if (servers.empty()) change.message = "there is nothing to " + verb;
  if (verb == "kill") change.warnings.emplace_back("This simulates a crash: there is no controlled shutdown.");
  json::array names;
  for (const ServerStatus& s : servers) {
    KZ_TRY(const State next, state_after(action, s, cluster.options().data_dir));
    log_verb(request, change.command.text() + ": " + s.title());
    if (!request.dry_run) KZ_RETURN_IF_ERROR(cluster.apply(action, s));
    names.emplace_back(s.name());
    change.add(s.title(), state_name(s.state), state_name(next));
    std::string done = kActionsDone[index];
    if (action == Action::kStart || action == Action::kRestart)
      done += " on " + addresses_of({s}, cluster.options().client_host());
    if (action == Action::kIsolateFromClients) done += " from the clients";
    if (keep_session) done += "; it keeps its roles until its session expires";
    if (next == s.state && action != Action::kRestart) done = fmt::format("is already {}", state_name(next));
    append_separated(change.message, "\n", s.title() + " " + done);
  }
  return change.finish(cluster, request, {{"servers", names}});
}

Outcome expire_session(DevCluster& cluster, ui::DevRequest& request) {
  const auto given = request.input.maybe_text("session");
  const auto path = request.input.maybe_text("path");
  const auto id = parse_decimal_or_hex<SessionId>(given.value_or("0"));
  request.input.require(given.has_value() != path.has_value(), "expire-session", "needs either a session id or a path");
  request.input.require(id.has_value(), "session", "must be a number such as 0x100001a2b3c0000");
  request.input.require(path.value_or("/").starts_with('/'), "path", "must start with /");
  KZ_RETURN_IF_ERROR(request.input.check());
  KZ_TRY(const SessionId session, cluster.find_session(*id, path));
  const std::string name = fmt::format("{:#x}", session);
  DevChange change("expire-session " + name);
  log_verb(request, change.command.text());
  if (!request.dry_run) KZ_RETURN_IF_ERROR(cluster.expire_session(session));
  change.summary = "Expire session " + name;
  change.message = "session " + name + " expired";
  change.add("session " + name, "open", nullptr);
  return change.finish(cluster, request, {{"session", name}});
}

Outcome evict(DevCluster& cluster, ui::DevRequest& request) {
  const std::string group = request.input.text("group");
  const auto member = request.input.maybe_text("member");
  KZ_RETURN_IF_ERROR(request.input.check());
  KZ_TRY(const std::vector<std::string> members, find_members(cluster, group, member));

  DevChange change("evict");
  change.command.word(group);
  if (member) change.command.option("--member", *member);
  log_verb(request, change.command.text());
  if (!request.dry_run) KZ_RETURN_IF_ERROR(evict_members(cluster, group, members));

  change.summary = fmt::format("Evict {} from group {}", join(members, ", "), group);
  for (const std::string& id : members) {
    change.add("member " + id, "joined", nullptr);
    append_separated(change.message, "\n", "member " + id + " evicted");
  }
  return change.finish(cluster, request, {{"members", json::value_from(members)}});
}

// The schema DevRequest.
json::object logged_request_json(const LoggedRequest& request) {
  static constexpr const char* kResponses[] = {"pending", "sent", "none"};
  const RequestSummary& summary = request.summary;
  const auto time = fmt::gmtime(static_cast<std::time_t>(request.time_ms / 1000));
  const bool failed = request.error != kafka::ErrorCode::kNone;
  return {{"time", fmt::format("{:%Y-%m-%dT%H:%M:%S}.{:03}Z", time, request.time_ms % 1000)},
          {"broker", request.broker},
          {"client_id", summary.header.client_id.value_or("")},
          {"api", kafka_api_name(summary.header.api_key)},
          {"version", summary.header.api_version},
          {"group", summary.group.empty() ? json::value() : json::value(summary.group)},
          {"topics", json::value_from(summary.topics)},
          {"response", kResponses[std::to_underlying(request.response)]},
          {"error", failed ? json::value(kafka::error_name(request.error)) : json::value()},
          {"fault", request.fault != 0 ? json::value(request.fault) : json::value()}};
}

Outcome list_requests(DevCluster& cluster, ui::DevRequest& request) {
  const auto api_name = request.input.maybe_text("api");
  const auto broker = request.input.maybe_integer("broker", 0, INT32_MAX);
  const auto topic = request.input.maybe_text("topic");
  const auto group = request.input.maybe_text("group");
  const auto client_id = request.input.maybe_text("client_id");
  const FaultApi* api = nullptr;
  if (api_name) {
    KZ_TRY(api, find_fault_api(*api_name));
    request.input.require(!api->zookeeper(), "api", "must be an API of Kafka; ZooKeeper's requests are not logged");
  }
  KZ_RETURN_IF_ERROR(request.input.check());
  if (broker) KZ_RETURN_IF_ERROR(cluster.find(std::to_string(*broker)));

  json::array rows;
  for (const LoggedRequest& logged : cluster.traffic().requests.all()) {
    const RequestSummary& summary = logged.summary;
    if (api != nullptr && api->keys.front() != summary.header.api_key) continue;
    if (broker && broker != logged.broker) continue;
    if (topic && std::ranges::count(summary.topics, *topic) == 0) continue;
    if (group && group != summary.group) continue;
    if (client_id && client_id != summary.header.client_id) continue;
    rows.push_back(logged_request_json(logged));
  }
  return rows;
}

Outcome list_faults(DevCluster& cluster, ui::DevRequest& request) {
  KZ_RETURN_IF_ERROR(request.input.check());
  json::array rows;
  for (const FaultRule& rule : cluster.rules().all()) rows.push_back(rule.to_json());
  return rows;
}

// Returns the option of the command line, without dashes, for a field of a request: "delay" for "delay_ms".
std::string option_of_field(std::string field) {
  std::ranges::replace(field, '_', '-');
  return field.substr(0, field.rfind("-ms"));
}

Outcome add_fault(DevCluster& cluster, ui::DevRequest& request) {
  KZ_TRY(FaultRule rule, parse_rule(request.input, cluster.options().data_dir));
  if (rule.broker) KZ_RETURN_IF_ERROR(cluster.find(std::to_string(*rule.broker)));
  if (cluster.rules().all().size() >= kRulesMax)
    return failure(fmt::format("there are already {} faults", kRulesMax),
                   suggest_dev({"fault", "clear"}, cluster.options().data_dir) + " removes them");
  if (!request.dry_run) rule = cluster.rules().add(rule);
  DevChange change("fault add");
  for (const auto& field : rule.definition()) {
    const std::string option = "--" + option_of_field(field.key());
    if (field.value().is_string()) change.command.option(option, field.value().get_string());
    if (field.value().is_number()) change.command.option(option, json::serialize(field.value()));
  }
  if (rule.drop_response) change.command.word("--drop-response");
  log_verb(request, fmt::format("{}: fault {}", change.command.text(), rule.id));
  change.summary = "Add a fault for " + rule.api->name;
  change.message = fmt::format("fault {} added", rule.id);
  change.add("fault", nullptr, rule.api->name.c_str());
  return change.finish(cluster, request, {{"fault", rule.to_json()}});
}

Fallible<FaultRule> find_fault(DevCluster& cluster, int64_t id) {
  for (const FaultRule& rule : cluster.rules().all()) {
    if (rule.id == id) return rule;
  }
  return failure(fmt::format("there is no fault {}", id),
                 "see " + suggest_dev({"fault", "list"}, cluster.options().data_dir), Errc::kNotFound);
}

Outcome remove_faults(DevCluster& cluster, ui::DevRequest& request) {
  const auto id = request.input.maybe_integer("id", 1, INT32_MAX);
  KZ_RETURN_IF_ERROR(request.input.check());
  if (id) KZ_RETURN_IF_ERROR(find_fault(cluster, *id));
  DevChange change(id ? fmt::format("fault remove {}", *id) : "fault clear");
  log_verb(request, change.command.text());
  for (const FaultRule& rule : cluster.rules().all()) {
    if (id && id != rule.id) continue;
    if (!request.dry_run) cluster.rules().remove(rule.id);
    change.add(fmt::format("fault {}", rule.id), rule.api->name.c_str(), nullptr);
  }
  const std::string subject = id ? fmt::format("fault {}", *id) : "all faults";
  change.summary = "Remove " + subject;
  change.message = subject + " removed";
  return change.finish(cluster, request, {});
}

Outcome wait_fault(DevCluster& cluster, ui::DevRequest& request) {
  const int64_t id = request.input.integer("id", 1, INT32_MAX);
  Fallible<FaultRule> rule = find_fault(cluster, id);
  const auto times = rule ? rule->times : std::nullopt;
  const int64_t hits = request.input.maybe_integer("hits", 1, times.value_or(INT32_MAX)).value_or(times.value_or(1));
  KZ_RETURN_IF_ERROR(serve_wait(cluster, request, [&]() -> Fallible<void> {
    rule = find_fault(cluster, id);
    if (rule && rule->hits < hits) return failure(fmt::format("fault {} has {} of {} hits", id, rule->hits, hits));
    return {};
  }));
  KZ_RETURN_IF_ERROR(rule);
  return rule->to_json();
}

Outcome wait_group(DevCluster& cluster, ui::DevRequest& request) {
  const std::string group = request.input.text("group");
  const auto members = request.input.maybe_integer("members", 0, INT32_MAX);
  const auto lag = request.input.maybe_integer("lag", 0);
  const GroupGoal goal{members, lag};
  GroupStatus found;
  KZ_RETURN_IF_ERROR(serve_wait(cluster, request, [&]() -> Fallible<void> {
    KZ_TRY(found, check_group(cluster, group, goal));
    return {};
  }));
  return json::object{{"group", group}, {"state", found.state}, {"members", found.members.size()}};
}

Outcome wait_stable(DevCluster& cluster, ui::DevRequest& request) {
  KZ_RETURN_IF_ERROR(serve_wait(cluster, request, [&] { return cluster.snapshot().check_settled(true); }));
  return get_status(cluster, request);
}

Outcome execute(DevCluster& cluster, ui::DevRequest& request) {
  static constexpr std::pair<std::string_view, Outcome (*)(DevCluster&, ui::DevRequest&)> kOperations[] = {
      {"GET status", get_status},     {"POST servers", change_servers}, {"POST expire-session", expire_session},
      {"GET faults", list_faults},    {"POST faults", add_fault},       {"POST remove-faults", remove_faults},
      {"GET wait-fault", wait_fault}, {"GET wait-group", wait_group},   {"GET wait-stable", wait_stable},
      {"POST evict", evict},          {"GET requests", list_requests}};
  for (const auto& [name, operation] : kOperations) {
    if (name == request.operation) return operation(cluster, request);
  }
  return failure("unknown request", "use the kz that started this cluster", Errc::kNotFound);
}

}  // namespace

json::object cluster_status(DevCluster& cluster) {
  const Snapshot now = cluster.snapshot();
  const std::string host = cluster.options().client_host();
  json::array servers;
  for (const ServerStatus& s : now.servers()) {
    servers.push_back(json::object{{"name", s.name()},
                                   {"server", s.is_zookeeper ? "zookeeper" : "broker"},
                                   {"id", s.id},
                                   {"host", host},
                                   {"port", s.port},
                                   {"state", state_name(s.state)},
                                   {"role", s.role.empty() ? json::value() : json::value(s.role)}});
  }
  json::value security;
  if (const auto& s = cluster.security()) {
    security = json::object{
        {"ca_pem", s->ca_pem}, {"java", json::value_from(s->java)}, {"librdkafka", json::value_from(s->librdkafka)}};
  }
  return json::object{{"bootstrap_servers", addresses_of(now.brokers, host)},
                      {"zookeeper", addresses_of(now.zookeepers, host)},
                      {"servers", servers},
                      {"security", security}};
}

void DevApi::submit(ui::DevRequest request) {
  const std::lock_guard held(mutex_);
  if (closed_) return request.respond(failure("kz dev is stopping"));
  running_.remove_if([](const auto& call) { return call.wait_for(Duration()) == std::future_status::ready; });
  if (running_.size() >= (request.operation.starts_with("GET wait") ? kWaitsMax : kRequestsMax))
    return request.respond(ui::api_failure(ui::ApiErrc::kTooManyRequests, "too many requests are in progress"));
  const auto run = [this](ui::DevRequest call) noexcept { call.respond(execute(cluster_, call)); };
  running_.push_back(std::async(std::launch::async, run, std::move(request)));
}

void DevApi::close() {
  const std::lock_guard held(mutex_);
  closed_ = true;
  running_.clear();  // waits for each
}

}  // namespace kz::dev
