// The faults of kz dev: the parser of rules, injected errors, the summaries of requests, and pauses.
#include <doctest/doctest.h>

#include <future>

#include "cmd/dev/clients/request_summary.h"
#include "cmd/dev/faults/host.h"
#include "cmd/dev/faults/rule_set.h"
#include "core/broker/api/table.h"
#include "core/kafka/api.h"
#include "core/kafka/config_resource.h"
#include "core/kafka/errors_in.h"
#include "core/kafka/message/all.h"
#include "core/kafka/rejection/rejection.h"

namespace kz::dev {
namespace {

using kafka::ErrorCode;

ui::ApiResult<FaultRule> rule_from(std::string_view text) {
  ui::Input input = ui::Input::from_body(text);
  return parse_rule(input, "/data");
}

// Gives each list two entries. The strings of the entries are "a" and "b", and their int32 fields are 0 and 1.
template <class T>
void fill_twice(T& value, int32_t n, ErrorCode error = ErrorCode::kNone) {
  if constexpr (std::is_same_v<T, std::string>) {
    value = n == 0 ? "a" : "b";
  } else if constexpr (std::is_same_v<T, int32_t>) {
    value = n;
  } else if constexpr (std::is_same_v<T, ErrorCode>) {
    value = error;
  } else if constexpr (requires { value.has_value(); }) {
    fill_twice(value.emplace(), n, error);
  } else if constexpr (requires { value.emplace_back(); }) {
    for (const int32_t i : {0, 1}) fill_twice(value.emplace_back(), i, error);
  } else if constexpr (requires { T::fields(0, value); }) {
    T::fields([&](auto& field, auto&&...) { fill_twice(field, n, error); }, value);
  }
}

template <class Response>
Response response_of(const kafka::Rejection& rejection, int16_t version, const Response& from_broker) {
  const auto flat = [](const Chain& chain) {
    std::string bytes;
    for (const auto& piece : chain.pieces()) bytes += std::get<Slice>(piece).text();
    return Slice::copy_of(bytes);
  };
  const Slice frame = flat(
      rejection.respond(rejection.remainder ? flat(kafka::encode_response(7, version, from_broker)) : Slice()).value());
  Reader reader(frame);
  CHECK(kafka::decode_response_header(reader, Response::kApiKey, version).value() == 7);
  Response response = kafka::decode_body<Response>(reader, version).value();
  CHECK(reader.at_end());
  return response;
}

// Fails a whole request in each version. `errors` is the number of error fields, from each version on.
template <class Request, class Response>
int32_t check_shapes(const std::map<int16_t, int>& errors) {
  Request request;
  fill_twice(request, 0);
  Response from_broker;
  if constexpr (std::is_same_v<Response, kafka::MetadataResponse>) fill_twice(from_broker, 0);
  for (int16_t version = 0; version <= broker::find_served_api(Request::kApiKey)->max_version; ++version) {
    INFO(std::string(Request::kName), " v", version);
    const Slice frame = kafka::encode_request(version, 7, "c", request);
    CHECK_FALSE(kafka::reject_items(frame, ErrorCode::kRequestTimedOut, [](const auto&) { return false; }));
    const auto rejection = kafka::reject_items(frame, ErrorCode::kRequestTimedOut, [](const auto&) { return true; });
    REQUIRE(rejection);
    std::vector<ErrorCode> found;
    kafka::visit_errors(response_of(*rejection, version, from_broker), version,
                        [&](ErrorCode c) { found.push_back(c); });
    CHECK(std::ranges::count(found, ErrorCode::kRequestTimedOut) == std::prev(errors.upper_bound(version))->second);
  }
  return Request::kApiKey;
}

TEST_CASE("an injected error is in each partition, group or response, in every version of every API") {
#define X(name, ...) check_shapes<kafka::name##Request, kafka::name##Response>({__VA_ARGS__})
  // clang-format off
  const std::set<int32_t> checked{
      X(Produce, {0, 4}), X(Fetch, {0, 4}), X(ListOffsets, {0, 4}), X(DeleteRecords, {0, 4}), X(Metadata, {0, 2}),
      X(OffsetForLeaderEpoch, {0, 4}), X(OffsetCommit, {0, 4}), X(OffsetFetch, {0, 4}, {2, 1}, {8, 2}),
      X(FindCoordinator, {0, 1}, {4, 2}), X(JoinGroup, {0, 1}), X(SyncGroup, {0, 1}), X(Heartbeat, {0, 1}),
      X(LeaveGroup, {0, 1}), X(ListGroups, {0, 1}), X(DescribeGroups, {0, 2}), X(DeleteGroups, {0, 2}),
      X(OffsetDelete, {0, 1}), X(ConsumerGroupHeartbeat, {0, 1}), X(ConsumerGroupDescribe, {0, 2}),
      X(InitProducerId, {0, 1}), X(AddPartitionsToTxn, {0, 4}, {4, 1}), X(AddOffsetsToTxn, {0, 1}), X(EndTxn, {0, 1}),
      X(TxnOffsetCommit, {0, 4}), X(CreateTopics, {0, 2}), X(DeleteTopics, {0, 2}), X(CreatePartitions, {0, 2}),
      X(DescribeConfigs, {0, 2}), X(AlterConfigs, {0, 2}), X(IncrementalAlterConfigs, {0, 2}),
      X(DescribeCluster, {0, 1}), X(SaslAuthenticate, {0, 1})};
  // clang-format on
#undef X
  for (const FaultApi& api : fault_apis()) {
    if (!api.zookeeper()) CHECK_MESSAGE(checked.contains(api.keys[0]) != api.errors.empty(), api.name);
  }
}

TEST_CASE("the other partitions of AddPartitionsToTxn are not attempted") {
  const kafka::AddPartitionsToTxnRequest request{.topics = {{"a", {0, 1}}}};
  const auto rejection =
      kafka::reject_items(kafka::encode_request(3, 7, "c", request), ErrorCode::kNotCoordinator, [](const auto& item) {
        return item.partition == 1;
      }).value();
  CHECK_FALSE(rejection.remainder);
  const auto topic = response_of(rejection, 3, kafka::AddPartitionsToTxnResponse()).results.at(0);
  CHECK(topic.name == "a");
  CHECK(topic.results.at(0).error_code == ErrorCode::kOperationNotAttempted);
  CHECK(topic.results.at(1).error_code == ErrorCode::kNotCoordinator);
}

TEST_CASE("every error that an API offers has a code") {
  for (const FaultApi& api : fault_apis()) {
    for (const std::string& error : api.errors) {
      CHECK(rule_from(fmt::format(R"({{"api":"{}","error":"{}"}})", api.name, error)).value().error_code != 0);
    }
  }
  CHECK(rule_from(R"({"api":"OFFSET_COMMIT","error":"not-coordinator"})").value().error_code == 16);
  CHECK(rule_from(R"({"api":"zookeeper.setData","error":"BadVersion"})").value().error_code == -103);
}

TEST_CASE("an invalid rule is rejected with the choices") {
  const std::pair<const char*, const char*> cases[] = {
      {R"({"api":"prduce","delay_ms":1})", "unknown API 'prduce'; the choices are produce, fetch"},
      {R"({"api":"leader-and-isr","delay_ms":1})", "unknown API"},
      {R"({"api":"heartbeat","error":"NOT_ENOUGH_REPLICAS"})", "the choices are NOT_COORDINATOR"},
      {R"({"api":"produce","error":"NONE"})", "cannot carry"},
      {R"({"api":"api-versions","error":"INVALID_REQUEST"})", "delay or drop"},
      {R"({"api":"produce","group":"g","delay_ms":1})", "the choices are broker, client_id, topic, partition"},
      {R"({"api":"produce"})", "exactly one"},
      {R"({"api":"produce","delay_ms":1,"drop_response":true})", "exactly one"},
      {R"({"api":"produce","delay_ms":1,"topic":""})", "must not be empty"},
      {R"({"api":"produce","delay_ms":1,"broker":4294967296})", "must be an integer"},
      {R"({"api":"produce","delay_ms":1,"time":1})", "Unknown field time"}};
  for (const auto& each : cases) {
    const auto rule = rule_from(each.first);
    REQUIRE_FALSE(rule);
    const std::string text = rule.error().message + "; " + rule.error().hint;
    CHECK_MESSAGE(text.contains(each.second), text);
  }
}

TEST_CASE("a rule that two requests have matched is hit only as often as it allows") {
  RuleSet rules;
  const int64_t id = rules.add(rule_from(R"({"api":"fetch","delay_ms":1,"times":1})").value()).id;
  CHECK(rules.active(true, 1).empty());  // ZooKeeper's create has the same number
  CHECK(rules.active(false, 1).size() == 1);
  RuleSet::Hit first = rules.claim(id);
  CHECK(first != nullptr);
  CHECK(rules.claim(id) == nullptr);
  CHECK(rules.all().front().hits == 0);  // the fault has not taken effect yet
  first.reset();
  CHECK(rules.all().front().hits == 1);
  CHECK(rules.active(false, 1).empty());
}

// What a rule can match in a request, the request log must show too.
void check_summary(const Slice& frame) {
  const kafka::Uuid id{1, 2};
  const auto image = broker::MetadataImage().apply({.topics = {{"a", id, {{0, {.replicas = {0}}}}}}});
  Reader body(frame);
  const kafka::RequestHeader header = kafka::decode_request_header(body).value();
  const RequestSummary summary = summarize_request(header, body, *image);

  (void)kafka::reject_items(frame, ErrorCode::kRequestTimedOut, [&](const kafka::RequestItem& item) {
    if (!item.topic.empty()) CHECK(std::ranges::count(summary.topics, item.topic) > 0);
    if (item.topic_id == id) CHECK(std::ranges::count(summary.topics, "a") > 0);
    if (!item.group.empty()) CHECK(summary.group == "a");
    return false;
  });

  const Slice garbage = Slice::copy_of(std::string_view("\xff"));
  const RequestSummary malformed = summarize_request(header, Reader(garbage), *image);
  CHECK((malformed.topics.empty() && malformed.group.empty()));
}

template <class Request, class Response>
void check_summaries() {
  Request request;
  fill_twice(request, 0);
  if constexpr (std::is_same_v<Request, kafka::FetchRequest>) request.topics[0].topic_id = {1, 2};
  if constexpr (requires { request.resources[0].resource_type; })
    request.resources[0].resource_type = kafka::config_resource::kTopic;
  Response good, bad;
  fill_twice(good, 0);
  fill_twice(bad, 0, ErrorCode::kRequestTimedOut);

  for (int16_t version = 0; version <= Request::kMaxVersion; ++version) {
    INFO(std::string(Request::kName), " v", version);
    check_summary(kafka::encode_request(version, 7, "c", request));

    const kafka::RequestHeader header{Request::kApiKey, version, 7, "c"};
    ErrorCode expected = ErrorCode::kNone;
    kafka::visit_errors(bad, version, [&](ErrorCode code) { expected = code; });
    CHECK(first_error_in(kafka::encode_response(7, version, bad), header) == expected);
    CHECK(first_error_in(kafka::encode_response(7, version, good), header) == ErrorCode::kNone);
  }
}

TEST_CASE("the request log finds the topics, the group and the error in every version of every API") {
#define X(key, name, flexible) check_summaries<kafka::name##Request, kafka::name##Response>();
  KZ_KAFKA_API_TABLE(X)
#undef X
}

TEST_CASE("a pause fails while a reactor is busy, and then all reactors continue") {
  Host::Network network;
  Host host(network);
  net::Reactor idle("idle"), busy("busy");
  for (net::Reactor* const reactor : {&idle, &busy}) {
    host.add_reactor(*reactor);
    reactor->start_thread();
  }

  std::promise<void> release;
  busy.post([released = release.get_future()] { released.wait(); });
  CHECK_FALSE(host.pause(ms(50)));
  idle.run_sync([] {});
  release.set_value();
  busy.run_sync([] {});

  CHECK(host.pause(ms(60'000)));
  std::promise<void> running;
  const std::future<void> ran = running.get_future();
  busy.post([signal = std::move(running)]() mutable { signal.set_value(); });
  CHECK(ran.wait_for(ms(20)) == std::future_status::timeout);
  host.resume();
  ran.wait();
}

}  // namespace
}  // namespace kz::dev
