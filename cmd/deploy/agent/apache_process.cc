#include "cmd/deploy/agent/apache_process.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <sstream>
#include <utility>

#include "cmd/deploy/agent/systemd.h"
#include "cmd/deploy/planning/apache_config.h"
#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/system/files.h"
#include "cmd/environment/system_properties.h"
#include "cmd/environment/zk_login.h"
#include "cmd/process/daemon.h"
#include "core/base/result.h"
#include "core/base/untrusted_files.h"
#include "core/text/number.h"
#include "core/text/text.h"
#include "core/zk/config/jvm_flags.h"

namespace kz::deploy {
namespace {

std::string java_proc_path(pid_t pid, std::string_view name) { return fmt::format("/proc/{}/{}", pid, name); }

std::vector<std::string> split_proc_file(const std::string& path, char separator) {
  std::istringstream text(read_text(path).value_or(""));
  std::vector<std::string> items;
  for (std::string item; std::getline(text, item, separator);) items.push_back(item);
  return items;
}

// Returns the value of a line such as "PPid:\t1" in /proc/PID/status.
std::string status_field(pid_t pid, std::string_view label) {
  for (const std::string& line : split_proc_file(java_proc_path(pid, "status"), '\n')) {
    if (line.starts_with(label)) return std::string(trim(std::string_view(line).substr(label.size())));
  }
  return {};
}

pid_t parent_process(pid_t pid) { return leading_integer<pid_t>(status_field(pid, "PPid:")).value_or(0); }

Variables variables_of_process(pid_t pid) {
  Variables variables;
  for (const std::string& entry : split_proc_file(java_proc_path(pid, "environ"), '\0')) {
    const size_t equals = entry.find('=');
    if (equals != std::string::npos) variables.emplace(entry.substr(0, equals), entry.substr(equals + 1));
  }
  return variables;
}

bool is_same_file(const std::string& a, const std::string& b) {
  std::error_code ignored;
  return std::filesystem::equivalent(a, b, ignored);
}

// Keeps symbolic links such as /usr/local/kafka, unless ".." leads out of one.
std::string path_for_process(const ApacheProcess& process, const std::string& path) {
  const std::filesystem::path given = std::filesystem::path(process.directory) / path;
  std::string normal = absolute_from(process.directory, path);
  std::error_code missing;
  std::string physical = std::filesystem::canonical(given, missing);
  if (missing || is_same_file(given, normal)) return normal;
  return physical;
}

// Sets the release and the home from the server's main jar.
void find_main_jar(const ApacheProcess& process, const std::vector<std::string>& class_path, ApacheServer& server) {
  for (const std::string& entry : class_path) {
    const std::filesystem::path path = path_for_process(process, entry);
    const std::filesystem::path directory = path.parent_path();
    const std::vector<std::string> names =
        path.filename() == "*" ? list_directory(directory) : std::vector<std::string>{path.filename()};
    for (const std::string& name : names) {
      // Debian's zookeeper.jar is a link to the file with the release in its name.
      const std::string target = std::filesystem::path(read_link(directory / name)).filename();
      server.launch.version = release_of_jar(server.role, target.empty() ? name : target);
      if (server.launch.version.empty()) continue;
      for (auto home = directory; home.has_relative_path(); home = home.parent_path()) {
        if (apache_start_script(server.role, home).empty()) continue;
        server.install.home = home;
        break;
      }
      return;
    }
  }
}

std::string start_scripts_text(const ApacheInstall& install, Role role) {
  const std::string config_dir = std::filesystem::path(install.config).parent_path();
  std::string text;
  for (const std::string& path :
       {apache_start_script(role, install.home), install.home + "/bin/kafka-run-class.sh",
        install.home + "/bin/zkEnv.sh", config_dir + "/zookeeper-env.sh", config_dir + "/java.env"}) {
    std::istringstream lines(read_text(path).value_or(""));
    for (std::string line; std::getline(lines, line);) {
      if (!trim(line).starts_with('#')) text += line + "\n";
    }
  }
  return text;
}

// Prefers log4j's file to the standard output, which may have only the messages of the JVM.
std::string log_file_of(const ApacheProcess& process) {
  const zk::SystemProperties properties = zk::jvm_properties(process.command.jvm_options);
  const std::string log4j_file = properties.contains("kafka.logs.dir")
                                     ? properties.at("kafka.logs.dir") + "/server.log"
                                     : setting_or(properties, "zookeeper.log.dir", ".") + "/" +
                                           setting_or(properties, "zookeeper.log.file", "zookeeper.log");
  const std::string output = read_link(java_proc_path(process.identity.pid, "fd/1"));
  // A ZooKeeper server that Kafka's script starts shares server.log with the broker.
  const bool shared = process.command.role == Role::kZooKeeper && properties.contains("kafka.logs.dir");
  std::error_code ignored;
  std::string path = path_for_process(process, log4j_file);
  if (!shared && std::filesystem::is_regular_file(path, ignored)) return path;
  return std::filesystem::is_regular_file(output, ignored) ? output : std::string();
}

void read_stored_ids(ApacheServer& server) {
  const Settings settings = apache_settings(server.role, server.config, server.launch);
  if (server.role == Role::kZooKeeper) {
    const std::string data_dir = absolute_from(server.install.directory, setting_or(settings, "dataDir"));
    server.stored_id = leading_integer<int32_t>(read_text(data_dir + "/myid").value_or(""));
    return;
  }
  const BrokerSpec broker = broker_spec_of(settings, server.install.directory).value_or(BrokerSpec());
  for (const std::string& dir : broker.log_dirs) {
    const Settings stored = parse_settings(read_text(dir + "/meta.properties").value_or(""));
    if (!stored.contains("broker.id")) continue;
    server.stored_id = leading_integer<int32_t>(stored.at("broker.id"));
    server.stored_cluster_id = setting_or(stored, "cluster.id");
    return;
  }
}

bool is_launcher(const std::string& name) {
  constexpr std::string_view kNames[] = {"bash", "dash", "runuser", "sh", "su", "sudo"};
  return std::ranges::count(kNames, name) > 0 || name.ends_with(".sh") || name.starts_with("kafka") ||
         name.starts_with("zookeeper");
}

// The path of the process in systemd's hierarchy, such as "/system.slice/kafka.service".
std::string control_group_of(pid_t pid) {
  // systemd uses the unified hierarchy or its own of cgroup v1. The other one has every process at its root.
  for (const std::string& line : split_proc_file(java_proc_path(pid, "cgroup"), '\n')) {
    std::string path = line.substr(line.find(':', line.find(':') + 1) + 1);
    if (path != "/" && (line.starts_with("0::") || line.contains(":name=systemd:"))) return path;
  }
  return {};
}

std::string unit_property(const ApacheInstall& install, const char* name) {
  return std::string(trim(systemctl({"show", "--value", "--property", name, "--", install.unit}).value_or("")));
}

std::string environment_files_text(const ApacheInstall& install) {
  std::istringstream files(unit_property(install, "EnvironmentFiles"));  // a line is "PATH (ignore_errors=no)"
  std::string text;
  for (std::string line; std::getline(files, line);)
    text += read_text(line.substr(0, line.rfind(" ("))).value_or("") + "\n";
  return text;
}

// Returns nullopt unless the unit runs the start script directly, without --override. Source: systemd.exec(5).
std::optional<Variables> variables_of_unit(Role role, const ApacheInstall& install) {
  const std::string command = unit_property(install, "ExecStart");  // "{ path=PROGRAM ; argv[]=WORDS ; ... }"
  const size_t program = command.find('=') + 1;
  if (!is_same_file(command.substr(program, command.find(' ', program) - program),
                    apache_start_script(role, install.home)) ||
      command.contains("--override") || command.contains('$')) {
    return std::nullopt;
  }
  std::vector<std::string> assignments =
      zk::split_jvm_options(unit_property(install, "Environment"), zk::OptionSyntax::kQuoted);
  std::istringstream text(environment_files_text(install));
  for (std::string assignment; std::getline(text, assignment);) {
    if (trim(assignment).starts_with('#')) continue;
    if (assignment.contains('\\')) return std::nullopt;
    std::erase_if(assignment, [](char c) { return c == '"' || c == '\''; });
    assignments.emplace_back(trim(assignment));
  }
  Variables variables;
  for (const std::string& assignment : assignments) {
    const size_t equals = assignment.find('=');
    if (equals != std::string::npos)
      variables[std::string(trim(assignment.substr(0, equals)))] = assignment.substr(equals + 1);
  }
  return variables;
}

// The caller has the permissions of the account. The startup check reports a JAAS file that cannot be used.
std::vector<std::string> kerberos_files_of(const ApacheLaunch& launch, const std::string& directory,
                                           const Account& account) {
  const UntrustedFiles of_the_server;
  const auto system = server_system_properties(replacement_variables(launch), directory);
  if (!system) return {};
  std::set<std::string> files;
  for (const auto& [section, entries] : cmd::load_jaas_file(*system).value_or(zk::JaasFile())) {
    const zk::JaasEntry* module = zk::find_kerberos_module(entries);
    if (module == nullptr) continue;
    const sasl::KerberosLogin login = sasl::kerberos_login(module->options).value_or(sasl::KerberosLogin());
    if (login.use_keytab) files.insert(login.keytab);
    if (!login.use_cache) continue;
    const bool is_default = login.cache.empty() && !launch.environment.contains("KRB5CCNAME");
    files.insert(is_default ? fmt::format("/tmp/krb5cc_{}", account.uid) : login.cache);
  }
  files.erase("");
  return {files.begin(), files.end()};
}

}  // namespace

Fallible<zk::SystemProperties> server_system_properties(const Variables& variables, const std::string& directory) {
  const cmd::VariableLookup lookup = [&](const char* name) { return setting_or(variables, name); };
  KZ_TRY(zk::SystemProperties system, cmd::load_system_properties(cmd::Launcher::kKafkaServer, lookup));
  if (system.contains(cmd::kJaasFileProperty))
    system[cmd::kJaasFileProperty] = absolute_from(directory, system[cmd::kJaasFileProperty]);
  return system;
}

std::string launch_sources_id(Role role, const ApacheInstall& install) {
  std::vector<std::string> sources{start_scripts_text(install, role)};
  if (!install.unit.empty()) {
    const std::string command = unit_property(install, "ExecStart");  // the rest has the state of the last run
    sources.insert(sources.end(), {command.substr(0, command.find(" ; ignore_errors=")),
                                   unit_property(install, "Environment"), environment_files_text(install)});
  }
  return content_id(sources);
}

std::optional<ApacheLaunch> launch_of_stopped_server(Role role, const ApacheInstall& install) {
  const auto variables =
      install.unit.empty() ? with_secrets(install.environment, {}) : variables_of_unit(role, install);
  const auto overrides = with_secrets(install.overrides, {});
  const auto account = find_account(install.user);
  if (!variables || !overrides || !account || apache_start_script(role, install.home).empty()) return std::nullopt;
  const ActingAs reader(*account);
  const std::string scripts = start_scripts_text(install, role);
  auto options = options_of_scripts(*variables, scripts);
  ApacheServer server{.role = role};
  find_main_jar({.directory = install.home}, {"libs/*", "lib/*", "*"}, server);
  if (!options || server.launch.version.empty()) return std::nullopt;
  ApacheLaunch launch{server.launch.version, std::move(*options), *overrides, script_variables(*variables, scripts)};
  launch.kerberos_files = kerberos_files_of(launch, install.directory, *account);
  return launch;
}

std::vector<ApacheProcess> list_apache_processes() {
  const std::string own_namespace = read_link("/proc/self/ns/pid");
  std::vector<ApacheProcess> processes;
  for (const pid_t pid : cmd::find_processes({"java"})) {
    auto command = parse_apache_command(split_proc_file(java_proc_path(pid, "cmdline"), '\0'));
    const auto identity = command ? identify_process(pid) : std::nullopt;
    const std::string pid_namespace = read_link(java_proc_path(pid, "ns/pid"));
    if (!identity || (!pid_namespace.empty() && pid_namespace != own_namespace)) continue;
    std::string directory = read_link(java_proc_path(pid, "cwd"));
    if (directory.ends_with(" (deleted)")) directory = "/";
    const auto uid = leading_integer<uid_t>(status_field(pid, "Uid:")).value_or(0);
    processes.push_back({*identity, uid, std::move(*command), std::move(directory)});
  }
  return processes;
}

std::optional<ApacheProcess> find_apache_process(Role role, const ApacheInstall& install) {
  for (ApacheProcess& process : list_apache_processes()) {
    if (process.command.role != role) continue;
    const std::string config = path_for_process(process, process.command.config);
    if (config != install.config && !is_same_file(config, install.config)) continue;
    // Any user could imitate the command line, and so choose the JAAS file of the server that replaces it.
    const auto account = find_account(install.user);
    if (process.uid == 0 || (account && process.uid == account->uid)) return std::move(process);
  }
  return std::nullopt;
}

Fallible<ApacheServer> inspect_apache_process(const ApacheProcess& process) {
  const pid_t pid = process.identity.pid;
  const std::string what = fmt::format("Apache's {} (process {})", role_name(process.command.role), pid);
  if (process.directory.empty()) {
    return failure(what + " belongs to another user", "log in as that user or as root, or allow this user to run sudo");
  }
  KZ_TRY(const Account account, find_account(process.uid == 0 ? "root" : std::to_string(process.uid)));

  ApacheServer server;
  server.role = process.command.role;
  server.install.user = account.name;
  server.install.directory = process.directory;
  server.install.config = path_for_process(process, process.command.config);
  auto config = read_apache_config(server.install);
  if (!config) return failure(fmt::format("cannot read {}, the configuration of {}", server.install.config, what));
  server.config = std::move(*config);

  const Variables variables = variables_of_process(pid);
  server.launch.jvm_options = process.command.jvm_options;
  server.launch.overrides = process.command.overrides;
  server.launch.log_file = log_file_of(process);
  const std::vector<std::string> from_variable = split_class_path(setting_or(variables, "CLASSPATH"));
  find_main_jar(process, process.command.class_path.empty() ? from_variable : process.command.class_path, server);

  const ActingAs reader(account);
  server.launch.environment = script_variables(variables, start_scripts_text(server.install, server.role));
  server.launch.kerberos_files = kerberos_files_of(server.launch, process.directory, account);
  read_stored_ids(server);
  return server;
}

Fallible<std::string> unit_of_apache_process(const ApacheProcess& process) {
  const pid_t pid = process.identity.pid;
  std::vector<pid_t> own{pid};
  pid_t parent = parent_process(pid);
  for (; parent > 1 && is_launcher(status_field(parent, "Name:")); parent = parent_process(parent))
    own.push_back(parent);
  const std::string supervisor = status_field(parent, "Name:");
  if (supervisor.starts_with("supervis") || supervisor == "runsv" || supervisor == "s6-supervise") {
    return failure(fmt::format("{} supervises Apache's {} (process {}), and would restart it", supervisor,
                               role_name(process.command.role), pid),
                   "run the server with a systemd unit or with Apache's start script");
  }
  const std::string group = control_group_of(pid);
  const std::string unit = std::filesystem::path(group).filename();
  if (!systemd_is_running() || !group.starts_with("/system.slice/") || !unit.ends_with(".service") ||
      unit == "rc-local.service") {
    return std::string();
  }
  // A server that was started by hand may be in the group of sshd or cron.
  for (const std::string& name : list_directory("/proc")) {
    const pid_t other = leading_integer<int32_t>(name).value_or(0);
    if (other <= 0 || control_group_of(other) != group || !identify_process(other)) continue;
    if (std::ranges::count(own, other) == 0 && std::ranges::count(own, parent_process(other)) == 0)
      return std::string();
  }
  return unit;
}

std::optional<std::string> read_apache_config(const ApacheInstall& install) {
  const auto account = find_account(install.user);
  if (!account) return std::nullopt;
  const ActingAs reader(*account);
  const auto text = read_text(install.config);
  if (!text) return std::nullopt;
  Settings settings = parse_settings(*text);
  if (const std::string dynamic = setting_or(settings, "dynamicConfigFile"); !dynamic.empty()) {
    const Settings members = parse_settings(read_text(absolute_from(install.directory, dynamic)).value_or(""));
    for (const auto& [key, value] : members) {
      if (is_ensemble_key(key)) settings[key] = value;
    }
  }
  // This drops the comments, which may be in any encoding.
  return properties_text(settings);
}

std::string apache_start_script(Role role, const std::string& home) {
  const std::vector<std::string> names =
      role == Role::kBroker
          ? std::vector<std::string>{"kafka-server-start.sh", "kafka-server-start"}
          : std::vector<std::string>{"zkServer.sh", "zookeeper-server-start.sh", "zookeeper-server-start"};
  for (const std::string& name : names) {
    // `make install` renames Apache's scripts.
    for (const char* suffix : {".before-kz", ""}) {
      std::string path = fmt::format("{}/bin/{}{}", home, name, suffix);
      if (!home.empty() && ::access(path.c_str(), X_OK) == 0) return path;
    }
  }
  return {};
}

}  // namespace kz::deploy
