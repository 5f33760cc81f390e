// Measures the machine's limits, as baselines for the benchmarks. Prints one line of JSON.
// `kz_ceilings DIRECTORY`: median microseconds of fdatasync after a small append, and of a loopback round trip.
// `kz_ceilings DIRECTORY tls`: MB/s of streaming a file over loopback with OpenSSL, an upper bound for TLS fetches.
#include <fcntl.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <future>
#include <string>
#include <thread>
#include <vector>

#include "net/socket.h"

namespace {

using Clock = std::chrono::steady_clock;

template <class F>
double median_us(int rounds, F once) {
  std::vector<double> took;
  for (int i = 0; i < rounds; ++i) {
    const auto start = Clock::now();
    once();
    took.push_back(std::chrono::duration<double, std::micro>(Clock::now() - start).count());
  }
  std::sort(took.begin(), took.end());
  return took[took.size() / 2];
}

[[noreturn]] void die(const char* what) {
  std::perror(what);
  std::exit(1);
}

double sync_us(const std::string& directory) {
  const int fd = ::open(directory.c_str(), O_TMPFILE | O_RDWR, 0600);
  if (fd < 0) die("kz_ceilings: open");
  const std::string block(200, 'x');
  const double us = median_us(1000, [&] {
    if (::write(fd, block.data(), block.size()) < 0 || ::fdatasync(fd) != 0) die("kz_ceilings: write");
  });
  ::close(fd);
  return us;
}

// Returns both ends of a loopback TCP connection.
std::pair<int, int> loopback() {
  const int listener = ::socket(AF_INET, SOCK_STREAM, 0), near = ::socket(AF_INET, SOCK_STREAM, 0);
  kz::net::Address at = kz::net::parse_numeric("127.0.0.1", 0)[0];
  if (::bind(listener, at.get(), at.size) != 0 || ::listen(listener, 1) != 0 ||
      ::getsockname(listener, at.get(), &at.size) != 0 || ::connect(near, at.get(), at.size) != 0) {
    die("kz_ceilings: connect");
  }
  const int far = ::accept(listener, nullptr, nullptr);
  ::close(listener);
  for (const int fd : {near, far}) kz::net::configure_stream(fd, at);
  return {near, far};
}

double loopback_us() {
  const auto [fd, far] = loopback();
  std::jthread echo([far] {
    char block[64];
    for (ssize_t n; (n = ::recv(far, block, sizeof block, 0)) > 0;) {
      if (::send(far, block, static_cast<size_t>(n), MSG_NOSIGNAL) != n) break;
    }
    ::close(far);
  });
  char block[64] = "";
  const double us = median_us(20000, [&, fd] {
    if (::send(fd, block, sizeof block, 0) != sizeof block || ::recv(fd, block, sizeof block, MSG_WAITALL) <= 0) {
      die("kz_ceilings: round trip");
    }
  });
  ::close(fd);
  return us;
}

// Creates one end of a TLS 1.3 connection without certificate verification. As in kz, the server buffers its writes and
// the client reads ahead.
SSL* tls_end(int fd, bool server) {
  SSL_CTX* const context = SSL_CTX_new(TLS_method());
  SSL_CTX_set_ciphersuites(context, "TLS_AES_128_GCM_SHA256");
  if (server) {
    EVP_PKEY* const key = EVP_EC_gen("P-256");
    X509* const certificate = X509_new();
    X509_set_pubkey(certificate, key);
    X509_gmtime_adj(X509_getm_notBefore(certificate), 0);
    X509_gmtime_adj(X509_getm_notAfter(certificate), 3600);
    X509_sign(certificate, key, EVP_sha256());
    SSL_CTX_use_cert_and_key(context, certificate, key, nullptr, 1);
  }
  SSL* const ssl = SSL_new(context);
  BIO* const buffer = BIO_new(BIO_f_buffer());
  BIO_set_buffer_size(buffer, 128 << 10);
  BIO_push(buffer, BIO_new_socket(fd, BIO_NOCLOSE));
  SSL_set_bio(ssl, buffer, buffer);
  if ((server ? SSL_accept(ssl) : SSL_connect(ssl)) != 1) die("kz_ceilings: handshake");
  return ssl;
}

double tls_mb_s(const std::string& directory) {
  constexpr int kPiece = 256 << 10;
  constexpr off_t kFile = 3200 * off_t{kPiece};  // the amount that tls.py fetches
  const int file = ::open(directory.c_str(), O_TMPFILE | O_RDWR, 0600);
  std::string out(kPiece, 'x'), in = out;
  for (off_t at = 0; at < kFile; at += kPiece) {
    if (::write(file, out.data(), kPiece) != kPiece) die("kz_ceilings: write");
  }
  const auto ends = loopback();
  auto accepted = std::async(std::launch::async, tls_end, ends.first, true);
  SSL *const client = tls_end(ends.second, false), *const server = accepted.get();
  return kFile / median_us(7, [&] {
           const std::jthread sender([&] {
             for (off_t at = 0; at < kFile; at += kPiece) {
               if (::pread(file, out.data(), kPiece, at) != kPiece) die("kz_ceilings: read");
               if (SSL_write(server, out.data(), kPiece) != kPiece) die("kz_ceilings: send");
             }
             (void)BIO_flush(SSL_get_wbio(server));
           });
           for (off_t at = 0, got = 0; at < kFile; at += got) {
             if ((got = SSL_read(client, in.data(), kPiece)) <= 0) die("kz_ceilings: receive");
           }
         });
}

}  // namespace

int main(int argc, char** argv) {
  if (argc > 2 && std::string(argv[2]) == "tls") {
    std::printf("{\"mb_s\":%.0f}\n", tls_mb_s(argv[1]));
    return 0;
  }
  const double sync = sync_us(argc > 1 ? argv[1] : ".");
  const double loopback = loopback_us();
  std::printf(R"({"fdatasync_us":%.1f,"loopback_us":%.1f})"
              "\n",
              sync, loopback);
  return 0;
}
