// Reproduces the iteration order of Java's hash maps, for output that must match Apache's line by line.
#pragma once
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

namespace kz {

// Given the hash codes of a HashMap's keys in insertion order, returns their indexes in iteration order. `capacity` is
// the initial capacity, a power of two.
std::vector<size_t> java_hash_order(const std::vector<uint32_t>& hashes, size_t capacity);

// The same for the String keys of a ConcurrentHashMap with the default capacity.
std::vector<size_t> java_concurrent_hash_order(const std::vector<std::string_view>& keys);

}  // namespace kz
