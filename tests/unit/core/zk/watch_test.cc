// Tests one-shot, persistent and recursive watches, event deduplication and watch removal.
#include "core/zk/pipeline/watch.h"

#include <doctest/doctest.h>

using namespace kz;
using namespace kz::zk;

namespace {

struct Sink {
  std::vector<std::string> seen;
  int events = 0;
  WatchSink fn() {
    return [this](const WatchEvent& e) {
      ++events;
      for (const ConnId conn : e.conns) {
        seen.push_back(std::to_string(conn) + ":" + std::to_string(static_cast<int>(e.type)) + ":" +
                       std::string(e.path));
      }
    };
  }
  std::vector<std::string> take() { return std::exchange(seen, {}); }
};
using Seen = std::vector<std::string>;

}  // namespace

TEST_CASE("one-shot data and child watches fire once") {
  Watches w;
  Sink sink;
  w.data.add("/a", 1, WatchMode::kStandard);
  w.data.add("/a", 1, WatchMode::kStandard);  // the same watch
  w.child.add("/", 2, WatchMode::kStandard);
  CHECK(w.data.watch_count() == 1);
  w.created("/a", sink.fn());
  CHECK(sink.take() == Seen{"1:1:/a", "2:4:/"});
  w.created("/a", sink.fn());
  CHECK(sink.take().empty());
  CHECK(w.empty());
  w.data.add("/a", 1, WatchMode::kStandard);
  w.data_changed("/a", sink.fn());
  CHECK(sink.take() == Seen{"1:3:/a"});
}

TEST_CASE("a deletion notifies each watcher once and then the parent's watchers") {
  Watches w;
  Sink sink;
  w.data.add("/a/b", 1, WatchMode::kStandard);
  w.child.add("/a/b", 1, WatchMode::kStandard);
  w.child.add("/a/b", 2, WatchMode::kStandard);
  w.child.add("/a", 1, WatchMode::kStandard);
  w.deleted("/a/b", sink.fn());
  CHECK(sink.take() == Seen{"1:2:/a/b", "2:2:/a/b", "1:4:/a"});
  CHECK(w.empty());
}

TEST_CASE("persistent watches fire repeatedly and recursive ones cover descendants without child events") {
  Watches w;
  Sink sink;
  w.add_persistent("/p", 1, AddWatchMode::kPersistent);
  w.add_persistent("/", 2, AddWatchMode::kPersistentRecursive);
  for (int round = 0; round < 2; ++round) {
    w.created("/p", sink.fn());
    CHECK(sink.take() == Seen{"1:1:/p", "2:1:/p"});
    w.created("/p/x", sink.fn());
    CHECK(sink.take() == Seen{"2:1:/p/x", "1:4:/p"});
    w.data_changed("/p/x/y", sink.fn());
    CHECK(sink.take() == Seen{"2:3:/p/x/y"});
    w.deleted("/p/x", sink.fn());
    CHECK(sink.take() == Seen{"2:2:/p/x", "1:4:/p"});
  }
  // A one-shot watch on the same path of another connection does not disturb them.
  w.data.add("/p", 3, WatchMode::kStandard);
  w.data_changed("/p", sink.fn());
  CHECK(sink.take() == Seen{"1:3:/p", "2:3:/p", "3:3:/p"});
  w.data_changed("/p", sink.fn());
  CHECK(sink.take() == Seen{"1:3:/p", "2:3:/p"});
}

TEST_CASE("watches can be removed by type or connection") {
  Watches w;
  Sink sink;
  w.data.add("/a", 1, WatchMode::kStandard);
  w.child.add("/a", 1, WatchMode::kStandard);
  CHECK(w.contains("/a", WatcherType::kData, 1));
  CHECK_FALSE(w.contains("/a", WatcherType::kAny, 2));
  CHECK(w.remove("/a", WatcherType::kChildren, 1));
  CHECK_FALSE(w.remove("/a", WatcherType::kChildren, 1));
  CHECK(w.contains("/a", WatcherType::kAny, 1));
  CHECK(w.remove("/a", WatcherType::kAny, 1));
  CHECK(w.empty());

  w.add_persistent("/r", 1, AddWatchMode::kPersistentRecursive);
  w.add_persistent("/q", 2, AddWatchMode::kPersistent);
  w.remove_all(1);
  w.created("/r/x", sink.fn());
  CHECK(sink.take().empty());
  CHECK(w.data.connection_count() == 1);
  w.remove_all(2);
  CHECK(w.empty());
}

TEST_CASE("standard, persistent and recursive watches coexist on a path in any order") {
  for (const bool standard_first : {false, true}) {
    Watches w;
    Sink sink;
    if (standard_first) w.data.add("/a", 1, WatchMode::kStandard);
    w.add_persistent("/a", 1, AddWatchMode::kPersistentRecursive);
    w.add_persistent("/a", 1, AddWatchMode::kPersistent);
    w.data.add("/a", 1, WatchMode::kStandard);
    w.child.add("/a", 1, WatchMode::kStandard);
    CHECK(w.data.watch_count() == 1);
    for (int round = 0; round < 2; ++round) {
      w.data_changed("/a", sink.fn());
      w.created("/a/b", sink.fn());
      CHECK(sink.take() == Seen{"1:3:/a", "1:1:/a/b", "1:4:/a"});
      CHECK_FALSE(w.contains("/a", WatcherType::kData, 1));
      CHECK_FALSE(w.contains("/a", WatcherType::kChildren, 1));
    }
  }
}

TEST_CASE("each watcher type selects only its own watch") {
  const std::vector types{WatcherType::kChildren, WatcherType::kData, WatcherType::kPersistent,
                          WatcherType::kPersistentRecursive};
  for (const WatcherType removed : types) {
    CAPTURE(static_cast<int>(removed));
    Watches w;
    Sink sink;
    w.data.add("/a", 1, WatchMode::kStandard);
    w.child.add("/a", 1, WatchMode::kStandard);
    w.add_persistent("/a", 1, AddWatchMode::kPersistent);
    w.add_persistent("/a", 1, AddWatchMode::kPersistentRecursive);
    CHECK(w.remove("/a", removed, 1));
    CHECK_FALSE(w.remove("/a", removed, 1));
    for (const WatcherType type : types) CHECK(w.contains("/a", type, 1) == (type != removed));
    w.data_changed("/a/b", sink.fn());
    CHECK(sink.take().empty() == (removed == WatcherType::kPersistentRecursive));
    CHECK(w.remove("/a", WatcherType::kAny, 1));
    CHECK(w.empty());
    CHECK(w.data.connection_count() + w.child.connection_count() == 0);
  }
}

TEST_CASE("one event is shared by all its watchers") {
  Watches w;
  Sink sink;
  for (ConnId conn = 1; conn <= 100; ++conn) w.data.add("/a", conn, WatchMode::kStandard);
  w.child.add("/a", 101, WatchMode::kStandard);
  w.child.add("/", 5, WatchMode::kStandard);
  w.deleted("/a", sink.fn());
  CHECK(sink.take().size() == 102);
  CHECK(sink.events == 3);  // one each for data watches, child watches and the parent
}
