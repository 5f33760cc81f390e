// A complete single broker on an in-memory ZooKeeper and in-memory logs. Requests are passed as encoded bytes.
#pragma once
#include <doctest/doctest.h>

#include "core/broker/api/table.h"
#include "core/broker/cluster_member.h"
#include "core/broker/replica/log_dir_moves.h"
#include "core/kafka/message/all.h"
#include "core/kafka/znode/paths.h"
#include "tests/unit/core/broker/api/data_fixture.h"
#include "tests/unit/core/broker/fake_zk.h"

namespace kz::broker::test {

using kafka::ErrorCode;
using kz::test::FakeZk;
using kz::test::FakeZkSession;

template <class Req>
int16_t served_max_version() {
  return find_served_api(Req::kApiKey)->max_version;
}

inline const ConfigMap kSmall = {{"offsets.topic.num.partitions", "3"},
                                 {"offsets.topic.replication.factor", "1"},
                                 {"transaction.state.log.num.partitions", "3"},
                                 {"transaction.state.log.replication.factor", "1"},
                                 {"transaction.state.log.min.isr", "1"},
                                 {"group.initial.rebalance.delay.ms", "0"},
                                 {"num.partitions", "2"}};

// The znodes and logs survive crash_and_restart().
struct Node {
  explicit Node(ConfigMap properties = kSmall)
      : configs_of_restart([&] {
          ConfigMap all = properties;
          all["broker.id"] = "7";
          all["zookeeper.connect"] = "localhost:2181";
          return all;
        }()),
        data(std::move(properties)) {
    boot();
  }

  void boot() {
    session = std::make_unique<FakeZkSession>(zk);
    session->failing = failing_reads;
    const auto in_place = [](std::move_only_function<void()> job) { job(); };
    moves = std::make_unique<LogDirMoves>(LogDirMovesConfig{}, data.broker->replicas(), data.reactor, in_place);
    ClusterMember::Host host;
    host.on_config = [this] { ++config_notifications; };
    host.on_address_rates = [this] { ++address_rate_notifications; };
    host.run = run_control_requests;
    host.send_txn_verification = [this](BrokerId to, kafka::AddPartitionsToTxnRequest request,
                                        TransactionVerifier::ResponseHandler respond) {
      verifications.push_back({to, std::move(request), std::move(respond)});
    };
    member = std::make_unique<ClusterMember>(*data.broker, *session, data.reactor, rng, std::move(host));
    data.directory_failed = [this] { member->notify_log_dir_failure(); };
    Services services = member->services();
    services.moves = moves.get();
    services.find_host = [this](const std::string& name, std::move_only_function<void(bool)> found) {
      find_host ? find_host(name, std::move(found)) : found(true);
    };
    data.apis = std::make_unique<KafkaApis>(std::move(services));
    Registration paths(*session, data.reactor, rng);
    paths.ensure_paths([](Fallible<void> r) { REQUIRE(r.has_value()); });
    session->create("/cluster", "", ZkMode::kPersistent, [](const ZkResult&) {});
    session->create(zkpath::kClusterId, zkdata::encode_cluster_id(data.broker->cluster_id()), ZkMode::kPersistent,
                    [](const ZkResult&) {});
    data.reactor.run();
    bool joined = false;
    member->load_configs([&](Fallible<void> loaded) {
      REQUIRE(loaded.has_value());
      member->join({{"PLAINTEXT", "PLAINTEXT", "broker.example", 9092}},
                   [&](Fallible<void> r) { joined = r.has_value(); });
    });
    data.reactor.run();
    if (!joined) data.reactor.advance(ms(100));  // the restart fence has raised a leader epoch
    REQUIRE(joined);
    REQUIRE(member->controller().ready());
  }
  // Simulates SIGKILL and a restart that closes the previous session. Only znodes and logs survive.
  void crash_and_restart() {
    session->abandon();
    member.reset();
    moves.reset();
    session->close();
    data.broker.reset();
    data.sessions.clear();
    data.make_broker(configs_of_restart);
    boot();
  }

  template <class Res, class Req>
  Res call(const Req& request, int16_t version = served_max_version<Req>(), ConnId conn = 1) {
    const std::shared_ptr<RequestOutcome> outcome = data.send(request, version, "test", conn);
    data.reactor.run();
    return DataFixture::decode<Res>(*outcome, version);
  }
  kafka::CreateTopicsResponse::CreatableTopicResult create(const std::string& name, int32_t partitions = 1,
                                                           int16_t factor = 1, ConfigMap config = {},
                                                           bool validate_only = false, int16_t version = 7) {
    kafka::CreateTopicsRequest request;
    request.timeout_ms = 1000;
    request.validate_only = validate_only;
    auto& topic = request.topics.emplace_back();
    topic.name = name;
    topic.num_partitions = partitions;
    topic.replication_factor = factor;
    for (const auto& [key, value] : config) topic.configs.push_back({key, value});
    auto response = call<kafka::CreateTopicsResponse>(request, version);
    REQUIRE(response.topics.size() == 1);
    return response.topics[0];
  }

  // A request to the transaction coordinator on another broker.
  struct SentVerification {
    BrokerId to;
    kafka::AddPartitionsToTxnRequest request;
    TransactionVerifier::ResponseHandler respond;
  };
  std::deque<SentVerification> verifications;

  Rng rng{3};
  BrokerConfigs configs_of_restart;
  DataFixture data;
  FakeZk zk{data.reactor};
  std::unique_ptr<FakeZkSession> session;
  std::unique_ptr<ClusterMember> member;
  std::unique_ptr<LogDirMoves> moves;
  decltype(FakeZkSession::failing) failing_reads;  // applies from the next start
  int config_notifications = 0, address_rate_notifications = 0;
  decltype(Services::find_host) find_host;                  // if empty, every host name resolves
  decltype(ClusterMember::Host::run) run_control_requests;  // applies from the next start
};

inline std::string text(const std::optional<std::string>& s) { return s.value_or("<null>"); }

}  // namespace kz::broker::test
