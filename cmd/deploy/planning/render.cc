#include "cmd/deploy/planning/render.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <set>

#include "cmd/deploy/model/layout.h"
#include "cmd/deploy/planning/extra_listeners.h"
#include "cmd/deploy/planning/secure_settings.h"
#include "cmd/deploy/planning/topology.h"
#include "core/bytes/siphash.h"
#include "core/config/owner_file.h"
#include "core/config/variables.h"
#include "core/text/host_port.h"
#include "core/text/join.h"
#include "core/text/properties.h"
#include "core/text/property_escape.h"
#include "core/text/text.h"

namespace kz::deploy {
namespace {

// The same directives as packaging/systemd/sandbox.conf, except for the three that depend on the spec.
constexpr const char* kSandboxDirectives = R"(UMask=0027
ProtectSystem=strict
PrivateDevices=yes
ProtectProc=invisible
ProtectClock=yes
ProtectControlGroups=yes
ProtectHostname=yes
ProtectKernelLogs=yes
ProtectKernelModules=yes
ProtectKernelTunables=yes
NoNewPrivileges=yes
CapabilityBoundingSet=
LockPersonality=yes
MemoryDenyWriteExecute=yes
RestrictNamespaces=yes
RestrictRealtime=yes
RestrictSUIDSGID=yes
RestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX AF_NETLINK
SystemCallArchitectures=native
SystemCallFilter=~@clock @cpu-emulation @debug @module @mount @obsolete @privileged @raw-io @reboot @swap syslog
SystemCallErrorNumber=EPERM
)";

// Starts the last line of a configuration file that was rendered with all_interfaces = false. The keys cannot show
// that, because cluster.toml may set each of them.
constexpr std::string_view kBoundMark = "\n#bound-address=";

// Configures the built-in providers that the values refer to, unless the spec has its own list.
void add_config_providers(Settings& settings) {
  if (settings.contains("config.providers")) return;
  const Settings classes{
      {"directory", "DirectoryConfigProvider"}, {"env", "EnvVarConfigProvider"}, {"file", "FileConfigProvider"}};
  std::set<std::string> used;
  for (const auto& [key, value] : settings) {
    for (auto variable = config::first_variable(value); variable; variable = config::first_variable(variable->after)) {
      if (classes.contains(std::string(variable->provider))) used.emplace(variable->provider);
    }
  }
  if (used.empty()) return;
  settings["config.providers"] = join(used, ",");
  for (const std::string& name : used) {
    settings.try_emplace("config.providers." + name + ".class",
                         "org.apache.kafka.common.config.provider." + classes.at(name));
  }
}

Settings rendered_broker_settings(const ClusterSpec& spec, const HostSpec& host) {
  const BrokerSpec& broker = *host.broker;
  Settings out = broker.settings;
  std::erase_if(out, [](const auto& entry) { return is_listener_list_key(entry.first); });
  out["broker.id"] = std::to_string(broker.id);
  out.try_emplace("broker.id.generation.enable", "false");  // allows ids above reserved.broker.max.id
  if (!broker.rack.empty()) out["broker.rack"] = broker.rack;
  out["listeners"] = "PLAINTEXT://" + host_port_text(bind_address(host), broker.port);
  out["advertised.listeners"] = "PLAINTEXT://" + host_port_text(host.address, broker.port);
  out["log.dirs"] = join(broker.log_dirs, ",");
  out["zookeeper.connect"] = zookeeper_connect(spec, broker.settings);
  add_config_providers(out);
  return out;
}

Settings rendered_zookeeper_settings(const ClusterSpec& spec, const HostSpec& host) {
  const ZooKeeperSpec& server = *host.zookeeper;
  Settings out = server.settings;
  out.insert({{"tickTime", "2000"},
              {"initLimit", "10"},
              {"syncLimit", "5"},
              {"autopurge.purgeInterval", "1"},
              {"autopurge.snapRetainCount", "5"},
              {"4lw.commands.whitelist", "srvr,mntr,ruok,isro"},
              // The default port, 8080, is often in use, and the admin server has no authentication.
              {"admin.enableServer", server.settings.contains("admin.serverPort") ? "true" : "false"}});
  if (bind_address(host).empty()) {
    out.try_emplace("quorumListenOnAllIPs", "true");
  } else {
    out.try_emplace("clientPortAddress", host.address);
  }
  if (host.all_interfaces == false) {
    if (out.contains("secureClientPort") && !spec.secure) out.try_emplace("secureClientPortAddress", host.address);
    if (out.at("admin.enableServer") != "false") out.try_emplace("admin.serverAddress", host.address);
    if (out.contains("metricsProvider.className")) out.try_emplace("metricsProvider.httpHost", host.address);
  }
  out["standaloneEnabled"] = "false";  // a single server can then grow into an ensemble
  out["dataDir"] = server.data_dir;
  out["clientPort"] = std::to_string(server.client_port);
  if (server.observer) out["peerType"] = "observer";
  for (const HostSpec* member : hosts_with(spec, Role::kZooKeeper)) {
    const ZooKeeperSpec& peer = *member->zookeeper;
    out["server." + std::to_string(peer.id)] = fmt::format("{}:{}{}", host_port_text(member->address, peer.quorum_port),
                                                           peer.election_port, peer.observer ? ":observer" : "");
  }
  return out;
}

// Formats one word of a unit's directive. Source: systemd.syntax(7), "Quoting".
std::string unit_word(std::string_view word) {
  std::string out;
  bool needs_quotes = false;
  for (const char c : word) {
    const auto byte = static_cast<unsigned char>(c);
    needs_quotes = needs_quotes || byte <= ' ' || std::string_view("\"'\\\x7f").contains(c);
    if (byte < ' ' || byte == 0x7f) {
      out += fmt::format("\\x{:02x}", byte);
      continue;
    }
    if (c == '"' || c == '\\') out += '\\';
    if (c == '%') out += '%';
    out += c;
  }
  return needs_quotes ? '"' + out + '"' : out;
}

std::string unit_words(const std::vector<std::string>& words, const std::string& prefix = {}) {
  return join(words, " ", [&](const std::string& word) { return unit_word(prefix + word); });
}

// The names of the units that may mount the directories or their parents. Source: systemd.unit(5), "String Escaping".
std::set<std::string> mount_units(const std::vector<std::string>& dirs) {
  std::set<std::string> units;
  for (const std::string& dir : dirs) {
    std::string name;
    for (const char c : dir.substr(1) + "/") {
      const auto byte = static_cast<unsigned char>(c);
      const bool plain = std::isalnum(byte) != 0 || c == '_' || c == ':' || (c == '.' && !name.empty());
      if (c == '/') units.insert(name + ".mount");
      name += c == '/' ? "-" : plain ? std::string(1, c) : fmt::format("\\x{:02x}", byte);
    }
  }
  return units;
}

// The sandbox hides home directories and /tmp, unless the server needs a file there.
std::string visibility_directives(const HostSpec& host, const Release& release) {
  std::string paths = host.install_dir + "/\n" + release.directory + "/\n";
  for (const auto& [name, text] : release.files) paths += text;
  const bool home = paths.contains("/home/") || paths.contains("/root/") || paths.contains("/run/user/");
  return fmt::format("ProtectHome={}\nPrivateTmp={}\n", home ? "read-only" : "yes",
                     paths.contains("/tmp/") ? "no" : "yes");
}

}  // namespace

