#include "cmd/doctor/dry_run_fs.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <map>
#include <mutex>
#include <set>

#include "storage/locked_directories.h"

namespace kz::cmd {
namespace {

using storage::absolute_path, storage::parent_directory, storage::posix_fs;
using storage::File, storage::FileInfo, storage::FileLock, storage::FileSystem, storage::OpenMode;

constexpr int64_t kOverlayPageBytes = 4096;

// A file or directory as the dry run sees it.
struct OverlayNode {
  FileInfo info;
  std::string real_path;   // the underlying file; empty if the dry run created the node
  int64_t real_bytes = 0;  // the length of the real file's visible prefix; truncation lowers it
  std::map<int64_t, std::vector<std::byte>> pages;  // written pages, by index
};
using OverlayNodePtr = std::shared_ptr<OverlayNode>;

class OverlayFile final : public File {
 public:
  // `real` is null if the node has no underlying file. `mutex` guards all nodes.
  OverlayFile(std::string path, OverlayNodePtr node, std::unique_ptr<File> real, std::mutex& mutex)
      : path_(std::move(path)), node_(std::move(node)), real_(std::move(real)), mutex_(mutex) {}

  Result<size_t> pread(MutableBytes into, int64_t position) override {
    std::lock_guard lock(mutex_);
    into = into.first(static_cast<size_t>(std::clamp<int64_t>(node_->info.size - position, 0, std::ssize(into))));
    KZ_RETURN_IF_ERROR(read_real(into, position));
    const int64_t end = position + std::ssize(into);
    for (auto it = node_->pages.lower_bound(position / kOverlayPageBytes); it != node_->pages.end(); ++it) {
      const int64_t start = it->first * kOverlayPageBytes, from = std::max(start, position);
      if (from >= end) break;
      std::copy_n(it->second.begin() + (from - start), std::min(start + kOverlayPageBytes, end) - from,
                  into.begin() + (from - position));
    }
    return into.size();
  }

  Status pwritev(std::span<const Bytes> pieces, int64_t position) override {
    std::lock_guard lock(mutex_);
    for (Bytes piece : pieces) {
      while (!piece.empty()) {
        const int64_t offset = position % kOverlayPageBytes;
        const int64_t count = std::min(kOverlayPageBytes - offset, std::ssize(piece));
        std::vector<std::byte>& page = node_->pages[position / kOverlayPageBytes];
        if (page.empty()) {
          page.resize(kOverlayPageBytes);
          KZ_RETURN_IF_ERROR(read_real(page, position - offset));
        }
        std::copy_n(piece.begin(), count, page.begin() + offset);
        piece = piece.subspan(static_cast<size_t>(count));
        position += count;
        node_->info.size = std::max(node_->info.size, position);
      }
    }
    return {};
  }

  Status truncate(int64_t size) override {
    std::lock_guard lock(mutex_);
    node_->info.size = size;
    node_->real_bytes = std::min(node_->real_bytes, size);
    auto& pages = node_->pages;
    pages.erase(pages.upper_bound(size / kOverlayPageBytes), pages.end());
    if (const auto last = pages.find(size / kOverlayPageBytes); last != pages.end()) {
      std::fill(last->second.begin() + size % kOverlayPageBytes, last->second.end(), std::byte{0});
    }
    return {};
  }

  Result<int64_t> size() override {
    std::lock_guard lock(mutex_);
    return node_->info.size;
  }
  Status sync() override { return {}; }
  int fd() const override { return -1; }
  const std::string& path() const override { return path_; }

 private:
  // Reads the underlying file, and fills the range beyond its visible prefix with zeros.
  Status read_real(MutableBytes into, int64_t position) {
    std::ranges::fill(into, std::byte{0});
    const int64_t count = std::min(node_->real_bytes - position, std::ssize(into));
    if (count > 0) KZ_RETURN_IF_ERROR(real_->pread(into.first(static_cast<size_t>(count)), position));
    return {};
  }

