// Service: the way in which one release of a server is started, stopped and observed on this host.
#pragma once
#include <cstdint>
#include <memory>
#include <string>

#include "cmd/deploy/model/host_requests.h"

namespace kz::deploy {

// One server of this host. The spec may no longer give the host this role.
struct LocalServer {
  std::string cluster{};  // its name
  HostSpec host{};
  Role role = Role::kBroker;
};
BOOST_DESCRIBE_STRUCT(LocalServer, (), (cluster, host, role))

enum class ServicePhase : uint8_t {
  kStopped,   // includes a server that has failed and waits for an automatic restart
  kStarting,  // from start() until the server is ready as AwaitStep defines it
  kRunning,
  kStopping,
};

struct ServiceState {
  ServicePhase phase = ServicePhase::kStopped;
  int32_t pid = 0;       // the server's process; may be 0 at the beginning of kStarting and the end of kStopping
  std::string detail{};  // for the operator, such as "Waiting for ZooKeeper at zk1:2181" or "exit status 1"
};

// No method waits for the server: the caller polls state(). The agent and the detached step each have their own object,
// so an implementation derives its state from the host. All methods are idempotent.
class Service {
 public:
  virtual ~Service() = default;

  // Services with the same name control the same process. A step disables the services with other names than the one
  // that it starts.
  virtual std::string name() const = 0;
  virtual Fallible<ServiceState> state() = 0;
  // Installs what start() needs, and makes the server start at boot where that is possible.
  virtual Fallible<void> enable() = 0;
  // Keeps the server from starting at boot. Leaves a running process alone.
  virtual Fallible<void> disable() = 0;
  // Launches a stopped server. From then on, the phase is kStopped only if the server has exited.
  virtual Fallible<void> start() = 0;
  // Sends SIGTERM, or SIGKILL if `kill` is set, and cancels automatic restarts.
  virtual Fallible<void> stop(bool kill) = 0;
  // See ReadLog.
  virtual Fallible<LogChunk> read_log(int32_t line_count, const std::string& cursor) = 0;
};

// Selects the implementation for a release.
std::unique_ptr<Service> make_service(const LocalServer& server, const Release& release);

}  // namespace kz::deploy