Settings server_settings(const ClusterSpec& spec, const HostSpec& host, Role role) {
  Settings out = role == Role::kBroker ? rendered_broker_settings(spec, host) : rendered_zookeeper_settings(spec, host);
  if (spec.secure) make_secure(host, role, out);
  if (role == Role::kBroker) append_extra_listeners(host, out);
  return out;
}

std::string properties_text(const Settings& settings) {
  std::string out = "# Generated by kz deploy. To change a setting, edit cluster.toml and run `kz deploy apply`.\n";
  for (const auto& [key, value] : settings) {
    out += escape_property(key, true) + "=" + escape_property(value, false) + "\n";
  }
  return out;
}

Settings parse_settings(const std::string& text) {
  const auto properties = parse_properties(text);
  return properties ? to_map(*properties) : Settings();
}

Settings release_settings(const Release& release) {
  return parse_settings(setting_value(release.files, config_file_name(release.role)).value_or(""));
}

std::string bound_address(const Release& release) {
  const std::string text = setting_value(release.files, config_file_name(release.role)).value_or("");
  const size_t mark = text.rfind(kBoundMark);
  return mark == std::string::npos ? "" : std::string(trim(std::string_view(text).substr(mark + kBoundMark.size())));
}

std::set<std::string> mentioned_paths(const Release& release) {
  std::set<std::string> paths;
  for (const auto& [key, value] : release_settings(release)) {
    for (size_t begin = 0, end = 0; begin < value.size(); begin = end + 1) {
      end = std::min(value.find_first_of(" \t\n\"',:;=@}", begin), value.size());
      // The slashes of a URL such as file:///a do not belong to the path.
      const size_t name = std::min(value.find_first_not_of('/', begin), end);
      if (name > begin && name < end && name - begin != 2) paths.insert(value.substr(name - 1, end - name + 1));
    }
  }
  return paths;
}

std::vector<std::string> server_command(Role role, const std::string& release_dir) {
  return {release_dir + "/kz", role == Role::kBroker ? "kafka-server-start" : "zookeeper-server-start",
          release_dir + "/" + config_file_name(role)};
}

