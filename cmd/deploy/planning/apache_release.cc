#include "cmd/deploy/planning/apache_release.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>
#include <vector>

#include <cctype>
#include "cmd/deploy/model/layout.h"
#include "cmd/deploy/planning/apache_command.h"
#include "cmd/deploy/planning/apache_config.h"
#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/planning/topology.h"
#include "core/base/result.h"
#include "core/config/kafka_config.h"
#include "core/jmx/agent_option.h"
#include "core/sasl/kerberos_login.h"
#include "core/text/host_port.h"
#include "core/text/join.h"
#include "core/text/text.h"

namespace kz::deploy {
namespace {

constexpr const char* kMessageFormatSetting = "log.message.format.version";
// From this protocol version on, Kafka ignores the message format version (KIP-724).
constexpr int32_t kProtocolWithOneFormat = 300;

const ServerFacts& adopted_facts(const ClusterFacts& facts, const HostSpec& host, Role role) {
  return facts.hosts.at(host.name).server(role);
}

Settings adopted_settings(const ClusterFacts& facts, const HostSpec& host, Role role) {
  const ServerFacts& server = adopted_facts(facts, host, role);
  return apache_settings(role, server.apache_config, server.apache_launch);
}

bool knows_all_hosts(const ClusterSpec& spec, const ClusterFacts& facts) {
  return std::ranges::all_of(spec.hosts, [&](const HostSpec& host) { return facts.hosts.contains(host.name); });
}

// With `facts`, skips the hosts that are unreachable.
const HostSpec* first_adopted(const ClusterSpec& spec, Role role, const ClusterFacts* facts = nullptr) {
  for (const HostSpec* host : hosts_with(spec, role)) {
    if (apache_install(*host, role) != nullptr && (facts == nullptr || facts->hosts.contains(host->name))) return host;
  }
  return nullptr;
}

std::string protocol_of_kz(const Release& release) {
  return setting_or(release_settings(release), kProtocolVersionSetting, highest_protocol_version());
}

// Returns the highest version of the brokers that run kz, or an empty string.
std::string highest_protocol_of_kz(const ClusterFacts& facts) {
  std::string highest;
  for (const auto& [name, host] : facts.hosts) {
    if (!host.broker.current || host.broker.current->apache) continue;
    std::string version = protocol_of_kz(*host.broker.current);
    if (release_number(version) > release_number(highest)) highest = std::move(version);
  }
  return highest;
}

// `settings` are those of Apache's broker, whose facts are `origin`.
void pin_protocol(const ClusterFacts& facts, const ServerFacts& origin, bool raise, Settings& settings) {
  std::string version = highest_protocol_of_kz(facts);
  if (version.empty()) version = apache_protocol_version(origin);
  if (raise && release_number(version) < release_number(highest_protocol_version()))
    version = highest_protocol_version();
  if (release_number(version) < kProtocolWithOneFormat) {
    settings.try_emplace(kMessageFormatSetting, version);
  } else {
    settings.erase(kMessageFormatSetting);
  }
  settings[kProtocolVersionSetting] = std::move(version);
}

// Whether ZooKeeper servers were added or removed since the adoption.
bool ensemble_was_changed(const ClusterSpec& spec, const ClusterFacts& facts) {
  const HostSpec* origin = first_adopted(spec, Role::kZooKeeper, &facts);
  if (origin == nullptr) return true;
  const auto ensemble = ensemble_of(adopted_settings(facts, *origin, Role::kZooKeeper));
  const std::vector<const HostSpec*> members = hosts_with(spec, Role::kZooKeeper);
  const auto is_new = [](const HostSpec* host) { return !host->zookeeper->apache; };
  return std::ranges::any_of(members, is_new) || (ensemble && ensemble->servers.size() > members.size());
}

// The keys of cluster.toml that locate an adopted server only describe Apache's file.
Fallible<void> check_location(const HostSpec& host, Role role, const Settings& settings) {
  const ApacheInstall& install = *apache_install(host, role);
  std::vector<std::string> keys;
  const auto compare = [&](const char* key, const auto& wanted, const auto& actual) {
    if (wanted != actual) keys.push_back(fmt::format("{} = {}", key, actual));
  };
  if (role == Role::kBroker) {
    KZ_TRY(const BrokerSpec actual, broker_spec_of(settings, install.directory));
    if (actual.id >= 0) compare("broker-id", host.broker->id, actual.id);
    compare("port", host.broker->port, actual.port);
    compare("rack", host.broker->rack, actual.rack);
    compare("log-dirs", host.broker->log_dirs, actual.log_dirs);
  } else {
    KZ_TRY(const ZooKeeperSpec actual, zookeeper_spec_of(settings, install.directory, host.zookeeper->id));
    compare("zookeeper-port", host.zookeeper->client_port, actual.client_port);
    compare("quorum-port", host.zookeeper->quorum_port, actual.quorum_port);
    compare("election-port", host.zookeeper->election_port, actual.election_port);
    compare("observer", host.zookeeper->observer, actual.observer);
    compare("zookeeper-dir", host.zookeeper->data_dir, actual.data_dir);
  }
  if (keys.empty()) return {};
  return failure(fmt::format("{}: cluster.toml disagrees with {}, which means {}", host.name, install.config,
                             fmt::join(keys, ", ")),
                 "for an adopted server these keys describe Apache's file, so change both or neither");
}

std::string spec_setting_names(const HostSpec& host, Role role) {
  std::vector<std::string> names;
  for (const auto& [key, value] : spec_settings(host, role)) names.push_back(key);
  return join(names, ", ");
}

// Moves the listeners of the origin's file to the address and the port of a new broker.
Fallible<void> move_listeners(const HostSpec& origin, const HostSpec& host, Settings& settings) {
  const std::string protocols = setting_or(settings, "listener.security.protocol.map",
                                           config::find_broker_key("listener.security.protocol.map")->default_value);
  settings.try_emplace("listeners", config::find_broker_key("listeners")->default_value);
  for (const char* key : {"listeners", "advertised.listeners"}) {
    if (!settings.contains(key)) continue;
    std::vector<std::string> moved;
    for (kafka::Endpoint& endpoint :
         config::parse_listeners(settings[key], protocols, false).value_or(std::vector<kafka::Endpoint>())) {
      if (endpoint.host == origin.address) {
        endpoint.host = host.address;
      } else if (!endpoint.host.empty() && endpoint.host != "0.0.0.0" && endpoint.host != "::") {
        return failure(fmt::format("{}: cannot derive {} from that of {}, which has the address {}", host.name, key,
                                   origin.name, endpoint.host),
                       fmt::format("use only the address {} or 0.0.0.0 in the listeners of {}", origin.address,
                                   origin.broker->apache->config));
      }
      const auto port = endpoint.port == origin.broker->port ? host.broker->port : static_cast<uint16_t>(endpoint.port);
      moved.push_back(endpoint.listener + "://" + host_port_text(endpoint.host, port));
    }
    settings[key] = join(moved, ",");
  }
  return {};
}

// Gives a new server the origin's JMX exporter, on its own address. The file must exist there under the same path.
void move_exporter(const HostSpec& origin, const HostSpec& host, const std::string& directory, ApacheLaunch& launch) {
  for (std::string& option : launch.jvm_options) {
    auto exporter = jmx::parse_agent_option(option);
    if (!exporter) continue;
    if (exporter->address.host == origin.address) exporter->address.host = host.address;
    exporter->file = absolute_from(directory, exporter->file);
    option = exporter->text();
  }
}

// Gives a new server its own values in place of the origin's.
void take_own_location(Role role, const Settings& computed, Settings& settings) {
  const std::vector<std::string> keys =
      role == Role::kBroker
          ? std::vector<std::string>{"broker.id", "broker.rack", "log.dir", "log.dirs"}
          : std::vector<std::string>{"clientPort", "clientPortAddress", "dataDir", "dataLogDir", "peerType"};
  for (const std::string& key : keys) {
    settings.erase(key);
    if (computed.contains(key)) settings.emplace(key, computed.at(key));
  }
}

// Keeps the lines of the members that remain, and adds those of the new ones.
Fallible<void> update_ensemble(const HostSpec& host, const Settings& computed, Settings& settings) {
  if (settings.contains("dynamicConfigFile") || settings.contains("group.1")) {
    return failure(
        host.name + ": kz deploy cannot change the members of an ensemble with a dynamic file or with groups",
        "keep the ZooKeeper servers that were adopted");
  }
  std::erase_if(settings,
                [&](const auto& entry) { return is_ensemble_key(entry.first) && !computed.contains(entry.first); });
  for (const auto& [key, value] : computed) {
    if (is_ensemble_key(key) || key == "initLimit" || key == "syncLimit") settings.try_emplace(key, value);
  }
  return {};
}

bool is_path_key(std::string_view key) {
  constexpr std::string_view kSuffixes[] = {"log.dir",   "log.dirs", "dataDir",       "dataLogDir",
                                            ".location", "File",     ".login.config", ".conf"};
  return std::ranges::any_of(kSuffixes, [key](std::string_view suffix) { return key.ends_with(suffix); });
}

// As in ${file:conf/secrets:key}, in the URL file:conf/keys.json, or in the JAAS option keyTab="conf/kafka.keytab".
bool embeds_relative_path(std::string_view value) {
  for (const std::string_view scheme : {"file:", "directory:", "keyTab=", "ticketCache="}) {
    for (size_t at = 0; (at = value.find(scheme, at)) != std::string_view::npos;) {
      at += scheme.size();
      const std::string_view path = value.substr(std::min(value.find_first_not_of("\"'", at), value.size()));
      if (!path.starts_with('/')) return true;
    }
  }
  return false;
}

// Apache's working directory is wherever somebody stood when starting it, and may be deleted at any time. Returns false
// if the server still needs it, because a relative path is part of a longer value.
bool make_paths_absolute(const std::string& directory, Settings& settings, ApacheLaunch& launch) {
  // These variables are passed on as they are.
  bool independent = std::ranges::none_of(launch.environment, [](const auto& variable) {
    const auto& [name, value] = variable;
    return name.starts_with("KRB5")
               ? !value.starts_with('/') && !value.contains(":/")
               : name.ends_with("_OPTIONS") && (value.contains("-D") || value.contains(jmx::kJavaAgent));
  });
  for (std::string& file : launch.kerberos_files) {
    independent = independent && file.starts_with('/');
    file = absolute_from(directory, file);
  }
  const auto absolute = [&](const std::string& paths) {
    return join(comma_list(paths), ",", [&](const std::string& path) {
      return path.starts_with('/') || path.contains(':') ? path : absolute_from(directory, path);
    });
  };
  for (auto& [key, value] : settings) {
    if (is_path_key(key)) value = absolute(value);
    independent = independent && !embeds_relative_path(value);
  }
  for (std::string& option : launch.jvm_options) {
    const size_t equals = option.find('=');
    if (option.starts_with("-D") && equals != std::string::npos && is_path_key(option.substr(2, equals - 2))) {
      option = option.substr(0, equals + 1) + absolute(option.substr(equals + 1));
    }
    if (auto exporter = jmx::parse_agent_option(option)) {
      for (std::string* path : {&exporter->jar, &exporter->file}) *path = absolute_from(directory, *path);
      option = exporter->text();
    }
    if (is_jvm_only_option(option)) continue;
    const bool names_file = option.starts_with('@') || option.starts_with("-XX:VMOptionsFile=");
    independent = independent && !names_file && !embeds_relative_path(option);
  }
  return independent;
}

// Replaces each mention of one of the files with the path of its copy below `copies`.
void refer_to_copies(const std::vector<std::string>& files, const std::string& copies, std::string& text) {
  const auto is_part_of_name = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || std::string_view("._-").contains(c);
  };
  for (const std::string& file : files) {
    for (size_t at = 0; !file.empty() && (at = text.find(file, at)) != std::string::npos; at += file.size()) {
      if ((at > 0 && is_part_of_name(text[at - 1])) || is_part_of_name(text[at + file.size()])) continue;
      text.insert(at, copies);
      at += copies.size();
    }
  }
}

// Fails if the spec differs from the running cluster in a way that Apache's servers cannot follow.
Fallible<void> check_apache_can_follow(const ClusterSpec& spec, const ClusterFacts& facts, const HostSpec& host,
                                       Role role) {
  const ApacheInstall& install = *apache_install(host, role);
  if (!spec_settings(host, role).empty()) {
    return failure(fmt::format("{}: cannot apply {} while Apache's {} runs, because kz deploy never changes {}",
                               host.name, spec_setting_names(host, role), role_name(role), install.config),
                   "`kz deploy migrate` starts kz with these settings; or edit that file and run `kz deploy restart`");
  }
  for (const HostSpec* other : hosts_with(spec, role)) {
    if (!facts.hosts.contains(other->name)) continue;
    if (apache_install(*other, role) != nullptr || adopted_facts(facts, *other, role).current) continue;
    return failure(fmt::format("{}: cannot add a {} while {} runs Apache's", other->name, role_name(role), host.name),
                   "run `kz deploy migrate` first, and add the host afterwards");
  }
  if (ensemble_was_changed(spec, facts)) {
    return failure(
        fmt::format("cannot change the members of the ensemble while {} runs Apache's {}", host.name, role_name(role)),
        "run `kz deploy migrate` first");
  }
  return {};
}

}  // namespace

