// TlsSocket is a buffered OpenSSL BIO over a socket. OpenSSL reads and writes one record at a time, and the buffers let
// one system call transfer several records. A buffer is allocated only while it holds data.
// Use it only on the connection's thread.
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

  BIO* make_bio();  // the BIO must not outlive this object

  // Sends as much buffered output as the socket accepts. Returns the number of bytes left.
  Result<size_t> push();
  size_t unsent() const { return out_.size(); }
  size_t unread() const { return in_.size(); }
  bool full() const;  // true if the output buffer has no space for another record
  // The socket error that caused an OpenSSL call to fail, if any.
  const std::optional<Error>& failure() const { return failure_; }

 private:
  struct Buffer {
    std::unique_ptr<std::byte[]> memory;  // null while empty
    size_t begin = 0, end = 0;
    size_t size() const { return end - begin; }
    void borrow();        // acquires the memory if necessary
    void drop(size_t n);  // consumes n bytes, and releases the memory when empty
  };
  static const BIO_METHOD* method();
  int read(BIO* bio, char* into, size_t size);
  int write(BIO* bio, const char* data, size_t size);

  PlainTransport socket_;
  Buffer in_, out_;
  std::optional<Error> failure_;
};

}  // namespace kz::net
