#include "cmd/server/dev_server.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <mutex>
#include <ranges>
#include <thread>

#include "cmd/process/close_session.h"
#include "cmd/process/memory_limits.h"
#include "cmd/server/kafka/session_file.h"
#include "cmd/server/zookeeper/zookeeper.h"
#include "core/base/error_text.h"
#include "net/reactor.h"

namespace kz::server {
namespace {

constexpr const char* kMarker = ".kz-dev";
constexpr const char* kOrigin = "its own settings";  // where a message says that a value comes from
constexpr const char* kMarkerText = "This directory was made by `kz dev`; `kz dev --fresh` empties it.\n";

std::string problem(const std::string& what, const Error& e) { return fmt::format("{}: {}", what, error_text(e)); }

std::string broker_folder(int brokers, BrokerId id) { return brokers == 1 ? "kafka" : fmt::format("kafka-{}", id); }

// For how many brokers the directory was made; 0: none had a folder there yet.
int brokers_of(const std::vector<std::string>& names) {
  int found = 0;
  for (const std::string& name : names) {
    int id = 0;
    if (name == "kafka") found = std::max(found, 1);
    if (!name.starts_with("kafka-")) continue;
    const auto [end, error] = std::from_chars(name.data() + 6, name.data() + name.size(), id);
    if (error == std::errc{} && end == name.data() + name.size()) found = std::max(found, id + 1);
  }
  return found;
}

// A key of --config that dev decides itself is dropped; what is absent gets the default of one machine.
void apply_defaults(broker::ServerProperties& properties, const DevOptions& options, const DevServer::Broker& broker,
                    uint16_t zookeeper_port) {
  broker::ConfigMap decided{
      {"zookeeper.connect", fmt::format("{}:{}", options.host, zookeeper_port)},
      {"listeners", fmt::format("PLAINTEXT://{}:{}", options.host, broker.port)},
      {"log.dirs", options.data_dir + "/" + broker_folder(options.brokers, broker.id)},
  };
  if (options.brokers > 1) decided["broker.id"] = std::to_string(broker.id);
  if (options.metrics_port) decided["kz.metrics.port"] = std::to_string(broker.metrics_port);
  properties.add(kOrigin, decided);
  properties.values.erase("log.dir");
  if (!options.advertised_host.empty() || options.listens_everywhere()) {
    // What is empty or 0 is filled in by the broker: this machine's name, the port of the listener.
    properties.add(
        kOrigin, broker::ConfigMap{
                     {"advertised.listeners", fmt::format("PLAINTEXT://{}:{}", options.advertised_host, broker.port)}});
  } else {
    properties.values.erase("advertised.listeners");
  }
  const std::string replicas = std::to_string(std::min(options.brokers, 3));
  const broker::ConfigMap defaults{
      {"broker.id", "0"},
      {"default.replication.factor", replicas},
      {"offsets.topic.replication.factor", replicas},
      {"transaction.state.log.replication.factor", replicas},
      {"transaction.state.log.min.isr", options.brokers >= 3 ? "2" : "1"},
      {"group.initial.rebalance.delay.ms", "0"},
      {"kz.metrics.host", options.host},
  };
  for (const auto& [key, value] : defaults) {
    if (!properties.values.contains(key)) properties.add(kOrigin, broker::ConfigMap{{key, value}});
  }
}

// Of the n-th server that has a page.
uint16_t metrics_port_of(const DevOptions& options, int n) {
  return options.metrics_port.value_or(0) == 0 ? uint16_t{0} : static_cast<uint16_t>(*options.metrics_port + n);
}

zk::ZooConfig zoo_config(const DevOptions& options) {
  zk::ZooConfig config;
  config.tick_time_ms = 2000;
  config.data_dir = config.data_log_dir = options.data_dir + "/zookeeper";
  config.client_port = options.zookeeper_port;
  config.client_port_address = options.host;
  config.max_client_cnxns = 0;
  config.min_session_timeout_ms = 2 * config.tick_time_ms;
  config.max_session_timeout_ms = 20 * config.tick_time_ms;
  config.four_letter_whitelist = {"*"};
  config.admin_enabled = false;
  config.outstanding_bytes_max = request_memory_limit(storage::posix_fs());
  if (options.metrics_port) {
    config.metrics_provider = "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider";
    config.metrics_http_host = options.host;
    config.metrics_http_port = metrics_port_of(options, options.brokers);
  }
  return config;
}

// That of a configuration file, where it is a port; the broker tells what else is wrong with it.
std::optional<uint16_t> configured_metrics_port(const broker::ServerProperties& config) {
  const auto given = config.values.find("kz.metrics.port");
  if (given == config.values.end()) return std::nullopt;
  const auto port = broker::parse_config(*broker::find_broker_key("kz.metrics.port"), given->second);
  return port ? std::optional(static_cast<uint16_t>(std::get<int64_t>(*port))) : std::nullopt;
}

}  // namespace

class DevServer::Impl {
 public:
  struct Member : Broker {
    std::unique_ptr<BrokerServer> server;  // null while it is down
  };