std::string highest_protocol_version() { return config::find_broker_key(kProtocolVersionSetting)->default_value; }

std::string apache_protocol_version(const ServerFacts& broker) {
  return setting_or(apache_settings(Role::kBroker, broker.apache_config, broker.apache_launch), kProtocolVersionSetting,
                    release_name(release_number(broker.apache_launch.version)));
}

bool is_adopted(const ClusterSpec& spec) {
  return std::ranges::any_of(kRoles, [&](Role role) { return first_adopted(spec, role) != nullptr; });
}

bool selects_apache(const HostSpec& host, Role role, const ClusterFacts& facts) {
  if (!host.has(role) || apache_install(host, role) == nullptr || !facts.hosts.contains(host.name)) return false;
  const std::optional<Release>& current = adopted_facts(facts, host, role).current;
  return !current || current->apache;
}

std::vector<std::string> kerberos_credentials(const Release& release) {
  Release naming{.role = release.role};
  naming.environment["cache"] = setting_or(release.environment, "KRB5CCNAME");
  for (const auto& [key, value] : release_settings(release)) {
    if (value.contains(sasl::kKerberosLoginModule)) naming.environment[key] = value;
  }
  const std::set<std::string> paths = mentioned_paths(naming);
  return {paths.begin(), paths.end()};
}