bool uses_systemd(const HostSpec& host, const HostFacts& facts) {
  return host.service == ServiceManager::kAuto ? facts.systemd && facts.root : host.service == ServiceManager::kSystemd;
}

std::string unit_text(const ClusterSpec& spec, const HostSpec& host, const Release& release, bool needs_owner_file) {
  const bool broker = release.role == Role::kBroker;
  const std::string name = unit_name(spec.name, host, release.role);
  const std::vector<std::string> dirs = data_dirs(host, release.role);
  std::string out = "# Generated by kz deploy.\n[Unit]\n";
  out += fmt::format("Description={} {} of cluster {} (kz)\n", broker ? "Kafka broker" : "ZooKeeper server",
                     server_id(host, release.role), spec.name);
  out += "Wants=network-online.target\nAfter=network-online.target\n";
  // Only an ordering: restarting the local ZooKeeper server must not restart the broker.
  if (broker) out += "After=" + unit_name(spec.name, host, Role::kZooKeeper) + "\n";
  // A broker with several disks only waits for them, because it can do without one that has failed.
  const bool jbod = needs_owner_file && broker && dirs.size() > 1;
  out += (jbod ? "After=" + join(mount_units(dirs), " ") : "RequiresMountsFor=" + unit_words(dirs)) + "\n";
  if (needs_owner_file && !broker) out += "AssertPathExists=" + dirs.front() + "/" + owner_file_name(spec.name) + "\n";
  out += "StartLimitIntervalSec=0\n\n[Service]\nType=notify\n";
  out += "ExecStart=" + unit_words(server_command(release.role, current_dir(host, release.role))) + "\n";
  out += "SyslogIdentifier=" + name.substr(0, name.rfind('.')) + "\n";
  if (needs_owner_file && broker)
    out += fmt::format("Environment={}={}\n", kz::config::kOwnerFileVariable, owner_file_name(spec.name));
  if (!release.user.empty()) out += "User=" + release.user + "\n";
  if (!release.directory.empty()) out += "WorkingDirectory=" + release.directory + "\n";
  out += "LimitNOFILE=524288\nSuccessExitStatus=143\nRestart=on-failure\nRestartSec=3\n";
  // The broker's session watchdog must outlive a crash. ZooKeeper exits with status 2 if its configuration is invalid.
  out += broker ? "KillMode=control-group\n" : "RestartPreventExitStatus=2\n";
  // With "-", a broker also starts if one of its log directories is missing.
  out += "\nReadWritePaths=" + unit_words(dirs, "-") + "\n";
  return out + visibility_directives(host, release) + kSandboxDirectives + "\n[Install]\nWantedBy=multi-user.target\n";
}

Release render_release(const ClusterSpec& spec, const HostSpec& host, Role role, const Binary& binary, bool systemd) {
  Release release{.role = role, .binary_sha256 = binary.sha256, .version = binary.version};
  std::string& text = release.files[config_file_name(role)] = properties_text(server_settings(spec, host, role));
  if (host.all_interfaces == false) text += fmt::format("{}{}\n", kBoundMark, host.address);
  release.user = host.user;
  release.directory = role_dir(host, role);
  if (systemd) release.unit = unit_text(spec, host, release);
  return release;
}

std::string content_id(const std::vector<std::string>& values) {
  std::string text;
  for (const std::string& value : values) text += std::to_string(value.size()) + ":" + value;
  return fmt::format("{:016x}", siphash({0, 0}, as_bytes(text)).first);
}

Release sealed(Release release) {
  std::vector<std::string> values{role_name(release.role), release.binary_sha256, release.version, release.user,
                                  release.directory,       release.unit};
  for (const auto& [name, text] : release.files) values.insert(values.end(), {name, text});
  release.id = content_id(values);
  return release;
}

std::map<std::string, std::string> rendered_files(const ClusterSpec& spec) {
  std::map<std::string, std::string> out;
  for (const HostSpec& host : spec.hosts) {
    for (const Role role : kRoles) {
      if (!host.has(role)) continue;
      const Release release = render_release(spec, host, role, {}, false);
      for (const auto& [name, text] : release.files) out[host.name + current_dir(host, role) + "/" + name] = text;
      // Only the agent writes owner files.
      if (host.service != ServiceManager::kNone) {
        out[host.name + "/etc/systemd/system/" + unit_name(spec.name, host, role)] =
            unit_text(spec, host, release, false);
      }
    }
    if (host.zookeeper) out[host.name + host.zookeeper->data_dir + "/myid"] = std::to_string(host.zookeeper->id) + "\n";
  }
  return out;
}

}  // namespace kz::deploy
