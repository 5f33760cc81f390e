#include "cmd/dev/dev_run.h"

#include <errno.h>
#include <fmt/format.h>
#include <atomic>
#include <boost/json/serialize.hpp>
#include <cstdio>

#include "cmd/checks/machine.h"
#include "cmd/cli/config_toml.h"
#include "cmd/dev/cluster/file_descriptors.h"
#include "cmd/dev/dev_admin.h"
#include "cmd/dev/dev_command_line.h"
#include "cmd/dev/dev_console.h"
#include "cmd/dev/dev_verbs.h"
#include "cmd/dev/ephemeral.h"
#include "cmd/dev/leader_change_log.h"
#include "cmd/environment/dev_login.h"
#include "cmd/process/container_user.h"
#include "cmd/process/daemon.h"
#include "cmd/process/logging.h"
#include "cmd/process/shutdown_deadline.h"
#include "core/base/error_text.h"
#include "core/text/escape.h"
#include "core/text/host_port.h"
#include "core/text/join.h"
#include "storage/fs.h"

namespace kz::cmd {
namespace {

constexpr uint16_t kToolsDefaultPort = 9092;

// `kz` is the command by which the user started this program. `endpoints` has a line for each further service.
void print_banner(const std::string& kz, dev::DevCluster& running, const std::string& endpoints, const char* log) {
  const dev::DevOptions& options = running.options();
  const dev::Snapshot now = running.snapshot();
  const std::string name = options.client_host();
  const std::string addresses = dev::addresses_of(now.brokers, name);
  const bool cluster = options.brokers > 1;
  // Without an address, the commands would go to the current context, or else to the default port.
  const bool by_default =
      options.port == kToolsDefaultPort && (name == "127.0.0.1" || name == "localhost") && current_context().empty();
  const std::string server = by_default ? "" : " -b " + shell_quote_for_display(addresses);
  const auto url = [&](const auto& s) {
    return "http://" + host_port_text(options.local_host(), s.metrics_port) + "/metrics";
  };
  const std::string metrics =
      fmt::format("metrics on {}, ZooKeeper on {}\n", join(now.brokers, ", ", url), join(now.zookeepers, ", ", url));
  fmt::print("kz dev started: ZooKeeper on {}, {} on {}\n{}{}data in {}{}\n\n",
             dev::addresses_of(now.zookeepers, options.host),
             cluster ? "brokers 0 to " + std::to_string(options.brokers - 1) : "broker", addresses,
             options.metrics_port ? metrics : "", endpoints, options.data_dir, log);
  fmt::print(
      "Try:\n"
      "  {0} topics create hello -p 3{1}\n"
      "  echo world | {0} produce hello{1}\n"
      "  {0} consume hello{1}\n",
      kz, server);
  if (cluster) {
    const std::string where = options.data_dir == default_dev_directory(options.brokers, options.zookeepers)
                                  ? ""
                                  : " --data-dir " + shell_quote_for_display(options.data_dir);
    fmt::print(
        "  {0} dev stop 1{1}        # also: start, kill, pause, isolate, fault, status\n"
        "  {0} topics describe hello{2}\n",
        kz, where, server);
  }
  std::printf("\nPress Ctrl-C to stop. The data is kept.\n");
  std::fflush(stdout);
}

// Whether another process is listening on one of the requested ports.
bool has_port_conflict(const dev::DevOptions& options) {
  const auto in_use = [&](uint16_t first, int count) {
    for (int i = 0; first != 0 && i < count; ++i) {
      if (is_port_taken(options.host, static_cast<uint16_t>(first + i))) return true;
    }
    return false;
  };
  return in_use(options.zookeeper_port, options.zookeepers) || in_use(options.port, options.brokers) ||
         in_use(options.metrics_port.value_or(0), options.brokers + options.zookeepers);
}

// The ways to reach a running cluster, other than its servers' ports.
class DevFrontends {
 public:
  explicit DevFrontends(dev::DevCluster& cluster) : cluster_(cluster), api_(cluster) {}
  ~DevFrontends() { api_.close(); }  // first, because the requests respond through the other members

  // Returns the lines for the banner. `stoppers` receives the clients that wait for the end of the cluster.
  Fallible<std::string> open(const Parsed& parsed, const DevCommandLine& line,
                             std::vector<DevControl::Respond>& stoppers) {
    const dev::DevOptions& options = cluster_.options();
    std::string banner;
    if (line.console) {
      if (auto started = start_dev_console(cluster_, api_, line.ui_port)) {
        console_ = std::move(*started);
        banner += dev_console_lines(*console_);
      } else {
        print_dev_error("the web console is not available: " + started.error().text());
      }
    }
    if (line.api_port) {
      const HostPort address{parsed.get("api-host"), *line.api_port};
      // Only an explicit option opens the API to other users. --ephemeral implies one for the owner.
      const DevApiAccess access = parsed.has("api-port") ? DevApiAccess::kEveryone : DevApiAccess::kOwner;
      KZ_TRY(http_, with_context(start_dev_api(options, api_, address, access), "--api-port"));
      banner += "HTTP API on " + api_url() + "\n";
    }
    std::string login;
    if (const auto& security = cluster_.security()) {
      KZ_TRY(login, with_context(storage::posix_fs().read_file(security->java_file), security->java_file));
      banner += "TLS and SCRAM settings in " + security->java_file + " and librdkafka.properties\n";
    }
    if (options.secure || (options.brokers > 1 && options.port == kToolsDefaultPort)) {
      login_.emplace(dev::addresses_of(cluster_.snapshot().brokers, options.client_host()),
                     [this, login] { return login + running_brokers_property(); });
    }
    auto control = DevControl::listen(options.data_dir, [this, &stoppers](const DevControl::Request& request) {
      if (request.line != "stop") return handle_dev_verb(api_, request);
      stoppers.push_back(request.respond);
      request_stop();
    });
    if (control) {
      control_ = std::move(*control);
    } else {
      print_dev_error(fmt::format("{}/control: {}; `kz dev status` and the other verbs will not reach this instance",
                                  options.data_dir, error_text(control.error())));
    }
    return banner;
  }

