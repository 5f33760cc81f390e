// ---- Moving logs between log directories (KIP-113) ----
// Source: LogManager.scala, ReplicaManager.alterReplicaLogDirs @ 3.4.0. A move has three states on disk:
// 1. T-P/ in the source directory and T-P.<id>-future/ in the destination.
// 2. T-P/ in both, with the same records. The source contains the file `moving`.
// 3. T-P.<id>-delete/ in the source and T-P/ in the destination.
// Apache Kafka can start from states 1 and 3, and in state 2 requires the operator to delete one directory. load()
// resolves state 2 automatically.
// between it asks the administrator which of the two to delete; load() finds out by itself.
#include <algorithm>
#include <map>
#include <set>

#include "core/base/error_text.h"
#include "core/log/log_divergence.h"
#include "storage/kafka/log_manager.h"
#include "storage/kafka/names.h"

namespace kz::storage {

namespace {

// Returns whether `log` contains every record of `other`, another log of the same partition.
bool covers(const Log& log, const Log& other) {
  const kafka::Uuid id = log.topic_id();
  const kafka::Uuid other_id = other.topic_id();
  if (!id.is_zero() && !other_id.is_zero() && id != other_id) return false;
  return log_state::find_divergence(log, other) == other.log_end_offset();
}

}  // namespace

LogManager::Directory* LogManager::online(const std::string& path) const {
  const auto it = std::ranges::find(directories_, path, [](const auto& d) { return d->path; });
  return it == directories_.end() || (*it)->offline ? nullptr : it->get();
}

bool LogManager::all_online() const {
  return std::ranges::none_of(directories_, [](const auto& d) { return d->offline.load(); });
}

LogStore::FutureLog LogManager::future_of(const TopicPartition& tp) const {
  std::lock_guard lock(mutex_);
  const auto it = futures_.find(tp);
  return it == futures_.end() ? FutureLog{} : FutureLog{it->second.log, it->second.directory->path};
}

Status LogManager::move_to(const TopicPartition& tp, const std::string& directory) {
  std::lock_guard one_at_a_time(create_mutex_);
  Directory* const to = online(directory);
  if (to == nullptr) return fail(Errc::kIo, "the log directory is offline");
  Entry current;
  Entry other;  // an earlier move to a different directory
  bool moves = false;
  std::string name;
  {
    std::lock_guard lock(mutex_);
    name = future_directory_name(tp, rng_);
    if (name.size() > kNameBytesMax) return fail(Errc::kOutOfRange, "the topic's name is too long to move its logs");
    if (const auto it = futures_.find(tp); it != futures_.end()) {
      moves = it->second.directory == to;
      if (!moves) other = take(futures_, tp);
    }
    if (const auto it = logs_.find(tp); it != logs_.end())
      current = it->second;
    else
      preferred_dirs_[tp] = directory;
  }
  if (other.log) {
    log_.info("Canceled the move of partition {} to {}", partition_directory(tp), other.directory->path);
    (void)schedule_deletion(other);  // errors are handled as failures of its directory
  }
  if (!current.log) return fail(Errc::kNotFound, "log");
  if (current.directory == to || moves) return {};
  // An offline directory may also contain a future replica of this partition.
  if (!all_online()) return fail(Errc::kIo, "cannot move a log while a log directory is offline");
  if (const std::string path = to->path + "/" + partition_directory(tp); fs_.exists(path)) {
    log_.error("Cannot move partition {}: {} already exists. Remove it if it is not needed", partition_directory(tp),
               path);
    return fail(Errc::kIo, "the destination directory already exists");
  }
  KZ_TRY(Entry future, create(*to, name, tp, current.log->config(), current.log->topic_id()));
  std::lock_guard lock(mutex_);
  futures_.emplace(tp, std::move(future));
  return {};
}

void LogManager::complete_move(const TopicPartition& tp, int64_t rest_max_bytes,
                          std::move_only_function<void(Result<bool>)> done) {
  Entry current;
  Entry future;
  {
    std::lock_guard lock(mutex_);
    if (const auto it = logs_.find(tp); it != logs_.end()) current = it->second;
    if (const auto it = futures_.find(tp); it != futures_.end()) future = it->second;
  }
  if (!current.log || !future.log) return done(fail(Errc::kNotFound, "current or future replica"));
  // Do the slow flush now, before the final step blocks appends.
  if (auto ok = future.log->flush(); !ok) return done(std::unexpected(ok.error()));
  const std::string old = current.log->dir();
  // The marker only breaks the tie between two identical logs, so failing to create it (full disk) is harmless.
  if (fs_.open(old + "/" + kMovingName, OpenMode::kCreate)) (void)fs_.sync_directory(old);
  checkpoint(*future.directory);
  auto promote = [this, tp, current, future] { return promote_future(tp, current, future); };
  auto finish = [this, tp, current, future, done = std::move(done)](Result<bool> replaced) mutable {
    if (replaced && *replaced) {
      log_.info("The current replica is successfully replaced with the future replica for {}", partition_directory(tp));
      (void)schedule_deletion({future.log, current.directory});  // future.log now holds the old files
      checkpoint(*current.directory);
      checkpoint(*future.directory);
    }
    done(replaced);
  };
  current.log->replace_with_future(future.log, rest_max_bytes, {{}, wall_ms()}, std::move(promote), std::move(finish));
}

// Renames the future directory to its final name. The maps are updated first, so that a concurrent call sees the move
// as complete and a failure of the destination directory takes this log offline.
Result<std::string> LogManager::promote_future(const TopicPartition& tp, const Entry& current, const Entry& future) {
  {
    std::lock_guard lock(mutex_);
    // The destination may already be closed and marked as cleanly shut down.
    if (draining_) return fail(Errc::kCancelled, "the broker is shutting down");
    const auto log = logs_.find(tp);
    const auto copy = futures_.find(tp);
    if (log == logs_.end() || log->second.log != current.log || copy == futures_.end() || copy->second.log != future.log)
      return fail(Errc::kCancelled, "the move was canceled");
    futures_.erase(copy);
    log->second.directory = future.directory;
    --current.directory->log_count;
  }
  const std::string from = future.log->dir();
  const std::string to = future.directory->path + "/" + partition_directory(tp);
  Status ok = fs_.rename(from, to);
  if (ok) {
    ok = fs_.sync_directory(future.directory->path);  // must be durable before the source is renamed
    if (ok) return to;
    if (auto back = fs_.rename(to, from); !back) ok = back;  // restore the path that the future log uses
  }
  {
    std::lock_guard lock(mutex_);
    if (const auto log = logs_.find(tp); log != logs_.end() && log->second.log == current.log) {
      log->second.directory = current.directory;
      ++current.directory->log_count;
      if (!futures_.emplace(tp, future).second) --future.directory->log_count;
    }
  }
  failed(*future.directory, ok.error(),
         fmt::format("Error while renaming {} to {}: {}", from, to, error_text(ok.error())));
  return std::unexpected(ok.error());
}

// Promotes each future replica that has no current replica. This happens if the source disk was replaced during a move;
// the partial copy is then all that this broker has.
void LogManager::promote_orphaned_futures() {
  if (!all_online()) return;
  std::map<TopicPartition, std::pair<Directory*, std::string>> futures;
  std::set<TopicPartition> existing;
  for (const auto& d : directories_) {
    const auto names = fs_.list(d->path);
    if (!names) return load_failed(*d, names.error(), "listing");
    for (const auto& name : *names) {
      if (const auto future = parse_future_directory(name)) futures.try_emplace(*future, d.get(), name);
      if (const auto tp = parse_partition_directory(name)) existing.insert(*tp);
    }
  }
  for (const auto& [tp, location] : futures) {
    if (existing.contains(tp)) continue;
    const std::string from = location.first->path + "/" + location.second;
    const std::string to = location.first->path + "/" + partition_directory(tp);
    if (auto ok = fs_.rename(from, to); !ok) {
      load_failed(*location.first, ok.error(), "renaming " + location.second);
      continue;
    }
    log_.warn("Partition {} was being moved and its current replica is missing: promoted the future replica in {}",
              partition_directory(tp), to);
  }
}

// Resolves partitions with two logs, which result from a crash in the last step of a move.
std::expected<void, std::string> LogManager::resolve_duplicates() {
  for (auto& [entry, is_future] : std::exchange(duplicates_, {})) {
    const std::string name = partition_directory(entry.log->topic_partition());
    Entry& kept = (is_future ? futures_ : logs_).at(entry.log->topic_partition());
    const bool kept_has_all = covers(*kept.log, *entry.log);
    const bool other_has_all = covers(*entry.log, *kept.log);
    if (!is_future && !kept_has_all && !other_has_all)
      return std::unexpected(
          fmt::format("Duplicate log directories for {} are found in both {} and {}, and each has records that the "
                      "other lacks. It is likely because log directory failure happened while broker was replacing "
                      "current replica with future replica. Recover broker from this failure by manually deleting one "
                      "of the two directories for this partition. It is recommended to delete the partition in the log "
                      "directory that is known to have failed recently.",
                      name, kept.log->dir(), entry.log->dir()));
    if (!kept_has_all || (other_has_all && fs_.exists(kept.log->dir() + "/" + kMovingName))) std::swap(kept, entry);
    log_.warn("Partition {} was being moved when the broker stopped: keeping {} and deleting the redundant copy {}", name,
              kept.log->dir(), entry.log->dir());
    --entry.directory->log_count;
    (void)schedule_deletion(entry);
  }
  for (auto it = futures_.begin(); it != futures_.end();) {
    const auto current = logs_.find(it->first);
    const Entry future = it->second;
    ++it;
    if (current == logs_.end() || current->second.directory != future.directory) continue;
    // The current replica is already in the destination directory.
    futures_.erase(future.log->topic_partition());
    --future.directory->log_count;
    (void)schedule_deletion(future);
  }
  return {};
}

}  // namespace kz::storage
