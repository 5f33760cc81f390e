// What can go wrong between a leader's wish for another ISR and its record, and what shows only then: the one who is to
// join leaves again, the one who was to be told is not, the one who records dies. The steps are in seconds because a
// follower has two of them before it counts as lagging, and a request three before it is sent again.
#include <fmt/format.h>

#include <algorithm>

#include "core/bytes/reader.h"
#include "core/kafka/message/alter_partition.h"
#include "tests/sim/cluster/faults.h"

namespace kz::sim {

void ClusterFaults::in_race(Duration delay, std::move_only_function<void()> step) {
  world_.after(delay, [this, step = std::move(step)]() mutable {
    if (!over_ && race_) step();
  });
}

void ClusterFaults::on_isr_wish(SimBroker& leader, const broker::IsrChange& wish) {
  if (over_ || race_ || loss_ || wish.tp.topic != kTopic) return;
  const broker::Partition::State state = leader.partition(wish.tp.partition)->state();
  // The one who would be elected next, were the leader gone.
  const auto next = std::ranges::find_if(state.replicas, [&](BrokerId id) { return id != leader.id(); });
  const BrokerId controller = leader.controller();
  const auto is_in = [](const std::vector<BrokerId>& isr, BrokerId id) {
    return std::ranges::find(isr, id) != isr.end();
  };
  if (next == state.replicas.end() || !is_in(wish.isr, *next) || is_in(state.isr, *next)) return;
  if (controller < 0 || *next == controller || !world_.rng.chance(0.7)) return;
  race_ = {leader.party(), kFirstBroker + controller, kFirstBroker + *next};
  if (leader.id() == controller) {
    lose_record();
  } else if (world_.rng.chance(0.2)) {
    world_.note(0, "THE CONTROLLER DIES of an ISR change");
    race_.reset();
    // Not from here: this is a step of the leader, but the record may be on its way.
    world_.after(std::chrono::microseconds{world_.rng.between(0, 5000)}, [this, controller] {
      if (!over_) kill(*brokers_[controller]);
    });
  } else {
    delay_request();
  }
}

// It is recorded, and the leader, which is the controller, does not hear of it; the new member is cut off from it
// before it misses anybody.
void ClusterFaults::lose_record() {
  world_.note(0, fmt::format("ISR RECORD of {} UNHEARD, {} leaves", race_->leader, race_->follower));
  for (const auto& zookeeper : zookeepers_) network_.cut(zookeeper->id(), race_->leader);
  part_from_follower();
  in_race(ms(world_.rng.between(4000, 8000)), [this] { end_race(); });
}

// The request is stuck in its connection; what the leader sends again on another one is recorded. Then the new member
// leaves, which is recorded too, and at last the first request arrives; and the leader dies.
void ClusterFaults::delay_request() {
  world_.note(0, fmt::format("ISR REQUEST of {} DELAYED, {} joins and leaves", race_->leader, race_->follower));
  network_.jam([race = *race_](const Socket& from, Bytes bytes) {
    constexpr size_t kKeyAt = 4;  // behind the frame's length
    if (from.local.host != race.leader || from.remote.host != race.controller || bytes.size() < kKeyAt + 2)
      return false;
    Reader reader(bytes.subspan(kKeyAt));
    return reader.i16() == kafka::AlterPartitionRequest::kApiKey;
  });
  const auto some = [this](int64_t from) { return ms(world_.rng.between(from, from + 1000)); };
  in_race(some(3500), [this] { part_from_follower(); });
  in_race(some(8000), [this] { network_.mend(race_->leader, race_->controller); });
  in_race(some(9200), [this] { kill(*brokers_[static_cast<BrokerId>(race_->leader - kFirstBroker)]); });
  in_race(ms(13000), [this] { end_race(); });
}

void ClusterFaults::part_from_follower() {
  network_.cut(race_->leader, race_->follower);
  network_.cut(race_->follower, race_->leader);
}

void ClusterFaults::end_race() {
  world_.note(0, "ISR RACE over");
  network_.mend();
  network_.jam(nullptr);
  race_.reset();
}

}  // namespace kz::sim
