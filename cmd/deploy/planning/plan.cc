#include "cmd/deploy/planning/plan.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "cmd/deploy/planning/binding.h"
#include "cmd/deploy/planning/change_checks.h"
#include "cmd/deploy/planning/identity.h"
#include "cmd/deploy/planning/overrides.h"
#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/planning/topology.h"
#include "core/config/config_table.h"
#include "core/text/join.h"
#include "core/zk/config/secrets.h"

namespace kz::deploy {
namespace {

Difference masked_difference(const std::string& key, std::optional<std::string> from, std::optional<std::string> to) {
  if (config::password_key(key) || is_secret_key(key)) {
    if (from) from = zk::kHiddenValue;
    if (to) to = zk::kHiddenValue;
  }
  return {key, std::move(from), std::move(to)};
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

// Returns the edited files as differences, or reports them as problems.
std::vector<Difference> hand_edits(const std::string& where, const ServerFacts& server, bool overwrite,
                                   Findings& findings) {
  std::vector<Difference> out;
  for (const auto& [path, text] : server.edited) {
    std::vector<std::string> edits;
    if (server.current && path.ends_with(std::string("/") + config_file_name(server.current->role))) {
      for (const Difference& edit : setting_differences(release_settings(*server.current), parse_settings(text))) {
        edits.push_back(edit.to ? edit.key + "=" + *edit.to : edit.key + " removed");
      }
    }
    if (overwrite) {
      out.push_back({path, "edited by hand" + (edits.empty() ? "" : " (" + join(edits, ", ") + ")"), "restored"});
    } else {
      findings.push_back(
          Finding::problem("file_edited", where, {{"path", path}, {"edits", boost::json::value_from(edits)}}));
    }
  }
  return out;
}

std::optional<ServerChange> plan_server(const HostSpec& host, const ServerFacts& server, const Release& target,
                                        const ClusterFacts& facts, bool overwrite_edits, Findings& findings) {
  const std::string where = server_label(host.name, target.role);
  ServerChange change{.server = {host.name, target.role}, .target = target};
  if (!server.running() && !server.current) {
    change.kind = ChangeKind::kInstall;
    change.differences.push_back({"binary", std::nullopt, binary_label(target)});
    return change;
  }
  const auto append = [&](const std::vector<Difference>& more) {
    change.differences.insert(change.differences.end(), more.begin(), more.end());
  };
  if (server.started) append(release_differences(*server.started, target));
  // Even if the process is right, the next start might use another release.
  if (server.current && change.differences.empty()) append(release_differences(*server.current, target));
  append(hand_edits(where, server, overwrite_edits, findings));
  // A directory that is offline stays so until the server restarts.
  if (const HostFacts& found = facts.hosts.at(host.name); found.new_disk && server.running()) {
    for (const std::string& dir : missing_data_dirs(host, target.role, found))
      change.differences.push_back({dir, "missing", "new disk"});
  }

  if (server.running() && change.differences.empty()) return std::nullopt;
  change.kind = server.running() ? ChangeKind::kRestart : ChangeKind::kStart;
  return change;
}

}  // namespace

std::string binary_label(const Release& release) {
  return fmt::format("kz {} ({})", release.version, release.binary_sha256.substr(0, 8));
}

std::vector<Difference> release_differences(const Release& from, const Release& to) {
  std::vector<Difference> out = process_differences(from, to);
  std::ranges::move(setting_differences(release_settings(from), release_settings(to)), std::back_inserter(out));
  return out;
}

void check_unit_is_unedited(const ServerName& name, const ClusterFacts& facts, Findings& out) {
  if (!facts.hosts.contains(name.host)) return;
  for (const auto& [path, text] : facts.hosts.at(name.host).server(name.role).edited) {
    if (!path.ends_with(".service") || text.empty()) continue;
    out.push_back(Finding::problem("unit_edited", server_label(name.host, name.role), {{"path", path}}));
  }
}

Plan plan_changes(const ClusterSpec& spec, const ClusterFacts& facts, const Targets& targets, bool overwrite_edits) {
  Plan plan;
  check_membership(spec, facts, plan.findings);
  check_zookeeper_addresses(spec, facts, targets, "", plan.findings);
  for (const Role role : kRoles) {
    for (const HostSpec* host : hosts_with(spec, role)) {
      const auto target = targets.find({host->name, role});
      if (target == targets.end()) continue;
      const auto host_facts = facts.hosts.find(host->name);
      if (host_facts == facts.hosts.end()) {
        plan.findings.push_back(Finding::problem("server_unchecked", server_label(host->name, role)));
        continue;
      }
      if (host_facts->second.returned) continue;  // check_membership() has reported it
      const ServerFacts& server = host_facts->second.server(role);
      if (server.step_running) {
        plan.findings.push_back(Finding::warning("step_running", server_label(host->name, role)));
      }
      check_target(spec, *host, server, target->second, plan.findings);
      if (const BrokerState* state = role == Role::kBroker ? registered_broker(facts, host->broker->id) : nullptr)
        check_overrides(spec, facts, *host, target->second, *state, plan.findings);
      auto change = plan_server(*host, server, target->second, facts, overwrite_edits, plan.findings);
      if (!change) continue;
      check_binding(*host, target->second, facts, plan.findings);
      plan.changes.push_back(std::move(*change));
    }
  }
  return plan;
}

}  // namespace kz::deploy
