// NodePool allocates a tree's nodes in fixed-size slots, so that a node has a 32-bit reference and no allocator header.
// Chunk k has 64 * 2^k slots; unused slots are never touched and take no physical memory. Freed slots are reused, and
// chunks are released only with the pool. Small name and data blocks are pooled by size.
// Owned by DataTree; not thread-safe.
#pragma once
#include <array>
#include <bit>
#include <boost/pool/pool.hpp>
#include <cstddef>
#include <memory>

#include "core/zk/tree/node.h"

namespace kz::zk {

class NodePool {
 public:
  NodePool() = default;
  NodePool(const NodePool&) = delete;
  NodePool& operator=(const NodePool&) = delete;

  Node* make(std::string_view name, const Bytes* data);  // a null pointer means null data
  void destroy(Node* node);
  void set_data(Node& node, const Bytes* data);
  // Returns the node's NodeExtra, creating it if necessary.
  NodeExtra& more(Node& node);
  const NodeExtra* extra_of(const Node& node) const {
    return node.more != 0 ? reinterpret_cast<const NodeExtra*>(slot(node.more)->bytes) : nullptr;
  }

  Node* at(NodeRef ref) const { return ref != 0 ? reinterpret_cast<Node*>(slot(ref)->bytes) : nullptr; }
  NodeRef ref_of(const Node* node) const;  // 0 for null
  // Frees all memory. All nodes must have been destroyed.
  void release();

 private:
  union Slot {
    NodeRef next_free;
    alignas(Node) std::byte bytes[sizeof(Node)];
  };
  // Pools for blocks of up to 128 bytes in steps of 16. Larger blocks gain too little from avoiding the allocator
  // header.
  using SmallBlocks = boost::pool<>;
  static SmallBlocks blocks_of(size_t size) { return SmallBlocks(size, 32, 1024); }
  static_assert(sizeof(Node) == 56 && sizeof(NodeExtra) <= sizeof(Node));
  static constexpr uint32_t kFirst = 64;  // slots of chunk 0

  static constexpr uint32_t slots_in(size_t chunk) { return kFirst << chunk; }
  // Chunk k holds the refs from 64 * (2^k - 1).
  static constexpr uint32_t first_in(size_t chunk) { return slots_in(chunk) - kFirst; }
  static size_t chunk_of(NodeRef ref) { return static_cast<size_t>(std::bit_width(ref / kFirst + 1) - 1); }
  Slot* slot(NodeRef ref) const {
    const size_t chunk = chunk_of(ref);
    return &chunks_[chunk][ref - first_in(chunk)];
  }
  NodeRef take();
  void free_slot(NodeRef ref);
  SmallBlocks* small_blocks(size_t size);
  char* make_block(size_t size);
  void free_block(char* block, size_t size);

  std::array<std::unique_ptr<Slot[]>, 26> chunks_;
  size_t chunk_count_ = 0;
  NodeRef unused_ = 1;  // the first slot that was never allocated
  NodeRef free_ = 0;
  std::array<SmallBlocks, 8> small_blocks_{blocks_of(16), blocks_of(32), blocks_of(48),  blocks_of(64),
                                           blocks_of(80), blocks_of(96), blocks_of(112), blocks_of(128)};
};

// A read-only view of a node's children, valid until the tree changes.
class Children {
 public:
  Children(const NodePool& pool, const Node& node) : pool_(pool), more_(pool.extra_of(node)) {}
  size_t size() const { return more_ ? more_->children.size() : 0; }
  bool empty() const { return size() == 0; }
  Node* find(std::string_view name) const { return more_ ? pool_.at(more_->children.find(pool_, name)) : nullptr; }
  // Calls fn(Node*) for each child in unspecified order.
  template <class F>
  void for_each(F&& fn) const {
    if (more_) more_->children.for_each([&](NodeRef child) { fn(pool_.at(child)); });
  }

 private:
  const NodePool& pool_;
  const NodeExtra* more_;
};

}  // namespace kz::zk
