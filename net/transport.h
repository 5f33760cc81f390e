// Transport is the interface for moving bytes over one socket. PlainTransport implements it for plain TCP, and
// TlsTransport (tls/tls.h) for TLS. Not thread-safe.
#pragma once
#include <sys/uio.h>

#include <span>

#include "core/base/result.h"
#include "core/bytes/slab.h"

namespace kz::net {

class Transport {
 public:
  virtual ~Transport() = default;
  // Returns the number of bytes received, or 0 if the call would block. Fails with kDisconnected at the end of the
  // stream or on a reset.
  virtual Result<size_t> receive(MutableBytes into) = 0;
  // Returns the number of bytes accepted. Set `more` if more data follows immediately, so that a small packet can wait.
  virtual Result<size_t> send(std::span<const iovec> pieces, bool more) = 0;
  // Call after the last send(). Writes the data that the transport has buffered (TLS does) to the socket, and returns
  // the number of bytes still buffered.
  virtual Result<size_t> flush() { return size_t{0}; }
  // Sends from a file without copying to user space. Call it only if sends_file() returns true.
  virtual Result<size_t> send_file(int fd, int64_t position, size_t size) = 0;
  // Returns false if a file piece of this size should be read into memory and passed to send(). Always false for TLS.
  virtual bool sends_file(int64_t bytes) const = 0;
};

class PlainTransport final : public Transport {
 public:
  // `fd` is a non-blocking stream socket that the caller owns.
  PlainTransport(int fd, bool loopback_peer) : fd_(fd), loopback_peer_(loopback_peer) {}
  Result<size_t> receive(MutableBytes into) override;
  Result<size_t> send(std::span<const iovec> pieces, bool more) override;
  Result<size_t> send_file(int fd, int64_t position, size_t size) override;
  bool sends_file(int64_t bytes) const override;
  // Returns true if the peer has closed its side, even if there is still unread input.
  bool hung_up() const;

 private:
  int fd_;
  bool loopback_peer_;
};

}  // namespace kz::net
