// The parts of a ZooKeeper server, without a server.
#include <doctest/doctest.h>
#include <atomic>
#include <latch>
#include <thread>

#include "cmd/server/zookeeper/client_service.h"
#include "cmd/server/zookeeper/quorum_port.h"
#include "storage/zk/epoch_files.h"
#include "tests/sim/lib/sim_disk.h"
#include "tests/unit/net/socket_client.h"
#include "tests/unit/storage/watched_fs.h"
#include "tests/unit/storage/zk/workload.h"

namespace kz::server {
namespace {

struct ZkParts {
  static ZooKeeperOptions server_options() {
    ZooKeeperOptions options;
    options.config = zk::parse_zoo_config({"zoo.cfg", "dataDir=/data\nadmin.enableServer=false\n", "", "", ""}).value();
    options.config.client_port_address = "127.0.0.1";
    options.config.client_port = 0;
    return options;
  }
  ZkParts() { reactor.start_thread(); }
  ~ZkParts() {
    reactor.run_sync([this] {
      context.stop();
      driver.close();
      files.close();
      db.close();
    });
    reactor.stop();
    reactor.join();
  }
  // The peer has no role, so it produces no effects of its own.
  void recover() {
    reactor.run_sync([this] {
      driver.set_peer(std::make_unique<zab::QuorumPeer>(zab::PeerOptions{}, context.config.quorum,
                                                        files.recover().value(), files.committed()));
    });
  }

