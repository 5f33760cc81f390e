#include "net/socket.h"

#include <doctest/doctest.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <unistd.h>

namespace {

// Of a new socket that is set up for the peer, or for nobody.
std::string congestion_control(const char* peer) {
  const int fd = ::socket(AF_INET, SOCK_STREAM, 0);
  if (peer != nullptr) kz::net::configure_stream(fd, kz::net::parse_numeric(peer, 9092).at(0));
  char name[32] = "";
  socklen_t size = sizeof name - 1;
  CHECK(::getsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, name, &size) == 0);
  ::close(fd);
  return name;
}

}  // namespace

TEST_CASE("nothing is paced on loopback; towards other machines the system's congestion control stays") {
  for (const char* near : {"127.0.0.1", "127.0.0.2", "::1", "::ffff:127.0.0.1"})
    CHECK(congestion_control(near) == "reno");
  for (const char* far : {"192.0.2.1", "2001:db8::1"}) CHECK(congestion_control(far) == congestion_control(nullptr));
}
