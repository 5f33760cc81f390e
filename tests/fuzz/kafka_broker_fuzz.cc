// Fuzzes a broker with state by sequences of well-formed requests: real handlers, coordinators, controller and logs, on
// a simulated disk and an in-memory ZooKeeper. The input is a program of four-byte steps (Program::step).
// Findings: a crash; a step that takes more CPU time or heap than its limit; a response that cannot be decoded.
#include <malloc.h>
#include <sys/time.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstdlib>

#include "core/base/check.h"
#include "core/broker/broker.h"
#include "core/broker/cluster_member.h"
#include "core/broker/kafka_apis.h"
#include "core/broker/replica/log_dir_moves.h"
#include "core/kafka/releases.h"
#include "storage/kafka/log_manager.h"
#include "storage/read_chain.h"
#include "tests/sim/lib/sim_disk.h"
#include "tests/unit/core/broker/api/any_message.h"
#include "tests/unit/core/broker/api/likely_values.h"
#include "tests/unit/core/broker/fake_zk.h"
#include "tests/unit/core/broker/manual_executor.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size);

namespace {

using namespace kz;
using namespace kz::broker;

constexpr size_t kStepsMax = 64;
constexpr size_t kRunRequestsMax = 256;  // the simulated disk copies a directory for each new segment
constexpr int kStepCpuSecondsMax = 20;   // CPU time: a busy machine does not cause findings
constexpr size_t kHeapGrowthMax = size_t{256} << 20;
constexpr int64_t kDiskBytes = int64_t{64} << 20;  // the simulated disk is on the heap

// Aborts the process if the scope takes too much CPU time.
class CpuLimit {
 public:
  CpuLimit() {
    std::signal(SIGVTALRM, [](int) {
      constexpr std::string_view kText = "a step exceeded its CPU time\n";
      [[maybe_unused]] const auto written = ::write(STDERR_FILENO, kText.data(), kText.size());
      std::abort();
    });
    arm(kStepCpuSecondsMax);
  }
  ~CpuLimit() { arm(0); }

 private:
  static void arm(int seconds) {
    const itimerval timer{{}, {seconds, 0}};
    ::setitimer(ITIMER_VIRTUAL, &timer, nullptr);
  }
};

// Zero under AddressSanitizer, where libFuzzer's -rss_limit_mb applies instead.
size_t heap_bytes() {
  const auto info = ::mallinfo2();
  return info.uordblks + info.hblkhd;
}

// Keeps the response, as the send queue of a client that does not read would.
struct KeptReply final : Reply {
  void send(Chain body) override {
    KZ_ASSERT_MSG(!std::exchange(done, true), "a request got two responses");
    frame = *storage::read_chain(body);
  }
  void send_no_response() override { KZ_ASSERT(!std::exchange(done, true)); }
  void close() override { KZ_ASSERT(!std::exchange(done, true)); }
  bool done = false;
  std::optional<Slice> frame;
};

// Broker 7, which is its own controller. Its limits are small, so that short programs reach them.
class FuzzedBroker {
 public:
  FuzzedBroker()
      : logs_(disk_, {.dirs = {"/data"},
                      .defaults = {},
                      .wall_ms = [this] { return executor_.now().wall_ms; },
                      .background = false}) {
    KZ_ASSERT(logs_.open().has_value());
    BrokerHost host;
    host.security.random = [](size_t n) { return std::string(n, 'r'); };
    host.limits = {.client_requests = 1 << 20,
                   .inter_broker_requests = 1 << 20,
                   .group_members = 1 << 18,
                   .offsets = 1 << 16,
                   .transactions = 1 << 14,
                   .quota_accounts = 1 << 12,
                   .fetch_sessions = 1 << 16,
                   .rewritten_batch = 4 << 20};
    host.submit_to_workers = [this](std::move_only_function<void()> job) {
      executor_.post(std::move(job));
      return true;
    };
    broker_ = std::make_unique<Broker>(configs_, logs_, 7, "cluster-id-0123456789a", std::move(host));
    moves_ = std::make_unique<LogDirMoves>(LogDirMovesConfig{}, broker_->replicas(), executor_,
                                           [](std::move_only_function<void()> job) { job(); });
    member_ = std::make_unique<ClusterMember>(*broker_, session_, executor_, rng_);
    Services services = member_->services();
    services.moves = moves_.get();
    apis_ = std::make_unique<KafkaApis>(std::move(services));
    Registration paths(session_, executor_, rng_);
    const auto must_succeed = [](Fallible<void> outcome) { KZ_ASSERT(outcome.has_value()); };
    paths.ensure_paths(must_succeed);
    executor_.run();
    member_->load_configs(must_succeed);
    executor_.run();
    KZ_ASSERT(logs_.load().has_value());
    member_->join({{"PLAINTEXT", "PLAINTEXT", "broker.example", 9092}}, must_succeed);
    executor_.run();
  }
  ~FuzzedBroker() {
    disconnect_all();
    member_->stop();
    session_.abandon();
  }

