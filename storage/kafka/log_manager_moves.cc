// LogManager: logs that move between log directories. Source: LogManager.scala, ReplicaManager.alterReplicaLogDirs @
// 3.4.0; KIP-113.
//
// On disk a move is: T-P/ in the one directory, T-P.<id>-future/ in the other; then T-P/ in both, with the same records
// and `moving` in the old one; then T-P.<id>-delete/ and T-P/. Apache's broker goes on with the first and the last. In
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

// Whether a log has all records of another one that the same partition left.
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
  Entry now;
  Entry other;  // a move to somewhere else
  bool moves = false;
  std::string name;
  {
    std::lock_guard lock(mutex_);
    name = future_directory(tp, rng_);
    if (name.size() > kNameBytesMax) return fail(Errc::kOutOfRange, "the topic's name is too long to move its logs");
    if (const auto it = futures_.find(tp); it != futures_.end()) {
      moves = it->second.directory == to;
      if (!moves) other = take(futures_, tp);
    }
    if (const auto it = logs_.find(tp); it != logs_.end())
      now = it->second;
    else
      wishes_[tp] = directory;
  }
  if (other.log) {
    log_.info("Partition {} does not move to {} any more", partition_directory(tp), other.directory->path);
    (void)retire(other);  // a failure is its directory's
  }
  if (!now.log) return fail(Errc::kNotFound, "log");
  if (now.directory == to || moves) return {};
  // A directory that is offline may have a future log of this partition as well.
  if (!all_online()) return fail(Errc::kIo, "logs do not move while a log directory is offline");
  if (const std::string path = to->path + "/" + partition_directory(tp); fs_.exists(path)) {
    log_.error("Partition {} cannot move: {} is in the way. Remove it, unless it is needed", partition_directory(tp),
               path);
    return fail(Errc::kIo, "a directory is in the way");
  }
  KZ_TRY(Entry future, create(*to, name, tp, now.log->config(), now.log->topic_id()));
  std::lock_guard lock(mutex_);
  futures_.emplace(tp, std::move(future));
  return {};
}

void LogManager::complete_move(const TopicPartition& tp, int64_t rest_max_bytes,
                          std::move_only_function<void(Result<bool>)> done) {
  Entry now;
  Entry future;
  {
    std::lock_guard lock(mutex_);
    if (const auto it = logs_.find(tp); it != logs_.end()) now = it->second;
    if (const auto it = futures_.find(tp); it != futures_.end()) future = it->second;
  }
  if (!now.log || !future.log) return done(fail(Errc::kNotFound, "a log that moves"));
  // What takes long comes before others have to wait for it.
  if (auto ok = future.log->flush(); !ok) return done(std::unexpected(ok.error()));
  const std::string old = now.log->dir();
  // It only says which of two equal ones was wanted: a full disk may do without.
  if (fs_.open(old + "/" + kMovingName, OpenMode::kCreate)) (void)fs_.sync_directory(old);
  checkpoint(*future.directory);
  auto place = [this, tp, now, future] { return settle(tp, now, future); };
  auto finish = [this, tp, now, future, done = std::move(done)](Result<bool> moved) mutable {
    if (moved && *moved) {
      log_.info("The current replica is successfully replaced with the future replica for {}", partition_directory(tp));
      (void)retire({future.log, now.directory});  // which has the old files
      checkpoint(*now.directory);
      checkpoint(*future.directory);
    }
    done(moved);
  };
  now.log->exchange_files(future.log, rest_max_bytes, {{}, wall_ms()}, std::move(place), std::move(finish));
}

// The maps first: whoever ends the move later finds it done, and a failure of the new directory is the log's from now
// on.
Result<std::string> LogManager::settle(const TopicPartition& tp, const Entry& now, const Entry& future) {
  {
    std::lock_guard lock(mutex_);
    // The new directory may be closed already, and marked as clean.
    if (draining_) return fail(Errc::kCancelled, "the broker stops");
    const auto log = logs_.find(tp);
    const auto copy = futures_.find(tp);
    if (log == logs_.end() || log->second.log != now.log || copy == futures_.end() || copy->second.log != future.log)
      return fail(Errc::kCancelled, "the log does not move any more");
    futures_.erase(copy);
    log->second.directory = future.directory;
    --now.directory->log_count;
  }
  const std::string from = future.log->dir();
  const std::string to = future.directory->path + "/" + partition_directory(tp);
  Status ok = fs_.rename(from, to);
  if (ok) {
    ok = fs_.sync_directory(future.directory->path);  // before the old name goes
    if (ok) return to;
    if (auto back = fs_.rename(to, from); !back) ok = back;  // the copy goes on under the name that it knows
  }
  {
    std::lock_guard lock(mutex_);
    if (const auto log = logs_.find(tp); log != logs_.end() && log->second.log == now.log) {
      log->second.directory = now.directory;
      ++now.directory->log_count;
      if (!futures_.emplace(tp, future).second) --future.directory->log_count;
    }
  }
  failed(*future.directory, ok.error(),
         fmt::format("Error while renaming {} to {}: {}", from, to, error_text(ok.error())));
  return std::unexpected(ok.error());
}

// A log moved away from a disk that was replaced since: as far as the copy came, it is what there is of it here.
void LogManager::promote_futures() {
  if (!all_online()) return;
  std::map<TopicPartition, std::pair<Directory*, std::string>> futures;
  std::set<TopicPartition> there;
  for (const auto& d : directories_) {
    const auto names = fs_.list(d->path);
    if (!names) return load_failed(*d, names.error(), "listing");
    for (const auto& name : *names) {
      if (const auto future = parse_future_directory(name)) futures.try_emplace(*future, d.get(), name);
      if (const auto tp = parse_partition_directory(name)) there.insert(*tp);
    }
  }
  for (const auto& [tp, place] : futures) {
    if (there.contains(tp)) continue;
    const std::string from = place.first->path + "/" + place.second;
    const std::string to = place.first->path + "/" + partition_directory(tp);
    if (auto ok = fs_.rename(from, to); !ok) {
      load_failed(*place.first, ok.error(), "renaming " + place.second);
      continue;
    }
    log_.warn("Partition {} was moving and its log is in no log directory any more: going on with the copy in {}",
              partition_directory(tp), to);
  }
}

// Two logs of one partition are what a move leaves that was interrupted at its end.
std::expected<void, std::string> LogManager::settle_doubles() {
  for (auto& [entry, is_future] : std::exchange(doubles_, {})) {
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
    log_.warn("Partition {} was moving when the broker ended: {} is kept, {} has nothing that it lacks", name,
              kept.log->dir(), entry.log->dir());
    --entry.directory->log_count;
    (void)retire(entry);
  }
  for (auto it = futures_.begin(); it != futures_.end();) {
    const auto now = logs_.find(it->first);
    const Entry future = it->second;
    ++it;
    if (now == logs_.end() || now->second.directory != future.directory) continue;
    // It has arrived in another way.
    futures_.erase(future.log->topic_partition());
    --future.directory->log_count;
    (void)retire(future);
  }
  return {};
}

}  // namespace kz::storage
