#include "cmd/server/dev_server.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <mutex>
#include <ranges>
#include <thread>

#include "cmd/process/close_session.h"
#include "cmd/process/memory_limits.h"
#include "cmd/server/kafka/session_file.h"
#include "cmd/server/zookeeper/zookeeper.h"
#include "core/base/error_text.h"
#include "core/text/number.h"
#include "net/reactor.h"

namespace kz::server {
namespace {

constexpr const char* kMarker = ".kz-dev";
constexpr const char* kOrigin = "built-in settings";  // shown in messages as the source of a value
constexpr const char* kMarkerText = "This directory was created by `kz dev`; `kz dev --fresh` empties it.\n";

std::string path_error(const std::string& what, const Error& e) { return fmt::format("{}: {}", what, error_text(e)); }

std::string broker_folder(int brokers, BrokerId id) { return brokers == 1 ? "kafka" : fmt::format("kafka-{}", id); }

// Returns the number of brokers that the directory was created for, or 0 if it has no broker directory yet.
int brokers_of(const std::vector<std::string>& names) {
  int found = 0;
  for (const std::string& name : names) {
    if (name == "kafka") found = std::max(found, 1);
    if (!name.starts_with("kafka-")) continue;
    if (const auto id = parse_integer_in<int>(name.substr(6), 0, INT32_MAX - 1)) found = std::max(found, *id + 1);
  }
  return found;
}

// Overrides the keys that `kz dev` controls, and adds single-machine defaults for keys that --config does not set.
void apply_defaults(config::ServerProperties& properties, const DevOptions& options, const DevServer::Broker& broker,
                    uint16_t zookeeper_port) {
  config::ConfigMap forced{
      {"zookeeper.connect", fmt::format("{}:{}", options.host, zookeeper_port)},
      {"listeners", fmt::format("PLAINTEXT://{}:{}", options.host, broker.port)},
      {"log.dirs", options.data_dir + "/" + broker_folder(options.brokers, broker.id)},
  };
  if (options.brokers > 1) forced["broker.id"] = std::to_string(broker.id);
  if (options.metrics_port) forced["kz.metrics.port"] = std::to_string(broker.metrics_port);
  properties.add(kOrigin, forced);
  properties.values.erase("log.dir");
  if (!options.advertised_host.empty() || options.listens_everywhere()) {
    // The broker replaces an empty host with this machine's name, and port 0 with the bound port.
    properties.add(
        kOrigin, config::ConfigMap{
                     {"advertised.listeners", fmt::format("PLAINTEXT://{}:{}", options.advertised_host, broker.port)}});
  } else {
    properties.values.erase("advertised.listeners");
  }
  const std::string replicas = std::to_string(std::min(options.brokers, 3));
  const config::ConfigMap defaults{
      {"broker.id", "0"},
      {"default.replication.factor", replicas},
      {"offsets.topic.replication.factor", replicas},
      {"transaction.state.log.replication.factor", replicas},
      {"transaction.state.log.min.isr", options.brokers >= 3 ? "2" : "1"},
      {"group.initial.rebalance.delay.ms", "0"},
      {"kz.metrics.host", options.host},
  };
  for (const auto& [key, value] : defaults) {
    if (!properties.values.contains(key)) properties.add(kOrigin, config::ConfigMap{{key, value}});
  }
}

// Returns the metrics port of the n-th server.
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

// Returns kz.metrics.port if it is set and valid. The broker reports an invalid value.
std::optional<uint16_t> configured_metrics_port(const config::ServerProperties& config) {
  const auto given = config.values.find("kz.metrics.port");
  if (given == config.values.end()) return std::nullopt;
  const auto port = config::parse_config(*config::find_broker_key("kz.metrics.port"), given->second);
  return port ? std::optional(static_cast<uint16_t>(std::get<int64_t>(*port))) : std::nullopt;
}

}  // namespace

class DevServer::Impl {
 public:
  struct Member : Broker {
    std::unique_ptr<BrokerServer> server;  // null while the broker is stopped
  };

