// OffsetMap: the last offset of each key, by which the log cleaner knows what is superseded. A key is known by a hash
// of 128 bits whose secret changes with every map, so that no writer can make a record pass for another's.
// Budget: 24 bytes a key, as SkimpyOffsetMap.scala @ 3.4.0; memory grows with the keys and is given back when it grows.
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
  // bytes_max: of the whole table; load_max: which part of its slots may be taken. pause: called after every hundred
  // keys or so, some 10 us of work, for whoever shares the processor.
  OffsetMap(int64_t bytes_max, double load_max, std::array<uint64_t, 2> secret, std::function<void()> pause = {});

  // Most of a look-up is the wait for memory: who has several keys hashes them all first, which asks for their places.
  Hash128 hash(Bytes key) const;
  // False: the key is new, and there is no room for another one.
  bool put(const Hash128& key, Offset offset);
  Offset find(const Hash128& key) const;  // -1: not there
  size_t size() const { return size_; }

  // Beside the keys, while they leave room for it and offsets ascend, a bit for each offset says whether a later put()
  // had its key: that spares hash() and find(), half of a cleaning. Known from this offset on; INT64_MAX: of none.
  Offset superseded_from() const { return superseded_from_; }
  bool superseded(Offset offset) const;

 private:
  struct Entry {
    Hash128 key;
    Offset next = 0;  // the offset + 1; 0 = a free slot
  };
  // Slots in blocks. A key's place ascends with its hash, so that a table that grows is copied from its beginning to
  // its end, and each block goes when it is done: both together never take more than the larger one.
  struct Table {
    explicit Table(size_t count);
    const Entry* find(const Hash128& key) const;
    Entry& claim(const Hash128& key);  // its own or a free one; there must be one
    size_t home(const Hash128& key) const;
    size_t slots;
    std::vector<std::unique_ptr<Entry[]>> blocks;
  };
  bool grow();
  size_t room() const;
  void step() const;
  void supersede(Offset earlier, Offset by);  // earlier: -1 for a new key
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
