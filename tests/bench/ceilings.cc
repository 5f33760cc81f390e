// What the machine allows: kz_ceilings DIRECTORY prints fdatasync after a small append and a loopback round trip
// between two threads, as one line of JSON (medians, microseconds). kz_ceilings DIRECTORY cipher: the MB/s of a file
// that is sent through loopback with AES-128-GCM on both sides and nothing else, which no fetch over TLS can pass.
#include <fcntl.h>
#include <openssl/evp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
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

// Both ends of a TCP connection.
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
  std::jthread echo([far = far] {
    char block[64];
    for (ssize_t n; (n = ::recv(far, block, sizeof block, 0)) > 0;) {
      if (::send(far, block, static_cast<size_t>(n), MSG_NOSIGNAL) != n) break;
    }
    ::close(far);
  });
  char block[64] = "";
  const double us = median_us(20000, [&, fd = fd] {
    if (::send(fd, block, sizeof block, 0) != sizeof block || ::recv(fd, block, sizeof block, MSG_WAITALL) <= 0) {
      die("kz_ceilings: round trip");
    }
  });
  ::close(fd);
  return us;
}

double cipher_mb_s(const std::string& directory) {
  constexpr int kRecord = 16 << 10;
  constexpr ssize_t kPiece = 16 * kRecord, kFile = 1024 * kPiece;
  const int file = ::open(directory.c_str(), O_TMPFILE | O_RDWR, 0600);
  const std::string filler(kPiece, 'x');
  for (ssize_t at = 0; at < kFile; at += kPiece) {
    if (::write(file, filler.data(), kPiece) != kPiece) die("kz_ceilings: write");
  }
  const auto side = [file](int fd, bool sends) {
    std::vector<unsigned char> piece(kPiece);
    const unsigned char key[16] = {};
    EVP_CIPHER_CTX* const cipher = EVP_CIPHER_CTX_new();
    EVP_CipherInit_ex(cipher, EVP_aes_128_gcm(), nullptr, key, nullptr, sends);
    for (ssize_t at = 0; at < kFile; at += kPiece) {
      const ssize_t got =
          sends ? ::pread(file, piece.data(), kPiece, at) : ::recv(fd, piece.data(), kPiece, MSG_WAITALL);
      for (unsigned char* record = piece.data(); record < piece.data() + kPiece; record += kRecord) {
        int size = 0;
        EVP_CipherInit_ex(cipher, nullptr, nullptr, nullptr, key, sends);
        EVP_CipherUpdate(cipher, record, &size, record, kRecord);
      }
      if (got != kPiece || (sends && ::send(fd, piece.data(), kPiece, 0) != kPiece)) die("kz_ceilings: stream");
    }
    EVP_CIPHER_CTX_free(cipher);
  };
  const auto ends = loopback();
  return kFile / median_us(7, [&] {
           const std::jthread sender(side, ends.first, true);
           side(ends.second, false);
         });
}

}  // namespace

int main(int argc, char** argv) {
  if (argc > 2 && std::string(argv[2]) == "cipher") {
    std::printf("{\"mb_s\":%.0f}\n", cipher_mb_s(argv[1]));
    return 0;
  }
  const double sync = sync_us(argc > 1 ? argv[1] : ".");
  const double loopback = loopback_us();
  std::printf(R"({"fdatasync_us":%.1f,"loopback_us":%.1f})"
              "\n",
              sync, loopback);
  return 0;
}
