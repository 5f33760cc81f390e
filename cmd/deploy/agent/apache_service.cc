#include "cmd/deploy/agent/apache_service.h"

#include <fmt/format.h>
#include <signal.h>
#include <unistd.h>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <chrono>
#include <filesystem>
#include <string>
#include <utility>

#include "cmd/checks/addresses.h"
#include "cmd/deploy/agent/apache_process.h"
#include "cmd/deploy/agent/daemon_service.h"
#include "cmd/deploy/agent/systemd.h"
#include "cmd/deploy/model/layout.h"
#include "cmd/deploy/planning/topology.h"
#include "cmd/deploy/system/files.h"
#include "core/base/result.h"
#include "core/text/text.h"

namespace kz::deploy {
namespace {

// How long after a start the JVM may take to appear, once the script has returned and while the unit is active.
constexpr std::chrono::seconds kJvmAppearsAfterScript{10};
constexpr std::chrono::seconds kJvmAppearsInUnit{120};
// A broker's unit often requires ZooKeeper's. Without this, stopping one would stop the other.
constexpr const char* kOnlyThisUnit = "--job-mode=ignore-requirements";

std::string saved_apache_path(const HostSpec& host, Role role) { return role_dir(host, role) + "/apache.json"; }

class ApacheService final : public Service {
 public:
  ApacheService(LocalServer local, ApacheInstall apache) : server_(std::move(local)), install_(std::move(apache)) {}

  std::string name() const override { return "apache"; }

  Fallible<ServiceState> state() override {
    if (!process_) process_ = find_apache_process(server_.role, install_);
    if (process_ && is_alive(process_->identity)) return state_of_process();
    if (std::exchange(process_, std::nullopt)) started_at_.reset();
    ServiceState current;
    if (!install_.unit.empty()) {
      KZ_TRY(current, unit_state(install_.unit));
    }
    const bool unit_active = current.phase != ServicePhase::kStopped;
    if (started_at_ &&
        std::chrono::steady_clock::now() - *started_at_ < (unit_active ? kJvmAppearsInUnit : kJvmAppearsAfterScript)) {
      current.phase = ServicePhase::kStarting;
    } else if (current.phase != ServicePhase::kStopping && !(stopping_ && unit_active)) {
      // The unit of an init script stays active after its server has exited.
      current.phase = ServicePhase::kStopped;
    }
    current.pid = 0;
    return current;
  }

  Fallible<void> enable() override {
    if (install_.unit.empty()) return {};
    KZ_TRY(const bool removed, remove_path(drop_in_path()));
    if (!removed) return {};
    ::rmdir(drop_in_dir().c_str());  // only if it is empty
    KZ_RETURN_IF_ERROR(systemctl({"daemon-reload"}));
    return {};
  }

  Fallible<void> disable() override {
    if (install_.unit.empty()) return {};
    KZ_TRY(const bool written, block_while_exists(drop_in_path()));
    if (!written) return {};
    KZ_RETURN_IF_ERROR(systemctl({"daemon-reload"}));
    // Many units count the JVM's exit status after SIGTERM as a failure.
    (void)systemctl({"reset-failed", install_.unit});
    return {};
  }

  Fallible<void> follow_selection() override {
    if (!install_.unit.empty()) KZ_RETURN_IF_ERROR(block_while_exists(current_binary(server_.host, server_.role)));
    return {};
  }

  Fallible<void> start() override {
    stopping_ = false;
    launch_.reset();
    process_ = find_apache_process(server_.role, install_);
    if (!process_ && install_.unit.empty()) {
      KZ_RETURN_IF_ERROR(run_start_script());
    } else if (!process_) {
      (void)systemctl({"reset-failed", install_.unit});  // also resets the limit on the rate of starts
      KZ_RETURN_IF_ERROR(systemctl({"restart", "--no-block", kOnlyThisUnit, install_.unit}));
    }
    started_at_ = std::chrono::steady_clock::now();
    return {};
  }

