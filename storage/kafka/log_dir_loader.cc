#include "storage/kafka/log_dir_loader.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>

#include "storage/bounds.h"
#include "storage/file_error.h"
#include "storage/kafka/clean_shutdown.h"
#include "storage/kafka/kept_set_aside.h"
#include "storage/kafka/meta_properties.h"
#include "storage/kafka/names.h"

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

void load_failed(LogDirectory& d, const Error& error, std::string_view doing) {
  d.take_offline(explain(fmt::format("Error while {} in dir {}", doing, d.path()), error).text());
}

// A directory that has nothing but indexes and small files of metadata is no log. Loading it would create an empty one.
bool remove_if_emptied(FileSystem& fs, const std::string& dir) {
  const auto is_derived = [](const std::string& name) {
    return name == kEpochCheckpointName || name == kPartitionMetadataName || name.ends_with("index") ||
           name.ends_with(kSnapshotSuffix);
  };
  const auto names = fs.list(dir);
  return names && std::ranges::all_of(*names, is_derived) && fs.remove_tree(dir);
}

// Returns a text such as "3 segments, 1200 bytes".
std::string describe_segment_files(FileSystem& fs, const std::string& dir) {
  int count = 0;
  int64_t bytes = 0;
  for (const std::string& name : fs.list(dir).value_or(std::vector<std::string>())) {
    if (!name.ends_with(kLogSuffix)) continue;
    ++count;
    bytes += fs.stat(dir + "/" + name).value_or(FileInfo()).size;
  }
  return fmt::format("{} segment{}, {} bytes", count, count == 1 ? "" : "s", bytes);
}

}  // namespace

Fallible<void> LogDirLoader::check_duplicates(std::span<const std::unique_ptr<LogDirectory>> directories) {
  std::map<TopicPartition, std::string> paths;
  std::vector<std::string> duplicates;
  // A path that cannot be examined counts as a directory, so that an error does not hide a duplicate.
  const auto is_directory = [this](const std::string& path) {
    return fs_.stat(path).value_or(FileInfo{.directory = true}).directory;
  };

  // `paths` has the first directory of each partition. A plain file with a partition's name is no duplicate.
  for (const auto& d : directories) {
    if (d->offline()) continue;
    const auto names = fs_.list(d->path());
    if (!names) load_failed(*d, names.error(), "listing");
    for (const std::string& name : names.value_or(std::vector<std::string>())) {
      const auto tp = parse_partition_directory(name);
      if (!tp) continue;
      const std::string path = d->path() + "/" + name;
      std::string& first = paths[*tp];
      if (first.empty() || !is_directory(first)) {
        first = path;
      } else if (is_directory(path)) {
        duplicates.push_back(fmt::format("Duplicate log directories for {} are found in both {} ({}) and {} ({})",
                                         partition_directory(*tp), first, describe_segment_files(fs_, first), path,
                                         describe_segment_files(fs_, path)));
      }
    }
  }
  if (duplicates.empty()) return {};

  for (const std::string& other : std::span(duplicates).subspan(1)) log_.error("{}", other);
  return failure(duplicates.front(),
                 "the broker has changed neither. Compare them with `kz "
                 "dump-log`, move the incomplete one out of log.dirs, and start the broker again");
}

Result<std::vector<LogDirLoader::FoundLog>> LogDirLoader::find_logs(LogDirectory& d, std::vector<std::string> names) {
  std::vector<FoundLog> out;
  std::sort(names.begin(), names.end());
  for (const auto& name : names) {
    const auto info = fs_.stat(d.path() + "/" + name);
    if (!info && info.error().code != Errc::kNotFound) return std::unexpected(info.error());
    if (!info || !info->directory || name == kMetadataStoreName || parse_kept_directory(name)) continue;
    if (is_deleted_directory(name)) {
      d.remove_tree_after(options_for_({}).config.file_delete_delay_ms, d.path() + "/" + name);
      continue;
    }
    const auto future = parse_future_directory(name);
    const auto tp = future ? future : parse_partition_directory(name);
    if (!tp) {
      log_.warn("Skipping directory {}/{}, which is not in the form of topic-partition", d.path(), name);
      continue;
    }
    out.push_back({name, *tp, future.has_value()});
  }
  return out;
}

