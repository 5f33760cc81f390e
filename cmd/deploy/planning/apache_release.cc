#include "cmd/deploy/planning/apache_release.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <utility>
#include <vector>

#include "cmd/deploy/model/layout.h"
#include "cmd/deploy/planning/apache_command.h"
#include "cmd/deploy/planning/apache_config.h"
#include "cmd/deploy/planning/extra_listeners.h"
#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/planning/spec_rules.h"
#include "cmd/deploy/planning/topology.h"
#include "core/base/result.h"
#include "core/config/config_table.h"
#include "core/jmx/agent_option.h"
#include "core/sasl/kerberos_login.h"
#include "core/text/host_port.h"
#include "core/text/join.h"
#include "core/text/text.h"
#include "core/zk/config/config.h"
#include "core/zk/config/jvm_flags.h"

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
  if (apache_install(host, role)->finished) return parse_settings(server.apache_config);
  return apache_settings(role, server.apache_config, server.apache_launch);
}

// Whether a server of this role was adopted, and `migrate --finish` has not covered it yet.
bool is_migrating(const ClusterSpec& spec, Role role) {
  return std::ranges::any_of(hosts_with(spec, role), [role](const HostSpec* host) {
    return apache_install(*host, role) != nullptr && !apache_install(*host, role)->finished;
  });
}

