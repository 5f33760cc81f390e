// BlockingZkClient is the ZooKeeper session of a command-line tool. It runs the operations of core/admin/znodes.h on
// the tool's reactor and waits for their results.
// Thread rule: call it from the tool's thread. The callbacks run on the reactor.
#pragma once
#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cmd/process/tool_runtime.h"
#include "core/client/broker_probe.h"
#include "core/client/zk/zk_client.h"

namespace kz::cmd {

class BlockingZkClient {
 public:
  // All are optional.
  struct Callbacks {
    std::function<void(const client::ZkClient&, client::ZkEvent)> on_event{};
    std::function<void(const client::ZkClient&, const client::ZkWatchEvent&)> on_watch{};
    // Called at most once for a peer that cannot be used, and once for each operation that stalls (see WaitPolicy).
    std::function<void(const std::string&)> on_hint{};
  };

  // `runtime` must outlive the client.
  BlockingZkClient(ToolRuntime& runtime, Callbacks callbacks) : runtime_(runtime), callbacks_(std::move(callbacks)) {}
  ~BlockingZkClient() { close(); }
  BlockingZkClient(const BlockingZkClient&) = delete;
  BlockingZkClient& operator=(const BlockingZkClient&) = delete;

  // Closes the current session and starts connecting with a new one. config.connect must be valid.
  void open(client::ZkClientConfig config);
  // Closes the session, if there is one. Gives up after a second if the server cannot be reached.
  void close();
  bool is_open() const { return client_ != nullptr; }

  // The remaining methods require is_open().

  // Returns the first of `events` that has occurred since open(), or nullopt if none occurs within `timeout`.
  std::optional<client::ZkEvent> wait_for(std::vector<client::ZkEvent> events, std::optional<Duration> timeout);
  // Whether each server has failed to accept a connection, and none has accepted one.
  bool unreachable();
  // Awaits operation(client, arguments...) and returns its result: `zookeeper.run(admin::get_znode, path, false)`.
  template <class Operation, class... Arguments>
  auto run(Operation operation, Arguments... arguments) {
    const Waiting waiting(*this);
    return runtime_.run([&] { return operation(*client_, std::move(arguments)...); });
  }
  // Runs start(client, done) on the reactor, and returns the value that is passed to `done`.
  template <class T, class Start>
  T wait(Start start) {
    const Waiting waiting(*this);
    return runtime_.wait<T>([&](auto done) { start(*client_, done); });
  }

 private:
  // Marks the time during which the tool's thread waits for the client.
  struct Waiting {
    explicit Waiting(BlockingZkClient& client) : owner(client) { owner.waiting_ = ++owner.waits_; }
    ~Waiting() { owner.waiting_ = 0; }
    BlockingZkClient& owner;
  };
  void check_stall(uint64_t earlier_wait, TimePoint since, bool reported);

  ToolRuntime& runtime_;
  Callbacks callbacks_;
  uint64_t waits_ = 0;
  std::atomic<uint64_t> waiting_ = 0;  // the number of the current wait, or 0
  // These change only on the reactor.
  std::string connect_;
  std::set<std::string> unreachable_servers_;
  std::string closing_server_;  // the last one that accepted a connection and closed it
  bool hinted_ = false;
  bool retries_requests_ = false;
  TimerId stall_timer_ = 0;
  std::unique_ptr<client::ZkClient> client_;
  std::optional<client::BrokerProbe> broker_probe_;  // until the session is established
  std::vector<client::ZkEvent> seen_;                // without duplicates, in order of first occurrence
  std::function<void()> check_waiter_;
};

// Returns the timeout for connecting to one server, such that all are tried before the WaitPolicy gives up. `connect`
// must be valid.
Duration zookeeper_connect_timeout(const std::string& connect, Duration usual);

}  // namespace kz::cmd
