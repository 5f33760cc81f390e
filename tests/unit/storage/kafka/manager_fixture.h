// Creates LogManagers on a SimDisk that survives their restarts.
#pragma once
#include "storage/kafka/log_manager.h"
#include "tests/unit/storage/kafka/log_fixture.h"
#include "tests/unit/storage/watched_fs.h"

namespace kz::test {

struct ManagerFixture {
  sim::SimDisk disk{3};
  storage::FileSystem* fs = &disk;
  bool threads = false;
  int64_t wall = kTime;
  std::vector<std::string> failed;

  std::unique_ptr<storage::LogManager> manager(std::vector<std::string> dirs = {"/a", "/b"}) {
    storage::LogManagerOptions options;
    options.dirs = std::move(dirs);
    options.wall_ms = [this] { return wall; };
    options.seed = 5;
    options.background = threads;
    auto m = std::make_unique<storage::LogManager>(*fs, options);
    m->on_directory_failed = [this](const std::string& dir, const std::string&) { failed.push_back(dir); };
    return m;
  }
  std::unique_ptr<storage::LogManager> started(std::vector<std::string> dirs = {"/a", "/b"}) {
    auto m = manager(std::move(dirs));
    const auto opened = m->open();
    REQUIRE_MESSAGE(opened.has_value(), (opened ? "" : opened.error().text()));
    REQUIRE(m->load());
    return m;
  }
};

struct WatchedManagerFixture : ManagerFixture {
  WatchedManagerFixture() { fs = &watched; }
  WatchedFs watched{disk};
};

inline const kafka::Uuid kId = *kafka::Uuid::parse("AAAAAAAAAAEAAAAAAAAAAg");

inline std::shared_ptr<Log> make(storage::LogManager& m, const TopicPartition& tp) {
  REQUIRE(m.get_or_create(tp, {}, kId, true));
  return m.find_log(tp);
}

}  // namespace kz::test
