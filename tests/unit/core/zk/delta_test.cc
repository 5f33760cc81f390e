// Tests the index of the ephemeral nodes among the outstanding changes.
#include "core/zk/tree/delta.h"

#include <doctest/doctest.h>

using namespace kz;
using namespace kz::zk;

TEST_CASE("a session's outstanding ephemeral nodes follow replacements, rollbacks and commits") {
  using Paths = std::vector<std::string>;
  DataTree tree(TreeOptions{});
  Delta delta(tree);
  const auto put = [&](const char* path, SessionId owner, Zxid zxid) {
    ChangeRecord record;
    record.zxid = zxid;
    record.stat.ephemeral_owner = owner;
    record.data.emplace(std::nullopt);
    delta.put(path, std::move(record));
  };
  put("/a", 7, 1);
  put("/b", 7, 2);
  put("/persistent", 0, 3);
  CHECK(delta.ephemerals_of(7) == Paths{"/a", "/b"});
  CHECK(delta.ephemerals_of(0).empty());

  delta.begin(4);
  delta.remove("/b", 4);
  put("/b", 8, 4);
  put("/c", 8, 4);
  CHECK(delta.ephemerals_of(7) == Paths{"/a"});
  CHECK(delta.ephemerals_of(8) == Paths{"/b", "/c"});
  delta.rollback();
  CHECK(delta.ephemerals_of(7) == Paths{"/a", "/b"});
  CHECK(delta.ephemerals_of(8).empty());

  delta.applied(1);
  CHECK(delta.ephemerals_of(7) == Paths{"/b"});
  delta.remove("/b", 4);
  CHECK(delta.ephemerals_of(7).empty());
}
