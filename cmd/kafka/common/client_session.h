// What the Kafka tools stand on. ClientSession: one client with its thread, connections and metadata. AdminSession: the
// same for tools that ask and change things, with calls that wait for their answers.
#pragma once
#include <expected>
#include <map>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>

#include "cmd/kafka/common/client_config.h"
#include "cmd/kafka/common/peer_watch.h"
#include "cmd/process/tool_runtime.h"
#include "core/admin/admin.h"

namespace kz::cmd {

net::ConnectorOptions connector_options(const ClientConfig& config);

// The client lives on the reactor, as does whatever is built on it: made by on_reactor(), destroyed there before the
// session.
class ClientSession {
 public:
  ClientSession(net::ConnectorOptions connector, client::KafkaClientConfig config, WrongPeer wrong_peer);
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

class AdminSession {
 public:
  // servers and config_file: --bootstrap-server and --command-config ("" = none). The error is what Java's tool would
  // end with. controllers: servers are those of --bootstrap-controller.
  static std::expected<std::unique_ptr<AdminSession>, JavaException> open(const std::string& servers,
                                                                     const std::string& config_file,
                                                                     bool controllers = false);
  ~AdminSession();

  // call(&client::Admin::create_topic, topic): waits for the answer.
  template <class T>
  client::AdminResult<T> call(void (client::Admin::*function)(client::AdminDone<T>)) {
    return wait<T>([&](client::AdminDone<T> done) { (admin_.get()->*function)(std::move(done)); });
  }
  template <class T, class Argument>
  client::AdminResult<T> call(void (client::Admin::*function)(Argument, client::AdminDone<T>),
                              std::type_identity_t<Argument> argument) {
    return wait<T>([&](client::AdminDone<T> done) { (admin_.get()->*function)(std::move(argument), std::move(done)); });
  }
  // Any other request, to the broker that the route says; see client::AdminCalls.
  template <class Req, class Resp, class Make>
  client::AdminResult<client::TypedResponse<Resp>> ask(const char* name, client::Route route, int16_t min_version, Make make) {
    return client::typed<Resp>(
        ask(name, std::move(route), min_version, client::AnyRequest::of<Req, Resp>(std::move(make))));
  }

  // Every broker is asked.
  template <class Req, class Resp, class Make>
  client::AdminResult<client::BrokerResponses<Resp>> ask_all(const char* name, int16_t min_version, Make make) {
    auto answers = ask_all(name, min_version, client::AnyRequest::of<Req, Resp>(std::move(make)));
    if (!answers) return std::unexpected(std::move(answers.error()));
    return client::typed<Resp>(std::move(*answers));
  }

  // A request of its own to each of these brokers, all at once.
  template <class Req, class Resp>
  client::BrokerResponses<Resp> ask_each(const char* name, int16_t min_version, std::map<BrokerId, Req> requests) {
    std::map<BrokerId, client::AnyRequest> any;
    for (auto& [id, request] : requests) {
      any.emplace(id, client::AnyRequest::of<Req, Resp>([request = std::move(request)](int16_t) { return request; }));
    }
    return client::typed<Resp>(ask_each(name, min_version, std::move(any)));
  }

  // The cluster as the controller describes it, or else as the best-informed bootstrap server does. Later requests for
  // any broker go there too, so that a broker that is cut off from the controller cannot give a wrong picture.
  client::AdminResult<client::ClusterDescription> find_cluster();
  // The brokers that the last answers told of.
  std::map<BrokerId, client::ClusterNode> brokers();
  // Over all tries of one call, instead of default.api.timeout.ms.
  void set_timeout(int32_t timeout_ms);

  // What answers where a broker should; without a hint when that is not why calls fail.
  PeerProblem wrong_peer();

 private:
  AdminSession(const ClientConfig& config, client::KafkaClientConfig client);
  client::AdminResult<client::AnyResponse> ask(const char* name, client::Route route, int16_t min_version,
                                             client::AnyRequest request);
  client::AdminResult<client::AnyResponses> ask_all(const char* name, int16_t min_version, client::AnyRequest request);
  client::AnyResponses ask_each(const char* name, int16_t min_version, std::map<BrokerId, client::AnyRequest> requests);
  template <class T, class Start>
  client::AdminResult<T> wait(Start start) {
    return session_.runtime().wait<client::AdminResult<T>>([&](auto done) { start(client::AdminDone<T>(done)); });
  }

  PeerProblem wrong_peer_;                // the reactor's,
  std::unique_ptr<client::Admin> admin_;  // likewise
  ClientSession session_;
};

}  // namespace kz::cmd
