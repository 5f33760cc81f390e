// Runs kz's producer on its own host, with idempotence and acks=all. Records are numbered per partition, so duplicates,
// gaps and reordering show in the log.
// Owned by ClusterSim; single-threaded.
#pragma once
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/client/producer/producer.h"
#include "net/connector.h"
#include "tests/sim/cluster/committed.h"
#include "tests/sim/cluster/scenario.h"
#include "tests/sim/os/process.h"

namespace kz::sim {

class SimProducer {
 public:
  SimProducer(World& world, Network& network, Committed& committed, const ClusterScenario& scenario, Party party);
  ~SimProducer();
  void start();
  void stop() { stopping_ = true; }  // in-flight records still complete

  Party party() const { return party_; }
  size_t outstanding() const { return sent_ - acknowledged_ - failed_; }
  size_t acknowledged() const { return acknowledged_; }
  // The number of records sent to a partition.
  int64_t sent_to(int32_t partition) const;
  // The number of those that were acknowledged.
  int64_t acknowledged_by(int32_t partition) const;
  // The prefix of this producer's record values. The record number follows it.
  std::string mark() const { return "p" + std::to_string(party_) + "-"; }

 private:
  void send();
  void delivered(const client::Delivery& delivery);

  Committed& committed_;
  const ClusterScenario& scenario_;
  const Party party_;
  Rng rng_;
  std::shared_ptr<Process> process_;
  std::unique_ptr<net::Reactor> reactor_;
  std::unique_ptr<net::TcpConnector> connector_;
  std::unique_ptr<client::KafkaClient> client_;
  std::unique_ptr<client::Producer> producer_;
  bool stopping_ = false;
  std::map<int32_t, int64_t> next_;       // the next record number, by partition
  std::map<int32_t, int64_t> delivered_;  // the number of acknowledged records, by partition
  size_t sent_ = 0;
  size_t acknowledged_ = 0;
  size_t failed_ = 0;
};

}  // namespace kz::sim