  Fallible<void> stop(bool kill) override {
    if (!process_) process_ = find_apache_process(server_.role, install_);
    if (process_ && !stopping_) KZ_RETURN_IF_ERROR(save_launch(*process_));
    if (!path_exists(saved_apache_path(server_.host, server_.role))) {
      const ApacheServer stopped = describe_apache_server(server_.host, server_.role, install_);
      if (!stopped.launch.version.empty()) KZ_RETURN_IF_ERROR(save_apache_server(server_.host, stopped));
    }
    stopping_ = true;
    started_at_.reset();
    if (!install_.unit.empty()) {
      // After a migration, the operator may have deleted the unit.
      const auto stopped = systemctl({"stop", "--no-block", kOnlyThisUnit, install_.unit});
      if (process_) KZ_RETURN_IF_ERROR(stopped);
    } else if (process_) {
      remove_pid_file();
    }
    // The process may have been started by hand, outside of its unit. Apache's stop scripts would also stop the other
    // servers of this machine.
    if (process_) return signal_process(process_->identity, kill ? SIGKILL : SIGTERM);
    return {};
  }

  Fallible<LogChunk> read_log(int32_t line_count, const std::string& cursor) override {
    if (!launch_) launch_ = describe_apache_server(server_.host, server_.role, install_).launch;
    if (launch_->log_file.empty() && !install_.unit.empty()) return read_journal(install_.unit, line_count, cursor);
    if (launch_->log_file.empty())
      return failure("the log file of Apache's " + std::string(role_name(server_.role)) + " is not known");
    KZ_TRY(const Account account, find_account(install_.user));
    return read_log_file(launch_->log_file, account, line_count, cursor);
  }

 private:
  std::string drop_in_dir() const { return "/etc/systemd/system/" + install_.unit + ".d"; }
  std::string drop_in_path() const { return drop_in_dir() + "/replaced-by-kz.conf"; }

  // Keeps the unit from starting while `path` exists. Returns false if nothing changed.
  Fallible<bool> block_while_exists(const std::string& path) const {
    KZ_RETURN_IF_ERROR(make_directory(drop_in_dir()));
    const std::string text = fmt::format(
        "# Written by kz deploy. kz has replaced this server, and uses its ports and its data.\n"
        "# `kz deploy rollback --apache` removes this file.\n"
        "[Unit]\nRequiresMountsFor=\"{0}\"\nConditionPathExists=!{0}\n",
        path);
    return write_text(drop_in_path(), text);
  }

  // zkServer.sh takes any process with the id in this file for the server.
  void remove_pid_file() const {
    const auto account = find_account(install_.user);
    if (server_.role != Role::kZooKeeper || !server_.host.zookeeper || !account) return;
    const ActingAs owner(*account);
    ::unlink((server_.host.zookeeper->data_dir + "/zookeeper_server.pid").c_str());
  }

  bool is_listening() const {
    const HostSpec& host = server_.host;
    if (!host.has(server_.role)) return true;
    const uint16_t port = server_.role == Role::kBroker ? host.broker->port : host.zookeeper->client_port;
    return cmd::probe_addresses({{host.address, port}}, false).front().reached();
  }

  ServiceState state_of_process() {
    if (!launch_) launch_ = describe_apache_server(server_.host, server_.role, install_).launch;
    if (started_at_ && is_listening()) started_at_.reset();
    ServiceState current{.phase = ServicePhase::kRunning, .pid = process_->identity.pid, .version = launch_->version};
    if (!stopping_ && !started_at_) return current;
    current.phase = stopping_ ? ServicePhase::kStopping : ServicePhase::kStarting;
    // The growth of the log is the only sign of progress, as in log recovery.
    std::error_code unknown;
    const uintmax_t log_bytes = std::filesystem::file_size(launch_->log_file, unknown);
    if (!unknown) current.detail = fmt::format("its log has {} bytes", log_bytes);
    return current;
  }

