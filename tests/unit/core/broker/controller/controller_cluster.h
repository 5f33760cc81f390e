// Controllers of several brokers on one in-memory ZooKeeper. Records the control requests sent to each broker.
#pragma once
#include <doctest/doctest.h>

#include "core/broker/controller/controller.h"
#include "core/broker/zk/registration.h"
#include "core/kafka/znode/paths.h"
#include "tests/unit/core/broker/fake_zk.h"
#include "tests/unit/core/broker/manual_executor.h"

namespace kz::broker::test {

using kz::test::FakeZk;
using kz::test::FakeZkSession;
using kz::test::ManualExecutor;

// The control requests that one broker received. They succeed unless the test sets stop_error.
struct ReceivedRequests {
  std::vector<ControlRequest> requests;
  kafka::ErrorCode stop_error = kafka::ErrorCode::kNone;
  kafka::BrokerLogReports log_reports;  // the response to a query, unless it is held; other logs are empty
  bool hold_reports = false;
  std::vector<BrokerChannel::ReportsDone> held_reports;
  bool silent = false;  // holds the responses to the empty queries, with which the controller confirms that it is alive
  std::vector<BrokerChannel::ReportsDone> held_confirmations;
  bool hold_leadership = false;  // holds the responses to LeaderAndIsr for the test
  std::vector<BrokerChannel::Done> held_leadership;
  template <class T>
  std::vector<T> all() const {
    std::vector<T> out;
    for (const ControlRequest& r : requests) {
      if (const T* one = std::get_if<T>(&r.body)) out.push_back(*one);
    }
    return out;
  }
};

class RecordingChannel final : public BrokerChannel {
 public:
  explicit RecordingChannel(ReceivedRequests& received) : received_(received) {}
  void send(ControlRequest request, Done done) override {
    LeadershipResult result;
    if (auto* l = std::get_if<LeaderAndIsrUpdate>(&request.body)) {
      for (const auto& p : l->partitions) result.partitions.push_back({p.tp, kafka::ErrorCode::kNone});
    } else if (auto* s = std::get_if<StopReplicaUpdate>(&request.body)) {
      for (const auto& p : s->partitions) result.partitions.push_back({p.tp, received_.stop_error});
    }
    const bool hold = received_.hold_leadership && std::holds_alternative<LeaderAndIsrUpdate>(request.body);
    received_.requests.push_back(std::move(request));
    if (hold) return received_.held_leadership.push_back(std::move(done));
    done(std::move(result));
  }
  void query_log_ends(std::set<TopicPartition> partitions, ReportsDone done) override {
    if (partitions.empty())
      return received_.silent ? received_.held_confirmations.push_back(std::move(done)) : done({});
    if (received_.hold_reports) return received_.held_reports.push_back(std::move(done));
    kafka::BrokerLogReports reports = received_.log_reports;
    for (const TopicPartition& tp : partitions) reports.try_emplace(tp, kafka::LogEnd());
    done(std::move(reports));
  }

 private:
  ReceivedRequests& received_;
};

// One broker process: its ZooKeeper session, registration and controller.
struct Member {
  Member(FakeZk& zk, ManualExecutor& executor, Rng& rng, std::map<BrokerId, ReceivedRequests>& received,
         BrokerId broker, int64_t election_wait_ms)
      : id(broker), session(zk), registration(session, executor, rng) {
    ControllerConfig config;
    config.broker_id = id;
    config.leader_election_wait_ms = election_wait_ms;
    Controller::Host host;
    host.channels = [&received](const zkdata::BrokerNode& to) {
      return std::make_unique<RecordingChannel>(received[to.id]);
    };
    host.reregister = [this](std::move_only_function<void(bool)> done) {
      registration.register_broker(node, 0, [d = std::move(done)](Fallible<int64_t> r) mutable { d(r.has_value()); });
    };
    controller = std::make_unique<Controller>(config, session, executor, rng, std::move(host));
    node.id = id;
    node.endpoints = {{"PLAINTEXT", "PLAINTEXT", "localhost", 9092 + id}};
  }
  void join() {
    registration.register_broker(node, 0, [this](Fallible<int64_t> e) {
      epoch = e.value_or(-1);
      if (e) controller->startup();
    });
  }
  BrokerId id;
  FakeZkSession session;
  Registration registration;
  std::unique_ptr<Controller> controller;
  zkdata::BrokerNode node;
  int64_t epoch = -2;
};

struct Cluster {
  ManualExecutor executor;
  FakeZk zk{executor};
  Rng rng{42};
  std::map<BrokerId, ReceivedRequests> received;
  FakeZkSession admin{zk};
  std::map<BrokerId, std::unique_ptr<Member>> members;
  int64_t election_wait_ms = 0;  // of the brokers that start from now on

  Cluster() {
    Registration paths(admin, executor, rng);
    bool ok = false;
    paths.ensure_paths([&](Fallible<void> r) { ok = r.has_value(); });
    executor.run();
    REQUIRE(ok);
  }
  Member& start(BrokerId id) {
    members[id] = std::make_unique<Member>(zk, executor, rng, received, id, election_wait_ms);
    members[id]->join();
    executor.run();
    return *members[id];
  }
  void put(const std::string& path, const std::string& data = {}) {
    admin.create(path, data, ZkMode::kPersistent, [](const ZkResult& r) { REQUIRE(r.ok()); });
    executor.run();
  }
  void create_topic(const std::string& name, std::vector<std::vector<BrokerId>> replicas, ConfigMap config = {}) {
    put(zkpath::config("topics", name), zkdata::encode_config(config));
    zkdata::TopicNode node;
    node.topic_id = kafka::Uuid::random(rng);
    for (size_t i = 0; i < replicas.size(); ++i) node.partitions[static_cast<int32_t>(i)].replicas = replicas[i];
    put(zkpath::topic(name), zkdata::encode_topic(node));
  }
  zkdata::PartitionStateNode state(const std::string& topic, int32_t partition) {
    const std::string path = zkpath::state({topic, partition});
    REQUIRE(zk.has(path));
    return *zkdata::decode_partition_state(zk.data(path), zk.stat(path).version);
  }
};

}  // namespace kz::broker::test
