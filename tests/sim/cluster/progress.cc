// Progress under load: the faults have ended, the servers are far apart, and the producers never pause. Each operation
// has a deadline. The deadlines are short, because sooner or later a chance gap in the writes ends any stall.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "tests/sim/cluster/cluster_sim.h"

namespace kz::sim {
namespace {

constexpr Duration kRepairBound = ms(60'000);  // for restarts and long backlogs, and for a slow cleaner
constexpr Duration kJoinBound = ms(10'000);    // for a replica that has little to copy
constexpr int64_t kThrottleBytesPerSecond = 40'000;
constexpr int64_t kCatchUpBytesPerSecond = 10'000;  // less than what the load leaves to each of two throttled followers

}  // namespace

void ClusterSim::expect_within(Duration limit, const std::string& event, const std::function<bool()>& has_happened) {
  if (violated()) return;
  const TimePoint begin = world_.now;
  if (!run_until(begin + limit, has_happened)) {
    return committed_.fail(fmt::format("under load with a round trip of {} ms, {} takes more than {} s",
                                       scenario_.round_trip / ms(1), event, limit / ms(1000)));
  }
  world_.note(0, fmt::format("PROGRESS {}: {} of {} ms", event, (world_.now - begin) / ms(1), limit / ms(1)));
}

void ClusterSim::check_progress() {
  const auto in_sync = [this] { return faults_.all_caught_up() && !zk_.assignment({kTopic, 0}).being_reassigned(); };
  run_for(ms(3000));  // the last faults may still expire a session
  expect_within(kRepairBound, "the return of all replicas to the ISR", in_sync);
  check_compaction();

  if (scenario_.throttles) {
    for (const std::string side : {"leader", "follower"}) {
      admin_->configure_topic(side + ".replication.throttled.replicas", "*");
      admin_->configure_brokers(side + ".replication.throttled.rate", kThrottleBytesPerSecond);
    }
    expect_within(kRepairBound, "setting the throttles", [this] { return !admin_->busy(); });
  }

  // In the second reassignment and during the restart, the leader is the only member of the ISR.
  const auto first = static_cast<BrokerId>(world_.rng.below(brokers_.size()));
  const BrokerId leader = (first + 1) % scenario_.brokers, follower = (first + 2) % scenario_.brokers;
  check_reassignment({first});
  check_reassignment({leader, follower});
  if (violated()) return;
  SimBroker& restarted = *brokers_[follower];
  restarted.stop();
  expect_within(kRepairBound, "a restart", [&] { return restarted.serving(); });
  expect_within(kJoinBound, "the return of a restarted follower to the ISR", in_sync);
}

void ClusterSim::check_moves() {
  run_for(ms(world_.rng.between(0, 3000)));
  for (const auto& [id, broker] : brokers_) broker->move(0);
  run_for(ms(1000));
  const auto has_no_move = [](const SimBroker& broker) {
    // The move of a log that is not assigned to this broker waits until it is.
    const auto moves = [&](const auto& log) {
      const TopicPartition& tp = log->topic_partition();
      return broker.partition(tp.partition, tp.topic) && broker.store().future_of(tp).log;
    };
    return broker.serving() && std::ranges::none_of(broker.store().all(), moves);
  };
  expect_within(kRepairBound, "a move between log directories", [&] {
    return std::ranges::all_of(brokers_, [&](const auto& entry) { return has_no_move(*entry.second); });
  });
}

void ClusterSim::check_compaction() {
  const TopicPartition tp{kTopic, 0};
  const Offset written = committed_.end(tp);
  expect_within(kRepairBound, "a change of the cleanup policy", [&] {
    const bool changed = std::ranges::all_of(zk_.replicas(tp), [&](BrokerId id) {
      const auto partition = brokers_[id]->partition(tp.partition);
      return partition && partition->log().config().compact && partition->log().config().del;
    });
    if (!changed && !admin_->busy()) admin_->configure_topic("cleanup.policy", "compact,delete");
    return changed;
  });
  if (scenario_.log_dirs > 1) check_moves();
  expect_within(kRepairBound, "a pass of the log cleaner", [&] {
    return std::ranges::all_of(zk_.replicas(tp), [&](BrokerId id) {
      return brokers_[id]->serving() && brokers_[id]->cleaned_to(tp) >= written;
    });
  });
}

void ClusterSim::check_reassignment(const std::vector<BrokerId>& target) {
  if (violated()) return;
  const TopicPartition tp{kTopic, 0};
  int64_t bytes = 0;
  for (const auto& [id, broker] : brokers_) {
    if (const auto partition = broker->partition(tp.partition)) bytes = std::max(bytes, partition->log().size_bytes());
  }
  const Duration limit = kJoinBound + ms(bytes * 1000 / kCatchUpBytesPerSecond);
  expect_within(limit, fmt::format("a reassignment to [{}]", fmt::join(target, ",")), [&] {
    if (!admin_->busy() && zk_.assignment(tp).target() != target) admin_->assign(tp.partition, target);
    return zk_.replicas(tp) == target && faults_.all_caught_up();
  });
}

}  // namespace kz::sim
