#include "core/zk/pipeline/watch.h"

#include <algorithm>
#include <utility>

#include "core/zk/protocol/path.h"

namespace kz::zk {
namespace {

bool includes_mode(uint8_t modes, WatchMode mode) { return (modes & std::to_underlying(mode)) != 0; }

// A watched path has a hash table of its own, and is stored for the connection too.
size_t watch_bytes(std::string_view path) { return 640 + 2 * path.size(); }

// The watches that a checkWatches or removeWatches request refers to.
struct WatchSelection {
  bool data, child;
  WatchMode mode;
};

WatchSelection watch_selection(WatcherType type) {
  switch (type) {
    case WatcherType::kChildren:
      return {.data = false, .child = true, .mode = WatchMode::kStandard};
    case WatcherType::kData:
      return {.data = true, .child = false, .mode = WatchMode::kStandard};
    case WatcherType::kPersistent:
      return {.data = true, .child = true, .mode = WatchMode::kPersistent};
    case WatcherType::kPersistentRecursive:
      return {.data = true, .child = false, .mode = WatchMode::kPersistentRecursive};
    case WatcherType::kAny:
      break;
  }
  return {.data = true, .child = true, .mode = WatchMode::kAny};
}

}  // namespace

void WatchManager::add(std::string_view path, ConnId conn, WatchMode mode) {
  auto it = by_path_.find(path);
  if (it == by_path_.end()) it = by_path_.try_emplace(std::string(path)).first;
  uint8_t& modes = it->second[conn];
  if (includes_mode(modes, mode)) return;
  if (modes == 0) {
    Watched& watched = by_conn_[conn];
    watched.paths.emplace(path);
    watched.bytes += watch_bytes(path);
    bytes_ += watch_bytes(path);
  }
  modes |= std::to_underlying(mode);
  if (mode == WatchMode::kPersistentRecursive) ++recursive_;
}

bool WatchManager::has(std::string_view path, ConnId conn, WatchMode mode) const {
  const auto it = by_path_.find(path);
  if (it == by_path_.end()) return false;
  const auto watcher = it->second.find(conn);
  return watcher != it->second.end() && includes_mode(watcher->second, mode);
}

bool WatchManager::clear_modes(Watchers& watchers, ConnId conn, WatchMode mode) {
  const auto it = watchers.find(conn);
  const auto cleared = static_cast<uint8_t>(it->second & std::to_underlying(mode));
  if (includes_mode(cleared, WatchMode::kPersistentRecursive)) --recursive_;
  it->second ^= cleared;
  if (it->second != 0) return true;
  watchers.erase(it);
  return false;
}

void WatchManager::forget_path(ConnId conn, std::string_view path) {
  Watched& watched = by_conn_.at(conn);
  watched.bytes -= watch_bytes(path);
  bytes_ -= watch_bytes(path);
  watched.paths.erase(watched.paths.find(path));
  if (watched.paths.empty()) by_conn_.erase(conn);
}

size_t WatchManager::bytes(ConnId conn) const {
  const auto watched = by_conn_.find(conn);
  return watched == by_conn_.end() ? 0 : watched->second.bytes;
}

bool WatchManager::remove(std::string_view path, ConnId conn, WatchMode mode) {
  if (!has(path, conn, mode)) return false;
  const auto it = by_path_.find(path);
  if (!clear_modes(it->second, conn, mode)) forget_path(conn, path);
  if (it->second.empty()) by_path_.erase(it);
  return true;
}

void WatchManager::remove_all(ConnId conn) {
  const auto watched = by_conn_.find(conn);
  if (watched == by_conn_.end()) return;
  bytes_ -= watched->second.bytes;
  for (const std::string& path : watched->second.paths) {
    const auto it = by_path_.find(path);
    clear_modes(it->second, conn, WatchMode::kAny);
    if (it->second.empty()) by_path_.erase(it);
  }
  by_conn_.erase(watched);
}

std::vector<ConnId> WatchManager::trigger(std::string_view path, EventType type, const WatchSink& sink,
                                          const std::vector<ConnId>* suppress) {
  std::vector<ConnId> notified;
  if (by_path_.empty()) return notified;

  // Collect the watchers of the path itself, and remove their one-time watches.
  if (const auto it = by_path_.find(path); it != by_path_.end()) {
    std::vector<ConnId> one_time;
    for (const auto& [conn, modes] : it->second) {
      notified.push_back(conn);
      if (includes_mode(modes, WatchMode::kStandard)) one_time.push_back(conn);
    }
    for (const ConnId conn : one_time) {
      if (!clear_modes(it->second, conn, WatchMode::kStandard)) forget_path(conn, path);
    }
    if (it->second.empty()) by_path_.erase(it);
  }

  // Add the recursive watchers of every ancestor. `recursive_` counts the recursive watches on all paths. parent_path()
  // returns "" for a child of the root, and shown() turns that into "/", which ends the loop.
  if (recursive_ > 0) {
    for (std::string_view above = path; above.size() > 1;) {
      above = shown(parent_path(above));
      const auto it = by_path_.find(above);
      if (it == by_path_.end()) continue;
      for (const auto& [conn, modes] : it->second) {
        if (includes_mode(modes, WatchMode::kPersistentRecursive)) notified.push_back(conn);
      }
    }
  }

  // A connection gets the event once, however many of its watches match.
  std::sort(notified.begin(), notified.end());
  notified.erase(std::unique(notified.begin(), notified.end()), notified.end());

  // `suppress` is sorted. Watches::deleted() passes the connections that a data watch has already told of the deletion.
  std::vector<ConnId> others;
  if (suppress) std::ranges::set_difference(notified, *suppress, std::back_inserter(others));
  const std::vector<ConnId>& now = suppress ? others : notified;
  if (!now.empty()) sink({type, path, now});
  return notified;
}

size_t WatchManager::watch_count() const {
  size_t n = 0;
  for (const auto& [conn, watched] : by_conn_) n += watched.paths.size();
  return n;
}

void WatchManager::for_each(const std::function<void(ConnId, const std::string& path)>& visit) const {
  for (const auto& [conn, watched] : by_conn_) {
    for (const std::string& path : watched.paths) visit(conn, path);
  }
}

void Watches::add_persistent(std::string_view path, ConnId conn, AddWatchMode mode) {
  // A recursive watch gets no child events, because it reports the children's creation and deletion instead.
  if (mode == AddWatchMode::kPersistentRecursive) return data.add(path, conn, WatchMode::kPersistentRecursive);
  data.add(path, conn, WatchMode::kPersistent);
  child.add(path, conn, WatchMode::kPersistent);
}

bool Watches::contains(std::string_view path, WatcherType type, ConnId conn) const {
  const WatchSelection selected = watch_selection(type);
  return (selected.data && data.has(path, conn, selected.mode)) ||
         (selected.child && child.has(path, conn, selected.mode));
}

bool Watches::remove(std::string_view path, WatcherType type, ConnId conn) {
  const WatchSelection selected = watch_selection(type);
  const bool from_data = selected.data && data.remove(path, conn, selected.mode);
  const bool from_child = selected.child && child.remove(path, conn, selected.mode);
  return from_data || from_child;
}

void Watches::remove_all(ConnId conn) {
  data.remove_all(conn);
  child.remove_all(conn);
}

void Watches::created(std::string_view path, const WatchSink& sink) {
  data.trigger(path, EventType::kNodeCreated, sink);
  child.trigger(shown(parent_path(path)), EventType::kNodeChildrenChanged, sink);
}

void Watches::deleted(std::string_view path, const WatchSink& sink) {
  const std::vector<ConnId> notified = data.trigger(path, EventType::kNodeDeleted, sink);
  child.trigger(path, EventType::kNodeDeleted, sink, &notified);
  child.trigger(shown(parent_path(path)), EventType::kNodeChildrenChanged, sink);
}

void Watches::data_changed(std::string_view path, const WatchSink& sink) {
  data.trigger(path, EventType::kNodeDataChanged, sink);
}

}  // namespace kz::zk
