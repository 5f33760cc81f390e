// Formats a ClusterSpec as TOML. See spec_file.h.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

#include "cmd/deploy/planning/spec_rules.h"
#include "cmd/deploy/planning/topology.h"
#include "cmd/deploy/spec_file.h"

namespace kz::deploy {
namespace {

std::string toml_string(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) {
    if (const auto byte = static_cast<unsigned char>(c); byte < ' ' || byte == 0x7f) {
      out += fmt::format("\\u{:04x}", byte);
      continue;
    }
    if (c == '"' || c == '\\') out += '\\';
    out += c;
  }
  return out + '"';
}

std::string toml_key(const std::string& key) {
  constexpr std::string_view kBare = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-";
  return !key.empty() && key.find_first_not_of(kBare) == std::string::npos ? key : toml_string(key);
}

std::string toml_list(std::vector<std::string> items) {
  for (std::string& item : items) item = toml_string(item);
  return fmt::format("[{}]", fmt::join(items, ", "));
}

// Omits the quotes if the value reads back as the same text.
std::string toml_value(const std::string& value) {
  const std::string_view digits = std::string_view(value).substr(value.starts_with('-') ? 1 : 0);
  const bool number = !digits.empty() && digits.size() <= 18 && (!digits.starts_with('0') || value == "0") &&
                      digits.find_first_not_of("0123456789") == std::string_view::npos;
  return number || value == "true" || value == "false" ? value : toml_string(value);
}

std::string toml_assignments(const Settings& settings, const std::string& prefix = {}) {
  std::string out;
  for (const auto& [key, value] : settings) out += prefix + toml_key(key) + " = " + toml_value(value) + "\n";
  return out;
}

// One key of a host's table, with its value and its default as TOML.
struct HostAssignment {
  std::string key;
  std::string value;
  std::string default_value;  // empty if the key is always written
  bool shareable = true;      // may be written in [defaults]
};

std::vector<HostAssignment> host_assignments(const ClusterSpec& spec, const HostSpec& host, const std::string& ssh) {
  const bool local = is_local(host);
  const auto unless_local = [&](const std::string& text) { return local ? "" : text; };
  const auto service = [](ServiceManager manager) {
    return toml_string(manager == ServiceManager::kAuto   ? "auto"
                       : manager == ServiceManager::kNone ? "none"
                                                          : "systemd");
  };
  std::vector<HostAssignment> out{{"local", local ? "true" : "false", "false"}};
  const auto add_port = [&](const char* key, uint16_t port, uint16_t standard) {
    out.push_back({key, std::to_string(port), std::to_string(standard)});
  };
  if (!local) out.push_back({"ssh", toml_string(ssh), toml_string(host.name), false});
  out.push_back({"address", toml_string(host.address), toml_string(local ? "localhost" : destination_host(ssh))});
  if (host.zookeeper) out.push_back({"zookeeper-id", std::to_string(host.zookeeper->id), "", false});
  if (host.broker) out.push_back({"broker-id", std::to_string(host.broker->id), "", false});
  out.push_back({"user", toml_string(host.user), toml_string(unless_local(kDefaultUser))});
  out.push_back({"service", service(host.service), service(local ? ServiceManager::kNone : ServiceManager::kAuto)});
  out.push_back(
      {"install-dir", toml_string(host.install_dir), unless_local(toml_string(default_install_dir(spec.name)))});
  // The data directories are written even if they are the defaults, because users look for them first.
  if (const auto& broker = host.broker) {
    out.push_back({"log-dirs", toml_list(broker->log_dirs), ""});
    out.push_back({"rack", toml_string(broker->rack), toml_string(""), false});
    add_port("port", broker->port, BrokerSpec{}.port);
    add_port("internal-port", broker->internal_port, BrokerSpec{}.internal_port);
  }
  if (const auto& server = host.zookeeper) {
    out.push_back({"zookeeper-dir", toml_string(server->data_dir), ""});
    out.push_back({"observer", server->observer ? "true" : "false", "false", false});
    add_port("zookeeper-port", server->client_port, ZooKeeperSpec{}.client_port);
    add_port("quorum-port", server->quorum_port, ZooKeeperSpec{}.quorum_port);
    add_port("election-port", server->election_port, ZooKeeperSpec{}.election_port);
  }
  return out;
}

// Returns the lines of [defaults], and leaves only the assignments that each host's table needs.
std::string extract_defaults(std::vector<std::vector<HostAssignment>>& hosts) {
  struct Use {
    std::string value;
    bool same = true, all_default = true, shareable = true;
  };
  std::vector<std::string> order;
  std::map<std::string, Use> uses;
  for (const auto& assignments : hosts) {
    for (const HostAssignment& assignment : assignments) {
      const auto [use, is_new] = uses.try_emplace(assignment.key, Use{assignment.value});
      if (is_new) order.push_back(assignment.key);
      use->second.same = use->second.same && use->second.value == assignment.value;
      use->second.all_default = use->second.all_default && assignment.value == assignment.default_value;
      use->second.shareable = assignment.shareable;
    }
  }
  const auto shared = [&](const Use& use) { return use.same && use.shareable && hosts.size() > 1; };
  for (auto& assignments : hosts) {
    std::erase_if(assignments, [&](const HostAssignment& assignment) {
      const Use& use = uses.at(assignment.key);
      // If one host has its own port, all hosts show theirs.
      return use.all_default || shared(use) ||
             (assignment.value == assignment.default_value && !assignment.key.ends_with("port"));
    });
  }
  std::string out;
  for (const std::string& key : order) {
    if (const Use& use = uses.at(key); shared(use) && !use.all_default) out += key + " = " + use.value + "\n";
  }
  return out;
}

Settings shared_settings(const ClusterSpec& spec, Role role) {
  const std::vector<const HostSpec*> hosts = hosts_with(spec, role);
  Settings out = hosts.empty() ? Settings() : spec_settings(*hosts.front(), role);
  out.erase("clientPortAddress");  // a host that is added later has another one
  for (const HostSpec* host : hosts) {
    std::erase_if(
        out, [&](const auto& entry) { return setting_value(spec_settings(*host, role), entry.first) != entry.second; });
  }
  return out;
}

// Returns the login name if all ssh destinations have the same one.
std::string shared_ssh_user(const ClusterSpec& spec) {
  std::optional<std::string> shared;
  for (const HostSpec& host : spec.hosts) {
    if (is_local(host)) continue;
    const size_t at = host.ssh.destination.rfind('@');
    const std::string user = at == std::string::npos ? "" : host.ssh.destination.substr(0, at);
    if (!check_name(user) || (shared && shared != user)) return {};
    shared = user;
  }
  return shared.value_or("");
}

std::string ssh_table_text(const ClusterSpec& spec, const std::string& user) {
  const auto host = std::ranges::find_if_not(spec.hosts, is_local);
  if (host == spec.hosts.end()) return {};
  std::string out = "\n# Hosts are reached with your own ssh command, so ~/.ssh/config applies.\n[ssh]\n";
  out += user.empty() ? "# user = \"admin\"  # root, or a user who may run sudo without a password\n"
                      : "user = " + toml_string(user) + "\n";
  if (!host->ssh.options.empty()) out += "options = " + toml_list(host->ssh.options) + "\n";
  if (host->ssh.sudo) out += fmt::format("sudo = {}\n", *host->ssh.sudo);
  return out;
}

std::string top_level_text(const ClusterSpec& spec) {
  std::string out = "# A ZooKeeper and Kafka cluster. After a change, run `kz deploy plan` and `kz deploy apply`.\n";
  out += "name = " + toml_string(spec.name) + "\n";
  if (!spec.deploy_id.empty()) out += "deploy-id = " + toml_string(spec.deploy_id) + "\n";
  if (!spec.ca_fingerprints.empty()) out += fmt::format("ca-sha256 = \"{}\"\n", fmt::join(spec.ca_fingerprints, ","));
  if (!spec.cluster_id.empty()) out += "cluster-id = " + toml_string(spec.cluster_id) + "\n";
  out += fmt::format("secure = {}  # TLS, SCRAM and ACLs\n", spec.secure);
  if (spec.certificate_days != ClusterSpec{}.certificate_days) {
    out += fmt::format("certificate-days = {}\n", spec.certificate_days);
  }
  if (!spec.zookeeper_chroot.empty()) out += "zookeeper-chroot = " + toml_string(spec.zookeeper_chroot) + "\n";
  for (const auto& [processor, path] : spec.binaries) {
    out += fmt::format("kz{} = {}\n", processor.empty() ? "" : "." + toml_key(processor), toml_string(path));
  }
  return out;
}

}  // namespace

