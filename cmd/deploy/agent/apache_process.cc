// Apache's start scripts leave no record of what they started. For a running server, this file reads /proc: the command
// line, the variables, the working directory and the control group. For a stopped server, it reads the scripts and the
// systemd unit instead, and gives up where they could mean more than one thing.
// The agent may run as root, while the server's user controls these files. See ActingAs.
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

// Returns no items if the file cannot be read, for example because the process has exited.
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

// Resolves `path` against the working directory of the process. The result keeps symbolic links such as
// /usr/local/kafka, so that it is the path that the operator knows. But "LINK/.." is the parent of the link's target,
// so removing ".." from the text can name another file. In that case, the result is the physical path.
std::string path_for_process(const ApacheProcess& process, const std::string& path) {
  const std::filesystem::path given = std::filesystem::path(process.directory) / path;
  std::string normal = absolute_from(process.directory, path);
  std::error_code missing;
  std::string physical = std::filesystem::canonical(given, missing);
  if (missing || is_same_file(given, normal)) return normal;
  return physical;
}

// Returns the nearest of `directory` and its parents that has a start script, or an empty string.
std::string home_above(Role role, std::filesystem::path directory) {
  for (; directory.has_relative_path(); directory = directory.parent_path()) {
    if (!apache_start_script(role, directory).empty()) return directory;
  }
  return {};
}

// Finds the first jar on the class path that is the server's main jar, such as kafka_2.13-2.7.1.jar. Its name gives
// `server.launch.version`, and its place gives `server.install.home`.
void find_main_jar(const ApacheProcess& process, const std::vector<std::string>& class_path, ApacheServer& server) {
  for (const std::string& entry : class_path) {
    // An entry is one file, or "DIRECTORY/*" for all jars in a directory.
    const std::filesystem::path path = path_for_process(process, entry);
    const std::filesystem::path directory = path.parent_path();
    const std::vector<std::string> names =
        path.filename() == "*" ? list_directory(directory) : std::vector<std::string>{path.filename()};

    for (const std::string& name : names) {
      // Debian's zookeeper.jar is a link to the file with the release in its name.
      const std::string target = std::filesystem::path(read_link(directory / name)).filename();
      server.launch.version = release_of_jar(server.role, target.empty() ? name : target);
      if (server.launch.version.empty()) continue;
      server.install.home = home_above(server.role, directory);
      return;
    }
  }
}

// Returns the text of the start script and of the files that Apache's scripts run or source, without comment lines.
// A file that does not exist adds nothing.
std::string start_scripts_text(const ApacheInstall& install, Role role) {
  const std::string config_dir = std::filesystem::path(install.config).parent_path();
  const std::string paths[] = {
      apache_start_script(role, install.home),
      install.home + "/bin/kafka-run-class.sh",
      install.home + "/bin/zkEnv.sh",
      config_dir + "/zookeeper-env.sh",
      config_dir + "/java.env",
  };

  std::string text;
  for (const std::string& path : paths) {
    std::istringstream lines(read_text(path).value_or(""));
    for (std::string line; std::getline(lines, line);) {
      if (!trim(line).starts_with('#')) text += line + "\n";
    }
  }
  return text;
}

// Returns the file that has the server's log, or an empty string. It prefers log4j's file to the standard output, which
// may have only the messages of the JVM.
std::string log_file_of(const ApacheProcess& process) {
  // Kafka's scripts and ZooKeeper's pass the place of the log to log4j in different system properties.
  const zk::SystemProperties properties = zk::jvm_properties(process.command.jvm_options);
  const bool started_by_kafka_script = properties.contains("kafka.logs.dir");
  const std::string log4j_name = started_by_kafka_script
                                     ? properties.at("kafka.logs.dir") + "/server.log"
                                     : setting_or(properties, "zookeeper.log.dir", ".") + "/" +
                                           setting_or(properties, "zookeeper.log.file", "zookeeper.log");
  std::string log4j_file = path_for_process(process, log4j_name);

  // A ZooKeeper server that Kafka's script starts shares server.log with the broker, so that file is not its own.
  const bool shared_with_broker = process.command.role == Role::kZooKeeper && started_by_kafka_script;
  std::error_code ignored;
  if (!shared_with_broker && std::filesystem::is_regular_file(log4j_file, ignored)) return log4j_file;

  const std::string output = read_link(java_proc_path(process.identity.pid, "fd/1"));
  return std::filesystem::is_regular_file(output, ignored) ? output : std::string();
}

