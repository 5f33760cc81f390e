// Tests the cleaner's offset map, which stores the last offset of each key within a memory limit.
#include "core/log_state/offset_map.h"

#include <doctest/doctest.h>

#include <string>

using namespace kz;
using namespace kz::log_state;

namespace {
constexpr std::array<uint64_t, 2> kSecret = {1, 2};
Hash128 key_of(const OffsetMap& map, int64_t i) { return map.hash(as_bytes("key-" + std::to_string(i))); }
}  // namespace

TEST_CASE("the last offset of each key is kept while the table grows") {
  OffsetMap map(int64_t{4} << 20, 0.9, kSecret);
  constexpr int64_t kKeys = 100'000;
  for (int64_t round = 0; round < 2; ++round)
    for (int64_t i = 0; i < kKeys; ++i) REQUIRE(map.put(key_of(map, i), round * kKeys + i));
  CHECK(map.size() == kKeys);
  for (int64_t i = 0; i < kKeys; ++i) REQUIRE(map.find(key_of(map, i)) == kKeys + i);
  CHECK(map.find(map.hash(as_bytes("another"))) == -1);
  CHECK(map.find(map.hash({})) == -1);
}

TEST_CASE("a full map rejects new keys but updates existing ones") {
  constexpr int64_t kBytes = 24 * 10'000;
  OffsetMap map(kBytes, 0.5, kSecret);
  int64_t taken = 0;
  while (map.put(key_of(map, taken), taken)) ++taken;
  CHECK(taken == 5000);
  CHECK(map.put(key_of(map, 7), 9999));
  CHECK(map.find(key_of(map, 7)) == 9999);
  CHECK(map.find(key_of(map, taken)) == -1);
  // The map always holds at least one key, so the cleaner makes progress.
  CHECK(OffsetMap(0, 0, kSecret).put({}, 1));
}

TEST_CASE("the pause callback runs regularly even while the table grows") {
  int pauses = 0, most_in_one_put = 0;
  OffsetMap map(int64_t{4} << 20, 0.9, kSecret, [&] { ++pauses; });
  for (int64_t i = 0; i < 10'000; ++i) {
    const int before = pauses;
    REQUIRE(map.put(key_of(map, i), i));
    most_in_one_put = std::max(most_in_one_put, pauses - before);
  }
  CHECK(pauses > 100);
  CHECK(most_in_one_put > 10);
}

TEST_CASE("superseded offsets can be looked up without their keys") {
  OffsetMap map(int64_t{4} << 20, 0.9, kSecret);
  CHECK(map.superseded_from() == INT64_MAX);
  constexpr Offset kFirst = 70;
  for (int64_t i = 0; i < 30'000; ++i) REQUIRE(map.put(key_of(map, i % 20'000), kFirst + 2 * i));
  REQUIRE(map.superseded_from() == kFirst);
  for (int64_t i = 0; i < 30'100; ++i) {
    REQUIRE(map.superseded(kFirst + 2 * i) == (i < 10'000));
    REQUIRE_FALSE(map.superseded(kFirst + 2 * i + 1));
  }
}

TEST_CASE("superseded offsets are not tracked if memory is short or an offset repeats") {
  OffsetMap map(int64_t{1} << 20, 0.9, kSecret);
  REQUIRE((map.put(key_of(map, 0), 0) && map.put(key_of(map, 0), 1)));
  REQUIRE(map.superseded_from() == 0);
  Offset last = 1;
  SUBCASE("the keys need the memory") {
    while (map.put(key_of(map, last), last + 1)) ++last;
    CHECK(map.size() == (1 << 20) / 24 * 9 / 10);
  }
  SUBCASE("a large offset gap") {
    REQUIRE((map.put(key_of(map, 1), Offset{1} << 40) && map.put(key_of(map, 1), Offset{1} << 41)));
  }
  SUBCASE("a repeated offset") { REQUIRE(map.put(key_of(map, 1), 1)); }
  CHECK(map.superseded_from() == INT64_MAX);
  CHECK(map.find(key_of(map, 0)) == 1);
}