  std::unique_ptr<storage::FileLock> lock;
  net::Reactor reactor{"zookeeper"};
  std::unique_ptr<ZooKeeperServer> zookeeper;
  storage::FileSystem* fs = nullptr;
  DevOptions options;
  mutable std::mutex mutex;  // held while a broker starts or stops
  std::vector<Member> members;

  ~Impl() { stop(); }
  Fallible<void> start(Member& member);
  void close_old_sessions() const;
  void wait_for_metadata() const;
  void stop();
};

Fallible<void> DevServer::Impl::start(Member& member) {
  BrokerOptions broker;
  broker.properties = options.config;
  apply_defaults(broker.properties, options, member, zookeeper->port());
  broker.brokers_in_process = options.brokers;
  broker.on_fatal = options.on_fatal;
  broker.give_up = options.give_up;
  KZ_TRY(member.server, BrokerServer::start(*fs, std::move(broker)));
  member.id = member.server->id();
  member.port = member.server->listening().front().port;
  member.metrics_port = member.server->metrics_port();
  member.running = true;
  return {};
}

// ZooKeeper ran in the same process as the brokers, so every saved session belongs to a dead broker. Without this, the
// first broker would wait for the sessions of the others to expire, because they start after it.
void DevServer::Impl::close_old_sessions() const {
  broker::ZkClientPort::Config config;
  config.connect = fmt::format("{}:{}", options.host, zookeeper->port());
  for (BrokerId id = 0; id < options.brokers; ++id) {
    const std::string file =
        fmt::format("{}/{}/{}", options.data_dir, broker_folder(options.brokers, id), kSessionFile);
    if (const auto saved = read_session(*fs, file)) close_session(config, {}, saved->session);
  }
}

// Waits until every broker's metadata lists a controller and all running brokers. A broker serves as soon as it has
// registered, but the controller notices it slightly later and until then rejects replication factors that need it.
void DevServer::Impl::wait_for_metadata() const {
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(10);
  const auto knows_all = [this](const Member& observer) {
    const broker::MetadataImagePtr image = observer.server->broker()->image();
    return image->controller_id() >= 0 &&
           std::ranges::all_of(members, [&](const Member& m) { return !m.running || image->brokers().contains(m.id); });
  };
  for (const Member& member : members | std::views::filter(&Member::running)) {
    while (!knows_all(member) && std::chrono::steady_clock::now() < until) {
      if (options.give_up && options.give_up()) return;
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
  }
}

void DevServer::Impl::stop() {
  const std::lock_guard held(mutex);
  // Reverse order: broker 0 stops last and starts first, so it is in every remaining ISR and can lead after a restart.
  for (Member& member : members | std::views::reverse) {
    member.server.reset();
    member.running = false;
  }
  zookeeper.reset();
  reactor.stop();
  reactor.join();
  lock.reset();
}

Fallible<std::unique_ptr<storage::FileLock>> DevServer::prepare_directory(storage::FileSystem& fs,
                                                                          const std::string& directory, bool fresh,
                                                                          int brokers) {
  if (auto created = fs.create_directories_durably(directory); !created)
    return failure(path_error(directory, created.error()));
  const auto names = fs.list(directory);
  if (!names) return failure(path_error(directory, names.error()));
  const std::string marker = directory + "/" + kMarker;
  const bool marked = fs.exists(marker);
  if (!marked && !names->empty()) {
    const bool servers_data = fs.exists(directory + "/zookeeper") || fs.exists(directory + "/kafka");
    if (fresh || !servers_data) {
      return failure(
          fmt::format("{} was not created by kz dev and is not empty: nothing in it was changed", directory));
    }
  }
  if (!marked) {
    if (auto wrote = fs.write_atomically(marker, kMarkerText, false); !wrote) {
      return failure(path_error(marker, wrote.error()));
    }
  }
  auto lock = fs.lock(marker);
  if (!lock) {
    if (lock.error().code == Errc::kLocked) {
      return failure(
          fmt::format("{} is in use by another kz dev; end that one with `kz dev stop`, or give this one "
                      "its own --data-dir",
                      directory));
    }
    return failure(path_error(marker, lock.error()));
  }
  if (fresh) {
    for (const std::string& name : *names) {
      if (name == kMarker) continue;
      const std::string path = directory + "/" + name;
      if (auto removed = fs.remove_tree(path); !removed) return failure(path_error(path, removed.error()));
    }
  }
  const int existing_brokers = fresh ? 0 : brokers_of(*names);
  if (existing_brokers != 0 && existing_brokers != brokers) {
    return failure(fmt::format(
        "{} holds the data of {}, not of {}: --brokers {} opens it, --fresh empties it", directory,
        existing_brokers == 1 ? "one broker" : fmt::format("{} brokers", existing_brokers), brokers, existing_brokers));
  }
  // The last directory is created first, so that the number of brokers is recorded even if this is interrupted.
  for (BrokerId id = brokers - 1; brokers > 1 && id >= 0; --id) {
    const std::string path = directory + "/" + broker_folder(brokers, id);
    if (auto created = fs.create_directories_durably(path); !created) return failure(path_error(path, created.error()));
  }
  return std::move(*lock);
}

Fallible<std::unique_ptr<DevServer>> DevServer::start(storage::FileSystem& fs, DevOptions options) {
  auto impl = std::make_unique<Impl>();
  KZ_TRY(impl->lock, prepare_directory(fs, options.data_dir, options.fresh, options.brokers));
  impl->fs = &fs;
  if (!options.metrics_port) options.metrics_port = configured_metrics_port(options.config);

  impl->reactor.start_thread();
  ZooKeeperOptions zookeeper;
  zookeeper.config = zoo_config(options);
  zookeeper.on_fatal = [notify = options.on_fatal](const StartFailure& why) {
    if (notify) notify(why.message);
  };
  auto zk = ZooKeeperServer::start(fs, impl->reactor, std::move(zookeeper));
  // Without the hint, because `kz dev` has no zoo.cfg.
  if (!zk) return failure(zk.error().message);
  impl->zookeeper = std::move(*zk);

  impl->options = std::move(options);
  impl->close_old_sessions();
  for (BrokerId id = 0; id < impl->options.brokers; ++id) {
    Impl::Member& member = impl->members.emplace_back();
    member.id = id;
    if (impl->options.port != 0) member.port = static_cast<uint16_t>(impl->options.port + id);
    member.metrics_port = metrics_port_of(impl->options, id);
    KZ_RETURN_IF_ERROR(impl->start(member));
  }
  impl->wait_for_metadata();
  return std::unique_ptr<DevServer>(new DevServer(std::move(impl)));
}

DevServer::DevServer(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
DevServer::~DevServer() = default;
void DevServer::stop() { impl_->stop(); }
uint16_t DevServer::zookeeper_port() const { return impl_->zookeeper->port(); }
uint16_t DevServer::zookeeper_metrics_port() const { return impl_->zookeeper->metrics_port(); }

std::vector<DevServer::Broker> DevServer::brokers() const {
  const std::lock_guard held(impl_->mutex);
  return {impl_->members.begin(), impl_->members.end()};
}

Fallible<void> DevServer::start_broker(BrokerId id) {
  const std::lock_guard held(impl_->mutex);
  auto started = impl_->start(*std::ranges::find(impl_->members, id, &Broker::id));
  if (started) impl_->wait_for_metadata();
  return started;
}

void DevServer::stop_broker(BrokerId id, BrokerServer::End end) {
  const std::lock_guard held(impl_->mutex);
  Impl::Member& member = *std::ranges::find(impl_->members, id, &Broker::id);
  member.server->stop(end);
  member.server.reset();
  member.running = false;
}

}  // namespace kz::server
