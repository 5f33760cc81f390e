#include "core/client/zk/zk_watches.h"

#include <algorithm>
#include <tuple>

namespace kz::client {
namespace {

void add_once(std::vector<ZkWatches::Watcher>& to, const ZkWatches::Watcher& watcher) {
  if (std::find(to.begin(), to.end(), watcher) == to.end()) to.push_back(watcher);
}

}  // namespace

void ZkWatches::clear() {
  for (Map& map : maps_) map.clear();
}

void ZkWatches::add(Kind kind, const std::string& path, const Watcher& watcher) { add_once(of(kind)[path], watcher); }

void ZkWatches::fire(zk::EventType type, const std::string& path, std::vector<Event>& out) {
  std::vector<Watcher> notified;
  const auto once = [&](Kind kind) {
    const auto it = of(kind).find(path);
    if (it == of(kind).end()) return;
    for (const Watcher& w : it->second) add_once(notified, w);
    of(kind).erase(it);
  };

  switch (type) {
    case zk::EventType::kNodeCreated:
    case zk::EventType::kNodeDataChanged:
      once(Kind::kData);
      once(Kind::kExists);
      break;
    case zk::EventType::kNodeChildrenChanged:
      once(Kind::kChild);
      break;
    case zk::EventType::kNodeDeleted:
      once(Kind::kData);
      once(Kind::kExists);
      once(Kind::kChild);
      break;
    default:
      return;
  }

  if (const auto it = of(Kind::kPersistent).find(path); it != of(Kind::kPersistent).end()) {
    for (const Watcher& w : it->second) add_once(notified, w);
  }

  // A recursive watch covers its node and all descendants. Child-list events are meant for other watches.
  const bool recursive = type != zk::EventType::kNodeChildrenChanged && !of(Kind::kRecursive).empty();
  for (std::string_view at = path; recursive && !at.empty();) {
    const auto it = of(Kind::kRecursive).find(at);
    if (it != of(Kind::kRecursive).end()) {
      for (const Watcher& w : it->second) add_once(notified, w);
    }
    if (at == "/") break;
    at = at.substr(0, std::max<size_t>(at.rfind('/'), 1));
  }

  for (Watcher& w : notified) out.push_back({type, path, std::move(w)});
}

zk::KeeperCode ZkWatches::remove(const std::string& path, zk::WatcherType type, bool local, zk::KeeperCode code,
                                 std::vector<Event>& out) {
  const auto selected = [&](zk::WatcherType by, Kind kind) {
    return (type == by || type == zk::WatcherType::kAny) && of(kind).contains(path);
  };
  std::vector<Watcher> of_child, of_data, of_persistent;
  const std::tuple<zk::WatcherType, Kind, std::vector<Watcher>*> kinds[] = {
      {zk::WatcherType::kChildren, Kind::kChild, &of_child},
      {zk::WatcherType::kData, Kind::kData, &of_data},
      {zk::WatcherType::kData, Kind::kExists, &of_data},
      {zk::WatcherType::kPersistent, Kind::kPersistent, &of_persistent},
      {zk::WatcherType::kPersistentRecursive, Kind::kRecursive, &of_persistent}};
  bool found = false;
  for (const auto& [by, kind, removed] : kinds) {
    if (!selected(by, kind)) continue;
    if (!local && code != zk::KeeperCode::kOk) return code;
    found = true;
    for (const Watcher& w : of(kind).at(path)) add_once(*removed, w);
    of(kind).erase(path);
  }
  if (!found) return zk::KeeperCode::kNoWatcher;
  for (Watcher& w : of_child) out.push_back({zk::EventType::kChildWatchRemoved, path, std::move(w)});
  for (Watcher& w : of_data) out.push_back({zk::EventType::kDataWatchRemoved, path, std::move(w)});
  for (Watcher& w : of_persistent) out.push_back({zk::EventType::kPersistentWatchRemoved, path, std::move(w)});
  return zk::KeeperCode::kOk;
}

}  // namespace kz::client
