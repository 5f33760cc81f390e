// Faults injected between a leader's ISR proposal and its write to ZooKeeper: the joining follower drops out again, the
// response is lost, or the controller dies. The delays are in seconds because replica.lag.time.max.ms is 2 s and
// requests are retried after 3 s.
#include <fmt/format.h>

#include <algorithm>

#include "core/bytes/reader.h"
#include "core/kafka/message/alter_partition.h"
#include "tests/sim/cluster/faults.h"

namespace kz::sim {

void ClusterFaults::in_race(Duration delay, std::move_only_function<void()> step) {
  during_faults(delay, [this, step = std::move(step)]() mutable {
    if (race_) step();
  });
}

void ClusterFaults::on_isr_proposal(SimBroker& leader, const broker::IsrChange& isr_proposal) {
  if (over_ || race_ || loss_ || isr_proposal.tp.topic != kTopic) return;
  const broker::Partition::State state = leader.partition(isr_proposal.tp.partition)->state();
  // The replica that would be elected if the leader failed.
  const auto next = std::ranges::find_if(state.replicas, [&](BrokerId id) { return id != leader.id(); });
  const BrokerId controller = leader.controller();
  const auto is_in = [](const std::vector<BrokerId>& isr, BrokerId id) {
    return std::ranges::find(isr, id) != isr.end();
  };
  if (next == state.replicas.end() || !is_in(isr_proposal.isr, *next) || is_in(state.isr, *next)) return;
  if (controller < 0 || *next == controller || !world_.rng.chance(0.7)) return;
  race_ = {leader.party(), kFirstBroker + controller, kFirstBroker + *next};
  if (leader.id() == controller) {
    lose_isr_response();
  } else if (world_.rng.chance(0.2)) {
    world_.note(0, "CONTROLLER KILLED during an ISR change");
    race_.reset();
    // Defer the kill: we are inside a step of the leader. By then the ZooKeeper write may be in flight.
    world_.after(std::chrono::microseconds{world_.rng.between(0, 5000)}, [this, controller] {
      if (!over_) kill(*brokers_[controller]);
    });
  } else {
    delay_request();
  }
}

// The leader is also the controller. ZooKeeper stores the new ISR, but the response is lost. The joining follower is
// then cut off from the leader.
void ClusterFaults::lose_isr_response() {
  world_.note(0, fmt::format("ISR RESPONSE to {} LOST, {} leaves", race_->leader, race_->follower));
  for (const auto& zookeeper : zookeepers_) network_.cut(zookeeper->id(), race_->leader);
  isolate_follower();
  in_race(ms(world_.rng.between(4000, 8000)), [this] { end_race(); });
}

// The AlterPartition request stalls on its connection, and a retry on another connection succeeds. The new follower
// then leaves the ISR. Finally the first request arrives and the leader dies.
void ClusterFaults::delay_request() {
  world_.note(0, fmt::format("ISR REQUEST of {} DELAYED, {} joins and leaves", race_->leader, race_->follower));
  network_.jam([race = *race_](const Socket& from, Bytes bytes) {
    constexpr size_t kKeyAt = 4;  // after the frame's length prefix
    if (from.local.host != race.leader || from.remote.host != race.controller || bytes.size() < kKeyAt + 2)
      return false;
    Reader reader(bytes.subspan(kKeyAt));
    return reader.i16() == kafka::AlterPartitionRequest::kApiKey;
  });
  const auto some = [this](int64_t from) { return ms(world_.rng.between(from, from + 1000)); };
  in_race(some(3500), [this] { isolate_follower(); });
  in_race(some(8000), [this] { network_.restore_links(race_->leader, race_->controller); });
  in_race(some(9200), [this] { kill(*brokers_[static_cast<BrokerId>(race_->leader - kFirstBroker)]); });
  in_race(ms(13000), [this] { end_race(); });
}

void ClusterFaults::isolate_follower() {
  network_.cut(race_->leader, race_->follower);
  network_.cut(race_->follower, race_->leader);
}

void ClusterFaults::end_race() {
  world_.note(0, "ISR RACE over");
  network_.restore_links();
  network_.jam(nullptr);
  race_.reset();
}

}  // namespace kz::sim
