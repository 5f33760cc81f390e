#include "cmd/server/kafka/broker.h"

#include <fmt/format.h>

#include <algorithm>
#include <list>
#include <map>
#include <random>
#include <thread>
#include <utility>

#include "cmd/environment/provider_token.h"
#include "cmd/process/control_group.h"
#include "cmd/process/memory_limits.h"
#include "cmd/process/random_bytes.h"
#include "cmd/server/common/await.h"
#include "cmd/server/kafka/broker_config.h"
#include "cmd/server/kafka/broker_identity.h"
#include "cmd/server/kafka/broker_listeners.h"
#include "cmd/server/kafka/broker_peers.h"
#include "cmd/server/kafka/broker_storage.h"
#include "cmd/server/kafka/broker_zookeeper.h"
#include "cmd/server/kafka/dynamic_config_listener.h"
#include "cmd/server/kafka/host_lookups.h"
#include "cmd/server/kafka/metrics_server.h"
#include "cmd/server/kafka/store_checks.h"
#include "cmd/server/kafka/token_file.h"
#include "core/base/blocking.h"
#include "core/base/check.h"
#include "core/broker/cluster_member.h"
#include "core/broker/kafka_apis.h"
#include "core/broker/security/listener_security.h"
#include "core/broker/zk/zk_reads.h"
#include "core/config/network_threads.h"
#include "core/kafka/message/fetch.h"
#include "core/kafka/znode/paths.h"
#include "core/kafka/znode/payloads.h"
#include "net/kafka/socket_server.h"
#include "net/reactor.h"
#include "storage/disk_pool.h"

namespace kz::server {
namespace {

// Runs a reactor on the calling thread until the steps started by `begin` call `done`.
template <class F>
void run_steps(F begin) {
  net::Reactor home("steps");
  home.post([&] { begin(home, [&home] { home.stop(); }); });
  home.run();
}

}  // namespace
namespace {}

class BrokerServer::Impl {
 public:
  Impl(storage::FileSystem& fs, BrokerOptions options)
      : fs_(fs),
        options_(std::move(options)),
        seeds_(options_.seed ? *options_.seed : uint64_t{std::random_device{}()} << 32 | std::random_device{}()),
        rng_(seeds_()),
        control_("controller") {}
  ~Impl();

  void start(Executor& home, std::move_only_function<void(Fallible<void>)> done) {
    home_ = &home;
    task_ = start_all(std::move(done));
    task_.start();
  }
  void stop(Executor& home, End end, std::move_only_function<void()> done) {
    home_ = &home;
    task_ = stop_all(end == End::kClean, std::move(done));
    task_.start();
  }

  BrokerDryRunResult dry_run(const BrokerDryRun& input);

  BrokerId id() const { return id_; }
  std::vector<Listening> listening() const { return listeners_ ? listeners_->listening() : std::vector<Listening>(); }
  broker::Broker* broker() const { return broker_.get(); }
  broker::LogDirMoves* log_dir_moves() const { return peers_ ? peers_->log_dir_moves() : nullptr; }
  uint16_t metrics_port() const { return metrics_server_ ? metrics_server_->port() : uint16_t{0}; }

 private:
  Task<> start_all(std::move_only_function<void(Fallible<void>)> done);
  Task<> stop_all(bool clean, std::move_only_function<void()> done);
  Task<Fallible<void>> start_steps();
  Fallible<void> configure();
  Fallible<void> check_listeners();
  Task<Fallible<void>> complete_listeners();
  Fallible<void> open_storage();
  Task<Fallible<void>> connect_zookeeper();
  Task<Fallible<void>> identify();
  Task<Fallible<void>> load();
  Fallible<void> bind();
  broker::Services services();
  Task<Fallible<void>> join();
  Fallible<PeerAccess> peer_access(const broker::PeerLogin& login);
  Task<> await_issuer_keys();
  void serve();
  void stop_service();
  void release_resources();

  void announce(net::Reactor& reactor) const {
    if (options_.hooks != nullptr) options_.hooks->on_reactor(reactor);
  }
  void report_waiting(const std::string& what) const {
    if (options_.on_waiting) options_.on_waiting(what);
    if (metrics_server_) metrics_server_->set_waiting(what);
  }