  Fallible<void> save_launch(const ApacheProcess& process) {
    KZ_TRY(const ApacheServer running, inspect_apache_process(process));
    launch_ = running.launch;
    // Never stop what cannot be started again.
    KZ_RETURN_IF_ERROR(check_apache_can_start(server_.role, install_));
    if (install_.unit.empty()) KZ_RETURN_IF_ERROR(start_program(running.launch));
    return save_apache_server(server_.host, running);
  }

  Fallible<Program> start_program(const ApacheLaunch& saved) const {
    KZ_RETURN_IF_ERROR(check_apache_can_start(server_.role, install_));
    const std::string script = apache_start_script(server_.role, install_.home);
    const auto variables = with_secrets(install_.environment, saved.environment);
    const auto overrides = with_secrets(install_.overrides, saved.overrides);
    if (!variables || !overrides) {
      return failure(fmt::format("Apache's {} needs a secret that is neither in cluster.toml nor saved on this host",
                                 role_name(server_.role)),
                     "start the server by hand this once");
    }
    Program program;
    program.argv = {script, script.contains("/bin/zkServer.sh") ? "start" : "-daemon", install_.config};
    for (const auto& [key, value] : *overrides) {
      program.argv.emplace_back("--override");
      program.argv.push_back(fmt::format("{}={}", key, value));
    }
    KZ_TRY(program.account, find_account(install_.user));
    program.environment = daemon_environment(*program.account, *variables);
    program.directory = install_.directory;
    program.attachment = Attachment::kOwnSession;
    return program;
  }

  Fallible<void> run_start_script() {
    KZ_TRY(const Program program, start_program(describe_apache_server(server_.host, server_.role, install_).launch));
    remove_pid_file();
    KZ_TRY(const ProgramResult result, run_program(program));
    if (result.status == 0) return {};
    return failure(
        fmt::format("{} exited with status {}: {}", program.argv[0], result.status, trim(result.err + result.out)));
  }

  const LocalServer server_;
  const ApacheInstall install_;
  std::optional<ApacheProcess> process_;
  std::optional<ApacheLaunch> launch_;
  std::optional<std::chrono::steady_clock::time_point> started_at_;  // set from start() until the server listens
  bool stopping_ = false;
};

}  // namespace

std::unique_ptr<Service> make_apache_service(const LocalServer& server, const ApacheInstall& install) {
  return std::make_unique<ApacheService>(server, install);
}

Fallible<void> save_apache_server(const HostSpec& host, const ApacheServer& server) {
  KZ_RETURN_IF_ERROR(make_directory(role_dir(host, server.role)));
  KZ_RETURN_IF_ERROR(write_text(
      saved_apache_path(host, server.role),
      boost::json::serialize(boost::json::value_from(ApacheServer{.role = server.role, .launch = server.launch})),
      {.permissions = 0600}));
  const std::string id = launch_sources_id(server.role, *apache_install(host, server.role));
  KZ_RETURN_IF_ERROR(write_text(saved_apache_path(host, server.role) + ".sources", id, {.permissions = 0600}));
  return {};
}

bool is_saved_launch_outdated(const HostSpec& host, Role role, const ApacheInstall& install) {
  const std::optional<std::string> id = read_text(saved_apache_path(host, role) + ".sources");
  return id && !find_apache_process(role, install) && *id != launch_sources_id(role, install);
}

ApacheServer describe_apache_server(const HostSpec& host, Role role, const ApacheInstall& install) {
  if (const auto process = find_apache_process(role, install)) {
    if (auto running = inspect_apache_process(*process)) return std::move(*running);
  }
  boost::system::error_code invalid;
  const boost::json::value json = boost::json::parse(read_text(saved_apache_path(host, role)).value_or(""), invalid);
  ApacheServer saved = invalid ? ApacheServer() : decode_message<ApacheServer>(json).value_or(ApacheServer());
  saved.role = role;
  if (saved.launch.version.empty()) saved.launch = launch_of_stopped_server(role, install).value_or(saved.launch);
  saved.config = read_apache_config(install).value_or("");
  return saved;
}

}  // namespace kz::deploy
