#include "core/broker/partition_election/restart_fence.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/backoff.h"
#include "core/base/planted_bugs.h"
#include "core/broker/replica/leadership.h"
#include "core/broker/zk/zk_reads.h"
#include "core/kafka/znode/paths.h"
#include "core/kafka/znode/payloads.h"

namespace kz::broker {
namespace {

constexpr ExponentialBackoff kFenceBackoff{.initial = ms(5), .max = ms(250)};  // a controller usually needs only 5 ms
constexpr Duration kFenceReportEvery = ms(5000);

bool lists_broker(const ZkResult& ids, BrokerId id) {
  return std::ranges::find(ids.children, std::to_string(id)) != ids.children.end();
}

std::optional<std::string> data_of(const ZkResult& read) { return read.ok() ? std::optional(read.data) : std::nullopt; }

// The highest leader epoch that the replica has seen. Without topic ids, it may be that of a deleted topic.
LeaderEpoch epoch_of(const std::shared_ptr<PartitionLog>& log) {
  constexpr LeaderEpoch kPlausibleMax = 1'000'000'000;  // a higher one is corrupt, and would make the state invalid
  if (!log || log->topic_id().is_zero()) return -1;
  const LeaderEpoch seen = std::max(log->latest_epoch(), log->completeness().last_led_epoch().value_or(-1));
  return seen > kPlausibleMax ? -1 : seen;
}

// Moves /latest_producer_id_block past the producer ids in `logs`. It is behind them after ZooKeeper was restored from
// a backup. A new producer would then get the id of an old one, and its batches would be acknowledged as duplicates.
Task<> skip_used_producer_ids(BrokerId self, const LogStore& logs, ZkPort& zk, const log::Logger& logger) {
  constexpr int64_t kMarginIds = 1'000'000;  // for the ids that only other brokers have seen
  // A client can put any id into a batch, and must not be able to use up the ids that way.
  constexpr int64_t kSkippedIdsMax = int64_t{1} << 36;

  std::vector<int64_t> used;
  for (const auto& replica : logs.all()) {
    for (const ProducerEntry& producer : replica->producers()) used.push_back(producer.producer_id);
  }

  // Read the next free id, and move it above the highest one in use. Start again if another broker writes the znode
  // between the read and the write.
  while (!used.empty()) {
    ZkRequest read = ZkRequest::get(zkpath::kProducerIdBlock);
    const ZkResult node = co_await zk_send(zk, std::move(read));
    if (read_failed(node)) co_return logger.warn("Cannot check the producer ids: {}", read_failure(node));
    const auto next = zkdata::next_producer_id_block(node.data, self);
    // ProducerIds reports a corrupt znode. The limit keeps the sums below from overflowing.
    if (!next || next->start > INT64_MAX / 2) co_return;
    // Ids below the next block were issued by ZooKeeper, so only the others matter.
    std::erase_if(used, [&](int64_t id) { return id < next->start || id - next->start > kSkippedIdsMax; });
    if (used.empty()) break;

    const int64_t highest = std::ranges::max(used);
    // Only the end is used. The block has the usual size, because Apache Kafka cannot read one of 2^31 ids or more.
    const int64_t end = highest + kMarginIds;
    const std::string block = zkdata::encode_producer_id_block({self, end - zkdata::kProducerIdBlockSize + 1, end});

    ZkRequest write = node.ok() ? ZkRequest::set(zkpath::kProducerIdBlock, block, node.stat.version)
                                : ZkRequest::create(zkpath::kProducerIdBlock, block);
    const ZkResult written = co_await zk_send(zk, std::move(write));
    if (written.code == ZkCode::kBadVersion || written.code == ZkCode::kNodeExists) continue;
    co_return logger.warn(
        "This broker's logs have producer id {}, which ZooKeeper has not issued, as after a restore from a backup. {}",
        highest,
        written.ok() ? fmt::format("New producers get ids above {}", end)
                     : fmt::format("Cannot update {}: {}", zkpath::kProducerIdBlock, zk_code_name(written.code)));
  }
}

}  // namespace

RestartFence::RestartFence(BrokerId self, const LogStore& logs, ZkPort& zk, Executor& executor)
    : self_(self),
      logs_(logs),
      zk_(zk),
      executor_(executor),
      log_("kafka.server.KafkaServer", fmt::format("KafkaServer id={}", self)) {}

void RestartFence::run(Duration wait_max, std::move_only_function<void(Fallible<void>)> done) {
  if (planted_bugs.skip_restart_fence) return done({});
  task_ = run_steps(wait_max, std::move(done));
  task_.start();
}

// The body of run(). A partition is pending until a controller has handled this broker's failure for it, and its leader
// epoch in ZooKeeper is not behind that of the log.
Task<> RestartFence::run_steps(Duration wait_max, std::move_only_function<void(Fallible<void>)> done) {
  const TimePoint deadline = executor_.now().mono + wait_max;
  TimePoint next_report = executor_.now().mono + ms(1000);

  co_await skip_used_producer_ids(self_, logs_, zk_, log_);
  ZkRequest read_ids = ZkRequest::get(zkpath::log_dir_ids(self_));
  ZkResult stored_ids = co_await zk_send(zk_, std::move(read_ids));
  lost_.clear();
  read_everything_ = true;
  lost_directory_ = has_lost_directory(disks_, data_of(stored_ids));
  Fallible<void> step = check_read(stored_ids);
  if (step) step = co_await find_replicas();

  // Poll the partition states until none is pending. After the deadline, resolve_pending() no longer waits for a
  // controller.
  for (Duration pause = kFenceBackoff.initial; step && !pending_.empty(); pause = kFenceBackoff.next(pause)) {
    step = co_await resolve_pending(executor_.now().mono < deadline);
    if (!step || pending_.empty()) break;
    if (executor_.now().mono >= next_report) {
      next_report = executor_.now().mono + kFenceReportEvery;
      const TopicPartition& first = pending_.begin()->first;
      log_.info(
          "Waiting until a controller has handled this broker's restart, or the sessions of dead brokers have expired "
          "({} partitions, such as {}-{})",
          pending_.size(), first.topic, first.partition);
    }
    Future<bool> paused;
    executor_.after(pause, [resume = paused.callback()] { resume(true); });
    co_await paused;
  }

  if (!epoch_raised_.empty()) {
    log_.warn(
        "ZooKeeper is older than this broker's logs, as after a restore from a backup: raised the leader epochs of {} "
        "partitions, such as {}",
        epoch_raised_.size(), epoch_raised_.begin()->text());
  }
  if (step && read_everything_) co_await store_directory_ids(std::move(stored_ids));
  done(std::move(step));
}

// After a failure, the next start sees the same evidence again.
Task<> RestartFence::store_directory_ids(ZkResult stored) {
  const std::string path = zkpath::log_dir_ids(self_);
  const std::string ids = directory_ids_to_store(disks_, data_of(stored));
  if (ids == stored.data) co_return;
  ZkRequest write = stored.ok() ? ZkRequest::set(path, ids) : ZkRequest::create(path, ids);
  const ZkResult written = co_await zk_send(zk_, std::move(write));
  if (!written.ok()) log_.warn("Cannot update {}: ZooKeeper returned {}", path, zk_code_name(written.code));
}

// An unreadable znode affects only its own topic, as in the controller.
Fallible<void> RestartFence::check_read(const ZkResult& result) {
  if (session_ended(result)) return failure(read_failure(result));
  if (!read_failed(result)) return {};
  read_everything_ = false;
  log_.warn("Cannot check whether this broker is still in sync: {}", read_failure(result));
  return {};
}

// Finds this broker's partitions whose state may need a change. Topics being deleted are skipped, because the
// controller does not maintain their ISRs.
Task<Fallible<void>> RestartFence::find_replicas() {
  std::vector<ZkRequest> listings;
  listings.push_back(ZkRequest::children(zkpath::kTopics));
  listings.push_back(ZkRequest::children(zkpath::kDeleteTopics));
  const std::vector<ZkResult> listed = co_await zk_send(zk_, std::move(listings));
  for (const ZkResult& listing : listed) {
    KZ_CO_RETURN_IF_ERROR(check_read(listing));
  }

  const std::set<std::string> deleting(listed[1].children.begin(), listed[1].children.end());
  std::vector<ZkRequest> reads;
  for (const std::string& topic : listed[0].children) {
    if (!deleting.contains(topic)) reads.push_back(ZkRequest::get(zkpath::topic(topic)));
  }
  const std::vector<ZkResult> topics = co_await zk_send(zk_, std::move(reads));

  for (const ZkResult& result : topics) {
    KZ_CO_RETURN_IF_ERROR(check_read(result));
    const auto topic = result.ok() ? zkdata::decode_topic(result.data) : fail(Errc::kNotFound);
    if (!topic) continue;
    for (const auto& [partition, assignment] : topic->partitions) {
      const std::vector<BrokerId>& replicas = assignment.replicas;
      if (std::ranges::find(replicas, self_) == replicas.end()) continue;
      const TopicPartition tp{std::string(zkpath::base_name(result.path)), partition};
      Replica replica{.log = logs_.find(tp), .replicated = replicas.size() > 1};
      replica.missing = replica.log == nullptr;
      if (planted_bugs.overlook_lost_logs) replica.missing = false;
      // A log with another topic id belongs to a different topic of the same name, so its epochs say nothing about this
      // one.
      if (replica.log && is_other_topic(replica.log->topic_id(), topic->topic_id)) replica.log = nullptr;

      // A partition with one replica has no ISR to wait for. It matters only if its log may be lost, or its leader
      // epoch may have to be raised.
      if (replica.replicated || replica.missing || epoch_of(replica.log) > 0) pending_[tp] = std::move(replica);
    }
  }
  co_return Fallible<void>();
}

// Reads the pending states once. Partitions that must wait, or whose state is written, stay pending.
Task<Fallible<void>> RestartFence::resolve_pending(bool may_wait) {
  std::vector<TopicPartition> partitions;
  std::vector<ZkRequest> reads;
  for (const auto& [tp, replica] : pending_) {
    partitions.push_back(tp);
    reads.push_back(ZkRequest::get(zkpath::state(tp)));
  }
  reads.push_back(ZkRequest::children(zkpath::kBrokerIds));
  const std::vector<ZkResult> states = co_await zk_send(zk_, std::move(reads));

  const ZkResult& ids = states.back();
  if (read_failed(ids)) co_return failure(read_failure(ids));
  if (lists_broker(ids, self_)) {
    co_return failure(fmt::format(
        "Another process has just registered broker id {}: stop it, or give this one another broker.id", self_));
  }

  std::vector<TopicPartition> written;
  std::vector<ZkRequest> writes;
  const auto write_state = [&](const TopicPartition& tp, const zkdata::PartitionStateNode& state) {
    written.push_back(tp);
    writes.push_back(ZkRequest::set(zkpath::state(tp), zkdata::encode_partition_state(state), state.partition_epoch));
  };
  for (size_t i = 0; i < partitions.size(); ++i) {
    const TopicPartition& tp = partitions[i];
    KZ_CO_RETURN_IF_ERROR(check_read(states[i]));
    auto state =
        states[i].ok() ? zkdata::decode_partition_state(states[i].data, states[i].stat.version) : fail(Errc::kNotFound);
    if (!state) {
      pending_.erase(tp);
      continue;
    }

    const Replica& replica = pending_.at(tp);
    const bool other_leads = lists_broker(ids, state->leader);

    // The log has seen a higher leader epoch than ZooKeeper has, so ZooKeeper was restored from a backup. The new epoch
    // is two above the log's. One above, a replica that led the log's epoch would pass for the complete last leader
    // (leader_election.h), although the restored state proves nothing.
    if (const LeaderEpoch seen = epoch_of(replica.log); seen > state->leader_epoch) {
      // lossy_epoch tells the followers that what they truncate may have been acknowledged.
      state->lossy_epoch = state->leader_epoch = seen + 2;
      if (replica.replicated && !other_leads) state->leader = kNoLeader;
      write_state(tp, *state);
      continue;
    }

    // If this broker is still in the ISR while the partition has a leader, or while running members wait for replicas,
    // no controller has handled its failure yet. Any controller soon removes it from the ISR, or removes the leader. If
    // no broker is registered, there is no controller to wait for. wait_until_ms is set while a partition without a
    // leader waits for replicas that may have newer records.
    const bool others_wait =
        state->wait_until_ms && std::ranges::any_of(state->isr, [&](BrokerId id) { return lists_broker(ids, id); });
    const bool unnoticed = (state->leader != kNoLeader || others_wait) && std::ranges::count(state->isr, self_) > 0;
    if (replica.replicated && unnoticed && may_wait && !ids.children.empty()) continue;

    // A lost log is recorded only now, because the write makes the members that have restarted so far look as if they
    // had stayed up or been waiting. For the same reason, it ends the wait and the term of a leader that is gone.
    if (replica.missing && std::ranges::count(state->isr, self_) > 0) {
      if (std::ranges::count(state->lost, self_) > 0) {
        lost_.insert(tp);
      } else if (lost_directory_ || disks_.checkpointed.contains(tp)) {
        state->lost.push_back(self_);
        state->wait_until_ms.reset();
        if (!other_leads && std::exchange(state->leader, kNoLeader) != kNoLeader) ++state->leader_epoch;
        write_state(tp, *state);
        continue;
      }
    }

    // The partition is settled. Unless another broker leads it, an election follows. Apache's controller does not say
    // whether the leader that it elects may lack records, so the log must assume that whatever it truncates was
    // acknowledged. It then keeps those records for the operator and raises an alert (set_aside.h).
    if (replica.log && !other_leads) replica.log->distrust_high_watermark(true);
    pending_.erase(tp);
  }

  const std::vector<ZkResult> results = co_await zk_send(zk_, std::move(writes));
  for (size_t i = 0; i < results.size(); ++i) {
    // After a conflicting write or a deletion, the partition is still pending, and the next call reads it again.
    const bool missing = pending_.at(written[i]).missing;
    if (results[i].ok()) {
      if (!missing) epoch_raised_.insert(written[i]);
    } else if (results[i].code != ZkCode::kBadVersion && results[i].code != ZkCode::kNoNode) {
      co_return failure(fmt::format(
          "Cannot {} in {}{}: ZooKeeper returned {}. Check the znode's ACL, or start the broker again if its session "
          "expired",
          missing ? "record the loss of the log" : "raise the leader epoch", zkpath::state(written[i]),
          missing ? "" : " above that of the log", zk_code_name(results[i].code)));
    }
  }
  co_return Fallible<void>();
}

}  // namespace kz::broker
