#include "cmd/ui/security/owner_access.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <utility>

#include "cmd/process/random_bytes.h"
#include "cmd/ui/security/request_checks.h"
#include "core/sasl/plain.h"
#include "core/text/text.h"
#include "net/http/http_server.h"

namespace kz::cmd::ui {
namespace {

constexpr std::string_view kTokenPage = R"(<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<link rel="icon" href="data:,">
<title>kz</title>
<h1>This console serves only its owner</h1>
{}<p>Open the link with <code>?token=</code> that <code>kz ui</code> or <code>kz dev</code> printed at its start, or enter
the token here. For the system service, <code>sudo journalctl -u kz-ui</code> shows the link. To share the console, add
users; see <code>kz help ui</code>.
<p lang="zh-CN">此控制台仅供启动它的用户使用。请打开 <code>kz ui</code> 或 <code>kz dev</code> 启动时输出的带 <code>?token=</code>
的链接，或在下方输入令牌。如果是系统服务，可运行 <code>sudo journalctl -u kz-ui</code> 查看链接。如需共享控制台，请添加用户，参见
<code>kz help ui</code>。
<form action="./"><label>Token <input name="token" size="48" autocomplete="off" required autofocus></label>
<button>Open</button></form>
)";
constexpr std::string_view kWrongTokenText =
    "<p role=\"alert\"><strong>The token is wrong. Each start of the console makes a new one. "
    "<span lang=\"zh-CN\">令牌不正确。控制台每次启动都会生成新的令牌。</span></strong>\n";

const std::string& owner_token() {
  constexpr size_t kOwnerTokenBytes = 20;
  static const std::string token = hex_text(server::random_bytes(kOwnerTokenBytes));
  return token;
}

bool is_owner_token(std::string_view text) { return sasl::constant_time_equals(text, owner_token()); }

bool others_can_read_output() {
  struct stat status{};
  if (::fstat(STDOUT_FILENO, &status) != 0 || !S_ISREG(status.st_mode) || (status.st_mode & S_IROTH) == 0) return false;
  std::error_code unknown;
  for (auto path = std::filesystem::read_symlink("/proc/self/fd/1", unknown); path.has_relative_path();) {
    path = path.parent_path();
    if (::stat(path.c_str(), &status) == 0 && (status.st_mode & S_IXOTH) == 0) return false;
  }
  return true;
}

}  // namespace

std::string printable_owner_token() { return others_can_read_output() ? "" : owner_token(); }

// Root is no exception, because root's proxies, such as those of container engines, forward other users' connections.
bool comes_from_owner(const net::HttpMessage& request, std::string_view cookie_name) {
  constexpr std::string_view kScheme = "Bearer ";
  const std::string_view authorization = request.header("authorization");
  return request.peer_user == ::geteuid() || is_owner_token(cookie_value(request.header("cookie"), cookie_name)) ||
         (authorization.starts_with(kScheme) && is_owner_token(authorization.substr(kScheme.size())));
}

void serve_token_page(net::HttpExchange& exchange, std::string_view cookie_name, net::HttpHeaders headers) {
  const net::HttpMessage& request = exchange.request;
  const auto parameters = net::parse_target(request.target).parameters;
  const auto given = parameters.find("token");
  const bool right = given != parameters.end() && is_owner_token(trim(given->second));
  headers.emplace_back("Cache-Control", "no-store");
  if (right) {
    // With SameSite=Strict, a link in a web terminal would not work. The API rejects other sites by itself.
    headers.emplace_back("Set-Cookie", fmt::format("{}={}; HttpOnly; SameSite=Lax{}", cookie_name, owner_token(),
                                                   request.tls ? "; Secure" : ""));
  }
  if (right || comes_from_owner(request, cookie_name)) {
    headers.emplace_back("Location", "./");
    return exchange.respond(303, headers, "");
  }

  headers.emplace_back("Content-Type", "text/html; charset=utf-8");
  exchange.respond(403, headers, fmt::format(kTokenPage, given != parameters.end() ? kWrongTokenText : ""));
}

std::string owner_link_line(const std::string& url) {
  const std::string token = printable_owner_token();
  if (token.empty()) return "The console's token is not shown, because other users can read this file.\n";
  return fmt::format("From another account or through a tunnel, open {}?token={}\n", url, token);
}

}  // namespace kz::cmd::ui
