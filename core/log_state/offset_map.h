// OffsetMap maps each key to its latest offset, so that the log cleaner can detect superseded records. Keys are
// identified by a 128-bit keyed hash with a new secret for every map, so that producers cannot craft collisions.
// Each key takes 24 bytes, as in SkimpyOffsetMap.scala @ 3.4.0. The table grows on demand.
#pragma once
#include <array>
#include <functional>
#include <memory>
#include <vector>

#include "core/base/ids.h"
#include "core/bytes/siphash.h"

namespace kz::log_state {

// Not thread-safe.
class OffsetMap {
 public:
  // `bytes_max` limits the table size and `load_max` its load factor. `pause` is called about every hundred keys (10 us
  // of work), so that the caller can yield the CPU.
  OffsetMap(int64_t bytes_max, double load_max, std::array<uint64_t, 2> secret, std::function<void()> pause = {});

  // Hashes a key and prefetches its slot. Lookups are dominated by cache misses, so hash several keys before looking
  // them up.
  Hash128 hash(Bytes key) const;
  // Returns false if the key is new and the map is full.
  bool put(const Hash128& key, Offset offset);
  Offset find(const Hash128& key) const;  // -1 if not found
  size_t size() const { return size_; }

  // While spare memory allows and offsets ascend, the map also keeps one bit per offset that is set when a later put()
  // has the same key. Testing this bit avoids hash() and find(), which take half of the cleaning time. superseded() is
  // valid for offsets >= superseded_from(), which is INT64_MAX if the bitmap is unavailable.
  Offset superseded_from() const { return superseded_from_; }
  bool superseded(Offset offset) const;

 private:
  struct Entry {
    Hash128 key;
    Offset next = 0;  // offset + 1, or 0 for an empty slot
  };
  // An open-addressing table, allocated in blocks. Slots are ordered by hash, so a resize copies front to back and
  // frees each old block as it goes. The two tables together never use more memory than the larger one.
  struct Table {
    explicit Table(size_t count);
    const Entry* find(const Hash128& key) const;
    Entry& claim(const Hash128& key);  // the key's slot or an empty one, which must exist
    size_t home(const Hash128& key) const;
    size_t slots;
    std::vector<std::unique_ptr<Entry[]>> blocks;
  };
  bool grow();
  size_t room() const;
  void step() const;
  void supersede(Offset earlier, Offset by);  // `earlier` is -1 for a new key
  bool bits_fit(uint64_t words, size_t slots) const;
  void forget_superseded();

  const std::array<uint64_t, 2> secret_;
  const size_t slots_max_;
  const size_t size_max_;
  size_t size_ = 0;
  Table table_;
  Offset last_ = -1;
  Offset superseded_from_ = INT64_MAX;
  std::vector<uint64_t> superseded_;
  const std::function<void()> pause_;
  mutable uint32_t steps_ = 0;
};

}  // namespace kz::log_state
