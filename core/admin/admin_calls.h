// AdminCalls: one request of an administrator, with the tries it takes: the broker that can answer it is found, and
// found again when it moved, until the answer is there or the time is over. Source: KafkaAdminClient.java @ 3.4.0.
// Owner: one executor; callbacks never run inside a call. Not thread-safe.
#pragma once
#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/client/find_coordinator.h"
#include "core/client/kafka_client.h"
#include "core/kafka/errors_in.h"
#include "core/kafka/message/metadata.h"

namespace kz::client {

// What Java throws: the full class name and the message.
struct AdminError {
  kafka::ErrorCode code = kafka::ErrorCode::kUnknownServerError;
  std::string exception;
  std::string message;
  std::string broker_release{};  // of a broker that lacks the request
  std::string parts{};           // of a change of several topics: which it failed for, and which it stands for
  static AdminError of(kafka::ErrorCode code, std::optional<std::string> message = std::nullopt);
};
template <class T>
using AdminResult = std::expected<T, AdminError>;
template <class T>
using AdminDone = std::move_only_function<void(AdminResult<T>)>;

// Which broker is to answer.
struct Route {
  enum class To : uint8_t { kAny, kController, kBroker, kLeader, kGroup, kTransaction, kBootstrap };
  To to = To::kAny;
  std::string name{};     // a group, a transactional id, a topic
  int32_t partition = 0;  // kLeader
  BrokerId broker = -1;   // kBroker; kBootstrap: the node id of a bootstrap server

  static Route any() { return {}; }
  static Route controller() { return {.to = To::kController}; }
  static Route to_broker(BrokerId id) { return {.to = To::kBroker, .broker = id}; }
  static Route leader_of(const TopicPartition& tp) {
    return {.to = To::kLeader, .name = tp.topic, .partition = tp.partition};
  }
  static Route group(std::string id) { return {.to = To::kGroup, .name = std::move(id)}; }
  static Route transaction(std::string id) { return {.to = To::kTransaction, .name = std::move(id)}; }

  bool coordinated() const { return to == To::kGroup || to == To::kTransaction; }
  // Whether a broker that answers so is not, or not yet, the one to ask.
  bool is_elsewhere(kafka::ErrorCode code) const;
};

template <class Resp>
struct TypedResponse {
  Resp body;
  int16_t version = 0;
  // The answer to an earlier try was lost: what this one finds may be that try's doing.
  bool repeated = false;
  BrokerId broker = kNoNode;  // who answered; negative for a bootstrap server
};

// A request and its answer without their types: how one is written once the version is known, and how the other is
// read. What a call does over all its tries is thus compiled once, and not for each request.
struct AnyRequest {
  const char* name = "";  // Kafka's name of it
  int16_t api_key = 0;
  VersionRange versions;
  bool timed = false;  // it tells the broker how long it may take
  std::function<Result<Chain>(int16_t version, int32_t correlation_id, const std::string& client_id,
                              int32_t timeout_ms)>
      encode;
  Result<std::shared_ptr<void>> (*decode)(const Slice& body, int16_t version) = nullptr;
  bool (*is_elsewhere)(const Route& route, const void* response) = nullptr;  // Route's, of any error in it

  // make(version) gives the request.
  template <class Req, class Resp, class Make>
  static AnyRequest of(Make make) {
    constexpr bool kTimed = requires(Req request) { request.timeout_ms; };
    return {Req::kName,
            Req::kApiKey,
            {Req::kMinVersion, Req::kMaxVersion},
            kTimed,
            [make = std::move(make)](int16_t version, int32_t correlation_id, const std::string& client_id,
                                     [[maybe_unused]] int32_t timeout_ms) -> Result<Chain> {
              Req request = make(version);
              if constexpr (kTimed) request.timeout_ms = timeout_ms;
              KZ_CHECK(kafka::check(request, version));
              return kafka::encode_linked_request(version, correlation_id, std::optional<std::string_view>(client_id),
                                                  request);
            },
            [](const Slice& body, int16_t version) -> Result<std::shared_ptr<void>> {
              if (body.empty()) return std::make_shared<Resp>();
              Reader reader(body);
              KZ_TRY(Resp response, kafka::decode_body<Resp>(reader, version));
              return std::make_shared<Resp>(std::move(response));
            },
            [](const Route& route, const void* response) {
              return kafka::any_error(*static_cast<const Resp*>(response),
                                      [&](kafka::ErrorCode code) { return route.is_elsewhere(code); });
            }};
  }
};
using AnyResponse = TypedResponse<std::shared_ptr<void>>;
using AnyResponses = std::map<BrokerId, AdminResult<AnyResponse>>;
template <class Resp>
using BrokerResponses = std::map<BrokerId, AdminResult<TypedResponse<Resp>>>;

// The answer to a request that was made for Resp.
template <class Resp>
AdminResult<TypedResponse<Resp>> typed(AdminResult<AnyResponse> answer) {
  if (!answer) return std::unexpected(std::move(answer.error()));
  return TypedResponse<Resp>{std::move(*static_cast<Resp*>(answer->body.get())), answer->version, answer->repeated,
                      answer->broker};
}
template <class Resp>
BrokerResponses<Resp> typed(AnyResponses answers) {
  BrokerResponses<Resp> out;
  for (auto& [id, answer] : answers) out.emplace_hint(out.end(), id, typed<Resp>(std::move(answer)));
  return out;
}

class AdminCalls {
 public:
  // api_timeout_ms: default.api.timeout.ms, over all tries of one call.
  AdminCalls(KafkaClient& client, int32_t api_timeout_ms) : client_(client), api_timeout_ms_(api_timeout_ms) {}
  ~AdminCalls() { *alive_ = false; }
  AdminCalls(const AdminCalls&) = delete;
  AdminCalls& operator=(const AdminCalls&) = delete;

