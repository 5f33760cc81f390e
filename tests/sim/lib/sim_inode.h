// The representation of SimDisk's files and directories. Private to sim_disk.cc and sim_file.cc.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tests/sim/lib/sim_disk.h"

namespace kz::sim {

// A file or directory. Holds both the visible state and the state that survives a power loss.
struct SimInode {
  using Entries = std::map<std::string, std::shared_ptr<SimInode>>;
  struct Change {  // of a directory; a null target is a removal
    std::string name;
    std::shared_ptr<SimInode> target;
    bool with_next = false;  // atomic with the next change (a rename)
  };
  struct Edit {  // of a file: a write, or a truncation when `size` is set
    int64_t position = 0;
    std::string bytes;
    std::optional<int64_t> size;
  };

  bool directory = false;
  Entries entries, durable_entries;
  std::vector<Change> changes;
  std::string data, durable_data;
  std::vector<Edit> edits;
  std::vector<bool> blocks;  // allocated blocks; holes use no space
  int64_t mtime_ms = 0;
  uint64_t number = 0;  // assigned when the file is first locked
};

// Writes `bytes` at `position`. A write past the end fills the gap with zeros.
inline void overlay(std::string& data, int64_t position, std::string_view bytes) {
  if (bytes.empty()) return;
  const size_t end = static_cast<size_t>(position) + bytes.size();
  if (data.size() < end) data.resize(end, '\0');
  data.replace(static_cast<size_t>(position), bytes.size(), bytes);
}

// Returns an open handle to `inode`.
std::unique_ptr<storage::File> make_sim_file(SimDisk& disk, std::shared_ptr<SimInode> inode, std::string path,
                                             bool writable);

}  // namespace kz::sim