bool LogDirLoader::load(LogDirectory& d, const LogThreads& threads, const OnLoaded& on_loaded) {
  bool clean = false;
  const auto failed = [&](const Error& e, const char* doing) {
    load_failed(d, e, doing);
    return clean;
  };

  // The clean shutdown marker lists the logs that were complete, which means that they had lost no record since their
  // replica last led. After a crash there is no marker, and no log counts as complete.
  const CompleteLogs complete = read_clean_shutdown(fs_, d.path());
  // Remove the marker durably before anything else changes, so that a crash from here on triggers recovery.
  const Status unmarked = fs_.remove(d.path() + "/" + kCleanShutdownName);
  if (!unmarked && unmarked.error().code != Errc::kNotFound)
    return failed(unmarked.error(), "removing the clean shutdown marker");
  clean = unmarked.has_value();
  // Sync even if there was no marker, to make the directory changes of a killed process durable.
  if (auto ok = fs_.sync_directory(d.path()); !ok && (clean || !is_resource_exhausted(ok.error())))
    return failed(ok.error(), "removing the clean shutdown marker");

  auto names = fs_.list(d.path());
  if (!names) return failed(names.error(), "listing");
  const auto recovery_points = read_checkpoint(fs_, d.path(), kRecoveryPointCheckpoint);
  if (!recovery_points) return failed(recovery_points.error(), "reading checkpoints");
  const auto log_starts = read_checkpoint(fs_, d.path(), kLogStartCheckpoint);
  if (!log_starts) return failed(log_starts.error(), "reading checkpoints");
  const auto high_watermarks = read_checkpoint(fs_, d.path(), kHighWatermarkCheckpoint);
  if (!high_watermarks) return failed(high_watermarks.error(), "reading checkpoints");

  // A log that has records according to a checkpoint has vanished, unless it is here or was deleted on purpose.
  log_state::OffsetCheckpoint vanished;
  for (const auto* checkpoint : {&*recovery_points, &*log_starts, &*high_watermarks}) {
    for (const auto& [tp, offset] : *checkpoint) {
      if (offset > 0) vanished[tp] = offset;
    }
  }
  for (const std::string& name : *names) {
    if (const auto deleted = parse_deleted_directory(name)) vanished.erase(*deleted);
  }

  auto found = find_logs(d, std::move(*names));
  if (!found) return failed(found.error(), "listing");
  std::erase_if(*found, [&](const FoundLog& log) {
    return vanished.contains(log.tp) && !log.is_future && remove_if_emptied(fs_, d.path() + "/" + log.name);
  });
  for (const FoundLog& log : *found) vanished.erase(log.tp);
  d.set_vanished_logs(std::move(vanished));

  // The checkpoints may name a log that is no longer here. Marking them makes LogDirectory::create() rewrite them
  // first, so that a new log with that name does not inherit the offsets.
  if (!recovery_points->empty() || !log_starts->empty() || !high_watermarks->empty()) d.mark_checkpoints_stale();
  const std::vector<FoundLog>& jobs = *found;
  if (jobs.empty()) {
    log_.info("Loading logs from log dir {}: none found", d.path());
    return clean;
  }
  log_.info("Loading {} logs from log dir {} after {} shutdown", jobs.size(), d.path(), clean ? "clean" : "unclean");

  // Loads one log with its checkpointed offsets. Several threads call this at once.
  const auto load_one = [&](const FoundLog& job) -> Result<std::shared_ptr<Log>> {
    const auto value = [&](const log_state::OffsetCheckpoint& map) {
      return map.contains(job.tp) ? map.at(job.tp) : 0;
    };
    LoadOptions options = options_for_(job.tp.topic);
    options.now_ms = options_.wall_ms();
    options.clean_shutdown = clean;
    options.log_start_checkpoint = value(*log_starts);
    options.recovery_point = value(*recovery_points);
    options.high_watermark = value(*high_watermarks);
    KZ_TRY(LogState state, load_log(fs_, d.path() + "/" + job.name, job.tp, options));
    auto log = std::make_shared<Log>(std::move(state), d.environment(), options.config);
    log->set_high_watermark(value(*high_watermarks));
    return log;
  };

  // `run` also collects the result, for one log at a time.
  Mutex result_mutex;
  std::optional<Failure> first_error;
  size_t loaded = 0;
  int64_t reported_ms = options_.wall_ms();
  const auto run = [&](const FoundLog& job) {
    auto log = load_one(job);
    MutexLock lock(result_mutex);
    if (!log) {
      if (!first_error)
        first_error = explain(fmt::format("Error while loading {} in dir {}", job.name, d.path()), log.error());
      return;
    }

    // The marker's claim that a log is complete applies only if the log still ends where it did at the shutdown.
    if (const auto end = complete.find(job.name);
        end != complete.end() && end->second.end_offset == (*log)->log_end_offset())
      (*log)->set_completeness(end->second.completeness);

    const int64_t now_ms = options_.wall_ms();  // the wall clock may step backward
    if (++loaded == jobs.size() || std::abs(now_ms - reported_ms) >= kLoadProgressMs) {
      reported_ms = now_ms;
      log_.info("Loaded {} of {} logs in {}", loaded, jobs.size(), d.path());
    }
    ++d.log_count;
    on_loaded(*log, job.is_future);
  };

  const size_t loaders = std::min(loading_threads(threads, clean), jobs.size());
  if (loaders <= 1 || !options_.background) {
    for (const auto& job : jobs) run(job);
  } else {
    DiskPool pool("kz-recovery", loaders, jobs.size());
    for (const auto& job : jobs)
      if (!pool.submit([&run, &job] { run(job); })) run(job);
    pool.drain();
  }

  if (first_error) d.take_offline(first_error->text());
  return clean;
}

void LogDirLoader::promote_orphaned_futures(std::span<const std::unique_ptr<LogDirectory>> directories) {
  std::map<TopicPartition, std::pair<LogDirectory*, std::string>> futures;
  std::set<TopicPartition> existing;
  for (const auto& d : directories) {
    const auto names = fs_.list(d->path());
    if (!names) return load_failed(*d, names.error(), "listing");
    for (const auto& name : *names) {
      if (const auto future = parse_future_directory(name)) futures.try_emplace(*future, d.get(), name);
      if (const auto tp = parse_partition_directory(name)) existing.insert(*tp);
    }
  }

  for (const auto& [tp, location] : futures) {
    if (existing.contains(tp)) continue;
    const std::string from = location.first->path() + "/" + location.second;
    const std::string to = location.first->path() + "/" + partition_directory(tp);
    if (auto ok = fs_.rename(from, to); !ok) {
      load_failed(*location.first, ok.error(), "renaming " + location.second);
      continue;
    }
    log_.warn("Partition {} was being moved and its current replica is missing: promoted the future replica in {}",
              partition_directory(tp), to);
  }
}

}  // namespace kz::storage
