// Transaction verification (KIP-890), with the coordinator on this broker and on another one.
#include "core/kafka/internal_topics.h"
#include "core/kafka/record/builder.h"
#include "tests/unit/core/broker/member_node.h"

namespace kz::broker::test {
namespace {

// A broker with the topic t, and an initialized transactional producer.
struct VerifyingNode : Node {
  using PendingResponse = std::shared_ptr<RequestOutcome>;
  static constexpr int16_t kProduceVersion = 11;
  static constexpr BrokerId kPeer = 8;

  VerifyingNode() {
    data.broker->enable_metrics();
    create("t", 2);
    create("__consumer_offsets", 1);
    create("__transaction_state", 1);
    for (const int32_t p : {0, 1}) log(p).sequences.emplace();
    data.store.log("__consumer_offsets", 0).sequences.emplace();
    init();
  }
  FakeLog& log(int32_t partition = 0) { return data.store.log("t", partition); }

  // Names another broker as the coordinator in the metadata. The local coordinator keeps working.
  void move_coordinator(LeaderEpoch epoch = 0) {
    MetadataUpdate update = data.cluster();
    update.live_brokers.push_back({kPeer, {{"PLAINTEXT", "PLAINTEXT", "peer.example", 9092}}, std::nullopt, 1});
    auto& topic = update.topics.emplace_back();
    topic.name = kafka::kTransactionsTopic;
    topic.id = data.broker->image()->topic(kafka::kTransactionsTopic)->id;
    topic.partitions.emplace_back(0, PartitionInfo{kPeer, epoch, 0, 0, {kPeer}, {kPeer}, {}});
    data.broker->apply_metadata(update);
  }
  // Completes the oldest request to that broker.
  void respond_with(Result<kafka::AddPartitionsToTxnResponse> response) {
    REQUIRE(!verifications.empty());
    auto respond = std::move(verifications.front().respond);
    verifications.pop_front();
    respond(std::move(response));
    data.reactor.run();
  }
  void respond_to_all(ErrorCode code) {
    REQUIRE(!verifications.empty());
    kafka::AddPartitionsToTxnResponse response;
    for (const auto& transaction : verifications.front().request.transactions) {
      response.results_by_transaction.push_back({transaction.transactional_id, {}});
      for (const auto& topic : transaction.topics) {
        auto& out = response.results_by_transaction.back().topic_results.emplace_back();
        out.name = topic.name;
        for (const int32_t p : topic.partitions) out.results.push_back({p, code});
      }
    }
    respond_with(std::move(response));
  }

  void init() {
    kafka::InitProducerIdRequest request;
    request.transactional_id = id;
    request.transaction_timeout_ms = 60'000;
    const auto response = call<kafka::InitProducerIdResponse>(request);
    REQUIRE(response.error_code == ErrorCode::kNone);
    producer = {response.producer_id, response.producer_epoch};
  }
  // AddPartitionsToTxn as a broker sends it.
  std::vector<ErrorCode> add(bool verify_only, std::vector<int32_t> partitions = {0}, const char* topic = "t",
                             int16_t version = 5) {
    kafka::AddPartitionsToTxnRequest request;
    request.transactions.push_back({id, producer.id, producer.epoch, verify_only, {{topic, std::move(partitions)}}});
    const auto response = call<kafka::AddPartitionsToTxnResponse>(request, version);
    std::vector<ErrorCode> codes;
    for (const auto& p : response.results_by_transaction.at(0).topic_results.at(0).results) {
      codes.push_back(p.error_code);
    }
    return codes;
  }
  void abort() {
    const kafka::EndTxnRequest request{id, producer.id, producer.epoch, false};
    REQUIRE(call<kafka::EndTxnResponse>(request).error_code == ErrorCode::kNone);
  }
  kafka::ProduceRequest produce_request(int32_t sequence, int32_t partition = 0) const {
    kafka::BatchBuilder builder({.producer_id = producer.id,
                                 .producer_epoch = producer.epoch,
                                 .base_sequence = sequence,
                                 .transactional = true});
    builder.append(1, std::nullopt, as_bytes("v"));
    kafka::ProduceRequest request;
    request.transactional_id = id;
    request.acks = -1;
    request.timeout_ms = 1000;
    request.topic_data.push_back({"t", {{partition, builder.finish()}}});
    return request;
  }
  PendingResponse send_batch(int32_t sequence = 0, int32_t partition = 0, ConnId conn = 2,
                             int16_t version = kProduceVersion) {
    PendingResponse outcome = data.send(produce_request(sequence, partition), version, "test", conn);
    data.reactor.run();
    return outcome;
  }
  static ErrorCode code_of(const PendingResponse& outcome, int16_t version = kProduceVersion) {
    const auto response = DataFixture::decode<kafka::ProduceResponse>(*outcome, version);
    return response.responses.at(0).partition_responses.at(0).error_code;
  }
  ErrorCode produce(int32_t sequence = 0, int16_t version = kProduceVersion) {
    return code_of(send_batch(sequence, 0, 2, version), version);
  }
  PendingResponse send_commit(int16_t version = 4) {
    kafka::TxnOffsetCommitRequest request;
    request.transactional_id = id;
    request.group_id = "g";
    request.producer_id = producer.id;
    request.producer_epoch = producer.epoch;
    request.topics.push_back({"t", {{0, 5, -1, ""}}});
    PendingResponse outcome = data.send(request, version, "test", 3);
    data.reactor.run();
    return outcome;
  }
  static ErrorCode commit_code_of(const PendingResponse& outcome, int16_t version = 4) {
    return DataFixture::decode<kafka::TxnOffsetCommitResponse>(*outcome, version)
        .topics.at(0)
        .partitions.at(0)
        .error_code;
  }

