// NodePool: the memory of a tree's nodes, slots of one size side by side, so that a node is named by 32 bits and pays
// no header of the allocator. Chunk k has 64 * 2^k slots; what was never used of the last one is not touched and costs
// nothing. What is freed is used again; chunks go with the pool. Small blocks of name and data are pooled by size too.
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

  Node* make(std::string_view name, const Bytes* data);  // data null: null data
  void destroy(Node* node);
  void set_data(Node& node, const Bytes* data);
  // The node's NodeMore, made when there is none.
  NodeMore& more(Node& node);
  const NodeMore* more_of(const Node& node) const {
    return node.more != 0 ? reinterpret_cast<const NodeMore*>(slot(node.more)->bytes) : nullptr;
  }

  Node* at(NodeRef ref) const { return ref != 0 ? reinterpret_cast<Node*>(slot(ref)->bytes) : nullptr; }
  NodeRef ref_of(const Node* node) const;  // 0 for null
  // All nodes have been destroyed.
  void release();

 private:
  union Slot {
    NodeRef next_free;
    alignas(Node) std::byte bytes[sizeof(Node)];
  };
  // Blocks of one size, up to 128 bytes and 16 apart: they save the allocator's header; above, so few sizes waste more.
  using SmallBlocks = boost::pool<>;
  static SmallBlocks blocks_of(size_t size) { return SmallBlocks(size, 32, 1024); }
  static_assert(sizeof(Node) == 56 && sizeof(NodeMore) <= sizeof(Node));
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
  void give_back(NodeRef ref);
  SmallBlocks* small_blocks(size_t size);
  char* make_block(size_t size);
  void free_block(char* block, size_t size);

  std::array<std::unique_ptr<Slot[]>, 26> chunks_;
  size_t chunk_count_ = 0;
  NodeRef unused_ = 1;  // slots from here on were never taken
  NodeRef free_ = 0;
  std::array<SmallBlocks, 8> small_blocks_{blocks_of(16), blocks_of(32), blocks_of(48),  blocks_of(64),
                                           blocks_of(80), blocks_of(96), blocks_of(112), blocks_of(128)};
};

// A node's children as others read them; valid until the tree changes.
class Children {
 public:
  Children(const NodePool& pool, const Node& node) : pool_(pool), more_(pool.more_of(node)) {}
  size_t size() const { return more_ ? more_->children.size() : 0; }
  bool empty() const { return size() == 0; }
  Node* find(std::string_view name) const { return more_ ? pool_.at(more_->children.find(pool_, name)) : nullptr; }
  // fn(Node*) for each, in no order.
  template <class F>
  void for_each(F&& fn) const {
    if (more_) more_->children.for_each([&](NodeRef child) { fn(pool_.at(child)); });
  }

 private:
  const NodePool& pool_;
  const NodeMore* more_;
};

}  // namespace kz::zk