Fallible<Release> release_in_adopted_cluster(const ClusterSpec& spec, const ClusterFacts& facts, const HostSpec& host,
                                             Release rendered, Implementation implementation) {
  for (const Role each : kRoles) {
    if (first_adopted(spec, each) == nullptr || first_adopted(spec, each, &facts) != nullptr) continue;
    return failure(fmt::format("no host with an adopted {} is reachable", role_name(each)),
                   "`kz deploy check` shows why", Errc::kUnreachable);
  }
  const Role role = rendered.role;
  const ApacheInstall* install = apache_install(host, role);
  const HostSpec* origin = install != nullptr ? &host : first_adopted(spec, role, &facts);
  if (spec.secure) {
    return failure("secure = true does not apply to a cluster that was adopted from Apache",
                   "remove it; the cluster keeps the security settings of Apache's files");
  }
  if (origin == nullptr) {
    return failure(
        fmt::format("{}: no adopted {} is left whose configuration this one could use", host.name, role_name(role)),
        "keep one in cluster.toml");
  }
  const ServerFacts& source = adopted_facts(facts, *origin, role);
  if (source.apache_config.empty()) {
    return failure(fmt::format("{}: cannot read {}", origin->name, apache_install(*origin, role)->config),
                   "restore the file, or correct `config` in cluster.toml");
  }
  Settings settings = adopted_settings(facts, *origin, role);
  if (install != nullptr) KZ_RETURN_IF_ERROR(check_location(host, role, settings));

  const bool unchanged = implementation == Implementation::kUnchanged;
  if (install != nullptr &&
      (unchanged ? selects_apache(host, role, facts) : implementation == Implementation::kApache)) {
    if (unchanged) KZ_RETURN_IF_ERROR(check_apache_can_follow(spec, facts, host, role));
    return Release{.id = kApacheReleaseId, .role = role, .apache = *install, .version = source.apache_launch.version};
  }

  const Settings computed = release_settings(rendered);
  const bool new_members = ensemble_was_changed(spec, facts);
  if (install == nullptr) take_own_location(role, computed, settings);
  if (role == Role::kBroker) {
    if (host.broker->settings.contains(kProtocolVersionSetting)) {
      return failure(
          fmt::format("{}: cluster.toml must not set {} in an adopted cluster", host.name, kProtocolVersionSetting),
          "remove it; `kz deploy migrate --finish` raises the version");
    }
    if (install == nullptr) KZ_RETURN_IF_ERROR(move_listeners(*origin, host, settings));
    if (new_members) settings["zookeeper.connect"] = zookeeper_connect(spec);
    pin_protocol(facts, source, implementation == Implementation::kKzOnly, settings);
  } else if (new_members) {
    KZ_RETURN_IF_ERROR(update_ensemble(host, computed, settings));
  } else if (settings.contains("dynamicConfigFile")) {
    std::erase_if(settings, [](const auto& entry) { return is_ensemble_key(entry.first); });
  }
  for (const auto& [key, value] : spec_settings(host, role)) settings[key] = value;
  for (const auto& [key, value] : computed) {
    if (key.starts_with("config.providers")) settings.try_emplace(key, value);
  }

  ApacheLaunch launch = source.apache_launch;
  if (install != nullptr) {
    rendered.user = install->user;
    if (!make_paths_absolute(install->directory, settings, launch)) rendered.directory = install->directory;
  } else {
    move_exporter(*origin, host, apache_install(*origin, role)->directory, launch);
  }
  for (const auto& [name, value] : replacement_variables(launch)) rendered.environment[name] = value;
  for (Settings* values : {&settings, &rendered.environment}) {
    for (auto& entry : *values) refer_to_copies(source.apache_copies, apache_copies_dir(host, role), entry.second);
  }
  rendered.files[config_file_name(role)] = properties_text(settings);
  // The unit makes only the directories of the spec writable.
  HostSpec located = host;
  if (role == Role::kZooKeeper && settings.contains("dataLogDir")) {
    located.zookeeper->settings["dataLogDir"] = absolute_from(rendered.directory, setting_or(settings, "dataLogDir"));
  }
  if (!rendered.unit.empty()) {
    rendered.files[kEnvironmentFileName] = environment_file_text(rendered.environment);
    // The unit shows /home and /tmp only if one of the release's files mentions them.
    Release mentioning = rendered;
    mentioning.files["kerberos"] = join(launch.kerberos_files, "\n");
    rendered.unit = unit_text(spec, located, mentioning);
  }
  return sealed(std::move(rendered));
}

