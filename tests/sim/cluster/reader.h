// A read_committed consumer on its own host. It reads the transactional topic from the beginning throughout the run and
// keeps the values it receives.
// Owned by ClusterSim; single-threaded.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/client/consumer/consumer.h"
#include "net/connector.h"
#include "tests/sim/cluster/scenario.h"
#include "tests/sim/os/process.h"

namespace kz::sim {

class SimReader {
 public:
  SimReader(World& world, Network& network, const ClusterScenario& scenario, Party party);
  ~SimReader();
  void start();

  // The values received from a partition, in order.
  const std::vector<std::string>& values(int32_t partition) { return values_[partition]; }
  // The consumer's fatal error, if any.
  const std::optional<std::string>& failed() const { return failed_; }

 private:
  void take(const client::FetchedChunk& chunk);

  const ClusterScenario& scenario_;
  Rng rng_;
  std::shared_ptr<Process> process_;
  std::unique_ptr<net::Reactor> reactor_;
  std::unique_ptr<net::TcpConnector> connector_;
  std::unique_ptr<client::KafkaClient> client_;
  std::unique_ptr<client::Consumer> consumer_;
  client::RecordReader records_{true};
  std::map<int32_t, std::vector<std::string>> values_;
  std::optional<std::string> failed_;
};

}  // namespace kz::sim
