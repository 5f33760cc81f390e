// SimReader: a consumer of committed records on a machine of its own. It reads the topic of the transactions from the
// beginning, while they run and whatever fails, and keeps what it was given. Owned by ClusterSim; single-threaded.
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

  // The values of a partition, in the order in which they came.
  const std::vector<std::string>& values(int32_t partition) { return values_[partition]; }
  // Why it cannot go on.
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
