#include "cmd/ui/console.h"

#include <fmt/format.h>
#include <algorithm>
#include <boost/json.hpp>
#include <functional>
#include <map>
#include <utility>

#include "cmd/ui/api/routes.h"
#include "cmd/ui/security/owner_access.h"
#include "cmd/ui/security/request_checks.h"
#include "cmd/ui/static_files.h"
#include "core/base/largest_holder.h"
#include "core/base/log.h"
#include "core/broker/topic_name.h"
#include "core/record_schema/exact_json.h"
#include "core/text/host_port.h"
#include "net/audit_backlog.h"
#include "net/http/http_server.h"

namespace kz::cmd::ui {
namespace {

constexpr net::HttpLimits kConsoleLimits{.header_bytes = 32 << 10,
                                         .body_bytes = 4 << 20,
                                         .connections = 256,
                                         .idle_timeout = ms(60'000),
                                         .request_timeout = ms(30'000),
                                         .cancel_at_end_of_input = true,
                                         .find_peer_users = true};
// Streams must leave connections for other requests. Changes outlive their connections, so calls need a limit too.
constexpr size_t kStreamsMax = 128, kCallsMax = 64;  // of all holders; of each, without its streams
constexpr size_t kCallBodyBytesMax = 32 << 20;       // of all calls of one holder
constexpr size_t kAuditedNamesBytesMax = 4096;
constexpr Duration kHousekeepingInterval = ms(15'000);  // shorter than the read timeouts of proxies
constexpr Duration kRebalanceStopTimeout = ms(30'000), kRebalanceStopPollInterval = ms(20);

net::HttpHeaders security_headers(const net::HttpMessage& request) {
  net::HttpHeaders headers{{"Content-Security-Policy",
                            "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; font-src "
                            "'self'; connect-src 'self'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'"},
                           {"X-Content-Type-Options", "nosniff"},
                           {"X-Frame-Options", "DENY"},
                           {"Referrer-Policy", "same-origin"},
                           {"Cross-Origin-Opener-Policy", "same-origin"},
                           {"Cross-Origin-Resource-Policy", "same-origin"}};
  if (request.tls) headers.emplace_back("Strict-Transport-Security", "max-age=86400");
  return headers;
}

void respond_with_json(net::HttpExchange& exchange, int status, net::HttpHeaders headers, const json::value& body) {
  headers.emplace_back("Content-Type", "application/json");
  exchange.respond(status, headers, json_text_of(body));
}

void respond_with_error(net::HttpExchange& exchange, net::HttpHeaders headers, const ApiError& error) {
  json::object body;
  body["error"] = error.to_json();
  respond_with_json(exchange, error.status(), std::move(headers), body);
}

// The request, and the names in its body. The rest of the body may contain secrets.
std::string request_text(const net::HttpMessage& request) {
  std::string text = request.method + " " + request.target.substr(0, request.target.find('?'));
  Input body = Input::from_body(request.body);
  const auto add = [&](const char* key, const std::string& names) {
    text += fmt::format(" {}={}", key, schema::shortened(names, kAuditedNamesBytesMax));
  };
  for (const char* key : {"topic", "group", "user", "path"}) {
    if (const auto name = body.maybe_text(key)) add(key, *name);
  }
  for (const char* key : {"topics", "groups"}) {
    if (const auto names = body.texts(key); !names.empty()) add(key, join(names, ","));
  }
  return text;
}

// Until a handler has described the change, its action is the request.
AuditEntry described_entry(const Call& call) {
  AuditEntry entry = call.audit_entry();
  if (!entry.action.empty()) return entry;
  entry.action = request_text(call.exchange->request);
  if (!call.scope.empty()) entry.cluster = call.scope;
  return entry;
}

void audit(const Call& call, std::string_view result) { call.services.audit_log.record(described_entry(call), result); }

const log::Logger& console_logger() {
  static const log::Logger logger("kz.ui");
  return logger;
}

bool is_broker_segment(const std::string& text) {
  return text == "default" || (text.size() <= 10 && text.find_first_not_of("0123456789") == std::string::npos);
}

}  // namespace

class Console::Server {
 public:
  Server(net::Reactor& reactor, Settings settings, AuditLog audit_log)
      : services_(reactor),
        public_urls_(std::move(settings.public_urls)),
        dev_api_only_(settings.dev_api_only),
        serves_only_owner_(settings.serves_only_owner()),
        http_(reactor, kConsoleLimits, [this](const auto& exchange) { on_request(exchange); }) {
    services_.audit_log = std::move(audit_log);
    services_.users = std::move(settings.users);
    services_.proxy = std::move(settings.proxy);
    services_.schema_files = std::move(settings.schema_files);
    services_.read_only = settings.read_only;
    services_.dev = std::move(settings.dev);
    for (ClusterSettings& cluster : settings.clusters)
      services_.clusters.push_back(
          std::make_unique<Cluster>(std::move(cluster), reactor, services_.workers, services_.decoders));
    housekeeping();
  }

  ~Server() {
    for (const auto& entry : calls_) {
      if (entry.second->is_change() && !entry.second->done) audit(entry.second->call, "interrupted");
    }
  }

  Result<uint16_t> listen(const std::string& host, uint16_t port, net::TlsConfig tls) {
    KZ_TRY(const uint16_t bound, http_.listen(host, port, std::move(tls)));
    // Browsers share cookies among all ports of a host.
    services_.cookie_name = fmt::format("kz_session_{}", bound);
    token_cookie_name_ = fmt::format("kz_token_{}", bound);
    return bound;
  }

  // Cancels the active rebalances, so that they restore their throttles, and calls `done` when they have ended.
  void stop(std::function<void()> done) {
    for (const auto& cluster : services_.clusters) {
      if (cluster->rebalancer().active())
        console_logger().info("Canceling the rebalance of cluster {} before stopping", cluster->settings.name);
      cluster->rebalancer().stop();
    }
    wait_for_rebalances(services_.reactor.now().mono + kRebalanceStopTimeout, std::move(done));
  }

 private:
  struct ActiveCall {
    Call call;
    const Route& route;
    Task<void> task{};
    bool done = false;

    bool is_stream() const { return route.kind != Route::Kind::kJson; }
    bool is_change() const { return changes_cluster(route.permission) && !call.dry_run; }
  };

  void on_request(const std::shared_ptr<net::HttpExchange>& exchange) {
    const net::HttpMessage& request = exchange->request;
    net::HttpHeaders headers = security_headers(request);
    if (!is_known_host(request.header("host"), public_urls_)) {
      return respond_with_error(*exchange, headers,
                                {ApiErrc::kUnknownHost, "The console does not serve this host name",
                                 fmt::format("start it with {}, or use its IP address",
                                             dev_api_only_ ? "--advertised-host NAME" : "--public-url URL")});
    }
    const std::string_view path = std::string_view(request.target).substr(0, request.target.find('?'));
    if (dev_api_only_ && !path.starts_with("/api/dev/"))
      return respond_with_error(*exchange, headers,
                                {ApiErrc::kNotFound, "This port serves only /api/dev", "try /api/dev/status"});
    if (dev_api_only_ && request.headers.contains("origin"))
      return respond_with_error(*exchange, headers, {ApiErrc::kCrossOrigin, "A web page cannot use this API"});
    const bool unauthorized = serves_only_owner_ && !comes_from_owner(request, token_cookie_name_);
    if (!path.starts_with("/api/")) {
      if (unauthorized || (serves_only_owner_ && request.target.starts_with("/?token=")))
        return serve_token_page(*exchange, token_cookie_name_, std::move(headers));
      return serve_static_file(*exchange, path, std::move(headers));
    }
    headers.emplace_back("Cache-Control", "no-store");
    if (unauthorized) {
      return respond_with_error(*exchange, std::move(headers),
                                {ApiErrc::kForbidden, "This port serves only the user who started kz",
                                 dev_api_only_ ? "send the api_token of kz dev as `Authorization: Bearer TOKEN`"
                                               : "open the link with the token that kz printed at its start, or send "
                                                 "`Authorization: Bearer TOKEN`"});
    }
    auto active = admit(exchange, path);
    if (!active) return respond_with_error(*exchange, std::move(headers), active.error());
    (*active)->call.headers = std::move(headers);

    const uint64_t id = ++last_id_;
    ActiveCall& started = *calls_.emplace(id, std::move(*active)).first->second;
    // A change runs to its end, so that it is not left half done and its result is audited.
    if (request.method != "POST") exchange->on_closed = [this, id] { calls_.erase(id); };
    started.task = run(id, started);
    started.task.start();
  }

  // Decides whether the request may reach its handler.
  ApiResult<std::unique_ptr<ActiveCall>> admit(const std::shared_ptr<net::HttpExchange>& exchange,
                                               std::string_view path) {
    const net::HttpMessage& request = exchange->request;
    if (!is_same_origin(request, public_urls_)) {
      return api_failure(ApiErrc::kCrossOrigin, "The request comes from another site",
                         "behind a proxy, start the console with --public-url URL");
    }
    if (net::AuditBacklog::delays_client(false)) {
      return api_failure(ApiErrc::kAuditLogFailed, "The console cannot write its audit lines to standard output",
                         "make sure that the output is read, or set `audit-log`");
    }
    KZ_TRY(RouteMatch match, find_route(request.method, path));
    const Route& route = *match.route;
    std::unique_ptr<ActiveCall> active(
        new ActiveCall{Call(services_, exchange, Input::from_query(net::parse_target(request.target).parameters),
                            Input::from_query({})),
                       route});
    Call& call = active->call;
    call.route = route.pattern;
    call.token = cookie_value(request.header("cookie"), services_.cookie_name);
    call.identify();
    call.scope = path.starts_with("/api/dev/") ? kDevClusterName : match.segments["{cluster}"];
    if (changes_cluster(route.permission)) call.dry_run = call.query.flag("dry_run");
    const bool deferred = route.checks_topics && call.covers(route.permission, call.scope);
    if (const auto allowed = call.require(route.permission, match.segments["{topic}"]); !allowed && !deferred) {
      if (call.user && (active->is_change() || route.kind == Route::Kind::kDownload))
        audit(call, allowed.error().code_name());
      return std::unexpected(allowed.error());
    }
    if (request.method == "POST") {
      // A form on another site cannot send this content type.
      if (!request.header("content-type").starts_with("application/json"))
        return api_failure(ApiErrc::kInvalidRequest, "Content-Type must be application/json");
      if (route.permission == Permission::kPublic && request.body.size() > kConsoleLimits.header_bytes)
        return api_failure(ApiErrc::kInvalidRequest, "The request body is too large");
      size_t body_bytes = request.body.size();
      for (const auto& entry : calls_) {
        if (entry.second->call.holder() == call.holder())
          body_bytes += entry.second->call.exchange->request.body.size();
      }
      if (body_bytes > kCallBodyBytesMax && route.permission != Permission::kPublic)
        return api_failure(ApiErrc::kTooManyRequests, "Too many large changes are in progress",
                           "try again in a moment");
      call.body = Input::from_body(request.body);
      if (changes_cluster(route.permission)) call.basis = call.body.text_map("basis");
    }
    KZ_RETURN_IF_ERROR(bind_segments(match, call));
    if (!make_room(*active)) {
      return api_failure(ApiErrc::kTooManyRequests, "Too many requests are in progress", "close some live views");
    }
    if (active->is_change()) KZ_RETURN_IF_ERROR(services_.audit_log.record_start(described_entry(call)));
    return active;
  }

  // At the limit of streams, the holder of the most loses the oldest. A change cannot be ended, so each holder has a
  // limit of calls of its own, and the limit of connections bounds the others.
  bool make_room(const ActiveCall& arriving) {
    const std::string holder = arriving.call.holder();
    Holdings streams{{holder, 1}};
    size_t stream_count = 0, own_calls = 0;
    for (const auto& entry : calls_) {
      if (!entry.second->is_stream()) {
        own_calls += entry.second->call.holder() == holder ? 1 : 0;
        continue;
      }
      ++streams[entry.second->call.holder()];
      ++stream_count;
    }
    if (own_calls >= kCallsMax) return false;
    if (!arriving.is_stream() || stream_count < kStreamsMax) return true;
    const auto& [largest, count] = largest_holder(streams);
    if (count == streams.at(holder)) return false;
    const auto victim = std::ranges::find_if(calls_, [&name = largest](const auto& entry) {
      return entry.second->is_stream() && entry.second->call.holder() == name;
    });
    victim->second->call.exchange->abort();
    calls_.erase(victim);
    return true;
  }

  ApiResult<void> bind_segments(RouteMatch& match, Call& call) const {
    call.topic = match.segments["{topic}"];
    call.broker = match.segments["{broker}"];
    if (!call.topic.empty() && !broker::valid_topic_name(call.topic))
      return api_failure(ApiErrc::kInvalidRequest, "The topic name is invalid");
    if (!is_broker_segment(call.broker)) return api_failure(ApiErrc::kInvalidRequest, "The broker id is invalid");
    const std::string& name = match.segments["{cluster}"];
    if (name.empty()) return {};
    const auto found =
        std::ranges::find(services_.clusters, name, [](const auto& cluster) { return cluster->settings.name; });
    if (found == services_.clusters.end()) return api_failure(ApiErrc::kNotFound, "There is no cluster " + name);
    call.cluster = found->get();
    return {};
  }

  Task<void> run(uint64_t id, ActiveCall& active) {
    Call& call = active.call;
    // EventSource cannot read an error response, so a stream reports its errors as events.
    if (active.route.kind == Route::Kind::kEvents) call.begin_stream("text/event-stream");
    ApiResult<json::value> result = co_await active.route.handler(call);
    // A read that timed out may be the first sign that the cluster has stopped.
    if (!result && result.error().code == ApiErrc::kTimeout && !active.is_change() && call.cluster != nullptr) {
      const ApiResult<void> connected = co_await call.cluster->connect();
      if (!connected) result = std::unexpected(connected.error());
    }
    finish(active, result);
    services_.reactor.post([this, id] { calls_.erase(id); });  // a task must not destroy itself
  }

  void finish(ActiveCall& active, const ApiResult<json::value>& result) {
    Call& call = active.call;
    active.done = true;
    const bool described = !call.dry_run && !call.change.summary.empty();
    if (described || active.is_change()) audit(call, result ? "ok" : result.error().code_name());
    if (described) {
      if (active.route.permission == Permission::kPublic) end_streams_without_session();
      for (const auto& cluster : services_.clusters) {
        if (active.route.permission == Permission::kAdmin && (call.cluster == nullptr || call.cluster == cluster.get()))
          cluster->invalidate();
      }
    }
    if (!call.streaming()) {
      if (result) return respond_with_json(*call.exchange, 200, call.headers, *result);
      return respond_with_error(*call.exchange, call.headers, call.explain(result.error()));
    }
    if (!result && active.route.kind == Route::Kind::kDownload) return call.exchange->abort();
    if (!result) call.exchange->write(Call::event_text("failure", call.explain(result.error()).to_json()));
    call.exchange->end();
  }

  void end_streams_without_session() {
    std::erase_if(calls_, [this](const auto& entry) {
      const Call& call = entry.second->call;
      const bool ended = entry.second->is_stream() && call.user && !call.by_proxy &&
                         !services_.sessions.user_of(call.token, services_.reactor.now().mono);
      if (ended) call.exchange->abort();
      return ended;
    });
  }

  void wait_for_rebalances(TimePoint deadline, std::function<void()> done) {
    const auto is_rebalancing = [](const auto& cluster) { return cluster->rebalancer().active(); };
    if (services_.reactor.now().mono < deadline && std::ranges::any_of(services_.clusters, is_rebalancing)) {
      services_.reactor.after(kRebalanceStopPollInterval,
                              [this, deadline, done] { wait_for_rebalances(deadline, done); });
      return;
    }
    for (const auto& cluster : services_.clusters) {
      if (!is_rebalancing(cluster)) continue;
      console_logger().warn(
          "The rebalance of cluster {} was not canceled in time. Its moves and throttles remain; run it again to "
          "finish it and restore the throttles.",
          cluster->settings.name);
      cluster->rebalancer().abandon();
    }
    done();
  }

  void housekeeping() {
    end_streams_without_session();
    for (const auto& entry : calls_) {
      net::HttpExchange& exchange = *entry.second->call.exchange;
      if (entry.second->route.kind == Route::Kind::kEvents && exchange.unsent_bytes() == 0) exchange.write(":\n\n");
    }
    for (const auto& cluster : services_.clusters) cluster->close_idle_session();
    services_.reactor.after(kHousekeepingInterval, [this] { housekeeping(); });
  }

  Services services_;
  const std::vector<net::HttpUrl> public_urls_;
  const bool dev_api_only_, serves_only_owner_;
  std::string token_cookie_name_;
  std::map<uint64_t, std::unique_ptr<ActiveCall>> calls_;
  uint64_t last_id_ = 0;
  net::AsyncHttpServer http_;
};

Console::Console() : reactor_("kz-ui") { reactor_.start_thread(); }

// The reactor stops in the same event, so that no posted task or timer runs after the server is gone.
Console::~Console() {
  reactor_.post([this] {
    server_->stop([this] {
      server_.reset();
      reactor_.stop();
    });
  });
  reactor_.join();
}

Fallible<std::unique_ptr<Console>> Console::start(Settings settings) {
  std::string exposed = is_loopback_host(settings.host) ? "" : "--host '" + settings.host + "'";
  for (const net::HttpUrl& url : settings.public_urls) {
    if (exposed.empty() && !is_loopback_host(url.host)) exposed = "--public-url with the host " + url.host;
  }
  if (!exposed.empty() && settings.serves_only_owner()) {
    return failure(exposed +
                   " requires a login: add a user to kz.toml (see `kz help ui`), or set KAFKA_MAP_USERNAME and "
                   "KAFKA_MAP_PASSWORD");
  }
  KZ_RETURN_IF_ERROR(check_role_clusters(settings));
  KZ_TRY(AuditLog audit_log, AuditLog::open(settings.audit_log));
  const std::string host = settings.host;
  const uint16_t port = settings.port;
  const net::TlsConfig tls = settings.tls;
  // The name that the user gave to listen on is a name of the console.
  settings.public_urls.push_back({static_cast<bool>(tls), host, port, "/"});
  std::unique_ptr<Console> console(new Console());
  console->serves_only_owner_ = settings.serves_only_owner();
  Result<uint16_t> bound;
  console->reactor_.run_sync([&] {
    console->server_ = std::make_unique<Server>(console->reactor_, std::move(settings), std::move(audit_log));
    bound = console->server_->listen(host, port, tls);
  });
  if (!bound)
    return failure(
        fmt::format("cannot listen on {}: {}", host_port_text(host, port), net::listen_error_text(bound.error())));
  const bool everywhere = host.empty() || host == "0.0.0.0" || host == "::";
  console->url_ =
      fmt::format("{}://{}/", tls ? "https" : "http", host_port_text(everywhere ? "localhost" : host, *bound));
  return console;
}

}  // namespace kz::cmd::ui
