// ZkWatches holds the watches of one client session, by kind and path. A watcher is registered at most once per kind
// and path. It receives each event once, even if it has several kinds of watch on the path.
// Source: ZKWatchManager.java @ release-3.9.5. Owned by ZkSession. Not thread-safe.
#pragma once
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/zk/protocol/error.h"
#include "core/zk/protocol/proto.h"

namespace kz::client {

class ZkWatches {
 public:
  using WatchFn = std::move_only_function<void(zk::EventType type, const std::string& full_path, int64_t zxid)>;
  using Watcher = std::shared_ptr<WatchFn>;  // null = no watch
  // kData, kExists and kChild fire once. The persistent kinds stay until they are removed.
  enum class Kind : uint8_t { kData, kExists, kChild, kPersistent, kRecursive };
  struct Event {
    zk::EventType type = zk::EventType::kNone;
    std::string path;
    Watcher watcher;
  };

  void clear();
  void add(Kind kind, const std::string& path, const Watcher& watcher);
  // Appends a notification to `out` for each watcher that the event triggers, and removes the one-shot watches.
  void fire(zk::EventType type, const std::string& path, std::vector<Event>& out);
  // Applies the result `code` of a removeWatches request, and returns the code for the caller. With `local`, removes
  // the watches even if the request failed.
  zk::KeeperCode remove(const std::string& path, zk::WatcherType type, bool local, zk::KeeperCode code,
                        std::vector<Event>& out);
  // Calls `fn` for each path that has a watch of this kind, in sorted order.
  template <class F>
  void for_each(Kind kind, F&& fn) const {
    for (const auto& [path, watchers] : of(kind)) fn(path);
  }
  bool empty(Kind kind) const { return of(kind).empty(); }

 private:
  using Map = std::map<std::string, std::vector<Watcher>, std::less<>>;
  Map& of(Kind kind) { return maps_[static_cast<size_t>(kind)]; }
  const Map& of(Kind kind) const { return maps_[static_cast<size_t>(kind)]; }

  std::array<Map, 5> maps_;
};

}  // namespace kz::client
