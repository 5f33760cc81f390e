// Formats the ClusterSpec of `kz deploy init` as TOML. See spec_file.h.
#include <fmt/format.h>

#include <map>
#include <optional>

#include "cmd/deploy/planning/spec_rules.h"
#include "cmd/deploy/planning/topology.h"
#include "cmd/deploy/spec_file.h"

namespace kz::deploy {
namespace {

std::string toml_string(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') out += '\\';
    out += c;
  }
  return out + '"';
}

std::string toml_key(const std::string& key) {
  constexpr std::string_view kBare = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-";
  return !key.empty() && key.find_first_not_of(kBare) == std::string::npos ? key : toml_string(key);
}

// The values of initial_spec() are numbers.
std::string toml_assignments(const Settings& settings) {
  std::string out;
  for (const auto& [key, value] : settings) out += toml_key(key) + " = " + value + "\n";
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
  std::vector<HostAssignment> out{{"local", local ? "true" : "false", "false"}};
  const auto add_port = [&](const char* key, uint16_t port, uint16_t standard) {
    out.push_back({key, std::to_string(port), std::to_string(standard)});
  };
  if (!local) out.push_back({"ssh", toml_string(ssh), toml_string(host.name), false});
  out.push_back({"address", toml_string(host.address), toml_string(local ? "localhost" : destination_host(ssh))});
  if (host.zookeeper) out.push_back({"zookeeper-id", std::to_string(host.zookeeper->id), "", false});
  if (host.broker) out.push_back({"broker-id", std::to_string(host.broker->id), "", false});
  out.push_back({"install-dir", toml_string(host.install_dir), toml_string(default_install_dir(spec.name))});
  // The data directories are written even if they are the defaults, because users look for them first.
  if (const auto& broker = host.broker) {
    out.push_back({"log-dirs", "[" + toml_string(broker->log_dirs.front()) + "]", ""});
    add_port("port", broker->port, BrokerSpec{}.port);
    add_port("internal-port", broker->internal_port, BrokerSpec{}.internal_port);
  }
  if (const auto& server = host.zookeeper) {
    out.push_back({"zookeeper-dir", toml_string(server->data_dir), ""});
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

}  // namespace

std::string spec_text(const ClusterSpec& spec) {
  const std::string ssh_user = shared_ssh_user(spec);
  const HostSpec& first = spec.hosts.front();
  std::string out = "# A ZooKeeper and Kafka cluster. After a change, run `kz deploy plan` and `kz deploy apply`.\n";
  out += fmt::format("name = {}\nsecure = {}  # TLS, SCRAM and ACLs\n", toml_string(spec.name), spec.secure);
  if (!is_local(first)) {
    out += "\n# Hosts are reached with your own ssh command, so ~/.ssh/config applies.\n[ssh]\n";
    out += ssh_user.empty() ? "# user = \"admin\"  # root, or a user who may run sudo without a password\n"
                            : "user = " + toml_string(ssh_user) + "\n";
  }

  std::vector<std::vector<HostAssignment>> assignments;
  assignments.reserve(spec.hosts.size());
  for (const HostSpec& host : spec.hosts) {
    const std::string& destination = host.ssh.destination;
    assignments.push_back(host_assignments(spec, host, ssh_user.empty() ? destination : destination_host(destination)));
  }
  if (const std::string defaults = extract_defaults(assignments); !defaults.empty()) {
    out += "\n# These keys apply to each host whose own table does not set them.\n[defaults]\n" + defaults;
  }
  out += "\n# Keys of zoo.cfg.\n[zookeeper]\n" + toml_assignments(first.zookeeper->settings);
  out += "\n# Keys of server.properties.\n[kafka]\n" + toml_assignments(first.broker->settings);

  for (size_t i = 0; i < spec.hosts.size(); ++i) {
    out += "\n[hosts." + toml_key(spec.hosts[i].name) + "]\n";
    for (const HostAssignment& assignment : assignments[i]) out += assignment.key + " = " + assignment.value + "\n";
  }
  return out;
}

}  // namespace kz::deploy
