// A broker with a manually driven reactor and an in-memory log store. Requests are passed as encoded bytes and
// responses are decoded. Time advances only when the test says so.
#pragma once
#include <doctest/doctest.h>

#include <algorithm>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/broker/broker.h"
#include "core/broker/kafka_apis.h"
#include "core/kafka/header.h"
#include "core/kafka/record/builder.h"
#include "tests/unit/core/broker/api/fake_log.h"

namespace kz::broker::test {

class SteppedExecutor final : public Executor {
 public:
  void post(Work work) override { posted_.push_back(std::move(work)); }
  TimerId at(TimePoint when, Work work) override {
    timers_.push_back({++next_, when, std::move(work)});
    return next_;
  }
  void cancel(TimerId id) override {
    std::erase_if(timers_, [&](const Timer& t) { return t.id == id; });
  }
  Now now() const override { return now_; }
  // Each call advances the result by time_per_clock_read, so that measured handler time can be nonzero.
  TimePoint clock() const override { return now_.mono + time_per_clock_read * ++clock_reads_; }
  Duration time_per_clock_read{};

  // Runs posted tasks, including those that they post. Returns how many ran.
  int run() {
    int n = 0;
    for (; !posted_.empty(); ++n) {
      Work work = std::move(posted_.front());
      posted_.pop_front();
      work();
    }
    return n;
  }
  // Runs one posted task. Returns false if there is none.
  bool step() {
    if (posted_.empty()) return false;
    Work work = std::move(posted_.front());
    posted_.pop_front();
    work();
    return true;
  }
  void advance(Duration d) {
    run();
    now_.mono = now_.mono + d;
    now_.wall_ms += std::chrono::duration_cast<std::chrono::milliseconds>(d).count();
    while (true) {
      const auto due = std::ranges::find_if(timers_, [&](const Timer& t) { return t.when <= now_.mono; });
      if (due == timers_.end()) break;
      Work work = std::move(due->work);
      timers_.erase(due);
      work();
      run();
    }
  }
  size_t timers() const { return timers_.size(); }
  // Drops all pending tasks and timers, as a reactor does when it stops.
  void forget() {
    posted_.clear();
    timers_.clear();
  }

 private:
  struct Timer {
    TimerId id;
    TimePoint when;
    Work work;
  };
  std::deque<Work> posted_;
  std::vector<Timer> timers_;
  TimerId next_ = 0;
  mutable int64_t clock_reads_ = 0;
  Now now_{{1000000000}, 1700000000000};
};

// The outcome of a request.
struct RequestOutcome {
  std::optional<Slice> frame;
  bool last = false;  // the connection closes after this response
  bool no_response = false;
  bool closed = false;
  bool next_may_start = false;
  Duration rest{};  // how long the connection is muted after the response
  bool pending() const { return !frame && !no_response && !closed; }
};

class TestReply final : public Reply {
 public:
  explicit TestReply(std::shared_ptr<RequestOutcome> outcome) : outcome_(std::move(outcome)) {}
  void allow_pipelining() override { outcome_->next_may_start = true; }
  void throttle(Duration time) override { outcome_->rest = time; }
  void send(Chain body) override {
    REQUIRE(outcome_->pending());
    Slice whole = Slice::allocate(body.size());
    size_t at = 0;
    for (const auto& piece : body.pieces()) {
      const Slice& s = std::get<Slice>(piece);
      std::memcpy(whole.mutable_bytes().data() + at, s.data(), s.size());
      at += s.size();
    }
    outcome_->frame = std::move(whole);
  }
  void send_last(Chain body) override {
    send(std::move(body));
    outcome_->last = true;
  }
  void send_no_response() override {
    REQUIRE(outcome_->pending());
    outcome_->no_response = true;
  }
  void close() override {
    REQUIRE(outcome_->pending());
    outcome_->closed = true;
  }

 private:
  std::shared_ptr<RequestOutcome> outcome_;
};

class DataFixture {
 public:
  static constexpr BrokerId kSelf = 7;

