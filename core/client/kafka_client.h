// KafkaClient: the brokers of one cluster, found through its bootstrap addresses, and the metadata that says who leads
// what. The connections themselves are BrokerConnections'. Follows NetworkClient.DefaultMetadataUpdater, Metadata.java
// @ 3.4.0; KIP-320, KIP-580. The WARN lines are Java's: people and scripts look for them.
// Owner: one executor; every call and callback on its thread, and no callback inside a call. Not thread-safe.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/client/broker_connections.h"
#include "core/client/cluster.h"
#include "core/kafka/message/metadata.h"

namespace kz::client {

struct KafkaClientConfig : ConnectionsConfig {
  std::vector<HostPort> bootstrap;
  bool controllers = false;        // those of a KRaft cluster are spoken to, not its brokers; for AdminCalls alone
  int32_t retry_backoff_ms = 100;  // between metadata requests too
  int32_t metadata_max_age_ms = 300000;
  bool allow_auto_topic_creation = true;
  bool warn_bootstrap = true;  // "Bootstrap broker ... disconnected" (producer and consumer; not the admin client)
};

// Node ids: brokers' own; -1, -2... are the bootstrap servers; coordinator_of(id) is a second connection to broker id,
// so that group requests do not wait behind a long-polling fetch (as Java's).
inline constexpr BrokerId kNoNode = INT32_MIN;
constexpr BrokerId coordinator_of(BrokerId id) { return INT32_MAX - id; }

class KafkaClient {
 public:
  KafkaClient(KafkaClientConfig config, Connector& connector, Executor& executor, Rng& rng);
  ~KafkaClient();
  KafkaClient(const KafkaClient&) = delete;
  KafkaClient& operator=(const KafkaClient&) = delete;

  // As BrokerConnections'.
  template <class Req, class Resp>
  void send(BrokerId node, Req request, SendOptions options, BrokerConnections::Done<Resp> done) {
    connections_.send<Req, Resp>(node, std::move(request), options, std::move(done));
  }
  template <class Req, class Resp, class Make>
  void send_made(BrokerId node, Make make, SendOptions options, BrokerConnections::Done<Resp> done) {
    connections_.send_made<Req, Resp>(node, std::move(make), options, std::move(done));
  }
  BrokerConnections& connections() { return connections_; }
  // A connected node with few requests outstanding, or one that may be tried; kNoNode when all are backing off.
  BrokerId pick_node();

  const Cluster& cluster() const { return cluster_; }
  bool has_metadata() const { return has_metadata_; }
  uint64_t metadata_updates() const { return updates_; }
  // Which topics to keep track of. A topic not yet known triggers a request.
  void add_topic(const std::string& topic);
  void set_topics(std::set<std::string> topics);
  void want_all_topics(bool all);
  void request_metadata();  // soon, respecting the back-off
  // What a Metadata response to another question says of the cluster and of the topics in it.
  void adopt(kafka::MetadataResponse response);

  // After each Metadata response and after each failed attempt (ok = false).
  using MetadataListener = std::function<void(bool ok)>;
  void set_metadata_listener(MetadataListener listener) { metadata_listener_ = std::move(listener); }
  void set_ready_listener(std::function<void(BrokerId)> listener) { ready_listener_ = std::move(listener); }
  void set_loss_listener(std::function<void(const ConnectionLoss&)> listener) { loss_listener_ = std::move(listener); }

  const KafkaClientConfig& config() const { return config_; }
  Executor& executor() { return executor_; }
  Rng& rng() { return rng_; }

 private:
  TimePoint now() const { return executor_.now().mono; }
  void on_loss(const ConnectionLoss& loss);
  void update_addresses();
  void want_now();  // the topics changed: asked for without the back-off
  void pump_metadata();
  void on_metadata(Result<kafka::MetadataResponse> response);
  void warn_of_errors(const kafka::MetadataResponse& response);

  KafkaClientConfig config_;
  Executor& executor_;
  Rng& rng_;
  log::Logger log_;
  BrokerConnections connections_;

  Cluster cluster_;
  bool has_metadata_ = false;
  uint64_t updates_ = 0;
  std::set<std::string> topics_;
  bool all_topics_ = false;
  bool metadata_wanted_ = false;
  bool metadata_running_ = false;
  bool metadata_changed_ = false;  // the set of topics changed while a request was running
  int32_t metadata_correlation_ = 0;
  TimePoint metadata_at_;  // last success
  TimePoint metadata_not_before_;
  TimerId metadata_timer_ = 0;
  MetadataListener metadata_listener_;
  std::function<void(BrokerId)> ready_listener_;
  std::function<void(const ConnectionLoss&)> loss_listener_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace kz::client
