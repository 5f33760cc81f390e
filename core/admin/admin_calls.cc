#include "core/admin/admin_calls.h"

#include <algorithm>

#include "core/client/broker_release.h"
#include "core/admin/controllers.h"
#include "core/kafka/kraft/describe_endpoints.h"
#include "core/kafka/message/metadata.h"

namespace kz::client {

using kafka::ErrorCode;

namespace {

// A broker that was told to answer within its timeout does so at its end: its answer is waited for that much longer.
constexpr int32_t kAnswerGraceMs = 5000;

AdminError timeout_error(std::string message) {
  AdminError e = AdminError::of(ErrorCode::kRequestTimedOut);
  e.message = std::move(message);
  return e;
}

// "LIST_OFFSETS" of "ListOffsetsRequest": the constant in ApiKeys.java, by which Java names a request.
std::string api_constant(std::string_view request) {
  std::string out;
  for (const char c : request.substr(0, request.rfind("Request"))) {
    const bool capital = c >= 'A' && c <= 'Z';
    if (capital && !out.empty()) out += '_';
    out += static_cast<char>(capital ? c : c - 'a' + 'A');
  }
  return out;
}

}  // namespace

AdminError AdminError::of(ErrorCode code, std::optional<std::string> message) {
  std::string text = message && !message->empty() ? *message : std::string(kafka::error_message(code));
  return {code, std::string(kafka::error_exception(code)), std::move(text)};
}

bool Route::is_elsewhere(ErrorCode code) const {
  switch (to) {
    case To::kController:
      return code == ErrorCode::kNotController;
    case To::kLeader:
      return code == ErrorCode::kNotLeaderOrFollower || code == ErrorCode::kLeaderNotAvailable;
    case To::kGroup:
    case To::kTransaction:
      return code == ErrorCode::kNotCoordinator || code == ErrorCode::kCoordinatorNotAvailable ||
             code == ErrorCode::kCoordinatorLoadInProgress;
    case To::kAny:
    case To::kBroker:
    case To::kBootstrap:
      return false;
  }
  return false;
}

int64_t AdminCalls::left_ms(const Call& call) const {
  return (call.deadline - client_.executor().now().mono).count() / 1'000'000;
}

void AdminCalls::ask(const char* name, Route route, int16_t min_version, AnyRequest request,
                     AdminDone<AnyResponse> done) {
  auto call = std::make_shared<Call>();
  call->name = name;
  call->route = std::move(route);
  // Of controllers only the leader knows, and does, everything.
  if (client_.config().controllers && call->route.to == Route::To::kAny &&
      request.api_key != kafka::DescribeEndpointsRequest::kApiKey) {
    call->route = Route::controller();
  }
  call->min_version = min_version;
  call->request = std::move(request);
  call->done = std::move(done);
  const Now now = client_.executor().now();
  call->deadline = now.mono + ms(api_timeout_ms_);
  call->deadline_wall_ms = now.wall_ms + api_timeout_ms_;
  client_.executor().post([this, alive = alive_, call = std::move(call)] {
    if (*alive) attempt(call);
  });
}

void AdminCalls::ask_each(const char* name, int16_t min_version, std::map<BrokerId, AnyRequest> requests,
                          AdminDone<AnyResponses> done) {
  struct Collected {
    AnyResponses answers;
    size_t missing = 0;
    AdminDone<AnyResponses> done;
  };
  auto all = std::make_shared<Collected>(Collected{{}, requests.size(), std::move(done)});
  if (requests.empty()) {
    return client_.executor().post([alive = alive_, all] {
      if (*alive) all->done(std::move(all->answers));
    });
  }
  for (auto& [id, request] : requests) {
    ask(name, Route::to_broker(id), min_version, std::move(request), [all, id = id](AdminResult<AnyResponse> answer) {
      all->answers.emplace(id, std::move(answer));
      if (--all->missing == 0) all->done(std::move(all->answers));
    });
  }
}

void AdminCalls::ask_all(const char* name, int16_t min_version, AnyRequest request, AdminDone<AnyResponses> done) {
  find_brokers(name, [this, name, min_version, request = std::move(request),
                      done = std::move(done)](AdminResult<std::vector<BrokerId>> found) mutable {
    if (!found) return done(std::unexpected(std::move(found.error())));
    std::map<BrokerId, AnyRequest> requests;
    for (const BrokerId id : *found) requests.emplace(id, request);
    ask_each(name, min_version, std::move(requests), std::move(done));
  });
}

void AdminCalls::attempt(const CallPtr& call) {
  const int64_t left = left_ms(*call);
  if (left <= 0 || given_up_) return call->done(std::unexpected(timed_out(*call)));
  const BrokerId node = target(*call);
  if (node == kNoNode) return locate(call);
  ++call->tries;
  const int32_t request_ms = client_.config().request_timeout_ms;
  const int64_t longest = int64_t{request_ms} + (call->request.timed ? kAnswerGraceMs : 0);
  const auto client_ms = static_cast<int32_t>(std::min(left, longest));
  send(call, node, {std::min(request_ms, std::max(client_ms - kAnswerGraceMs, client_ms / 2)), client_ms});
}

void AdminCalls::send(const CallPtr& call, BrokerId node, Timeouts wait) {
  auto encode = [this, call, wait](int16_t version, int32_t correlation_id) {
    return call->request.encode(version, correlation_id, client_.connections().config().client_id, wait.server_ms);
  };
  client_.connections().send_raw(node, call->request.api_key, call->request.versions, std::move(encode),
                                 SendOptions{.min_version = call->min_version, .timeout_ms = wait.client_ms},
                                 [this, alive = alive_, call, node](Result<Slice> body, int16_t version) {
                                   if (!*alive) return;
                                   auto response =
                                       body ? call->request.decode(*body, version) : std::unexpected(body.error());
                                   body = Slice();  // what was made of it needs the memory
                                   if (!response) return on_failure(call, node, response.error(), call->request.name);
                                   call->sent = true;
                                   if (call->request.is_elsewhere(call->route, response->get()))
                                     return look_again(call);
                                   call->done(AnyResponse{std::move(*response), version, call->answer_lost, node});
                                 });
}

void AdminCalls::retry(const CallPtr& call) {
  const TimePoint soon = client_.executor().now().mono + ms(client_.config().retry_backoff_ms);
  client_.executor().at(std::min(soon, call->deadline), [this, alive = alive_, call] {
    if (*alive) attempt(call);
  });
}

void AdminCalls::look_again(const CallPtr& call) {
  call->stale = true;
  call->coordinator = kNoNode;
  retry(call);
}

void AdminCalls::on_failure(const CallPtr& call, BrokerId node, const Error& error, const char* request) {
  if (error.code == Errc::kUnsupportedVersion && client_.config().controllers &&
      std::string_view(request) == kafka::DescribeEndpointsRequest::kName) {
    return call->done(std::unexpected(AdminError::of(
        ErrorCode::kUnsupportedVersion,
        "No controller of a KRaft cluster answers at the addresses of --bootstrap-controller; brokers are asked with "
        "--bootstrap-server")));
  }
  if (error.code == Errc::kUnsupportedVersion) {
    AdminError lacking =
        AdminError::of(ErrorCode::kUnsupportedVersion, "The broker does not support " + api_constant(request));
    lacking.broker_release = broker_release([&](int16_t api_key) {
      const auto range = client_.connections().versions(node, api_key);
      return range ? range->max : int16_t{-1};
    });
    return call->done(std::unexpected(std::move(lacking)));
  }
  if (error.code != Errc::kUnreachable && error.code != Errc::kNotFound) call->sent = call->answer_lost = true;
  if (node == preferred_) preferred_ = kNoNode;
  // Whoever does not answer may be gone, and another one be what it was.
  look_again(call);
}

AdminError AdminCalls::timed_out(const Call& call) const {
  if (rejection_) return {ErrorCode::kSaslAuthenticationFailed, rejection_->exception, rejection_->message};
  if (!call.sent) return timeout_error("Timed out waiting for a node assignment. Call: " + call.name);
  const std::string tries = std::to_string(call.tries);
  return timeout_error("Call(callName=" + call.name + ", deadlineMs=" + std::to_string(call.deadline_wall_ms) +
                       ", tries=" + tries + ", nextAllowedTryMs=0) timed out at " +
                       std::to_string(client_.executor().now().wall_ms) + " after " + tries + " attempt(s)");
}

void AdminCalls::find_brokers(const char* name, AdminDone<std::vector<BrokerId>> done) {
  ask_nodes(name, [this, done = std::move(done)](const auto& answer) mutable {
    if (!answer) return done(std::unexpected(answer.error()));
    std::vector<BrokerId> ids;
    for (const auto& [id, node] : client_.cluster().nodes) ids.push_back(id);
    done(std::move(ids));
  });
}

void AdminCalls::ask_nodes(const char* name, AdminDone<TypedResponse<kafka::MetadataResponse>> done) {
  AnyRequest request = client_.config().controllers ? controllers_request()
                                                    : AnyRequest::of<kafka::MetadataRequest, kafka::MetadataResponse>(
                                                          [](int16_t) { return kafka::MetadataRequest{}; });
  ask(name, Route::any(), 1, std::move(request), [this, done = std::move(done)](AdminResult<AnyResponse> any) mutable {
    auto answer = typed<kafka::MetadataResponse>(std::move(any));
    if (answer) client_.adopt(answer->body);
    done(std::move(answer));
  });
}

void AdminCalls::find_informed_broker(AdminDone<TypedResponse<kafka::MetadataResponse>> done) {
  using Found = AdminResult<TypedResponse<kafka::MetadataResponse>>;
  struct Search {
    size_t pending = 0;
    std::optional<Found> best;
    AdminDone<TypedResponse<kafka::MetadataResponse>> done;
  };
  std::vector<Route> routes;
  for (size_t i = 0; i < client_.config().bootstrap.size(); ++i) {
    Route& route = routes.emplace_back(Route::to_broker(-1 - static_cast<BrokerId>(i)));
    route.to = Route::To::kBootstrap;
  }
  if (client_.has_metadata()) routes.push_back(Route::any());  // the bootstrap servers may be gone by now
  const auto search = std::make_shared<Search>(Search{routes.size(), std::nullopt, std::move(done)});
  constexpr int kNamesController = 3;
  const auto rank = [](const Found& found) {
    return !found ? 0 : found->body.brokers.empty() ? 1 : found->body.controller_id < 0 ? 2 : kNamesController;
  };
  const auto collect = [this, search, rank](Found found) {
    if (!search->done) return;
    if (!search->best || rank(found) > rank(*search->best)) search->best = std::move(found);
    if (--search->pending > 0 && rank(*search->best) < kNamesController) return;
    if (const Found& best = *search->best) {
      client_.adopt(best->body);
      preferred_ = best->broker;
    }
    std::exchange(search->done, nullptr)(std::move(*search->best));
  };
  for (Route& route : routes) {
    ask<kafka::MetadataRequest, kafka::MetadataResponse>(
        "listNodes", std::move(route), 1, [](int16_t) { return kafka::MetadataRequest{}; }, collect);
  }
}

void AdminCalls::give_up(std::optional<Rejection> rejection) {
  given_up_ = true;
  rejection_ = std::move(rejection);
  for (size_t i = 0; i < client_.config().bootstrap.size(); ++i) {
    client_.connections().disconnect(-1 - static_cast<BrokerId>(i));
  }
}

// ---- who is to answer ----

BrokerId AdminCalls::target(const Call& call) {
  if (call.route.to == Route::To::kAny) return any_node();
  if (call.route.to == Route::To::kBootstrap) return call.route.broker;
  if (call.stale) return kNoNode;
  const Cluster& cluster = client_.cluster();
  const BrokerId id = call.route.to == Route::To::kController ? cluster.controller
                      : call.route.to == Route::To::kBroker   ? call.route.broker
                      : call.route.to == Route::To::kLeader   ? cluster.leader({call.route.name, call.route.partition})
                                                              : call.coordinator;
  return cluster.nodes.contains(id) ? id : kNoNode;
}

void AdminCalls::locate(const CallPtr& call) {
  const BrokerId node = any_node();
  if (node == kNoNode || call->route.to == Route::To::kAny) return retry(call);
  if (node == preferred_ && !client_.connections().ready(node)) preferred_ = kNoNode;
  const SendOptions options{
      .timeout_ms = static_cast<int32_t>(std::clamp<int64_t>(left_ms(*call), 1, client_.config().request_timeout_ms))};
  if (client_.config().controllers) return ask_controllers(call, node, options);
  if (call->route.coordinated() && call->coordinator == kNoNode) return ask_coordinator(call, node, options);
  ask_metadata(call, node, options);
}

void AdminCalls::ask_coordinator(const CallPtr& call, BrokerId node, SendOptions options) {
  using enum kafka::CoordinatorType;
  const auto type = call->route.to == Route::To::kGroup ? kGroup : kTransaction;
  find_coordinator(client_, node, type, call->route.name, options,
                   [this, alive = alive_, call](Result<Coordinator> found) {
                     if (!*alive) return;
                     if (!found || kafka::error_retriable(found->error)) return retry(call);
                     if (found->error != ErrorCode::kNone) {
                       return call->done(std::unexpected(AdminError::of(found->error, found->message)));
                     }
                     call->coordinator = found->node.id;
                     located(call);
                   });
}

void AdminCalls::ask_metadata(const CallPtr& call, BrokerId node, SendOptions options) {
  kafka::MetadataRequest request;
  options.min_version = 1;  // no topics are none, not all
  if (call->route.to == Route::To::kLeader) {
    options.min_version = 4;
    request.allow_auto_topic_creation = false;
    request.topics->emplace_back().name = call->route.name;
  }
  client_.send<kafka::MetadataRequest, kafka::MetadataResponse>(
      node, std::move(request), options,
      [this, alive = alive_, call](Result<kafka::MetadataResponse> response, int16_t) {
        if (!*alive) return;
        if (!response) return retry(call);
        client_.adopt(std::move(*response));
        located(call);
      });
}

void AdminCalls::ask_controllers(const CallPtr& call, BrokerId node, SendOptions options) {
  const AnyRequest request = controllers_request();
  options.min_version = request.versions.min;
  auto encode = [this, encode = request.encode](int16_t version, int32_t correlation_id) {
    return encode(version, correlation_id, client_.connections().config().client_id, 0);
  };
  client_.connections().send_raw(
      node, request.api_key, request.versions, std::move(encode), options,
      [this, alive = alive_, call, node, decode = request.decode](Result<Slice> body, int16_t version) {
        if (!*alive) return;
        const auto response = body ? decode(*body, version) : std::unexpected(body.error());
        if (!response && response.error().code == Errc::kUnsupportedVersion) {
          return on_failure(call, node, response.error(), kafka::DescribeEndpointsRequest::kName);
        }
        if (!response) return retry(call);
        client_.adopt(std::move(*static_cast<kafka::MetadataResponse*>(response->get())));
        located(call);
      });
}

void AdminCalls::located(const CallPtr& call) {
  call->stale = false;
  if (target(*call) == kNoNode) return retry(call);
  attempt(call);
}

}  // namespace kz::client
