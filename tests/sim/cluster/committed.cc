#include "tests/sim/cluster/committed.h"

#include <fmt/format.h>

namespace kz::sim {

Offset Committed::end(const TopicPartition& tp) const {
  const auto it = batches_.find(tp);
  return it == batches_.end() || it->second.empty() ? 0 : it->second.rbegin()->second.last + 1;
}

void Committed::leads(BrokerId broker, const TopicPartition& tp, LeaderEpoch epoch, Offset log_end) {
  const auto [it, first] = leaders_.try_emplace({tp, epoch}, broker);
  if (!first && it->second != broker) {
    return fail(
        fmt::format("{}-{}: brokers {} and {} lead in epoch {}", tp.topic, tp.partition, it->second, broker, epoch));
  }
  // A paused broker may process a stale LeaderAndIsr request. It then leads an old epoch without followers.
  const auto newer = leaders_.upper_bound({tp, epoch});
  if (newer != leaders_.end() && newer->first.first == tp) return;
  if (log_end < end(tp)) {
    fail(fmt::format("{}-{}: broker {} leads epoch {} with log end offset {}, but records are committed up to {}",
                     tp.topic, tp.partition, broker, epoch, log_end, end(tp)));
  }
}

void Committed::holds(BrokerId broker, bool leader, const TopicPartition& tp, Bytes bytes, bool cleaned) {
  const kafka::BatchView view(bytes);
  const Batch batch{view.last_offset(), view.leader_epoch(), cleaned ? 0 : view.crc()};
  auto& known = batches_[tp];
  const Offset first = view.base_offset();
  if (first < end(tp)) {
    const auto it = known.find(first);
    if (it == known.end() || it->second != batch) {
      fail(fmt::format("{}-{}: on broker {}, offset {} differs from the committed record (epoch {}, expected {})",
                       tp.topic, tp.partition, broker, first, batch.epoch, it == known.end() ? -1 : it->second.epoch));
    }
    return;
  }
  if (!leader) {
    return fail(fmt::format("{}-{}: the high watermark of follower {} passes offset {}, which no leader committed",
                            tp.topic, tp.partition, broker, first));
  }
  if (first != end(tp) && !cleaned) {
    return fail(fmt::format("{}-{}: broker {} commits offset {}, leaving a gap after {}", tp.topic, tp.partition,
                            broker, first, end(tp)));
  }
  known[first] = batch;
  size_ += static_cast<size_t>(view.count());
  if (on_committed) on_committed(tp, bytes);
}

}  // namespace kz::sim