  explicit DataFixture(ConfigMap properties = {}, TopicAdmin* topics = nullptr)
      : configs_([&] {
          properties["broker.id"] = "7";
          properties["zookeeper.connect"] = "localhost:2181";
          return properties;
        }()) {
    make_broker(configs_);
    apis = std::make_unique<KafkaApis>(Services{.broker = *broker, .topics = topics});
    broker->apply_metadata(cluster());
  }
  void make_broker(BrokerConfigs& configs) {
    BrokerHost host;
    host.security.random = [](size_t n) { return std::string(n, 'r'); };
    host.security.authorizer = *authorizer_config(configs);
    host.on_directory_failed = [this] {
      if (directory_failed) directory_failed();
    };
    broker = std::make_unique<Broker>(configs, store, kSelf, "cluster-id-0123456789a", std::move(host));
  }

  // Creates a topic led by this broker and adds it to the metadata image.
  void make_topic(const std::string& name, int32_t partitions, kafka::Uuid id = {1, 2},
                  std::vector<BrokerId> isr = {kSelf}, LeaderEpoch epoch = 0) {
    LeaderAndIsrUpdate leadership;
    leadership.controller_id = kSelf;
    MetadataUpdate update = cluster();
    auto& topic = update.topics.emplace_back();
    topic.name = name;
    topic.id = id;
    for (int32_t p = 0; p < partitions; ++p) {
      leadership.partitions.push_back({{name, p}, id, 0, kSelf, epoch, isr, 0, isr, true});
      topic.partitions.emplace_back(p, PartitionInfo{kSelf, epoch, 0, 0, isr, isr, {}});
    }
    const LeadershipResult result = broker->become_leader_or_follower(leadership);
    for (const auto& p : result.partitions) REQUIRE(p.code == kafka::ErrorCode::kNone);
    broker->apply_metadata(update);
  }
  MetadataUpdate cluster() const {
    MetadataUpdate update;
    update.controller_id = kSelf;
    update.live_brokers.push_back({kSelf, {{"PLAINTEXT", "PLAINTEXT", "broker.example", 9092}}, std::nullopt, 1});
    return update;
  }
  // Makes `peer` and this broker the live brokers, until the next make_topic().
  void register_peer(BrokerId peer) {
    MetadataUpdate update = cluster();
    update.live_brokers.push_back({peer, {{"PLAINTEXT", "PLAINTEXT", "peer.example", 9092}}, std::nullopt, 1});
    broker->apply_metadata(update);
  }

  template <class Req>
  std::shared_ptr<RequestOutcome> send(const Req& request, int16_t version,
                                       std::optional<std::string_view> client = "test", ConnId conn = 1) {
    return send_frame(kafka::encode_request(version, 42, client, request), conn);
  }
  std::shared_ptr<RequestOutcome> send_frame(Slice frame, ConnId conn = 1) {
    auto outcome = std::make_shared<RequestOutcome>();
    session(conn).on_request({std::move(frame), reactor.now(), &reactor, std::make_shared<TestReply>(outcome)});
    return outcome;
  }
  ClientSession& session(ConnId conn) {
    auto& session = sessions[conn];
    if (!session) session = apis->on_open({conn, "127.0.0.1", 50000, "PLAINTEXT"});
    return *session;
  }
  template <class Res>
  static Res decode(const RequestOutcome& outcome, int16_t version) {
    REQUIRE(outcome.frame.has_value());
    Reader reader(*outcome.frame);
    const auto correlation = kafka::decode_response_header(reader, Res::kApiKey, version);
    REQUIRE(correlation.has_value());
    CHECK(*correlation == 42);
    auto response = kafka::decode_body<Res>(reader, version);
    REQUIRE(response.has_value());
    CHECK(reader.at_end());
    return std::move(*response);
  }
  // Sends a request and requires an immediate response.
  template <class Res, class Req>
  Res call(const Req& request, int16_t version, std::optional<std::string_view> client = "test", ConnId conn = 1) {
    return decode<Res>(*send(request, version, client, conn), version);
  }

  static Slice batch(std::initializer_list<std::string_view> values, int64_t timestamp = 1700000000000) {
    kafka::BatchBuilder builder;
    for (const std::string_view v : values) builder.append(timestamp, std::nullopt, as_bytes(v));
    return builder.finish();
  }

  SteppedExecutor reactor;
  FakeStore store;

 private:
  BrokerConfigs configs_;

 public:
  std::function<void()> directory_failed;
  std::unique_ptr<Broker> broker;
  std::unique_ptr<KafkaApis> apis;
  std::map<ConnId, std::shared_ptr<ClientSession>> sessions;  // must not outlive the broker
};

}  // namespace kz::broker::test
