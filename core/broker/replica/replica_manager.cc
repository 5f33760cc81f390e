#include "core/broker/replica/replica_manager.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <utility>

#include "core/base/error_text.h"
#include "core/broker/admin/topic_name.h"
#include "core/broker/replica/append_operation.h"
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
    const std::vector<Numbered>& here = it->second;
    // No search where all are here.
    const auto index = static_cast<size_t>(partition);
    if (index < here.size() && here[index].number == partition) return here[index].partition;
    const auto at = std::ranges::lower_bound(here, partition, {}, &Numbered::number);
    return at != here.end() && at->number == partition ? at->partition : nullptr;
  });
}

KafkaResult<std::shared_ptr<Partition>> ReplicaManager::find_or_error(std::string_view topic, int32_t partition) const {
  if (auto found = find(topic, partition)) {
    if (found->log().offline()) return std::unexpected(ErrorCode::kKafkaStorageError);
    return found;
  }
  // Known to the cluster but not here: the client's metadata is old.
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

void ReplicaManager::host(std::shared_ptr<Partition> partition) {
  const TopicPartition& tp = partition->topic_partition();
  shard(tp.topic).hosted.with([&](Hosted& hosted) {
    auto& partitions = hosted[tp.topic];
    auto at = std::ranges::lower_bound(partitions, tp.partition, {}, &Numbered::number);
    if (at == partitions.end() || at->number != tp.partition)
      at = partitions.insert(at, Numbered{tp.partition, nullptr});
    at->partition = std::move(partition);
  });
}

void ReplicaManager::stop_hosting(const std::string& topic, const std::set<int32_t>& numbers) {
  std::vector<std::shared_ptr<Partition>> leaving;
  shard(topic).hosted.with([&](Hosted& hosted) {
    auto& partitions = hosted[topic];
    for (Numbered& p : partitions) {
      if (numbers.contains(p.number)) leaving.push_back(std::exchange(p.partition, nullptr));
    }
    std::erase_if(partitions, [](const Numbered& p) { return !p.partition; });
    if (partitions.empty()) hosted.erase(topic);
  });
  for (const auto& partition : leaving) partition->stop();
}

// All partitions of a topic share it.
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

LeadershipResult ReplicaManager::become_leader_or_follower(const LeaderAndIsrUpdate& update, LeadershipChange* told) {
  LeadershipResult result;
  LeadershipChange change;
  std::vector<const LeaderAndIsrPartition*> lost;
  result.partitions.reserve(update.partitions.size());
  for (const LeaderAndIsrPartition& order : update.partitions) {
    const ErrorCode code = apply_one(order, change, lost);
    result.partitions.push_back({order.tp, code});
  }
  log_refused(update, result);
  log_lost(lost);
  if (told != nullptr) *told = std::move(change);
  return result;
}

// One line for each reason: after an election of the controller all partitions are told again.
void ReplicaManager::log_refused(const LeaderAndIsrUpdate& update, const LeadershipResult& result) const {
  struct Refused {
    size_t count = 0;
    const TopicPartition* first = nullptr;
  };
  std::map<ErrorCode, Refused> reasons;
  for (const PartitionError& p : result.partitions) {
    if (p.code == ErrorCode::kNone) continue;
    Refused& refused = reasons[p.code];
    if (refused.count++ == 0) refused.first = &p.tp;
  }
  for (const auto& [code, refused] : reasons) {
    const auto line = fmt::format("{} of {} leadership orders of controller {} epoch {}, the first for {}-{}",
                                  refused.count, update.partitions.size(), update.controller_id,
                                  update.controller_epoch, refused.first->topic, refused.first->partition);
    if (code == ErrorCode::kStaleControllerEpoch) {
      log_.info("Ignored {}: their leader epochs are in force already", line);
    } else {
      log_.warn("Refused {}: {}", line, kafka::error_name(code));
    }
  }
}

// What nobody else leads is lost, unless the operator brings it back; the rest comes again from its leaders. A broker
// that has just started is told first that nobody leads what only it has.
void ReplicaManager::log_lost(const std::vector<const LeaderAndIsrPartition*>& lost) const {
  const LeaderAndIsrPartition* first = nullptr;
  size_t alone = 0;
  for (const LeaderAndIsrPartition* order : lost) {
    if (order->leader >= 0 && order->leader != self_) continue;
    if (alone++ == 0) first = order;
  }
  if (alone > 0) {
    std::vector<std::string> searched;
    for (const LogStore::DirInfo& d : store_.directories()) searched.push_back(d.path);
    log_.warn(
        "The logs of {} partitions that no other broker leads, the first of them {}-{}, are in none of this broker's "
        "log directories ({}) and begin empty. If a directory was taken out of log.dirs, emptied or not mounted, stop "
        "this broker and put it back before new records are written",
        alone, first->tp.topic, first->tp.partition, fmt::join(searched, ", "));
  }
  if (lost.size() > alone) {
    log_.info("The logs of {} partitions are in none of the log directories and are copied from their leaders",
              lost.size() - alone);
  }
}

void ReplicaManager::set_missing_logs(std::set<TopicPartition> partitions) {
  missing_logs_.with([&](auto& missing) { missing = std::move(partitions); });
}

bool ReplicaManager::missing_log_has_leader() const {
  const MetadataImagePtr metadata = image();
  return missing_logs_.with([&](const auto& missing) {
    return std::ranges::any_of(missing, [&](const TopicPartition& tp) {
      const PartitionInfo* info = metadata->partition(tp.topic, tp.partition);
      return info != nullptr && info->leader >= 0 && info->leader != self_;
    });
  });
}

// For a partition that is not hosted yet.
KafkaResult<std::shared_ptr<PartitionLog>> ReplicaManager::open_log(const LeaderAndIsrPartition& order) {
  const TopicPartition& tp = order.tp;
  const bool safe_to_start_empty = order.is_new || (order.leader >= 0 && order.leader != self_);
  const bool blocked = missing_logs_.with([&](auto& missing) {
    if (safe_to_start_empty) missing.erase(tp);
    return missing.contains(tp);
  });
  if (blocked) return std::unexpected(ErrorCode::kKafkaStorageError);

  const std::shared_ptr<PartitionLog> found = store_.find(tp);
  const bool stale = found && is_other_topic(found->topic_id(), order.topic_id);
  // Without another leader this may be the only copy, and it may be the id in ZooKeeper that is wrong (KAFKA-14190).
  if (stale && !safe_to_start_empty) {
    if (order.leader == self_) {
      log_.error(
          "Cannot lead {}-{}: its log in {} has topic id {}, but the topic's id is {}. If the topic was deleted and "
          "created again, stop this broker, move the partition's directory away and start the broker again",
          tp.topic, tp.partition, store_.directory_of(tp), found->topic_id().to_string(), order.topic_id.to_string());
    }
    return std::unexpected(ErrorCode::kInconsistentTopicId);
  }
  const LogConfig config = store_.config_of ? store_.config_of(tp.topic) : LogConfig{};
  auto log =
      stale ? store_.replace_stale(tp, order.topic_id) : store_.get_or_create(tp, config, order.topic_id, order.is_new);
  if (log) return std::move(*log);
  log_.error("Cannot open the log of {}-{}: {} {}", tp.topic, tp.partition, log.error().what, error_text(log.error()));
  return std::unexpected(ErrorCode::kKafkaStorageError);
}

ErrorCode ReplicaManager::apply_one(const LeaderAndIsrPartition& order, LeadershipChange& change,
                                    std::vector<const LeaderAndIsrPartition*>& lost) {
  if (std::ranges::find(order.replicas, self_) == order.replicas.end()) return ErrorCode::kUnknownTopicOrPartition;
  if (order.leader_epoch < 0) return ErrorCode::kStaleControllerEpoch;
  if (std::ranges::count(order.replicas, self_) > 1 ||
      (order.leader == self_ && std::ranges::count(order.isr, self_) != 1))
    return ErrorCode::kInvalidRequest;
  std::shared_ptr<Partition> partition = find(order.tp.topic, order.tp.partition);
  if (partition) {
    if (partition->log().offline()) return ErrorCode::kKafkaStorageError;
    if (order.leader_epoch <= partition->state().leader_epoch) return ErrorCode::kStaleControllerEpoch;
  } else {
    // It becomes a directory's name: "../x" would leave log.dirs, and one that cannot be made takes them offline.
    if (!valid_topic_name(order.tp.topic)) return ErrorCode::kInvalidTopicException;
    const bool missing = !order.is_new && store_.find(order.tp) == nullptr;
    auto log = open_log(order);
    if (!log) return log.error();
    if (missing) lost.push_back(&order);
    partition = std::make_shared<Partition>(self_, order.tp, std::move(*log), lag_max_, traffic_of(order.tp.topic));
  }
  if (is_other_topic(partition->topic_id(), order.topic_id)) return ErrorCode::kInconsistentTopicId;
  if (order.leader == self_) {
    const auto newly = partition->make_leader(order);
    if (!newly) return newly.error();
    change.leaders.push_back(partition);
  } else {
    const auto newly = partition->make_follower(order);
    if (!newly) return newly.error();
    change.resigned.push_back(order.tp);
  }
  host(std::move(partition));
  return ErrorCode::kNone;
}

LeadershipResult ReplicaManager::stop_replicas(const StopReplicaUpdate& update, LeadershipChange* told) {
  LeadershipResult result;
  LeadershipChange change;
  std::map<std::string, std::set<int32_t>> leaving;
  for (const StopReplicaPartition& order : update.partitions) {
    const auto& [topic, number] = order.tp;
    const std::shared_ptr<Partition> partition = find(topic, number);
    // -2 (deletion) and -1 (an old controller) are always accepted.
    if (partition && order.leader_epoch >= 0 && order.leader_epoch < partition->state().leader_epoch) {
      result.partitions.push_back({order.tp, ErrorCode::kFencedLeaderEpoch});
      continue;
    }
    if (partition && partition->log().offline()) {
      // Stays known as lost: clients are told KAFKA_STORAGE_ERROR, and the next order finds it so.
      result.partitions.push_back({order.tp, ErrorCode::kKafkaStorageError});
      continue;
    }
    if (partition && leaving[topic].insert(number).second) change.resigned.push_back(order.tp);
    result.partitions.push_back({order.tp, ErrorCode::kNone});
  }
  for (const auto& [topic, numbers] : leaving) stop_hosting(topic, numbers);
  for (size_t i = 0; i < update.partitions.size(); ++i) {
    auto& [tp, code] = result.partitions[i];
    if (code != ErrorCode::kNone || !update.partitions[i].delete_partition) continue;
    missing_logs_.with([&tp = tp](auto& missing) { missing.erase(tp); });
    if (store_.find(tp) && !store_.remove(tp)) code = ErrorCode::kKafkaStorageError;
  }
  if (told != nullptr) *told = std::move(change);
  return result;
}

std::shared_ptr<DelayedOperation> ReplicaManager::append(Executor& executor, const AppendOptions& options,
                                                         std::vector<AppendEntry> entries, Now now, AppendDone done) {
  auto operation = std::make_shared<AppendOperation>(executor, options, entries.size(), std::move(done));
  CodecBudget unlimited;
  for (size_t i = 0; i < entries.size(); ++i) start_append(*operation, i, entries[i], now, unlimited);
  operation->seal();
  return operation;
}

bool ReplicaManager::start_append(AppendOperation& operation, size_t index, const AppendEntry& entry, Now now,
                                  CodecBudget& budget) {
  const AppendOptions& options = operation.options();
  const auto reject = [&](ErrorCode code) {
    operation.refuse(index, code);
    return true;
  };
  if (!options.internal_topics_allowed && kafka::is_internal_topic(entry.topic)) {
    return reject(ErrorCode::kInvalidTopicException);
  }
  if (entry.refused != ErrorCode::kNone) return reject(entry.refused);
  auto partition = find_or_error(entry.topic, entry.partition);
  if (!partition) return reject(partition.error());
  const auto epoch = (*partition)->check_append(options.acks);
  if (!epoch) {
    if (const auto& traffic = (*partition)->traffic(); traffic && epoch.error() == ErrorCode::kNotEnoughReplicas) {
      traffic->add(TopicMetric::kFailedProduceRequests, 1);
    }
    return reject(epoch.error());
  }
  // After the epoch is known: what ends the tenure from now on fences the log for it.
  if (entry.over != nullptr && *entry.over) return reject(ErrorCode::kNotLeaderOrFollower);
  return operation.append(index, std::move(*partition), *epoch, entry.records, now, budget);
}

void ReplicaManager::apply_metadata(const MetadataUpdate& update) {
  // Updates come one at a time: readers wait for the exchange only.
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

void ReplicaManager::set_topic_config(std::string_view topic, const LogConfig& config) {
  std::vector<Numbered> affected;
  shard(topic).hosted.with([&](const Hosted& hosted) {
    if (const auto it = hosted.find(topic); it != hosted.end()) affected = it->second;
  });
  for (const auto& [number, partition] : affected) {
    partition->log().set_config(config);
    if (const auto future = store_.future_of(partition->topic_partition()).log) future->set_config(config);
    partition->configure(config);
    partition->wake_all();
  }
}

}  // namespace kz::broker
