#include "tests/sim/cluster/stored_log.h"

#include <algorithm>

#include "storage/kafka/kept_set_aside.h"

namespace kz::sim {

std::vector<std::string> files_below(SimDisk& disk, const std::string& directory) {
  const SimDisk::Inspection inspection(disk);
  std::vector<std::string> out;
  std::vector<std::string> names = disk.list(directory + "/").value_or(std::vector<std::string>());
  std::ranges::sort(names);
  for (const std::string& name : names) {
    const std::string child = directory + "/" + name;
    if (disk.stat(child)->directory) {
      std::ranges::move(files_below(disk, child), std::back_inserter(out));
    } else {
      out.push_back(child);
    }
  }
  return out;
}

namespace {

// Adds the valid batches of each segment to `out`. Returns a segment that has more than zeros after them, or "".
std::string read_segments(SimDisk& disk, const std::string& directory, StoredLog& out) {
  std::string invalid;
  for (const std::string& path : files_below(disk, directory)) {
    const bool set_aside = path.rfind('/') != directory.size();
    if (set_aside || !(path.ends_with(".log") || path.ends_with(".log.swap"))) continue;
    const std::string contents = disk.contents(path);
    std::string_view rest = contents;
    while (rest.size() >= kafka::kBatchHeaderSize) {
      const kafka::BatchView batch(as_bytes(rest));
      if (batch.magic() != 2 || !batch.whole() || !batch.crc_ok()) break;
      out.try_emplace(batch.base_offset(), rest.substr(0, static_cast<size_t>(batch.size())));
      rest.remove_prefix(static_cast<size_t>(batch.size()));
    }
    if (rest.find_first_not_of('\0') != std::string_view::npos) invalid = path;
  }
  return invalid;
}

}  // namespace

StoredLog read_stored_log(SimDisk& disk, const std::string& directory) {
  StoredLog out;
  read_segments(disk, directory, out);
  return out;
}

std::string find_invalid_segment(SimDisk& disk, const std::string& directory) {
  StoredLog ignored;
  return read_segments(disk, directory, ignored);
}

std::vector<std::string> log_directories(SimDisk& disk, const TopicPartition& tp) {
  const SimDisk::Inspection inspection(disk);
  std::vector<std::string> out = disk.list("/").value();
  for (std::string& name : out) name = "/" + name + "/" + tp.text();
  std::erase_if(out, [&](const std::string& directory) { return !disk.present(directory); });
  std::ranges::sort(out);
  if (out.size() < 2) return out;
  std::ranges::stable_sort(out, std::greater(), [&](const std::string& directory) {
    const StoredLog log = read_stored_log(disk, directory);
    if (log.empty()) return std::pair<LeaderEpoch, Offset>(-1, -1);
    return std::pair(kafka::BatchView(as_bytes(log.rbegin()->second)).leader_epoch(), log.rbegin()->first);
  });
  return out;
}

std::set<std::string> directories_with_records(SimDisk& disk, const TopicPartition& tp) {
  std::set<std::string> out;
  for (const std::string& path : files_below(disk, "")) {
    const std::string directory = storage::parent_directory(path);
    const bool is_deleted =
        path.contains("-delete/") || storage::parse_kept_directory(directory.substr(directory.rfind('/') + 1));
    if (path.contains("/" + tp.text()) && path.contains(".log") && !is_deleted) out.insert(directory);
  }
  return out;
}

StoredLog read_stored_log(SimDisk& disk, const TopicPartition& tp) {
  StoredLog out;
  for (const std::string& directory : log_directories(disk, tp)) out.merge(read_stored_log(disk, directory));
  return out;
}

bool same_origin(std::string_view one, std::string_view other) {
  const kafka::BatchView a(as_bytes(one)), b(as_bytes(other));
  return a.base_offset() == b.base_offset() && a.last_offset() == b.last_offset() &&
         a.leader_epoch() == b.leader_epoch() && a.producer_id() == b.producer_id() &&
         a.base_sequence() == b.base_sequence();
}

}  // namespace kz::sim
