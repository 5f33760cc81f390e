#include "core/zk/tree/node_pool.h"

#include "core/base/sanitizers.h"

#if KZ_ASAN
#include <sanitizer/asan_interface.h>
#endif

#include <cstring>
#include <functional>
#include <new>
#include <utility>

#include "core/base/check.h"

namespace kz::zk {
namespace {

// Poisons a free slot for AddressSanitizer, except for its first word, which links the free list.
void poison_slot([[maybe_unused]] void* bytes, [[maybe_unused]] size_t size) {
#if KZ_ASAN
  ASAN_POISON_MEMORY_REGION(static_cast<char*>(bytes) + 8, size - 8);
#endif
}
void unpoison_slot([[maybe_unused]] void* bytes, [[maybe_unused]] size_t size) {
#if KZ_ASAN
  ASAN_UNPOISON_MEMORY_REGION(bytes, size);
#endif
}

}  // namespace

// Returns the pool for this block size, or null to use the allocator. Always null under AddressSanitizer.
NodePool::SmallBlocks* NodePool::small_blocks([[maybe_unused]] size_t size) {
#if !KZ_ASAN
  if (const size_t pool = (size - 1) / 16; pool < small_blocks_.size()) return &small_blocks_[pool];
#endif
  return nullptr;
}

char* NodePool::make_block(size_t size) {
  if (size == 0) return nullptr;
  SmallBlocks* pool = small_blocks(size);
  void* block = pool ? pool->malloc() : ::operator new(size);
  if (!block) throw std::bad_alloc();
  return static_cast<char*>(block);
}

void NodePool::free_block(char* block, size_t size) {
  if (size == 0) return;
  if (SmallBlocks* pool = small_blocks(size)) {
    pool->free(block);
  } else {
    ::operator delete(block, size);
  }
}

Node* NodePool::make(std::string_view name, const Bytes* data) {
  Node* node = new (slot(take())->bytes) Node;
  node->name_size_ = static_cast<uint32_t>(name.size());
  node->data_size_ = data ? static_cast<int32_t>(data->size()) : -1;
  node->block_ = make_block(node->block_size());
  if (!name.empty()) std::memcpy(node->block_, name.data(), name.size());
  if (data && !data->empty()) std::memcpy(node->block_ + name.size(), data->data(), data->size());
  return node;
}

void NodePool::set_data(Node& node, const Bytes* data) {
  const size_t size = data ? data->size() : 0;
  const size_t old_size = node.block_size();
  if (node.name_size_ + size == old_size) {
    if (size) std::memmove(node.block_ + node.name_size_, data->data(), size);
  } else {
    char* const old = std::exchange(node.block_, make_block(node.name_size_ + size));
    if (node.name_size_) std::memcpy(node.block_, old, node.name_size_);
    // Copy before freeing, because `data` may point into the old block (quota statistics).
    if (size) std::memcpy(node.block_ + node.name_size_, data->data(), size);
    free_block(old, old_size);
  }
  node.data_size_ = data ? static_cast<int32_t>(size) : -1;
}

NodeRef NodePool::take() {
  if (free_ != 0) {
    const NodeRef ref = free_;
    free_ = slot(ref)->next_free;
    unpoison_slot(slot(ref), sizeof(Slot));
    return ref;
  }
  if (chunk_count_ == 0 || unused_ == first_in(chunk_count_)) {
    KZ_ASSERT_MSG(chunk_count_ < chunks_.size(), "too many znodes for 32-bit references");
    chunks_[chunk_count_] = std::make_unique_for_overwrite<Slot[]>(slots_in(chunk_count_));
    ++chunk_count_;
  }
  return unused_++;
}

void NodePool::free_slot(NodeRef ref) {
  slot(ref)->next_free = std::exchange(free_, ref);
  poison_slot(slot(ref), sizeof(Slot));
}

NodeRef NodePool::ref_of(const Node* node) const {
  if (!node) return 0;
  const auto* at = reinterpret_cast<const Slot*>(node);
  // Search backward, because the last chunk has half of all slots.
  for (size_t chunk = chunk_count_; chunk-- > 0;) {
    const Slot* first = chunks_[chunk].get();
    if (std::less_equal<>{}(first, at) && std::less<>{}(at, first + slots_in(chunk))) {
      return first_in(chunk) + static_cast<NodeRef>(at - first);
    }
  }
  KZ_ASSERT_MSG(false, "the node belongs to another pool");
  return 0;
}

NodeExtra& NodePool::more(Node& node) {
  if (node.more == 0) {
    node.more = take();
    new (slot(node.more)->bytes) NodeExtra(node);
  }
  return *reinterpret_cast<NodeExtra*>(slot(node.more)->bytes);
}

void NodePool::destroy(Node* node) {
  if (node->more != 0) {
    more(*node).~NodeExtra();
    free_slot(node->more);
  }
  free_block(node->block_, node->block_size());
  free_slot(ref_of(node));
}

void NodePool::release() {
  for (size_t chunk = 0; chunk < chunk_count_; ++chunk) {
    unpoison_slot(chunks_[chunk].get(), slots_in(chunk) * sizeof(Slot));
    chunks_[chunk].reset();
  }
  chunk_count_ = 0;
  unused_ = 1;
  free_ = 0;
  for (SmallBlocks& pool : small_blocks_) pool.purge_memory();
}

}  // namespace kz::zk