  // Requires --api-port.
  std::string api_url() const { return http_->url() + "api/dev"; }
  // The line that --ephemeral prints in place of the banner.
  std::string ready_line(const std::string& log_file) {
    boost::json::object out = dev::cluster_status(cluster_);
    out.insert({{"api_url", api_url()},
                {"api_token", dev_api_token()},
                {"console_url", console_ ? boost::json::value(console_->url()) : boost::json::value()},
                {"data_dir", cluster_.options().data_dir},
                {"log_file", log_file}});
    return boost::json::serialize(out) + "\n";
  }

 private:
  // Empty while the tools' default address works, and if no other would.
  std::string running_brokers_property() {
    auto brokers = cluster_.snapshot().brokers;
    if (brokers.front().healthy()) return "";
    std::erase_if(brokers, std::not_fn(&dev::ServerStatus::healthy));
    return brokers.empty() ? "" : "bootstrap.servers=" + dev::addresses_of(brokers, cluster_.options().client_host());
  }

  dev::DevCluster& cluster_;
  dev::DevApi api_;
  std::unique_ptr<ui::Console> console_, http_;
  std::optional<DevLoginServer> login_;
  std::unique_ptr<DevControl> control_;
};

}  // namespace

int run_dev(const Invocation& invocation, const Parsed& parsed) {
  auto line = read_dev_command_line(parsed);
  if (!line) return print_dev_error(line.error().text());
  dev::DevOptions& options = line->options;
  std::atomic<bool> failed = false, stopping = false;
  options.on_fatal = [&failed](const std::string& why) {
    if (!failed.exchange(true)) print_dev_error(why);
    request_stop();
  };
  options.give_up = [&stopping] { return stopping || stop_requested(); };

  if (const auto enough = dev::check_file_descriptor_limit(options); !enough)
    return print_dev_error(enough.error().text());
  hold_stop_signals();
  std::optional<dev::EphemeralDirectory> temporary;  // outlives the servers
  if (options.ephemeral) {
    if (const auto watched = dev::stop_when_input_closes(); !watched) return print_dev_error(watched.error().text());
    const auto created = temporary.emplace().create();
    if (!created) return print_dev_error(created.error().text());
    options.data_dir = *created;
  }
  if (!prepare_server_in_image({options.data_dir})) return 1;

  std::string log;
  if (!parsed.has("verbose")) {
    // The log file is in the data directory, so verify and mark the directory before logging starts. --fresh is applied
    // here, because applying it later would delete the log file.
    auto lock = dev::prepare_directory(options);
    if (!lock) return print_dev_error(lock.error().text());
    options.fresh = false;
    log = options.data_dir + "/kz-dev.log";
  }
  start_server_logging({.console = log.empty(), .file = log});
  // An unusable audit log prevents the start. start_dev_console() reports the other invalid settings.
  if (const auto settings = ui::read_settings(Parsed()); settings && line->console) {
    if (const auto opened = ui::AuditLog::open(settings->audit_log); !opened) {
      stop_logging();
      return print_dev_error(opened.error().text());
    }
  }

  auto cluster = dev::DevCluster::start(options);
  if (!cluster) {
    stop_logging();
    if (stop_requested()) return failed ? 1 : 128 + wait_for_stop_signal();
    std::string why = cluster.error().text();
    if (has_port_conflict(options)) {
      why = why.substr(0, why.find_last_not_of('.') + 1) +
            " (--port 0, --zookeeper-port 0 and --metrics-port 0 pick free ports)";
    }
    return print_dev_error(why);
  }
  if (const auto created = dev::create_topics(**cluster, line->topics); !created)
    return print_dev_error(created.error().text());
  dev::print_lost_logs(**cluster);

  std::optional<LeaderChangeLog> leader_changes;
  if (options.ephemeral) leader_changes.emplace(**cluster);
  std::vector<DevControl::Respond> stoppers;
  std::optional<DevFrontends> frontends(**cluster);
  const auto endpoints = frontends->open(parsed, *line, stoppers);
  if (!endpoints) return print_dev_error(endpoints.error().text());
  if (options.ephemeral) {
    std::fputs(frontends->ready_line(log).c_str(), stdout);
    std::fflush(stdout);
  } else {
    const bool in_path = std::string_view(program_invocation_name).find('/') == std::string_view::npos;
    print_banner(in_path ? "kz" : shell_quote_for_display(invocation.called_path), **cluster, *endpoints,
                 log.empty() ? "" : " (log file: kz-dev.log)");
  }

  wait_for_stop_signal();
  const ShutdownDeadline deadline(kShutdownTimeout, "The next start recovers the logs");
  stopping = true;
  frontends.reset();
  leader_changes.reset();
  cluster->reset();
  temporary.reset();
  for (const auto& respond : stoppers) respond("kz dev has stopped\n");
  return failed ? 1 : 0;
}

}  // namespace kz::cmd
