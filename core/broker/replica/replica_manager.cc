#include "core/broker/replica/replica_manager.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <utility>

#include "core/base/check.h"
#include "core/base/error_text.h"
#include "core/broker/replica/append_operation.h"
#include "core/broker/topic_name.h"
#include "core/kafka/internal_topics.h"

namespace kz::broker {

using kafka::ErrorCode;

ReplicaManager::ReplicaManager(BrokerId self, LogStore& store, Duration lag_max, QuotaWindow window, QuotaWindow moves)
    : self_(self),
      store_(store),
      lag_max_(lag_max),
      leader_quota_(window.samples, window.length),
      follower_quota_(window.samples, window.length),
      alter_log_dirs_quota_(moves.samples, moves.length),
      image_(std::make_shared<const MetadataImage>()),
      log_("kafka.server.ReplicaManager", "ReplicaManager broker=" + std::to_string(self)) {}

ReplicaManager::~ReplicaManager() {
  for (const auto& partition : all()) partition->release_waiters();
}

std::shared_ptr<Partition> ReplicaManager::find(std::string_view topic, int32_t partition) const {
  return shard(topic).hosted.with([&](const Hosted& hosted) -> std::shared_ptr<Partition> {
    const auto it = hosted.find(topic);
    if (it == hosted.end()) return nullptr;
    const std::vector<HostedPartition>& here = it->second;
    // Fast path: if all partitions of the topic are hosted here, the number is the index.
    const auto index = static_cast<size_t>(partition);
    if (index < here.size() && here[index].number == partition) return here[index].partition;
    const auto at = std::ranges::lower_bound(here, partition, {}, &HostedPartition::number);
    return at != here.end() && at->number == partition ? at->partition : nullptr;
  });
}

KafkaResult<std::shared_ptr<Partition>> ReplicaManager::find_or_error(std::string_view topic, int32_t partition) const {
  if (auto found = find(topic, partition)) {
    if (found->log().offline()) return std::unexpected(ErrorCode::kKafkaStorageError);
    return found;
  }
  // If the partition exists elsewhere in the cluster, the client's metadata is stale.
  return std::unexpected(image()->partition(topic, partition) ? ErrorCode::kNotLeaderOrFollower
                                                              : ErrorCode::kUnknownTopicOrPartition);
}

std::vector<std::shared_ptr<Partition>> ReplicaManager::all() const {
  std::vector<std::shared_ptr<Partition>> out;
  for (const Shard& s : shards_) {
    s.hosted.with([&](const Hosted& hosted) {
      for (const auto& [topic, partitions] : hosted) {
        for (const auto& p : partitions) out.push_back(p.partition);
      }
    });
  }
  std::ranges::sort(out, {}, [](const auto& p) -> const TopicPartition& { return p->topic_partition(); });
  return out;
}

KafkaResult<kafka::LogEnd> ReplicaManager::log_end(std::string_view topic, int32_t partition) const {
  constexpr size_t kEpochsReportedMax = 8;  // more than a tail of uncommitted records spans
  const std::shared_ptr<PartitionLog> log = store_.find({std::string(topic), partition});
  const MetadataImagePtr metadata = image();

  // A log with another topic id has the same name, but its records do not belong to this topic.
  const bool other_topic = log && metadata->topic(topic) && is_other_topic(log->topic_id(), metadata->topic(topic)->id);
  if (other_topic) return kafka::LogEnd{.other_topic = true};
  if (const auto absent = absent_logs_.report({std::string(topic), partition}); absent && !log) return *absent;
  if (!log || !find(topic, partition)) return std::unexpected(ErrorCode::kReplicaNotAvailable);
  if (log->offline()) return std::unexpected(ErrorCode::kKafkaStorageError);

  kafka::LogEnd end{
      .offset = log->log_end_offset(), .completeness = log->completeness(), .has_gap = !log->gaps().empty()};

  // List the epochs of the last records with their start offsets, newest first. latest_epoch() is not used, because an
  // epoch in which this replica led but wrote nothing says nothing about its records.
  for (Offset start = end.offset; start > log->log_start_offset() && end.epoch_starts.size() < kEpochsReportedMax;) {
    const LeaderEpoch epoch = log->epoch_for_offset(start - 1);
    if (epoch < 0) break;
    start = epoch == 0 ? 0 : log->end_offset_for_epoch(epoch - 1).end_offset;
    end.epoch_starts.emplace_back(epoch, start);
  }
  if (!end.epoch_starts.empty()) end.epoch = end.epoch_starts.front().first;
  return end;
}

void ReplicaManager::host(std::shared_ptr<Partition> partition) {
  const TopicPartition& tp = partition->topic_partition();
  shard(tp.topic).hosted.with([&](Hosted& hosted) {
    auto& partitions = hosted[tp.topic];
    auto at = std::ranges::lower_bound(partitions, tp.partition, {}, &HostedPartition::number);
    if (at == partitions.end() || at->number != tp.partition)
      at = partitions.insert(at, HostedPartition{tp.partition, nullptr});
    at->partition = std::move(partition);
  });
}

void ReplicaManager::stop_hosting(const std::string& topic, const std::set<int32_t>& numbers) {
  std::vector<std::shared_ptr<Partition>> leaving;
  const bool topic_left = shard(topic).hosted.with([&](Hosted& hosted) {
    auto& partitions = hosted[topic];
    for (HostedPartition& p : partitions) {
      if (numbers.contains(p.number)) leaving.push_back(std::exchange(p.partition, nullptr));
    }
    std::erase_if(partitions, [](const HostedPartition& p) { return !p.partition; });
    return partitions.empty() && hosted.erase(topic) > 0;
  });
  if (topic_left) warned_topics_.with([&](auto& warned) { warned.erase(topic); });
  for (const auto& partition : leaving) partition->stop();
}

// All partitions of a topic share one set of counters.
std::shared_ptr<TopicStats> ReplicaManager::traffic_of(const std::string& topic) const {
  if (!traffic_) return nullptr;
  std::shared_ptr<TopicStats> known =
      shard(topic).hosted.with([&](const Hosted& hosted) -> std::shared_ptr<TopicStats> {
        const auto it = hosted.find(topic);
        if (it == hosted.end()) return nullptr;
        return it->second.front().partition->traffic();
      });
  return known ? known : std::make_shared<TopicStats>(traffic_);
}

LeadershipResult ReplicaManager::become_leader_or_follower(const LeaderAndIsrUpdate& update,
                                                           LeadershipChange* change_out) {
  LeadershipResult result;
  LeadershipChange change;
  std::vector<const LeaderAndIsrPartition*> lost;
  result.partitions.reserve(update.partitions.size());
  for (const LeaderAndIsrPartition& requested : update.partitions) {
    const ErrorCode code = apply_one(requested, change, lost);
    result.partitions.push_back({requested.tp, code});
  }
  log_rejected(update, result);
  log_lost(lost);
  if (change_out != nullptr) *change_out = std::move(change);
  return result;
}

// Logs one line per error code, because a new controller resends the state of every partition.
void ReplicaManager::log_rejected(const LeaderAndIsrUpdate& update, const LeadershipResult& result) const {
  struct Rejected {
    size_t count = 0;
    const TopicPartition* first = nullptr;
  };
  std::map<ErrorCode, Rejected> reasons;
  for (const PartitionError& p : result.partitions) {
    if (p.code == ErrorCode::kNone) continue;
    Rejected& rejected = reasons[p.code];
    if (rejected.count++ == 0) rejected.first = &p.tp;
  }

  for (const auto& [code, rejected] : reasons) {
    const auto line = fmt::format("{} of {} LeaderAndIsr partition states from controller {} epoch {} (first: {}-{})",
                                  rejected.count, update.partitions.size(), update.controller_id,
                                  update.controller_epoch, rejected.first->topic, rejected.first->partition);
    if (code == ErrorCode::kStaleControllerEpoch) {
      log_.info("Ignored {}: their leader epochs are not newer than the current ones", line);
    } else {
      log_.warn("Rejected {}: {}", line, kafka::error_name(code));
    }
  }
}

void ReplicaManager::log_lost(const std::vector<const LeaderAndIsrPartition*>& lost) const {
  const auto leads = [this](const LeaderAndIsrPartition* requested) { return requested->leader == self_; };
  const auto led = static_cast<size_t>(std::ranges::count_if(lost, leads));
  if (led > 0) {
    log_.warn("This broker leads {} partitions whose logs it has lost (first: {}). They start empty", led,
              (*std::ranges::find_if(lost, leads))->tp.text());
  }
  if (lost.size() > led) {
    log_.info("The logs of {} partitions were not found in the log directories; replicating them from their leaders",
              lost.size() - led);
  }
}

namespace {

// The controller sets is_new whenever it resumes a reassignment, also for an added replica that is already in sync.
// Without a leader, any replica may have the best log, perhaps in a directory that is offline.
bool is_new_replica(const LeaderAndIsrPartition& requested, BrokerId self) {
  const bool may_have_records =
      requested.leader_epoch > 0 && (requested.leader < 0 || std::ranges::count(requested.isr, self) > 0);
  return requested.is_new && !may_have_records;
}

bool all_online(const LogStore& store) {
  return std::ranges::none_of(store.directories(), &LogStore::DirInfo::offline);
}

// Records in the log what a follower of this leader may assume about its own records.
void prepare_to_follow(PartitionLog& log, const LeaderAndIsrPartition& requested) {
  // The leader may lack committed records if it was elected without proof, or if ZooKeeper went back in time.
  const LeaderEpoch own = log.latest_epoch();
  if (requested.lossy_epoch) log.distrust_high_watermark(own < *requested.lossy_epoch || own > requested.leader_epoch);
}

}  // namespace

// Nothing proves that the log belongs to a deleted topic. ZooKeeper may have lost the topic's id (KAFKA-14190) or the
// whole topic, and another replica may lead only because its log was lost. So the operator decides.
void ReplicaManager::log_topic_id_mismatch(const PartitionLog& kept, const LeaderAndIsrPartition& requested) const {
  const TopicPartition& tp = requested.tp;
  log_.error(
      "Cannot {0} {1}: its log in {2}/{1} has topic id {3}, but the topic's id is {4}. The log is left as it is. Stop "
      "this broker. If a replica without this problem leads, or the topic was deleted and created again, move that "
      "directory out of log.dirs. Otherwise ZooKeeper has lost the topic's id: keep the records by setting topic_id to "
      "{4} in the directory's partition.metadata. Then start the broker",
      requested.leader == self_ || requested.leader < 0 ? "lead" : "replicate", tp.text(), store_.directory_of(tp),
      kept.topic_id().to_string(), requested.topic_id.to_string());
}

// Opens or creates the log of a partition. A log without a topic id gets the requested one.
KafkaResult<std::shared_ptr<PartitionLog>> ReplicaManager::open_log(const LeaderAndIsrPartition& requested) {
  const TopicPartition& tp = requested.tp;
  const auto found = store_.find(tp);
  if (found && found->offline()) return std::unexpected(ErrorCode::kKafkaStorageError);
  if (found && is_other_topic(found->topic_id(), requested.topic_id)) {
    log_topic_id_mismatch(*found, requested);
    return std::unexpected(ErrorCode::kKafkaStorageError);  // the only error after which a controller elects another
  }
  const LogConfig config = store_.config_of ? store_.config_of(tp.topic) : LogConfig{};
  auto log = store_.get_or_create(tp, config, requested.topic_id, is_new_replica(requested, self_));
  if (log) return std::move(*log);
  log_.error("Cannot open the log of {}-{}: {} {}", tp.topic, tp.partition, log.error().what, error_text(log.error()));
  return std::unexpected(ErrorCode::kKafkaStorageError);
}

// Applies one partition of a LeaderAndIsr request: it opens the log if necessary, and makes the replica the leader or a
// follower. `change` collects the new roles for the coordinators and the replica fetchers.
ErrorCode ReplicaManager::apply_one(const LeaderAndIsrPartition& requested, LeadershipChange& change,
                                    std::vector<const LeaderAndIsrPartition*>& lost) {
  if (std::ranges::find(requested.replicas, self_) == requested.replicas.end())
    return ErrorCode::kUnknownTopicOrPartition;
  if (requested.leader_epoch < 0) return ErrorCode::kStaleControllerEpoch;
  const bool listed_twice = std::ranges::count(requested.replicas, self_) > 1;
  const bool leads_with_invalid_isr = requested.leader == self_ && std::ranges::count(requested.isr, self_) != 1;
  if (listed_twice || leads_with_invalid_isr) return ErrorCode::kInvalidRequest;

  const bool in_isr = std::ranges::count(requested.isr, self_) > 0;
  std::shared_ptr<Partition> partition = find(requested.tp.topic, requested.tp.partition);
  if (partition && partition->log().offline()) return ErrorCode::kKafkaStorageError;

  // The hosted partition has the requested name but another topic id. Unless it is an ISR member, it is stopped, and
  // open_log() below reports the mismatch.
  if (partition && is_other_topic(partition->topic_id(), requested.topic_id)) {
    // An ISR member keeps its role, as in Apache Kafka, because it can still serve the clients that use no topic ids.
    if (!is_new_replica(requested, self_) && in_isr) {
      log_topic_id_mismatch(partition->log(), requested);
      return ErrorCode::kInconsistentTopicId;
    }
    stop_hosting(requested.tp.topic, {requested.tp.partition});
    change.resigned.push_back(requested.tp);
    partition = nullptr;
  }

  // A log that was created for a leader from which it has got nothing is removed with that leader; see AbsentLogs.
  if (partition && in_isr) absent_logs_.forget(requested.tp);
  if (partition && requested.leader < 0 && requested.leader_epoch > partition->state().leader_epoch &&
      absent_logs_.is_copy(requested.tp) && partition->log().log_end_offset() == 0 && all_online(store_)) {
    stop_hosting(requested.tp.topic, {requested.tp.partition});
    change.resigned.push_back(requested.tp);
    partition = nullptr;
    absent_logs_.forget(requested.tp);
    static_cast<void>(store_.remove(requested.tp));  // after a failure, the log is opened again below
  }

  // Make sure that there is a partition with an open log.
  uint64_t config_version = config_version_;
  if (partition) {
    // The first controller that uses topic ids sends them without a new leader epoch. After a failure, which
    // open_log() logs, the replica works without its id until the next request.
    if (partition->topic_id().is_zero() && !requested.topic_id.is_zero()) static_cast<void>(open_log(requested));
  } else {
    // The name becomes a directory name: "../x" would escape log.dirs, and a failed mkdir takes the directory offline.
    if (!valid_topic_name(requested.tp.topic)) return ErrorCode::kInvalidTopicException;
    const bool missing = store_.find(requested.tp) == nullptr;
    // While a directory is offline, the log may be there, and open_log() fails.
    if (missing && requested.leader < 0 && all_online(store_) && absent_logs_.defer(requested.tp))
      return ErrorCode::kNone;
    auto log = open_log(requested);
    if (!log && missing) absent_logs_.creation_failed(requested.tp);
    if (!log) return log.error();
    const bool copies = missing && !requested.is_new && requested.leader != self_;
    if (copies || absent_logs_.is_lost(requested.tp)) lost.push_back(&requested);
    absent_logs_.forget(requested.tp);
    if (missing && !in_isr) absent_logs_.created_as_copy(requested.tp);
    partition =
        std::make_shared<Partition>(self_, requested.tp, std::move(*log), lag_max_, traffic_of(requested.tp.topic));
  }

  // A disk operation that timed out in an earlier request may have given the log another id since the checks above.
  if (is_other_topic(partition->topic_id(), requested.topic_id)) return ErrorCode::kInconsistentTopicId;
  // A controller with inter.broker.protocol.version 2.7 sends no topic ids. The other brokers may then not know the id
  // that this log has, so the partition's requests to them must name the topic instead.
  partition->set_controller_sends_id(!requested.topic_id.is_zero());

  // Take the new role. A controller may repeat a state, so only a newer leader epoch has an effect.
  if (requested.leader_epoch <= partition->state().leader_epoch) return ErrorCode::kStaleControllerEpoch;
  if (requested.leader == self_) {
    const auto leader_changed = partition->make_leader(requested);
    if (!leader_changed) return leader_changed.error();
    // The log records the last epoch in which it led. If it survives without loss, it can prove after an outage that it
    // has every committed record, and the controller elects it without waiting for other replicas.
    partition->log().set_completeness(kafka::LogCompleteness::as_leader_of(requested.leader_epoch));
    warn_of_too_few_replicas(*partition);
    change.leaders.push_back(partition);
  } else {
    if (requested.leader >= 0) prepare_to_follow(partition->log(), requested);
    const auto leader_changed = partition->make_follower(requested);
    if (!leader_changed) return leader_changed.error();
    change.resigned.push_back(requested.tp);
  }

  // A new partition has copied its settings from the log, and reload_configs() could not find it until now.
  host(partition);
  while (config_version != config_version_) {
    config_version = config_version_;
    partition->configure(partition->log().config());
  }
  return ErrorCode::kNone;
}

LeadershipResult ReplicaManager::stop_replicas(const StopReplicaUpdate& update, LeadershipChange* change_out) {
  LeadershipResult result;
  LeadershipChange change;
  std::map<std::string, std::set<int32_t>> leaving;

  // First decide which replicas stop. They are then removed topic by topic.
  for (const StopReplicaPartition& requested : update.partitions) {
    const auto& [topic, number] = requested.tp;
    const std::shared_ptr<Partition> partition = find(topic, number);
    // A request from before the current leader epoch is rejected. The epochs -2 (the topic is being deleted) and -1 (an
    // old controller sends none) are always accepted.
    const bool stale =
        partition && requested.leader_epoch >= 0 && requested.leader_epoch < partition->state().leader_epoch;
    if (stale) {
      result.partitions.push_back({requested.tp, ErrorCode::kFencedLeaderEpoch});
      continue;
    }
    if (partition && partition->log().offline()) {
      // Keep the offline partition, so that clients and later control requests get KAFKA_STORAGE_ERROR.
      result.partitions.push_back({requested.tp, ErrorCode::kKafkaStorageError});
      continue;
    }
    if (partition && leaving[topic].insert(number).second) change.resigned.push_back(requested.tp);
    result.partitions.push_back({requested.tp, ErrorCode::kNone});
  }
  for (const auto& [topic, numbers] : leaving) stop_hosting(topic, numbers);

  // Delete the logs only after their partitions have stopped. A log can exist without a hosted partition.
  KZ_ASSERT(result.partitions.size() == update.partitions.size());
  for (size_t i = 0; i < update.partitions.size(); ++i) {
    auto& [tp, code] = result.partitions[i];
    if (code != ErrorCode::kNone || !update.partitions[i].delete_partition) continue;
    absent_logs_.forget(tp);
    const Status removed = store_.remove(tp);
    if (removed) continue;
    // As in Apache Kafka, a log that is not found may be in a directory that is offline.
    const bool absent = removed.error().code == Errc::kNotFound && all_online(store_);
    if (!absent) code = ErrorCode::kKafkaStorageError;
  }

  if (change_out != nullptr) *change_out = std::move(change);
  return result;
}

std::shared_ptr<DelayedOperation> ReplicaManager::append(Executor& executor, const AppendOptions& options,
                                                         std::vector<AppendEntry> entries, Now now, AppendDone done) {
  auto operation = std::make_shared<AppendOperation>(executor, options, entries.size(), std::move(done));
  CodecBudget unlimited;
  for (size_t i = 0; i < entries.size(); ++i) {
    if (start_append(*operation, i, entries[i], now, unlimited) != AppendStart::kDone)
      operation->reject(i, ErrorCode::kKafkaStorageError);
  }
  operation->seal();
  return operation;
}

ReplicaManager::AppendStart ReplicaManager::start_append(AppendOperation& operation, size_t index,
                                                         const AppendEntry& entry, Now now, CodecBudget& budget) {
  const AppendOptions& options = operation.options();
  const auto reject = [&](ErrorCode code) {
    operation.reject(index, code);
    return AppendStart::kDone;
  };
  if (!options.internal_topics_allowed && kafka::is_internal_topic(entry.topic)) {
    return reject(ErrorCode::kInvalidTopicException);
  }
  if (entry.error != ErrorCode::kNone) return reject(entry.error);

  auto partition = find_or_error(entry.topic, entry.partition);
  if (!partition) return reject(partition.error());
  const auto epoch = (*partition)->check_append(options.acks);
  if (!epoch) {
    if (const auto& traffic = (*partition)->traffic(); traffic && epoch.error() == ErrorCode::kNotEnoughReplicas) {
      traffic->add(TopicMetric::kFailedProduceRequests, 1);
    }
    return reject(epoch.error());
  }

  // A coordinator must not write after it has resigned. Its flag is checked after the leader epoch was read, because a
  // later resignation fences that epoch in the log.
  if (entry.resigned != nullptr && *entry.resigned) return reject(ErrorCode::kNotLeaderOrFollower);

  // Only clients are held back when the disk cannot keep up. The broker's own writes are always queued. A queue is
  // stalled if it has been full for seconds.
  if (options.origin == AppendOrigin::kClient) {
    const AppendQueueState queue = (*partition)->log().check_append_queue(now.mono);
    if (queue == AppendQueueState::kFull) return AppendStart::kQueueFull;
    if (queue == AppendQueueState::kStalled) return reject(ErrorCode::kKafkaStorageError);
  }

  const bool started = operation.append(index, std::move(*partition), *epoch, entry, now, budget);
  return started ? AppendStart::kDone : AppendStart::kOverBudget;
}

void ReplicaManager::apply_metadata(const MetadataUpdate& update) {
  // Updates arrive one at a time, so the new image is built without the lock. Readers wait only for the swap.
  const MetadataImagePtr now = image()->apply(update);
  const MetadataImagePtr before = image_.with([&](MetadataImagePtr& image) { return std::exchange(image, now); });
  for (const auto& [id, broker] : before->brokers()) {
    if (now->broker(id) != nullptr) continue;
    for (const auto& partition : all()) partition->broker_left(id);
  }
}

void ReplicaManager::wake_offline() {
  for (const auto& partition : all()) {
    if (partition->log().offline()) partition->wake_all();
  }
}

void ReplicaManager::reload_configs(const std::optional<std::string>& topic) {
  store_.reload_configs(topic);
  ++config_version_;  // before the search, so that apply_one() covers a partition that the search misses

  std::vector<std::shared_ptr<Partition>> affected;
  if (topic) {
    shard(*topic).hosted.with([&](const Hosted& hosted) {
      const auto it = hosted.find(*topic);
      if (it == hosted.end()) return;
      for (const HostedPartition& p : it->second) affected.push_back(p.partition);
    });
  } else {
    affected = all();
  }

  for (const auto& partition : affected) {
    partition->configure(partition->log().config());
    partition->wake_all();
    warn_of_too_few_replicas(*partition);
  }
}

void ReplicaManager::warn_of_too_few_replicas(const Partition& partition) {
  const Partition::State state = partition.state();
  const LogConfig config = partition.log().config();
  if (!state.is_leader || std::ssize(state.replicas) >= config.min_insync_replicas) return;
  const std::string& topic = partition.topic_partition().topic;
  if (!warned_topics_.with([&](auto& warned) { return warned.insert(topic).second; })) return;

  log_.warn(
      "Topic {} has a replication factor of {}, but min.insync.replicas={}. Writes with acks=all are {}. Lower the "
      "setting. You can raise it again after adding replicas with `kz rebalance`",
      topic, state.replicas.size(), config.min_insync_replicas,
      config.cap_min_insync_replicas ? "acknowledged with fewer copies than that"
                                     : "rejected, because inter.broker.protocol.version is below 3.7");
}

}  // namespace kz::broker
