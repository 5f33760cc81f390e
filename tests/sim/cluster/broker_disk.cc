// What SimBroker knows about its disk, and the faults that remove data from it.
#include <fmt/format.h>

#include <algorithm>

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
    if (scenario_.flush_messages == 0 || !committed_.is_current(tp.topic, seen.topic_id)) continue;
    const Offset acknowledged = std::min({seen.high_watermark, committed_.acknowledged_end(tp), held(tp)});
    synced[tp] = acknowledged - (scenario_.flush_messages - 1);
  }
  lose_data([this] { disk_.power_loss(); });
  failed_syncs_ = disk_.failed_syncs();
  for (const auto& [tp, offset] : synced) {
    if (offset <= std::max(held(tp), committed_.deletable_below(tp))) continue;
    committed_.fail(fmt::format("{}: with flush.messages={}, broker {} must keep the records up to {}, but has only {}",
                                tp.text(), scenario_.flush_messages, id_, offset, held(tp)));
  }
}

void SimBroker::prepare_disk() {
  // After a failed sync the page cache has data that will never be written. The repair saves it or drops it.
  if (std::exchange(failed_syncs_, disk_.failed_syncs()) != disk_.failed_syncs()) {
    const bool reboots = scenario_.may_lose_records() && world_.rng.chance(0.5);
    note(reboots ? "REBOOT" : "DISK REPAIRED");
    reboots ? lose_unsynced_data() : disk_.sync_all();
  }
  if (next_disk_) lose_data([this] { swap_disk(*std::exchange(next_disk_, std::nullopt)); });
  unrecovered_.clear();
  for (const auto& [tp, offset] : holes_) unrecovered_[tp] = 0;  // its topic may have been deleted since
  for (const TopicPartition& tp : committed_.partitions()) unrecovered_[tp] = held(tp);
}

void SimBroker::check_recovery() {
  std::erase_if(unrecovered_, [this](const auto& entry) {
    const auto& [tp, offset] = entry;
    const auto log = store().find(tp);
    if (!log) return serving_ && !has_failed_directory() && (holes_.erase(tp), true);
    holes_.erase(tp);
    if (log->log_end_offset() < offset && offset > committed_.deletable_below(tp)) {
      committed_.fail(
          fmt::format("{}: broker {} recovered its log up to {}, but its disk had committed records up to {}",
                      tp.text(), id_, log->log_end_offset(), offset));
    }
    return true;
  });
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
  const auto names = disk_.list("/");  // in random order
  for (const std::string& name : names.value()) {
    KZ_ASSERT(disk_.remove_tree("/" + name).has_value());
    if (disk == Disk::kOneEmptyDirectory) break;
  }
  if (disk == Disk::kBackup) {
    for (const auto& [path, contents] : backup_) disk_.put(path, contents);
  }
  disk_.sync_all();
}

bool SimBroker::has_failed_directory() const {
  return std::ranges::any_of(store().directories(), &LogStore::DirInfo::offline);
}

}  // namespace kz::sim