  const std::string path_;
  const OverlayNodePtr node_;
  const std::unique_ptr<File> real_;
  std::mutex& mutex_;
};

class DryRunFs final : public FileSystem {
 public:
  explicit DryRunFs(bool ignore_locks) : ignore_locks_(ignore_locks) {}

  Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) override {
    std::unique_lock lock(mutex_);
    const std::string key = key_of(path);
    auto found = find(key);
    const bool creates = mode != OpenMode::kRead && mode != OpenMode::kReadWrite;
    if (!found && found.error().code == Errc::kNotFound && creates) {
      found = create(key, false);
    } else if (found && (mode == OpenMode::kCreateNew || mode == OpenMode::kCreatePrivate)) {
      return fail(Errc::kExists, "open", EEXIST);
    }
    KZ_TRY(const OverlayNodePtr node, std::move(found));
    if (node->info.directory) return fail(Errc::kIsDirectory, "open", EISDIR);
    if (mode != OpenMode::kRead) KZ_RETURN_IF_ERROR(check_access(*node, W_OK));
    std::unique_ptr<File> real;
    if (!node->real_path.empty()) {
      KZ_TRY(real, posix_fs().open(node->real_path, OpenMode::kRead));
    }
    nodes_[key] = node;  // all open handles share one node
    lock.unlock();
    auto file = std::make_unique<OverlayFile>(path, node, std::move(real), mutex_);
    if (mode == OpenMode::kTruncate) KZ_RETURN_IF_ERROR(file->truncate(0));
    return file;
  }

  Status rename(const std::string& from, const std::string& to) override {
    std::lock_guard lock(mutex_);
    const std::string source = key_of(from), target = key_of(to);
    KZ_TRY(const OverlayNodePtr node, find(source));
    KZ_RETURN_IF_ERROR(check_parent(source));
    KZ_RETURN_IF_ERROR(check_parent(target));
    auto descendants = take_descendants(source);
    take_descendants(target);
    nodes_[source] = nullptr;
    nodes_[target] = node;
    for (auto& [key, descendant] : descendants) nodes_[target + key.substr(source.size())] = std::move(descendant);
    return {};
  }

  // Shares the node, so that a segment is not copied into memory.
  Status link_or_copy(const std::string& from, const std::string& to) override {
    std::lock_guard lock(mutex_);
    KZ_TRY(const OverlayNodePtr node, find(key_of(from)));
    if (find(key_of(to))) return fail(Errc::kExists, "link", EEXIST);
    KZ_RETURN_IF_ERROR(check_parent(key_of(to)));
    nodes_[key_of(to)] = node;
    return {};
  }

  Status remove(const std::string& path) override {
    if (const auto names = list(path); names && !names->empty()) return fail(Errc::kExists, "remove", ENOTEMPTY);
    return remove_tree(path);
  }

  Status remove_tree(const std::string& path) override {
    std::lock_guard lock(mutex_);
    const std::string key = key_of(path);
    KZ_RETURN_IF_ERROR(find(key));
    KZ_RETURN_IF_ERROR(check_parent(key));
    take_descendants(key);
    nodes_[key] = nullptr;
    return {};
  }

  Status create_directories(const std::string& path) override {
    std::lock_guard lock(mutex_);
    const std::string key = key_of(path);
    for (size_t end = 0; end != std::string::npos;) {
      end = key.find('/', end + 1);
      auto node = find(key.substr(0, end));
      if (!node && node.error().code == Errc::kNotFound) node = create(key.substr(0, end), true);
      if (!node) return std::unexpected(node.error());
      if (!(*node)->info.directory) return fail(Errc::kExists, "mkdir", ENOTDIR);
    }
    return {};
  }

  Status sync_directory(const std::string& path) override {
    std::lock_guard lock(mutex_);
    KZ_TRY(const OverlayNodePtr node, find(key_of(path)));
    return check_access(*node, R_OK);
  }
  Status sync_file_system(const std::string& path) override { return sync_directory(path); }

  Result<FileInfo> stat(const std::string& path) override {
    std::lock_guard lock(mutex_);
    KZ_TRY(const OverlayNodePtr node, find(key_of(path)));
    return node->info;
  }

  Status set_modified(const std::string& path, int64_t mtime_ms) override {
    std::lock_guard lock(mutex_);
    KZ_TRY(const OverlayNodePtr node, find(key_of(path)));
    node->info.mtime_ms = mtime_ms;
    nodes_[key_of(path)] = node;
    return {};
  }