std::string spec_text(const ClusterSpec& spec) {
  const std::string ssh_user = shared_ssh_user(spec);
  std::string out = top_level_text(spec) + ssh_table_text(spec, ssh_user);

  std::vector<std::vector<HostAssignment>> assignments;
  assignments.reserve(spec.hosts.size());
  for (const HostSpec& host : spec.hosts) {
    const std::string& destination = host.ssh.destination;
    assignments.push_back(host_assignments(spec, host, ssh_user.empty() ? destination : destination_host(destination)));
  }
  if (const std::string defaults = extract_defaults(assignments); !defaults.empty()) {
    out += "\n# These keys apply to each host whose own table does not set them.\n[defaults]\n" + defaults;
  }
  const Settings zookeeper = shared_settings(spec, Role::kZooKeeper), kafka = shared_settings(spec, Role::kBroker);
  out += "\n# Keys of zoo.cfg.\n[zookeeper]\n" + toml_assignments(zookeeper);
  out += "\n# Keys of server.properties.\n[kafka]\n" + toml_assignments(kafka);

  for (size_t i = 0; i < spec.hosts.size(); ++i) {
    const HostSpec& host = spec.hosts[i];
    const std::string table = "hosts." + toml_key(host.name);
    out += "\n[" + table + "]\n";
    for (const HostAssignment& assignment : assignments[i]) out += assignment.key + " = " + assignment.value + "\n";
    for (const Role role : kRoles) {
      if (!host.has(role)) continue;
      const bool broker = role == Role::kBroker;
      Settings own = spec_settings(host, role);
      std::erase_if(own, [&](const auto& entry) { return (broker ? kafka : zookeeper).contains(entry.first); });
      out += toml_assignments(own, broker ? "kafka." : "zookeeper.");
    }
  }
  return out;
}

}  // namespace kz::deploy
