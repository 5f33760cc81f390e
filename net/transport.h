// Transport: how bytes cross one socket. PlainTransport is TCP as it is, TlsTransport (tls.h) the other: nothing else
// here calls recv or send.
#pragma once
#include <sys/uio.h>

#include <span>

#include "core/base/result.h"
#include "core/bytes/slab.h"

namespace kz::net {

class Transport {
 public:
  virtual ~Transport() = default;
  // Bytes moved; 0 = would block. kDisconnected at the end of the stream or on a reset.
  virtual Result<size_t> receive(MutableBytes into) = 0;
  // more: further bytes follow at once, so that a small packet may wait for them.
  virtual Result<size_t> send(std::span<const iovec> pieces, bool more) = 0;
  // Behind the last send(): what it has taken and holds (TLS gathers) goes to the socket. Bytes that this did not take.
  virtual Result<size_t> flush() { return size_t{0}; }
  // Sends from a file without copying it here. Only if sends_file().
  virtual Result<size_t> send_file(int fd, int64_t position, size_t size) = 0;
  // False: so many bytes of a file are read into memory and sent as such. TLS has no choice.
  virtual bool sends_file(int64_t bytes) const = 0;
};

class PlainTransport final : public Transport {
 public:
  // The descriptor is a non-blocking stream socket owned by the caller.
  PlainTransport(int fd, bool loopback_peer) : fd_(fd), loopback_peer_(loopback_peer) {}
  Result<size_t> receive(MutableBytes into) override;
  Result<size_t> send(std::span<const iovec> pieces, bool more) override;
  Result<size_t> send_file(int fd, int64_t position, size_t size) override;
  bool sends_file(int64_t bytes) const override;
  // The peer has closed its side, whatever is still to be read.
  bool hung_up() const;

 private:
  int fd_;
  bool loopback_peer_;
};

}  // namespace kz::net
