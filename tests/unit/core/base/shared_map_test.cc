// Compares SharedMap with std::map under random changes. Earlier copies must not change.
#include "core/base/shared_map.h"

#include <doctest/doctest.h>

#include <atomic>
#include <map>
#include <string>
#include <thread>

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

// Only ThreadSanitizer can fail this test. The flag is relaxed, so that nothing but the map orders the two threads.
TEST_CASE("SharedMap modifies a leaf in place only after the reads of its last other owner") {
  SharedMap<int, int> map;
  map.insert_or_assign(1, 10);
  std::atomic<bool> released = false;
  int seen = 0;
  std::thread reader([&, copy = map]() mutable {
    seen = *copy.find(1);
    copy = {};
    released.store(true, std::memory_order_relaxed);
  });
  while (!released.load(std::memory_order_relaxed)) std::this_thread::yield();
  map.insert_or_assign(1, 20);
  reader.join();
  CHECK(seen == 10);
  CHECK(*map.find(1) == 20);
}
