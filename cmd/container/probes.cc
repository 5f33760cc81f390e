#include "cmd/container/probes.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <thread>

#include "net/http/http_client.h"
#include "net/reactor.h"
#include "net/stream.h"
#include "net/tls/tls.h"

namespace kz::cmd::container {
namespace {

constexpr Duration kProbeTimeout = ms(2000);

}  // namespace

Fallible<void> probe_port(const HostPort& address) {
  net::Reactor reactor("kz-probe");
  Fallible<void> result;
  std::optional<net::Dial> dial;
  const auto on_done = [&](Result<std::shared_ptr<net::Stream>> stream) {
    if (stream) (*stream)->close();
    if (!stream) result = failure(address.text(), stream.error());
    reactor.post([&] {
      dial.reset();
      reactor.stop();
    });
  };
  reactor.post([&] {
    dial.emplace(reactor, std::vector<net::Dial::Target>{{address.host, address.port}}, kProbeTimeout, on_done);
  });
  reactor.run();
  return result;
}

Fallible<std::string> probe_url(const std::string& url) {
  const auto parsed = net::HttpUrl::parse(url);
  if (!parsed) return failure("'" + url + "' is not an http or https URL");
  net::HttpClient::Request request{
      .url = *parsed, .authorization = {}, .body = {}, .tls = {}, .timeout = kProbeTimeout};
  if (parsed->tls) {
    KZ_TRY(const auto settings,
           tls::read_kafka_settings("", [](const std::string&) { return std::optional<std::string>(); }));
    KZ_TRY(auto context, net::TlsContext::make(settings, net::TlsSide::kClient));
    request.tls = net::TlsConfig{std::move(context)};
  }
  return net::http_request_blocking(std::move(request));
}

Fallible<void> retry_for(std::chrono::milliseconds limit, const std::function<Fallible<void>()>& probe) {
  using namespace std::chrono_literals;
  const auto deadline = std::chrono::steady_clock::now() + limit;
  for (std::chrono::milliseconds pause = 5ms;; pause = std::min(pause * 3 / 2, 500ms)) {
    Fallible<void> result = probe();
    if (result || std::chrono::steady_clock::now() >= deadline) return result;
    std::this_thread::sleep_for(pause);
  }
}

}  // namespace kz::cmd::container