// Reads the ids in the server's data: ZooKeeper's myid, or the first meta.properties that has a broker id.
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

// Whether a process with this name only starts the server: a shell, a command that changes the user, or a script.
bool is_launcher(const std::string& name) {
  constexpr std::string_view kNames[] = {"bash", "dash", "runuser", "sh", "su", "sudo"};
  return std::ranges::count(kNames, name) > 0 || name.ends_with(".sh") || name.starts_with("kafka") ||
         name.starts_with("zookeeper");
}

// Whether the name is that of supervisord, daemontools, runit or s6. They restart a process that exits.
bool is_supervisor(const std::string& name) {
  return name.starts_with("supervis") || name == "runsv" || name == "s6-supervise";
}

// Returns the path of the process in systemd's hierarchy, such as "/system.slice/kafka.service".
std::string control_group_of(pid_t pid) {
  // A line is "ID:CONTROLLERS:PATH". systemd uses either the unified hierarchy (cgroup v2, "0::") or its own hierarchy
  // of cgroup v1. If the file lists both, the one that systemd does not use has every process at "/".
  for (const std::string& line : split_proc_file(java_proc_path(pid, "cgroup"), '\n')) {
    const size_t second_colon = line.find(':', line.find(':') + 1);
    std::string path = line.substr(second_colon + 1);
    const bool of_systemd = line.starts_with("0::") || line.contains(":name=systemd:");
    if (of_systemd && path != "/") return path;
  }
  return {};
}

// Whether the control group has a live process that is neither one of `own` nor a child of one.
bool has_unrelated_process(const std::string& group, const std::vector<pid_t>& own) {
  for (const std::string& name : list_directory("/proc")) {
    const pid_t pid = leading_integer<int32_t>(name).value_or(0);
    const bool is_member = pid > 0 && control_group_of(pid) == group && identify_process(pid);
    if (!is_member) continue;
    if (std::ranges::count(own, pid) == 0 && std::ranges::count(own, parent_process(pid)) == 0) return true;
  }
  return false;
}

std::string unit_property(const ApacheInstall& install, const char* name) {
  return std::string(trim(systemctl({"show", "--value", "--property", name, "--", install.unit}).value_or("")));
}

// Returns the contents of all files that the unit names in EnvironmentFile=.
std::string environment_files_text(const ApacheInstall& install) {
  std::istringstream files(unit_property(install, "EnvironmentFiles"));  // a line is "PATH (ignore_errors=no)"
  std::string text;
  for (std::string line; std::getline(files, line);)
    text += read_text(line.substr(0, line.rfind(" ("))).value_or("") + "\n";
  return text;
}

// Whether the unit runs Apache's start script itself, with no --override and no variable among the arguments.
bool runs_start_script_directly(Role role, const ApacheInstall& install) {
  const std::string command = unit_property(install, "ExecStart");  // "{ path=PROGRAM ; argv[]=WORDS ; ... }"
  const size_t start = command.find('=') + 1;
  const std::string program = command.substr(start, command.find(' ', start) - start);
  if (!is_same_file(program, apache_start_script(role, install.home))) return false;
  return !command.contains("--override") && !command.contains('$');
}

// Returns the variables that the unit gives to the start script, or nullopt if they are not certain or do not tell how
// the server starts. Source: systemd.exec(5).
std::optional<Variables> variables_of_unit(Role role, const ApacheInstall& install) {
  if (!runs_start_script_directly(role, install)) return std::nullopt;

  // The environment files override Environment=, so their assignments come last.
  std::vector<std::string> assignments =
      zk::split_jvm_options(unit_property(install, "Environment"), zk::OptionSyntax::kQuoted);
  std::istringstream files(environment_files_text(install));
  for (std::string line; std::getline(files, line);) {
    if (trim(line).starts_with('#')) continue;
    if (line.contains('\\')) return std::nullopt;  // kz does not interpret escapes or continued lines
    std::erase_if(line, [](char c) { return c == '"' || c == '\''; });
    assignments.emplace_back(trim(line));
  }

  Variables variables;
  for (const std::string& assignment : assignments) {
    const size_t equals = assignment.find('=');
    if (equals != std::string::npos)
      variables[std::string(trim(assignment.substr(0, equals)))] = assignment.substr(equals + 1);
  }
  return variables;
}

