// Replication: which partitions this broker copies from whom, spread over num.replica.fetchers connections to each
// leader broker. Source: AbstractFetcherManager.scala, ReplicaFetcherManager.scala @ 3.4.0.
// Owner: one executor. Calls from any thread but for construction and destruction, which are its own.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/base/rng.h"
#include "core/broker/replica/replica_fetcher.h"
#include "core/broker/replica/replica_manager.h"
#include "core/client/broker_connections.h"
#include "core/ports/net.h"

namespace kz::broker {

struct ReplicationConfig {
  FetcherConfig fetcher;
  int32_t fetchers = 1;                   // num.replica.fetchers: connections to a leader broker
  std::string listener = "PLAINTEXT";     // inter.broker.listener.name
  client::ConnectionsConfig connections;  // client_id is set for each fetcher
};

class Replication {
 public:
  Replication(ReplicationConfig config, ReplicaManager& replicas, Connector& connector, Executor& executor, Rng& rng);
  ~Replication();
  Replication(const Replication&) = delete;
  Replication& operator=(const Replication&) = delete;

  // Roles of these partitions changed, or they left this broker: what they are now is looked up.
  void roles_changed(std::vector<TopicPartition> partitions);
  // Brokers may have other addresses.
  void metadata_changed();
  // num.replica.fetchers: the partitions are spread anew.
  void set_fetchers(int32_t count);
  // This broker is about to stop: what it copies goes on, as others may wait for it, but nothing begins. A new leader
  // that heard of it would have it put in sync again: Apache's controllers before 3.3 do so, and then all that is
  // written waits replica.lag.time.max.ms for a broker that is gone.
  void leave();

 private:
  struct Link {  // one connection to one broker
    Link(const ReplicationConfig& config, BrokerId leader, int32_t index, Connector& connector, Executor& executor,
         Rng& rng);
    client::BrokerConnections connections;
    ReplicaFetcher fetcher;
    client::HostPort address;
  };
  using Key = std::pair<BrokerId, int32_t>;

  Key key_of(const TopicPartition& tp, BrokerId leader) const;
  void change_role(const TopicPartition& tp);
  void find_address(BrokerId leader, Link& link);

  ReplicationConfig config_;
  log::Logger log_;
  ReplicaManager& replicas_;
  Connector& connector_;
  Executor& executor_;
  Rng& rng_;
  std::map<Key, std::unique_ptr<Link>> links_;
  std::map<TopicPartition, Key> followed_;
  std::set<BrokerId> no_listener_;  // leaders that have been named for that
  bool leaving_ = false;
  std::shared_ptr<Replication*> alive_;
};

}  // namespace kz::broker
