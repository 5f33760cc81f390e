// The Kafka tools' connection to a cluster. ClientSession owns a KafkaClient and its reactor thread. AdminSession adds
// an admin::Client and runs admin operations synchronously.
#pragma once
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "cmd/kafka_client/client_config.h"
#include "cmd/kafka_client/peer_watch.h"
#include "cmd/process/tool_runtime.h"
#include "core/admin/client.h"

namespace kz::cmd {

// The socket and TLS options of a configuration that has passed check().
net::ConnectorOptions connector_options(const ClientConfig& config);

// For a tool that moves many records. If malloc returned the memory of each batch or response to the system, the kernel
// would have to zero the pages again for the next one.
void keep_freed_memory();

// The KafkaClient may only be used on the reactor. Create and destroy anything built on it with runtime().on_reactor(),
// and destroy it before the session.
class ClientSession {
 public:
  ClientSession(net::ConnectorOptions connector, client::KafkaClientConfig config, PeerProblemHandler on_problem);
  ~ClientSession();
  ClientSession(const ClientSession&) = delete;
  ClientSession& operator=(const ClientSession&) = delete;

  ToolRuntime& runtime() { return runtime_; }
  client::KafkaClient& kafka() { return *kafka_; }

 private:
  ToolRuntime runtime_;
  std::unique_ptr<client::KafkaClient> kafka_;
  std::unique_ptr<PeerWatch> watch_;
};

// All methods block. Call them from the tool's thread, never from the reactor.
class AdminSession {
 public:
  // `servers` and `config_file` are the values of --bootstrap-server and --command-config ("" for none). With
  // `controllers`, the servers are KRaft controllers (--bootstrap-controller). Fails if the configuration is invalid.
  static std::expected<std::unique_ptr<AdminSession>, ToolError> open(const std::string& servers,
                                                                      const std::string& config_file,
                                                                      bool controllers = false);
  ~AdminSession();

  // Runs an admin operation on the reactor and returns its result:
  //   session.run(admin::select_topics, {.pattern = "orders.*"})
  template <class T, class Options>
  T run(Task<T> (*operation)(admin::Client&, Options), std::type_identity_t<Options> options) {
    return run([&](admin::Client& client) { return operation(client, std::move(options)); });
  }
  // The same for an operation without options or with several, and for a lambda that returns a task.
  template <class Operation, class... Options>
    requires(sizeof...(Options) != 1)
  auto run(Operation operation, Options... options) {
    return session_.runtime().run([&] { return operation(*admin_, std::move(options)...); });
  }
  // The same for an operation without a result.
  template <class... Options>
  void wait(Task<void> (*operation)(admin::Client&, Options...), std::type_identity_t<Options>... options) {
    session_.runtime().block_on([&] { return operation(*admin_, std::move(options)...); });
  }

  // For objects that keep the client between operations. They may use it only on the runtime's reactor.
  admin::Client& client() { return *admin_; }
  ToolRuntime& runtime() { return session_.runtime(); }

  // The client's properties, including those of its file that are meant for a consumer.
  const ClientConfig& config() const { return config_; }
  // The brokers listed in the most recent metadata.
  std::map<BrokerId, client::ClusterNode> brokers();
  // Overrides default.api.timeout.ms, which limits each request including its retries. Does nothing after --timeout.
  void set_timeout(int32_t timeout_ms);
  // Reports whether another service listens at the bootstrap addresses or authentication failed. Empty otherwise.
  PeerProblem peer_problem();

 private:
  AdminSession(const ClientConfig& config, client::KafkaClientConfig client);

  const ClientConfig config_;
  PeerProblem peer_problem_;              // accessed on the reactor only
  std::unique_ptr<admin::Client> admin_;  // accessed on the reactor only
  ClientSession session_;
};

}  // namespace kz::cmd
