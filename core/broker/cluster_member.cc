#include "core/broker/cluster_member.h"

#include "core/base/backoff.h"
#include "core/broker/admin/topic_rules.h"
#include "core/broker/txn/write_markers.h"
#include "core/broker/zk/zk_continuity.h"
#include "core/broker/zk/zk_reads.h"
#include "core/config/internal_replication.h"
#include "core/kafka/config_resource.h"
#include "core/kafka/internal_topics.h"
#include "core/kafka/znode/paths.h"
#include "core/text/host_port.h"
#include "core/text/join.h"

namespace kz::broker {
namespace {

constexpr Duration kReplacedAfter = ms(300'000);
constexpr const char* kReplacedMessage =
    "Another process took this broker's id more than five minutes ago. Restart this one if it should return";

std::string lost_logs_message(const std::set<TopicPartition>& lost, const LogStore& store,
                              const zkdata::BrokerNode& node) {
  constexpr size_t kNamedMax = 20;
  std::vector<TopicPartition> named(lost.begin(), lost.end());
  std::ranges::stable_partition(named, [](const TopicPartition& tp) { return !kafka::is_internal_topic(tp.topic); });
  named.resize(std::min(named.size(), kNamedMax));
  const Endpoint own = node.endpoints.empty() ? Endpoint() : node.endpoints.front();
  return fmt::format(
      "This broker has lost the logs of {} partitions for which it was in sync: {}{}. They are not in {}. These "
      "partitions stay offline until a replica with a log returns. Start the other replicas, or stop this broker and "
      "mount its disk. If the records are gone, accept the loss with `{} --bootstrap-server {}`",
      lost.size(), join(named, ", "), lost.size() > named.size() ? ", ..." : "",
      join(store.directories(), ", ", &LogStore::DirInfo::path), kafka::kAcceptLostLogsCommand,
      host_port_text(own.host, own.port));
}

// The controller's channel to the broker in the same process.
class OwnChannel final : public BrokerChannel {
 public:
  OwnChannel(ControlRequestHandler& control_requests, const ReplicaManager& replicas)
      : control_requests_(control_requests), replicas_(replicas) {}

  void send(ControlRequest request, Done done) override {
    last_ = std::make_shared<Request>();
    control_requests_.submit(std::move(request), [sent = last_, d = std::move(done)](LeadershipResult result) mutable {
      d(std::move(result));
      sent->applied = true;
      for (auto& query : std::exchange(sent->queries, {})) query();
    });
  }

  // The report must reflect the control requests sent before it, so it waits until the last of them is applied.
  void query_log_ends(std::set<TopicPartition> partitions, ReportsDone done) override {
    auto query = [&replicas = replicas_, asked = std::move(partitions), d = std::move(done)]() mutable {
      kafka::BrokerLogReports reports;
      for (const TopicPartition& tp : asked) {
        if (const auto end = replicas.log_end(tp.topic, tp.partition)) reports[tp] = *end;
      }
      d(std::move(reports));
    };
    if (!last_ || last_->applied) return query();
    last_->queries.emplace_back(std::move(query));
  }

 private:
  struct Request {
    bool applied = false;
    std::vector<std::move_only_function<void()>> queries;  // that wait for it
  };
  ControlRequestHandler& control_requests_;
  const ReplicaManager& replicas_;
  std::shared_ptr<Request> last_;
};

}  // namespace

ControllerConfig controller_config(const KafkaConfig& config, BrokerId id) {
  ControllerConfig out;
  out.broker_id = id;
  out.inter_broker_listener = config.inter_broker_listener;
  out.delete_topic_enable = config.delete_topic_enable;
  out.auto_leader_rebalance_enable = config.auto_leader_rebalance_enable;
  out.leader_imbalance_per_broker_percentage = config.leader_imbalance_per_broker_percentage;
  out.leader_imbalance_check_interval_ms =
      std::min(config.leader_imbalance_check_interval_seconds, INT64_MAX / 1000) * 1000;
  out.leader_election_wait_ms = config.kz_leader_election_wait_ms.value_or(config.zookeeper_session_timeout_ms);
  out.uses_topic_ids = config.uses_topic_ids();
  out.uses_features = config.protocol_version >= 207;
  out.feature_min_levels = config.protocol_version < 303;
  out.supports_recovery = config.protocol_version >= 302;
  out.writes_kraft_epoch = config.protocol_version >= 304;
  return out;
}

CoordinatorConfig coordinator_config(const KafkaConfig& config, const RequestLimits& limits) {
  CoordinatorConfig out;
  out.member_bytes_max = limits.group_members;
  out.offset_bytes_max = limits.offsets;

  out.group.min_session_timeout_ms = config.group_min_session_timeout_ms;
  out.group.max_session_timeout_ms = config.group_max_session_timeout_ms;
  out.group.max_size = config.group_max_size;
  out.group.initial_rebalance_delay_ms = config.group_initial_rebalance_delay_ms;

  out.consumer.session_timeout_ms = config.group_consumer_session_timeout_ms;
  out.consumer.heartbeat_interval_ms = config.group_consumer_heartbeat_interval_ms;
  out.consumer.assignment_interval_ms = config.group_consumer_assignment_interval_ms;
  out.consumer.regex_refresh_interval_ms = config.group_consumer_regex_refresh_interval_ms;
  out.consumer.max_size = config.group_consumer_max_size;
  out.consumer.assignors.clear();
  for (const std::string& name : config.group_consumer_assignors)
    out.consumer.assignors.push_back(find_assignor(name).value());

  out.offset_metadata_max_size = config.offset_metadata_max_bytes;
  out.offsets_retention_ms = int64_t{config.offsets_retention_minutes} * 60 * 1000;
  out.retention_check_interval_ms = config.offsets_retention_check_interval_ms;
  out.commit_timeout_ms = config.offsets_commit_timeout_ms;
  out.commit_required_acks = config.offsets_commit_required_acks;
  out.load_buffer_bytes = config.offsets_load_buffer_size;
  out.partitions = config.offsets_topic_num_partitions;
  out.codec = static_cast<kafka::Codec>(config.offsets_topic_compression_codec);
  return out;
}

std::vector<std::string> replication_warnings(const KafkaConfig& config, const ControllerContext& context) {
  // Offline brokers are included: a temporary outage is not a configuration error.
  std::set<BrokerId> brokers;
  for (const auto& [id, node] : context.live) brokers.insert(id);
  size_t offsets_replicas = SIZE_MAX;
  for (const auto& [name, topic] : context.topics) {
    for (const auto& [index, partition] : topic.partitions) {
      const std::vector<BrokerId>& replicas = partition.assignment.replicas;
      brokers.insert(replicas.begin(), replicas.end());
      if (name == kafka::kOffsetsTopic) offsets_replicas = std::min(offsets_replicas, replicas.size());
    }
  }

  std::vector<std::string> out;
  const auto check = [&](std::string_view topic, const char* effect) {
    const int32_t factor = auto_topic(std::string(topic), config).replication_factor;
    if (factor <= std::ssize(brokers) || context.topics.contains(std::string(topic))) return;
    out.push_back(fmt::format("{}={} exceeds the number of brokers ({}): {} until more brokers join",
                              auto_replication_key(topic), factor, brokers.size(), effect));
  };
  // The empty name stands for an ordinary topic, which uses default.replication.factor.
  check("", "topics that use the default cannot be created");
  check(kafka::kOffsetsTopic, "__consumer_offsets cannot be created, and consumer groups wait");
  check(kafka::kTransactionsTopic, "__transaction_state cannot be created, and transactional producers wait");

  if (offsets_replicas == 1 && brokers.size() > 1) {
    out.push_back(fmt::format(
        "{} has one replica in a cluster of {} brokers: when a broker stops, the consumer groups that it coordinates "
        "stop too. Add replicas with `kz reassign-partitions`",
        kafka::kOffsetsTopic, brokers.size()));
  }
  return out;
}

TxnConfig txn_config(const KafkaConfig& config, const RequestLimits& limits) {
  TxnConfig out;
  out.bytes_max = limits.transactions;
  out.timeout_max_ms = config.transaction_max_timeout_ms;
  out.abort_interval_ms = config.transaction_abort_timed_out_transaction_cleanup_interval_ms;
  out.expiry_interval_ms = config.transaction_remove_expired_transaction_cleanup_interval_ms;
  out.expiry_ms = config.transactional_id_expiration_ms;
  out.load_buffer_bytes = config.transaction_state_log_load_buffer_size;
  out.partitions = config.transaction_state_log_num_partitions;
  out.request_timeout_ms = config.request_timeout_ms;
  return out;
}

ClusterMember::ClusterMember(Broker& broker, ZkPort& zk, Executor& executor, Rng& rng, Host host)
    : broker_(broker),
      zk_(zk),
      executor_(executor),
      log_("kafka.server.KafkaServer", fmt::format("KafkaServer id={}", broker.id())),
      changes_(broker.id(), zk, executor,
               [this](const std::string& type, const std::string& entity, const ConfigMap& config) {
                 apply_config(type, entity, config);
               }),
      registration_(zk, executor, rng),
      restart_fence_(broker.id(), broker.replicas().store(), zk, executor),
      producer_ids_(broker.id(), zk, executor),
      groups_(coordinator_config(broker.config(), broker.resources().limits()), broker.replicas(), executor, rng(),
              host.run_load),
      consumer_protocol_(broker.config(), broker.replicas(), zk, executor),
      zk_offsets_(zk, executor),
      markers_(marker_host(std::move(host.send_txn_markers)), broker.replicas(), executor),
      transactions_(
          txn_config(broker.config(), broker.resources().limits()), broker.replicas(),
          [this](auto done) { producer_ids_.next(std::move(done)); }, markers_, executor, host.run_load),
      verifier_(broker, transactions_, std::move(host.send_txn_verification)),
      // The callbacks are those of ControlRequestHandler::Host, in order: run, on_leadership_change, on_topics_deleted,
      // on_metadata and on_leader_and_isr.
      control_requests_(
          broker.id(), broker.replicas(), changes_, zk, executor,
          {std::move(host.run), [this](const auto& change) { leadership_changed(change); },
           [this](const std::vector<std::string>& topics) { groups_.metadata().on_topics_deleted(topics); },
           [this, notify = host.on_metadata] {
             admin_.on_metadata();
             consumer_protocol_.on_metadata();
             if (notify) notify();
           },
           [this] {
             if (registered_) set_awaiting_roles(false);
           }}),
      controller_(controller_config(broker.config(), broker.id()), zk, executor, rng,
                  controller_host(std::move(host.channels))),
      admin_(broker, controller_, changes_, zk, executor, rng),
      on_roles_(std::move(host.on_roles)),
      on_config_(std::move(host.on_config)),
      on_address_rates_(std::move(host.on_address_rates)),
      send_controlled_shutdown_(std::move(host.send_controlled_shutdown)) {
  zk_.add_listener(this);
  if (Authorizer* authorizer = broker_.security().authorizer()) {
    acls_ = std::make_unique<AclStore>(zk_, executor_, *authorizer);
  }
  // Delegation tokens are enabled by their secret key.
  if (TokenStore::Config tokens = TokenStore::config_of(broker_.config()); !tokens.secret.empty()) {
    tokens_ = std::make_unique<TokenStore>(std::move(tokens), zk_, executor_, rng, broker_.security().credentials(),
                                           [this] { return controller_.active(); });
  }
}

ClusterMember::~ClusterMember() { zk_.remove_listener(this); }

Services ClusterMember::services() {
  return {.broker = broker_,
          .topics = &admin_,
          .admin = &admin_,
          .controller = &controller_,
          .control_requests = &control_requests_,
          .groups = &groups_,
          .consumer_protocol = &consumer_protocol_,
          .zk_offsets = &zk_offsets_,
          .transactions = &transactions_,
          .verifier = &verifier_,
          .producer_ids = &producer_ids_,
          .acls = acls_.get(),
          .tokens = tokens_.get()};
}

void ClusterMember::leadership_changed(const ReplicaManager::LeadershipChange& change) {
  groups_.metadata().on_leadership_change(change);
  transactions_.on_leadership_change(change);
  if (groups_.loading() || transactions_.loading()) control_requests_.schedule_load_retry();
  if (!on_roles_ || change.empty()) return;
  std::vector<TopicPartition> partitions = change.resigned;
  for (const auto& partition : change.leaders) partitions.push_back(partition->topic_partition());
  on_roles_(std::move(partitions));
}

Controller::Host ClusterMember::controller_host(BrokerChannelFactory channels) {
  Controller::Host out;
  out.channels = [this,
                  others = std::move(channels)](const zkdata::BrokerNode& node) -> std::unique_ptr<BrokerChannel> {
    if (node.id == broker_.id()) return std::make_unique<OwnChannel>(control_requests_, broker_.replicas());
    return others ? others(node) : nullptr;
  };
  out.reregister = [this](std::move_only_function<void(bool)> done) {
    if (!joined_) return done(false);  // join() registers first, after the restart fence has run
    register_again([this, d = std::move(done)](Fallible<void> registered) mutable {
      on_reregistered(registered);
      d(registered.has_value());
    });
  };
  out.on_active_changed = [this](bool active) {
    if (active) check_replication_later({});
  };
  out.unclean_by_default = [this] { return broker_.configs().current()->unclean_leader_election_enable; };
  out.on_deletion = [this] { admin_.on_metadata(); };
  return out;
}

MarkerSender::Host ClusterMember::marker_host(decltype(MarkerSender::Host::send_remote) send_remote) {
  MarkerSender::Host out;
  out.write = [this](kafka::WriteTxnMarkersRequest request, Caller from, MarkerSender::Written done) {
    write_txn_markers(broker_.replicas(), groups_, std::move(request), ms(broker_.config().request_timeout_ms), from,
                      std::move(done));
  };
  out.send_remote = std::move(send_remote);
  return out;
}

void ClusterMember::apply_config(const std::string& type, const std::string& entity, const ConfigMap& config) {
  if (type == "topics") {
    broker_.set_topic_overrides(entity, config);
    if (controller_.active() && broker_.configs().log_config(entity).unclean_leader_election) {
      controller_.unclean_election_enabled(entity);
    }
  } else if (type == "brokers" && (entity == zkpath::kDefaultEntity || entity == std::to_string(broker_.id()))) {
    const bool own = entity != zkpath::kDefaultEntity;
    broker_.set_dynamic_broker_config(own, config);
    if (own) old_passwords_ = broker_.passwords().open(config).old_secret;
    if (controller_.active() && broker_.configs().current()->unclean_leader_election_enable) {
      controller_.unclean_election_enabled({});
    }
    if (on_config_) on_config_();
  } else if (type != "brokers") {
    broker_.quotas().set(type, entity, config);
    if (type == "ips" && on_address_rates_) on_address_rates_();
    const bool user = type == "users" && entity != zkpath::kDefaultEntity && entity.find('/') == std::string::npos;
    if (user) broker_.security().credentials().set_user(zkpath::desanitize(entity), config);
  }
}

void ClusterMember::load_configs(Done done) {
  changes_.load_all([this, d = std::move(done)](Fallible<void> loaded) mutable {
    if (loaded) return load_acls(std::move(d));
    d(std::move(loaded));
  });
}

void ClusterMember::load_acls(Done done) {
  if (!acls_) return load_tokens(std::move(done));
  acls_->start([this, d = std::move(done)](ZkCode code) mutable {
    if (code == ZkCode::kOk) return load_tokens(std::move(d));
    d(failure(fmt::format("ZooKeeper returned {} while reading ACLs", zk_code_name(code))));
  });
}

void ClusterMember::load_tokens(Done done) {
  if (!tokens_) return done({});
  tokens_->start([d = std::move(done)](ZkCode code) mutable {
    if (code == ZkCode::kOk) return d({});
    d(failure(fmt::format("ZooKeeper returned {} while reading delegation tokens", zk_code_name(code))));
  });
}

void ClusterMember::join(std::vector<Endpoint> endpoints, Done done, DiskEvidence disks) {
  broker_.mark_configured();
  restart_fence_.set_evidence(std::move(disks));
  node_.id = broker_.id();
  node_.endpoints = std::move(endpoints);
  node_.rack = broker_.config().broker_rack;
  node_.consumer_protocol = consumer_protocol_.supported();

  auto start = [this, d = std::move(done)](Fallible<void> registered) mutable {
    if (registered) {
      joined_ = true;
      renew_lease(executor_.clock());
      groups_.startup();
      consumer_protocol_.start();
      transactions_.startup();
      reencrypt_passwords();
      controller_.startup();
    }
    d(std::move(registered));
  };

  // The restart fence runs when the broker id is free, just before the znode is created.
  register_now(std::move(start), [this](Done fenced) { pass_fence(std::move(fenced)); });
}

void ClusterMember::pass_fence(Done done) {
  restart_fence_.run(expiry_wait(), [this, d = std::move(done)](Fallible<void> fenced) mutable {
    const std::set<TopicPartition>& lost = restart_fence_.lost();
    broker_.replicas().absent_logs().set_lost(lost);
    if (fenced && !lost.empty()) log_.error("{}", lost_logs_message(lost, broker_.replicas().store(), node_));
    d(std::move(fenced));
  });
}

// Re-encrypts the stored passwords with password.encoder.secret by applying an empty configuration change.
void ClusterMember::reencrypt_passwords() {
  if (!old_passwords_) return;
  ConfigAlteration own;
  own.resource_type = kafka::config_resource::kBroker;
  own.resource_name = std::to_string(broker_.id());
  admin_.configs().alter_configs(
      {std::move(own)}, AlterMode::kApply, [log = log_](const std::vector<ApiError>& results) {
        if (results.front().ok()) {
          log.info("Dynamic passwords are encrypted with password.encoder.secret; the old secret is no longer needed");
        } else {
          log.error("Failed to re-encrypt dynamic passwords: {} {}", kafka::error_name(results.front().code),
                    results.front().message);
        }
      });
}

// Source: KafkaZkClient.updateBrokerInfo. The controller watches the znode. If the session expires meanwhile, the next
// registration uses the new endpoints.
void ClusterMember::set_endpoints(std::vector<Endpoint> endpoints) {
  if (control_requests_.broker_epoch() < 0 || endpoints == node_.endpoints) return;
  node_.endpoints = std::move(endpoints);
  node_.timestamp_ms = executor_.now().wall_ms;
  const std::string path = zkpath::broker(node_.id);
  zk_.set(path, zkdata::encode_broker(node_), -1, lifetime_.guard([this, path](const ZkResult& r) {
    if (r.ok()) {
      log_.info("Updated broker {} at path {}", broker_.id(), path);
    } else {
      log_.error("Failed to update the listeners in {}: ZooKeeper returned {}", path, zk_code_name(r.code));
    }
  }));
}

// The first check is delayed too, because the first broker of a starting cluster becomes controller before the others
// have registered.
void ClusterMember::check_replication_later(std::vector<std::string> logged) {
  constexpr Duration kInterval = ms(60'000);
  executor_.cancel(replication_timer_);
  replication_timer_ = executor_.after(kInterval, lifetime_.guard([this, logged = std::move(logged)] {
    replication_timer_ = 0;
    if (!controller_.active()) return;
    // With kz.internal.topics.replication.cap, warn only if the factor for a single live broker is still too high.
    std::vector<std::string> warnings =
        replication_warnings(config::cap_internal_replication(broker_.config(), 1), controller_.context());
    for (const std::string& warning : warnings) {
      if (std::ranges::find(logged, warning) == logged.end()) log_.warn("{}", warning);
    }
    check_replication_later(std::move(warnings));
  }));
}

// The port checks each server to which it connects. The cluster's znodes can also be deleted or replaced during a
// connection, and the broker must not join what is there then.
void ClusterMember::register_again(std::move_only_function<void(Fallible<void>)> done) {
  auto on_found = [this, d = std::move(done)](Fallible<std::string> found) mutable {
    cluster_lost_ = found && *found != broker_.cluster_id();
    if (!found) return d(std::unexpected(std::move(found.error())));
    if (cluster_lost_) return d(std::unexpected(wrong_cluster_in_zookeeper(*found, broker_.cluster_id())));

    // Even if the registration fails, the broker must notice changes such as a deleted user.
    changes_.follow();

    // If no other process has used this broker id in the meantime, the broker can register at once.
    register_now(std::move(d), [this, session = zk_.session_id()](Done prepared) {
      if (session != zk_.session_id()) return prepared(failure("the ZooKeeper session has expired"));
      if (!registration_.id_taken_since()) return prepared({});
      // Another process has held the id for so long that it counts as this broker's replacement. When the replacement
      // restarts, the id is free for a moment, and this broker must not take it with its old logs.
      if (replaced()) return prepared(failure(kReplacedMessage));
      // The other process may have led or joined ISRs, which a controller must revoke first.
      pass_fence(std::move(prepared));
    });
  };
  registration_.find_cluster_id_again(broker_.cluster_id(), std::move(on_found));
}

// Twice the session timeout, because ZooKeeper checks for expiry only once per tick.
Duration ClusterMember::expiry_wait() const { return 2 * ms(broker_.config().zookeeper_session_timeout_ms); }

void ClusterMember::register_now(std::move_only_function<void(Fallible<void>)> done, Registration::Prepare prepare) {
  auto registered = [this, d = std::move(done)](const Fallible<int64_t>& epoch) mutable {
    if (!epoch) {
      d(std::unexpected(epoch.error()));
      return;
    }
    control_requests_.set_broker_epoch(*epoch);
    registered_ = true;
    changes_.follow();
    watch_registration();
    d({});
  };
  registration_.register_broker(node_, expiry_wait() / ms(1), std::move(registered), std::move(prepare));
}

void ClusterMember::on_session_expired() {
  registered_ = false;
  set_awaiting_roles(true);
}

// The next registration clears both.
void ClusterMember::on_wrong_zookeeper(const Failure& why) {
  if (!joined_) return;
  admin_.set_registration_error(why.text());
  broker_.set_unregistered(true);
}

void ClusterMember::on_connection_changed(bool connected) {
  zk_connected_ = connected;
  broker_.set_leadership_may_be_stale(!zk_connected_ || awaiting_roles_);
}

void ClusterMember::set_awaiting_roles(bool awaiting) {
  awaiting_roles_ = awaiting;
  broker_.set_leadership_may_be_stale(!zk_connected_ || awaiting_roles_);
}

// A process that resumes after a pause handles the requests in its sockets before it notices that its session has
// expired. The lease ends before the session can, and a lease that has ended is renewed only after a round trip to
// ZooKeeper, which reveals an expiry.
void ClusterMember::renew_lease(TimePoint now) {
  constexpr int32_t kLeaseMinMs = 100;
  constexpr int32_t kLeaseMaxMs = 6000;  // ZooKeeper shortens a long session timeout, usually to 40 s
  const Duration lease = ms(std::clamp(broker_.config().zookeeper_session_timeout_ms / 3, kLeaseMinMs, kLeaseMaxMs));
  const TimePoint end = now + lease;
  broker_.set_lease_end(end);
  executor_.after(lease / 2, lifetime_.guard([this, end] {
    if (const TimePoint woken = executor_.clock(); woken <= end) return renew_lease(woken);
    zk_.exists(zkpath::broker(node_.id), false,
               lifetime_.guard([this](const ZkResult&) { renew_lease(executor_.clock()); }));
  }));
}

void ClusterMember::watch_registration() {
  zk_.exists(zkpath::broker(node_.id), true, lifetime_.guard([this](const ZkResult& r) {
    if (r.code == ZkCode::kNoNode || (r.ok() && r.stat.ephemeral_owner != zk_.session_id())) registration_deleted();
  }));
}

// Checks the znode again even after a deletion event. An expiring session may see its own znode deleted, but the check
// then fails instead of returning NoNode.
void ClusterMember::on_watch(ZkWatch, const std::string& path) {
  if (registered_ && path == zkpath::broker(node_.id)) watch_registration();
}

// The znode was deleted by hand, for example with zkCli.sh. The controller moves leadership away without notifying this
// broker, which would keep acting as leader unless it registers again.
void ClusterMember::registration_deleted() {
  if (!registered_.exchange(false)) return;
  set_awaiting_roles(true);
  log_.warn("{} was deleted while this broker is running; registering again", zkpath::broker(node_.id));
  register_again([this](const Fallible<void>& registered) { on_reregistered(registered); });
}

bool ClusterMember::replaced() const {
  const std::optional<TimePoint> since = registration_.id_taken_since();
  return since && executor_.now().mono - *since >= kReplacedAfter;
}

void ClusterMember::on_reregistered(const Fallible<void>& registered) {
  const bool gives_up = replaced();
  const std::string error = registered ? "" : gives_up ? kReplacedMessage : registered.error().text();
  if (std::exchange(registration_error_, error) != error && !registered)
    log_.error("Failed to register the broker again: {}{}", error,
               gives_up ? "" : ". It registers when the cause is removed");
  admin_.set_registration_error(error);
  broker_.set_unregistered(!registered);

  // Retry within this session, unless ZooKeeper has lost the cluster. A retry could then join a cluster whose znodes
  // are only partly restored. A proper restore ends the session, and the next session makes its own attempt.
  if (!registered && !cluster_lost_ && !gives_up) retry_registration_later();
}

void ClusterMember::retry_registration_later() {
  executor_.cancel(registration_timer_);
  registration_timer_ = executor_.after(kReadRetryDelay, lifetime_.guard([this, session = zk_.session_id()] {
    registration_timer_ = 0;
    if (!joined_ || registered_ || session != zk_.session_id()) return;  // a new session makes its own attempt
    if (!zk_connected_) return retry_registration_later();
    register_again([this](const Fallible<void>& registered) {
      on_reregistered(registered);
      if (registered) controller_.startup();
    });
  }));
}

// Source: KafkaZkClient.propagateLogDirEvent. Session expiry needs no retry: the broker registers again, and its
// response to the resulting LeaderAndIsr request reports each offline replica.
void ClusterMember::notify_log_dir_failure() {
  zk_.create(zkpath::kLogDirEventPrefix, zkdata::encode_log_dir_event(broker_.id()), ZkMode::kPersistentSequential,
             lifetime_.guard([this](const ZkResult& r) {
               if (r.ok()) return;
               log_.warn("Failed to notify the controller of the failed log directory: ZooKeeper returned {}",
                         zk_code_name(r.code));
             }));
}

void ClusterMember::controlled_shutdown(std::move_only_function<void()> done) {
  if (!controller_.active() && !send_controlled_shutdown_) return done();
  attempt_controlled_shutdown(0, executor_.clock() + controlled_shutdown_period(), std::move(done));
}

// Source: KafkaServer.controlledShutdown @ 3.9.1.
Duration ClusterMember::controlled_shutdown_period() const {
  constexpr int64_t kDayMs = 86'400'000;  // prevents an overflow
  const int64_t pauses = std::max(broker_.config().controlled_shutdown_max_retries, 1) - 1;
  const int64_t pause_ms = std::clamp<int64_t>(broker_.config().controlled_shutdown_retry_backoff_ms, 0, kDayMs);
  return ms(std::min(pauses * pause_ms, kDayMs));
}

// Sends one ControlledShutdown request to the controller, which may be in this process. `tries` counts the earlier
// attempts. The response lists the partitions that this broker still leads.
void ClusterMember::attempt_controlled_shutdown(int tries, TimePoint retry_until,
                                                std::move_only_function<void()> done) {
  auto on_response = lifetime_.guard([this, tries, retry_until, d = std::move(done)](
                                         kafka::ErrorCode code, const std::vector<TopicPartition>& remaining) mutable {
    const bool moved = code == kafka::ErrorCode::kNone && remaining.empty();
    if (moved) {
      log_.info("Controlled shutdown succeeded");
      return d();
    }

    if (code == kafka::ErrorCode::kNone) {
      log_.warn("Controlled shutdown: {} partitions have no other replica in sync, such as {}-{}", remaining.size(),
                remaining.front().topic, remaining.front().partition);
    } else if (code == kafka::ErrorCode::kNetworkException) {  // the request got no response
      const BrokerId id = broker_.image()->controller_id();
      log_.warn("Controlled shutdown: the controller could not be reached ({})",
                id < 0 ? "none is known" : fmt::format("broker {}", id));
    } else {
      log_.warn("Controlled shutdown: the controller returned {}", kafka::error_name(code));
    }

    // Shut down anyway after the last retry, if the broker has never joined, or if it is the controller and the
    // only live broker (`live` is empty on other brokers). The attempts last as long as Kafka's, but the first
    // ones follow each other more quickly, because replicas usually catch up soon.
    const int32_t tries_max = broker_.config().controlled_shutdown_max_retries;
    const bool retry_is_useless = node_.id < 0 || controller_.context().live.size() == 1;
    const Duration left = std::max(retry_until - executor_.clock(), Duration{});
    if ((tries + 1 >= tries_max && left == Duration{}) || retry_is_useless) return d();
    const ExponentialBackoff backoff{.initial = ms(100),
                                     .max = ms(broker_.config().controlled_shutdown_retry_backoff_ms)};
    executor_.after(std::min(backoff.delay(tries), left),
                    lifetime_.guard([this, tries, retry_until, d = std::move(d)]() mutable {
                      attempt_controlled_shutdown(tries + 1, retry_until, std::move(d));
                    }));
  });

  if (controller_.active())
    return controller_.controlled_shutdown(broker_.id(), control_requests_.broker_epoch(), std::move(on_response));
  // The server always sets this function. Only tests leave it empty.
  send_controlled_shutdown_(control_requests_.broker_epoch(), std::move(on_response));
}

void ClusterMember::stop() {
  joined_ = false;
  registered_ = false;  // do not register again if the znode is deleted now
  groups_.shutdown();
  transactions_.shutdown();
  controller_.shutdown();
  control_requests_.stop();
}

}  // namespace kz::broker
