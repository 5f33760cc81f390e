// TlsSocket: the socket as OpenSSL sees it, which moves one record at a time. Here several cross with one system call:
// those to send gather, those received wait for their turn. Holds memory only meanwhile.
// Owner: the connection's thread.
#pragma once
#include <openssl/bio.h>

#include <memory>
#include <optional>

#include "net/transport.h"

namespace kz::net {

class TlsSocket {
 public:
  explicit TlsSocket(int fd) : socket_(fd, true) {}
  TlsSocket(const TlsSocket&) = delete;
  TlsSocket& operator=(const TlsSocket&) = delete;

  BIO* make_bio();  // must not outlive this

  // Sends what has gathered, as far as the socket takes it. Bytes left.
  Result<size_t> push();
  size_t unsent() const { return out_.size(); }
  size_t unread() const { return in_.size(); }
  bool full() const;  // has no room for another record
  // Why OpenSSL could not go on, if it was the socket.
  const std::optional<Error>& failure() const { return failure_; }

 private:
  struct Buffer {
    std::unique_ptr<std::byte[]> memory;  // null while empty
    size_t begin = 0, end = 0;
    size_t size() const { return end - begin; }
    void borrow();        // memory
    void drop(size_t n);  // from the front; gives the memory back with the last byte
  };
  static const BIO_METHOD* method();
  int read(BIO* bio, char* into, size_t size);
  int write(BIO* bio, const char* data, size_t size);

  PlainTransport socket_;
  Buffer in_, out_;
  std::optional<Error> failure_;
};

}  // namespace kz::net