  storage::FileSystem& fs_;
  BrokerOptions options_;
  const unsigned cores_ = options_.cores ? *options_.cores : available_cpus(storage::posix_fs());
  log::Logger log_{"kafka.server.KafkaServer"};
  std::optional<config::LoadedConfig> loaded_;
  broker::PeerLogin peer_login_, control_login_;
  std::optional<broker::Authorizer::Config> authorizer_;
  Rng seeds_;  // seeds the parts; used on the home executor
  Rng rng_;    // used on the control reactor
  Executor* home_ = nullptr;
  Task<> task_;  // the startup or shutdown in progress
  BrokerId id_ = -1;
  std::string cluster_id_;
  bool dry_run_ = false;
  BrokerMemory memory_;
  bool logs_loaded_ = false, serving_ = false, service_stopped_ = false, released_ = false;

  std::unique_ptr<MetricsServer> metrics_server_;  // null without kz.metrics.port and a JMX exporter

  // Listed in construction order and destroyed in reverse. Objects of the control reactor are destroyed on that
  // reactor.
  net::Reactor control_;
  std::vector<std::unique_ptr<net::Reactor>> network_;
  std::optional<storage::DiskPool> control_request_pool_;  // applies control requests, one at a time
  std::optional<storage::DiskPool> workers_;               // the parts of requests that are too expensive for a reactor
  std::map<std::string, storage::DiskPool> load_pools_;    // for the coordinators; see CoordinatorLog::Run
  std::unique_ptr<BrokerStorage> storage_;
  std::unique_ptr<BrokerZooKeeper> zookeeper_;
  std::unique_ptr<config::BrokerConfigs> configs_;
  std::unique_ptr<broker::Broker> broker_;
  std::unique_ptr<BrokerPeers> peers_;
  std::unique_ptr<broker::ClusterMember> member_;
  std::optional<HostLookups> host_lookups_;
  std::unique_ptr<RequestService> apis_;
  std::unique_ptr<net::SocketServer> socket_server_;
  std::optional<BrokerListeners> listeners_;
  std::optional<DynamicConfigListener> config_listener_;    // control reactor
  std::vector<std::unique_ptr<ProviderToken>> own_tokens_;  // control reactor
  std::list<TokenFile> token_files_;                        // control reactor
  std::optional<StoreChecks> store_checks_;                 // control reactor
};

Fallible<void> BrokerServer::Impl::configure() {
  auto loaded = validate_broker_config(options_.properties, fs_);
  if (!loaded) return failure(config_problems_text(loaded.error()));
  loaded_ = std::move(*loaded);
  id_ = loaded_->config.broker_id;
  log_.info("starting");
  for (const std::string& warning : loaded_->warnings) log_.warn("{}", warning);
  config::ConfigMap values = options_.properties.values;
  if (options_.embedded_zookeeper) values.erase("zookeeper.connect");  // tools would try to connect to it
  configs_ = std::make_unique<config::BrokerConfigs>(std::move(values));
  KZ_RETURN_IF_ERROR(broker::ConfigPasswords::make(loaded_->config));
  KZ_TRY(authorizer_, broker::authorizer_config(*configs_));
  const config::KafkaConfig& config = loaded_->config;
  if (config.kz_metrics_port || options_.jmx_exporter != nullptr) {
    metrics_server_ = std::make_unique<MetricsServer>(fs_, options_.jmx_exporter);
  }
  if (config.kz_metrics_port) {
    KZ_RETURN_IF_ERROR(metrics_server_->listen(config.kz_metrics_host, static_cast<uint16_t>(*config.kz_metrics_port)));
  }
  // With password.encoder.secret, listener settings may be stored in ZooKeeper, so complete_listeners() checks them.
  return config.password_encoder_secret ? Fallible<void>() : check_listeners();
}

Fallible<void> BrokerServer::Impl::check_listeners() {
  KZ_RETURN_IF_ERROR(broker::check_listener_security(*configs_, options_.jaas));
  const std::shared_ptr<const config::KafkaConfig> config = configs_->current();
  for (const auto& [listener, login] : {std::pair(&config->inter_broker_listener, &peer_login_),
                                        std::pair(&config->control_listener, &control_login_)}) {
    KZ_TRY(auto found, broker::peer_login(*configs_, options_.jaas, *listener));
    *login = std::move(found);
  }
  return {};
}

// Reads the dynamic broker configuration early, because listeners and inter-broker logins may depend on it. load()
// reads all other configurations.
Task<Fallible<void>> BrokerServer::Impl::complete_listeners() {
  const auto logs_in = [](const broker::PeerLogin& login) { return login.tls || !login.mechanism.empty(); };
  if (!loaded_->config.password_encoder_secret && !logs_in(peer_login_) && !logs_in(control_login_))
    co_return Fallible<void>();
  const auto passwords = broker::ConfigPasswords::make(loaded_->config);
  for (const bool own : {false, true}) {
    const std::string path = zkpath::config("brokers", own ? std::to_string(id_) : zkpath::kDefaultEntity);
    const auto read = [this, path](auto done) {
      zookeeper_->port().get(path, false,
                             [d = std::move(done)](const broker::ZkResult& r) mutable { d(broker::stored_config(r)); });
    };
    auto reading = zookeeper_->call<config::ConfigMap>("the configuration of this broker", read);
    KZ_CO_TRY(const auto stored, co_await reading);
    configs_->set_dynamic(own, passwords->open(stored).config);
  }
  co_return check_listeners();
}

Fallible<void> BrokerServer::Impl::open_storage() {
  KZ_TRY(storage_, BrokerStorage::open(fs_, loaded_->config, options_.embedded_zookeeper != nullptr, seeds_(),
                                       options_.on_fatal));
  return {};
}

Task<Fallible<void>> BrokerServer::Impl::connect_zookeeper() {
  const config::KafkaConfig& config = loaded_->config;
  control_.forbid_blocking();
  control_.start_thread();
  announce(control_);
  log_.info("Connecting to zookeeper on {}", config.zookeeper_connect.value_or(""));
  report_waiting("ZooKeeper at " + config.zookeeper_connect.value_or(""));
  const std::optional<SessionRecord> predecessor = read_session(fs_, storage_->session_file());
  control_.run_sync([&] {
    zookeeper_ = std::make_unique<BrokerZooKeeper>(fs_, options_, config, storage_->session_file(), predecessor,
                                                   storage_->lock_identity(), *home_, control_, rng_);
  });
  auto connecting = zookeeper_->connect();
  Fallible<void> connected = co_await connecting;
  co_return connected;
}

Task<Fallible<void>> BrokerServer::Impl::identify() {
  std::unique_ptr<broker::Registration> registration;
  control_.run_sync([&] { registration = std::make_unique<broker::Registration>(zookeeper_->port(), control_, rng_); });
  auto agreeing = resolve_identity(*zookeeper_, *storage_, *registration, loaded_->config);
  const auto agreed = co_await agreeing;
  control_.run_sync([&] { registration.reset(); });
  if (!agreed) co_return std::unexpected(agreed.error());
  cluster_id_ = agreed->cluster_id;
  id_ = agreed->id;
  log_ = log::Logger("kafka.server.KafkaServer", fmt::format("KafkaServer id={}", id_));
  co_return Fallible<void>();
}

Fallible<PeerAccess> BrokerServer::Impl::peer_access(const broker::PeerLogin& login) {
  if (login.mechanism != broker::kOauthBearer) return PeerAccess::make(login);
  const TokenSettings settings{login.token_url, login.login.options, login.renewal};
  TokenSource source;
  if (login.token_url.empty() || file_of_url(login.token_url)) {
    KZ_TRY(source, token_source(settings));
    if (dry_run_ || login.token_url.empty()) return PeerAccess::make(login, std::move(source));
    TokenFile::Token first = source();
    control_.run_sync([&] { source = token_files_.emplace_back(control_, source, std::move(first)).source(); });
    return PeerAccess::make(login, std::move(source));
  }
  KZ_TRY(auto request, token_request(settings));
  if (dry_run_) return PeerAccess::make(login);  // without fetching a token
  control_.run_sync([&] {
    own_tokens_.push_back(std::make_unique<ProviderToken>(control_, std::move(request), settings));
    source = own_tokens_.back()->source();
  });
  return PeerAccess::make(login, std::move(source));
}

Task<Fallible<void>> BrokerServer::Impl::load() {
  broker::BrokerHost broker_host;
  broker_host.seed = seeds_();
  broker_host.security = {random_bytes, options_.jaas, authorizer_};
  store_checks_.emplace(control_, options_.jaas);
  broker_host.security.stores.check = [this](broker::Security::StoreChange change, auto done) {
    store_checks_->check(std::move(change), std::move(done));
  };
  broker_host.security.stores.when_loaded = [this](auto done) {
    config_listener_ ? config_listener_->when_listeners_updated(std::move(done)) : done();
  };
  broker_host.on_directory_failed = storage_->logs().on_directory_resumed = [this] {
    control_.post([this] {
      if (member_) member_->notify_log_dir_failure();
    });
  };

  memory_ = divide_memory(available_memory(fs_) / options_.brokers_in_process,
                          config::network_threads(wanted_network_threads(*configs_, cores_), cores_));
  if (const int64_t bytes = configs_->current()->queued_max_request_bytes; bytes > 0)
    memory_.frames = static_cast<size_t>(bytes);
  workers_.emplace("request-worker", memory_.workers);
  broker_host.limits = memory_.requests;
  broker_host.submit_to_workers = [this](std::move_only_function<void()> job) {
    return workers_->submit(std::move(job));
  };

  broker_ = std::make_unique<broker::Broker>(*configs_, storage_->logs(), id_, cluster_id_, std::move(broker_host));
  if (metrics_server_) broker_->enable_metrics();

  KZ_CO_TRY(auto access, peer_access(peer_login_));
  KZ_CO_TRY(auto control_access, peer_access(control_login_));
  control_request_pool_.emplace("control-request", 1);
  load_pools_.try_emplace("", "coordinator", 1, SIZE_MAX);
  for (const auto& directory : storage_->logs().directories())
    load_pools_.try_emplace(directory.path, "coordinator", 1, SIZE_MAX);

  control_.run_sync([&] {
    peers_ = std::make_unique<BrokerPeers>(*broker_, zookeeper_->port(), control_, rng_, seeds_(), std::move(access),
                                           std::move(control_access));
    broker::ClusterMember::Host host = peers_->host();
    host.run = [this](std::move_only_function<void()> job) {
      const bool accepted = control_request_pool_->submit([job = std::move(job)]() mutable {
        const BlockingScope scope(Blocking::kForbidden);
        job();
      });
      KZ_ASSERT_MSG(accepted, "one control request and the coordinators' load retries cannot fill the queue");
    };
    host.run_load = [this](const std::string& directory, std::move_only_function<void()> job) {
      const bool accepted = load_pools_.at(directory).submit(std::move(job));
      KZ_ASSERT_MSG(accepted, "the queue has no limit, because each partition submits one job at a time");
    };
    host.on_config = [this] {
      if (config_listener_) config_listener_->reconfigure();
    };
    host.on_address_rates = [this] {
      if (config_listener_) config_listener_->reconfigure_limits();
    };
    member_ = std::make_unique<broker::ClusterMember>(*broker_, zookeeper_->port(), control_, rng_, std::move(host));
    const auto on_read = [this](const std::string& entity, const broker::ZkStat& stat,
                                const config::ConfigMap& values) {
      storage_->observe_config(entity, {stat.czxid, stat.mzxid, stat.version}, values);
    };
    member_->observe_configs({on_read, [this](const std::string& topic) { storage_->topic_deleted(topic); }});
  });

  peers_->start(*member_, config::fetcher_threads(cores_));
  for (net::Reactor* const reactor : peers_->reactors()) announce(*reactor);

  auto loading = zookeeper_->call<void>("configurations", [&](auto done) { member_->load_configs(std::move(done)); });
  KZ_CO_RETURN_IF_ERROR(co_await loading);

  if (memory_.producers > 0) storage_->limit_producers(memory_.producers);
  report_waiting("the logs to be loaded");
  Fallible<void> read = storage_->load(*configs_, cores_, memory_.frames);
  logs_loaded_ = read.has_value();
  co_return read;
}

Fallible<void> BrokerServer::Impl::bind() {
  const config::KafkaConfig config = *configs_->current();  // includes dynamic changes

  // A dynamic change may double num.network.threads, so idle reactors are created in advance.
  const size_t reactors = config::network_threads(2 * int64_t{wanted_network_threads(*configs_, cores_)}, cores_);
  std::vector<net::Reactor*> pointers;
  for (size_t i = 0; i < reactors; ++i) {
    network_.push_back(std::make_unique<net::Reactor>(fmt::format("network-{}", i)));
    network_.back()->forbid_blocking();
    network_.back()->start_thread();
    announce(*network_.back());
    pointers.push_back(network_.back().get());
  }

  host_lookups_.emplace(control_);
  apis_ =
      options_.hooks != nullptr ? options_.hooks->serve(services()) : std::make_unique<broker::KafkaApis>(services());
  socket_server_ = std::make_unique<net::SocketServer>(std::move(pointers), *apis_, id_);
  if (broker::RequestTimes* const times = broker_->request_times()) {
    socket_server_->observe_responses([times](const net::SentResponse& sent) {
      const bool to_follower =
          sent.api_key == kafka::FetchRequest::kApiKey && sent.traffic == TrafficClass::kInterBroker;
      times->record_response(to_follower ? broker::RequestTimes::kFollowerFetch : static_cast<size_t>(sent.api_key),
                             sent.queued, sent.sending);
    });
  }

  listeners_.emplace(*socket_server_, *broker_, memory_, options_.properties.values, options_.add_ipv6_loopback);
  control_.run_sync([this] {
    config_listener_.emplace(DynamicConfigListener::Parts{control_, *broker_, *member_, *peers_, *storage_,
                                                          *socket_server_, *listeners_, *host_lookups_, cores_,
                                                          network_.size()});
    config_listener_->reconfigure();
  });
  return listeners_->open(config);
}

broker::Services BrokerServer::Impl::services() {
  broker::Services out = member_->services();
  out.isr = peers_->isr_changes();
  out.moves = peers_->log_dir_moves();
  out.find_host = [this](const std::string& host, std::move_only_function<void(bool)> found) {
    if (!host_lookups_) return found(true);  // the broker is shutting down
    host_lookups_->resolves(host, std::move(found));
  };
  return out;
}

Task<Fallible<void>> BrokerServer::Impl::join() {
  report_waiting(fmt::format("the registration of broker {} in ZooKeeper", id_));
  KZ_CO_RETURN_IF_ERROR(co_await zookeeper_->take_over());
  const auto begin = [this, disks = storage_->disk_evidence()](auto done) {
    member_->join(listeners_->advertised(*configs_->current()), std::move(done), disks);
  };
  auto joining = zookeeper_->call<void>("registration", begin, member_->join_wait_max());
  KZ_CO_RETURN_IF_ERROR(co_await joining);
  zookeeper_->claim_session_file();
  co_return storage_->write_identity(cluster_id_, id_);
}

// As in Apache Kafka, the first OAUTHBEARER client finds the keys fetched. Unlike there, an identity provider that is
// down only delays the start.
Task<> BrokerServer::Impl::await_issuer_keys() {
  constexpr Duration kIssuerKeysWait = ms(5000), kIssuerKeysPoll = ms(10);
  const auto has_keys = [this] {
    return std::ranges::all_of(broker_->security().remote_issuers(), [this](const auto& issuer) {
      return broker_->security().credentials().issuer_keys(issuer.first) != nullptr;
    });
  };
  if (has_keys()) co_return;

  control_.run_sync([this] { config_listener_->begin_service(); });  // starts the requests
  const TimePoint deadline = home_->now().mono + kIssuerKeysWait;
  while (!has_keys() && home_->now().mono < deadline) {
    Future<bool> paused;
    home_->after(kIssuerKeysPoll, [resume = paused.callback()] { resume(true); });
    co_await paused;
  }
}

void BrokerServer::Impl::serve() {
  socket_server_->start_accepting();
  control_.run_sync([this] {
    storage_->start_housekeeping(control_);
    config_listener_->begin_service();
  });
  serving_ = true;
  // Scripts search the broker's log for these lines.
  const log::Logger info("org.apache.kafka.common.utils.AppInfoParser");
  info.info("Kafka version: 3.9.1 (kz " KZ_VERSION ")");
  info.info("Kafka startTimeMs: {}", control_.now().wall_ms);
  if (metrics_server_) {
    std::vector<net::Reactor*> network;
    for (const auto& reactor : network_) network.push_back(reactor.get());
    std::vector<const storage::DiskPool*> pools = storage_->pools();
    pools.push_back(&*workers_);
    metrics_server_->attach({*broker_, *member_, zookeeper_->port(), storage_->flushes(), *peers_, *socket_server_,
                             std::move(network), control_, std::move(pools), *control_request_pool_});
  }
  log_.info("started");
}

Task<Fallible<void>> BrokerServer::Impl::start_steps() {
  KZ_CO_RETURN_IF_ERROR(configure());
  KZ_CO_RETURN_IF_ERROR(open_storage());
  KZ_CO_RETURN_IF_ERROR(co_await connect_zookeeper());
  KZ_CO_RETURN_IF_ERROR(co_await identify());
  KZ_CO_RETURN_IF_ERROR(co_await complete_listeners());
  KZ_CO_RETURN_IF_ERROR(co_await load());
  KZ_CO_RETURN_IF_ERROR(bind());
  KZ_CO_RETURN_IF_ERROR(co_await join());
  co_await await_issuer_keys();
  serve();
  co_return Fallible<void>();
}

Task<> BrokerServer::Impl::start_all(std::move_only_function<void(Fallible<void>)> done) {
  Fallible<void> started = co_await start_steps();
  if (!started) log_.error("Fatal error during KafkaServer startup. Prepare to shutdown: {}", started.error());
  done(std::move(started));
}

// Stops serving clients, replicating and applying control requests. The logs stay open.
void BrokerServer::Impl::stop_service() {
  if (std::exchange(service_stopped_, true)) return;
  if (metrics_server_) metrics_server_->detach();
  if (socket_server_) {
    control_.run_sync([this] { config_listener_.reset(); });
    socket_server_->close();
    broker_->resources().stop();
    workers_->drain();
    control_.run_sync([this] { host_lookups_.reset(); });  // after the workers, which may start lookups
  }
  if (member_) {
    control_.run_sync([this] {
      member_->stop();
      storage_->stop_housekeeping();
    });
  }
  if (control_request_pool_) control_request_pool_->drain();
  // A job that was running may have submitted another one to a pool that was already drained.
  for (int round = 0; round < 2; ++round) {
    for (auto& [directory, pool] : load_pools_) pool.drain();
  }
  if (peers_) peers_->stop();
  for (const auto& reactor : network_) reactor->finish_blocking();
  control_.finish_blocking();
}

void BrokerServer::Impl::release_resources() {
  if (std::exchange(released_, true)) return;

  // The network reactors stop before the objects that their connections use are destroyed. Objects of the control
  // reactor are destroyed on that reactor.
  socket_server_.reset();
  for (auto& reactor : network_) {
    reactor->stop();
    reactor->join();
  }

  if (zookeeper_) {
    control_.run_sync([this] {
      member_.reset();
      if (peers_) peers_->release_control_resources();
      own_tokens_.clear();
      token_files_.clear();
      store_checks_.reset();
      zookeeper_.reset();
    });
  }

  control_request_pool_.reset();
  load_pools_.clear();
  workers_.reset();
  control_.stop();
  control_.join();

  apis_.reset();
  peers_.reset();
  broker_.reset();
  network_.clear();
  storage_.reset();
  metrics_server_.reset();
}

Task<> BrokerServer::Impl::stop_all(bool clean, std::move_only_function<void()> done) {
  log_.info("{}", clean ? "shutting down" : "killed");
  if (metrics_server_) metrics_server_->begin_shutdown();
  const bool cut_off = options_.hooks != nullptr && options_.hooks->cut_off();
  if (clean && serving_ && !cut_off && loaded_->config.controlled_shutdown_enable) {
    log_.info("Starting controlled shutdown");
    peers_->begin_shutdown();
    // The other half of the shutdown's time is for closing the logs.
    const Duration half_timeout = ms(std::min<int64_t>(loaded_->config.kz_shutdown_timeout_ms, INT32_MAX) / 2);
    const Duration limit =
        std::min(std::max<Duration>(ms(30'000), 2 * member_->controlled_shutdown_period()), half_timeout);
    auto leaving = await<bool>(*home_, control_, limit, [this](auto left) {
      member_->controlled_shutdown([d = std::move(left)]() mutable { d(true); });
    });
    co_await leaving;
  }
  stop_service();
  // The session ends before the logs are synced, which can take minutes. No other broker could become the controller
  // or take over this one's remaining partitions meanwhile.
  if (zookeeper_ && !cut_off) {
    auto closing = zookeeper_->close(*home_, clean);
    co_await closing;
  }
  if (storage_) storage_->stop(clean && logs_loaded_);  // also after a failed startup, which then needs no recovery
  release_resources();
  log_.info("shut down completed");
  done();
}

BrokerDryRunResult BrokerServer::Impl::dry_run(const BrokerDryRun& input) {
  dry_run_ = true;
  BrokerDryRunResult out;
  const auto passed = [&out](const auto& step) {
    if (!step && !std::ranges::count(out.errors, step.error().text())) out.errors.push_back(step.error().text());
    return step.has_value();
  };

  if (input.running) options_.properties.values.erase("kz.metrics.port");
  const bool configured = passed(configure());
  if (!configs_) return out;
  if (const auto passwords = broker::ConfigPasswords::make(loaded_->config)) {
    configs_->set_dynamic(false, passwords->open(input.stored_default).config);
    configs_->set_dynamic(true, passwords->open(input.stored_own).config);
  }

  if (configured && passed(check_listeners())) {
    const auto config = configs_->current();
    for (const kafka::Endpoint& e : config->bind_endpoints) {
      passed(try_listener(*configs_, options_.jaas, e, input.running));
    }
    if (out.errors.empty() && passed(peer_access(peer_login_))) passed(peer_access(control_login_));
  }

  if (passed(open_storage())) {
    const std::string cluster = input.cluster_id == "" ? kNoClusterId : input.cluster_id.value_or("");
    if (passed(storage_->check_identity(cluster, id_)) && !input.running)
      passed(storage_->load(*configs_, cores_, memory_.frames));
  }

  out.configs = std::move(configs_);
  return out;
}

BrokerDryRunResult BrokerServer::dry_run(storage::FileSystem& fs, BrokerOptions options, const BrokerDryRun& input) {
  return Impl(fs, std::move(options)).dry_run(input);
}

BrokerServer::Impl::~Impl() {
  task_.reset();  // a suspended task refers to the parts
  stop_service();
  if (storage_) storage_->stop(false);
  release_resources();
}

BrokerServer::BrokerServer(storage::FileSystem& fs, BrokerOptions options)
    : impl_(std::make_unique<Impl>(fs, std::move(options))) {}
BrokerServer::~BrokerServer() {
  if (blocking_) stop();
}
void BrokerServer::start(Executor& home, std::move_only_function<void(Fallible<void>)> done) {
  impl_->start(home, std::move(done));
}
void BrokerServer::stop(Executor& home, End end, std::move_only_function<void()> done) {
  impl_->stop(home, end, std::move(done));
}
BrokerId BrokerServer::id() const { return impl_->id(); }
std::vector<Listening> BrokerServer::listening() const { return impl_->listening(); }
broker::Broker* BrokerServer::broker() const { return impl_->broker(); }
broker::LogDirMoves* BrokerServer::log_dir_moves() const { return impl_->log_dir_moves(); }
uint16_t BrokerServer::metrics_port() const { return impl_->metrics_port(); }

// ---- the blocking start() and stop(), for the commands ----

Fallible<std::unique_ptr<BrokerServer>> BrokerServer::start(storage::FileSystem& fs, BrokerOptions options) {
  auto server = std::make_unique<BrokerServer>(fs, std::move(options));
  server->blocking_ = true;
  Fallible<void> started;
  run_steps([&](Executor& home, auto done) {
    server->start(home, [&started, done](Fallible<void> result) {
      started = std::move(result);
      done();
    });
  });
  if (!started) return std::unexpected(started.error());
  return server;
}

void BrokerServer::stop(End end) {
  if (!std::exchange(blocking_, false)) return;
  run_steps([this, end](Executor& home, auto done) { stop(home, end, done); });
}

}  // namespace kz::server