// Returns the keytabs and ticket caches that the server's JAAS file uses. The caller must be acting as `account`.
// A JAAS file that cannot be used gives no files and no error here, because the startup check reports it.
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
    if (login.use_cache) {
      // If neither the JAAS file nor KRB5CCNAME names a ticket cache, Kerberos uses the user's default one.
      const bool is_default = login.cache.empty() && !launch.environment.contains("KRB5CCNAME");
      files.insert(is_default ? fmt::format("/tmp/krb5cc_{}", account.uid) : login.cache);
    }
  }

  files.erase("");  // from logins that name no file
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
    // After the command, ExecStart shows the state of the last run, which must not change the hash.
    const std::string exec_start = unit_property(install, "ExecStart");
    sources.push_back(exec_start.substr(0, exec_start.find(" ; ignore_errors=")));
    sources.push_back(unit_property(install, "Environment"));
    sources.push_back(environment_files_text(install));
  }
  return content_id(sources);
}

std::optional<ApacheLaunch> launch_of_stopped_server(Role role, const ApacheInstall& install) {
  // Without a unit, the variables are those that `install` recorded. It records a secret only as a placeholder, and
  // there is no process to read the value from, so with_secrets() then returns nullopt.
  const auto variables =
      install.unit.empty() ? with_secrets(install.environment, {}) : variables_of_unit(role, install);
  const auto overrides = with_secrets(install.overrides, {});
  if (!variables || !overrides) return std::nullopt;
  const auto account = find_account(install.user);
  if (!account || apache_start_script(role, install.home).empty()) return std::nullopt;

  const ActingAs reader(*account);
  const std::string scripts = start_scripts_text(install, role);
  auto options = options_of_scripts(*variables, scripts);
  if (!options) return std::nullopt;

  // There is no class path to read, so look for the jar where Apache's distributions keep it.
  ApacheServer server{.role = role};
  find_main_jar({.directory = install.home}, {"libs/*", "lib/*", "*"}, server);
  if (server.launch.version.empty()) return std::nullopt;

  ApacheLaunch launch{.version = server.launch.version,
                      .jvm_options = std::move(*options),
                      .overrides = *overrides,
                      .environment = script_variables(*variables, scripts)};
  launch.kerberos_files = kerberos_files_of(launch, install.directory, *account);
  return launch;
}

