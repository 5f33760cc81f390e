#include <fmt/format.h>
#include <boost/json.hpp>
#include <chrono>
#include <utility>

#include "cmd/ui/api/handlers/handlers.h"

namespace kz::cmd::ui {
namespace {

constexpr size_t kLoginFieldBytesMax = 1024;

json::value session_of(const Call& call) {
  const Services& services = call.services;
  const auto names = [](const Permissions& permissions) {
    json::array out;
    for (const Permission permission : permissions) out.emplace_back(permission_name(permission));
    return out;
  };
  Permissions anywhere;
  json::object by_cluster;
  for (const auto& cluster : services.clusters) {
    Permissions here;
    for (const Permission permission :
         {Permission::kView, Permission::kRead, Permission::kProduce, Permission::kAdmin}) {
      if (call.covers(permission, cluster->settings.name)) here.insert(permission);
    }
    anywhere.insert(here.begin(), here.end());
    if (!here.empty()) by_cluster[cluster->settings.name] = names(here);
  }
  return json::object{{"authenticated", !services.requires_login() || call.user.has_value()},
                      {"login_required", services.requires_login() && !call.by_proxy},
                      {"user", json::value_from(call.user)},
                      {"permissions", names(anywhere)},
                      {"cluster_permissions", std::move(by_cluster)},
                      {"read_only", services.read_only},
                      {"dev", services.dev != nullptr},
                      {"version", KZ_VERSION}};
}

int64_t whole_seconds(Duration duration) { return std::chrono::ceil<std::chrono::seconds>(duration).count(); }

// Without a Path, the browser limits the cookie to the API's directory as it sees it, also behind a proxy's sub-path.
void set_session_cookie(Call& call, const std::string& token, Duration lifetime) {
  const net::HttpMessage& request = call.exchange->request;
  const bool secure = request.tls || request.header("origin").starts_with("https://");
  call.headers.emplace_back(
      "Set-Cookie", fmt::format("{}={}; Max-Age={}; HttpOnly; SameSite=Strict{}", call.services.cookie_name, token,
                                whole_seconds(lifetime), secure ? "; Secure" : ""));
}

}  // namespace

Response get_session(Call& call) {
  KZ_CO_RETURN_IF_ERROR(call.check_input());
  co_return session_of(call);
}

Response log_in(Call& call) {
  Services& services = call.services;
  const std::string name = call.body.text("user"), password = call.body.text("password");
  call.body.require(name.size() <= kLoginFieldBytesMax && password.size() <= kLoginFieldBytesMax, "user and password",
                    "must have at most 1024 bytes");
  KZ_CO_RETURN_IF_ERROR(call.check_input());
  if (services.users.empty()) {
    co_return api_failure(ApiErrc::kUnsupported,
                          services.requires_login() ? "This console has no passwords; open it through its sign-on proxy"
                                                    : "This console has no users and needs no login");
  }
  const std::string& ip = call.exchange->request.peer_ip;
  if (const Duration wait = services.throttle.attempt(ip, name, services.reactor.now().mono); wait > Duration{}) {
    call.headers.emplace_back("Retry-After", std::to_string(whole_seconds(wait)));
    co_return api_failure(ApiErrc::kTooManyRequests, "Too many failed logins",
                          fmt::format("try again in {} s", whole_seconds(wait)));
  }
  // An unknown name costs a hash too, so that the response time does not reveal which users exist. It is not logged,
  // because it may be a password in the wrong field.
  const auto user = services.users.find(name);
  const bool known = user != services.users.end();
  call.change.summary = known ? "Log in as " + name : "Log in as an unknown user";
  const PasswordHash hash = (known ? user : services.users.begin())->second.password;
  std::function<bool()> job = [hash, password] { return hash.matches(password); };
  // Unauthenticated clients can saturate the hashing pool, so a known user and address bypass it.
  Workers& workers = services.throttle.is_familiar(ip, name) ? services.workers : services.hashers;
  KZ_CO_TRY(const bool matches, co_await workers.run(std::move(job)));
  if (!known || !matches) co_return api_failure(ApiErrc::kLoginFailed, "The user name or the password is wrong");
  services.throttle.succeeded(ip, name);
  services.sessions.close(call.token);
  call.token = services.sessions.open(name, services.reactor.now().mono);
  set_session_cookie(call, call.token, kSessionLifetime);
  call.identify();
  co_return session_of(call);
}

Response log_out(Call& call) {
  KZ_CO_RETURN_IF_ERROR(call.check_input());
  if (call.user) call.change.summary = "Log out as " + *call.user;
  call.services.sessions.close(call.token);
  call.identify();
  set_session_cookie(call, "", Duration());
  co_return session_of(call);
}

}  // namespace kz::cmd::ui
