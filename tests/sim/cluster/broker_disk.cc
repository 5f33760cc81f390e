// What SimBroker knows about its disk, and the faults that remove data from it.
#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "storage/kafka/checkpoints.h"
#include "storage/kafka/kept_set_aside.h"
#include "storage/kafka/names.h"
#include "tests/sim/cluster/broker.h"

namespace kz::sim {

StoredLog SimBroker::stored(const TopicPartition& tp) {
  StoredLog log = read_stored_log(disk_, tp);
  if (const auto hole = holes_.find(tp); hole != holes_.end()) log.erase(log.lower_bound(hole->second), log.end());
  return log;
}

void SimBroker::lose_data(const std::function<void()>& fault) {
  std::map<TopicPartition, StoredLog> before;
  for (const TopicPartition& tp : committed_.partitions()) before[tp] = stored(tp);
  fault();
  for (const auto& [tp, log] : before) {
    const StoredLog after = read_stored_log(disk_, tp);
    auto lost = std::ranges::find_if(log, [&](const auto& batch) {
      const auto kept = after.find(batch.first);
      return kept == after.end() || !same_origin(kept->second, batch.second);
    });
    if (lost == log.end()) continue;
    note(fmt::format("LOST {} from {}", tp.text(), lost->first));
    holes_[tp] = lost->first;
    for (; lost != log.end(); ++lost) committed_.destroyed(tp, lost->second);
  }
}

void SimBroker::lose_unsynced_data() {
  std::map<TopicPartition, Offset> synced;
  for (const auto& [tp, seen] : seen_) {
    // A leader's high watermark does not wait for its own flush, and its successor may acknowledge a retry.
    if (seen.led >= 0 && (disk_has_hung_ || seen.offline)) continue;
    if (seen.high_watermark <= seen.loaded_high_watermark) continue;  // it may have led before it was killed
    if (scenario_.flush_messages == 0 || !committed_.is_current(tp.topic, seen.topic_id)) continue;
    const Offset acknowledged = std::min({seen.high_watermark, committed_.acknowledged_end(tp), held(tp)});
    synced[tp] = acknowledged - (scenario_.flush_messages - 1);
  }
  lose_data([this] { disk_.power_loss(); });
  failed_syncs_ = disk_.failed_syncs();
  for (const auto& [tp, offset] : synced) {
    if (offset <= std::max(held(tp), committed_.deletable_below(tp))) continue;
    if (!holes_.contains(tp) || holes_[tp] >= offset) continue;  // compaction has removed the earlier records
    committed_.fail(fmt::format("{}: with flush.messages={}, broker {} must keep the records up to {}, but has only {}",
                                tp.text(), scenario_.flush_messages, id_, offset, held(tp)));
  }
}

void SimBroker::prepare_disk() {
  disk_.repair_sectors();  // the log model test covers the recovery of corrupt segments
  // After a failed sync the page cache has data that will never be written. The repair saves it or drops it.
  if (std::exchange(failed_syncs_, disk_.failed_syncs()) != disk_.failed_syncs()) {
    const bool reboots = scenario_.may_lose_records() && world_.rng.chance(0.5);
    note(reboots ? "REBOOT" : "DISK REPAIRED");
    reboots ? lose_unsynced_data() : disk_.sync_all();
  }
  if (const std::string stale = std::exchange(stale_log_, {}); !stale.empty()) {
    note("REMOVED " + stale);
    const SimDisk::Inspection inspection(disk_);
    (void)disk_.remove_tree(stale);
  }
  if (std::exchange(has_duplicates_, false)) lose_data([this] { remove_duplicates(); });
  if (next_disk_) lose_data([this] { swap_disk(*std::exchange(next_disk_, std::nullopt)); });
  if (std::exchange(corrupts_file_, false)) lose_data([this] { corrupt_file(); });
  unrecovered_.clear();
  std::erase_if(emptied_, [this](const TopicPartition& tp) { return has_log(tp); });
  for (const auto& [tp, offset] : holes_) unrecovered_[tp] = 0;  // its topic may have been deleted since
  for (const TopicPartition& tp : committed_.partitions()) unrecovered_[tp] = held(tp);
}

void SimBroker::check_recovery() {
  std::erase_if(unrecovered_, [this](const auto& entry) {
    const auto& [tp, offset] = entry;
    const auto log = store().find(tp);
    if (!log) return serving_ && !has_failed_directory() && (holes_.erase(tp), true);
    holes_.erase(tp);
    if (has_failed_directory() && log_directories(disk_, tp).size() > 1) return true;  // the other one has the records
    if (log->log_end_offset() < offset && offset > committed_.deletable_below(tp)) {
      committed_.fail(
          fmt::format("{}: broker {} recovered its log up to {}, but its disk had committed records up to {}",
                      tp.text(), id_, log->log_end_offset(), offset));
    }
    return true;
  });
}

void SimBroker::check_failed_writes() {
  if (std::exchange(partial_writes_, disk_.partial_writes()) == disk_.partial_writes()) return;
  for (const auto& partition : broker_->broker()->replicas().all()) {
    if (partition->log().offline()) continue;
    const TopicPartition& tp = partition->topic_partition();
    const std::string segment = find_invalid_segment(disk_, store().directory_of(tp) + "/" + tp.text());
    if (!segment.empty()) committed_.fail(fmt::format("a failed write of broker {} left bytes in {}", id_, segment));
  }
}

void SimBroker::before_path_change(const std::string& from, const std::string& to) {
  const auto name = [](const std::string& path) { return path.substr(path.rfind('/') + 1); };
  const auto replica = storage::parse_partition_directory(name(from));
  if (replica && (to.empty() || storage::is_deleted_directory(name(to)) || storage::parse_kept_directory(name(to))))
    on_deletion(*replica, from);

  // A step is atomic, so this does what the control reactor of a real broker can do while a disk thread creates a log.
  if (!scenario_.setting_races || !serving() || !from.empty() || !name(to).starts_with(kTopic)) return;
  note("SETTING CHANGES during the creation of " + to);
  config::ConfigMap overrides = broker_->broker()->configs().topic_overrides(kTopic);
  overrides["max.message.bytes"] = std::to_string(1'000'000 + disk_.operations());
  broker_->broker()->set_topic_overrides(kTopic, std::move(overrides));
}

Offset SimBroker::cleaned_to(const TopicPartition& tp) {
  const SimDisk::Inspection inspection(disk_);
  auto offsets = storage::read_checkpoint(disk_, store().directory_of(tp), storage::kCleanerCheckpoint);
  return offsets ? (*offsets)[tp] : 0;
}

void SimBroker::abandon() {
  note("ABANDONED");
  abandoned_ = true;
  for (const TopicPartition& tp : committed_.partitions()) {
    for (const auto& [offset, batch] : stored(tp)) committed_.destroyed(tp, batch);
  }
}

void SimBroker::back_up_disk() {
  note("BACKUP");
  backup_.clear();
  for (const std::string& path : files_below(disk_, "")) backup_[path] = disk_.contents(path);
}

void SimBroker::swap_disk(Disk disk) {
  note(disk == Disk::kBackup ? "OLD DISK" : "NEW DISK");
  const SimDisk::Inspection inspection(disk_);
  for (const TopicPartition& tp : committed_.partitions()) {
    if (!stored(tp).empty()) emptied_.insert(tp);
  }
  const auto names = disk_.list("/");  // in random order
  for (const std::string& name : names.value()) {
    KZ_ASSERT(disk_.remove_tree("/" + name).has_value());
    if (disk == Disk::kOneEmptyDirectory) break;
  }
  if (disk == Disk::kBackup) {
    for (const auto& [path, contents] : backup_) disk_.put(path, contents);
    emptied_.clear();  // a backup has the ids of the directories
  }
  std::erase_if(emptied_, [this](const TopicPartition& tp) { return has_log(tp); });
  disk_.sync_all();
}

void SimBroker::remove_stale_log(const TopicPartition& tp) {
  const auto log = serving() ? store().find(tp) : nullptr;
  if (!log || committed_.is_current(tp.topic, log->topic_id())) return;
  stale_log_ = store().directory_of(tp) + "/" + tp.text();
  stop();
}

// What the error message asks the operator to do.
void SimBroker::remove_duplicates() {
  const SimDisk::Inspection inspection(disk_);
  for (const std::string& name : disk_.list("/kafka").value_or(std::vector<std::string>())) {
    const auto tp = storage::parse_partition_directory(name);
    if (!tp) continue;
    for (const std::string& directory : log_directories(disk_, *tp) | std::views::drop(1)) {
      note("REMOVED " + directory);
      KZ_ASSERT(disk_.remove_tree(directory).has_value());
    }
  }
  disk_.sync_all();
}

void SimBroker::corrupt_file() {
  Rng& rng = world_.rng;
  const std::string_view suffix =
      pick(rng, {".index", ".timeindex", ".txnindex", ".snapshot", "-checkpoint", ".log", "partition.metadata"});
  // Only the topic id distinguishes a log from that of a deleted topic.
  if (suffix == "partition.metadata" && std::ranges::count(scenario_.operations, AdminOperation::kDeleteTopic) > 0)
    return;
  if (disk_.present("/kafka") && rng.chance(0.1)) disk_.put("/kafka/lost+found/file", "");
  std::vector<std::string> files = files_below(disk_, "");
  std::erase_if(files, [&](const std::string& path) { return !path.ends_with(suffix) || path.contains("set-aside"); });
  if (files.empty()) return;
  std::string path = pick(rng, files);
  const std::string directory = storage::parent_directory(path);
  if (suffix == ".log") {
    if (!scenario_.may_lose_records() || !disk_.present(storage::parent_directory(directory) + "/.kafka_cleanshutdown"))
      return;
    path = *std::ranges::find(files | std::views::reverse, directory, storage::parent_directory);
  }
  note("CORRUPTED " + path);
  const SimDisk::Inspection inspection(disk_);
  std::string contents = disk_.contents(path);
  if (suffix == ".timeindex") {  // retention then uses the segment's modification time, which SimDisk only counts up
    const std::string segment = path.substr(0, path.size() - suffix.size()) + ".log";
    std::ignore = disk_.set_modified(segment, world_.wall_ms(world_.now));
  }
  if (suffix == ".log") {
    contents.resize(rng.below(contents.size() + 1));
  } else if (suffix.ends_with("index") && suffix != ".txnindex" && rng.chance(0.5)) {  // a .txnindex is optional
    KZ_ASSERT(disk_.remove(path).has_value());
    return;
  } else if (suffix.ends_with("index") && rng.chance(0.5)) {
    contents = suffix == ".txnindex" ? std::string(2, '\0') + std::string(32, '\xff') : std::string(24, '\xf0');
  } else if (suffix == "partition.metadata" && rng.chance(0.5)) {
    contents = "version: 7\n";
  } else {
    contents.insert(0, "???");
  }
  disk_.put(path, contents);
}

void SimBroker::prepare_wrong_start(config::ConfigMap& properties) {
  const std::string path = "/kafka/meta.properties";
  if (!disk_.present(path)) return;
  const SimDisk::Inspection inspection(disk_);
  switch (world_.rng.below(6)) {
    case 0:
      note("WRONG START with a locked directory");
      correct_start_ = [lock = disk_.lock("/kafka/.lock").value()] {};
      break;
    case 1:
      note("WRONG START with a directory that is listed twice");
      properties["log.dirs"] += ",/kafka";
      correct_start_ = [] {};
      break;
    default:
      const char* line = pick(world_.rng, {"version=x", "version=1", "version=7", "broker.id=x", "broker.id=9",
                                           "cluster.id=other", "broker.id=\\u12"});
      note(fmt::format("WRONG START with {}", line));
      correct_start_ = [this, path, contents = disk_.contents(path)] { disk_.put(path, contents); };
      disk_.put(path, fmt::format("{}\n{}\n", disk_.contents(path), line));
  }
}

bool SimBroker::has_failed_directory() const {
  return std::ranges::any_of(store().directories(), &LogStore::DirInfo::offline);
}

}  // namespace kz::sim
