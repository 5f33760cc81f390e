// admin::Client: the awaitable request primitives on which the admin operations are built.
//
// An operation is a free function `Task<AdminResult<Result>> operation(Client&, Options)` in the header of its area
// (cluster.h, topics.h and so on). It takes its options by value and uses no command line, terminal, clock or
// process-wide setting, so it runs in a tool, on a server's reactor and in the simulator. A change that needs planning
// is split into a read-only plan operation and one that applies the plan. A result has one JSON form (tag_invoke).
//
// Owned by one executor and not thread-safe. Destroy all tasks that use a Client before the Client.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <type_traits>
#include <utility>

#include "core/admin/admin_calls.h"
#include "core/admin/error.h"
#include "core/base/result.h"
#include "core/base/task.h"

namespace kz::admin {

// In the send methods, `name` is the call's name in Java's admin client and appears in timeout messages. A request is
// either a message struct or, if its content depends on the negotiated version, an AnyRequest::of<Req, Resp>(make).
// Routing errors and lost connections are retried until the timeout; the caller checks all other error codes in the
// response. A broker that lacks min_version fails the call with kUnsupportedApi.
class Client {
 public:
  // api_timeout_ms (default.api.timeout.ms) limits each request, including its retries.
  explicit Client(client::KafkaClient& kafka_client, int32_t api_timeout_ms = 60000)
      : calls_(kafka_client, api_timeout_ms) {}

  // Sends a request to the broker that the route selects.
  template <class Resp, class Req>
  Task<AdminResult<TypedResponse<Resp>>> send(const char* name, Route route, int16_t min_version, Req request) {
    AnyRequest erased = erase_type<Resp>(std::move(request));
    auto response = co_await send_erased(name, std::move(route), min_version, std::move(erased));
    co_return typed<Resp>(std::move(response));
  }

  // Sends one request to each of the given brokers concurrently. Each broker gets its own response or error.
  template <class Resp, class Req>
  Task<BrokerResponses<Resp>> send_each(const char* name, int16_t min_version, std::map<BrokerId, Req> requests) {
    std::map<BrokerId, AnyRequest> erased;
    for (auto& entry : requests) erased.emplace(entry.first, erase_type<Resp>(std::move(entry.second)));
    auto responses = co_await send_each_erased(name, min_version, std::move(erased));
    co_return typed<Resp>(std::move(responses));
  }

  // Sends the same request to all brokers. Fails as a whole only if the broker list cannot be fetched.
  template <class Resp, class Req>
  Task<AdminResult<BrokerResponses<Resp>>> send_all(const char* name, int16_t min_version, Req request) {
    AnyRequest erased = erase_type<Resp>(std::move(request));
    KZ_CO_TRY(auto responses, co_await send_all_erased(name, min_version, std::move(erased)));
    co_return typed<Resp>(std::move(responses));
  }

  // The untyped forms of the three methods above.
  Task<AdminResult<AnyResponse>> send_erased(const char* name, Route route, int16_t min_version, AnyRequest request);
  Task<AnyResponses> send_each_erased(const char* name, int16_t min_version, std::map<BrokerId, AnyRequest> requests);
  Task<AdminResult<AnyResponses>> send_all_erased(const char* name, int16_t min_version, AnyRequest request);

  Task<void> sleep(Duration delay);
  // The executor's monotonic and wall-clock time.
  Now now() { return calls_.client().executor().now(); }
  // The brokers listed in the most recent metadata. Sends no request.
  const std::map<BrokerId, client::ClusterNode>& brokers() { return calls_.client().cluster().nodes; }
  Duration api_timeout() const { return calls_.api_timeout(); }
  // Changes api_timeout_ms for later requests.
  void set_timeout(int32_t api_timeout_ms) { calls_.set_timeout(api_timeout_ms); }

  // Whether a change of topics waits and is repeated while controller_mutation_rate rejects it (KIP-599).
  bool retry_on_quota_violation = true;

  // The callback layer underneath, for broker discovery and for aborting calls.
  AdminCalls& calls() { return calls_; }

 private:
  template <class Resp, class Req>
  static AnyRequest erase_type(Req request) {
    if constexpr (std::is_same_v<Req, AnyRequest>) {
      return request;
    } else {
      return AnyRequest::of<Req, Resp>([stored = std::move(request)](int16_t) { return stored; });
    }
  }

  AdminCalls calls_;
};

// Returns the last entry of a request's topic list, after appending one if that entry is not for `name`. Add the
// partitions in sorted order to get one entry per topic.
template <class Entries>
auto& topic_entry(Entries& topics, const std::string& name) {
  const auto name_of = [](auto& topic) -> std::string& {
    if constexpr (requires { topic.name; }) {
      return topic.name;
    } else {
      return topic.topic;
    }
  };
  if (topics.empty() || name_of(topics.back()) != name) name_of(topics.emplace_back()) = name;
  return topics.back();
}

}  // namespace kz::admin