std::unexpected<Failure> added_too_early(const HostSpec& host, Role role) {
  return failure(fmt::format("{}: cannot add a {} before the migration is finished", host.name, role_name(role)),
                 "leave the server out of cluster.toml, and run `kz deploy migrate` and `kz deploy migrate --finish` "
                 "first; if a host is dead, run `kz deploy remove` on it before that");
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
    // The default of an added broker must not replace another spelling of that version, which would restart the others.
    const bool pinned = release_settings(*host.broker.current).contains(kProtocolVersionSetting);
    if (release_number(version) > release_number(highest) ||
        (pinned && release_number(version) == release_number(highest)))
      highest = std::move(version);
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

// Whether the spec has other ZooKeeper servers than `zoo_cfg`, the file of an adopted one.
bool ensemble_was_changed(const ClusterSpec& spec, const Settings& zoo_cfg) {
  const auto ensemble = ensemble_of(zoo_cfg);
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
  return join(spec_settings(host, role), ", ", [](const auto& entry) { return entry.first; });
}

// Whether the key belongs to one server, or to the migration, so that a new server must not get its value.
bool stays_in_own_file(std::string_view key) {
  constexpr std::string_view kKeys[] = {
      "advertised.listeners",   "broker.id.generation.enable", "listeners",
      "reserved.broker.max.id", kMessageFormatSetting,         kProtocolVersionSetting};
  return is_bind_address_key(key) || std::ranges::count(kKeys, key) > 0;
}

// Keeps the lines of the adopted members that remain, and adds those of the new ones.
Fallible<void> update_ensemble(const ClusterSpec& spec, const HostSpec& host, const Settings& computed,
                               Settings& settings) {
  if (settings.contains("dynamicConfigFile") || settings.contains("group.1")) {
    return failure(
        host.name + ": kz deploy cannot change the members of an ensemble with a dynamic file or with groups",
        "keep the ZooKeeper servers that were adopted");
  }
  std::erase_if(settings,
                [&](const auto& entry) { return is_ensemble_key(entry.first) && !computed.contains(entry.first); });
  for (const HostSpec* member : hosts_with(spec, Role::kZooKeeper)) {
    if (!member->zookeeper->apache) settings.erase(fmt::format("server.{}", member->zookeeper->id));
  }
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
  if (role == Role::kZooKeeper && ensemble_was_changed(spec, adopted_settings(facts, host, role))) {
    return failure(
        fmt::format("cannot change the members of the ensemble while {} runs Apache's {}", host.name, role_name(role)),
        "run `kz deploy migrate` first");
  }
  return {};
}

// Removes the settings that cluster.toml can have from `file`, and returns them.
Settings take_spec_settings(Role role, Settings& file, SettingCheck is_valid) {
  // kz deploy derives this listener itself for a new broker, and binds it to all interfaces or to loopback.
  const std::string listeners = setting_or(file, "listeners", "PLAINTEXT://");
  const auto bound = parse_host_port(trim(listeners.substr(listeners.rfind('/') + 1)));
  const bool derivable = listeners.starts_with("PLAINTEXT:") && !listeners.contains(',') &&
                         (!bound || is_wildcard_address(bound->host) || is_loopback(bound->host)) &&
                         inter_broker_endpoint(file).value_or(kafka::Endpoint()).security_protocol == "PLAINTEXT";
  if (role == Role::kBroker && !derivable && !file.contains("security.inter.broker.protocol"))
    file.try_emplace("inter.broker.listener.name", "PLAINTEXT");

  Settings taken;
  for (const auto& [key, value] : without_secrets(file)) {
    const bool selects_listener =
        is_listener_list_key(key) || key == "inter.broker.listener.name" || key == "security.inter.broker.protocol";
    if (value == kSecretOnHost || stays_in_own_file(key) || (derivable && selects_listener)) continue;
    if (key == "clientPortAddress" && is_wildcard_address(trim(value))) continue;
    if (key == "dataLogDir" && !check_directory_path(value, false)) continue;
    if (is_valid(role, key, value)) taken.insert(file.extract(key));
  }
  return taken;
}

// The keys of zoo.cfg that a ZooKeeper server gets as system properties, such as sessionRequireClientSASLAuth.
std::set<std::string> keys_in_jvm_options(const Release& release) {
  std::set<std::string> keys;
  if (release.role != Role::kZooKeeper) return keys;
  for (const auto& [variable, text] : release.environment) {
    for (const auto& [name, value] : zk::jvm_properties(zk::split_jvm_options(text, zk::OptionSyntax::kQuoted))) {
      const std::string key = name.substr(name.starts_with("zookeeper.") ? name.find('.') + 1 : 0);
      const auto has_effect = [&key](const zk::ConfigKey& row) {
        return row.ignored.empty() && matches_key_pattern(row.name, key);
      };
      // cluster.toml cannot set reconfigEnabled.
      if (key != "reconfigEnabled" && std::ranges::any_of(zk::config_keys(), has_effect)) keys.insert(key);
    }
  }
  return keys;
}

// What a server has that a new one may lack: the names of its settings, of its listeners and of its variables.
std::set<std::string> configured_names(const Release& release) {
  std::set<std::string> names = keys_in_jvm_options(release);
  const Settings settings = release_settings(release);
  for (const auto& [key, value] : settings) names.insert(key);
  for (const std::string& listener : comma_list(setting_or(settings, "listeners")))
    names.insert("the listener " + upper(listener.substr(0, listener.find(':'))));
  for (const auto& [name, value] : release.environment) names.insert("$" + name);
  return names;
}

// A new server without the retention, the authorizer or a listener of the others would lose data or admit anyone.
void check_new_server(const ClusterSpec& spec, const ClusterFacts& facts, const std::string& where,
                      const Release& target, cmd::Findings& findings) {
  const Role role = target.role;
  std::optional<std::set<std::string>> missing;
  const HostSpec* model = nullptr;
  for (const HostSpec* peer : hosts_with(spec, role)) {
    if (apache_install(*peer, role) == nullptr || !facts.hosts.contains(peer->name)) continue;
    const std::optional<Release>& current = adopted_facts(facts, *peer, role).current;
    if (!current) continue;
    const std::set<std::string> names = configured_names(*current);
    if (!missing) missing = names;
    std::erase_if(*missing, [&](const std::string& name) { return !names.contains(name); });
    model = peer;
  }
  if (!missing) return;
  for (const std::string& name : configured_names(target)) missing->erase(name);

  const Release& adopted = *adopted_facts(facts, *model, role).current;
  const Settings masked = without_secrets(release_settings(adopted));
  std::vector<std::string> settings, variables;
  for (const std::string& name : *missing) {
    const bool known = role == Role::kZooKeeper || config::find_broker_or_listener_key(name) != nullptr;
    const bool limits_port = is_bind_address_key(name) && !is_wildcard_address(setting_or(masked, name));
    if (name.starts_with('$')) {
      variables.push_back(name.substr(1));
    } else if (name.starts_with("the listener ") || limits_port || spec_settings(*model, role).contains(name) ||
               keys_in_jvm_options(adopted).contains(name) || (known && setting_or(masked, name) == kSecretOnHost)) {
      settings.push_back(name);
    }
  }
  if (!settings.empty()) {
    findings.push_back({cmd::Level::kProblem, where,
                        "the new server lacks what all adopted ones have: " + join(settings, ", "),
                        "set it in the host's table in cluster.toml, after you add that table if it is missing"});
  }
  if (!variables.empty()) {
    findings.push_back({cmd::Level::kWarning, where,
                        "the new server runs without these variables of the adopted ones: " + join(variables, ", "),
                        fmt::format("see {}/environment on {}, and \"Add a host\" in docs/migration.md",
                                    current_dir(*model, role), model->name)});
  }
}

void check_return_to_apache(const ClusterSpec& spec, const ClusterFacts& facts, const HostSpec& host, Role role,
                            cmd::Findings& findings) {
  const auto report = [&](cmd::Level level, std::string what, std::string remedy) {
    findings.push_back({level, server_label(host.name, role), std::move(what), std::move(remedy)});
  };
  const ApacheInstall* install = apache_install(host, role);
  const std::optional<std::string>& start_error = adopted_facts(facts, host, role).apache_start_error;
  if (install == nullptr || install->finished) {
    report(cmd::Level::kProblem, "cannot go back to Apache's server after `kz deploy migrate --finish`",
           "see \"Switch back to Apache\" in docs/migration.md");
  } else if (start_error) {
    report(cmd::Level::kProblem, *start_error, "");
  } else if (role == Role::kZooKeeper && ensemble_was_changed(spec, adopted_settings(facts, host, role))) {
    report(cmd::Level::kProblem, install->config + " lists other ZooKeeper servers than cluster.toml",
           "remove the others from that file first");
  } else if (!spec_settings(host, role).empty()) {
    report(cmd::Level::kWarning,
           "Apache's server will run without these settings of cluster.toml: " + spec_setting_names(host, role),
           "move them to " + install->config + " if it needs them");
  }
}

}  // namespace

