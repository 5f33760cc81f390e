#include "core/zk/tree/node.h"

#include <boost/unordered/unordered_flat_set.hpp>
#include <cstring>
#include <functional>
#include <vector>

#include "core/base/check.h"
#include "core/zk/tree/node_pool.h"

namespace kz::zk {
namespace {

struct NameHash {
  using is_transparent = void;
  const NodePool* pool;
  size_t operator()(std::string_view s) const { return std::hash<std::string_view>{}(s); }
  size_t operator()(NodeRef n) const { return (*this)(pool->at(n)->name()); }
};
struct NameEqual {
  using is_transparent = void;
  const NodePool* pool;
  bool operator()(NodeRef a, NodeRef b) const { return a == b || pool->at(a)->name() == pool->at(b)->name(); }
  bool operator()(std::string_view a, NodeRef b) const { return a == pool->at(b)->name(); }
  bool operator()(NodeRef a, std::string_view b) const { return pool->at(a)->name() == b; }
};

constexpr uint32_t kFewMax = 8;

}  // namespace

struct ChildSet::Few {
  uint32_t count = 0;
  uint32_t capacity = 0;
  NodeRef at[1];  // has `capacity` elements
};
struct ChildSet::Many {
  explicit Many(const NodePool& pool) : set(2 * kFewMax, NameHash{&pool}, NameEqual{&pool}) {}
  boost::unordered_flat_set<NodeRef, NameHash, NameEqual> set;
};

namespace {

size_t few_bytes(uint32_t capacity) { return 8 + capacity * sizeof(NodeRef); }

}  // namespace

ChildSet::~ChildSet() {
  if (is_many()) {
    delete many();
  } else {
    ::operator delete(reinterpret_cast<void*>(bits_));
  }
}

size_t ChildSet::size() const {
  if (bits_ == 0) return 0;
  return is_many() ? many()->set.size() : few()->count;
}

NodeRef ChildSet::find(const NodePool& pool, std::string_view name) const {
  if (bits_ == 0) return 0;
  if (is_many()) {
    const auto it = many()->set.find(name);
    return it == many()->set.end() ? 0 : *it;
  }
  const Few* f = few();
  for (uint32_t i = 0; i < f->count; ++i) {
    if (pool.at(f->at[i])->name() == name) return f->at[i];
  }
  return 0;
}

void ChildSet::insert(const NodePool& pool, NodeRef child) {
  if (is_many()) {
    const bool added = many()->set.insert(child).second;
    KZ_ASSERT(added);
    return;
  }
  Few* f = few();
  const uint32_t count = f ? f->count : 0;
  if (count == kFewMax) {
    Many* m = new Many(pool);
    for (uint32_t i = 0; i < count; ++i) m->set.insert(f->at[i]);
    m->set.insert(child);
    ::operator delete(f);
    bits_ = reinterpret_cast<uintptr_t>(m) | 1;
    return;
  }
  if (!f || count == f->capacity) {
    const uint32_t capacity = f ? std::min(f->capacity * 2, kFewMax) : 1;
    Few* grown = static_cast<Few*>(::operator new(few_bytes(capacity)));
    if (f) std::memcpy(static_cast<void*>(grown), f, few_bytes(count));
    grown->count = count;
    grown->capacity = capacity;
    ::operator delete(f);
    f = grown;
    bits_ = reinterpret_cast<uintptr_t>(f);
  }
  f->at[f->count++] = child;
}

void ChildSet::erase(NodeRef child) {
  KZ_ASSERT(bits_ != 0);
  if (is_many()) {
    many()->set.erase(child);
    if (many()->set.empty()) {
      delete many();
      bits_ = 0;
    }
    return;
  }
  Few* f = few();
  for (uint32_t i = 0; i < f->count; ++i) {
    if (f->at[i] != child) continue;
    f->at[i] = f->at[--f->count];
    if (f->count == 0) {
      ::operator delete(f);
      bits_ = 0;
    }
    return;
  }
}

void ChildSet::visit(void (*fn)(void*, NodeRef), void* context) const {
  if (bits_ == 0) return;
  if (is_many()) {
    for (const NodeRef n : many()->set) fn(context, n);
    return;
  }
  for (uint32_t i = 0; i < few()->count; ++i) fn(context, few()->at[i]);
}

}  // namespace kz::zk
