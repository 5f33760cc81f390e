// AclCache stores each distinct ACL once, with a reference count and the index used in snapshots. Index -1 means
// world:anyone:cdrwa and is never stored.
// Source: ReferenceCountedACLCache @ 3.8.0. Not thread-safe.
#pragma once
#include <map>
#include <optional>

#include "core/base/result.h"
#include "core/zk/tree/indexed_acl.h"

namespace kz::zk {

class AclCache {
 public:
  static constexpr int32_t kOpen = -1;
  int32_t add(const AclList& acl);  // adds one reference and returns the index
  void add_use(int32_t index);
  void remove_use(int32_t index);
  // Returns the ACL of a known index, or open_acl() for -1.
  const IndexedAcl& get(int32_t index) const;
  bool knows(int32_t index) const { return index == kOpen || by_index_.contains(index); }
  // Returns the index that add() would return, if the ACL is stored.
  std::optional<int32_t> find(const AclList& acl) const;
  size_t size() const { return by_index_.size(); }
  void clear();
  // Adds an unreferenced entry from a snapshot. purge_unused() removes it if no node refers to it.
  Status load(int64_t index, AclList acl);
  void purge_unused();
  template <class F>
  void for_each(F&& fn) const {  // calls fn(index, acl) in index order
    for (const auto& [index, entry] : by_index_) fn(index, entry.acl.entries());
  }

 private:
  struct Entry {
    IndexedAcl acl;
    int64_t uses = 0;
  };
  void forget(std::map<int32_t, Entry>::iterator it);
  std::map<int32_t, Entry> by_index_;
  std::map<AclList, int32_t> by_acl_;
  int32_t last_index_ = 0;
};

}  // namespace kz::zk
