// Tests ACL cache ids after loading extreme values from a corrupt snapshot.
#include "core/zk/tree/acl_cache.h"

#include <doctest/doctest.h>

using namespace kz;
using namespace kz::zk;

TEST_CASE("new ACLs get free ids after a snapshot used the maximum id") {
  const auto list = [](const std::string& user) { return AclList{{31, {"digest", user}}}; };
  AclCache cache;
  REQUIRE(cache.load(INT32_MAX, list("last")).has_value());
  REQUIRE(cache.load(1, list("first")).has_value());
  const int32_t next = cache.add(list("new"));
  CHECK(next == 2);
  CHECK(cache.add(list("newer")) == 3);
  CHECK(cache.get(next).entries() == list("new"));
  CHECK(cache.get(INT32_MAX).entries() == list("last"));
  CHECK(cache.get(1).entries() == list("first"));
}