  // Where the request has a timeout for the broker (timeout_ms), that is set here, and the client waits longer, so that
  // the broker's own word arrives. name: Java's of the call, for messages. An answer by which another broker is to be
  // asked does not reach done; all other errors in it are the caller's to read.
  void ask(const char* name, Route route, int16_t min_version, AnyRequest request, AdminDone<AnyResponse> done);
  template <class Req, class Resp, class Make>
  void ask(const char* name, Route route, int16_t min_version, Make make, AdminDone<TypedResponse<Resp>> done) {
    ask(name, std::move(route), min_version, AnyRequest::of<Req, Resp>(std::move(make)),
        [done = std::move(done)](AdminResult<AnyResponse> answer) mutable { done(typed<Resp>(std::move(answer))); });
  }
  // Several brokers at once; each has an answer or an error of its own.
  void ask_each(const char* name, int16_t min_version, std::map<BrokerId, AnyRequest> requests,
                AdminDone<AnyResponses> done);
  // Every broker there is.
  void ask_all(const char* name, int16_t min_version, AnyRequest request, AdminDone<AnyResponses> done);

  // A call that is refused without being asked.
  template <class T>
  void fail_later(AdminDone<T> done, AdminError error) {
    client_.executor().post([alive = alive_, done = std::move(done), error = std::move(error)]() mutable {
      if (*alive) done(std::unexpected(std::move(error)));
    });
  }

  // Who is there, be it brokers or controllers; the client knows it then.
  void ask_nodes(const char* name, AdminDone<TypedResponse<kafka::MetadataResponse>> done);

  // Like ask_nodes(), for tools that must work while a broker is cut off from the controller. Queries all bootstrap
  // servers at once and takes the first response that names a controller, else the best one. That broker is preferred.
  void find_informed_broker(AdminDone<TypedResponse<kafka::MetadataResponse>> done);
  // Requests for any broker go to this one, until it fails.
  void prefer(BrokerId node) { preferred_ = node; }

  void set_timeout(int32_t api_timeout_ms) { api_timeout_ms_ = api_timeout_ms; }
  // Nobody can answer: calls under way and later ones end as if their time were over, or with the refusal.
  void give_up(std::optional<Rejection> rejection = {});
  KafkaClient& client() { return client_; }

 private:
  // How long the broker may take, and how long it is waited for.
  struct Timeouts {
    int32_t server_ms = 0;
    int32_t client_ms = 0;
  };
  struct Call;
  using CallPtr = std::shared_ptr<Call>;
  // One call over all its tries.
  struct Call {
    std::string name;
    Route route;
    int16_t min_version = 0;
    AnyRequest request;
    AdminDone<AnyResponse> done;
    TimePoint deadline;
    int64_t deadline_wall_ms = 0;
    int tries = 0;
    bool sent = false;         // a broker took it at least once
    bool answer_lost = false;  // and may have acted on it, unheard
    bool stale = false;        // what is known of the route is wrong
    BrokerId coordinator = kNoNode;
  };

  void find_brokers(const char* name, AdminDone<std::vector<BrokerId>> done);
  void attempt(const CallPtr& call);
  void send(const CallPtr& call, BrokerId node, Timeouts wait);
  void retry(const CallPtr& call);  // later
  void look_again(const CallPtr& call);
  void on_failure(const CallPtr& call, BrokerId node, const Error& error, const char* request);
  AdminError timed_out(const Call& call) const;
  BrokerId any_node() { return preferred_ != kNoNode ? preferred_ : client_.pick_node(); }
  BrokerId target(const Call& call);  // kNoNode: not known
  void locate(const CallPtr& call);
  void ask_coordinator(const CallPtr& call, BrokerId node, SendOptions options);
  void ask_metadata(const CallPtr& call, BrokerId node, SendOptions options);
  void ask_controllers(const CallPtr& call, BrokerId node, SendOptions options);
  void located(const CallPtr& call);
  int64_t left_ms(const Call& call) const;

  KafkaClient& client_;
  int32_t api_timeout_ms_;
  BrokerId preferred_ = kNoNode;
  bool given_up_ = false;
  std::optional<Rejection> rejection_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace kz::client
