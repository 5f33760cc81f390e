// An in-memory FileSystem that simulates data loss. File contents are durable only after File::sync(). Directory
// changes (create, rename, remove, mkdir) are durable only after sync_directory() on the parent. power_loss() drops or
// tears everything else. It is deliberately stricter than real file systems: unsynced writes may survive in any order.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/rng.h"
#include "core/base/time.h"
#include "storage/fs.h"

namespace kz::sim {

struct SimInode;

// Thread-safe. Relative paths are resolved against "/". File::fd() returns -1.
class SimDisk final : public storage::FileSystem {
 public:
  explicit SimDisk(uint64_t seed, int64_t capacity_bytes = INT64_MAX);
  ~SimDisk() override;

  Result<std::unique_ptr<storage::File>> open(const std::string& path, storage::OpenMode mode) override;
  Status rename(const std::string& from, const std::string& to) override;
  Status remove(const std::string& path) override;
  Status remove_tree(const std::string& path) override;
  Status create_directories(const std::string& path) override;
  Status sync_directory(const std::string& path) override;
  Status sync_file_system(const std::string& path) override;
  Result<storage::FileInfo> stat(const std::string& path) override;
  Status set_modified(const std::string& path, int64_t mtime_ms) override;
  Result<std::vector<std::string>> list(const std::string& directory) override;
  Result<std::unique_ptr<storage::FileLock>> lock(const std::string& path) override;
  Result<std::pair<int64_t, int64_t>> space(const std::string& path) override;

  // ---- faults ----

  // Simulates SIGKILL: written data survives, but open files and locks become invalid. Every operation fails until
  // begin().
  void end();
  void begin();
  // Simulates a power failure and reboot. Each unsynced write is kept, lost or torn (at a sector or at any byte). Each
  // directory keeps a prefix of its unsynced changes. Open files and locks become invalid (kIo).
  void power_loss();
  // Makes everything durable, like a clean unmount.
  void sync_all();
  // Fails the n-th operation from now (1 = the next, 0 = never). kTooManyOpenFiles affects only operations that open a
  // file.
  void fail_nth_operation(int64_t n, Errc code = Errc::kIo);
  enum class Operation : uint8_t {
    kOpen,
    kRead,
    kWrite,
    kSync,
    kTruncate,
    kRename,
    kRemove,
    kStat,
    kSyncDirectory,
    kList,
    kOther
  };
  // Skips `skipped` operations of this kind and fails the following `count`. This hits the rare kinds, which a random
  // operation seldom is. A count of 0 clears the fault.
  void fail_operations(Operation kind, int skipped, int count, Errc code) { failing_ = {kind, skipped, count, code}; }
  void count_stats() { stats_count_ = true; }  // makes stat() a counted operation that can fail
  // Cuts power during the n-th operation from now. It and all later operations fail with kIo until power_loss().
  void cut_power_at(int64_t n);
  // Fails operations on paths that contain `part` with `code` and, optionally, the errno `error`. An empty `part`
  // clears the fault.
  void fail_paths(std::string part, Errc code = Errc::kIo, int error = 0);
  void fail_file_system_sync(bool fail) { file_system_sync_fails_ = fail; }  // sync_file_system()
  void fail_next_sync(bool fail) { next_sync_fails_ = fail; }                // File::sync()
  void set_capacity(int64_t bytes);
  // Adds the delay `each` to operations with probability `chance`. take_delay() returns and resets the accumulated
  // delay.
  void set_slow(double chance, Duration each);
  Duration take_delay();
  void set_cache_miss_chance(double chance) { cache_miss_chance_ = chance; }  // for File::is_cached()
  // Calls `other_thread` in File::is_cached(), which is between a reader's check and its read.
  void on_cache_check(std::function<void()> other_thread) { on_cache_check_ = std::move(other_thread); }
  // Calls `observer` before a path is renamed, a directory is created (`from` is empty) or a tree is removed (`to` is).
  using PathObserver = std::function<void(const std::string& from, const std::string& to)>;
  void on_path_change(PathObserver observer) { on_path_change_ = std::move(observer); }
  // Flips one bit in both the cached and the durable contents. The byte must exist.
  void flip_bit(const std::string& path, int64_t position, int bit);
  // Makes reads of this byte return a wrong value until repair_sectors(). Inspections see the right one.
  void spoil(const std::string& path, int64_t position) { bad_sectors_.emplace_back(find(path), position); }
  void repair_sectors() { bad_sectors_.clear(); }

