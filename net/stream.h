// Stream is a TCP or TLS connection without framing, used for HTTP and for the election and quorum ports. Dial opens an
// outgoing Stream. Use both only on the reactor's thread.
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

// The owner keeps the stream alive. No callback is called after close() or on_closed.
class Stream : public std::enable_shared_from_this<Stream> {
 public:
  using OnBytes = std::function<void(Bytes)>;  // the bytes are valid only during the call
  using OnClosed = std::function<void(Error)>;
  Stream(Reactor& reactor, SecuredSocket socket, bool loopback_peer);
  ~Stream();
  // Starts reading. The optional `on_drained` is called whenever all queued data has been written to the socket.
  void start(OnBytes on_bytes, OnClosed on_closed, std::function<void()> on_drained = {});
  // Keeps the stream open for sending when the peer closes its side, and calls `callback` instead of on_closed. A peer
  // that has closed both sides is then detected only by sending to it.
  void allow_half_close(std::function<void()> callback) { on_end_of_input_ = std::move(callback); }
  // Sends as much as the socket accepts and queues the rest.
  void send(Chain bytes);
  size_t bytes_to_send() const { return out_.bytes(); }
  void close();
  void close_after_send();
  // Like close(), but returns the open socket of a plaintext stream, which the caller then owns. Requires !closed().
  int release();
  bool closed() const { return !watch_; }
  const TlsTransport* tls() const { return tls_.get(); }  // null for plaintext
  // Fails the connection if sent data stays unacknowledged for this long (TCP_USER_TIMEOUT).
  void set_unacknowledged_timeout(Duration limit);
  void keep_alive(bool on);  // SO_KEEPALIVE

 private:
  void arm_read() { watch_->arm_read(tls_ ? tls_->read_when() : Watch::When::kReadable); }
  void readable();
  void flush();
  void fail_with(Error why);

  Reactor& reactor_;
  PlainTransport plain_;
  std::unique_ptr<TlsTransport> tls_;  // null for plaintext
  std::optional<Watch> watch_;
  SendQueue out_;
  OnBytes on_bytes_;
  OnClosed on_closed_;
  std::function<void()> drained_;
  std::function<void()> on_end_of_input_;  // optional
  bool closing_ = false;
  std::shared_ptr<Stream> self_while_closing_;  // keeps a closing stream alive after its owner has released it
};

// Describes why a Dial failed or a Stream was closed, for logs. Uses Java's wording where it exists.
std::string stream_error_text(const Error& why);

// Dial is one attempt to connect. It resolves the targets with AddressLookup, tries each address, and
// passes the first established stream or the most informative error to the callback. Destroying it cancels the attempt.
class Dial {
 public:
  struct Target {
    std::string host;
    uint16_t port = 0;
  };
  using Done = std::move_only_function<void(Result<std::shared_ptr<Stream>>)>;
  // Targets are tried in order, each after the previous one has failed. With a nonzero `stagger`, the next target is
  // also tried after that delay, and the first to connect wins. `timeout` applies to each address, and again to the TLS
  // handshake. `done` is called after the handshake.
  Dial(Reactor& reactor, std::vector<Target> targets, Duration timeout, Done done, Duration stagger = {},
       TlsConfig tls = {});
  ~Dial();

 private:
  struct Attempt;
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace kz::net
