// KafkaClient discovers the brokers of a cluster from its bootstrap servers and keeps the cluster metadata up to date.
// BrokerConnections manages the connections. The WARN messages match the Java client's, because scripts search for
// them.
// Source: NetworkClient.DefaultMetadataUpdater, Metadata.java @ 3.4.0; KIP-320, KIP-580.
// Not thread-safe. All calls and callbacks run on one executor, and a callback never runs inside a call.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/lifetime.h"
#include "core/client/broker_connections.h"
#include "core/client/cluster.h"
#include "core/client/stall.h"
#include "core/kafka/message/metadata.h"

namespace kz::client {

struct KafkaClientConfig : ConnectionsConfig {
  std::vector<HostPort> bootstrap;
  bool controllers = false;        // connect to KRaft controllers instead of brokers; admin client only
  int32_t retry_backoff_ms = 100;  // also the minimum interval between metadata requests
  int32_t metadata_max_age_ms = 300000;
  bool allow_auto_topic_creation = true;
  bool warn_bootstrap = true;  // log "Bootstrap broker ... disconnected", as producers and consumers do
  // A timeout has the message of Java's client, and its cause only as a detail. Otherwise the message names the cause.
  bool apache_messages = true;
  // The options that select this cluster in the commands that a remedy suggests, such as {"-b", "kafka1:9092"}.
  CommandWords target{};
  // Optional. Returns what the host knows about an address that refuses connections, or "".
  std::function<std::string(const HostPort&)> refusal_hint{};
};

// A node ID is a broker ID, or -1, -2, ... for the bootstrap servers. As in Java, coordinator_of(id) identifies a
// second connection to the same broker, so that group requests are not blocked by a long-polling fetch.
constexpr BrokerId coordinator_of(BrokerId id) { return INT32_MAX - id; }

class KafkaClient {
 public:
  KafkaClient(KafkaClientConfig config, Connector& connector, Executor& executor, Rng& rng);
  ~KafkaClient();
  KafkaClient(const KafkaClient&) = delete;
  KafkaClient& operator=(const KafkaClient&) = delete;

  // See BrokerConnections::send().
  template <class Req, class Resp>
  void send(BrokerId node, Req request, SendOptions options, BrokerConnections::Done<Resp> done) {
    connections_.send<Req, Resp>(node, std::move(request), options, std::move(done));
  }
  template <class Req, class Resp, class Make>
  void send_versioned(BrokerId node, Make make, SendOptions options, BrokerConnections::Done<Resp> done) {
    connections_.send_versioned<Req, Resp>(node, std::move(make), options, std::move(done));
  }
  BrokerConnections& connections() { return connections_; }
  // Returns the least loaded node, or kNoNode if all nodes are backing off. If no known broker can be reached, it
  // connects to the bootstrap servers again.
  BrokerId pick_node();

  const Cluster& cluster() const { return cluster_; }
  bool has_metadata() const { return has_metadata_; }
  uint64_t metadata_updates() const { return updates_; }
  // These select the topics to fetch metadata for. Adding an unknown topic triggers a Metadata request.
  void add_topic(const std::string& topic);
  void set_topics(std::set<std::string> topics);
  void want_all_topics(bool all);
  void request_metadata();  // requests an update after the backoff
  // Merges a Metadata response that the caller requested itself into the cached metadata.
  void adopt(kafka::MetadataResponse response);

  // Called after each Metadata response, and with ok = false after each failed attempt.
  using MetadataListener = std::function<void(bool ok)>;
  void set_metadata_listener(MetadataListener listener) { metadata_listener_ = std::move(listener); }
  void set_ready_listener(std::function<void(BrokerId)> listener) { ready_listener_ = std::move(listener); }
  void set_loss_listener(std::function<void(const ConnectionLoss&)> listener) { loss_listener_ = std::move(listener); }

  // Registers an operation for as long as the caller keeps the result, which it updates as the operation proceeds.
  std::shared_ptr<Wait> begin_wait(std::string goal);
  // For clients with too many operations to register each. The source appends those that have made no progress since
  // `before`. It is registered for as long as the caller keeps the result.
  using WaitSource = std::function<void(TimePoint before, std::vector<Wait>& out)>;
  [[nodiscard]] std::shared_ptr<WaitSource> add_wait_source(WaitSource source);
  // Returns the operations that have made no progress for `duration`, the oldest first.
  std::vector<Wait> waits(Duration duration) const;
  // May connect to brokers and request metadata, so that a later call can tell more.
  Stall explain(const Wait& wait);

  const KafkaClientConfig& config() const { return config_; }
  Executor& executor() { return executor_; }
  Rng& rng() { return rng_; }

 private:
  TimePoint now() const { return executor_.now().mono; }
  void on_loss(const ConnectionLoss& loss);
  void update_addresses();
  void try_all_bootstrap_servers();
  void bootstrap_again();
  void verify_cluster(BrokerId node);
  bool no_broker_reachable();
  void request_metadata_now();  // skips the backoff; used when the topics change
  void pump_metadata();
  void replace_cluster(Cluster fresh);
  void on_metadata(Result<kafka::MetadataResponse> response);
  void warn_of_errors(const kafka::MetadataResponse& response);

  KafkaClientConfig config_;
  Executor& executor_;
  Rng& rng_;
  log::Logger log_;
  BrokerConnections connections_;

  Cluster cluster_;
  std::map<std::string, TopicInfo> before_errors_;  // the last good metadata of the topics that now have an error
  bool has_metadata_ = false;
  std::set<BrokerId> unverified_;  // bootstrap servers that may belong to another cluster by now
  bool other_cluster_logged_ = false;
  uint64_t updates_ = 0;
  std::set<std::string> topics_;
  bool all_topics_ = false;
  bool metadata_wanted_ = false;
  bool metadata_running_ = false;
  bool metadata_changed_ = false;  // the set of topics changed while a request was in flight
  int32_t metadata_correlation_ = 0;
  TimePoint metadata_at_;  // the time of the last successful update
  TimePoint metadata_not_before_;
  TimerId metadata_timer_ = 0;
  MetadataListener metadata_listener_;
  std::function<void(BrokerId)> ready_listener_;
  std::function<void(const ConnectionLoss&)> loss_listener_;
  std::vector<std::weak_ptr<Wait>> waits_;
  std::vector<std::weak_ptr<WaitSource>> wait_sources_;
  Lifetime lifetime_;
};

}  // namespace kz::client
