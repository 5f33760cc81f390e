// GroupCommit must not fail, lose or duplicate transactions when file descriptors are exhausted. It must not
// block the reactor.
#include "cmd/server/zookeeper/zookeeper_commit.h"

#include <doctest/doctest.h>

#include <atomic>

#include "storage/zk/txn_log_reader.h"
#include "tests/sim/lib/sim_disk.h"
#include "tests/unit/net/socket_client.h"
#include "tests/unit/storage/zk/workload.h"

using namespace kz;
using net::test::eventually;

namespace {

struct Server {
  Server() {
    reactor.start_thread();
    storage::zk::DataDirOptions options;
    options.data_dir = options.data_log_dir = "/data";
    data_dir = std::move(*storage::zk::DataDir::open(disk, options));
    reactor.run_sync([this] {
      commit = std::make_unique<server::GroupCommit>(
          reactor, *data_dir, config, metrics, [this](Zxid zxid) { durable = zxid; },
          [this](const std::string&) { failed = true; });
    });
  }
  ~Server() {
    reactor.run_sync([this] { commit.reset(); });
  }
  void append(int count, bool roll = false) {
    reactor.run_sync([&] {
      if (roll) commit->roll();
      for (int i = 0; i < count; ++i) commit->append(workload.next());
    });
  }
  std::vector<Zxid> logged() {
    std::vector<Zxid> zxids;
    auto reader = storage::zk::TxnLogReader::open(disk, data_dir->log_dir(), 1);
    REQUIRE(reader.has_value());
    for (auto next = reader->next(); next && *next; next = reader->next()) zxids.push_back((*next)->zxid);
    return zxids;
  }

  sim::SimDisk disk{1};
  zk::ZooConfig config;
  zk::Metrics metrics;
  test::ZkWorkload workload{1};
  net::Reactor reactor{"test"};
  std::unique_ptr<storage::zk::DataDir> data_dir;
  std::unique_ptr<server::GroupCommit> commit;
  std::atomic<Zxid> durable{0};
  std::atomic<bool> failed{false};
};

}  // namespace

TEST_CASE("opening the transaction log is retried while file descriptors are exhausted") {
  Server s;
  s.disk.fail_paths("/log.", Errc::kTooManyOpenFiles);
  s.append(3);
  const int64_t before = s.disk.operations();
  REQUIRE(eventually([&] { return s.disk.operations() > before + 2; }));  // it has tried more than once
  CHECK(s.durable == 0);
  s.append(2);
  s.disk.fail_paths("");
  CHECK(eventually([&] { return s.durable == 5; }));
  s.disk.fail_paths("/log.6", Errc::kTooManyOpenFiles);  // the next file, while the batch's first part is in this one
  s.append(1, true);
  s.disk.fail_paths("");
  CHECK(eventually([&] { return s.durable == 6; }));
  CHECK_FALSE(s.failed);
  CHECK(s.logged() == std::vector<Zxid>{1, 2, 3, 4, 5, 6});
}

TEST_CASE("the reactor never writes the transaction log, even if the disk has been fast") {
  Server s;
  for (Zxid zxid = 1; zxid <= 20; ++zxid) {
    std::atomic<Zxid> durable_after_flush{-1};
    s.reactor.run_sync([&] {
      s.commit->append(s.workload.next());
      // This task directly follows the flush, and so precedes any result from another thread.
      s.reactor.post([&] { durable_after_flush = s.durable.load(); });
    });
    REQUIRE(eventually([&] { return s.durable == zxid && durable_after_flush >= 0; }));
    CHECK(durable_after_flush == zxid - 1);
  }
}

TEST_CASE("transactions that waited for a file descriptor are written at shutdown") {
  Server s;
  s.disk.fail_paths("/log.", Errc::kTooManyOpenFiles);
  s.append(3);
  const int64_t before = s.disk.operations();
  REQUIRE(eventually([&] { return s.disk.operations() > before; }));
  s.disk.fail_paths("");
  s.reactor.run_sync([&] { s.commit->stop(); });
  CHECK(s.logged() == std::vector<Zxid>{1, 2, 3});
}
