// Which watchers receive which events, and what removeWatches removes. Source: ZKWatchManager.java @ release-3.9.5.
#include "core/client/zk/zk_watches.h"

#include <doctest/doctest.h>

namespace kz::client {
namespace {

using Kind = ZkWatches::Kind;
using zk::EventType;
using zk::KeeperCode;
using zk::WatcherType;

struct ZkWatchesFixture {
  ZkWatches watches;
  ZkWatches::Watcher one = std::make_shared<ZkWatches::WatchFn>([](auto&&...) {});
  ZkWatches::Watcher two = std::make_shared<ZkWatches::WatchFn>([](auto&&...) {});

  // Returns "1" for each event delivered to `one`, and "2" for each delivered to `two`.
  std::string fire(EventType type, const std::string& path) {
    std::vector<ZkWatches::Event> events;
    watches.fire(type, path, events);
    std::string delivered;
    for (const auto& e : events) {
      CHECK((e.type == type && e.path == path));
      delivered += e.watcher == one ? '1' : '2';
    }
    return delivered;
  }
  // The code, then the events' types.
  std::pair<KeeperCode, std::vector<EventType>> remove(const std::string& path, WatcherType type,
                                                       KeeperCode code = KeeperCode::kOk, bool local = false) {
    std::vector<ZkWatches::Event> events;
    const KeeperCode result = watches.remove(path, type, local, code, events);
    std::vector<EventType> types;
    for (const auto& e : events) types.push_back(e.type);
    return {result, types};
  }
};

TEST_CASE_FIXTURE(ZkWatchesFixture, "a watcher gets an event once, even if it has several watches on the path") {
  watches.add(Kind::kData, "/a", one);
  watches.add(Kind::kData, "/a", one);
  watches.add(Kind::kChild, "/a", one);
  watches.add(Kind::kChild, "/a", two);
  CHECK(fire(EventType::kNodeChildrenChanged, "/b").empty());
  CHECK(fire(EventType::kNodeDeleted, "/a") == "12");
  CHECK(fire(EventType::kNodeDeleted, "/a").empty());
}

TEST_CASE_FIXTURE(ZkWatchesFixture, "an event consumes only the watches of its kind") {
  watches.add(Kind::kData, "/a", one);
  watches.add(Kind::kChild, "/a", one);
  watches.add(Kind::kExists, "/b", two);
  CHECK(fire(EventType::kNodeDataChanged, "/a") == "1");
  CHECK(fire(EventType::kNodeDataChanged, "/a").empty());
  CHECK(fire(EventType::kNodeChildrenChanged, "/a") == "1");
  CHECK(fire(EventType::kNodeCreated, "/b") == "2");
  CHECK(fire(EventType::kNodeCreated, "/b").empty());
}

TEST_CASE_FIXTURE(ZkWatchesFixture, "persistent watches remain, and recursive ones match descendants") {
  watches.add(Kind::kPersistent, "/a", one);
  watches.add(Kind::kRecursive, "/a", two);
  CHECK(fire(EventType::kNodeDataChanged, "/a") == "12");
  CHECK(fire(EventType::kNodeDataChanged, "/a") == "12");
  CHECK(fire(EventType::kNodeCreated, "/a/b/c") == "2");
  CHECK(fire(EventType::kNodeCreated, "/ab").empty());
  watches.add(Kind::kRecursive, "/", one);
  CHECK(fire(EventType::kNodeDeleted, "/x/y") == "1");
  watches.add(Kind::kRecursive, "/a", one);
  CHECK(fire(EventType::kNodeDeleted, "/a/z") == "21");
}

TEST_CASE_FIXTURE(ZkWatchesFixture, "removing a watch notifies its watcher; removing a missing one fails") {
  CHECK(remove("/a", WatcherType::kAny).first == KeeperCode::kNoWatcher);
  watches.add(Kind::kData, "/a", one);
  CHECK(remove("/a", WatcherType::kChildren).first == KeeperCode::kNoWatcher);
  CHECK(remove("/a", WatcherType::kData) ==
        std::pair(KeeperCode::kOk, std::vector<EventType>{EventType::kDataWatchRemoved}));
  watches.add(Kind::kData, "/a", one);
  watches.add(Kind::kExists, "/a", one);
  watches.add(Kind::kChild, "/a", one);
  watches.add(Kind::kPersistent, "/a", one);
  watches.add(Kind::kRecursive, "/a", one);
  CHECK(remove("/a", WatcherType::kAny) ==
        std::pair(KeeperCode::kOk, std::vector<EventType>{EventType::kChildWatchRemoved, EventType::kDataWatchRemoved,
                                                          EventType::kPersistentWatchRemoved}));
  CHECK(fire(EventType::kNodeDeleted, "/a").empty());
}

TEST_CASE_FIXTURE(ZkWatchesFixture, "removing data watches leaves a persistent watch in place") {
  watches.add(Kind::kPersistent, "/a", one);
  CHECK(remove("/a", WatcherType::kData, KeeperCode::kConnectionLoss).first == KeeperCode::kNoWatcher);
  CHECK(remove("/a", WatcherType::kData).first == KeeperCode::kNoWatcher);
  CHECK(fire(EventType::kNodeDataChanged, "/a") == "1");
}

TEST_CASE_FIXTURE(ZkWatchesFixture, "persistent and recursive watches are removed separately") {
  watches.add(Kind::kPersistent, "/a", one);
  watches.add(Kind::kRecursive, "/a", two);
  CHECK(fire(EventType::kNodeChildrenChanged, "/a") == "1");
  CHECK(remove("/a", WatcherType::kPersistent, KeeperCode::kMarshallingError).first == KeeperCode::kMarshallingError);
  CHECK(remove("/a", WatcherType::kPersistent) ==
        std::pair(KeeperCode::kOk, std::vector<EventType>{EventType::kPersistentWatchRemoved}));
  CHECK(remove("/a", WatcherType::kPersistent).first == KeeperCode::kNoWatcher);
  CHECK(fire(EventType::kNodeDataChanged, "/a") == "2");
  CHECK(remove("/a", WatcherType::kPersistentRecursive).first == KeeperCode::kOk);
  CHECK(fire(EventType::kNodeDataChanged, "/a").empty());
}

TEST_CASE_FIXTURE(ZkWatchesFixture, "without the server only a local removal takes a watch away") {
  watches.add(Kind::kChild, "/a", one);
  CHECK(remove("/a", WatcherType::kAny, KeeperCode::kConnectionLoss).first == KeeperCode::kConnectionLoss);
  CHECK(remove("/a", WatcherType::kAny, KeeperCode::kConnectionLoss, true) ==
        std::pair(KeeperCode::kOk, std::vector<EventType>{EventType::kChildWatchRemoved}));
  CHECK(watches.empty(Kind::kChild));
}

}  // namespace
}  // namespace kz::client
