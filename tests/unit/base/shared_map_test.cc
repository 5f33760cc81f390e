// Compares SharedMap with std::map under random changes. Earlier copies must not change.
#include "core/base/shared_map.h"

#include <doctest/doctest.h>

#include <map>
#include <string>

#include "core/base/rng.h"

using namespace kz;

namespace {

template <class K, class V>
std::map<K, V> contents(const SharedMap<K, V>& map) {
  std::map<K, V> out;
  const K* last = nullptr;
  for (const auto& [key, value] : map) {
    if (last) REQUIRE(*last < key);
    last = &key;
    out.emplace(key, value);
  }
  return out;
}

}  // namespace

TEST_CASE("SharedMap matches std::map under random insertions, replacements and erasures") {
  Rng rng(5);
  SharedMap<std::string, int> map;
  std::map<std::string, int> expected;
  std::vector<std::pair<SharedMap<std::string, int>, std::map<std::string, int>>> copies;
  for (int i = 0; i < 20000; ++i) {
    const std::string key = "topic-" + std::to_string(rng.below(3000));
    if (rng.below(3) == 0) {
      REQUIRE(map.erase(key) == (expected.erase(key) > 0));
    } else {
      map.insert_or_assign(key, i);
      expected[key] = i;
    }
    if (i % 4000 == 0) copies.emplace_back(map, expected);
  }
  CHECK(map.size() == expected.size());
  CHECK(contents(map) == expected);
  for (const auto& [copy, then] : copies) CHECK(contents(copy) == then);
  for (const auto& [key, value] : expected) REQUIRE(*map.find(key) == value);
  CHECK(map.find("nowhere") == nullptr);
  for (const auto& [key, value] : expected) REQUIRE(map.erase(key));
  CHECK(map.empty());
  CHECK(map.begin() == map.end());
}
