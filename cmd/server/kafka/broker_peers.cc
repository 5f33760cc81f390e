#include "cmd/server/kafka/broker_peers.h"

#include <fmt/format.h>

#include <set>
#include <utility>

#include "cmd/process/random_bytes.h"
#include "core/base/saturating_add.h"
#include "core/broker/controller/remote_channel.h"
#include "core/broker/replica/isr_in_zookeeper.h"
#include "core/client/sasl_login.h"
#include "core/kafka/message/controlled_shutdown.h"
#include "core/kafka/message/list_offsets.h"
#include "core/kafka/releases.h"
#include "core/text/host_port.h"
#include "core/text/number.h"
#include "net/kerberos/kerberos.h"
#include "net/lookup.h"
#include "storage/bounds.h"

namespace kz::server {

namespace {
broker::ReplicationConfig replication_config(broker::Broker& broker) {
  const config::KafkaConfig& config = broker.config();
  broker::ReplicationConfig out;
  out.fetcher.self = broker.id();
  out.fetcher.quota = &broker.replicas().follower_quota();
  out.fetcher.suspected_leaders = &broker.replicas().suspected_leaders();
  out.fetcher.wait_max_ms = config.replica_fetch_wait_max_ms;
  out.fetcher.min_bytes = config.replica_fetch_min_bytes;
  out.fetcher.response_max_bytes = config.replica_fetch_response_max_bytes;
  out.fetcher.partition_max_bytes = config.replica_fetch_max_bytes;
  out.fetcher.request_timeout_ms = config.replica_socket_timeout_ms;
  out.fetcher.backoff = ms(config.replica_fetch_backoff_ms);
  // The versions for each inter.broker.protocol.version. Source: ReplicaFetcherThread.scala.
  // Later versions add nothing for a follower in ZooKeeper mode, and every release up to 3.9 serves these.
  out.fetcher.fetch_version_max = config.protocol_version >= 301 ? 13 : 12;
  out.fetcher.offsets_version_max = config.protocol_version >= 300 ? 7 : config.protocol_version >= 208 ? 6 : 5;
  out.fetchers = std::max(config.num_replica_fetchers, 1);
  out.listener = config.inter_broker_listener;
  return out;
}

broker::LogDirMovesConfig moves_config(const config::KafkaConfig& config) {
  broker::LogDirMovesConfig out;
  out.threads =
      std::max(config.num_replica_alter_log_dirs_threads.value_or(static_cast<int32_t>(config.data_dirs.size())), 1);
  out.threads = clamp_config(storage::kDiskThreadsMax, "num.replica.alter.log.dirs.threads", out.threads);
  out.round_bytes = config.replica_fetch_max_bytes;
  out.backoff = ms(config.replica_fetch_backoff_ms);
  return out;
}
}  // namespace

Fallible<PeerAccess> PeerAccess::make(const broker::PeerLogin& login, TokenSource token) {
  PeerAccess out;
  if (login.tls) {
    auto context = net::TlsContext::make(*login.tls, net::TlsSide::kClient);
    if (!context) return failure("TLS for inter-broker connections", context.error());
    out.tls.context = std::move(*context);
  }
  if (login.mechanism.empty()) return out;
  client::SaslAccount account{login.mechanism, login.login, std::move(token)};
  if (login.kerberos) {
    if (const auto usable = net::check_kerberos_client(login.kerberos->login); !usable)
      return failure("inter-broker connections", usable.error());
    account.kerberos = net::kerberos_initiator(*login.kerberos);
  }
  out.login = client::sasl_login(std::move(account), random_bytes);
  return out;
}

net::ConnectorOptions BrokerPeers::connector_options(const PeerAccess& access) const {
  net::ConnectorOptions out;
  out.connect_timeout = ms(broker_.config().socket_connection_setup_timeout_ms);
  out.connect_timeout_max = ms(broker_.config().socket_connection_setup_timeout_max_ms);
  out.tls = access.tls;
  return out;
}

client::ConnectionsConfig BrokerPeers::connections_config(const char* what, const PeerAccess& access) const {
  client::ConnectionsConfig out;
  out.client_id = std::to_string(broker_.id());
  out.log_prefix = "Broker id=" + out.client_id + ", " + what;
  out.request_timeout_ms = broker_.config().controller_socket_timeout_ms;
  out.login = access.login;
  return out;
}

namespace {

// After a failover, this broker may have to reach any other one for the first time, and DNS may be down by then.
//
// A broker that is not among `known` has registered since the last call. It may have moved, and another broker may have
// its old address and would accept its requests. Returns `known` for the next call.
std::set<BrokerId> prefetch_peer_addresses(const broker::MetadataImage& image, const config::KafkaConfig& config,
                                           const std::set<BrokerId>& known) {
  std::set<BrokerId> live;
  for (const auto& [id, peer] : image.brokers()) {
    live.insert(id);
    for (const kafka::Endpoint& endpoint : peer.endpoints) {
      if (endpoint.listener != config.inter_broker_listener && endpoint.listener != config.control_listener) continue;
      if (!known.contains(id)) net::forget_address(endpoint.host);
      if (!net::has_address(endpoint.host)) net::prefetch_address(endpoint.host);
    }
  }
  return live;
}

}  // namespace

BrokerPeers::BrokerPeers(broker::Broker& broker, broker::ZkPort& zk, net::Reactor& control, Rng& control_rng,
                         uint64_t seed, PeerAccess access, PeerAccess control_access)
    : access_(std::move(access)),
      control_access_(std::move(control_access)),
      broker_(broker),
      zk_(zk),
      control_(control),
      control_rng_(control_rng),
      reactor_("replication"),
      rng_(seed) {
  const config::KafkaConfig& config = broker_.config();
  control_connector_ = std::make_unique<net::TcpConnector>(control_, connector_options(control_access_));
  control_link_ = std::make_unique<broker::ControllerLink>(connections_config("to the controller", control_access_),
                                                           config.control_listener, broker_.replicas(),
                                                           *control_connector_, control_, control_rng_);
}

BrokerPeers::~BrokerPeers() { stop(); }

broker::ClusterMember::Host BrokerPeers::host() {
  broker::ClusterMember::Host out;
  out.channels = [this, epochs = std::map<BrokerId, int64_t>()](
                     const zkdata::BrokerNode& node) mutable -> std::unique_ptr<broker::BrokerChannel> {
    const config::KafkaConfig& config = broker_.config();
    const kafka::Endpoint* endpoint = broker::find_endpoint(node.endpoints, config.control_listener);
    if (endpoint == nullptr) {
      log::Logger("kafka.controller.ControllerChannelManager", fmt::format("Controller id={}", broker_.id()))
          .error("{}", broker::missing_listener(node.id, config.control_listener, "it receives no control requests"));
      return nullptr;
    }

    // The controller connects to a broker that has registered before prefetch_peer_addresses() learns of it.
    int64_t& last_epoch = epochs.try_emplace(node.id, node.epoch).first->second;
    const bool registered_again = std::exchange(last_epoch, node.epoch) != node.epoch;
    if (registered_again || !broker_.replicas().image()->alive(node.id)) net::forget_address(endpoint->host);

    broker::RemoteChannel::Config channel;
    channel.controller_id = broker_.id();
    channel.protocol_version = config.protocol_version;
    channel.request_timeout_ms = config.controller_socket_timeout_ms;
    channel.login = control_access_.login;
    const HostPort address{endpoint->host, narrow_integer<uint16_t>(endpoint->port).value_or(0)};
    return std::make_unique<broker::RemoteChannel>(channel, node.id, address, *control_connector_, control_,
                                                   control_rng_);
  };

  out.on_roles = [this](std::vector<TopicPartition> partitions) {
    if (!log_dir_moves_) return;
    log_dir_moves_->resume_moves(partitions);
    replication_->for_each([&](auto& fetchers) { fetchers.roles_changed(partitions); });
  };
  out.on_metadata = [this, known = std::set<BrokerId>()]() mutable {
    known = prefetch_peer_addresses(*broker_.replicas().image(), broker_.config(), known);
    if (!replication_) return;
    replication_->for_each([](auto& fetchers) { fetchers.metadata_changed(); });
  };

  out.send_controlled_shutdown = [this](int64_t epoch, broker::Controller::ShutdownDone done) {
    send_controlled_shutdown(epoch, std::move(done));
  };
  out.send_txn_markers = [this](BrokerId id, kafka::WriteTxnMarkersRequest request,
                                broker::MarkerSender::ResponseHandler done_callback) {
    send_txn_markers(id, std::move(request), std::move(done_callback));
  };
  out.send_txn_verification = [this](BrokerId id, kafka::AddPartitionsToTxnRequest request,
                                     broker::TransactionVerifier::ResponseHandler done_callback) {
    send_txn_verification(id, std::move(request), std::move(done_callback));
  };
  return out;
}

void BrokerPeers::start(broker::ClusterMember& member, size_t fetcher_threads) {
  member_ = &member;
  const config::KafkaConfig& config = broker_.config();
  reactor_.forbid_blocking();
  reactor_.start_thread();
  running_ = true;

  reactor_.run_sync([&] {
    net::ConnectorOptions options = connector_options(access_);
    // Applied only if set explicitly, because Kafka's default would disable the kernel's autotuning.
    if (broker_.configs().value("replica.socket.receive.buffer.bytes")) {
      options.receive_buffer_bytes = config.replica_socket_receive_buffer_bytes;
    }
    connector_ = std::make_unique<net::TcpConnector>(reactor_, options);
    to_controller_ = std::make_unique<net::TcpConnector>(reactor_, connector_options(control_access_));
    link_ = std::make_unique<broker::ControllerLink>(connections_config("AlterPartition", control_access_),
                                                     config.control_listener, broker_.replicas(), *to_controller_,
                                                     reactor_, rng_);

    client::ConnectionsConfig markers = connections_config("WriteTxnMarkers", access_);
    // The leader responds within request.timeout.ms, even if its followers do not replicate the marker.
    markers.request_timeout_ms = saturating_add32(config.request_timeout_ms, 5000);
    marker_link_ = std::make_unique<broker::PeerLink>(std::move(markers), config.inter_broker_listener,
                                                      broker_.replicas(), *connector_, reactor_, rng_);

    client::ConnectionsConfig verification = connections_config("AddPartitionsToTxn", access_);
    verification.request_timeout_ms = std::min(config.request_timeout_ms, broker::TransactionVerifier::kTimeoutMaxMs);
    verification_link_ = std::make_unique<broker::PeerLink>(std::move(verification), config.inter_broker_listener,
                                                            broker_.replicas(), *connector_, reactor_, rng_);

    isr_changes_ = std::make_unique<broker::AlterPartitionManager>(
        broker_.replicas(), reactor_, ms(config.replica_lag_time_max_ms),
        [this](kafka::AlterPartitionRequest request, broker::AlterPartitionManager::ResponseHandler done_callback) {
          send_alter_partition(std::move(request), std::move(done_callback));
        });

    broker::ReplicationConfig replication = replication_config(broker_);
    replication.connections.login = access_.login;
    replication.shards = fetcher_threads;
    replication_ =
        std::make_unique<FetcherThreads>(std::move(replication), options, broker_.replicas(), reactor_, rng_());

    const broker::LogDirMovesConfig moves = moves_config(config);
    log_dir_moves_ = std::make_unique<broker::LogDirMoves>(
        moves, broker_.replicas(), reactor_, [this, threads = moves.threads](std::move_only_function<void()> job) {
          if (!movers_) movers_.emplace("log-dirs", static_cast<size_t>(threads));
          const bool accepted = movers_->submit(std::move(job));
          KZ_ASSERT_MSG(accepted, "a move has one job at a time");
        });
  });
}

void BrokerPeers::set_tls(const std::optional<net::TlsConfig>& tls, const std::optional<net::TlsConfig>& control) {
  if (control) control_connector_->set_tls(*control);
  if (replication_ && tls) replication_->set_tls(*tls);
  reactor_.post([this, tls, control] {
    if (connector_ && tls) connector_->set_tls(*tls);
    if (to_controller_ && control) to_controller_->set_tls(*control);
  });
}

void BrokerPeers::reconfigure(const config::KafkaConfig& config) {
  replication_->for_each([&](auto& fetchers) { fetchers.set_fetchers(std::max(config.num_replica_fetchers, 1)); });
}

void BrokerPeers::begin_shutdown() {
  if (replication_) replication_->for_each([](auto& fetchers) { fetchers.begin_shutdown(); });
}

void BrokerPeers::stop() {
  if (!std::exchange(running_, false)) return;
  reactor_.run_sync([this] {
    log_dir_moves_.reset();
    movers_.reset();
    replication_->stop();
    isr_changes_.reset();
    end_offsets_link_.reset();
    verification_link_.reset();
    marker_link_.reset();
    link_.reset();
    to_controller_.reset();
    connector_.reset();
  });
  reactor_.stop();
  reactor_.join();
}

void BrokerPeers::release_control_resources() {
  control_link_.reset();
  control_connector_.reset();
}

void BrokerPeers::send_alter_partition(kafka::AlterPartitionRequest request,
                                       broker::AlterPartitionManager::ResponseHandler done_callback) {
  request.broker_epoch = member_->control_requests().broker_epoch();
  // Kafka 2.7 supports only version 0. Version 2 requires an id for every topic.
  bool ids = broker_.config().protocol_version >= 208;
  for (const auto& topic : request.topics) ids = ids && !topic.topic_id.is_zero();
  const int16_t version = ids ? 2 : broker_.config().protocol_version >= 302 ? 1 : 0;
  const bool by_controller = broker_.config().controller_records_isr;
  if (by_controller && !member_->controller().active()) {
    client::SendOptions options;
    options.max_version = version;
    link_->send<kafka::AlterPartitionRequest, kafka::AlterPartitionResponse>(std::move(request), options,
                                                                             std::move(done_callback));
    return;
  }
  auto on_response = [this, version,
                      done_callback = std::move(done_callback)](kafka::AlterPartitionResponse response) mutable {
    reactor_.post([done_callback = std::move(done_callback), response = std::move(response), version]() mutable {
      done_callback(std::move(response), version);
    });
  };
  if (by_controller) return member_->controller().alter_partitions(std::move(request), version, std::move(on_response));
  control_.post([&zk = zk_, request = std::move(request), on_response = std::move(on_response)]() mutable {
    broker::write_isr_to_zookeeper(zk, std::move(request), std::move(on_response));
  });
}

void BrokerPeers::send_controlled_shutdown(int64_t broker_epoch, broker::Controller::ShutdownDone done) {
  kafka::ControlledShutdownRequest request;
  request.broker_id = broker_.id();
  request.broker_epoch = broker_epoch;
  control_link_->send<kafka::ControlledShutdownRequest, kafka::ControlledShutdownResponse>(
      request, {}, [done = std::move(done)](Result<kafka::ControlledShutdownResponse> response, int16_t) mutable {
        if (!response) return done(kafka::ErrorCode::kNetworkException, {});
        std::vector<TopicPartition> remaining;
        for (const auto& p : response->remaining_partitions) remaining.push_back({p.topic_name, p.partition_index});
        done(response->error_code, std::move(remaining));
      });
}

void BrokerPeers::send_txn_markers(BrokerId id, kafka::WriteTxnMarkersRequest request,
                                   broker::MarkerSender::ResponseHandler done_callback) {
  reactor_.post([this, id, request = std::move(request), done_callback = std::move(done_callback)]() mutable {
    client::SendOptions options;
    // Kafka 2.7 supports only version 0. Source: TransactionMarkerChannelManager.scala.
    options.max_version = broker_.config().protocol_version >= 208 ? 1 : 0;
    auto on_response = [this, done_callback = std::move(done_callback)](Result<kafka::WriteTxnMarkersResponse> response,
                                                                        int16_t) mutable {
      control_.post([done_callback = std::move(done_callback), response = std::move(response)]() mutable {
        done_callback(std::move(response));
      });
    };
    if (!marker_link_) return on_response(fail(Errc::kCancelled, "the broker is shutting down"), 0);
    marker_link_->send<kafka::WriteTxnMarkersRequest, kafka::WriteTxnMarkersResponse>(id, std::move(request), options,
                                                                                      std::move(on_response));
  });
}

void BrokerPeers::send_txn_verification(BrokerId id, kafka::AddPartitionsToTxnRequest request,
                                        broker::TransactionVerifier::ResponseHandler done_callback) {
  using Request = kafka::AddPartitionsToTxnRequest;
  using Response = kafka::AddPartitionsToTxnResponse;
  reactor_.post([this, id, request = std::move(request), done_callback = std::move(done_callback)]() mutable {
    if (!verification_link_) return done_callback(fail(Errc::kCancelled, "the broker is shutting down"));
    client::SendOptions options;
    options.min_version = Request::kFirstBrokerVersion;
    verification_link_->send<Request, Response>(
        id, std::move(request), options,
        [done = std::move(done_callback)](Result<Response> response, int16_t) mutable { done(std::move(response)); });
  });
}

void BrokerPeers::fetch_end_offsets(BrokerId leader, std::vector<TopicPartition> partitions,
                                    std::move_only_function<void(std::map<TopicPartition, Offset>)> done) {
  kafka::ListOffsetsRequest request;
  request.replica_id = -1;
  for (const TopicPartition& tp : partitions) {
    if (request.topics.empty() || request.topics.back().name != tp.topic) request.topics.push_back({tp.topic, {}});
    request.topics.back().partitions.push_back({tp.partition, -1, kafka::ListOffsetsRequest::kLatest, 1});
  }

  reactor_.post([this, leader, request = std::move(request), done = std::move(done)]() mutable {
    auto on_response = [this, leader, done = std::move(done)](Result<kafka::ListOffsetsResponse> response,
                                                              int16_t) mutable {
      const auto log_once = [&](kafka::ErrorCode code) {
        if (!logged_end_offset_errors_.insert(code).second) return;
        const bool denied = code == kafka::ErrorCode::kTopicAuthorizationFailed;
        log::Logger("kafka.server.KafkaServer")
            .warn("Consumer lag is missing from the metrics: ListOffsets to broker {} failed with {}{}", leader,
                  kafka::error_name(code), denied ? ". Allow the brokers' principal to Describe all topics" : "");
      };
      std::map<TopicPartition, Offset> ends;
      if (response) {
        for (const auto& topic : response->topics) {
          for (const auto& p : topic.partitions) {
            if (p.error_code == kafka::ErrorCode::kNone) {
              ends.emplace(TopicPartition{topic.name, p.partition_index}, p.offset);
            } else {
              log_once(p.error_code);
            }
          }
        }
      } else if (response.error().code != Errc::kCancelled) {
        log_once(kafka::ErrorCode::kNetworkException);
      }
      done(std::move(ends));
    };

    if (!connector_) return on_response(fail(Errc::kCancelled, "the broker is shutting down"), 0);
    if (!end_offsets_link_) {
      end_offsets_link_ = std::make_unique<broker::PeerLink>(connections_config("ListOffsets", access_),
                                                             broker_.config().inter_broker_listener, broker_.replicas(),
                                                             *connector_, reactor_, rng_);
    }

    client::SendOptions options;
    options.min_version = 1;
    options.max_version = kafka::kMaxVersion34<kafka::ListOffsetsRequest>;
    options.timeout_ms = 2000;
    end_offsets_link_->send<kafka::ListOffsetsRequest, kafka::ListOffsetsResponse>(leader, std::move(request), options,
                                                                                   std::move(on_response));
  });
}

}  // namespace kz::server
