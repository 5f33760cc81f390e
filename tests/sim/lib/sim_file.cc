// SimDisk's open files.
#include <algorithm>
#include <cerrno>
#include <utility>

#include "tests/sim/lib/sim_inode.h"

namespace kz::sim {

using storage::File;

class SimFile final : public File {
 public:
  SimFile(SimDisk& disk, std::shared_ptr<SimInode> inode, std::string path, bool writable)
      : disk_(disk), inode_(std::move(inode)), path_(std::move(path)), writable_(writable), boot_(disk.boot_) {}

  Result<size_t> pread(MutableBytes into, int64_t position) override {
    const std::lock_guard lock(disk_.mutex_);
    KZ_RETURN_IF_ERROR(alive());
    KZ_RETURN_IF_ERROR(disk_.charge(path_, SimDisk::Operation::kRead));
    if (position >= std::ssize(inode_->data)) return size_t{0};
    const size_t count = std::min(into.size(), inode_->data.size() - static_cast<size_t>(position));
    std::copy_n(as_bytes(inode_->data).begin() + position, count, into.begin());
    for (const auto& [inode, at] : disk_.bad_sectors_) {
      if (inode == inode_ && !disk_.inspected_ && at >= position && at < position + static_cast<int64_t>(count))
        into[static_cast<size_t>(at - position)] ^= std::byte{0x10};
    }
    disk_.bytes_read_ += static_cast<int64_t>(count);
    return count;
  }

  bool is_cached(int64_t, int64_t) override {
    if (disk_.on_cache_check_) disk_.on_cache_check_();
    const std::lock_guard lock(disk_.mutex_);
    return !disk_.rng_.chance(disk_.cache_miss_chance_);
  }

  Status pwritev(std::span<const Bytes> pieces, int64_t position) override {
    const std::lock_guard lock(disk_.mutex_);
    KZ_RETURN_IF_ERROR(alive());
    std::string bytes;
    for (const auto& piece : pieces) bytes += as_text(piece);
    Status status = disk_.charge(path_, SimDisk::Operation::kWrite);
    if (status && !writable_) return fail(Errc::kInvalidArgument, "pwritev", EBADF);
    if (status) status = disk_.grow(*inode_, position, position + std::ssize(bytes));
    // A failed write may still write a prefix of its data.
    if (!status && !disk_.interrupted_ && status.error().code != Errc::kDiskFull) return status;
    if (!status) bytes.resize(disk_.rng_.below(bytes.size() + 1));
    if (!status) ++disk_.partial_writes_;
    overlay(inode_->data, position, bytes);
    inode_->edits.push_back({position, std::move(bytes), std::nullopt});
    ++inode_->mtime_ms;
    return status;
  }

  Status sync() override {
    const std::lock_guard lock(disk_.mutex_);
    KZ_RETURN_IF_ERROR(alive());
    Status status = disk_.charge(path_, SimDisk::Operation::kSync);
    if (std::exchange(disk_.next_sync_fails_, false)) status = fail(Errc::kIo, "injected", EIO);
    for (auto& edit : inode_->edits) {
      // After a failed fdatasync, Linux marks the pages clean, so a later sync does not write them.
      if (!status && disk_.rng_.chance(0.5)) continue;
      if (edit.size)
        inode_->durable_data.resize(static_cast<size_t>(*edit.size), '\0');
      else
        overlay(inode_->durable_data, edit.position, edit.bytes);
    }
    inode_->edits.clear();
    ++(status ? disk_.syncs_ : disk_.failed_syncs_);
    return status;
  }

  Status truncate(int64_t size) override {
    const std::lock_guard lock(disk_.mutex_);
    KZ_RETURN_IF_ERROR(alive());
    KZ_RETURN_IF_ERROR(disk_.charge(path_, SimDisk::Operation::kTruncate));
    inode_->data.resize(static_cast<size_t>(size), '\0');
    inode_->edits.push_back({0, {}, size});
    ++inode_->mtime_ms;
    return {};
  }

  Result<int64_t> size() override {
    const std::lock_guard lock(disk_.mutex_);
    KZ_RETURN_IF_ERROR(alive());
    return std::ssize(inode_->data);
  }

  int fd() const override { return -1; }
  const std::string& path() const override { return path_; }

 private:
  Status alive() const {
    if (disk_.powered_off_ || boot_ != disk_.boot_) return fail(Errc::kIo, "power is off", EIO);
    return {};
  }

  SimDisk& disk_;
  std::shared_ptr<SimInode> inode_;
  std::string path_;
  bool writable_;
  uint64_t boot_;
};

std::unique_ptr<File> make_sim_file(SimDisk& disk, std::shared_ptr<SimInode> inode, std::string path, bool writable) {
  return std::make_unique<SimFile>(disk, std::move(inode), std::move(path), writable);
}

}  // namespace kz::sim
