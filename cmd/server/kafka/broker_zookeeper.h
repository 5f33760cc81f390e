// BrokerZooKeeper: a broker's session with its ZooKeeper, from the take-over of what a crashed predecessor left
// (docs/design.md) to the end, and the questions that the steps of a start ask on it.
#pragma once
#include <atomic>
#include <expected>
#include <memory>
#include <string>
#include <utility>

#include "cmd/server/common/await.h"
#include "cmd/server/kafka/broker.h"
#include "cmd/server/kafka/session_file.h"
#include "core/base/rng.h"
#include "core/base/task.h"
#include "core/broker/zk/registration.h"
#include "core/broker/zk/zk_client_port.h"
#include "net/connector.h"
#include "net/reactor.h"

namespace kz::server {

// How this broker speaks to its ZooKeeper.
broker::ZkClientPort::Config zookeeper_of(const broker::KafkaConfig& config, const BrokerOptions& options);

class BrokerZooKeeper {
 public:
  // home: runs the steps of the start. session_file: where the session is kept for a successor. lock: the
  // FileLock::identity() of that file's log directory. All outlive the object.
  // Made and ended on the control reactor; the rest is called from the steps of start and stop.
  BrokerZooKeeper(storage::FileSystem& fs, const BrokerOptions& options, const broker::KafkaConfig& config,
                  std::string session_file, std::string lock, Executor& home, net::Reactor& control, Rng& control_rng);

  Task<std::expected<void, std::string>> connect();
  broker::ZkPort& port() { return port_; }
  // What the session file held at the start; nullopt after a clean shutdown and in a new directory.
  const std::optional<SessionRecord>& predecessor() const { return predecessor_; }
  // Whether that session's process ran in this very directory since the last boot.
  bool predecessor_died_here() const { return predecessor_ && predecessor_->owner_is_dead(lock_); }
  // Closes the predecessor's session if its process is proven dead. Call it after all other start-up checks: a broker
  // that is going to be rejected must affect no one.
  Task<std::expected<void, std::string>> take_over();
  // Saves this process's session from now on. Call it once the broker is registered: until the restart is recorded in
  // ZooKeeper, the old file is the evidence of how the previous process ended.
  void claim_session_file();

  // A step of a machine on the control reactor: begin(done). No result within a minute plus `extra_wait` is an
  // error, for the user.
  template <class T, class F>
  Task<std::expected<T, std::string>> ask(const char* what, F begin, Duration extra_wait = {}) {
    auto answer =
        await<broker::Outcome<T>>(home_, control_, kAnswerMax + extra_wait, std::move(begin), options_.give_up);
    std::optional<broker::Outcome<T>> outcome = co_await answer;
    if (!outcome) co_return std::unexpected(no_answer(what));
    co_return std::move(*outcome);
  }

  // The session ends. forget: nobody will have to take it over.
  Task<> close(Executor& home, bool forget);

 private:
  static constexpr Duration kAnswerMax = ms(60000);  // the session retries until then
  std::string no_answer(const char* what) const;
  void on_session(const broker::ZkClientPort::SavedSession& session);
  void save_session() const;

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
  net::TcpConnector connector_;
  broker::ZkClientPort port_;
};

}  // namespace kz::server
