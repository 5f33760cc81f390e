#include "cmd/zk_client/four_letter_client.h"

#include <future>
#include <memory>

#include "core/text/host_port.h"
#include "net/reactor.h"
#include "net/stream.h"

namespace kz::cmd {

Result<std::string> send_four_letter_word(const std::string& host, uint16_t port, const std::string& word,
                                          const net::TlsConfig& tls, int timeout_ms) {
  net::Reactor reactor("kz-word");
  reactor.start_thread();
  std::promise<Result<std::string>> promise;
  auto future = promise.get_future();
  // These variables are accessed only on the reactor.
  bool done = false;
  std::string text;
  std::shared_ptr<net::Stream> stream;
  std::unique_ptr<net::Dial> dial;
  const auto finish = [&](Result<std::string> result) {
    if (!std::exchange(done, true)) promise.set_value(std::move(result));
  };
  reactor.run_sync([&] {
    reactor.after(ms(timeout_ms), [&] { finish(fail(Errc::kTimeout, "four-letter word")); });
    dial = std::make_unique<net::Dial>(
        reactor, std::vector<net::Dial::Target>{{host, port}}, ms(timeout_ms),
        [&](Result<std::shared_ptr<net::Stream>> opened) {
          if (!opened) return finish(std::unexpected(opened.error()));
          stream = std::move(*opened);
          stream->start([&](Bytes bytes) { text += as_text(bytes); },
                        [&](Error why) {
                          if (why.code == Errc::kDisconnected) return finish(text);
                          finish(std::unexpected(why));
                        });
          stream->send(Chain(Slice::copy_of(word)));
        },
        Duration{}, tls);
  });
  Result<std::string> result = future.get();
  reactor.run_sync([&] {
    dial.reset();
    if (stream) stream->close();
    stream.reset();
  });
  return result;
}

admin::ZooKeeperHealth query_zookeeper(const std::string& host, uint16_t port, const net::TlsConfig& tls,
                                       int timeout_ms) {
  const auto response = send_four_letter_word(host, port, "srvr", tls, timeout_ms);
  admin::ZooKeeperHealth out = admin::parse_srvr(response.value_or(""));
  out.address = host_port_text(host, port);
  if (!response) out.error = net::stream_error_text(response.error());
  return out;
}

}  // namespace kz::cmd
