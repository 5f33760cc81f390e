#include "cmd/deploy/planning/plan.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <utility>

#include "cmd/deploy/planning/change_checks.h"
#include "cmd/deploy/planning/identity.h"
#include "cmd/deploy/planning/live_settings.h"
#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/planning/topology.h"
#include "core/config/config_table.h"
#include "core/zk/config/secrets.h"

namespace kz::deploy {
namespace {

Difference masked_difference(const std::string& key, std::optional<std::string> from, std::optional<std::string> to,
                             bool live = false) {
  if (config::password_key(key) || is_secret_key(key)) {
    if (from) from = zk::kHiddenValue;
    if (to) to = zk::kHiddenValue;
  }
  return {key, std::move(from), std::move(to), live};
}

std::set<std::string> keys_in(std::initializer_list<const Settings*> all) {
  std::set<std::string> out;
  for (const Settings* settings : all) {
    for (const auto& [key, value] : *settings) out.insert(key);
  }
  return out;
}

std::vector<Difference> setting_differences(const Settings& before, const Settings& after) {
  std::vector<Difference> out;
  for (const std::string& key : keys_in({&before, &after})) {
    auto from = setting_value(before, key), to = setting_value(after, key);
    if (from != to) out.push_back(masked_difference(key, std::move(from), std::move(to)));
  }
  return out;
}

// Compares everything except the keys of the configuration file. Other files may hold secrets, so they
// are shown as hashes.
std::vector<Difference> process_differences(const Release& from, const Release& to) {
  std::vector<Difference> out;
  if (from.binary_sha256 != to.binary_sha256) {
    out.push_back({"binary", binary_label(from), binary_label(to)});
  }
  if (from.user != to.user) out.push_back({"user", from.user, to.user});
  if (from.directory != to.directory) out.push_back({"directory", from.directory, to.directory});
  const auto compare = [&](const std::string& name, const std::string& before, const std::string& after) {
    const auto hash = [](const std::string& text) {
      return text.empty() ? std::nullopt : std::optional(content_id({text}).substr(0, 8));
    };
    if (before != after) out.push_back({name, hash(before), hash(after)});
  };
  compare("unit", from.unit, to.unit);
  for (const std::string& name : keys_in({&from.files, &to.files})) {
    if (name == config_file_name(to.role)) continue;
    compare(name, setting_value(from.files, name).value_or(""), setting_value(to.files, name).value_or(""));
  }
  return out;
}

// Compares the target with what the broker really uses, so that the result is right wherever an earlier run was killed.
void compare_broker_settings(const Settings& started, const Settings& current, const Settings& wanted,
                             const DynamicSettings& dynamic, bool responds, ServerChange& change) {
  for (const std::string& key : keys_in({&started, &current, &wanted, &dynamic.own})) {
    const auto at_start = setting_value(started, key), in_file = setting_value(current, key);
    const auto own = setting_value(dynamic.own, key), to = setting_value(wanted, key);
    const auto in_use = own ? own : at_start;
    // While a foreign setting hides the file's value, changing the file is all there is to do.
    const bool hidden = !own && dynamic.foreign.contains(key) && can_change_live(key, to, to);
    if (in_use == to || hidden) {
      if (in_file != to) change.differences.push_back(masked_difference(key, in_file, to, true));
      continue;
    }
    // Deleting a dynamic setting restores the value that the broker was started with, not the default.
    const bool live = responds && (to || !at_start) && can_change_live(key, in_use, to);
    change.differences.push_back(masked_difference(key, in_use, to, live));
    if (live) change.overrides[key] = to == at_start ? std::nullopt : to;
  }
}

const BrokerState* registered_broker(const ClusterFacts& facts, int32_t id) {
  if (!facts.kafka) return nullptr;
  const auto broker = std::ranges::find(facts.kafka->brokers, id, &BrokerState::id);
  return broker == facts.kafka->brokers.end() ? nullptr : &*broker;
}

// Returns the edited files as differences, or reports them as problems.
std::vector<Difference> hand_edits(const std::string& where, const ServerFacts& server, bool overwrite,
                                   cmd::Findings& findings) {
  std::vector<Difference> out;
  for (const auto& [path, text] : server.edited) {
    std::vector<std::string> edits;
    if (server.current && path.ends_with(std::string("/") + config_file_name(server.current->role))) {
      for (const Difference& edit : setting_differences(release_settings(*server.current), parse_settings(text))) {
        edits.push_back(edit.to ? edit.key + "=" + *edit.to : edit.key + " removed");
      }
    }
    const std::string edited = "edited by hand" + (edits.empty() ? "" : fmt::format(" ({})", fmt::join(edits, ", ")));
    if (overwrite) {
      out.push_back({path, edited, "restored"});
    } else {
      findings.push_back({cmd::Level::kProblem, where, path + " was " + edited,
                          "copy what you want to keep into cluster.toml, then add --overwrite-edits"});
    }
  }
  return out;
}

std::optional<ServerChange> plan_server(const HostSpec& host, const ServerFacts& server, const Release& target,
                                        const ClusterFacts& facts, bool overwrite_edits, cmd::Findings& findings) {
  const std::string where = server_label(host.name, target.role);
  ServerChange change{.server = {host.name, target.role}, .target = target};
  if (!server.running() && !server.current) {
    change.kind = ChangeKind::kInstall;
    change.differences.push_back({"binary", std::nullopt, binary_label(target)});
    return change;
  }
  const Release& started = server.running() ? *server.started : *server.current;
  const auto append = [&](const std::vector<Difference>& more) {
    change.differences.insert(change.differences.end(), more.begin(), more.end());
  };
  append(process_differences(started, target));
  append(hand_edits(where, server, overwrite_edits, findings));
  // A directory that is offline stays so until the server restarts.
  if (const HostFacts& found = facts.hosts.at(host.name); found.new_disk && server.running()) {
    for (const std::string& dir : missing_data_dirs(host, target.role, found))
      change.differences.push_back({dir, "missing", "new disk"});
  }

  const Settings wanted = release_settings(target);
  DynamicSettings dynamic;
  if (target.role == Role::kBroker) {
    const BrokerState* state = registered_broker(facts, host.broker->id);
    dynamic = dynamic_settings(server, state, wanted);
    if (state != nullptr) report_hidden_settings(where, *state, dynamic, wanted, findings);
    compare_broker_settings(release_settings(started), release_settings(server.current.value_or(started)), wanted,
                            dynamic, state != nullptr && server.running(), change);
  } else {
    append(setting_differences(release_settings(started), wanted));
  }

  if (server.running() && std::ranges::all_of(change.differences, &Difference::live)) {
    // The process is right, but the next start might still use another release.
    if (change.differences.empty() && server.current && server.current->id != target.id) {
      change.differences.push_back({"release", server.current->id, target.id, true});
    }
    if (change.differences.empty()) return std::nullopt;
    change.kind = ChangeKind::kLive;
    return change;
  }
  change.kind = server.running() ? ChangeKind::kRestart : ChangeKind::kStart;
  change.overrides.clear();
  for (const auto& [key, value] : dynamic.own) {
    const bool exists = registered_broker(facts, host.broker->id) != nullptr;  // otherwise it is only assumed
    if (exists || setting_value(wanted, key) != value) change.overrides[key] = std::nullopt;
  }
  return change;
}

}  // namespace

std::string binary_label(const Release& release) {
  return fmt::format("kz {} ({})", release.version, release.binary_sha256.substr(0, 8));
}

Plan plan_changes(const ClusterSpec& spec, const ClusterFacts& facts, const Targets& targets, bool overwrite_edits) {
  Plan plan;
  check_membership(spec, facts, plan.findings);
  for (const Role role : kRoles) {
    for (const HostSpec* host : hosts_with(spec, role)) {
      const auto target = targets.find({host->name, role});
      if (target == targets.end()) continue;
      const auto host_facts = facts.hosts.find(host->name);
      if (host_facts == facts.hosts.end()) {
        plan.findings.push_back(
            cmd::unchecked_finding(server_label(host->name, role), "the server: its host is unreachable", ""));
        continue;
      }
      if (host_facts->second.returned) continue;  // check_membership() has reported it
      const ServerFacts& server = host_facts->second.server(role);
      if (server.step_running) {
        plan.findings.push_back({cmd::Level::kWarning, server_label(host->name, role),
                                 "an earlier run is still starting or stopping the server, so this plan may change",
                                 ""});
      }
      check_target(spec, *host, server, target->second, plan.findings);
      auto change = plan_server(*host, server, target->second, facts, overwrite_edits, plan.findings);
      if (change) plan.changes.push_back(std::move(*change));
    }
  }
  return plan;
}

std::map<std::string, std::optional<std::string>> overrides_ended_by_restart(const ClusterSpec& spec,
                                                                             const ClusterFacts& facts,
                                                                             const ServerName& server) {
  std::map<std::string, std::optional<std::string>> deletions;
  const ServerFacts& found = facts.hosts.at(server.host).server(server.role);
  if (server.role != Role::kBroker || !found.current) return deletions;
  const BrokerState* state = registered_broker(facts, host_named(spec, server.host)->broker->id);
  if (state == nullptr) return deletions;
  for (const auto& [key, value] : dynamic_settings(found, state, {}).own) deletions[key] = std::nullopt;
  return deletions;
}

void plan_undone_overrides(const std::vector<const HostSpec*>& brokers, const ClusterFacts& facts, Plan& plan) {
  for (const HostSpec* host : brokers) {
    ServerChange change{.server = {host->name, Role::kBroker}, .kind = ChangeKind::kLive};
    const ServerFacts& server = facts.hosts.at(host->name).broker;
    const BrokerState* state = registered_broker(facts, host->broker->id);
    if (state == nullptr || !server.undone || !server.current || !server.started) continue;
    // Deleting a dynamic setting exposes the value with which the process started.
    if (server.started->id != server.current->id) continue;
    if (std::ranges::count(plan.changes, change.server, &ServerChange::server) > 0) continue;
    const Settings undone = release_settings(*server.undone), current = release_settings(*server.current);
    for (const auto& [key, value] : state->broker_overrides) {
      const auto wanted = setting_value(current, key);
      if (!same_setting_value(key, setting_value(undone, key), value) || !can_change_live(key, value, value)) continue;
      if (same_setting_value(key, wanted, value)) continue;
      change.differences.push_back(masked_difference(key, value, wanted, true));
      change.overrides[key] = std::nullopt;
    }
    if (!change.overrides.empty()) plan.changes.push_back(std::move(change));
  }
}

}  // namespace kz::deploy
