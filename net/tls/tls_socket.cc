#include "net/tls/tls_socket.h"

#include <openssl/ssl.h>

#include <algorithm>
#include <cstring>
#include <utility>

namespace kz::net {
namespace {

constexpr size_t kRecordMax = SSL3_RT_MAX_PACKET_SIZE;
constexpr size_t kTlsBufferBytes = 8 * kRecordMax;

// One cached buffer per thread. Most connections release their buffer before the next connection needs one.
thread_local std::unique_ptr<std::byte[]> spare_buffer;

}  // namespace

void TlsSocket::Buffer::borrow() {
  if (memory) return;
  memory = spare_buffer ? std::move(spare_buffer) : std::make_unique_for_overwrite<std::byte[]>(kTlsBufferBytes);
}

void TlsSocket::Buffer::drop(size_t n) {
  begin += n;
  if (begin < end) return;
  begin = end = 0;
  if (memory) spare_buffer = std::move(memory);
}

BIO* TlsSocket::make_bio() {
  BIO* const bio = BIO_new(method());
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  return bio;
}

const BIO_METHOD* TlsSocket::method() {
  static const BIO_METHOD* const method = [] {
    BIO_METHOD* m = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "kz socket");
    BIO_meth_set_write(m, [](BIO* bio, const char* data, int size) {
      return static_cast<TlsSocket*>(BIO_get_data(bio))->write(bio, data, static_cast<size_t>(size));
    });
    BIO_meth_set_read(m, [](BIO* bio, char* into, int size) {
      return static_cast<TlsSocket*>(BIO_get_data(bio))->read(bio, into, static_cast<size_t>(size));
    });
    BIO_meth_set_ctrl(m, [](BIO* bio, int command, long, void*) -> long {
      auto& self = *static_cast<TlsSocket*>(BIO_get_data(bio));
      if (command == BIO_CTRL_EOF) return self.failure_ && self.failure_->detail == 0;  // no errno
      if (command != BIO_CTRL_FLUSH) return 0;
      // OpenSSL flushes after handshake flights, alerts and key updates. The next push() sends any remainder.
      (void)self.push();
      return 1;
    });
    return m;
  }();
  return method;
}

int TlsSocket::read(BIO* bio, char* into, size_t size) {
  BIO_clear_retry_flags(bio);
  if (in_.size() == 0) {
    in_.borrow();
    const auto n = socket_.receive({in_.memory.get(), kTlsBufferBytes});
    in_.end = n.value_or(0);
    if (in_.end == 0) {
      in_.drop(0);
      if (n) BIO_set_retry_read(bio);
      if (!n) failure_ = n.error();
      return n || failure_->detail != 0 ? -1 : 0;
    }
  }
  const size_t n = std::min(size, in_.size());
  std::memcpy(into, in_.memory.get() + in_.begin, n);
  in_.drop(n);
  return static_cast<int>(n);
}

int TlsSocket::write(BIO* bio, const char* data, size_t size) {
  BIO_clear_retry_flags(bio);
  if (kTlsBufferBytes - out_.end < size) {
    if (const auto left = push(); !left) {
      failure_ = left.error();
      return -1;
    }
  }
  const size_t n = std::min(size, kTlsBufferBytes - out_.end);
  if (n == 0) {
    BIO_set_retry_write(bio);
    return -1;
  }
  out_.borrow();
  std::memcpy(out_.memory.get() + out_.end, data, n);
  out_.end += n;
  return static_cast<int>(n);
}

Result<size_t> TlsSocket::push() {
  while (out_.size() > 0) {
    const iovec piece{out_.memory.get() + out_.begin, out_.size()};
    KZ_TRY(const size_t n, socket_.send({&piece, 1}, false));
    if (n == 0) break;
    out_.drop(n);
  }
  return out_.size();
}

bool TlsSocket::full() const { return kTlsBufferBytes - out_.end < kRecordMax; }

}  // namespace kz::net
