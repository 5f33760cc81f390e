#include "core/text/java_hash_order.h"

#include <algorithm>
#include <numeric>

#include "core/text/utf8.h"

namespace kz {

std::vector<size_t> java_hash_order(const std::vector<uint32_t>& hashes, size_t capacity) {
  while (hashes.size() > capacity / 4 * 3) capacity *= 2;
  std::vector<size_t> order(hashes.size());
  std::iota(order.begin(), order.end(), size_t{0});
  const auto bucket = [&](size_t i) { return (hashes[i] ^ hashes[i] >> 16) & (capacity - 1); };
  std::stable_sort(order.begin(), order.end(), [&](size_t a, size_t b) { return bucket(a) < bucket(b); });
  return order;
}

std::vector<size_t> java_concurrent_hash_order(const std::vector<std::string_view>& keys) {
  // ConcurrentHashMap grows when it reaches the load factor, one entry earlier than HashMap.
  size_t capacity = 16;
  while (keys.size() * 4 >= capacity * 3) capacity *= 2;
  std::vector<uint32_t> hashes;
  for (const std::string_view key : keys) hashes.push_back(java_hash(key));
  return java_hash_order(hashes, capacity);
}

}  // namespace kz
