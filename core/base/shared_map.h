// SharedMap: an ordered copy-on-write map for snapshots that have many readers, such as the metadata image. Copying the
// map costs one reference count increment per leaf of 64 to 128 entries. Modifying it copies one leaf.
// Thread rule: like a standard container. Other threads may read one copy while another copy is modified.
#pragma once
#include <algorithm>
#include <cstddef>
#include <iterator>
#include <memory>
#include <utility>
#include <vector>

#include "core/base/sole_owner.h"

namespace kz {

template <class K, class V>
class SharedMap {
 public:
  using value_type = std::pair<K, V>;

 private:
  using Leaf = std::vector<value_type>;
  using Leaves = std::vector<std::shared_ptr<Leaf>>;  // sorted by key; no leaf is empty

 public:
  class const_iterator {
   public:
    using iterator_category = std::forward_iterator_tag;
    using value_type = SharedMap::value_type;
    using difference_type = std::ptrdiff_t;
    using pointer = const value_type*;
    using reference = const value_type&;
    const_iterator() = default;
    reference operator*() const { return (**leaf_)[at_]; }
    pointer operator->() const { return &**this; }
    const_iterator& operator++() {
      if (++at_ == (*leaf_)->size()) {
        ++leaf_;
        at_ = 0;
      }
      return *this;
    }
    const_iterator operator++(int) {
      const_iterator old = *this;
      ++*this;
      return old;
    }
    friend bool operator==(const const_iterator&, const const_iterator&) = default;

   private:
    friend class SharedMap;
    const_iterator(typename Leaves::const_iterator leaf, size_t at) : leaf_(leaf), at_(at) {}
    typename Leaves::const_iterator leaf_{};
    size_t at_ = 0;
  };

  const_iterator begin() const { return {leaves_.begin(), 0}; }
  const_iterator end() const { return {leaves_.end(), 0}; }
  size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }

  // Returns null if the key is absent. The pointer is valid until this map is modified.
  template <class Key>
  const V* find(const Key& key) const {
    const auto leaf = leaf_of(leaves_.begin(), leaves_.end(), key);
    if (leaf == leaves_.end()) return nullptr;
    const auto entry = entry_of(**leaf, key);
    return entry != (*leaf)->end() && entry->first == key ? &entry->second : nullptr;
  }
  template <class Key>
  bool contains(const Key& key) const {
    return find(key) != nullptr;
  }

  void insert_or_assign(K key, V value) {
    auto leaf = leaf_of(leaves_.begin(), leaves_.end(), key);
    if (leaf == leaves_.end()) {
      if (leaves_.empty()) leaves_.push_back(std::make_shared<Leaf>());
      leaf = std::prev(leaves_.end());
    }
    Leaf& entries = unshare(*leaf);
    const auto entry = entry_of(entries, key);
    if (entry != entries.end() && entry->first == key) {
      entry->second = std::move(value);
      return;
    }
    entries.emplace(entry, std::move(key), std::move(value));
    ++size_;
    if (entries.size() <= kLeafMax) return;
    const auto middle = entries.begin() + kLeafMax / 2;
    auto upper = std::make_shared<Leaf>(std::make_move_iterator(middle), std::make_move_iterator(entries.end()));
    entries.erase(middle, entries.end());
    leaves_.insert(std::next(leaf), std::move(upper));
  }

  // Returns whether the key was present.
  template <class Key>
  bool erase(const Key& key) {
    if (!contains(key)) return false;
    const auto leaf = leaf_of(leaves_.begin(), leaves_.end(), key);
    Leaf& entries = unshare(*leaf);
    entries.erase(entry_of(entries, key));
    if (entries.empty()) leaves_.erase(leaf);
    --size_;
    return true;
  }

 private:
  static constexpr size_t kLeafMax = 128;

  // Returns the first leaf whose last key is not less than `key`.
  template <class It, class Key>
  static It leaf_of(It begin, It end, const Key& key) {
    return std::partition_point(begin, end, [&](const auto& leaf) { return leaf->back().first < key; });
  }
  template <class Entries, class Key>
  static auto entry_of(Entries& entries, const Key& key) {
    return std::partition_point(entries.begin(), entries.end(), [&](const value_type& e) { return e.first < key; });
  }
  // Returns the leaf for modification, copying it first if it is shared.
  static Leaf& unshare(std::shared_ptr<Leaf>& leaf) {
    if (!is_sole_owner(leaf)) leaf = std::make_shared<Leaf>(*leaf);
    return *leaf;
  }

  Leaves leaves_;
  size_t size_ = 0;
};

}  // namespace kz
