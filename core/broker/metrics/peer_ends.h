// RemoteLogEndOffsets: where partitions end that other brokers lead, as those answer: what consumer groups lag behind.
// Thread-safe: the answers come on another thread than that of the page which waits for them.
#pragma once
#include <map>
#include <optional>
#include <utility>

#include "core/base/guarded.h"
#include "core/base/ids.h"
#include "core/base/topic_partition.h"

namespace kz::broker {

class RemoteLogEndOffsets {
 public:
  using Ends = std::map<TopicPartition, Offset>;

  explicit RemoteLogEndOffsets(size_t answers) : state_(State{answers, {}}) {}
  // One broker's; empty: it gave none.
  void answer(Ends ends) {
    state_.with([&](State& s) {
      s.ends.merge(ends);
      if (s.awaited > 0) --s.awaited;
    });
  }
  // Too late: it goes without what is missing.
  void give_up() {
    state_.with([](State& s) { s.awaited = 0; });
  }
  bool complete() const {
    return state_.with([](const State& s) { return s.awaited == 0; });
  }
  std::optional<Offset> find(const TopicPartition& tp) const {
    return state_.with([&](const State& s) -> std::optional<Offset> {
      const auto it = s.ends.find(tp);
      return it == s.ends.end() ? std::nullopt : std::optional(it->second);
    });
  }

 private:
  struct State {
    size_t awaited = 0;
    Ends ends;
  };
  Guarded<State> state_;
};

}  // namespace kz::broker
