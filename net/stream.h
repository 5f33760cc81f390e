// Stream: one TCP connection as plain bytes, for protocols whose messages have no common frame (election and quorum
// ports), and dial(), which makes one. Owner: the reactor's thread.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/bytes/slab.h"
#include "net/reactor.h"
#include "net/send_queue.h"
#include "net/socket.h"
#include "net/tls/tls_handshake.h"
#include "net/transport.h"
#include "net/watch.h"

namespace kz::net {

// Kept alive by its owner; after close() or on_closed no callback comes.
class Stream : public std::enable_shared_from_this<Stream> {
 public:
  using OnBytes = std::function<void(Bytes)>;  // valid during the call
  using OnClosed = std::function<void(Error)>;
  Stream(Reactor& reactor, SecuredSocket socket, bool loopback_peer);
  ~Stream();
  // on_drained (may be empty): called each time everything queued has gone to the kernel.
  void start(OnBytes on_bytes, OnClosed on_closed, std::function<void()> on_drained = {});
  // Sends at once as far as the socket takes it.
  void send(Chain bytes);
  size_t bytes_to_send() const { return out_.bytes(); }
  void close();
  void close_after_send();
  bool closed() const { return !watch_; }
  const TlsTransport* tls() const { return tls_.get(); }  // null: plain
  // The connection is lost when what was sent stays unacknowledged for so long.
  void limit_silence(Duration limit);
  void keep_alive(bool on);  // probes of the kernel's

 private:
  void arm_read() { watch_->arm_read(tls_ ? tls_->read_when() : Watch::When::kReadable); }
  void readable();
  void flush();
  void fail_with(Error why);

  Reactor& reactor_;
  PlainTransport plain_;
  std::unique_ptr<TlsTransport> tls_;  // null: plain
  std::optional<Watch> watch_;
  SendQueue out_;
  OnBytes on_bytes_;
  OnClosed on_closed_;
  std::function<void()> drained_;
  bool closing_ = false;
  std::shared_ptr<Stream> keep_;  // while closing_
};

// Why a Dial failed or a Stream ended, for logs: in Java's words where it has some.
std::string stream_error_text(const Error& why);

// One attempt: resolves (on a helper thread, anew each time), tries every address, gives the first stream or why not.
// Destroying it cancels.
class Dial {
 public:
  struct Target {
    std::string host;
    uint16_t port = 0;
  };
  using Done = std::move_only_function<void(Result<std::shared_ptr<Stream>>)>;
  // Targets are tried in order, the next when one has failed; with a stagger also when it has been silent for so long,
  // and the first that answers is taken. timeout: per address, and as long again for the TLS handshake, after which the
  // stream comes.
  Dial(Reactor& reactor, std::vector<Target> targets, Duration timeout, Done done, Duration stagger = {},
       TlsConfig tls = {});
  ~Dial();

 private:
  struct Attempt;
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace kz::net
