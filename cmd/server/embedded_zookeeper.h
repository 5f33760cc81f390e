// EmbeddedZooKeeper holds the metadata of a node with KRaft configuration (core/config/kraft_config.h). It is a
// standalone ZooKeeper server that only its own process can reach. An open port that the user never configured would
// bypass the broker's authentication and ACLs.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "cmd/server/zookeeper/zookeeper.h"
#include "core/base/failure.h"
#include "core/broker/zk/zk_batch.h"
#include "net/local_connector.h"
#include "net/reactor.h"
#include "storage/fs.h"

namespace kz::server {

class EmbeddedZooKeeper {
 public:
  using OnFatal = std::function<void(const std::string& why)>;
  // Creates or recovers the ZooKeeper dataDir `directory`, and locks it. Blocks. `on_fatal` is optional, and is called
  // on the server's thread if the disk fails. `fs` outlives the server.
  static Fallible<std::unique_ptr<EmbeddedZooKeeper>> start(storage::FileSystem& fs, const std::string& directory,
                                                            OnFatal on_fatal = {});

  // The result may be called on any thread while this object exists.
  net::LocalDialer dialer() const;
  // Sends the requests in a new session and returns one result for each. Blocks.
  Fallible<std::vector<broker::ZkResult>> run(std::vector<broker::ZkRequest> requests) const;

 private:
  EmbeddedZooKeeper() = default;

  net::Reactor reactor_{"zookeeper"};
  std::unique_ptr<ZooKeeperServer> server_;
};

}  // namespace kz::server