  Result<std::vector<std::string>> list(const std::string& directory) override {
    std::lock_guard lock(mutex_);
    const std::string key = key_of(directory), prefix = key + "/";
    KZ_TRY(const OverlayNodePtr node, find(key));
    if (!node->info.directory) return fail(Errc::kNotFound, "opendir", ENOTDIR);
    std::set<std::string> names;
    if (!node->real_path.empty()) {
      KZ_TRY(const auto real, posix_fs().list(node->real_path));
      names.insert(real.begin(), real.end());
    }
    for (auto it = nodes_.lower_bound(prefix); it != nodes_.end() && it->first.starts_with(prefix); ++it) {
      const std::string name = it->first.substr(prefix.size());
      if (name.contains('/')) continue;
      names.erase(name);
      if (it->second) names.insert(name);
    }
    return std::vector<std::string>(names.begin(), names.end());
  }

  Result<std::unique_ptr<FileLock>> lock(const std::string& path) override {
    KZ_RETURN_IF_ERROR(open(path, exists(path) ? OpenMode::kRead : OpenMode::kCreate));
    std::lock_guard guard(mutex_);
    const bool first = locked_.insert(key_of(path)).second;
    if (!first || (!ignore_locks_ && storage::is_locked(path))) return fail(Errc::kLocked, "lock file", EWOULDBLOCK);
    return std::make_unique<FileLock>();
  }

  Result<std::pair<int64_t, int64_t>> space(const std::string& path) override {
    std::string existing = key_of(path);
    while (existing != "/" && !posix_fs().exists(existing)) existing = parent_directory(existing);
    return posix_fs().space(existing);
  }

 private:
  // Normalizes a path: absolute, without "." and repeated or trailing slashes. ".." is kept because it may follow a
  // symbolic link.
  static std::string key_of(const std::string& path) {
    std::string key = absolute_path(path) + "/";
    for (const std::string_view noise : {"//", "/./"}) {
      for (size_t at; (at = key.find(noise)) != std::string::npos;) key.erase(at, noise.size() - 1);
    }
    if (key.size() > 1) key.pop_back();
    return key;
  }

  static Status check_access(const OverlayNode& node, int mode) {
    if (node.real_path.empty() || ::faccessat(AT_FDCWD, node.real_path.c_str(), mode, AT_EACCESS) == 0) return {};
    return fail(Errc::kPermission, "access", errno);
  }

  // Directories can be renamed, so the nearest ancestor in nodes_ determines the path on disk.
  Result<OverlayNodePtr> find(const std::string& key) const {
    std::string real_path = key;
    for (std::string ancestor = key; ancestor != "/"; ancestor = parent_directory(ancestor)) {
      const auto it = nodes_.find(ancestor);
      if (it == nodes_.end()) continue;
      if (it->second && ancestor == key) return it->second;
      if (!it->second || it->second->real_path.empty()) return fail(Errc::kNotFound, "stat", ENOENT);
      real_path = it->second->real_path + key.substr(ancestor.size());
      break;
    }
    KZ_TRY(const FileInfo info, posix_fs().stat(real_path));
    return std::make_shared<OverlayNode>(OverlayNode{info, real_path, info.size, {}});
  }

  // Checks that this process may add or remove the directory entry.
  Status check_parent(const std::string& key) const {
    KZ_TRY(const OverlayNodePtr parent, find(parent_directory(key)));
    if (!parent->info.directory) return fail(Errc::kNotFound, "open", ENOTDIR);
    return check_access(*parent, W_OK | X_OK);
  }

  Result<OverlayNodePtr> create(const std::string& key, bool directory) {
    KZ_RETURN_IF_ERROR(check_parent(key));
    const auto node = std::make_shared<OverlayNode>();
    node->info.directory = directory;
    return nodes_[key] = node;
  }

  std::map<std::string, OverlayNodePtr> take_descendants(const std::string& key) {
    const auto first = nodes_.lower_bound(key + '/'), last = nodes_.lower_bound(key + char{'/' + 1});
    std::map<std::string, OverlayNodePtr> out(first, last);
    nodes_.erase(first, last);
    return out;
  }

  const bool ignore_locks_;
  std::mutex mutex_;
  std::map<std::string, OverlayNodePtr> nodes_;  // the opened or changed nodes, by key_of(); null if removed
  std::set<std::string> locked_;
};

}  // namespace

std::unique_ptr<FileSystem> make_dry_run_fs(bool ignore_locks) { return std::make_unique<DryRunFs>(ignore_locks); }

}  // namespace kz::cmd