  sim::SimDisk disk{1};
  kz::test::ZkWorkload workload{1};
  net::Reactor reactor{"test"};
  ServerContext context{disk, reactor, server_options(), "test"};
  QuorumMonitor monitor{context.monitoring.metrics(), 0};
  ZkDatabase db{context};
  std::function<void(zab::Effect&)> on_effect;
  PeerDriver driver{context, monitor, std::ref(on_effect)};
  QuorumStorage files{context, db, driver, monitor};
};

TEST_CASE_FIXTURE(ZkParts, "DeadlineTimer fires at the earliest deadline, and can be armed again") {
  std::atomic<int> fired = 0;
  DeadlineTimer timer(reactor, [&] { ++fired; });
  for (const int round : {1, 2}) {
    reactor.run_sync([&] {
      for (const Duration delay : {net::test::kNever, Duration{}, net::test::kNever})
        timer.arm(reactor.now().mono + delay);
    });
    CHECK(net::test::eventually_on(reactor, [&] { return fired == round; }));
  }
}

TEST_CASE_FIXTURE(ZkParts, "ZkDatabase recovers the transactions that were queued when it was closed") {
  reactor.run_sync([&] {
    {
      ZkDatabase first(context);
      first.open_log(first.recover().value(), [](Zxid) {});
      for (Zxid zxid = 1; zxid <= 10; ++zxid) first.append(zxid, workload.next().payload);
      first.close();
    }
    CHECK(db.recover().value().last_zxid == 10);
    CHECK(db.state().tree.digest() == workload.model().tree.digest());
  });
}

TEST_CASE_FIXTURE(ZkParts, "ClientService responds to srvr with and without a pipeline") {
  recover();
  ClientService clients(context, db);
  zk::LogBroadcast broadcast;
  const auto srvr = [&] {
    net::test::SocketClient client(clients.port());
    client.write("srvr");
    return client.read(4096);
  };
  reactor.run_sync([&] { CHECK(clients.open({db.data_dir(), db.snapshots()}).has_value()); });
  CHECK(srvr().contains("not currently serving"));
  reactor.run_sync([&] { clients.start_serving(broadcast, {.mode = "leader"}); });
  CHECK(srvr().contains("Mode: leader"));
  reactor.run_sync([&] { clients.close(); });
  CHECK_FALSE(db.served());
}

TEST_CASE_FIXTURE(ZkParts, "PeerDriver runs nested effects last, and none after a fatal error") {
  recover();
  const auto commit_two = [](zab::QuorumPeer&, Zxid first, TimePoint, zab::Effects& out) {
    for (const Zxid zxid : {first, first + 1}) out.emplace_back(zab::Committed{zxid});
  };
  std::vector<Zxid> executed;
  on_effect = [&](zab::Effect& effect) {
    const Zxid zxid = std::get<zab::Committed>(effect).zxid;
    if (zxid == 1) driver.step(commit_two, 3);
    if (zxid == 3) context.fatal("test");
    executed.push_back(zxid);
  };
  reactor.run_sync([&] { driver.step(commit_two, 1); });
  CHECK(executed == std::vector<Zxid>{1, 2, 3});
}

TEST_CASE_FIXTURE(ZkParts, "QuorumStorage saves the leader's snapshot before the next election") {
  recover();
  bool durable = false;
  reactor.run_sync([&] {
    auto received = std::make_unique<zk::Database>();
    received->tree.set_last_zxid(5);
    files.install_snapshot(std::move(received));
    files.make_durable([&] { durable = true; });
    CHECK_FALSE(durable);
  });
  CHECK(net::test::eventually_on(reactor, [&] { return durable; }));
  CHECK(disk.exists("/data/version-2/snapshot.5"));
  CHECK(files.log_base() == 5);
}

TEST_CASE_FIXTURE(ZkParts, "QuorumStorage rejects epoch files that would violate the peer's invariants") {
  int64_t accepted = 0;
  SUBCASE("below the current epoch") { accepted = -1; }
  SUBCASE("too large for a zxid") { accepted = INT64_MAX; }
  REQUIRE(disk.create_directories("/data/version-2").has_value());
  REQUIRE(storage::zk::write_epoch(disk, "/data/version-2", storage::zk::kAcceptedEpoch, accepted).has_value());
  reactor.run_sync([&] {
    const auto recovered = files.recover();
    CHECK((!recovered && recovered.error().text().contains("The accepted epoch")));
  });
}

TEST_CASE_FIXTURE(ZkParts, "QuorumPort installs a snapshot only after its signature, and leaves the next packet") {
  recover();
  for (int i = 0; i < 10; ++i) workload.next();
  Buffer stream;
  zk::SnapshotWriter writer(workload.model().tree, workload.model().sessions, zk::SnapshotWriter::Form::kLearner);
  REQUIRE_FALSE(writer.step(stream, 1 << 20));
  const std::string trailer = net::test::framed(zab::kSnapshotSignature);
  reactor.run_sync([&] {
    QuorumPort port(context, db, files, driver, monitor, {}, [] {});
    zab::ReceiveSnapshot receive{10};
    port.execute(receive);
    CHECK(port.on_snapshot_bytes(1, stream.bytes()) == -1);
    CHECK(db.state().last_zxid() == 0);
    CHECK(port.on_snapshot_bytes(1, Slice::copy_of(trailer + "next").bytes()) == std::ssize(trailer));
    CHECK(db.state().last_zxid() == 10);
    CHECK(db.state().tree.digest() == workload.model().tree.digest());
  });
}

TEST_CASE("monitoring does not wait for a data directory that hangs") {
  sim::SimDisk disk{1};
  REQUIRE(disk.create_directories("/data/version-2"));
  REQUIRE(disk.open("/data/version-2/snapshot.7", storage::OpenMode::kCreateNew));
  kz::test::WatchedFs fs(disk);
  const auto opened = storage::zk::DataDir::open(fs, {.data_dir = "/data", .data_log_dir = "/data"});
  REQUIRE(opened);
  const storage::zk::DataDir& data_dir = **opened;
  std::latch responds(1);
  fs.before_list = [&] { responds.wait(); };

  EnvironmentReader reader(fs);
  zk::ServerEnvironment environment;
  for (const char* word : {"dirs", "conf", "lsnp"}) reader.refresh(environment, word, data_dir);
  CHECK(!environment.snapshot);

  responds.count_down();
  while (!environment.snapshot) {
    std::this_thread::yield();
    reader.refresh(environment, "lsnp", data_dir);
  }
  CHECK(environment.snapshot->first == 7);
}

}  // namespace
}  // namespace kz::server
