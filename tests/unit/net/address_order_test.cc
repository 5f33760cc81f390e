// Tests which addresses of a name a connection tries.
#include "net/address_order.h"

#include <doctest/doctest.h>

#include <cerrno>
#include <map>

using namespace kz;
using namespace kz::net;

namespace {

constexpr int kAccepts = 0;

// Returns the addresses that one connection tries. `results` has an errno for each address of the name.
std::string tried_addresses(const std::string& host, const std::map<std::string, int>& results) {
  std::vector<Address> addresses;
  for (const auto& [ip, result] : results) addresses.push_back(parse_numeric(ip, 1).at(0));
  AddressOrder order(host, addresses);
  std::string tried;
  while (order.advance()) {
    tried += (tried.empty() ? "" : " ") + order.current().ip();
    const int result = results.at(order.current().ip());
    if (result != kAccepts) order.failed(error_of_connect(result));
    if (result == kAccepts && order.accept_connection()) break;
  }
  return tried;
}

}  // namespace

TEST_CASE("a connection stays in the first family unless all of its addresses refuse") {
  for (const int error : {ETIMEDOUT, EHOSTUNREACH, ECONNRESET}) {
    CHECK(tried_addresses("stays", {{"10.0.0.1", error}, {"10.0.0.2", ECONNREFUSED}, {"fd00::1", kAccepts}}) ==
          "10.0.0.1 10.0.0.2");
  }
  CHECK(tried_addresses("leaves", {{"10.0.0.1", ECONNREFUSED}, {"fd00::1", kAccepts}}) ==
        "10.0.0.1 fd00::1 10.0.0.1 fd00::1");
  CHECK(tried_addresses("leaves", {{"10.0.0.1", kAccepts}, {"fd00::1", kAccepts}}) == "10.0.0.1");
}

TEST_CASE("a server that begins to listen between two attempts is reached in the first family") {
  AddressOrder order("starting", {parse_numeric("10.0.0.1", 1).at(0), parse_numeric("fd00::1", 1).at(0)});
  REQUIRE(order.advance());
  CHECK(order.connect_timeout(ms(10'000)) == ms(10'000));
  order.failed(error_of_connect(ECONNREFUSED));
  REQUIRE(order.advance());
  CHECK(order.connect_timeout(ms(10'000)) == kOtherFamilyConnectTimeout);
  CHECK_FALSE(order.accept_connection());
  REQUIRE(order.advance());
  CHECK(order.current().ip() == "10.0.0.1");
  CHECK(order.accept_connection());
}

TEST_CASE("a host without a route to the first family uses the other, unless the route has worked before") {
  const std::map<std::string, int> no_route{{"10.0.0.1", ENETUNREACH}, {"fd00::1", kAccepts}};
  CHECK(tried_addresses("route", no_route).ends_with("fd00::1"));
  CHECK(tried_addresses("route", {{"10.0.0.1", kAccepts}, {"fd00::1", kAccepts}}) == "10.0.0.1");
  CHECK(tried_addresses("route", no_route) == "10.0.0.1");
}

TEST_CASE("each family begins after its address that has failed last") {
  const std::map<std::string, int> first{{"10.0.0.1", ETIMEDOUT}, {"10.0.0.2", kAccepts}, {"fd00::1", kAccepts}};
  CHECK(tried_addresses("first", first) == "10.0.0.1 10.0.0.2");
  CHECK(tried_addresses("first", first) == "10.0.0.2");

  const std::map<std::string, int> other{{"10.0.0.1", ECONNREFUSED}, {"fd00::1", ETIMEDOUT}, {"fd00::2", kAccepts}};
  CHECK(tried_addresses("other", other) == "10.0.0.1 fd00::1 fd00::2 10.0.0.1 fd00::2");
  CHECK(tried_addresses("other", other) == "10.0.0.1 fd00::2 10.0.0.1 fd00::2");
}
