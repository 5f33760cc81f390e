// DevCluster: its data directory, start and stop on real ports, and startup errors.
#include "cmd/dev/cluster/dev_cluster.h"

#include <doctest/doctest.h>

#include "tests/unit/net/socket_client.h"
#include "tests/unit/temp_dir.h"

using namespace kz;
using namespace kz::dev;
using kz::test::TempDir;
using net::test::SocketClient;

namespace {

storage::FileSystem& fs() { return storage::posix_fs(); }

DevOptions options_in(const std::string& directory) {
  DevOptions options;
  options.data_dir = directory;
  options.port = options.zookeeper_port = 0;
  return options;
}

auto prepare(const std::string& directory, bool fresh, int brokers = 1) {
  DevOptions options = options_in(directory);
  options.fresh = fresh;
  options.brokers = brokers;
  return prepare_directory(options);
}

// Returns the response to a Metadata v1 request for no topics.
std::string metadata(uint16_t port) {
  SocketClient client(port);
  client.write(net::test::framed(std::string("\0\3\0\1\0\0\0\7\0\1x\0\0\0\0", 15)));
  std::string response = client.read_frame();
  REQUIRE(response.size() > 12);
  return response;
}
// Whether it names broker 0 as controller.
bool has_controller(uint16_t port) {
  const std::string response = metadata(port);
  return response.substr(response.size() - 8, 4) == std::string(4, '\0');
}
int brokers_known(uint16_t port) { return metadata(port)[7]; }

}  // namespace

TEST_CASE("only an empty directory or one that kz dev has created is accepted") {
  TempDir dir;
  const std::string path = dir.path + "/d";
  {
    auto first = prepare(path, false);
    REQUIRE(first);
    auto second = prepare(path, false);
    REQUIRE_FALSE(second);
    CHECK(second.error().text().find(path + " is in use") == 0);
  }
  REQUIRE(fs().write_atomically(path + "/old", "x"));
  CHECK(prepare(path, false));
  CHECK(fs().exists(path + "/old"));
  CHECK(prepare(path, true));
  CHECK_FALSE(fs().exists(path + "/old"));

  const std::string project = dir.path + "/project";
  REQUIRE(fs().create_directories(project + "/kafka"));
  CHECK_FALSE(prepare(project, false));
  CHECK_FALSE(prepare(project, true));
  CHECK(fs().exists(project + "/kafka"));
  CHECK_FALSE(fs().exists(project + "/.kz-dev"));
}

TEST_CASE("the dev server elects a controller, stops and restarts with the same data") {
  TempDir dir;
  std::string cluster;
  for (int round = 0; round < 2; ++round) {
    auto dev = DevCluster::start(options_in(dir.path + "/d"));
    REQUIRE_MESSAGE(dev, dev.error().text());
    CHECK((*dev)->snapshot().brokers.front().id == 0);
    CHECK(net::test::eventually([&] { return has_controller((*dev)->snapshot().brokers.front().port); }));
    SocketClient zk((*dev)->snapshot().zookeepers.front().port);
    zk.write("ruok");
    CHECK(zk.read(10) == "imok");
    const auto meta = fs().read_file(dir.path + "/d/kafka/meta.properties");
    REQUIRE(meta);
    const std::string id = meta->substr(meta->find("cluster.id"), 33);
    if (round > 0) CHECK(id == cluster);
    cluster = id;
    dev->reset();
    CHECK(fs().exists(dir.path + "/d/kafka/.kafka_cleanshutdown"));
    CHECK_FALSE(fs().exists(dir.path + "/d/kafka/.kz_zookeeper_session"));
  }
}

TEST_CASE("one of three brokers can be stopped or killed, and restarts with its port and data") {
  TempDir dir;
  DevOptions options = options_in(dir.path + "/d");
  options.brokers = 3;
  auto dev = DevCluster::start(options);
  REQUIRE_MESSAGE(dev, dev.error().text());
  const auto before = (*dev)->snapshot().brokers;
  REQUIRE(before.size() == 3);
  for (const ServerStatus& b : before) CHECK(brokers_known(b.port) == 3);
  for (const auto end : {Action::kStop, Action::kKill}) {
    const bool clean = end == Action::kStop;
    REQUIRE((*dev)->apply(end, before[1]));
    CHECK_FALSE((*dev)->snapshot().brokers[1].running());
    CHECK(fs().exists(dir.path + "/d/kafka-1/.kafka_cleanshutdown") == clean);
    const auto started = (*dev)->apply(Action::kStart, before[1]);
    REQUIRE_MESSAGE(started, started.error().text());
    CHECK((*dev)->snapshot().brokers[1].running());
    CHECK((*dev)->snapshot().brokers[1].port == before[1].port);
    CHECK(brokers_known(before[1].port) == 3);
  }
}

TEST_CASE("a data directory cannot be reopened with a different broker count") {
  TempDir dir;
  const std::string path = dir.path + "/d";
  CHECK(prepare(path, false, 3));
  CHECK(prepare(path, false, 3));
  const auto other = prepare(path, false, 1);
  REQUIRE_FALSE(other);
  CHECK(other.error().text().find("--brokers 3 opens it") != std::string::npos);
  CHECK(prepare(path, true, 1));
  REQUIRE(fs().create_directories(path + "/kafka"));
  CHECK(prepare(path, false, 1));
  CHECK_FALSE(prepare(path, false, 2));
}

TEST_CASE("the error for a port in use names the port") {
  TempDir dir;
  auto dev = DevCluster::start(options_in(dir.path + "/d"));
  REQUIRE_MESSAGE(dev, dev.error().text());
  DevOptions taken = options_in(dir.path + "/e");
  taken.port = (*dev)->snapshot().brokers.front().port;
  auto second = DevCluster::start(taken);
  REQUIRE_FALSE(second);
  CHECK(second.error().text().find(std::to_string(taken.port)) != std::string::npos);
  CHECK(second.error().text().find('\n') == std::string::npos);
  taken = options_in(dir.path + "/f");
  taken.zookeeper_port = (*dev)->snapshot().zookeepers.front().port;
  auto third = DevCluster::start(taken);
  REQUIRE_FALSE(third);
  CHECK(third.error().text().find(std::to_string(taken.zookeeper_port)) != std::string::npos);
}

TEST_CASE("a mismatched broker id or cluster id is rejected with Kafka's message") {
  TempDir dir;
  {
    REQUIRE(DevCluster::start(options_in(dir.path + "/d")));
  }
  DevOptions other = options_in(dir.path + "/d");
  other.config.add("test", config::ConfigMap{{"broker.id", "5"}});
  const auto wrong_id = DevCluster::start(other);
  REQUIRE_FALSE(wrong_id);
  CHECK(wrong_id.error().text().find("Configured broker.id 5 doesn't match stored broker.id") != std::string::npos);
  REQUIRE(fs().remove_tree(dir.path + "/d/zookeeper"));
  const auto wrong_cluster = DevCluster::start(options_in(dir.path + "/d"));
  REQUIRE_FALSE(wrong_cluster);
  CHECK(wrong_cluster.error().text().find("doesn't match stored clusterId") != std::string::npos);
}
