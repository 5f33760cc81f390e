// ZooKeeperServer is a standalone server or one server of an ensemble, as its configuration says. All protocol logic
// runs on one reactor. Transactions are written and synced in batches (see GroupCommit).
// Source: ZooKeeperServerMain, SyncRequestProcessor, DatadirCleanupManager @ 3.8.0.
#pragma once
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <string>

#include "core/base/failure.h"
#include "core/zab/quorum_peer.h"
#include "core/zk/config/config.h"
#include "core/zk/monitoring/server_info.h"
#include "net/reactor.h"
#include "storage/fs.h"

namespace kz::sim {
class ServerView;
}

namespace kz::server {

class ClientService;
class ServerContext;

// A one-line reason why a server failed to start or had to stop, and the process exit status.
// Not a Failure, because the exit status depends on the step that failed.
struct StartFailure {
  StartFailure(std::string why, int status, std::string hint = {})
      : message(std::move(why)), exit_status(status), config_hint(std::move(hint)) {}
  // Implicit, so that failure() and KZ_TRY work during startup.
  StartFailure(const Failure& why, int status = 1)  // NOLINT(google-explicit-constructor)
      : StartFailure(why.text(), status) {}

  std::string message;
  int exit_status;
  std::string config_hint;  // the part of zoo.cfg to check; may be empty

  std::string text() const { return config_hint.empty() ? message : message + " (check " + config_hint + ")"; }
};
inline constexpr int kExitDataDir = 3;  // as ZooKeeper's ExitCode.UNABLE_TO_ACCESS_DATADIR

struct ZooKeeperOptions {
  zk::ZooConfig config;     // client_port 0: any free port
  std::string config_file;  // the path of zoo.cfg, which a reconfiguration rewrites; may be empty
  ServerId server_id = 0;   // the myid
  uint64_t seed = 0;        // seeds the snapCount jitter; 0: a random seed
  // For `kz doctor`: start() recovers and binds as usual, then stops before it accepts a connection or sends a vote.
  bool dry_run = false;
  // Standalone only: close the recovered sessions at startup, because their clients ran in the server's own process.
  bool expire_old_sessions = false;
  // Called once, on the reactor, after a fatal error. The server acknowledges nothing more, and the process should
  // exit.
  std::function<void(const StartFailure& why)> on_fatal;
  // Ensemble only: called once, on the reactor, when the ports are open and the first election starts.
  std::function<void()> on_waiting;
  // Ensemble only: called once, on the reactor, when the server first serves clients.
  std::function<void()> on_serving;
};

class ZooKeeperServer {
 public:
  // Recovers the data and starts serving or, in an ensemble, leader election. Call it on the reactor's thread, or on
  // any thread while the reactor is running. `fs` and `reactor` must outlive the server.
  static std::expected<std::unique_ptr<ZooKeeperServer>, StartFailure> start(storage::FileSystem& fs,
                                                                             net::Reactor& reactor,
                                                                             ZooKeeperOptions options);
  // Calls stop().
  ~ZooKeeperServer();
  ZooKeeperServer(const ZooKeeperServer&) = delete;
  ZooKeeperServer& operator=(const ZooKeeperServer&) = delete;

  // Closes the ports and connections, syncs and closes the log, and waits for the disk threads. Sessions persist.
  void stop();
  uint16_t port() const;          // the bound client port
  uint16_t metrics_port() const;  // the Prometheus port, or 0 if disabled
  // Returns what the four-letter word `word` shows. Call it on the reactor, before stop().
  zk::ServerInfo info(zk::InfoNeeds needs, std::string_view word);
  // Returns a non-blocking socket that is connected to this server without a port. The caller owns it. Any thread.
  Result<int> connect_locally();
  // Use the result only on the reactor.
  ClientService& clients() { return impl_->clients(); }

  // One of the two kinds of server. open() and shut_down() run on the reactor.
  class Impl {
   public:
    virtual ~Impl() = default;
    virtual std::expected<void, StartFailure> open() = 0;
    virtual void shut_down() = 0;  // may be repeated, and may follow a failed open()
    virtual ServerContext& context() = 0;
    virtual ClientService& clients() = 0;
  };

 private:
  friend class sim::ServerView;  // the simulator compares the state of the servers
  explicit ZooKeeperServer(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

// Reads the server id from <dataDir>/myid.
Fallible<ServerId> read_myid(storage::FileSystem& fs, const std::string& data_dir);

}  // namespace kz::server
