#include "core/log_state/offset_map.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"

namespace kz::log_state {

namespace {
constexpr size_t kBlockShift = 11;
constexpr size_t kBlockSlots = size_t{1} << kBlockShift;  // 48 KiB; small, because page faults delay the next pause
constexpr size_t kFirstSlots = 4096;
__extension__ typedef unsigned __int128 Wide;
}  // namespace

OffsetMap::Table::Table(size_t count) : slots(count), blocks((count + kBlockSlots - 1) / kBlockSlots) {}

size_t OffsetMap::Table::home(const Hash128& key) const {
  return static_cast<size_t>((static_cast<Wide>(key.first) * slots) >> 64);
}

const OffsetMap::Entry* OffsetMap::Table::find(const Hash128& key) const {
  for (size_t i = home(key);;) {
    const auto& block = blocks[i >> kBlockShift];
    if (!block) return nullptr;
    const Entry& entry = block[i & (kBlockSlots - 1)];
    if (entry.next == 0) return nullptr;
    if (entry.key == key) return &entry;
    if (++i == slots) i = 0;
  }
}

OffsetMap::Entry& OffsetMap::Table::claim(const Hash128& key) {
  for (size_t i = home(key);;) {
    auto& block = blocks[i >> kBlockShift];
    if (!block) block = std::make_unique<Entry[]>(std::min(kBlockSlots, slots - (i & ~(kBlockSlots - 1))));
    Entry& entry = block[i & (kBlockSlots - 1)];
    if (entry.next == 0 || entry.key == key) return entry;
    if (++i == slots) i = 0;
  }
}

OffsetMap::OffsetMap(int64_t bytes_max, double load_max, std::array<uint64_t, 2> secret, std::function<void()> pause)
    : secret_(secret),
      slots_max_(std::max<size_t>(2, static_cast<size_t>(std::max<int64_t>(bytes_max, 0)) / sizeof(Entry))),
      // One slot always stays empty, so that probing terminates.
      size_max_(std::clamp<size_t>(
          static_cast<size_t>(static_cast<double>(slots_max_) * std::clamp(load_max, 0.0, 1.0)), 1, slots_max_ - 1)),
      table_(std::min(slots_max_, kFirstSlots)),
      pause_(std::move(pause)) {}

void OffsetMap::step() const {
  constexpr uint32_t kStepsAtOnce = 128;
  if (++steps_ % kStepsAtOnce == 0 && pause_) pause_();
}

size_t OffsetMap::room() const {
  return table_.slots == slots_max_ ? size_max_ : std::min(size_max_, table_.slots / 3 * 2);
}

bool OffsetMap::grow() {
  if (table_.slots == slots_max_) return false;
  Table larger(std::min(slots_max_, table_.slots * 2));
  if (!bits_fit(superseded_.size(), larger.slots)) forget_superseded();
  for (size_t b = 0; b < table_.blocks.size(); ++b) {
    const auto block = std::exchange(table_.blocks[b], nullptr);
    if (!block) continue;
    const size_t count = std::min(kBlockSlots, table_.slots - b * kBlockSlots);
    for (size_t i = 0; i < count; ++i) {
      step();
      if (block[i].next != 0) larger.claim(block[i].key) = block[i];
    }
  }
  table_ = std::move(larger);
  return true;
}

// While a vector grows, the old and new buffers together briefly take three times its size.
bool OffsetMap::bits_fit(uint64_t words, size_t slots) const {
  return words < (slots_max_ - slots) * sizeof(Entry) / (3 * sizeof(uint64_t));
}

void OffsetMap::forget_superseded() {
  superseded_from_ = INT64_MAX;
  superseded_ = std::vector<uint64_t>();
}

void OffsetMap::supersede(Offset earlier, Offset by) {
  if (last_ < 0) superseded_from_ = by;
  // If two records share an offset, one bit cannot describe both.
  if (by <= std::exchange(last_, std::max<Offset>(by, 0))) forget_superseded();
  if (earlier < superseded_from_) return;
  const auto bit = static_cast<uint64_t>(earlier - superseded_from_);
  if (bit / 64 >= superseded_.size()) {
    if (!bits_fit(bit / 64 + 1, table_.slots)) return forget_superseded();
    superseded_.resize(bit / 64 + 1);
  }
  superseded_[bit / 64] |= uint64_t{1} << (bit % 64);
}

bool OffsetMap::superseded(Offset offset) const {
  step();
  const auto bit = static_cast<uint64_t>(offset - superseded_from_);
  return bit / 64 < superseded_.size() && ((superseded_[bit / 64] >> (bit % 64)) & 1) != 0;
}

Hash128 OffsetMap::hash(Bytes key) const {
  step();
  const Hash128 hash = siphash(secret_, key);
  // Keep this inline: g++ considers a function that only prefetches to have no effect, and removes calls to it.
  const size_t i = table_.home(hash);
  if (const auto& block = table_.blocks[i >> kBlockShift]) {
    const size_t at = i & (kBlockSlots - 1);
    __builtin_prefetch(&block[at]);
    // A lookup probes two or three slots, which usually extend into the next cache line.
    __builtin_prefetch(&block[at + std::min({size_t{2}, kBlockSlots - 1 - at, table_.slots - 1 - i})].next);
  }
  return hash;
}

bool OffsetMap::put(const Hash128& key, Offset offset) {
  step();
  Entry* entry = &table_.claim(key);
  if (entry->next == 0) {
    while (size_ >= room()) {
      if (!grow()) return false;
      entry = &table_.claim(key);
    }
    entry->key = key;
    ++size_;
    KZ_ASSERT(size_ < table_.slots);  // probing needs an empty slot
  }
  supersede(std::exchange(entry->next, offset + 1) - 1, offset);
  return true;
}

Offset OffsetMap::find(const Hash128& key) const {
  step();
  const Entry* entry = table_.find(key);
  return entry == nullptr ? -1 : entry->next - 1;
}

}  // namespace kz::log_state
