// BrokerZooKeeper: owns a broker's ZooKeeper session. It connects, closes the session of a crashed predecessor
// (session_file.h), and runs the ZooKeeper operations of the startup steps.
#pragma once
#include <atomic>
#include <memory>
#include <string>
#include <utility>

#include "cmd/server/common/await.h"
#include "cmd/server/kafka/broker.h"
#include "cmd/server/kafka/session_file.h"
#include "core/base/failure.h"
#include "core/base/rng.h"
#include "core/base/task.h"
#include "core/broker/zk/registration.h"
#include "core/broker/zk/zk_client_port.h"
#include "core/ports/net.h"
#include "net/reactor.h"
#include "storage/disk_pool.h"

namespace kz::server {

// Returns the configuration of the broker's ZooKeeper client.
broker::ZkClientPort::Config zookeeper_of(const config::KafkaConfig& config, const BrokerOptions& options);
// Returns the connector of that client. Call it on `reactor`.
std::unique_ptr<Connector> make_zookeeper_connector(net::Reactor& reactor, const BrokerOptions& options,
                                                    const config::KafkaConfig& config);

class BrokerZooKeeper {
 public:
  // `home` runs the startup steps. `session_file` is where the session is saved for the next process, `predecessor` is
  // what it contained at startup, and `lock` is the FileLock::identity() of its log directory. All references outlive
  // the object.
  // Construct and destroy it on the control reactor. Call the other methods from the startup and shutdown steps.
  BrokerZooKeeper(storage::FileSystem& fs, const BrokerOptions& options, const config::KafkaConfig& config,
                  std::string session_file, std::optional<SessionRecord> predecessor, std::string lock, Executor& home,
                  net::Reactor& control, Rng& control_rng);

  Task<Fallible<void>> connect();
  broker::ZkClientPort& port() { return port_; }
  // Closes the predecessor's session if its process is proven dead. Call it after all other startup checks, so that a
  // broker that fails them has no effect on the cluster.
  Task<Fallible<void>> take_over();
  // Saves this process's session from now on. Call it after the broker has registered.
  void claim_session_file();

  // Runs begin(done) on the control reactor and waits for the result. Fails with a message for the user after a minute
  // plus `extra_wait`. `what` names the operation in that message.
  template <class T, class F>
  Task<Fallible<T>> call(const char* what, F begin, Duration extra_wait = {}) {
    auto pending = await<Fallible<T>>(home_, control_, kCallTimeout + extra_wait, std::move(begin), options_.give_up);
    std::optional<Fallible<T>> outcome = co_await pending;
    if (!outcome) co_return failure(timeout_message(what));
    co_return std::move(*outcome);
  }

  // Closes the session. If `forget` is set and the close succeeds, also removes the session file.
  Task<> close(Executor& home, bool forget);

 private:
  static constexpr Duration kCallTimeout = ms(60000);  // the session keeps retrying until this timeout
  std::string timeout_message(const char* what) const;
  void on_session(const broker::ZkClientPort::SavedSession& session);
  void save_session();

  storage::FileSystem& fs_;
  const BrokerOptions& options_;
  const std::string session_file_;
  const std::string lock_;
  const std::optional<SessionRecord> predecessor_;
  SessionRecord current_;                       // control reactor
  std::atomic<bool> owns_session_file_{false};  // set on the control reactor
  Executor& home_;
  net::Reactor& control_;
  log::Logger log_{"kafka.server.KafkaServer"};
  storage::DiskPool file_writer_{"session-file", 1};  // a hung disk must not delay the registration
  const std::unique_ptr<Connector> connector_;
  broker::ZkClientPort port_;
};

}  // namespace kz::server
