// Parsing and formatting of host:port.
#include "core/text/host_port.h"

#include <doctest/doctest.h>

namespace kz {
namespace {

std::string host_and_port(std::string_view text) {
  const HostPortParts parts = split_host_port(text);
  return std::string(parts.host) + " " + std::string(parts.port.value_or("none"));
}

TEST_CASE("an address is split at the last colon outside the brackets") {
  CHECK(host_and_port("h:1") == "h 1");
  CHECK(host_and_port("h") == "h none");
  CHECK(host_and_port(":") == " ");
  CHECK(host_and_port("[::1]:1") == "::1 1");
  CHECK(host_and_port("[::1]") == "::1 none");
  CHECK(host_and_port("::1:2") == "::1 2");
  CHECK(host_and_port("[::1:2") == "[::1 2");
  CHECK(host_and_port("[") == "[ none");
}

TEST_CASE("an address to connect to has a host and a port from 1 to 65535") {
  CHECK(parse_host_port("[::1]:65535") == HostPort{"::1", 65535});
  for (const char* text : {"", "h", "h:", ":1", "[]:1", "[h:1", "::1:1", "h:0", "h:65536", "h:4294967297", "h:1x"}) {
    CAPTURE(text);
    CHECK_FALSE(parse_host_port(text));
  }
}

TEST_CASE("host lists") {
  CHECK(parse_bootstrap("a:1, b:2 ,").servers.size() == 2);
  CHECK(parse_bootstrap("[::1]:9").servers[0].host == "::1");
  CHECK(parse_bootstrap("[::1]:9").servers[0].text() == "[::1]:9");
  CHECK(parse_bootstrap(":9092").servers.at(0).text() == "localhost:9092");
  CHECK(parse_bootstrap(":").bad == ":");
  CHECK(parse_bootstrap("a").bad == "a");
  CHECK(parse_bootstrap("a:1,b:x").bad == "b:x");
  CHECK(parse_bootstrap("a:70000").bad == "a:70000");
  CHECK(parse_host_port("PLAINTEXT://h:1")->host == "h");
}

}  // namespace
}  // namespace kz
