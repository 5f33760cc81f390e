// The in-memory form of a znode, kept small because a tree may have millions.
// A Node takes 56 bytes plus one block for its name and data; it does not store its path. NodeExtra holds the fields
// that most nodes never need: children, an owner, and the stat of later changes. ChildSet is an array for a few
// children and a hash set for many. Nodes refer to each other by 32-bit slot numbers in the tree's NodePool.
// Owned by DataTree; not thread-safe.
#pragma once
#include <cstdint>
#include <string_view>

#include "core/bytes/slab.h"
#include "core/zk/protocol/proto.h"

namespace kz::zk {

class NodePool;
using NodeRef = uint32_t;  // 0: none

class ChildSet {
 public:
  ChildSet() = default;
  ChildSet(const ChildSet&) = delete;
  ChildSet& operator=(const ChildSet&) = delete;
  ~ChildSet();
  size_t size() const;
  NodeRef find(const NodePool& pool, std::string_view name) const;
  void insert(const NodePool& pool, NodeRef child);  // no child with that name may exist
  void erase(NodeRef child);
  // Calls fn(NodeRef) for each child in unspecified order. `fn` must not change the set.
  template <class F>
  void for_each(F&& fn) const {
    visit([](void* f, NodeRef n) { (*static_cast<std::remove_reference_t<F>*>(f))(n); }, &fn);
  }

 private:
  struct Few;
  struct Many;
  Few* few() const { return reinterpret_cast<Few*>(bits_); }
  Many* many() const { return reinterpret_cast<Many*>(bits_ & ~uintptr_t{1}); }
  bool is_many() const { return (bits_ & 1) != 0; }
  void visit(void (*fn)(void*, NodeRef), void* context) const;
  uintptr_t bits_ = 0;  // 0: none; low bit: Many; else Few
};

struct Node {
  NodeRef parent = 0;  // none for the root
  NodeRef prev = 0;    // links all nodes in creation order, so parents precede children; used by snapshots
  NodeRef next = 0;
  NodeRef more = 0;     // the NodeExtra, if any
  int32_t acl = -1;     // index in the ACL cache; -1 = world:anyone:cdrwa
  uint32_t digest = 0;  // this node's CRC-32, a term of the tree digest
  int64_t czxid = 0;
  int64_t ctime = 0;

  std::string_view name() const { return {block_, name_size_}; }
  bool has_data() const { return data_size_ >= 0; }
  // Empty for null data.
  Bytes data() const {
    return has_data() ? Bytes{reinterpret_cast<const std::byte*>(block_) + name_size_, static_cast<size_t>(data_size_)}
                      : Bytes{};
  }
  int32_t data_length() const { return has_data() ? data_size_ : 0; }

 private:
  friend class NodePool;
  size_t block_size() const { return name_size_ + static_cast<size_t>(data_length()); }
  uint32_t name_size_ = 0;
  int32_t data_size_ = -1;  // -1 = null data
  char* block_ = nullptr;   // name, then data
};

struct NodeExtra {
  ChildSet children;
  int64_t mzxid, pzxid, mtime;
  int64_t ephemeral_owner = 0;
  int32_t version = 0, cversion = 0, aversion = 0;  // cversion counts creates only
  explicit NodeExtra(const Node& node) : mzxid(node.czxid), pzxid(node.czxid), mtime(node.ctime) {}
};

}  // namespace kz::zk
