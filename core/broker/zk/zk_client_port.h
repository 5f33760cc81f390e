// Implements ZkPort with client::ZkClient. It creates the chroot, opens a new session after an expiration, and sets
// each watch only once. It can also close the session of a crashed predecessor, which removes that process's ephemeral
// znodes immediately (see core/client/zk/zk_client.h). No request and no watch reaches a server that has not passed the
// check of ZkContinuity.
// Source: kafka/zookeeper/ZooKeeperClient.scala @ 3.4.0. Thread rule: owned by one executor.
#pragma once
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/executor.h"
#include "core/base/failure.h"
#include "core/base/guarded.h"
#include "core/base/lifetime.h"
#include "core/base/log.h"
#include "core/base/rng.h"
#include "core/broker/metrics/event_timer.h"
#include "core/broker/metrics/zk_session_events.h"
#include "core/broker/zk/zk_continuity.h"
#include "core/broker/zk/zk_port.h"
#include "core/broker/zk/zk_reads.h"
#include "core/client/zk/zk_client.h"

namespace kz::broker {

class ZkClientPort final : public ZkPort {
 public:
  struct Config {
    std::string connect;  // zookeeper.connect, including the chroot; must be valid
    int32_t session_timeout_ms = 18000;
    int32_t connection_timeout_ms = 18000;
    bool set_acl = false;  // zookeeper.set.acl
    size_t frame_max = kZkResponseBytesMax;
    std::optional<zk::SaslLogin> sasl;
  };
  struct SavedSession {
    SessionId id = 0;
    std::string password;
  };
  // What a client does with the requests that are in flight when it loses the connection.
  enum class LostRequests : uint8_t { kFail, kResend };
  static client::ZkClientConfig client_config(const Config& config, LostRequests lost_requests);
  // Called for each new session. The caller saves it to disk, so that the next process can close it after a crash.
  using NewSession = std::function<void(const SavedSession&)>;
  // All references must outlive the port.
  ZkClientPort(Config config, Connector& connector, Executor& executor, Rng& rng, NewSession on_new_session);
  ~ZkClientPort() override;

  // Connects. Fails with Kafka's error message after connection_timeout_ms.
  void start(std::move_only_function<void(Fallible<void>)> done);
  // Closes the session of a process that is known to be dead. `done` runs when it is closed or turns out to be unknown.
  void take_over(const SavedSession& old, std::function<void()> done);
  // Closes the session. `done` runs when the server has confirmed it or the deadline has passed.
  void close(std::move_only_function<void()> done);
  // Callable from any thread.
  ZkSessionEvents events() const {
    return events_.with([](const ZkSessionEvents& counts) { return counts; });
  }
  EventTimes request_times() const { return request_timer_.times(); }  // callable from any thread

  void create(std::string path, std::string data, ZkMode mode, Done done) override;
  void remove(std::string path, int32_t version, Done done) override;
  void get(std::string path, bool watch, Done done) override;
  void set(std::string path, std::string data, int32_t version, Done done) override;
  void exists(std::string path, bool watch, Done done) override;
  void children(std::string path, bool watch, Done done) override;
  void multi(std::vector<ZkOp> ops, Done done) override;
  SessionId session_id() const override { return client_.session_id(); }
  void add_listener(Listener* listener) override { listeners_.push_back(listener); }
  void remove_listener(Listener* listener) override { std::erase(listeners_, listener); }

 private:
  void on_bad_peer(const std::string& peer, Error reason, const std::string& first_bytes);
  void on_server_checked(const Fallible<void>& checked);
  void refresh_continuity_later();
  void on_event(client::ZkEvent event);
  // Tells the listeners that the session has ended, and opens a new one.
  void replace_session();
  void count_event(int64_t ZkSessionEvents::* event);
  // Returns a callback that records the time from now until it is called, and then calls `done`.
  Done timed(Done done);
  // Creates `path`, which is not relative to the chroot, and its missing parents.
  void ensure_path(std::string path, std::move_only_function<void()> done);
  void ready();
  void fail_start(std::string reason);
  void fire(const client::ZkWatchEvent& event);
  template <class F>
  void each_listener(F f) {
    const std::vector<Listener*> now = listeners_;
    for (Listener* l : now) {
      if (std::ranges::find(listeners_, l) != listeners_.end()) f(*l);
    }
  }

  const Config config_;
  const NewSession on_new_session_;
  Connector& connector_;
  Executor& executor_;
  Rng& rng_;
  log::Logger log_;
  EventTimer request_timer_;
  client::ZkClient client_;
  ZkContinuity continuity_{client_, [this](Failure why) { on_server_checked(std::unexpected(std::move(why))); }};
  std::unique_ptr<client::ZkClient> predecessor_;
  TimePoint disconnected_at_;
  std::set<std::string> hints_;  // hints logged since the last connection
  Guarded<ZkSessionEvents> events_;
  std::vector<Listener*> listeners_;
  std::move_only_function<void(Fallible<void>)> started_;
  std::move_only_function<void()> closed_;
  TimerId start_timer_ = 0;
  SessionId known_session_ = 0;
  bool first_ = true;
  bool closing_ = false;
  Lifetime lifetime_;
};

}  // namespace kz::broker