void check_return_to_apache(const ClusterSpec& spec, const ClusterFacts& facts, const Targets& targets,
                            cmd::Findings& findings) {
  if (!is_adopted(spec) || !knows_all_hosts(spec, facts)) return;
  const std::string spoken = highest_protocol_of_kz(facts);
  for (const auto& [server, target] : targets) {
    const HostSpec& host = *host_named(spec, server.host);
    if (selects_apache(host, server.role, facts)) continue;
    const std::string where = server_label(server.host, server.role);
    if (server.role == Role::kBroker) {
      const std::string version =
          target.apache ? apache_protocol_version(adopted_facts(facts, host, server.role)) : protocol_of_kz(target);
      if (release_number(version) < release_number(spoken)) {
        findings.push_back(
            {cmd::Level::kProblem, where,
             fmt::format("cannot go back to {} {}: `kz deploy migrate --finish` has raised it to {}, and "
                         "the metadata and the internal topics may now have newer formats",
                         kProtocolVersionSetting, version, spoken),
             "Kafka does not support lowering this version"});
      }
    }
    if (!target.apache) continue;
    if (ensemble_was_changed(spec, facts)) {
      findings.push_back({cmd::Level::kProblem, where,
                          target.apache->config + " lists other ZooKeeper servers than cluster.toml",
                          "restore the ensemble that was adopted first"});
    } else if (!spec_settings(host, server.role).empty()) {
      findings.push_back(
          {cmd::Level::kWarning, where,
           "Apache's server will run without these settings of cluster.toml: " + spec_setting_names(host, server.role),
           "move them to " + target.apache->config + " if it needs them"});
    }
  }
}

Fallible<void> check_adopted_removal(const ClusterSpec& spec, const ClusterFacts& facts, const HostSpec& host,
                                     Role role) {
  const std::string server = server_label(host.name, role);
  if (selects_apache(host, role, facts)) {
    return failure(server + " is Apache's server, which kz did not install",
                   fmt::format("run `kz deploy migrate --host {}` first", host.name));
  }
  const auto is_adopted_server = [role](const HostSpec* each) { return apache_install(*each, role) != nullptr; };
  if (is_adopted_server(&host) && std::ranges::count_if(hosts_with(spec, role), is_adopted_server) == 1) {
    return failure(server + " is the last adopted server of its role, and the others use its configuration");
  }
  return {};
}

}  // namespace kz::deploy
