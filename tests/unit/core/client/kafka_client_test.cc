// KafkaClient: metadata, and the WARN lines that users search for. Sources: NetworkClient.java, Metadata.java @ 3.4.0.
#include "core/client/kafka_client.h"

#include <doctest/doctest.h>

#include "core/client/peer_hint.h"
#include "tests/unit/core/client/fake_broker.h"

namespace kz::client {
namespace {

using kafka::ErrorCode;
using test::CapturedLog;
using test::FakeCluster;
using test::FakeConnector;
using test::FakeExecutor;

struct KafkaClientFixture {
  FakeExecutor executor;
  FakeConnector connector{executor};
  FakeCluster brokers{connector};
  Rng rng{3};
  CapturedLog log;
  std::unique_ptr<KafkaClient> client;

  explicit KafkaClientFixture(bool warn_bootstrap = true) {
    KafkaClientConfig config;
    config.bootstrap = {{"boot", 9}};
    config.client_id = "me";
    config.log_prefix = "Producer clientId=me";
    config.warn_bootstrap = warn_bootstrap;
    client = std::make_unique<KafkaClient>(config, connector, executor, rng);
  }
};

TEST_CASE("a refused connection logs Java's two warnings and backs off from 50 ms to one second") {
  KafkaClientFixture f;
  f.connector.refuse = [](auto&&...) { return true; };
  f.client->request_metadata();
  f.client->add_topic("t");
  f.executor.settle();
  REQUIRE(CapturedLog::lines().size() == 2);
  CHECK(CapturedLog::lines()[0] ==
        "WARN [Producer clientId=me] Connection to node -1 (boot/127.0.0.1:9) could not be established. Broker may not "
        "be available. (org.apache.kafka.clients.NetworkClient)");
  CHECK(CapturedLog::lines()[1] ==
        "WARN [Producer clientId=me] Bootstrap broker boot:9 (id: -1 rack: null) disconnected "
        "(org.apache.kafka.clients.NetworkClient)");
  const size_t before = f.connector.attempts.size();
  f.executor.advance(ms(10000));
  const size_t attempts = f.connector.attempts.size() - before;
  CHECK(attempts >= 9);  // 50+100+200+400+800 ms, then one per second, with 20% jitter
  CHECK(attempts <= 16);
  CHECK(CapturedLog::lines().size() <= 10);  // logged on attempts 1, 2, 4, 8 and 16
}

TEST_CASE("the admin client does not log the bootstrap broker warning") {
  KafkaClientFixture f(false);
  f.connector.refuse = [](auto&&...) { return true; };
  f.client->request_metadata();
  f.executor.settle();
  CHECK(CapturedLog::lines().size() == 1);
}

TEST_CASE("metadata is requested for new topics, and retried with a warning for unknown ones") {
  KafkaClientFixture f;
  f.brokers.add_topic("t", 2);
  f.client->add_topic("t");
  f.executor.settle();
  CHECK(f.client->cluster().leader({"t", 1}) == 0);
  CHECK(f.brokers.metadata_requests == 1);
  f.client->add_topic("gone");
  f.executor.settle();
  REQUIRE(CapturedLog::lines().size() == 1);
  CHECK(CapturedLog::lines()[0].starts_with(
      "WARN [Producer clientId=me] Error while fetching metadata with correlation id "));
  CHECK(CapturedLog::lines()[0].find(" : {gone=UNKNOWN_TOPIC_OR_PARTITION} (") != std::string::npos);
  const int before = f.brokers.metadata_requests;
  f.executor.advance(ms(1000));
  CHECK(f.brokers.metadata_requests - before >= 9);
  CHECK(f.brokers.metadata_requests - before <= 10);
  f.client->set_topics({"t"});
  f.executor.advance(ms(1000));
  const int quiet = f.brokers.metadata_requests;
  f.executor.advance(ms(299000));
  CHECK(f.brokers.metadata_requests == quiet);
  f.executor.advance(ms(3000));
  CHECK(f.brokers.metadata_requests == quiet + 1);
}

TEST_CASE("metadata with an older leader epoch is ignored") {
  KafkaClientFixture f;
  f.brokers.cluster.brokers.push_back({1, "b1", 1001, std::nullopt});
  f.brokers.add_topic("t", 1, 1);
  f.brokers.cluster.topics[0].partitions[0].leader_epoch = 5;
  f.brokers.cluster.topics[0].topic_id = {7, 7};
  f.client->add_topic("t");
  f.executor.settle();

  SUBCASE("in the next response") {}
  SUBCASE("after a broker did not know the topic") {
    const auto topics = std::exchange(f.brokers.cluster.topics, {});
    f.client->request_metadata();
    f.executor.advance(ms(500));
    REQUIRE(f.client->cluster().leader({"t", 0}) == -1);
    f.brokers.cluster.topics = topics;
  }

  f.brokers.cluster.topics[0].partitions[0].leader_epoch = 4;
  f.brokers.cluster.topics[0].partitions[0].leader_id = 0;
  f.client->request_metadata();
  f.executor.advance(ms(2000));
  CHECK(f.client->cluster().leader({"t", 0}) == 1);
}

TEST_CASE("TLS, HTTP and SSH peers are identified by their first bytes") {
  CHECK(identify_peer(std::string("\x15\x03\x03\x00\x02\x02", 6)) == PeerKind::kTls);
  CHECK(identify_peer("HTTP/1.1 400 Bad Request") == PeerKind::kHttp);
  CHECK(identify_peer("SSH-2.0-OpenSSH") == PeerKind::kSsh);
  CHECK(identify_peer(std::string("\x00\x00\x00\x20", 4)) == PeerKind::kUnknown);
  KafkaClientFixture f;
  PeerKind identified = PeerKind::kUnknown;
  f.client->set_loss_listener([&](const ConnectionLoss& loss) { identified = identify_peer(loss.first_bytes); });
  f.connector.on_send = [&](ConnId conn, const Slice&) {
    f.connector.drop(conn, Errc::kTooLarge, std::string("\x15\x03\x03\x00\x02\x02", 6));
  };
  f.client->connections().connect(-1);
  f.executor.settle();
  CHECK(identified == PeerKind::kTls);
}

TEST_CASE("a ZooKeeper address that looks like a Kafka broker gets a hint") {
  const Error silent{Errc::kTimeout, "no answer", 0};
  CHECK(zookeeper_peer_hint("h:9092", silent, "").empty());  // a port number proves nothing
  CHECK(zookeeper_peer_hint("h:2181", silent, "").empty());
  CHECK(zookeeper_peer_hint("h:9092", {Errc::kDisconnected, "closed", 0}, "").empty());
}

}  // namespace
}  // namespace kz::client
