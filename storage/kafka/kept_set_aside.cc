#include "storage/kafka/kept_set_aside.h"

#include <fmt/format.h>

#include <utility>

#include "core/base/log.h"
#include "core/text/number.h"
#include "storage/file_error.h"
#include "storage/kafka/names.h"
#include "storage/kafka/stalled_work.h"

namespace kz::storage {

namespace {

constexpr std::string_view kKeptDirectoryInfix = "@set-aside-";

}  // namespace

std::string kept_directory_name(const TopicPartition& tp, int number) {
  const std::string tail = fmt::format("-{}{}{}", tp.partition, kKeptDirectoryInfix, number);
  return tp.topic.substr(0, kNameBytesMax - tail.size()) + tail;
}

std::optional<TopicPartition> parse_kept_directory(std::string_view name) {
  const size_t infix = name.find(kKeptDirectoryInfix);
  if (infix == std::string_view::npos || !parse_integer_in<int>(name.substr(infix + kKeptDirectoryInfix.size()), 0))
    return std::nullopt;
  return parse_partition_directory(name.substr(0, infix));
}

void KeptSetAside::load(LogDirectory& directory, int64_t delay_ms) {
  const auto names = fs_.list(directory.path());
  if (!names) return directory.report_error(names.error(), "Error while listing " + directory.path());
  for (const std::string& name : *names) {
    if (parse_kept_directory(name)) add(directory, name, delay_ms);
  }
}

Status KeptSetAside::delete_log(LogDirectory& directory, Log& log, const std::string& deleted_name) {
  std::string name;
  for (int number = 1; name.empty() || fs_.exists(directory.path() + "/" + name); ++number)
    name = kept_directory_name(log.topic_partition(), number);
  const std::string path = directory.path() + "/" + name;

  if (const auto before = list_set_aside(fs_, log.dir()); before && before->empty()) {
    KZ_RETURN_IF_ERROR(directory.schedule_deletion(log, deleted_name));
    // The rename has waited for a truncation that was in progress, which may have saved records.
    if (const auto after = list_set_aside(fs_, log.dir()); !after || after->empty()) return {};
  } else {
    KZ_RETURN_IF_ERROR(log.local().rename_for_deletion(name));
  }

  // If the disk was too full for the new name, the segments make room for it.
  Status renamed;
  if (log.dir() != path) {
    renamed = remove_log_files(fs_, log.dir());
    if (renamed) renamed = fs_.rename(log.dir(), path);
  }
  if (renamed) add(directory, name, log.config().file_delete_delay_ms);
  const Status durable = renamed ? fs_.sync_directory(directory.path()) : renamed;
  if (!durable) directory.report_error(durable.error(), "Error while renaming a removed log to " + path);
  return directory.offline() ? durable : renamed;
}

void KeptSetAside::add(LogDirectory& directory, const std::string& name, int64_t delay_ms) {
  const std::string path = directory.path() + "/" + name;
  log_.info("Keeping the set-aside records of a removed log in {}", path);
  directory.environment()->schedule_after(delay_ms, [this, path] {
    if (auto ok = remove_log_files(fs_, path); !ok && ok.error().code != Errc::kNotFound)
      log_.warn("{}", explain("Cannot remove the log in " + path, ok.error()));
  });

  Kept kept{&directory, parse_kept_directory(name).value()};
  if (auto found = list_set_aside(fs_, path)) kept.reported = std::move(found->reported);  // or else refresh() does it
  MutexLock lock(mutex_);
  kept_.insert_or_assign(path, std::move(kept));
}

void KeptSetAside::discard(const std::string& topic) {
  MutexLock lock(mutex_);
  for (auto& [path, kept] : kept_) kept.discarded |= kept.tp.topic == topic;
}

std::map<std::string, KeptSetAside::Kept> KeptSetAside::all_in(const LogDirectory& directory) const {
  std::map<std::string, Kept> out;
  MutexLock lock(mutex_);
  for (const auto& entry : kept_) {
    if (entry.second.directory == &directory) out.insert(entry);
  }
  return out;
}

// After an error, the next call tries again.
void KeptSetAside::refresh(const LogDirectory& directory) {
  for (const auto& [path, kept] : all_in(directory)) {
    auto found = list_set_aside(fs_, path);
    if (!found && found.error().code != Errc::kNotFound) continue;
    if (found && !found->empty() && !kept.discarded) {
      MutexLock lock(mutex_);
      kept_.at(path).reported = std::move(found->reported);
      continue;
    }

    // The entry goes first, because the name can be used again as soon as the directory is gone.
    MutexLock lock(mutex_);
    auto entry = kept_.extract(path);
    lock.unlock();
    if (!found || fs_.remove_tree(path)) continue;
    lock.lock();
    kept_.insert(std::move(entry));
  }
}

void KeptSetAside::expire(const LogDirectory& directory,
                          const std::function<LogConfig(const std::string& topic)>& config_of, int64_t now_ms) {
  for (const auto& [path, kept] : all_in(directory)) {
    if (const Status expired = expire_set_aside(fs_, path, now_ms, config_of(kept.tp.topic)); !expired)
      log_.warn("{}", explain("Cannot check the set-aside data in " + path, expired.error()));
  }
}

void KeptSetAside::report(const LogDirectory& directory, std::vector<StalledWork>& out) const {
  for (const auto& [path, kept] : all_in(directory)) {
    if (kept.discarded) continue;
    for (const std::string& name : kept.reported) out.push_back(replay_stall(kept.tp, path + "/" + name));
  }
}

}  // namespace kz::storage