std::vector<ApacheProcess> list_apache_processes() {
  const std::string own_namespace = read_link("/proc/self/ns/pid");
  std::vector<ApacheProcess> processes;
  for (const pid_t pid : cmd::find_processes({"java"})) {
    auto command = parse_apache_command(split_proc_file(java_proc_path(pid, "cmdline"), '\0'));
    if (!command) continue;
    const auto identity = identify_process(pid);
    if (!identity) continue;  // it has exited

    // Only root can read the links in /proc of another user's process. Such a process is listed, with no directory.
    const std::string pid_namespace = read_link(java_proc_path(pid, "ns/pid"));
    const bool in_container = !pid_namespace.empty() && pid_namespace != own_namespace;
    if (in_container) continue;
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

    // Any user can start a process with this command line. kz takes options such as the JAAS file from the process that
    // it replaces, so it trusts only root and the server's own user.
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

  // Like the JVM, use CLASSPATH only if the command line has no class path.
  const std::vector<std::string> from_variable = split_class_path(setting_or(variables, "CLASSPATH"));
  find_main_jar(process, process.command.class_path.empty() ? from_variable : process.command.class_path, server);

  // The remaining files are under the control of the server's user, so read them with that user's permissions.
  const ActingAs reader(account);
  server.launch.environment = script_variables(variables, start_scripts_text(server.install, server.role));
  server.launch.kerberos_files = kerberos_files_of(server.launch, process.directory, account);
  read_stored_ids(server);
  return server;
}

Fallible<std::string> unit_of_apache_process(const ApacheProcess& process) {
  const pid_t pid = process.identity.pid;

  // Walk up through the shells and scripts that started the server. The first other ancestor may be a supervisor.
  std::vector<pid_t> own{pid};
  pid_t parent = parent_process(pid);
  while (parent > 1 && is_launcher(status_field(parent, "Name:"))) {
    own.push_back(parent);
    parent = parent_process(parent);
  }
  const std::string parent_name = status_field(parent, "Name:");
  if (is_supervisor(parent_name)) {
    return failure(fmt::format("{} supervises Apache's {} (process {}), and would restart it", parent_name,
                               role_name(process.command.role), pid),
                   "run the server with a systemd unit or with Apache's start script");
  }

  // systemd names the control group of a service after its unit. rc-local.service runs any commands at boot, so it is
  // not the server's own unit.
  const std::string group = control_group_of(pid);
  const std::string unit = std::filesystem::path(group).filename();
  if (!systemd_is_running() || !unit.ends_with(".service") || unit == "rc-local.service") return std::string();

  // A server that was started by hand may be in the group of sshd or cron. Stopping that unit would stop them too.
  const bool is_main_process = unit_property({.unit = unit}, "MainPID") == std::to_string(pid);
  if (!is_main_process && has_unrelated_process(group, own)) return std::string();
  if (group.contains("/user@")) {
    return failure(fmt::format("the user unit {} runs Apache's {}, and kz deploy manages only system units", unit,
                               role_name(process.command.role)),
                   "run the server with a system unit or with Apache's start script");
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

  // With dynamic reconfiguration, ZooKeeper keeps the members of the ensemble in a second file.
  if (const std::string dynamic = setting_or(settings, "dynamicConfigFile"); !dynamic.empty()) {
    const Settings members = parse_settings(read_text(absolute_from(install.directory, dynamic)).value_or(""));
    for (const auto& [key, value] : members) {
      if (is_ensemble_key(key)) settings[key] = value;
    }
  }

  // Returning the settings instead of the file's text drops the comments, which may be in any encoding.
  return properties_text(settings);
}

std::string apache_start_script(Role role, const std::string& home) {
  const std::vector<std::string> names =
      role == Role::kBroker
          ? std::vector<std::string>{"kafka-server-start.sh", "kafka-server-start"}
          : std::vector<std::string>{"zkServer.sh", "zookeeper-server-start.sh", "zookeeper-server-start"};
  for (const std::string& name : names) {
    std::string path = fmt::format("{}/bin/{}", home, name);
    if (!home.empty() && ::access(path.c_str(), X_OK) == 0) return path;
  }
  return {};
}

Fallible<void> check_apache_can_start(Role role, const ApacheInstall& install) {
  // Even the scripts that `make install` has kept would run kz, because they call the others by name.
  const auto is_kept = [](const std::string& name) { return name.ends_with(".before-kz"); };
  if (!install.home.empty() && std::ranges::any_of(list_directory(install.home + "/bin"), is_kept)) {
    return failure(fmt::format("kz's scripts have replaced Apache's in {}/bin", install.home),
                   "restore them with `make uninstall`");
  }
  if (!install.unit.empty()) {
    if (unit_property(install, "LoadState") == "loaded") return {};
    return failure(fmt::format("systemd cannot load {}", install.unit),
                   "restore it, or correct `unit` in cluster.toml");
  }
  if (apache_start_script(role, install.home).empty()) {
    return failure(fmt::format("{}/bin has no start script for Apache's {}", install.home, role_name(role)),
                   "restore Apache's installation, or correct `home` in cluster.toml");
  }
  Settings settings = parse_settings(read_apache_config(install).value_or(""));
  for (const auto& [key, value] : install.overrides) settings[key] = value;
  return check_no_variables(settings);
}

}  // namespace kz::deploy
