// SimAsker: a client on a machine of its own that speaks the protocol request by request, one after the other: what
// transactors and members of groups have in common. Whoever derives from it says in work() what it asks.
// Owned by ClusterSim; single-threaded.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/base/task.h"
#include "core/client/find_coordinator.h"
#include "core/client/kafka_client.h"
#include "net/connector.h"
#include "tests/sim/cluster/scenario.h"
#include "tests/sim/os/process.h"

namespace kz::sim {

class SimAsker {
 public:
  virtual ~SimAsker();
  void start();
  void stop() { stopping_ = true; }  // ends what it has begun
  bool idle() const { return idle_; }
  Party party() const { return party_; }

 protected:
  static constexpr int32_t kAnswerMs = 3000;
  // kind: "transactor"; topic: whose leaders it has to know.
  SimAsker(World& world, Network& network, const ClusterScenario& scenario, Party party, const char* kind,
           const char* topic);
  // It is idle when this ends, and soon after stop().
  virtual Task<> work() = 0;

  Task<> pause();
  // kNoNode: not now. The key outlives the task.
  Task<BrokerId> find_coordinator(kafka::CoordinatorType kind, const std::string& key);
  // nullopt: no answer, though the request may have arrived or still do.
  template <class Resp, class Req>
  Task<std::optional<Resp>> ask(BrokerId node, Req request);

  const ClusterScenario& scenario_;
  const Party party_;
  Rng rng_;
  std::unique_ptr<net::Reactor> reactor_;
  std::unique_ptr<client::KafkaClient> client_;
  bool stopping_ = false;

 private:
  Task<> run();

  const char* const kind_;
  const char* const topic_;
  std::shared_ptr<Process> process_;
  std::unique_ptr<net::TcpConnector> connector_;
  Task<> work_;
  bool idle_ = false;
};

template <class Resp, class Req>
Task<std::optional<Resp>> SimAsker::ask(BrokerId node, Req request) {
  Future<std::optional<Resp>> answer;
  auto done = [back = answer.callback()](Result<Resp> response, int16_t) mutable {
    back(response ? std::optional<Resp>(std::move(*response)) : std::nullopt);
  };
  client::SendOptions options;
  options.timeout_ms = kAnswerMs;
  client_->send<Req, Resp>(node, std::move(request), options, std::move(done));
  std::optional<Resp> response = co_await answer;
  co_return response;
}

}  // namespace kz::sim
