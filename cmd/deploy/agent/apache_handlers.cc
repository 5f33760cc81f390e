#include "cmd/deploy/agent/apache_handlers.h"

#include <fmt/format.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <cerrno>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "cmd/deploy/agent/apache_files.h"
#include "cmd/deploy/agent/apache_process.h"
#include "cmd/deploy/agent/daemon_service.h"
#include "cmd/deploy/agent/systemd.h"
#include "cmd/deploy/model/layout.h"
#include "cmd/deploy/planning/apache_config.h"
#include "cmd/deploy/planning/migration.h"
#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/planning/topology.h"
#include "cmd/deploy/system/files.h"
#include "core/base/result.h"
#include "core/text/join.h"
#include "core/text/text.h"

namespace kz::deploy {
namespace {

// kz doctor reads the configuration from memory, so that no file with its secrets is left behind.
constexpr std::string_view kDoctorInput = "/proc/self/fd/0";

Fallible<ApacheMachine> find_apache_servers(AgentSession&, const FindApacheServers&) {
  ApacheMachine machine;
  machine.identity = read_text("/proc/sys/kernel/random/boot_id").value_or("") + read_link("/proc/self/ns/pid");
  for (const ApacheProcess& process : list_apache_processes()) {
    KZ_TRY(ApacheServer server, inspect_apache_process(process));
    KZ_TRY(server.install.unit, unit_of_apache_process(process));
    if (server.install.unit.empty() && server.install.home.empty()) {
      return failure(fmt::format("Apache's {} (process {}) has no systemd unit, and no start script near its jars",
                                 role_name(server.role), process.identity.pid),
                     "kz deploy needs one of the two to start the server again");
    }
    machine.servers.push_back(std::move(server));
  }
  return machine;
}

// Replaces each kDoctorInput, and the line number after it, with the name of the file that the operator knows.
std::string with_config_name(std::string text, const std::string& config) {
  for (size_t at = 0; (at = text.find(kDoctorInput, at)) != std::string::npos; at += config.size()) {
    size_t end = at + kDoctorInput.size();
    const size_t after_digits = std::min(text.find_first_not_of("0123456789", end + 1), text.size());
    if (after_digits > end + 1 && text[end] == ':') end = after_digits;
    text.replace(at, end - at, config);
  }
  return text;
}

// Returns the problems and the warnings.
Fallible<cmd::Findings> run_doctor_for(const Release& release, const ApacheInstall& install, bool offline) {
  const FileDescriptor input(::memfd_create("config", MFD_CLOEXEC));
  const std::string& config = release.files.at(config_file_name(release.role));
  if (!input || ::write(input.get(), config.data(), config.size()) != std::ssize(config)) {
    return file_failure("write", "the input of kz doctor", errno);
  }
  KZ_TRY(const FileDescriptor binary, copy_own_executable());
  Program program;
  // kz doctor recognizes a running ZooKeeper server by the name of its file.
  program.argv = {fmt::format("/proc/self/fd/{}", binary.get()), "doctor", "-o", "json",
                  release.role == Role::kBroker ? std::string(kDoctorInput) : install.config};
  if (offline) program.argv.emplace_back("--offline");
  KZ_TRY(program.account, find_account(release.user));
  program.environment = daemon_environment(*program.account, release.environment);
  program.directory = path_exists(release.directory) ? release.directory : "/";  // the staging creates it
  program.input = input.get();
  KZ_TRY(const ProgramResult result, run_program(std::move(program), std::chrono::minutes(30)));

  boost::system::error_code invalid;
  const boost::json::value json = boost::json::parse(result.out, invalid);
  if (invalid) return failure(fmt::format("kz doctor exited with status {}: {}", result.status, trim(result.err)));
  KZ_TRY(const auto rows, decode_message<std::vector<Settings>>(json));
  cmd::Findings findings;
  for (const Settings& row : rows) {
    const auto column = [&](const char* name) { return with_config_name(setting_or(row, name), install.config); };
    if (column("level") == cmd::level_name(cmd::Level::kNote)) continue;
    const bool warning = column("level") == cmd::level_name(cmd::Level::kWarning);
    findings.push_back(
        {warning ? cmd::Level::kWarning : cmd::Level::kProblem, column("where"), column("finding"), column("remedy")});
  }
  return findings;
}

bool mentions_start_script(const std::string& path, Role role) {
  std::istringstream lines(read_text(path, size_t{1} << 20).value_or(""));
  for (std::string line; std::getline(lines, line);) {
    if (trim(line).starts_with('#')) continue;
    if (role == Role::kBroker ? line.contains("kafka-server-start")
                              : line.contains("zkServer.sh") || line.contains("zookeeper-server-start")) {
      return true;
    }
  }
  return false;
}

// Returns the files, other than the server's own unit, that may start Apache's server at boot or periodically.
std::vector<std::string> other_starters(Role role, const ApacheInstall& install) {
  std::vector<std::string> paths{"/etc/crontab", "/etc/rc.local"};
  for (const std::string directory :
       {"/etc/cron.d/", "/etc/init.d/", "/etc/monit/conf.d/", "/etc/supervisor/conf.d/", "/etc/supervisord.d/",
        "/etc/systemd/system/multi-user.target.wants/", "/var/spool/cron/", "/var/spool/cron/crontabs/"}) {
    for (const std::string& name : list_directory(directory)) {
      if (name != install.unit && name + ".service" != install.unit) paths.push_back(directory + name);
    }
  }
  std::erase_if(paths, [&](const std::string& path) { return !mentions_start_script(path, role); });
  return paths;
}

Fallible<cmd::Findings> check_replacement(AgentSession& session, const CheckReplacement& request) {
  const Role role = request.release.role;
  const ApacheInstall* install = session.host.has(role) ? apache_install(session.host, role) : nullptr;
  if (install == nullptr || !request.release.files.contains(config_file_name(role))) {
    return failure(fmt::format("the {} was not adopted from Apache", role_name(role)));
  }
  KZ_TRY(cmd::Findings findings, run_doctor_for(request.release, *install, request.offline));
  for (const std::string& path : other_starters(role, *install)) {
    findings.push_back({cmd::Level::kWarning, path, "this file may start Apache's server while kz uses its data",
                        "disable it before the next reboot"});
  }
  if (install->unit.empty()) return findings;

  const std::string drop_in_dir = "/etc/systemd/system/" + unit_name(session.cluster.name, session.host, role) + ".d/";
  std::string drop_ins;
  for (const std::string& name : list_directory(drop_in_dir)) {
    if (name.ends_with(".conf") && !request.release.unit.empty())
      drop_ins += read_text(drop_in_dir + name).value_or("") + "\n";
  }
  KZ_TRY(const std::string unit, systemctl({"cat", "--", install->unit}));
  if (const auto dropped = dropped_directives(session.host, *install, unit, request.release.unit, drop_ins);
      !dropped.empty()) {
    findings.push_back({cmd::Level::kProblem, install->unit, "kz's unit would not have " + join(dropped, ", "),
                        "set these directives in " + drop_in_dir + "local.conf, or remove them from Apache's unit"});
  }

  // systemd enforces BindsTo= even for a job that ignores requirements.
  KZ_TRY(const std::string shown, systemctl({"show", "--property=BoundBy", install->unit}));
  if (const std::string bound = setting_or(parse_settings(shown), "BoundBy"); !bound.empty()) {
    findings.push_back({cmd::Level::kProblem, install->unit, "stopping this unit also stops " + bound,
                        "replace BindsTo= with Wants= there, and run `systemctl daemon-reload`"});
  }
  return findings;
}

}  // namespace

void add_apache_handlers(Handlers& handlers) {
  handlers.add<FindApacheServers>(Access::kRead, find_apache_servers);
  handlers.add<CheckReplacement>(Access::kRead, check_replacement);
  handlers.add<CopyApacheFiles>(Access::kChange, copy_apache_files);
}

}  // namespace kz::deploy
