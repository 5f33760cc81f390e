// Stores the watches of this server's connections and determines which ones a change triggers.
// As in Apache, there are separate managers for data and child watches, and a persistent watch is in both. This
// determines the order of events. A deletion notifies each watcher only once. A connection may have a standard, a
// persistent and a recursive watch on the same path; it then receives each event once.
// Source: WatchManager, DataTree.deleteNode, DataTree.removeWatch @ 3.9.5.
// Owned by the pipeline; not thread-safe.
#pragma once
#include <boost/unordered/unordered_flat_map.hpp>
#include <functional>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/zk/protocol/proto.h"
#include "core/zk/protocol/zoo_defs.h"

namespace kz::zk {

// One event and all of its recipients, so that the event is encoded only once.
struct WatchEvent {
  EventType type;
  std::string_view path;          // like `conns`, valid only during the callback
  std::span<const ConnId> conns;  // ascending, at least one
};
using WatchSink = std::function<void(const WatchEvent&)>;

// Each mode is one bit. kAny selects all of them in has() and remove().
enum class WatchMode : uint8_t { kStandard = 1, kPersistent = 2, kPersistentRecursive = 4, kAny = 7 };

// Holds either the data watches or the child watches.
class WatchManager {
 public:
  void add(std::string_view path, ConnId conn, WatchMode mode);
  bool has(std::string_view path, ConnId conn, WatchMode mode) const;
  bool remove(std::string_view path, ConnId conn, WatchMode mode);  // false if there was no such watch
  void remove_all(ConnId conn);
  // Notifies the watchers of `path` and the recursive watchers of its ancestors, except those in `suppress`. Removes
  // the one-time watches on `path`. Returns all matching connections in ascending order.
  std::vector<ConnId> trigger(std::string_view path, EventType type, const WatchSink& sink,
                              const std::vector<ConnId>* suppress = nullptr);
  size_t watch_count() const;  // pairs of connection and path
  // Estimates of the memory for all watches, and for those of one connection.
  size_t bytes() const { return bytes_; }
  size_t bytes(ConnId conn) const;
  size_t path_count() const { return by_path_.size(); }
  size_t connection_count() const { return by_conn_.size(); }
  void for_each(const std::function<void(ConnId, const std::string& path)>& visit) const;

 private:
  using Watchers = boost::unordered_flat_map<ConnId, uint8_t>;  // the WatchMode bits; never 0
  // Clears modes of a connection. Returns false if it has none left, in which case it is no longer in `watchers`.
  bool clear_modes(Watchers& watchers, ConnId conn, WatchMode mode);
  void forget_path(ConnId conn, std::string_view path);
  struct Hash {
    using is_transparent = void;
    size_t operator()(std::string_view s) const { return std::hash<std::string_view>{}(s); }
  };
  struct Equal {
    using is_transparent = void;
    bool operator()(std::string_view a, std::string_view b) const { return a == b; }
  };
  boost::unordered_flat_map<std::string, Watchers, Hash, Equal> by_path_;
  struct Watched {
    std::set<std::string, std::less<>> paths;
    size_t bytes = 0;
  };
  boost::unordered_flat_map<ConnId, Watched> by_conn_;
  size_t bytes_ = 0;
  size_t recursive_ = 0;
};

class Watches {
 public:
  WatchManager data;
  WatchManager child;

  void add_persistent(std::string_view path, ConnId conn, AddWatchMode mode);
  bool contains(std::string_view path, WatcherType type, ConnId conn) const;
  bool remove(std::string_view path, WatcherType type, ConnId conn);
  void remove_all(ConnId conn);
  void created(std::string_view path, const WatchSink& sink);
  void deleted(std::string_view path, const WatchSink& sink);
  void data_changed(std::string_view path, const WatchSink& sink);
  size_t bytes() const { return data.bytes() + child.bytes(); }
  size_t bytes(ConnId conn) const { return data.bytes(conn) + child.bytes(conn); }
  bool empty() const { return data.path_count() == 0 && child.path_count() == 0; }
};

}  // namespace kz::zk
