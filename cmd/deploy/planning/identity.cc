#include "cmd/deploy/planning/identity.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value_from.hpp>
#include <ranges>
#include <set>

#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/planning/topology.h"
#include "core/config/owner_file.h"
#include "core/text/escape.h"
#include "core/text/join.h"
#include "core/text/text.h"

namespace kz::deploy {
namespace {

constexpr size_t kRevisionsKept = 100;

// A key, also with a listener's prefix, and its value that protects the cluster. Null stands for any but an empty one.
struct Protection {
  std::string_view key;
  const char* value;
};
constexpr Protection kProtections[] = {
    {"authorizer.class.name", nullptr},
    {"quorum.auth.enableSasl", "true"},
    {"quorum.auth.learnerRequireSasl", "true"},
    {"quorum.auth.serverRequireSasl", "true"},
    {"secureClientPort", nullptr},
    {"sessionRequireClientSASLAuth", "true"},
    {"ssl.client.auth", "required"},
    {"sslQuorum", "true"},
    {"zookeeper.set.acl", "true"},
    {"zookeeper.ssl.client.enable", "true"},
};

bool weakens_security(const Difference& change) {
  const std::string from = lower(change.from.value_or("")), to = lower(change.to.value_or(""));
  if (change.key == "allow.everyone.if.no.acl.found" || change.key == "skipACL") return to == "true" || to == "yes";
  if (change.key == "security.inter.broker.protocol") return to.empty() || to == "plaintext";
  if (change.key == "listener.security.protocol.map") {
    // An entry of a listener that had TLS or SASL is now NAME:PLAINTEXT.
    return std::ranges::any_of(comma_list(from), [&to](const std::string& entry) {
      const std::string plain = entry.substr(0, entry.find(':')) + ":plaintext";
      return entry != plain && std::ranges::count(comma_list(to), plain) > 0;
    });
  }
  return std::ranges::any_of(kProtections, [&](const Protection& protection) {
    const auto protects = [&](const std::string& value) {
      return protection.value == nullptr ? !value.empty() : value == protection.value;
    };
    return change.key.ends_with(protection.key) && protects(from) && !protects(to);
  });
}

// An entry with a broker's id stays until that id is used again, because the id is retired until then.
bool brings_back(const HostSpec& host, const RemovedHost& removed) {
  if (removed.broker_id) return host.broker && host.broker->id == removed.broker_id;
  return host.name == removed.name || (host.zookeeper && host.zookeeper->id == removed.zookeeper_id);
}

// According to another host.
bool is_member(const std::string& host, const ClusterFacts& facts) {
  return std::ranges::any_of(facts.hosts, [&host](const auto& other) {
    return other.first != host && std::ranges::count(other.second.members, host) > 0;
  });
}

bool has_registered_broker(const HostFacts& host, const ClusterFacts& facts) {
  if (!facts.kafka || !host.broker.running()) return false;
  const std::optional<std::string> id = setting_value(release_settings(*host.broker.started), "broker.id");
  return std::ranges::any_of(facts.kafka->brokers,
                             [&id](const BrokerState& broker) { return std::to_string(broker.id) == id; });
}

}  // namespace

Fallible<void> check_identity(const ClusterSpec& spec, const HostSpec& host, const HostRecord& record) {
  if (record.deploy_id.empty() || spec.deploy_id == kAnyDeployment) return {};
  if (record.deploy_id != spec.deploy_id) {
    return failure(fmt::format("{} belongs to the cluster {} with deploy-id {}, but the file has {}", host.install_dir,
                               record.cluster, record.deploy_id, spec.deploy_id.empty() ? "none" : spec.deploy_id),
                   "check that the file names the right hosts, and that it is the latest copy. Only if it does "
                   "describe that cluster, set its deploy-id",
                   Errc::kForeign);
  }
  if (record.cluster == spec.name && record.host == host.name) return {};
  return failure(
      fmt::format("{} was installed as host {} of the cluster {}", host.install_dir, record.host, record.cluster),
      "restore these names in the file, or correct the host's address", Errc::kForeign);
}

Fallible<void> check_data_owner(const ClusterSpec& spec, const std::string& dir, const Settings& owners) {
  if (spec.deploy_id == kAnyDeployment) return {};
  for (const auto& [cluster, id] : owners) {
    if (cluster == spec.name && (id.empty() || id == spec.deploy_id)) continue;
    return failure(fmt::format("{} belongs to the cluster {} with deploy-id {}, but the file describes {} with {}", dir,
                               escape_controls(cluster), escape_controls(id), spec.name,
                               spec.deploy_id.empty() ? "none" : spec.deploy_id),
                   "check the hosts and directories in the file. Only if it does describe that cluster, restore its "
                   "name and deploy-id. If that cluster no longer uses the directory, move the old data away",
                   Errc::kForeign);
  }
  return {};
}

Fallible<void> require_claimed(const std::string& host, const HostFacts& facts) {
  const bool installed = facts.broker.current || facts.zookeeper.current;
  if (!installed || !facts.record.deploy_id.empty()) return {};
  return failure(host + " has servers, but no record that they belong to this cluster",
                 "check that the file names the right host; if it does, run `kz deploy apply` first");
}

std::string spec_fingerprint(ClusterSpec spec) {
  spec.cluster_id = spec.deploy_id = "";
  spec.ca_fingerprints.clear();
  spec.binaries.clear();
  for (HostSpec& host : spec.hosts) host.ssh = {};
  std::ranges::sort(spec.hosts, {}, &HostSpec::name);

  // The hosts store fingerprints, so the text that is hashed must not change. It has one more member for each server.
  boost::json::value json = boost::json::value_from(spec);
  for (boost::json::value& host : json.at("hosts").as_array()) {
    for (const Role role : kRoles) {
      if (boost::json::object* server = host.at(role_name(role)).if_object()) server->emplace("apache", nullptr);
    }
  }
  for (size_t i = 0; i < spec.hosts.size(); ++i) {
    const std::optional<bool> all = spec.hosts[i].all_interfaces;
    if (all.has_value()) json.at("hosts").at(i).as_object()["all_interfaces"] = *all;
  }
  return content_id({boost::json::serialize(json)});
}

std::vector<RemovedHost> removed_hosts(const ClusterFacts& facts) {
  std::vector<RemovedHost> all;
  for (const auto& [name, host] : facts.hosts) {
    for (const RemovedHost& removed : host.record.removed) {
      if (std::ranges::count(all, removed) == 0) all.push_back(removed);
    }
  }
  return all;
}

bool has_returned(const std::string& host, const ClusterFacts& facts) {
  const HostFacts& found = facts.hosts.at(host);
  // A host that was added again is a member before any of its servers is installed.
  if (is_member(host, facts) || has_registered_broker(found, facts)) return false;
  return std::ranges::any_of(removed_hosts(facts), [&](const RemovedHost& removed) {
    const bool older_record = !found.record.deploy_id.empty() && std::ranges::count(found.record.removed, removed) == 0;
    return removed.name == host && (found.broker.current || found.zookeeper.current || older_record);
  });
}

Finding returned_host_finding(const std::string& host) { return Finding::problem("host_returned", host); }

void add_revision(HostRecord& record, const ClusterSpec& spec) {
  const std::string fingerprint = spec_fingerprint(spec);
  std::erase(record.revisions, fingerprint);
  record.revisions.push_back(fingerprint);
  if (record.revisions.size() > kRevisionsKept) record.revisions.erase(record.revisions.begin());
}

HostRecord record_after_apply(const ClusterSpec& spec, const HostSpec& host, const ClusterFacts& facts) {
  HostRecord record = facts.hosts.at(host.name).record;
  add_revision(record, spec);
  record.secure = spec.secure;
  // While a host is removed in two steps, the entry of its first server is already there.
  std::erase_if(record.removed, [&](const RemovedHost& removed) {
    return std::ranges::any_of(spec.hosts, [&](const HostSpec& listed) {
      return facts.hosts.contains(listed.name) && brings_back(listed, removed);
    });
  });
  std::erase_if(record.hosts_with_data, [&](const std::string& name) {
    return facts.hosts.contains(name) || host_named(spec, name) == nullptr;
  });
  std::ranges::copy(std::views::keys(facts.hosts), std::back_inserter(record.hosts_with_data));
  std::ranges::sort(record.hosts_with_data);
  record.data_dirs.clear();
  for (const Role role : kRoles) {
    if (host.has(role)) std::ranges::copy(data_dirs(host, role), std::back_inserter(record.data_dirs));
  }
  return record;
}

Findings older_file_findings(const ClusterSpec& spec, const ClusterFacts& facts, const Plan& plan, Level level,
                             const std::string& new_host) {
  Findings out;
  if (plan.changes.empty()) return out;
  const std::string fingerprint = spec_fingerprint(spec);
  for (const auto& [name, host] : facts.hosts) {
    const std::vector<std::string>& revisions = host.record.revisions;
    const auto later = revisions.end() - std::ranges::find(revisions, fingerprint) - 1;
    if (later <= 0) continue;
    out.push_back(Finding::of(level, "file_outdated", "cluster " + spec.name, {{"versions", later}, {"host", name}}));
    break;
  }
  const std::vector<RemovedHost> removed = removed_hosts(facts);
  for (const HostSpec& host : spec.hosts) {
    const bool expected = host.name == new_host || is_member(host.name, facts);
    const auto entry = std::ranges::find_if(removed, [&](const RemovedHost& each) {
      return std::ranges::any_of(plan.changes, [&](const ServerChange& change) {
        if (change.server.host != host.name || change.kind != ChangeKind::kInstall) return false;
        const Role role = change.server.role;
        return server_id(host, role) == (role == Role::kBroker ? each.broker_id : each.zookeeper_id) ||
               (each.name == host.name && !expected);
      });
    });
    if (entry == removed.end()) continue;
    out.push_back(Finding::of(level, "removed_host_listed", host.name,
                              {{"same_name", entry->name == host.name}, {"removed", entry->name}}));
  }
  return out;
}

Findings security_loss_findings(const ClusterSpec& spec, const ClusterFacts& facts, const Plan& plan, Level level) {
  std::set<std::string> keys;
  for (const ServerChange& change : plan.changes) {
    for (const Difference& difference : change.differences) {
      if (weakens_security(difference)) keys.insert(difference.key);
    }
  }
  const bool was_secure =
      std::ranges::any_of(facts.hosts, [](const auto& entry) { return entry.second.record.secure; });
  if (was_secure && !spec.secure && !plan.changes.empty()) keys = {"secure"};
  if (keys.empty()) return {};
  return {Finding::of(level, "security_weakened", "cluster " + spec.name, {{"keys", boost::json::value_from(keys)}})};
}

std::vector<std::string> release_data_dirs(const Release& release) {
  Settings settings = release_settings(release);
  if (release.role == Role::kBroker) return comma_list(settings["log.dirs"]);
  std::vector<std::string> dirs{settings["dataDir"], settings["dataLogDir"]};
  std::erase(dirs, "");
  return dirs;
}

std::vector<std::string> missing_data_dirs(const HostSpec& host, Role role, const HostFacts& facts) {
  const ServerFacts& server = facts.server(role);
  std::vector<std::string> used = facts.record.data_dirs, missing;
  if (facts.returned || server.step_running) return missing;
  // The record was on the same disk, or the machine was installed again.
  if (facts.had_data && facts.record.deploy_id.empty()) used = data_dirs(host, role);
  if (server.current) std::ranges::copy(release_data_dirs(*server.current), std::back_inserter(used));
  for (const DataDirFacts& dir : server.dirs) {
    if (dir.has_data || std::ranges::count(used, dir.path) == 0) continue;
    // PrepareHost writes myid even into an empty mount point.
    if (dir.stored_id && (role == Role::kBroker || dir.owned || dir.has_version_dir)) continue;
    // ZooKeeper's dataLogDir has no myid, and no log before the first transaction.
    const bool is_log_dir = role == Role::kZooKeeper && dir.path != host.zookeeper->data_dir;
    if (!is_log_dir || !dir.has_version_dir) missing.push_back(dir.path);
  }
  return missing;
}

Findings missing_data_findings(const HostSpec& host, Role role, const HostFacts& facts) {
  Findings out;
  if (facts.new_disk) return out;
  for (const std::string& dir : missing_data_dirs(host, role, facts)) {
    out.push_back(
        Finding::problem("data_missing", server_label(host.name, role), {{"path", dir}, {"host", host.name}}));
  }
  return out;
}

bool serves_without_missing_data(const HostSpec& host, const std::optional<Release>& release, const HostFacts& facts) {
  if (facts.new_disk || !release || !release->unit.contains(kz::config::kOwnerFileVariable)) return false;
  const std::vector<std::string> missing = missing_data_dirs(host, Role::kBroker, facts);
  const auto owned_but_empty = [&missing](const DataDirFacts& dir) {
    return dir.owned && std::ranges::count(missing, dir.path) > 0;
  };
  return !missing.empty() && std::ranges::any_of(facts.broker.dirs, &DataDirFacts::owned) &&
         std::ranges::none_of(facts.broker.dirs, owned_but_empty);
}

std::vector<std::string> unclaimed_data_dirs(const HostSpec& host, const Release& release, const HostFacts& facts) {
  const ServerFacts& server = facts.server(release.role);
  std::vector<std::string> unclaimed;
  if (facts.returned || server.step_running) return unclaimed;
  const std::vector<std::string> used = release_data_dirs(release);
  const std::vector<std::string> missing = missing_data_dirs(host, release.role, facts);
  for (const DataDirFacts& dir : server.dirs) {
    if (dir.owned || std::ranges::count(used, dir.path) == 0) continue;
    if (facts.new_disk || std::ranges::count(missing, dir.path) == 0) unclaimed.push_back(dir.path);
  }
  return unclaimed;
}

}  // namespace kz::deploy