  // Each request uses a new connection, so it can run concurrently with requests that are still pending.
  std::shared_ptr<KeptReply> send(Slice frame) {
    auto reply = std::make_shared<KeptReply>();
    clients_.push_back(apis_->on_open({++last_connection_, "127.0.0.1", 50000, "PLAINTEXT"}));
    clients_.back()->on_request({std::move(frame), executor_.now(), &executor_, reply});
    executor_.run();
    return reply;
  }
  void disconnect_all() {
    for (const auto& client : std::exchange(clients_, {})) client->on_closed();
  }
  void enforce_retention() { logs_.enforce_retention(executor_.now()); }

  Now now() const { return executor_.now(); }
  void advance(Duration time) { executor_.advance(time); }
  int64_t broker_epoch() const { return member_->control_requests().broker_epoch(); }

 private:
  Rng rng_{1};
  sim::SimDisk disk_{1, kDiskBytes};
  storage::LogManager logs_;
  BrokerConfigs configs_{{{"broker.id", "7"},
                          {"zookeeper.connect", "localhost:2181"},
                          {"log.segment.bytes", "1048576"},  // a request may turn on preallocation
                          {"offsets.topic.segment.bytes", "1048576"},
                          {"transaction.state.log.segment.bytes", "1048576"},
                          {"offsets.topic.num.partitions", "1"},
                          {"offsets.topic.replication.factor", "1"},
                          {"transaction.state.log.num.partitions", "1"},
                          {"transaction.state.log.replication.factor", "1"},
                          {"transaction.state.log.min.isr", "1"},
                          {"group.initial.rebalance.delay.ms", "0"}}};
  kz::test::ManualExecutor executor_;  // its pending work may hold logs
  kz::test::FakeZk zk_{executor_};
  kz::test::FakeZkSession session_{zk_};
  std::unique_ptr<Broker> broker_;
  std::unique_ptr<LogDirMoves> moves_;
  std::unique_ptr<ClusterMember> member_;
  std::unique_ptr<KafkaApis> apis_;
  std::vector<std::shared_ptr<ClientSession>> clients_;
  ConnId last_connection_ = 0;
};

class Program {
 public:
  // Topic t has two partitions. With `tiny_segments` every batch starts a segment.
  explicit Program(bool tiny_segments) {
    kafka::CreateTopicsRequest create;
    create.timeout_ms = 1000;
    for (const char* name : {"t", "__consumer_offsets", "__transaction_state"}) {
      auto& topic = create.topics.emplace_back();
      topic.name = name;
      topic.num_partitions = topic.name == "t" ? 2 : 1;
      topic.replication_factor = 1;
    }
    if (tiny_segments) create.topics[0].configs.push_back({"segment.bytes", "100"});
    const auto created = call<kafka::CreateTopicsResponse>(create);
    KZ_ASSERT(created && created->topics.at(0).error_code == kafka::ErrorCode::kNone);
    likely_.topic_id = created->topics[0].topic_id;
    likely_.broker_epoch = node_.broker_epoch();
  }

  // The first byte selects an action; the others are its arguments.
  void step(uint8_t action, uint8_t a, uint8_t b, uint8_t c) {
    switch (action % 16) {
      case 0:  // a run of batches in sequence
        for (int i = 0; i <= b % 64 && sent_.size() < kRunRequestsMax; ++i)
          produce(a, batch_of(a, next_sequence_[a % 4]++, 1));
        break;
      case 1:  // a retry or a gap
        produce(a, batch_of(a, std::max(next_sequence_[a % 4] + 4 - b, 0), 1));
        break;
      case 2:
        produce(a, compressed_batch(b), c % 4 + 1);
        break;
      case 3:
        fetch(static_cast<int16_t>(a % 13), b, c);
        break;
      case 4:
        join_group(a);
        break;
      case 5:
        begin_transaction();
        break;
      case 6:
        node_.advance(ms(a * b));
        if (c % 2 == 0) node_.enforce_retention();
        break;
      case 7:
        node_.disconnect_all();
        break;
      default:
        random_request(static_cast<size_t>(a << 8 | b), static_cast<uint64_t>(action << 8 | c));
    }
  }

  void check_responses() const {
    for (const auto& [api, reply] : sent_) {
      if (!reply->frame) continue;
      Reader reader(*reply->frame);
      const auto& schema = *api.response.schema;
      KZ_ASSERT(kafka::decode_response_header(reader, schema.api_key, api.version).has_value());
      KZ_ASSERT_MSG(kafka::schema::decode_body(schema, api.response.value().get(), reader, api.version).has_value(),
                    schema.name);
      KZ_ASSERT_MSG(reader.at_end(), schema.name);
    }
  }

 private:
  using AnyMessage = broker::test::AnyMessage;
  using ApiAtVersion = broker::test::ApiAtVersion;

  // Returns the response if it arrives without advancing the clock.
  template <class Response, class Request>
  std::optional<Response> call(const Request& request, int16_t version = kafka::kMaxVersion34<Request>) {
    const auto reply = node_.send(kafka::encode_request(version, 1, "fuzz", request));
    sent_.emplace_back(ApiAtVersion{AnyMessage::of<Request>(), AnyMessage::of<Response>(), version}, reply);
    if (!reply->frame) return std::nullopt;
    Reader reader(*reply->frame);
    KZ_ASSERT(kafka::decode_response_header(reader, Response::kApiKey, version).has_value());
    return kafka::decode_body<Response>(reader, version).value();
  }