  std::unique_ptr<storage::FileLock> lock;
  net::Reactor reactor{"zookeeper"};
  std::unique_ptr<ZooKeeperServer> zookeeper;
  storage::FileSystem* fs = nullptr;
  DevOptions options;
  mutable std::mutex mutex;  // held while a broker starts or stops
  std::vector<Member> members;

  ~Impl() { stop(); }
  std::expected<void, std::string> start(Member& member);
  void close_old_sessions() const;
  void wait_known() const;
  void stop();
};

std::expected<void, std::string> DevServer::Impl::start(Member& member) {
  BrokerOptions broker;
  broker.properties = options.config;
  apply_defaults(broker.properties, options, member, zookeeper->port());
  broker.brokers_here = options.brokers;
  broker.on_fatal = options.on_fatal;
  broker.give_up = options.give_up;
  auto started = BrokerServer::start(*fs, std::move(broker));
  if (!started) return std::unexpected(started.error());
  member.server = std::move(*started);
  member.id = member.server->id();
  member.port = member.server->listening().front().port;
  member.metrics_port = member.server->metrics_port();
  member.running = true;
  return {};
}

// ZooKeeper died with the brokers, so no owner of a saved session is alive. The first broker would wait for the
// sessions of the others to expire, because they start after it.
void DevServer::Impl::close_old_sessions() const {
  broker::ZkClientPort::Config config;
  config.connect = fmt::format("{}:{}", options.host, zookeeper->port());
  for (BrokerId id = 0; id < options.brokers; ++id) {
    const std::string file =
        fmt::format("{}/{}/{}", options.data_dir, broker_folder(options.brokers, id), kSessionFile);
    if (const auto saved = read_session(*fs, file)) close_session(config, {}, saved->session);
  }
}

// A broker serves when it is registered. The controller hears of it a moment later, and refuses until then what needs
// as many brokers as there are.
void DevServer::Impl::wait_known() const {
  if (members.size() == 1) return;
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(10);
  const auto knows_all = [this](const Member& asked) {
    const broker::MetadataImagePtr image = asked.server->broker()->image();
    return std::ranges::all_of(members, [&](const Member& m) { return !m.running || image->brokers().contains(m.id); });
  };
  for (const Member& member : members | std::views::filter(&Member::running)) {
    while (!knows_all(member) && std::chrono::steady_clock::now() < until) {
      if (options.give_up && options.give_up()) return;
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
  }
}

void DevServer::Impl::stop() {
  const std::lock_guard guard(mutex);
  // The first one starts first as well: it leads then what the others left to it.
  for (Member& member : members | std::views::reverse) {
    member.server.reset();
    member.running = false;
  }
  zookeeper.reset();
  reactor.stop();
  reactor.join();
  lock.reset();
}

std::expected<std::unique_ptr<storage::FileLock>, std::string> DevServer::prepare_directory(
    storage::FileSystem& fs, const std::string& directory, bool fresh, int brokers) {
  if (auto made = fs.create_directories(directory); !made) return std::unexpected(problem(directory, made.error()));
  const auto names = fs.list(directory);
  if (!names) return std::unexpected(problem(directory, names.error()));
  const std::string marker = directory + "/" + kMarker;
  const bool marked = fs.exists(marker);
  if (!marked && !names->empty()) {
    const bool servers_data = fs.exists(directory + "/zookeeper") || fs.exists(directory + "/kafka");
    if (fresh || !servers_data) {
      return std::unexpected(
          fmt::format("{} was not made by kz dev and is not empty: nothing in it was touched", directory));
    }
  }
  if (!marked) {
    if (auto wrote = fs.write_atomically(marker, kMarkerText, false); !wrote) {
      return std::unexpected(problem(marker, wrote.error()));
    }
  }
  auto lock = fs.lock(marker);
  if (!lock) {
    if (lock.error().code == Errc::kLocked) {
      return std::unexpected(fmt::format("{} is in use by another kz dev", directory));
    }
    return std::unexpected(problem(marker, lock.error()));
  }
  if (fresh) {
    for (const std::string& name : *names) {
      if (name == kMarker) continue;
      const std::string path = directory + "/" + name;
      if (auto gone = fs.remove_tree(path); !gone) return std::unexpected(problem(path, gone.error()));
    }
  }
  const int made_for = fresh ? 0 : brokers_of(*names);
  if (made_for != 0 && made_for != brokers) {
    return std::unexpected(fmt::format("{} holds the data of {}, not of {}: --brokers {} opens it, --fresh empties it",
                                       directory, made_for == 1 ? "one broker" : fmt::format("{} brokers", made_for),
                                       brokers, made_for));
  }
  // The last folder first: it tells their number, whatever happens before the others are there.
  for (BrokerId id = brokers - 1; brokers > 1 && id >= 0; --id) {
    const std::string path = directory + "/" + broker_folder(brokers, id);
    if (auto made = fs.create_directories(path); !made) return std::unexpected(problem(path, made.error()));
  }
  return std::move(*lock);
}

std::expected<std::unique_ptr<DevServer>, std::string> DevServer::start(storage::FileSystem& fs, DevOptions options) {
  auto impl = std::make_unique<Impl>();
  auto lock = prepare_directory(fs, options.data_dir, options.fresh, options.brokers);
  if (!lock) return std::unexpected(lock.error());
  impl->lock = std::move(*lock);
  impl->fs = &fs;
  if (!options.metrics_port) options.metrics_port = configured_metrics_port(options.config);

  impl->reactor.start_thread();
  ZooKeeperOptions zookeeper;
  zookeeper.config = zoo_config(options);
  zookeeper.on_fatal = [tell = options.on_fatal](const StartFailure& why) {
    if (tell) tell(why.message);
  };
  auto zk = ZooKeeperServer::start(fs, impl->reactor, std::move(zookeeper));
  // Its advice on zoo.cfg is not for here.
  if (!zk) return std::unexpected(zk.error().message.substr(0, zk.error().message.find(" (check ")));
  impl->zookeeper = std::move(*zk);

  impl->options = std::move(options);
  impl->close_old_sessions();
  for (BrokerId id = 0; id < impl->options.brokers; ++id) {
    Impl::Member& member = impl->members.emplace_back();
    member.id = id;
    if (impl->options.port != 0) member.port = static_cast<uint16_t>(impl->options.port + id);
    member.metrics_port = metrics_port_of(impl->options, id);
    if (auto started = impl->start(member); !started) return std::unexpected(started.error());
  }
  impl->wait_known();
  return std::unique_ptr<DevServer>(new DevServer(std::move(impl)));
}

DevServer::DevServer(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
DevServer::~DevServer() = default;
void DevServer::stop() { impl_->stop(); }
uint16_t DevServer::zookeeper_port() const { return impl_->zookeeper->port(); }
uint16_t DevServer::zookeeper_metrics_port() const { return impl_->zookeeper->metrics_port(); }

std::vector<DevServer::Broker> DevServer::brokers() const {
  const std::lock_guard guard(impl_->mutex);
  return {impl_->members.begin(), impl_->members.end()};
}

std::expected<void, std::string> DevServer::start_broker(BrokerId id) {
  const std::lock_guard guard(impl_->mutex);
  auto started = impl_->start(*std::ranges::find(impl_->members, id, &Broker::id));
  if (started) impl_->wait_known();
  return started;
}

void DevServer::stop_broker(BrokerId id, BrokerServer::End end) {
  const std::lock_guard guard(impl_->mutex);
  Impl::Member& member = *std::ranges::find(impl_->members, id, &Broker::id);
  member.server->stop(end);
  member.server.reset();
  member.running = false;
}

}  // namespace kz::server