std::string highest_protocol_version() { return config::find_broker_key(kProtocolVersionSetting)->default_value; }

std::string apache_protocol_version(const ServerFacts& broker) {
  return setting_or(apache_settings(Role::kBroker, broker.apache_config, broker.apache_launch), kProtocolVersionSetting,
                    release_name(release_number(broker.apache_launch.version)));
}

bool is_adopted(const ClusterSpec& spec) {
  return std::ranges::any_of(spec.hosts, [](const HostSpec& host) {
    return (host.broker && host.broker->apache) || (host.zookeeper && host.zookeeper->apache);
  });
}

bool selects_apache(const HostSpec& host, Role role, const ClusterFacts& facts) {
  if (!host.has(role) || apache_install(host, role) == nullptr || !facts.hosts.contains(host.name)) return false;
  const std::optional<Release>& current = adopted_facts(facts, host, role).current;
  return !apache_install(host, role)->finished && (!current || current->apache);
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
  const Role role = rendered.role;
  const ApacheInstall* install = apache_install(host, role);
  if (spec.secure) {
    return failure("secure = true does not apply to a cluster that was adopted from Apache",
                   "remove it; the cluster keeps the security settings of Apache's files");
  }
  if (install == nullptr) {
    if (!is_migrating(spec, role) && !is_migrating(spec, Role::kBroker)) return sealed(std::move(rendered));
    if (!adopted_facts(facts, host, role).current) return added_too_early(host, role);
    if (implementation == Implementation::kKzOnly) return sealed(std::move(rendered));
    return failure(host.name + " was added before the migration was finished", "run `kz deploy migrate --finish`");
  }
  const ServerFacts& source = adopted_facts(facts, host, role);
  if (install->finished && (source.apache_config.empty() || source.apache_launch.version.empty())) {
    return failure(
        fmt::format("{}: cannot read {} or {}/apache.json", host.name, install->config, role_dir(host, role)),
        fmt::format("restore them, or delete [hosts.{}.apache-{}] to configure the server only by "
                    "cluster.toml",
                    host.name, role_name(role)));
  }
  if (source.apache_config.empty()) {
    return failure(fmt::format("{}: cannot read {}", host.name, install->config),
                   "restore the file, or correct `config` in cluster.toml; if kz 0.3.0 has finished the migration, see "
                   "\"Finish the migration\" in docs/migration.md");
  }
  Settings settings = adopted_settings(facts, host, role);
  for (const auto& [key, value] : spec_settings(host, role)) settings[key] = value;
  KZ_RETURN_IF_ERROR(check_location(host, role, settings));

  const bool unchanged = implementation == Implementation::kUnchanged;
  if (unchanged ? selects_apache(host, role, facts) : implementation == Implementation::kApache) {
    if (unchanged) KZ_RETURN_IF_ERROR(check_apache_can_follow(spec, facts, host, role));
    return Release{.id = kApacheReleaseId, .role = role, .apache = *install, .version = source.apache_launch.version};
  }

  const Settings computed = release_settings(rendered);
  if (role == Role::kBroker) {
    if (host.broker->settings.contains(kProtocolVersionSetting)) {
      return failure(
          fmt::format("{}: cluster.toml must not set {} in an adopted cluster", host.name, kProtocolVersionSetting),
          "remove it; `kz deploy migrate --finish` raises the version");
    }
    if (!is_migrating(spec, Role::kZooKeeper)) settings["zookeeper.connect"] = zookeeper_connect(spec, settings);
    pin_protocol(facts, source, implementation == Implementation::kKzOnly, settings);
  } else if (ensemble_was_changed(spec, settings)) {
    KZ_RETURN_IF_ERROR(update_ensemble(spec, host, computed, settings));
  } else if (settings.contains("dynamicConfigFile")) {
    std::erase_if(settings, [](const auto& entry) { return is_ensemble_key(entry.first); });
  }
  for (const auto& [key, value] : computed) {
    if (key.starts_with("config.providers")) settings.try_emplace(key, value);
  }

  ApacheLaunch launch = source.apache_launch;
  rendered.user = install->user;
  if (!make_paths_absolute(install->directory, settings, launch)) rendered.directory = install->directory;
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

Fallible<FinishedMigration> finished_migration(const ClusterSpec& spec, const ClusterFacts& facts,
                                               SettingCheck is_valid) {
  FinishedMigration next{spec, facts};
  for (HostSpec& host : next.spec.hosts) {
    for (const Role role : kRoles) {
      if (!host.has(role) || !is_migrating(spec, role) || selects_apache(host, role, facts)) continue;
      std::optional<ApacheInstall>& install = role == Role::kBroker ? host.broker->apache : host.zookeeper->apache;
      HostFacts& found = next.facts.hosts.at(host.name);
      ServerFacts& server = role == Role::kBroker ? found.broker : found.zookeeper;
      Settings& in_spec = role == Role::kBroker ? host.broker->settings : host.zookeeper->settings;
      if (!install && !server.current) return added_too_early(host, role);
      if (install && install->finished) continue;

      // A server that kz 0.3.0 has added becomes an ordinary one, with the settings that it runs with.
      Settings file = install ? adopted_settings(facts, host, role) : release_settings(*server.current);
      ApacheLaunch launch = server.apache_launch;
      if (install) make_paths_absolute(install->directory, file, launch);
      // The reader of cluster.toml spells it this way too.
      if (file.contains("dataLogDir")) file["dataLogDir"] = absolute_from("/", file["dataLogDir"]);
      // The brokers' zookeeper.connect follows from clientPortAddress, which a server's own line can set too.
      if (auto members = ensemble_of(file); members && role == Role::kZooKeeper) {
        if (const auto& client = members->servers[host.zookeeper->id].client;
            client && !is_wildcard_address(client->host)) {
          file["clientPort"] = std::to_string(client->port);
          file["clientPortAddress"] = client->host;
        }
      }
      in_spec.merge(take_spec_settings(role, file, is_valid));
      if (!install && role == Role::kBroker && has_own_listeners(host)) {
        for (const char* key : {"listeners", "advertised.listeners"}) in_spec.insert(file.extract(key));
      }
      if (!install) continue;
      const std::string text = properties_text(file);
      server.apache_config = "# The settings in cluster.toml override these. After a change, run `kz deploy apply`." +
                             text.substr(text.find('\n'));
      install = ApacheInstall{.config = apache_copies_dir(host, role) + install->config,
                              .user = install->user,
                              .directory = install->directory,
                              .finished = true};
    }
  }
  return next;
}

void check_adopted_targets(const ClusterSpec& spec, const ClusterFacts& facts, const Targets& targets,
                           cmd::Findings& findings) {
  if (!is_adopted(spec)) return;
  const std::string spoken = highest_protocol_of_kz(facts);
  for (const auto& [server, target] : targets) {
    const HostSpec& host = *host_named(spec, server.host);
    if (!facts.hosts.contains(host.name) || selects_apache(host, server.role, facts)) continue;
    const ServerFacts& found = adopted_facts(facts, host, server.role);
    const std::string where = server_label(server.host, server.role);
    if (server.role == Role::kBroker) {
      const std::string version = target.apache ? apache_protocol_version(found) : protocol_of_kz(target);
      if (release_number(version) < release_number(spoken)) {
        findings.push_back(
            {cmd::Level::kProblem, where,
             fmt::format("cannot go back to {} {}: `kz deploy migrate --finish` has raised it to {}, and "
                         "the metadata and the internal topics may now have newer formats",
                         kProtocolVersionSetting, version, spoken),
             "Kafka does not support lowering this version"});
      }
    }
    if (target.apache) {
      check_return_to_apache(spec, facts, host, server.role, findings);
    } else if (apache_install(host, server.role) == nullptr &&
               (!found.current || found.current->apache || is_migrating(spec, server.role))) {
      check_new_server(spec, facts, where, target, findings);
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
  if (!is_migrating(spec, role)) return {};
  for (const HostSpec* other : hosts_with(spec, role)) {
    if (other->name != host.name && apache_install(*other, role) == nullptr) return added_too_early(*other, role);
  }
  // Until then, zookeeper.connect is that of Apache's files. The brokers already do without a dead server.
  if (role == Role::kZooKeeper && apache_install(host, role) != nullptr && facts.hosts.contains(host.name) &&
      adopted_facts(facts, host, role).running()) {
    return failure("cannot remove " + server + " before the migration is finished",
                   "run `kz deploy migrate` and `kz deploy migrate --finish` first");
  }
  return {};
}

}  // namespace kz::deploy
