#include "cmd/dev/dev_verbs.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <cstdio>
#include <cstdlib>
#include <mutex>

#include "cmd/process/daemon.h"
#include "cmd/terminal/rows.h"
#include "core/base/failure.h"
#include "core/text/join.h"
#include "storage/fs.h"

namespace kz::cmd {
namespace {

using server::BrokerServer;
using server::DevServer;

int print_verb_error(const std::string& why) {
  std::fprintf(stderr, "kz dev: %s\n", why.c_str());
  return 1;
}

std::string names_of(const std::vector<DevServer::Broker>& brokers) {
  std::string out;
  for (size_t i = 0; i < brokers.size(); ++i) {
    append_separated(out, i + 1 == brokers.size() ? " and " : ", ", std::to_string(brokers[i].id));
  }
  return out;
}

std::string status_of(const DevServer& dev, const std::string& host) {
  std::string out = fmt::format("ZooKeeper  {}:{}\n", host, dev.zookeeper_port());
  for (const DevServer::Broker& b : dev.brokers()) {
    out += fmt::format("broker {}   {}:{}  {}\n", b.id, host, b.port, b.running ? "running" : "stopped");
  }
  return out;
}

// The same information as status_of(), as a JSON array of rows for print_servers().
std::string servers_of(const DevServer& dev, const std::string& host) {
  using boost::json::array;
  array rows;
  rows.push_back(array{"zookeeper", nullptr, host, dev.zookeeper_port(), "running"});
  for (const DevServer::Broker& b : dev.brokers()) {
    rows.push_back(array{"broker", b.id, host, b.port, b.running ? "running" : "stopped"});
  }
  return boost::json::serialize(rows);
}

int print_servers(const std::string& response, Format format) {
  static constexpr Column kColumns[] = {{"server"}, {"broker"}, {"host"}, {"port"}, {"state"}};
  Rows rows(format, kColumns);
  const boost::json::value servers = boost::json::parse(response);
  for (const boost::json::value& row : servers.as_array()) rows.add_values(row.as_array());
  Output out;
  rows.print(out);
  return finish_output(out, 0);
}

// Restarts the brokers one after the other, and starts those that are stopped.
DevResponse restart_brokers(DevServer& dev, const std::string& host, const std::vector<DevServer::Broker>& brokers) {
  std::string out;
  for (const DevServer::Broker& b : brokers) {
    if (b.running) dev.stop_broker(b.id, BrokerServer::End::kClean);
    KZ_RETURN_IF_ERROR(dev.start_broker(b.id));
    out += fmt::format("broker {} restarted on {}:{}\n", b.id, host, b.port);
  }
  return out;
}

// Returns the default data directories in which a kz dev is currently running.
std::vector<std::string> running_by_default() {
  const std::string base = default_dev_directory(1);
  const size_t slash = base.rfind('/');
  const std::string folder = base.substr(0, slash);
  std::vector<std::string> out;
  for (const std::string& name : storage::posix_fs().list(folder).value_or(std::vector<std::string>())) {
    const std::string path = folder + "/" + name;
    const bool ours = path == base || (path.starts_with(base + "-") &&
                                       path.find_first_not_of("0123456789", base.size() + 1) == std::string::npos);
    if (ours && send_dev_request(path, {"status"})) out.push_back(path);
  }
  std::ranges::sort(out);
  return out;
}

Fallible<std::string> find_running(const Parsed& parsed) {
  if (!parsed.get("data-dir").empty()) return parsed.get("data-dir");
  if (parsed.has("brokers")) return default_dev_directory(parsed.number32("brokers"));
  const std::vector<std::string> running = running_by_default();
  if (running.size() == 1) return running.front();
  if (running.empty()) {
    return failure("not running in " + default_dev_directory(1) +
                   " or any other default directory (dev-N); specify the directory with --data-dir");
  }
  return failure("several instances are running", "choose one with --data-dir: " + join(running, ", "));
}

}  // namespace

std::string default_dev_directory(int brokers) {
  const std::string suffix = brokers == 1 ? "" : "-" + std::to_string(brokers);
  if (const char* data = std::getenv("XDG_DATA_HOME"); data != nullptr && *data != 0) {
    return std::string(data) + "/kz/dev" + suffix;
  }
  if (const char* home = std::getenv("HOME"); home != nullptr && *home != 0) {
    return std::string(home) + "/.local/share/kz/dev" + suffix;
  }
  return "/tmp/kz-dev-" + std::to_string(::getuid()) + suffix;
}

int run_dev_verb(const Invocation& invocation, const Parsed& parsed) {
  std::vector<std::string> words = parsed.words();
  words.insert(words.begin(), invocation.verb);
  const auto directory = find_running(parsed);
  if (!directory) return print_verb_error(directory.error().text());
  const auto response =
      send_dev_request(*directory, parsed.has("output") ? std::vector<std::string>{"servers"} : words);
  if (!response) return print_verb_error("not running in " + *directory);
  if (!*response) return print_verb_error(response->error().text());
  if (parsed.has("output")) return print_servers(**response, format_of(parsed.get("output")));
  std::fputs((*response)->c_str(), stdout);
  return 0;
}

std::optional<DevResponse> handle_dev_verb(DevServer& dev, const std::string& host,
                                           const std::vector<std::string>& words) {
  const std::string verb = words.empty() ? "" : words[0];
  if (verb == "status") return status_of(dev, host);
  if (verb == "servers") return servers_of(dev, host);
  if (verb == "stop" && words.size() == 1) {
    request_stop();
    return std::nullopt;
  }
  // The control channel and the web console call this concurrently, and a broker must not be stopped twice.
  static std::mutex one_at_a_time;
  const std::lock_guard held(one_at_a_time);
  const std::vector<DevServer::Broker> brokers = dev.brokers();
  if (verb == "restart" && words.size() == 1) return restart_brokers(dev, host, brokers);
  if (words.size() < 2) return failure(verb + " requires a broker id; available: " + names_of(brokers));
  const auto found = std::ranges::find(brokers, words[1], [](const auto& b) { return std::to_string(b.id); });
  if (found == brokers.end()) {
    return failure(fmt::format("there is no broker {}; available: {}", words[1], names_of(brokers)));
  }
  const BrokerId id = found->id;
  if (verb == "restart") return restart_brokers(dev, host, {*found});
  if (verb == "start") {
    if (found->running) return fmt::format("broker {} is already running\n", id);
    KZ_RETURN_IF_ERROR(dev.start_broker(id));
    return fmt::format("broker {} started on {}:{}\n", id, host, found->port);
  }
  if (!found->running) return fmt::format("broker {} is already stopped\n", id);
  if (verb != "stop" && verb != "kill") return failure("unknown subcommand '" + verb + "'");
  dev.stop_broker(id, verb == "stop" ? BrokerServer::End::kClean : BrokerServer::End::kKilled);
  return fmt::format("broker {} {}\n", id, verb == "stop" ? "stopped" : "killed");
}

}  // namespace kz::cmd
