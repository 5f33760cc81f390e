// Snapshot: the state of the servers of `kz dev` at one moment, and the conclusions that follow from it. Plain data.
#pragma once
#include <string>
#include <vector>

#include "core/base/failure.h"
#include "core/broker/metadata_image.h"

namespace kz::dev {

// A server that is kIsolated is cut off from the other servers, and one that is kUnreachable from the clients.
enum class State : uint8_t { kRunning, kStopped, kPaused, kIsolated, kUnreachable };
const char* state_name(State state);

struct ServerStatus {
  bool is_zookeeper = false;
  int32_t id = 0;
  uint16_t port = 0;          // kept while the server is stopped
  uint16_t metrics_port = 0;  // 0 if metrics are disabled
  State state = State::kStopped;
  std::string role;                // as the server itself sees it; empty if it is stopped
  broker::MetadataImagePtr image;  // of a broker that is not stopped
  SessionId session = 0;           // the owner of this broker's znode; 0 if it is not registered
  bool leads_as_in_image = false;  // see DevBroker::leads_as_in()
  std::string selected_as;         // the selector of its last change

  // Whether the other servers can work with it.
  bool running() const { return state == State::kRunning || state == State::kUnreachable; }
  bool healthy() const { return state == State::kRunning; }
  std::string name() const { return (is_zookeeper ? "zookeeper:" : "") + std::to_string(id); }
  std::string title() const { return (is_zookeeper ? "ZooKeeper server " : "broker ") + std::to_string(id); }
};

struct Snapshot {
  std::vector<ServerStatus> zookeepers, brokers;
  std::string data_dir;  // for remedies

  std::vector<ServerStatus> servers() const;
  // Fails with kUnavailable unless most ZooKeeper servers are running.
  Fallible<void> check_quorum() const;
  // These name a failover that is still in progress: in ZooKeeper, or anywhere. With `in_sync`, each running replica
  // must also be in its ISR.
  Fallible<void> check_ensemble() const;
  Fallible<void> check_settled(bool in_sync) const;
  // Like check_settled(true), but only for the partitions of one broker that has just failed or returned. It does not
  // wait for an election for which the controller awaits other replicas.
  Fallible<void> check_reacted_to(BrokerId id) const;
  // Whether `id` is one of the brokers, and is not running.
  bool is_down(BrokerId id) const;
  // Finds a server by its name or its role. Fails with kUnavailable if no running server has the role at the moment.
  Fallible<ServerStatus> find(const std::string& selector) const;
};

// Returns "host:port,host:port".
std::string addresses_of(const std::vector<ServerStatus>& servers, const std::string& host);

}  // namespace kz::dev
