// Cluster holds the console's connections to one Kafka cluster and its ZooKeeper ensemble, and the results that all
// requests share. It connects on first use.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cmd/cli/command_target.h"
#include "cmd/schemas/schema_store.h"
#include "cmd/ui/api/common/cached.h"
#include "cmd/ui/api/common/fair_workers.h"
#include "cmd/ui/api/common/history.h"
#include "cmd/ui/api/common/rebalancer.h"
#include "cmd/ui/api/common/replica_changes.h"
#include "cmd/ui/api/common/shell_command.h"
#include "cmd/ui/api/common/workers.h"
#include "core/admin/health.h"
#include "core/admin/throughput.h"
#include "core/findings/finding.h"
#include "net/connector.h"

namespace kz::cmd::ui {

struct ClusterSettings {
  std::string name{};
  bool is_default = false;
  bool is_context = false;          // command lines select it with KZ_CONTEXT
  std::string bootstrap_servers{};  // empty if there is only ZooKeeper
  std::string command_config{};     // for command lines
  client::KafkaClientConfig kafka{};
  net::ConnectorOptions kafka_connector{};
  client::ZkClientConfig zookeeper{};  // if `connect` is empty, the brokers' zookeeper.connect is used
  net::ConnectorOptions zookeeper_connector{};
  std::vector<SchemaRegistry> schema_registries{};  // if empty, the topic _schemas is used
};

struct Throughput {
  int64_t time_ms = 0;
  std::map<std::string, admin::WriteRate> topics{};
};

// About an hour. The rates are per second and by topic, with the sum of all topics under the name "". The lag is by
// consumer group, in offsets.
struct ClusterHistory {
  static constexpr size_t kSamplesMax = 240, kSeriesMax = 500;
  History records{kSamplesMax, kSeriesMax}, bytes{kSamplesMax, kSeriesMax}, lag{kSamplesMax, kSeriesMax};
};

struct Ensemble {
  std::string connect{};
  std::vector<admin::ZooKeeperHealth> servers{};
};

// Use it only on the reactor's thread. Destroy the tasks that use it first.
class Cluster {
 public:
  Cluster(ClusterSettings cluster_settings, net::Reactor& reactor, Workers& workers, FairWorkers& decoders);

  // Succeeds if a broker has just responded. Otherwise it fails within a few seconds, with kClusterUnreachable or
  // kClusterAuthentication. Call it before using the clients.
  Task<ApiResult<void>> connect();
  // Connects if necessary. The client stays valid while the caller holds it. Fails with kConflict if the ZooKeeper was
  // found through the brokers and is not theirs.
  Task<ApiResult<std::shared_ptr<client::ZkClient>>> zookeeper();
  // The start of a command line for the ensemble. Call zookeeper() first.
  ShellCommand zookeeper_command() const;
  // The start of a command line that runs a tool against this cluster.
  ShellCommand command(std::string_view tool) const;
  // Makes the commands of a finding run against this cluster.
  CompleteCommand target() const;
  // Discards the shared results after a change.
  void invalidate();
  // Ends the ZooKeeper session if no request has used it since the previous call.
  void close_idle_session();
  // The first call starts the sampling, which continues until the console stops.
  const ClusterHistory& history();
  // Recorded from the first successful connect() until the console stops.
  const ReplicaChanges& changes() const { return changes_; }

  // The three clients differ in their timeouts. quick() is for information that a response can do without.
  admin::Client& quick() { return quick_; }
  admin::Client& reader() { return reader_; }
  admin::Client& writer() { return writer_; }
  Rebalancer& rebalancer() { return rebalancer_; }
  SchemaStore& schemas() { return schemas_; }
  Rng& rng() { return rng_; }

  const ClusterSettings settings;

 private:
  Task<ApiResult<bool>> probe();
  Task<ApiResult<admin::ClusterStatus>> fetch_metadata();
  Task<ApiResult<admin::ClusterStatus>> fetch_status();
  Task<ApiResult<Findings>> fetch_findings();
  Task<ApiResult<std::vector<admin::ListedGroup>>> fetch_groups();
  Task<ApiResult<std::vector<admin::GroupRecordLag>>> fetch_lags();
  Task<ApiResult<Throughput>> fetch_throughput();
  Task<ApiResult<std::string>> fetch_zookeeper_connect();
  Task<ApiResult<Ensemble>> fetch_ensemble();
  Task<void> record_history();
  Task<void> watch_changes();

  net::Reactor& reactor_;
  Workers& workers_;
  Rng rng_;
  net::TcpConnector kafka_connector_, zookeeper_connector_;
  // A broker handles the requests of a connection in order. With their own connections, probes do not wait for
  // anything, and reads do not wait for changes.
  client::KafkaClient probe_kafka_, read_kafka_, write_kafka_;
  std::unique_ptr<admin::Client> prober_;
  admin::Client quick_, reader_, writer_;
  Rebalancer rebalancer_{writer_};
  SchemaStore schemas_;
  std::shared_ptr<client::ZkClient> zookeeper_;
  std::string session_connect_;  // the connect string of zookeeper_
  std::string session_failure_;  // why the last attempt to connect failed; may be empty
  bool session_used_ = false;
  std::optional<admin::LogSample> last_sample_;
  Cached<bool> reachable_;
  Cached<std::string> zookeeper_connect_;

 public:
  // The shared results. Each one calls connect() as necessary.
  Cached<admin::ClusterStatus> metadata;  // only the id, the controller, the brokers, the topics and `reassigning`
  Cached<admin::ClusterStatus> status;
  Cached<Findings> findings;
  Cached<std::vector<admin::ListedGroup>> groups;
  Cached<std::vector<admin::GroupRecordLag>> lags;  // of all consumer groups
  Cached<Throughput> throughput;
  Cached<Ensemble> ensemble;

 private:
  ClusterHistory history_;
  ReplicaChanges changes_;
  std::optional<Task<void>> recording_, watching_;  // last, because they use the other members
};

}  // namespace kz::cmd::ui
