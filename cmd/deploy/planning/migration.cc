#include "cmd/deploy/planning/migration.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <ranges>
#include <set>
#include <utility>

#include "cmd/deploy/planning/apache_command.h"
#include "cmd/deploy/planning/apache_config.h"
#include "cmd/deploy/planning/apache_release.h"
#include "cmd/deploy/planning/preflight.h"
#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/planning/topology.h"
#include "core/config/config_table.h"
#include "core/jmx/agent_option.h"
#include "core/text/number.h"
#include "core/text/text.h"
#include "core/zk/config/config.h"

namespace kz::deploy {
namespace {

// The range that the interoperability tests cover.
constexpr int32_t kOldestKafkaRelease = 207;
constexpr int32_t kOldestProtocolVersion = 206;
constexpr int32_t kOldestZooKeeperRelease = 305;
constexpr int32_t kNewestZooKeeperRelease = 309;
constexpr int32_t kFirstReleaseWithFormat2 = 11;

// Collects the findings about one server.
struct MigrationReport {
  std::string where;
  cmd::Findings& out;

  void problem(std::string what, std::string remedy) {
    out.push_back({cmd::Level::kProblem, where, std::move(what), std::move(remedy)});
  }
  void warning(std::string what, std::string remedy) {
    out.push_back({cmd::Level::kWarning, where, std::move(what), std::move(remedy)});
  }
};

void check_broker_versions(const ServerFacts& broker, const Settings& settings, MigrationReport& report) {
  const std::string& release = broker.apache_launch.version;
  const std::string protocol = apache_protocol_version(broker);
  const int32_t highest = release_number(highest_protocol_version());
  if (release_number(release) < kOldestKafkaRelease) {
    report.problem(fmt::format("Kafka {} is too old to share a cluster with kz", release),
                   fmt::format("upgrade to Kafka {} or later first", release_name(kOldestKafkaRelease)));
  } else if (release_number(protocol) < kOldestProtocolVersion) {
    report.problem(fmt::format("kz is not tested with {}={}", kProtocolVersionSetting, protocol),
                   "raise it on Apache's brokers first");
  } else if (release_number(protocol) > highest) {
    report.problem(
        fmt::format("the broker speaks {} {}, and kz supports at most {}", kProtocolVersionSetting, protocol,
                    release_name(highest)),
        fmt::format("Apache's brokers must run with {}={} first", kProtocolVersionSetting, release_name(highest)));
  }
  const std::string format = setting_or(settings, "log.message.format.version");
  if (!format.empty() && release_number(format) < kFirstReleaseWithFormat2) {
    report.problem(
        fmt::format("log.message.format.version={}: kz writes only the format of Kafka 0.11 and later", format),
        "raise it on Apache's brokers first");
  }
}

void check_broker_keys(const Settings& settings, MigrationReport& report) {
  // kz would start with these keys, and silently work differently.
  const std::set<std::string_view> essential{"client.quota.callback.class", "zookeeper.metadata.migration.enable"};
  std::map<std::string_view, std::vector<std::string>> without_effect;  // by reason
  for (const auto& [name, value] : settings) {
    const config::ConfigKey* key = config::find_broker_or_listener_key(name);
    if (name.starts_with("quota.") && name.ends_with(".default")) {
      report.problem(fmt::format("{}={}: kz would not enforce this quota", name, value),
                     "set it with `kz configs --entity-type clients --entity-default`, and remove the key");
    }
    if (name == "remote.log.storage.system.enable" && equals_ignore_case(trim(value), "true")) {
      report.problem(name + "=true: there is no tiered storage", "stop using this feature first");
    }
    if (const std::string_view why = config::idle_key_reason(name); !why.empty()) without_effect[why].push_back(name);
    if (key == nullptr || key->implemented || name == "log.message.format.version") continue;
    if (trim(value).empty() || (key->default_value != nullptr && equals_ignore_case(trim(value), key->default_value)))
      continue;
    if (essential.contains(name)) {
      report.problem(fmt::format("{}={}: {}", name, value, config::no_effect_reason(*key)),
                     "stop using this feature first");
    } else {
      without_effect[config::no_effect_reason(*key)].push_back(name);
    }
  }
  for (const auto& [reason, names] : without_effect) {
    report.warning(fmt::format("{} will have no effect: {}", fmt::join(names, ", "), reason), "");
  }
}

void check_zookeeper_migration(const ServerFacts& server, const Settings& settings, MigrationReport& report) {
  const std::string& release = server.apache_launch.version;
  if (release_number(release) < kOldestZooKeeperRelease) {
    report.problem(fmt::format("ZooKeeper {} is too old to share an ensemble with kz", release),
                   fmt::format("upgrade to ZooKeeper {} or later first, or migrate only the brokers with --role broker",
                               release_name(kOldestZooKeeperRelease)));
  } else if (release_number(release) > kNewestZooKeeperRelease) {
    report.warning(fmt::format("kz is not tested with ZooKeeper {}", release),
                   "rehearse the migration on another cluster");
  }
  if (lower(trim(setting_or(settings, "reconfigEnabled"))) == "true") {
    report.problem(
        "reconfigEnabled=true: a server that kz deploy runs cannot rewrite its configuration",
        "set it to false in Apache's file and restart the servers, or migrate only the brokers with --role broker");
  }
  std::vector<std::string> ignored;
  for (const zk::ConfigKey& key : zk::config_keys()) {
    if (!key.ignored.empty() && settings.contains(std::string(key.name))) ignored.emplace_back(key.name);
  }
  if (!ignored.empty()) report.warning(fmt::format("{} will have no effect", fmt::join(ignored, ", ")), "");
}

void check_jvm_monitoring(const ApacheLaunch& launch, MigrationReport& report) {
  constexpr const char* kRemedy = "scrape kz's Prometheus endpoint instead; see docs/monitoring.md";
  constexpr std::string_view kJmxPort = "-Dcom.sun.management.jmxremote.port=";
  for (const std::string_view option : launch.jvm_options) {
    if (option.starts_with(kJmxPort)) {
      report.warning(fmt::format("JMX on port {} will be gone", option.substr(kJmxPort.size())),
                     fmt::format("{}; otherwise {}", jmx::kSidecarRemedy, kRemedy));
    } else if (option.starts_with(jmx::kJavaAgent) && is_jvm_only_option(option)) {
      // The agent's arguments may contain a password. kz doctor checks the JMX exporter's rules.
      const std::string_view agent = option.substr(jmx::kJavaAgent.size());
      report.warning(fmt::format("the Java agent {} will not run", agent.substr(0, agent.find('='))), kRemedy);
    }
  }
}

// Returns the zxid in a name such as "log.1a" or "snapshot.1a.gz", or -1.
int64_t zxid_of_file(std::string_view name, std::string_view prefix) {
  return name.starts_with(prefix) ? leading_integer<int64_t>(name.substr(prefix.size()), 16).value_or(-1) : -1;
}

// The effects of these directives are read from the running process, or kz's unit has its own way to the same end.
constexpr std::string_view kCarriedDirectives[] = {"Alias",
                                                   "Description",
                                                   "Documentation",
                                                   "Environment",
                                                   "EnvironmentFile",
                                                   "ExecReload",
                                                   "ExecStart",
                                                   "ExecStop",
                                                   "GuessMainPID",
                                                   "IgnoreSIGPIPE",
                                                   "KillMode",
                                                   "KillSignal",
                                                   "LimitNOFILE",
                                                   "PIDFile",
                                                   "RemainAfterExit",
                                                   "Restart",
                                                   "RestartSec",
                                                   "SendSIGKILL",
                                                   "SourcePath",
                                                   "StandardError",
                                                   "StandardOutput",
                                                   "StartLimitBurst",
                                                   "StartLimitInterval",
                                                   "StartLimitIntervalSec",
                                                   "SuccessExitStatus",
                                                   "SyslogIdentifier",
                                                   "TimeoutSec",
                                                   "TimeoutStartSec",
                                                   "TimeoutStopSec",
                                                   "Type",
                                                   "User",
                                                   "WantedBy",
                                                   "WorkingDirectory"};

// Returns the assignments of a unit's files as keys and values. Source: systemd.syntax(7).
std::vector<std::pair<std::string, std::string>> unit_directives(std::string_view text) {
  std::vector<std::pair<std::string, std::string>> directives;
  bool continued = false, skipped = false;
  for (const auto part : std::views::split(text, '\n')) {
    const std::string_view line = trim(std::string_view(part));
    // `systemctl cat` names each file. The first kind applies to kz's unit too, and kz deploy has written the second.
    if (line.starts_with("# /") && (line.ends_with(".conf") || line.ends_with(".service")))
      skipped = line.contains("/service.d/") || line.ends_with("/replaced-by-kz.conf");
    if (skipped || line.starts_with('#') || line.starts_with(';')) continue;
    const size_t equals = line.find('=');
    if (continued && !directives.empty()) {
      directives.back().second += line;
    } else if (equals != std::string_view::npos) {
      directives.emplace_back(trim(line.substr(0, equals)), trim(line.substr(equals + 1)));
    }
    continued = line.ends_with('\\');
    if (continued && !directives.empty() && !directives.back().second.empty()) directives.back().second.back() = ' ';
  }
  return directives;
}

// Whether the units are only stages of the boot, or the cluster's own servers.
bool names_only_known_units(const HostSpec& host, std::string_view units) {
  return std::ranges::all_of(std::views::split(units, ' '), [&](const auto& part) {
    const std::string_view unit(part);
    return unit.empty() || unit.ends_with(".target") || unit.ends_with("zookeeper.service") ||
           std::ranges::any_of(kRoles, [&](Role role) {
             return host.has(role) && apache_install(host, role) != nullptr && apache_install(host, role)->unit == unit;
           });
  });
}

}  // namespace

std::vector<std::string> dropped_directives(const HostSpec& host, const ApacheInstall& install,
                                            std::string_view apache_unit, std::string_view kz_unit,
                                            std::string_view drop_ins) {
  const auto own = unit_directives(kz_unit), added = unit_directives(drop_ins);
  const std::set<std::string_view> dependencies{"After", "Before", "Conflicts", "Requires", "Wants"};
  std::vector<std::string> dropped;
  for (const auto& directive : unit_directives(apache_unit)) {
    const std::string &key = directive.first, &value = directive.second;
    const bool carried = std::ranges::count(kCarriedDirectives, key) > 0 || (key == "Group" && value == install.user) ||
                         (dependencies.contains(key) && names_only_known_units(host, value)) ||
                         std::ranges::count(own, directive) > 0 ||
                         std::ranges::any_of(added, [&key](const auto& each) { return each.first == key; });
    // The values may contain secrets.
    if (!carried && std::ranges::count(dropped, key + "=") == 0) dropped.push_back(key + "=");
  }
  return dropped;
}

cmd::Findings check_migration(const ClusterSpec& spec, const ClusterFacts& facts, const Targets& targets) {
  cmd::Findings findings;
  bool replaces_server = false, replaces_broker = false;
  for (const auto& [name, target] : targets) {
    if (!selects_apache(*host_named(spec, name.host), name.role, facts)) continue;
    const ServerFacts& server = facts.hosts.at(name.host).server(name.role);
    MigrationReport report{server_label(name.host, name.role), findings};
    if (server.apache_launch.version.empty()) {
      report.problem("the release and the JVM options of Apache's server are not known",
                     server.running() ? "its class path must contain Apache's jar under its original name"
                                      : "only a running process shows them: run `kz deploy start`, and `kz deploy "
                                        "stop` if you want to migrate offline");
      continue;
    }
    // A server that fails must be put back.
    if (server.apache_start_error) report.problem(*server.apache_start_error, "");
    const Settings settings = release_settings(target);
    if (const auto known = check_no_variables(settings); !known)
      report.problem(known.error().what(), known.error().remedy);
    if (name.role == Role::kBroker) {
      replaces_broker = true;
      check_broker_versions(server, apache_settings(name.role, server.apache_config, server.apache_launch), report);
      check_broker_keys(settings, report);
    } else {
      check_zookeeper_migration(server, settings, report);
    }
    check_jvm_monitoring(server.apache_launch, report);
    replaces_server = true;
  }
  if (replaces_server) {
    findings.push_back({cmd::Level::kNote, "", "log4j's settings are not carried over, and kz writes its log elsewhere",
                        "`kz deploy logs` shows it"});
  }

  std::map<int32_t, std::string> protocols;
  for (const HostSpec* host : hosts_with(spec, Role::kBroker)) {
    const ServerFacts& broker = facts.hosts.at(host->name).broker;
    if (!host->broker->apache || broker.apache_launch.version.empty()) continue;
    const std::string version = apache_protocol_version(broker);
    protocols.try_emplace(release_number(version), fmt::format("{} on {}", version, host->name));
  }
  if (replaces_broker && protocols.size() > 1) {
    findings.push_back({cmd::Level::kProblem, "",
                        fmt::format("the brokers differ in {}: {} and {}", kProtocolVersionSetting,
                                    protocols.begin()->second, protocols.rbegin()->second),
                        "finish Apache's upgrade first"});
  }
  return merge_findings(std::move(findings));
}

cmd::Findings check_brokers_respond(const ClusterSpec& spec, const ClusterFacts& facts) {
  cmd::Findings findings;
  for (const HostSpec* host : hosts_with(spec, Role::kBroker)) {
    if (!facts.hosts.at(host->name).broker.running()) continue;
    if (facts.kafka && std::ranges::count(facts.kafka->brokers, host->broker->id, &BrokerState::id) > 0) continue;
    findings.push_back(cmd::unchecked_finding(server_label(host->name, Role::kBroker),
                                              "the dynamic settings: the broker runs, but does not respond",
                                              "see `kz deploy status` and `kz deploy logs`"));
  }
  return merge_findings(std::move(findings));
}

std::vector<std::string> zookeeper_backup_files(const std::vector<std::string>& names) {
  std::map<int64_t, std::string> snapshots, logs;
  std::vector<std::string> others;
  for (const std::string& name : names) {
    if (const int64_t last = zxid_of_file(name, "snapshot."); last >= 0) {
      snapshots.emplace(last, name);
    } else if (const int64_t first = zxid_of_file(name, "log."); first >= 0) {
      logs.emplace(first, name);
    } else {
      others.push_back(name);
    }
  }
  // The server may still be writing the newest snapshot.
  while (snapshots.size() > 2) snapshots.erase(snapshots.begin());
  if (!snapshots.empty()) {
    const auto later = logs.upper_bound(snapshots.begin()->first);
    if (later != logs.begin()) logs.erase(logs.begin(), std::prev(later));
  }
  std::vector<std::string> selected;
  for (const auto& [zxid, name] : snapshots) selected.push_back(name);
  for (const auto& [zxid, name] : logs) selected.push_back(name);
  selected.insert(selected.end(), others.begin(), others.end());
  return selected;
}

}  // namespace kz::deploy
