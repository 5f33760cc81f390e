#include "tests/sim/cluster/stored_log.h"

#include <algorithm>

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

StoredLog read_stored_log(SimDisk& disk, const TopicPartition& tp) {
  const SimDisk::Inspection inspection(disk);
  StoredLog out;
  const auto log_dirs = disk.list("/");
  for (const std::string& log_dir : log_dirs.value()) {
    const std::string directory = "/" + log_dir + "/" + tp.text();
    for (const std::string& path : files_below(disk, directory)) {
      const bool set_aside = path.rfind('/') != directory.size();
      if (set_aside || !(path.ends_with(".log") || path.ends_with(".log.swap"))) continue;
      const std::string contents = disk.contents(path);
      for (std::string_view rest = contents; rest.size() >= kafka::kBatchHeaderSize;) {
        const kafka::BatchView batch(as_bytes(rest));
        if (batch.magic() != 2 || !batch.whole() || !batch.crc_ok()) break;
        out.try_emplace(batch.base_offset(), rest.substr(0, static_cast<size_t>(batch.size())));
        rest.remove_prefix(static_cast<size_t>(batch.size()));
      }
    }
  }
  return out;
}

bool same_origin(std::string_view one, std::string_view other) {
  const kafka::BatchView a(as_bytes(one)), b(as_bytes(other));
  return a.base_offset() == b.base_offset() && a.last_offset() == b.last_offset() &&
         a.leader_epoch() == b.leader_epoch() && a.producer_id() == b.producer_id() &&
         a.base_sequence() == b.base_sequence();
}

}  // namespace kz::sim
