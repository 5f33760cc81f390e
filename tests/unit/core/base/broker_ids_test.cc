// Tests BrokerIds with both inline and heap storage.
#include "core/base/broker_ids.h"

#include <doctest/doctest.h>

#include <utility>
#include <vector>

namespace kz {
namespace {

using Ids = std::vector<BrokerId>;

TEST_CASE("lists of every length are copied, moved and compared") {
  for (BrokerId length = 0; length < 8; ++length) {
    CAPTURE(length);
    Ids expected;
    BrokerIds grown;
    for (BrokerId id = 1; id <= length; ++id) {
      expected.push_back(id * 7);
      grown.push_back(id * 7);
    }
    CHECK(Ids(grown) == expected);
    CHECK(grown.size() == expected.size());
    BrokerIds copy = grown;
    CHECK(copy == BrokerIds(expected));
    BrokerIds taken = std::move(copy);
    CHECK(Ids(taken) == expected);
    copy = {1, 2, 3, 4};  // a moved-from list can be reused
    CHECK(Ids(copy) == Ids{1, 2, 3, 4});
    std::swap(taken, copy);
    CHECK(Ids(copy) == expected);
    taken = copy;
    taken.push_back(1);
    CHECK_FALSE(taken == copy);
  }
}

TEST_CASE("reset() fills the list with zeros") {
  BrokerIds ids{1, 2, 3, 4, 5};
  ids.reset(4);
  CHECK(Ids(ids) == Ids{0, 0, 0, 0});
  ids.reset(2);
  CHECK(Ids(ids) == Ids{0, 0});
}

}  // namespace
}  // namespace kz
