#include "tests/sim/cluster/scenario.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/rng.h"
#include "core/kafka/internal_topics.h"
#include "tests/sim/os/addresses.h"

namespace kz::sim {

void ClusterScenario::disturb_isr() {
  if (!std::exchange(isr_races, true)) duration += ms(10000);
}

void ClusterScenario::overwrite() {
  overwrites = shared_keys = compact = true;
  replication_factor = brokers;
  operations.clear();
  producers = std::max(producers, 2);
  segment_bytes = std::min<int64_t>(segment_bytes, 2000);
  think = std::min(think, ms(20));
}

void ClusterScenario::add_consumer_groups() {
  consumer_groups = 2;
  producers = 1;
  partitions += 3;
}

void ClusterScenario::decommission() {
  abandons = decommissions = true;
  power_cut_chance = 1;
  disk_swap_chance = 0.4;
  duration = std::min(duration, ms(6000));
}

// The cleaner removes aborted records even if all keys are unique.
bool ClusterScenario::cleaner_removes_records(std::string_view topic) const {
  return topic == kTopic ? shared_keys : compact || topic == kafka::kOffsetsTopic;
}

ClusterScenario ClusterScenario::basic(uint64_t seed) {
  Rng rng(seed ^ 0xc1a57e12);
  ClusterScenario s;
  s.producers = static_cast<int>(rng.between(1, 3));
  s.partitions = static_cast<int>(rng.between(1, 3));
  s.min_insync = rng.chance(0.5) ? 2 : 1;
  s.duration = ms(rng.between(5000, 20000));
  s.fault_per_second = rng.chance(0.1) ? 0 : 0.2 + static_cast<double>(rng.below(120)) / 100;
  s.think = ms(rng.between(3, 60));
  if (rng.chance(0.4)) s.segment_bytes = rng.between(500, 20000);
  if (rng.chance(0.5)) s.checkpoint_ms = rng.between(50, 5000);
  s.compact = rng.chance(0.3);
  if (rng.chance(0.3)) s.zookeepers = 3;
  return s;
}

// Each seed leaves out many kinds of faults, so that the others meet more often (swarm testing).
ClusterScenario ClusterScenario::from_seed(uint64_t seed) {
  Rng rng(seed ^ 0xd15cfa17);
  ClusterScenario s = basic(seed);
  s.think = std::max(s.think, ms(15) * s.producers);
  s.replication_factor = pick(rng, {1, 2, 2, 2, 3, 3, 3});
  s.min_insync = std::min(s.min_insync, s.replication_factor);
  s.flush_messages = pick(rng, {0, 0, 0, 1, 1, 7});
  if (rng.chance(0.4)) s.segment_bytes = rng.between(500, 3000);
  s.shared_keys = rng.chance(s.compact ? 0.7 : 0.1);
  if (rng.chance(0.2)) s.log_dirs = 2;
  if (rng.chance(0.1)) {
    s.retention_bytes = rng.between(0, 10'000);
    s.idle = ms(22000);  // a broker first enforces retention 30 s after it starts
  }
  const auto maybe_set = [&](double chance, const char* name, auto value) {
    if (rng.chance(chance)) s.settings[name] = fmt::to_string(value);
  };
  maybe_set(0.5, "log.index.interval.bytes", rng.between(0, 1000));
  maybe_set(0.1, "log.index.size.max.bytes", rng.between(48, 400));
  maybe_set(0.2, "log.roll.ms", rng.between(500, 5000));
  maybe_set(s.segment_bytes < 100'000 ? 0.15 : 0, "log.preallocate", true);
  maybe_set(0.15, "log.message.timestamp.type", "LogAppendTime");
  maybe_set(0.5, "log.segment.delete.delay.ms", rng.between(0, 2000));
  maybe_set(0.5, "log.flush.offset.checkpoint.interval.ms", rng.between(100, 5000));
  maybe_set(0.5, "log.flush.start.offset.checkpoint.interval.ms", rng.between(100, 5000));
  maybe_set(0.2, "log.flush.interval.ms", rng.between(100, 2000));
  maybe_set(0.2, "replica.fetch.max.bytes", rng.between(100, 2000));
  maybe_set(0.2, "num.replica.fetchers", 2);
  maybe_set(0.1, "max.incremental.fetch.session.cache.slots", rng.between(0, 1));
  maybe_set(0.1, "controlled.shutdown.enable", false);
  maybe_set(0.3, "auto.leader.rebalance.enable", false);
  maybe_set(0.1, "queued.max.request.bytes", rng.between(20'000, 40'000));
  if (s.settings.contains("queued.max.request.bytes")) s.settings["socket.request.max.bytes"] = "20000";
  s.outage_share = pick(rng, {0.0, 0.15, 0.3, 0.6});
  s.disk_fault_share = pick(rng, {0.0, 0.0, 0.3, 0.7});
  s.power_cut_chance = pick(rng, {0.0, 0.3, 0.6, 1.0});
  s.disk_swap_chance = pick(rng, {0.0, 0.0, 0.15, 0.4});
  s.abandons = rng.chance(0.15);
  s.unclean = rng.chance(0.08);
  using enum AdminOperation;
  for (const auto operation : {kReassign, kReassign, kChangePolicy, kChangeSetting, kDeleteRecords}) {
    if (rng.chance(0.35)) s.operations.push_back(operation);
  }
  for (const auto operation : {kDeleteTopic, kAddPartition, kElectPreferred}) {
    if (rng.chance(0.15)) s.operations.push_back(operation);
  }
  for (bool* const fault : {&s.hung_disks, &s.garbled_fetches, &s.wrong_starts, &s.probes, &s.future_timestamps})
    *fault = rng.chance(0.15);
  s.edits_znodes = rng.chance(0.1);
  s.bad_sectors = rng.chance(0.05);
  if (s.bad_sectors) {
    s.probes = true;  // nothing else reads old segments, except the log cleaner
    s.segment_bytes = std::min<int64_t>(s.segment_bytes, 1500);
  }
  s.rare_operation_share = pick(rng, {0.0, 0.5, 0.9});
  if (s.hung_disks && rng.chance(0.5)) {  // so that the queue of the disk fills up
    s.settings["queued.max.request.bytes"] = s.settings["socket.request.max.bytes"] = "24000";
    s.log_dirs = 2;
  }
  maybe_set(0.2, "kz.metrics.port", 9100);
  maybe_set(0.1, "inter.broker.protocol.version", pick(rng, {"2.4", "2.6", "2.7", "3.2"}));
  if (s.settings.contains("inter.broker.protocol.version")) std::erase(s.operations, kDeleteTopic);  // needs topic ids
  if (rng.chance(s.abandons ? 0.7 : 0.4)) s.election_wait_ms = pick(rng, {0, 300, 2000});
  s.decommissions = rng.chance(0.5);
  s.setting_races = rng.chance(0.2);
  return s;
}

ClusterScenario ClusterScenario::random_with_transactions(uint64_t seed) {
  Rng rng(seed ^ 0x7a45ac7);
  ClusterScenario s = from_seed(seed);
  s.producers = 1;
  s.partitions = std::max(s.partitions, 2);
  s.transactors = static_cast<int>(rng.between(1, 3));
  s.shared_transactional_id = rng.chance(0.3);
  s.copies = rng.chance(0.4);
  return s;
}

ClusterScenario ClusterScenario::with_host_losses(uint64_t seed) {
  ClusterScenario s = basic(seed);
  s.host_losses = 4;
  s.zookeepers = 3;
  s.producers = 1;
  s.partitions = 6;
  s.min_insync = 2;
  s.think = ms(50);
  s.fault_per_second = 0;
  s.duration = {};
  // With Kafka's defaults for the others, no short timeout repairs what the failover has left undone.
  s.settings = {{"zookeeper.session.timeout.ms", "2500"},
                {"zookeeper.connection.timeout.ms", "18000"},
                {"replica.lag.time.max.ms", "30000"},
                {"controller.socket.timeout.ms", "30000"},
                {"replica.socket.timeout.ms", "30000"}};
  return s;
}

// Each partition gets about 5 kB/s. A fetch returns at most one segment, so a follower can copy 40 kB/s or more.
ClusterScenario ClusterScenario::under_load(uint64_t seed) {
  Rng rng(seed ^ 0x10ad10ad);
  ClusterScenario s = basic(seed);
  s.round_trip = ms(pick(rng, {5, 30, 100, 100}));
  s.throttles = rng.chance(0.5);
  s.producers = s.min_insync = 1;
  s.partitions = pick(rng, {1, 1, 1, 2});
  s.replication_factor = pick(rng, {1, 2, 2, 3});
  s.think = ms(14) / s.partitions;
  s.duration = ms(rng.between(3000, 8000));
  s.segment_bytes = 4000;
  s.settings["replica.fetch.max.bytes"] = "4000";
  s.shared_keys = rng.chance(0.5);
  s.log_dirs = pick(rng, {1, 2});
  s.outage_share = pick(rng, {0.0, 0.3});
  s.operations = {AdminOperation::kReassign, AdminOperation::kElectPreferred};
  if (rng.chance(0.4)) {  // retention deletes segments while the cleaner reads their keys
    s.compact = false;
    s.cleaner_bytes_per_second = 16'000 * s.partitions;
    s.retention_bytes = 40'000;
    s.idle = ms(22000);
    s.fault_per_second /= 4;  // a restart suspends retention for 30 s
  }
  return s;
}

ClusterScenario ClusterScenario::with_replaced_zookeeper(uint64_t seed) {
  ClusterScenario s;
  s.zookeepers = seed % 2 == 0 ? 1 : 3;
  s.zookeeper_replacements = 5;
  s.producers = 1;
  s.think = ms(300);
  s.duration = ms(2000);
  s.settings["authorizer.class.name"] = "kafka.security.authorizer.AclAuthorizer";
  s.settings["allow.everyone.if.no.acl.found"] = "true";
  return s;
}

std::string ClusterScenario::zookeeper_connect() const {
  std::string ensemble = ip_of(1) + ":2181";
  for (int i = 2; i <= zookeepers; ++i) ensemble += fmt::format(",{}:2181", ip_of(i));
  return ensemble;
}

config::ConfigMap ClusterScenario::properties(BrokerId id) const {
  std::string directories = "/kafka";
  for (int i = 1; i < log_dirs; ++i) directories += fmt::format(",/kafka-{}", i);
  config::ConfigMap out = {
      {"broker.id", std::to_string(id)},
      {"zookeeper.connect", zookeeper_connect()},
      {"zookeeper.session.timeout.ms", "2000"},
      {"listeners", fmt::format("PLAINTEXT://{}:{}", ip_of(kFirstBroker + id), kBrokerPort)},
      {"log.dirs", directories},
      {"num.network.threads", "2"},
      {"num.partitions", std::to_string(partitions)},
      {"default.replication.factor", std::to_string(replication_factor)},
      {"offsets.topic.replication.factor", std::to_string(brokers)},
      {"min.insync.replicas", std::to_string(min_insync)},
      {"log.segment.bytes", std::to_string(segment_bytes)},
      {"replica.lag.time.max.ms", "2000"},
      {"replica.high.watermark.checkpoint.interval.ms", std::to_string(checkpoint_ms)},
      {"controller.socket.timeout.ms", "3000"},
      {"replica.socket.timeout.ms", "3000"},
      {"leader.imbalance.check.interval.seconds", "5"},
      {"auto.leader.rebalance.enable", isr_races ? "false" : "true"},  // a joining replica would lead at once
  };
  if (transactors > 0) {
    out["transaction.state.log.num.partitions"] = std::to_string(kCoordinatorPartitions);
    out["transaction.state.log.replication.factor"] = std::to_string(brokers);
    out["transaction.state.log.min.isr"] = std::to_string(min_insync);
    out["transaction.abort.timed.out.transaction.cleanup.interval.ms"] = "1000";
    out["request.timeout.ms"] = "3000";
  }
  if (transactors + groups + consumer_groups > 0)
    out["offsets.topic.num.partitions"] = std::to_string(kCoordinatorPartitions);
  if (consumer_groups > 0) {
    out["group.consumer.session.timeout.ms"] = "2500";
    out["group.consumer.heartbeat.interval.ms"] = "100";
    out["group.consumer.assignment.interval.ms"] = "100";
  }
  if (groups + consumer_groups > 0) {
    out["offsets.topic.segment.bytes"] = "5000";  // small, so that the log cleaner runs
    out["group.min.session.timeout.ms"] = "1000";
    out["group.initial.rebalance.delay.ms"] = "0";
  }
  if (log_dirs > 1) out["replica.fetch.max.bytes"] = "300";  // a move takes many rounds
  if (compact) out["log.cleanup.policy"] = "compact";
  out["log.cleaner.backoff.ms"] = "300";
  out["log.cleaner.min.cleanable.ratio"] = "0";
  if (flush_messages > 0) out["log.flush.interval.messages"] = std::to_string(flush_messages);
  if (elects_uncleanly()) out["unclean.leader.election.enable"] = "true";
  out["kz.leader.election.wait.ms"] = std::to_string(bounds_wait() ? election_wait_ms : -1);
  if (has_retention()) out["log.retention.bytes"] = std::to_string(retention_bytes);
  out["log.retention.check.interval.ms"] = out["log.flush.scheduler.interval.ms"] = "1000";
  if (settings.contains("log.preallocate")) {  // the simulated disk is in memory
    for (const char* name : {"offsets.topic.segment.bytes", "transaction.state.log.segment.bytes"})
      out.try_emplace(name, "20000");
  }
  for (const auto& [name, value] : settings) out[name] = value;
  if (consumer_groups > 0) out.erase("inter.broker.protocol.version");
  return out;
}

}  // namespace kz::sim
