// BackupCommands runs the admin server's snapshot and restore commands. Both are for superusers.
// Files are read, parsed and written on a thread of its own, so that the server keeps serving its clients meanwhile.
// A restore first stages the uploaded database as a temporary snapshot file. The server then publishes that file under
// a zxid later than any in its log. That rename is the commit point: recovery finds either the old data or the new.
// Source: Commands.SnapshotCommand, Commands.RestoreCommand @ 3.9.5.
// Owned by Monitoring; all calls on the server's reactor.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "cmd/server/zookeeper/zookeeper_snapshot.h"
#include "core/base/failure.h"
#include "core/base/lifetime.h"
#include "core/zk/monitoring/admin_commands.h"
#include "core/zk/pipeline/auth.h"
#include "net/http/http_server.h"
#include "storage/zk/snapshot_upload.h"

namespace kz::server {

// An uploaded database and its unpublished snapshot file.
struct StagedRestore {
  std::unique_ptr<zk::Database> database;
  std::unique_ptr<storage::zk::SnapshotFile> file;
};
// Gets the zxid at which the server serves the restored data, or the reason why it does not.
using RestoreDone = std::function<void(const Fallible<Zxid>&)>;

// The result refers to `request`.
zk::HttpCredentials credentials_of(const net::HttpMessage& request);

class BackupCommands {
 public:
  // The parts of the server that the commands use. They must outlive this object.
  struct Server {
    storage::zk::DataDir& data_dir;
    Snapshots& snapshots;
    std::function<zk::Database*()> database;           // null while the server is not serving
    std::function<Fallible<void>()> check_restorable;  // whether a serving server can restore now
    // Publishes the file, and swaps the database with the server's. The caller disposes of what is left in `staged`.
    std::function<void(StagedRestore& staged, RestoreDone done)> install;
  };
  BackupCommands(net::Reactor& reactor, const zk::ZooConfig& config, zk::Metrics& metrics, Server server);
  ~BackupCommands();

  // `action` is kSnapshot or kRestore. Responds now or later.
  void run(zk::AdminAction action, const net::HttpRequest& request, std::shared_ptr<net::HttpExchange> exchange,
           net::HttpHeaders headers);

 private:
  struct Call;
  struct Rejection {
    int status;
    std::string why;
  };
  // The state of one of the two commands.
  struct Usage {
    std::optional<TimePoint> last_started;
    std::shared_ptr<Call> in_progress;  // the callbacks of its exchange refer to it weakly
  };
  using CallPtr = std::shared_ptr<Call>;

  std::optional<Rejection> admit(const Call& call);
  void reject(const Call& call, const Rejection& rejection);
  void abandon(const Call& call, const Rejection& rejection);  // ends an admitted command with an error
  Usage& usage_of(const Call& call);
  // Runs job() on the worker, then done(result) on the reactor unless this object has been destroyed.
  template <class Job, class Done>
  void on_worker(Job job, Done done);

  void snapshot(const CallPtr& call, bool streaming);
  void begin_download(const CallPtr& call, const std::string& path, bool streaming);
  void send_next_piece(const CallPtr& call);
  void restore(const CallPtr& call);
  void stage(const CallPtr& call);
  void install(const CallPtr& call, StagedRestore& staged);

  net::Reactor& reactor_;
  const zk::ZooConfig& config_;
  zk::Metrics& metrics_;
  Server server_;
  zk::Authenticator auth_;
  storage::zk::SnapshotUpload::Limits upload_limits_;
  Usage snapshot_usage_, restore_usage_;
  Lifetime lifetime_;
  log::Logger logger_{"Commands"};
  std::unique_ptr<storage::DiskPool> worker_;  // created on first use
};

}  // namespace kz::server
