// AbsentLogs: the replicas of this broker that have no log.
//
// A broker creates a missing log only when the partition has a leader. Until then, the absence of the log shows the
// controller that this replica cannot stand in for one that had records, also after a restart. And if the log is on a
// disk that is only not mounted, no empty copy is in its way.
// Thread-safe.
#pragma once
#include <optional>
#include <set>
#include <utility>

#include "core/base/guarded.h"
#include "core/kafka/log_end.h"

namespace kz::broker {

class AbsentLogs {
 public:
  // The partitions for which the RestartFence has found that this ISR member has lost its log.
  void set_lost(std::set<TopicPartition> partitions) {
    state_.with([&](State& s) { s.lost = std::move(partitions); });
  }
  bool is_lost(const TopicPartition& tp) const {
    return state_.with([&](const State& s) { return s.lost.contains(tp); });
  }

  // Postpones the creation of the log. Returns false if it has failed before. The controller would take the replica for
  // repaired, and elect it again and again.
  bool defer(const TopicPartition& tp) {
    return state_.with([&](State& s) {
      if (!s.failed.contains(tp)) s.deferred.insert(tp);
      return !s.failed.contains(tp);
    });
  }
  void creation_failed(const TopicPartition& tp) {
    state_.with([&](State& s) {
      s.deferred.erase(tp);
      s.failed.insert(tp);
    });
  }
  // The log was created outside the ISR. It proves nothing while it is empty, because its leader may be dead already.
  void created_as_copy(const TopicPartition& tp) {
    state_.with([&](State& s) { s.copies.insert(tp); });
  }
  bool is_copy(const TopicPartition& tp) const {
    return state_.with([&](const State& s) { return s.copies.contains(tp); });
  }
  // The log exists now, its replica is in the ISR, or the replica has been deleted.
  void forget(const TopicPartition& tp) {
    state_.with([&](State& s) {
      for (auto* partitions : {&s.lost, &s.deferred, &s.failed, &s.copies}) partitions->erase(tp);
    });
  }

  // Returns nullopt unless the creation of the log is deferred.
  std::optional<kafka::LogEnd> report(const TopicPartition& tp) const {
    return state_.with([&](const State& s) -> std::optional<kafka::LogEnd> {
      if (!s.deferred.contains(tp)) return std::nullopt;
      return kafka::LogEnd{.missing = true, .lost = s.lost.contains(tp)};
    });
  }

 private:
  struct State {
    std::set<TopicPartition> lost, deferred, failed, copies;
  };
  Guarded<State> state_;
};

}  // namespace kz::broker
