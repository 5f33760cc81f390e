#include "core/broker/replica/replica_selector.h"

#include <tuple>

namespace kz::broker {

std::optional<BrokerId> select_read_replica(const MetadataImage& image, BrokerId leader,
                                            const std::vector<FollowerPosition>& in_sync, Offset offset,
                                            const std::string& rack, std::string_view listener) {
  const auto in_rack = [&](BrokerId id) {
    const BrokerInfo* broker = image.broker(id);
    return broker && broker->rack == rack && broker->endpoint(listener);
  };
  if (rack.empty() || in_rack(leader)) return std::nullopt;
  const FollowerPosition* best = nullptr;
  const auto rank = [](const FollowerPosition& f) { return std::tuple(f.log_end, f.caught_up, f.id); };
  for (const FollowerPosition& f : in_sync) {
    if (f.log_end < offset || f.log_start > offset || !in_rack(f.id)) continue;
    if (!best || rank(*best) < rank(f)) best = &f;
  }
  return best ? std::optional(best->id) : std::nullopt;
}

}  // namespace kz::broker