  Slice batch_of(uint8_t producer, int32_t sequence, size_t bytes) const {
    kafka::BatchBuilder builder({.producer_id = 1000 + producer % 4, .producer_epoch = 0, .base_sequence = sequence});
    builder.append(node_.now().wall_ms, as_bytes("k"), as_bytes(std::string(bytes, 'v')));
    return builder.finish();
  }

  // Up to 6 MiB of zeros, with sizes around the limits for inline validation and for rewriting.
  static Slice compressed_batch(uint8_t choice) {
    static std::array<Slice, 16> made;
    Slice& batch = made[choice % made.size()];
    if (batch.empty()) {
      constexpr size_t kSizes[] = {100, 100'000, 3 << 20, 6 << 20};
      kafka::BatchBuilder builder({.codec = static_cast<kafka::Codec>(1 + choice % 4)});
      builder.append(1'700'000'000'000, as_bytes("k"), as_bytes(std::string(kSizes[choice / 4 % 4], '\0')));
      batch = builder.finish();
    }
    return batch;
  }

  void produce(uint8_t partition, const Slice& batch, int copies = 1) {
    kafka::ProduceRequest request;
    request.acks = -1;
    request.timeout_ms = 1000;
    request.topic_data.push_back({"t", {}});
    for (int i = 0; i < copies; ++i) request.topic_data[0].partition_data.push_back({partition % 2, batch});
    call<kafka::ProduceResponse>(request);
  }

  void fetch(int16_t version, Offset offset, uint8_t options) {
    kafka::FetchRequest request;
    request.replica_id = -1;
    request.max_wait_ms = options & 1 ? INT32_MAX : 0;
    request.min_bytes = options & 2 ? INT32_MAX : 1;
    if (version >= 7 && (options & 4)) request.session_epoch = 0;
    request.topics.emplace_back().topic = "t";
    for (const int32_t index : {0, 1}) {
      auto& partition = request.topics[0].partitions.emplace_back();
      partition.partition = index;
      partition.fetch_offset = options & 8 ? offset : 0;
      partition.partition_max_bytes = INT32_MAX;
    }
    call<kafka::FetchResponse>(request, version);
  }

  void join_group(size_t metadata_kib) {
    kafka::JoinGroupRequest join;
    join.group_id = "g";
    join.session_timeout_ms = join.rebalance_timeout_ms = 10'000;
    join.protocol_type = "consumer";
    join.protocols.push_back({"range", Slice::copy_of(std::string(metadata_kib << 10, '\0'))});
    const auto joined = call<kafka::JoinGroupResponse>(join, 3);
    if (!joined) return;
    kafka::SyncGroupRequest sync;
    sync.group_id = "g";
    sync.generation_id = joined->generation_id;
    sync.member_id = likely_.member_id = joined->member_id;
    call<kafka::SyncGroupResponse>(sync, 0);
  }

  void begin_transaction() {
    kafka::InitProducerIdRequest init;
    init.transactional_id = "tx";
    init.transaction_timeout_ms = 10'000;
    const auto producer = call<kafka::InitProducerIdResponse>(init);
    if (!producer) return;
    kafka::AddPartitionsToTxnRequest add;
    add.transactional_id = "tx";
    add.producer_id = likely_.producer_id = producer->producer_id;
    add.producer_epoch = producer->producer_epoch;
    add.topics.push_back({"t", {0, 1}});
    call<kafka::AddPartitionsToTxnResponse>(add);
  }

  // Any version of any API, with values that mostly refer to what exists.
  void random_request(size_t which, uint64_t seed) {
    static const std::vector<ApiAtVersion> apis = [] {
      Rng rng(1);
      return broker::test::shuffled_apis(rng);
    }();
    const ApiAtVersion& api = apis[which % apis.size()];
    const auto& schema = *api.request.schema;
    const auto request = api.request.value();
    rng_ = Rng(seed << 16 | which);
    kafka::test::randomise(*schema.fields, request.get(), api.version, rng_, std::ref(likely_));
    sent_.emplace_back(api, node_.send(kafka::schema::encode_request(schema, request.get(), api.version, 1, "fuzz")));
  }

  FuzzedBroker node_;
  Rng rng_{0};
  broker::test::LikelyValues likely_{rng_};
  std::array<int32_t, 4> next_sequence_{};
  std::vector<std::pair<ApiAtVersion, std::shared_ptr<KeptReply>>> sent_;
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size < 5) return 0;
  const size_t heap_before = heap_bytes();
  Program program((data[0] & 1) != 0);
  for (size_t at = 1; at + 4 <= size && at < 4 * kStepsMax; at += 4) {
    const CpuLimit limit;
    program.step(data[at], data[at + 1], data[at + 2], data[at + 3]);
    KZ_ASSERT_MSG(heap_bytes() <= heap_before + kHeapGrowthMax, "the broker exceeded its heap limit");
  }
  program.check_responses();
  return 0;
}
