// ---- Startup ----
// Source: createAndValidateLogDirs and loadLogs in LogManager.scala @ 3.4.0.
#include <algorithm>
#include <cstdlib>
#include <set>

#include "core/base/error_text.h"
#include "storage/bounds.h"
#include "storage/kafka/log_manager.h"
#include "storage/kafka/meta_properties.h"
#include "storage/kafka/names.h"
#include "storage/kafka/recovery.h"

namespace kz::storage {
namespace {

constexpr int64_t kLoadProgressMs = 5000;

// Recovery is I/O-heavy, so an explicit thread count is respected. After a clean shutdown only a few small files are
// read per log, so more threads may be used.
size_t loading_threads(const LogThreads& threads, bool clean) {
  const auto configured =
      static_cast<size_t>(clamp_config(kDiskThreadsMax, "num.recovery.threads.per.data.dir", threads.recovery));
  return configured > 0 && !clean ? configured : std::max<size_t>(configured, std::clamp(threads.cores, 1u, 8u));
}

}  // namespace

std::expected<void, std::string> LogManager::open() {
  std::set<std::string> seen;
  size_t usable = 0;
  std::string reasons;
  for (const auto& path : options_.dirs) {
    if (!seen.insert(path).second) return std::unexpected(fmt::format("Duplicate log directory found: {}", path));
    auto directory = std::make_unique<Directory>();
    directory->path = path;
    Status ok;
    if (!fs_.exists(path)) {
      log_.info("Log directory {} not found, creating it.", path);
      ok = fs_.create_directories(path);
      if (ok) (void)fs_.sync_directory(parent_directory(path));  // the parent may not be readable
    }
    if (ok) {
      auto lock = fs_.lock(path + "/" + kLockName);
      if (lock)
        directory->lock = std::move(*lock);
      else if (lock.error().code == Errc::kLocked)
        return std::unexpected(
            fmt::format("Failed to acquire lock on file .lock in {}. A Kafka instance in another "
                        "process or thread is using this directory. Stop it, or give this broker different log.dirs",
                        path));
      else
        ok = std::unexpected(lock.error());
    }
    std::string failed_path = path;
    if (ok) {
      // If meta.properties is unreadable, the owner of these logs cannot be verified.
      failed_path += std::string("/") + kMetaPropertiesName;
      if (const auto meta = fs_.read_file(failed_path); !meta && meta.error().code != Errc::kNotFound)
        ok = std::unexpected(meta.error());
    }
    if (!ok) {
      log_.error("Failed to create or validate data directory {}: {} ({})", failed_path, error_text(ok.error()),
                 ok.error().what);
      reasons += fmt::format("{}{}: {}", reasons.empty() ? "" : ", ", failed_path, error_text(ok.error()));
      directory->offline = true;
    } else {
      ++usable;
    }
    directories_.push_back(std::move(directory));
  }
  if (usable == 0) {
    std::string list;
    for (const auto& path : options_.dirs) list += (list.empty() ? "" : ", ") + path;
    return std::unexpected(
        fmt::format("Shutdown broker because none of the specified log dirs from {} can be created or validated ({}). "
                    "Set log.dirs to directories that the broker's user can write to",
                    list, reasons));
  }
  return {};
}

std::string LogManager::lock_identity() const {
  const auto& lock = directories_.front()->lock;
  return lock ? lock->identity() : std::string();
}

LogConfig LogManager::config_for(const std::string& topic) const {
  return config_of ? config_of(topic) : options_.defaults;
}

std::expected<void, std::string> LogManager::load(const LogThreads& threads) {
  for (auto& d : directories_) make_environment(*d, threads.sync);
  was_clean_ = true;
  promote_orphaned_futures();
  for (auto& d : directories_) {
    if (d->offline) continue;
    if (auto ok = load_directory(*d, threads); !ok) return ok;
    was_clean_ = was_clean_ && d->clean;
  }
  if (std::all_of(directories_.begin(), directories_.end(), [](const auto& d) { return d->offline.load(); }))
    return std::unexpected(std::string("Shutdown broker because all log dirs have failed"));
  std::erase_if(vanished_, [this](const TopicPartition& tp) { return logs_.contains(tp); });
  return resolve_duplicates();
}

void LogManager::load_failed(Directory& d, const Error& error, std::string_view doing) {
  directory_failed(d, fmt::format("Error while {} in dir {}: {} ({}, {})", doing, d.path, error_text(error), error.what,
                                  error.detail));
}

Result<std::vector<LogManager::FoundLog>> LogManager::find_logs(const Directory& d, std::vector<std::string> names) {
  std::vector<FoundLog> out;
  std::sort(names.begin(), names.end());
  for (const auto& name : names) {
    const auto info = fs_.stat(d.path + "/" + name);
    if (!info && info.error().code != Errc::kNotFound) return std::unexpected(info.error());
    if (!info || !info->directory) continue;
    if (name.ends_with(kDeleteDirectorySuffix)) {
      schedule_after(config_for({}).file_delete_delay_ms, [this, path = d.path + "/" + name] {
        if (auto ok = fs_.remove_tree(path); !ok) log_.warn("Cannot remove {}: {}", path, ok.error().what);
      });
      continue;
    }
    const auto future = parse_future_directory(name);
    const auto tp = future ? future : parse_partition_directory(name);
    if (!tp) {
      log_.warn("Skipping directory {}/{}, which is not in the form of topic-partition", d.path, name);
      continue;
    }
    out.push_back({name, *tp, future.has_value()});
  }
  return out;
}

std::expected<void, std::string> LogManager::load_directory(Directory& d, const LogThreads& threads) {
  const auto failed = [&](const Error& e, const char* doing) -> std::expected<void, std::string> {
    load_failed(d, e, doing);
    return {};
  };
  // Remove the marker durably before anything else changes, so that a crash from here on triggers recovery.
  const Status unmarked = fs_.remove(d.path + "/" + kCleanShutdownName);
  if (!unmarked && unmarked.error().code != Errc::kNotFound)
    return failed(unmarked.error(), "removing the clean shutdown marker");
  d.clean = unmarked.has_value();
  // Sync even if there was no marker, to make the directory changes of a killed process durable.
  if (auto ok = fs_.sync_directory(d.path); !ok && (d.clean || !is_resource_exhausted(ok.error())))
    return failed(ok.error(), "removing the clean shutdown marker");
  auto names = fs_.list(d.path);
  if (!names) return failed(names.error(), "listing");
  const auto recovery_points = read_checkpoint(fs_, d.path, kRecoveryPointCheckpoint);
  if (!recovery_points) return failed(recovery_points.error(), "reading checkpoints");
  const auto log_starts = read_checkpoint(fs_, d.path, kLogStartCheckpoint);
  if (!log_starts) return failed(log_starts.error(), "reading checkpoints");
  const auto high_watermarks = read_checkpoint(fs_, d.path, kHighWatermarkCheckpoint);
  if (!high_watermarks) return failed(high_watermarks.error(), "reading checkpoints");

  const auto found = find_logs(d, std::move(*names));
  if (!found) return failed(found.error(), "listing");
  for (const auto* checkpoint : {&*recovery_points, &*high_watermarks}) {
    for (const auto& [tp, offset] : *checkpoint) vanished_.insert(tp);  // load() removes those that are found
  }
  const std::vector<FoundLog>& jobs = *found;
  if (jobs.empty()) {
    log_.info("Loading logs from log dir {}: none found", d.path);
    return {};
  }
  log_.info("Loading {} logs from log dir {} after {} shutdown", jobs.size(), d.path, d.clean ? "clean" : "unclean");

  std::mutex result_mutex;
  std::optional<Error> first_error;
  size_t loaded = 0;
  int64_t reported_ms = wall_ms();
  const auto run = [&](const FoundLog& job) {
    auto log = load_one(d, job.name, job.tp, *recovery_points, *log_starts, *high_watermarks);
    std::lock_guard lock(result_mutex);
    if (!log) {
      if (!first_error) first_error = log.error();
      return;
    }
    const int64_t now_ms = wall_ms();  // the wall clock may step backward
    if (++loaded == jobs.size() || std::abs(now_ms - reported_ms) >= kLoadProgressMs) {
      reported_ms = now_ms;
      log_.info("Loaded {} of {} logs in {}", loaded, jobs.size(), d.path);
    }
    std::lock_guard map_lock(mutex_);
    ++d.log_count;
    const Entry entry{*log, &d};
    if (!(job.is_future ? futures_ : logs_).emplace(job.tp, entry).second) duplicates_.push_back({entry, job.is_future});
  };
  const size_t loaders = std::min(loading_threads(threads, d.clean), jobs.size());
  if (loaders <= 1 || !options_.background) {
    for (const auto& job : jobs) run(job);
  } else {
    DiskPool pool("kz-recovery", loaders, jobs.size());
    for (const auto& job : jobs)
      if (!pool.submit([&run, &job] { run(job); })) run(job);
    pool.drain();
  }
  if (first_error) return failed(*first_error, "loading logs");
  return {};
}

Result<std::shared_ptr<Log>> LogManager::load_one(Directory& d, const std::string& name, const TopicPartition& tp,
                                                  const log_state::OffsetCheckpoint& recovery_points,
                                                  const log_state::OffsetCheckpoint& log_starts,
                                                  const log_state::OffsetCheckpoint& high_watermarks) {
  const auto value = [&](const log_state::OffsetCheckpoint& map) -> Offset {
    const auto it = map.find(tp);
    return it == map.end() ? 0 : it->second;
  };
  LoadOptions options;
  options.clean_shutdown = d.clean;
  options.log_start_checkpoint = value(log_starts);
  options.recovery_point = value(recovery_points);
  options.config = config_for(tp.topic);
  options.now_ms = wall_ms();
  options.producer_expiration_ms = producer_expiration_ms_;
  KZ_TRY(LogState state, load_log(fs_, d.path + "/" + name, tp, options));
  auto log = std::make_shared<Log>(std::move(state), d.environment, options.config);
  log->set_high_watermark(value(high_watermarks));
  return log;
}

}  // namespace kz::storage