  // ---- inspection ----

  // While this exists, operations are not counted and no fault applies.
  class Inspection {
   public:
    explicit Inspection(SimDisk& disk)
        : disk_(disk),
          nested_(std::exchange(disk.inspected_, true)),
          powered_off_(std::exchange(disk.powered_off_, false)) {}
    Inspection(const Inspection&) = delete;
    ~Inspection() {
      disk_.inspected_ = nested_;
      disk_.powered_off_ = powered_off_;
    }

   private:
    SimDisk& disk_;
    const bool nested_, powered_off_;
  };

  bool powered_off() const { return powered_off_; }  // power was cut, or end() was called
  // Counts calls of open, pread, pwritev, sync, truncate, rename, remove, mkdir, list, sync_directory and lock.
  int64_t operations() const;
  int64_t opens() const { return opens_; }
  int64_t bytes_read() const { return bytes_read_; }
  int64_t slow_operations() const;
  int64_t syncs() const;  // File::sync calls that succeeded
  int64_t failed_syncs() const { return failed_syncs_; }
  int64_t partial_writes() const { return partial_writes_; }
  int64_t used_bytes() const;
  // Returns the file's contents, including unsynced writes. The file must exist.
  std::string contents(const std::string& path) const;
  // Durably creates or replaces a file and its parent directories. Not counted as an operation.
  void put(const std::string& path, std::string_view bytes);
  bool present(const std::string& path) const;

 private:
  friend class SimFile;
  friend class SimLock;
  using Inode = std::shared_ptr<SimInode>;
  struct Place {
    Inode directory;
    std::string name;
  };

  Status charge(const std::string& path, Operation kind);  // counts one operation and applies the faults
  Status fail_if_selected(Operation kind);
  void announce(const std::string& from, const std::string& to) const;
  Inode find(const std::string& path) const;
  Result<Place> place(const std::string& path) const;
  void link(const Inode& directory, const std::string& name, Inode target);
  void release(SimInode& inode);
  void release_tree(SimInode& inode);
  void revive(SimInode& inode);
  void settle(SimInode& inode);
  Status grow(SimInode& inode, int64_t from, int64_t to);
  void apply_torn(std::string& data, int64_t position, std::string_view bytes);

  mutable std::recursive_mutex mutex_;
  Rng rng_;
  Inode root_;
  int64_t capacity_;
  int64_t used_ = 0;
  int64_t operations_ = 0;
  int64_t slow_operations_ = 0;
  int64_t syncs_ = 0;
  int64_t failed_syncs_ = 0;
  int64_t partial_writes_ = 0;
  int64_t fail_at_ = 0;
  Errc fail_at_code_ = Errc::kIo;
  struct Failing {
    Operation kind = Operation::kOther;
    int skipped = 0, count = 0;
    Errc code = Errc::kIo;
  } failing_;
  bool stats_count_ = false;
  int64_t cut_at_ = 0;
  bool file_system_sync_fails_ = false;
  bool next_sync_fails_ = false;
  bool inspected_ = false;
  bool powered_off_ = false;  // power is off
  bool interrupted_ = false;  // the current operation failed by injection and may take partial effect
  uint64_t boot_ = 0;         // handles from an earlier boot are invalid
  uint64_t power_losses_ = 0;
  uint64_t inode_numbers_ = 0;
  std::string fail_part_;
  Errc fail_code_ = Errc::kIo;
  int fail_errno_ = 0;
  double cache_miss_chance_ = 0;
  std::function<void()> on_cache_check_;
  PathObserver on_path_change_;
  int64_t opens_ = 0;
  int64_t bytes_read_ = 0;
  double slow_chance_ = 0;
  Duration slow_each_{};
  Duration delay_{};
  std::map<std::string, uint64_t> locks_;
  std::vector<std::pair<Inode, int64_t>> bad_sectors_;
};

}  // namespace kz::sim