  std::string id = "tx";
  TxnProducer producer;
};

using VerifiedCodes = std::vector<ErrorCode>;

TEST_CASE("a batch is appended only while its partition is in an ongoing transaction") {
  VerifyingNode n;
  CHECK(n.produce() == ErrorCode::kTransactionAbortable);
  n.add(false);
  CHECK(n.produce() == ErrorCode::kNone);
  CHECK(n.produce(1) == ErrorCode::kNone);
  n.abort();
  CHECK(n.produce(2) == ErrorCode::kTransactionAbortable);
  CHECK(n.produce(2, 10) == ErrorCode::kInvalidTxnState);
  n.init();
  --n.producer.epoch;
  CHECK(n.produce(2) == ErrorCode::kInvalidProducerEpoch);
  ++n.producer.id;
  CHECK(n.produce() == ErrorCode::kInvalidProducerIdMapping);
  CHECK(n.log().log_end_offset() == 3);  // two batches and the marker
  CHECK(n.verifications.empty());

  const auto metrics = n.member->verifier().metrics(n.data.reactor.now().mono);
  CHECK(metrics.verifications == 6);  // all but the second batch of the transaction
  CHECK(metrics.failures == 5);
  CHECK(metrics.times.count() == 6);
  CHECK(n.member->verifier().metrics(n.data.reactor.now().mono + ms(120'000)).times.count() == 0);

  n.data.broker->set_dynamic_broker_config(false, {{"transaction.partition.verification.enable", "false"}});
  CHECK(n.produce() == ErrorCode::kNone);
  CHECK(n.commit_code_of(n.send_commit()) == ErrorCode::kNone);
}

TEST_CASE("offsets are committed only while their partition is in an ongoing transaction") {
  VerifyingNode n;
  CHECK(n.commit_code_of(n.send_commit()) == ErrorCode::kTransactionAbortable);
  CHECK(n.commit_code_of(n.send_commit(3), 3) == ErrorCode::kInvalidTxnState);
  n.add(false, {0}, "__consumer_offsets");
  CHECK(n.commit_code_of(n.send_commit()) == ErrorCode::kNone);
  n.abort();
  CHECK(n.commit_code_of(n.send_commit()) == ErrorCode::kTransactionAbortable);
  CHECK(n.data.store.log("__consumer_offsets", 0).log_end_offset() == 2);
}

TEST_CASE("a Produce request must not have the transactional batches of two producers") {
  VerifyingNode n;
  n.add(false, {0, 1});
  ++n.producer.id;
  kafka::ProduceRequest request = n.produce_request(0, 0);
  --n.producer.id;
  request.topic_data.push_back(n.produce_request(0, 1).topic_data.at(0));
  const auto response = n.call<kafka::ProduceResponse>(request);
  for (const size_t i : {size_t{0}, size_t{1}}) {
    CHECK(response.responses.at(i).partition_responses.at(0).error_code == ErrorCode::kInvalidProducerIdMapping);
  }
}

TEST_CASE("VerifyOnly reports the state of each partition and changes nothing") {
  VerifyingNode n;
  n.add(false);
  const Offset records = n.data.store.log("__transaction_state", 0).log_end_offset();
  CHECK(n.add(true, {0, 1}) == VerifiedCodes{ErrorCode::kNone, ErrorCode::kTransactionAbortable});
  CHECK(n.add(true, {0, 1}, "t", 4) == VerifiedCodes{ErrorCode::kNone, ErrorCode::kInvalidTxnState});
  CHECK(n.add(true, {0, 2}) == VerifiedCodes{ErrorCode::kOperationNotAttempted, ErrorCode::kUnknownTopicOrPartition});
  CHECK(n.data.store.log("__transaction_state", 0).log_end_offset() == records);

  n.data.broker->set_leadership_may_be_stale(true);
  CHECK(n.add(true, {0, 1}) == VerifiedCodes{ErrorCode::kNone, ErrorCode::kNotCoordinator});
  n.data.broker->set_leadership_may_be_stale(false);

  // While the markers are being written, an add is held, but a verification is rejected immediately.
  n.log().hold_appends = true;
  n.abort();
  CHECK(n.member->transactions().metrics().by_state[static_cast<size_t>(TxnState::kPrepareAbort)] == 1);
  kafka::AddPartitionsToTxnRequest request;
  request.transactions.push_back({n.id, n.producer.id, n.producer.epoch, false, {{"t", {1}}}});
  request.transactions.push_back({"unknown", n.producer.id, n.producer.epoch, true, {{"t", {0}}}});
  const auto held = n.data.send(request, 5, "test", 4);
  CHECK(n.add(true) == VerifiedCodes{ErrorCode::kConcurrentTransactions});
  CHECK(held->pending());
  n.log().drain_queue();
  n.data.reactor.run();
  const auto results = DataFixture::decode<kafka::AddPartitionsToTxnResponse>(*held, 5).results_by_transaction;
  CHECK(results.at(0).topic_results.at(0).results.at(0).error_code == ErrorCode::kNone);
  CHECK(results.at(1).topic_results.at(0).results.at(0).error_code == ErrorCode::kInvalidProducerIdMapping);
  CHECK(n.add(true, {0, 1}) == VerifiedCodes{ErrorCode::kTransactionAbortable, ErrorCode::kNone});
}

TEST_CASE("the first batch waits for a remote coordinator, and holds back its connection") {
  VerifyingNode n;
  n.move_coordinator();
  const auto first = n.send_batch();
  CHECK(first->pending());
  CHECK(!first->next_may_start);
  REQUIRE(n.verifications.size() == 1);
  CHECK(n.verifications[0].to == VerifyingNode::kPeer);
  CHECK(n.verifications[0].request.transactions.at(0).verify_only);

  SUBCASE("it is verified") {
    n.respond_to_all(ErrorCode::kNone);
    CHECK(n.code_of(first) == ErrorCode::kNone);
    CHECK(n.produce(1) == ErrorCode::kNone);
  }
  SUBCASE("the coordinator predates verification") {
    n.respond_with(fail(Errc::kUnsupportedVersion));
    CHECK(n.code_of(first) == ErrorCode::kNone);
  }
  SUBCASE("this broker is not authorized") {
    n.respond_with(kafka::AddPartitionsToTxnResponse{.error_code = ErrorCode::kClusterAuthorizationFailed});
    CHECK(n.code_of(first) == ErrorCode::kInvalidTxnState);
  }
  SUBCASE("the response lacks the transaction") {
    n.respond_with(kafka::AddPartitionsToTxnResponse{});
    CHECK(n.code_of(first) == ErrorCode::kNotEnoughReplicas);
  }
  SUBCASE("the connection is closed meanwhile") {
    n.data.session(2).on_closed();
    n.respond_to_all(ErrorCode::kNone);
    CHECK(n.log().log_end_offset() == 0);
  }
  SUBCASE("a retriable error also rejects the batch behind it") {
    n.respond_to_all(ErrorCode::kCoordinatorLoadInProgress);
    CHECK(n.code_of(first) == ErrorCode::kNotEnoughReplicas);
    CHECK(n.produce(1) == ErrorCode::kNotEnoughReplicas);
    const auto retry = n.send_batch();
    n.respond_to_all(ErrorCode::kNone);
    CHECK(n.code_of(retry) == ErrorCode::kNone);
    CHECK(n.produce(1) == ErrorCode::kNone);
  }
  CHECK(n.verifications.empty());
}

TEST_CASE("a later batch does not overtake the first one, whenever the coordinator returns during the retries") {
  // A first sequence number above 0 belongs to a producer whose state has expired.
  for (const int32_t first : {0, 7}) {
    for (int32_t in_flight = 2; in_flight <= 5; ++in_flight) {
      for (int32_t outage = 1; outage <= 4 * in_flight; ++outage) {
        INFO("first ", first, ", in flight ", in_flight, ", the coordinator returns after request ", outage);
        VerifyingNode n;
        n.send_batch(1, 0, 9);  // starts the period in which the leader is new
        n.data.reactor.advance(std::chrono::minutes(6));
        ++n.producer.id;
        n.move_coordinator();

        int32_t next = first, requests = 0;
        for (int round = 0; round < 8; ++round) {
          for (int32_t sequence = next; sequence < first + in_flight; ++sequence) {
            const auto outcome = n.send_batch(sequence);
            const ErrorCode verdict = ++requests > outage ? ErrorCode::kNone : ErrorCode::kCoordinatorLoadInProgress;
            if (!n.verifications.empty()) n.respond_to_all(verdict);
            const ErrorCode code = n.code_of(outcome);
            REQUIRE((code == ErrorCode::kNotEnoughReplicas || (code == ErrorCode::kNone && sequence == next++)));
          }
        }
        CHECK(next == first + in_flight);
      }
    }
  }
}

TEST_CASE("a marker that overtakes a successful verification rejects the write") {
  VerifyingNode n;
  n.add(false);
  n.add(false, {0}, "__consumer_offsets");
  n.move_coordinator();
  const auto batch = n.send_batch();
  const auto commit = n.send_commit();
  n.abort();
  n.respond_to_all(ErrorCode::kNone);
  n.respond_to_all(ErrorCode::kNone);
  CHECK(n.code_of(batch) == ErrorCode::kInvalidTxnState);
  CHECK(n.commit_code_of(commit) == ErrorCode::kInvalidTxnState);
}

TEST_CASE("an offset is not stored if its topic is deleted during the verification") {
  VerifyingNode n;
  n.move_coordinator();
  const auto commit = n.send_commit();
  kafka::DeleteTopicsRequest request;
  request.timeout_ms = 1000;
  request.topics.emplace_back().name = "t";
  REQUIRE(n.call<kafka::DeleteTopicsResponse>(request).responses.at(0).error_code == ErrorCode::kNone);
  n.respond_to_all(ErrorCode::kNone);
  CHECK(n.commit_code_of(commit) == ErrorCode::kUnknownTopicOrPartition);
  CHECK(n.data.store.log("__consumer_offsets", 0).log_end_offset() == 0);
}

TEST_CASE("a coordinator older than the producer's last marker is not consulted") {
  VerifyingNode n;
  n.move_coordinator(2);
  kafka::WriteTxnMarkersRequest markers;
  markers.markers.push_back({n.producer.id, n.producer.epoch, false, {{"t", {0}}}, 3});
  n.call<kafka::WriteTxnMarkersResponse>(markers);
  CHECK(n.produce() == ErrorCode::kNotEnoughReplicas);
  CHECK(n.verifications.empty());
  n.move_coordinator(3);
  const auto retry = n.send_batch();
  n.respond_to_all(ErrorCode::kTransactionAbortable);
  CHECK(n.code_of(retry) == ErrorCode::kTransactionAbortable);
}

TEST_CASE("verifications share the next request, with one entry per transactional id") {
  VerifyingNode n;
  n.move_coordinator();
  const auto first = n.send_batch();
  const auto second = n.send_batch(0, 1, 4);
  const auto commit = n.send_commit();
  ++n.producer.epoch;
  CHECK(n.code_of(n.send_batch(0, 1, 5)) == ErrorCode::kNotEnoughReplicas);
  n.id = "tx2";
  ++n.producer.id;
  const auto other = n.send_batch(0, 0, 6);
  REQUIRE(n.verifications.size() == 1);

  SUBCASE("after a response") {
    n.respond_to_all(ErrorCode::kProducerFenced);
    CHECK(n.code_of(first) == ErrorCode::kInvalidProducerEpoch);
    const auto transactions = n.verifications.at(0).request.transactions;
    REQUIRE(transactions.size() == 2);
    CHECK(transactions[0].topics.size() == 2);
    n.respond_to_all(ErrorCode::kNone);
    CHECK(n.code_of(second) == ErrorCode::kNone);
    CHECK(n.commit_code_of(commit) == ErrorCode::kNone);
    CHECK(n.code_of(other) == ErrorCode::kNone);
  }
  SUBCASE("a timeout fails the waiting ones too") {
    n.respond_with(fail(Errc::kTimeout));
    for (const auto& outcome : {first, second, other}) CHECK(n.code_of(outcome) == ErrorCode::kNotEnoughReplicas);
    CHECK(n.commit_code_of(commit) == ErrorCode::kCoordinatorLoadInProgress);
  }
  CHECK(n.verifications.empty());
}

TEST_CASE("the memory of waiting verifications is bounded") {
  VerifyingNode n;
  n.move_coordinator();
  std::vector<ErrorCode> codes;
  const auto verify = [&](size_t bytes) {
    TransactionVerifier::Request request{n.id, n.producer, {{"t", 0}}, bytes};
    return n.member->verifier().verify(std::move(request), {n.data.reactor.now(), &n.data.reactor},
                                       [&](const auto& verdicts) { codes.push_back(verdicts.at(0).code); });
  };
  const size_t limit = n.data.broker->resources().requests(TrafficClass::kClient).limit();
  CHECK(verify(limit / 2));
  CHECK(!verify(limit / 2));
  n.respond_to_all(ErrorCode::kNone);
  CHECK(verify(limit / 2));
  n.respond_to_all(ErrorCode::kNone);
  CHECK(codes == VerifiedCodes{ErrorCode::kNetworkException, ErrorCode::kNone, ErrorCode::kNone});
}

}  // namespace
}  // namespace kz::broker::test
