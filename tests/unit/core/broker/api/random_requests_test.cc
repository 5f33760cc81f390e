// Sends well-formed random requests of every API and version to a broker. Every request must complete, every response
// must decode, and the broker must restart afterward. Assertions and sanitizers catch the rest.
// KZ_REQUEST_SEED sets the first seed and KZ_REQUEST_SEEDS the number of seeds. KZ_REQUEST_TRACE=1 prints each request.
#include <cstdlib>

#include "tests/unit/core/broker/api/any_message.h"
#include "tests/unit/core/broker/api/likely_values.h"
#include "tests/unit/core/broker/member_node.h"

namespace kz::broker::test {
namespace {

uint64_t number_in_environment(const char* name, uint64_t otherwise) {
  const char* const given = std::getenv(name);
  return given ? std::strtoull(given, nullptr, 10) : otherwise;
}

// Creates records, a group with one member, and an open transaction.
void populate_broker(Node& n, LikelyValues& likely) {
  likely.broker_epoch = n.member->control_requests().broker_epoch();
  likely.topic_id = n.create("t", 2).topic_id;
  n.create("__consumer_offsets", 3);
  n.create("__transaction_state", 3);
  n.data.store.log("t", 0).sequences.emplace();
  kafka::ProduceRequest produce;
  produce.acks = 1;
  produce.topic_data.push_back({"t", {{0, DataFixture::batch({"a", "b"})}}});
  n.call<kafka::ProduceResponse>(produce);

  kafka::JoinGroupRequest join;
  join.group_id = "g";
  join.group_instance_id = "instance";
  join.session_timeout_ms = join.rebalance_timeout_ms = 60'000;
  join.protocol_type = "consumer";
  join.protocols.push_back({"range", {}});
  likely.member_id = n.call<kafka::JoinGroupResponse>(join).member_id;
  kafka::SyncGroupRequest sync;
  sync.group_id = "g";
  sync.generation_id = 1;
  sync.member_id = likely.member_id;
  REQUIRE(n.call<kafka::SyncGroupResponse>(sync, 0).error_code == ErrorCode::kNone);

  kafka::InitProducerIdRequest init;
  init.transactional_id = "tx";
  init.transaction_timeout_ms = 60'000;
  kafka::AddOffsetsToTxnRequest add;
  add.transactional_id = "tx";
  add.group_id = "g";
  add.producer_id = likely.producer_id = n.call<kafka::InitProducerIdResponse>(init).producer_id;
  REQUIRE(n.call<kafka::AddOffsetsToTxnResponse>(add).error_code == ErrorCode::kNone);
}

void send_at_random(std::span<const ApiAtVersion> apis, Rng& rng) {
  ConfigMap properties = kSmall;
  if (rng.chance(0.5)) {
    properties["authorizer.class.name"] = "kafka.security.authorizer.AclAuthorizer";
    properties["allow.everyone.if.no.acl.found"] = "true";
  }
  Node n(properties);
  LikelyValues likely(rng);
  populate_broker(n, likely);
  std::vector<std::pair<std::string, std::shared_ptr<RequestOutcome>>> sent;
  for (const ApiAtVersion& api : apis) {
    const auto& schema = *api.request.schema;
    const auto request = api.request.value();
    kafka::test::randomise(*schema.fields, request.get(), api.version, rng, std::ref(likely));
    const std::string shown = fmt::format("{} v{} {}", schema.name, api.version,
                                          kafka::schema::to_json(*schema.fields, request.get(), api.version));
    INFO(shown);
    if (number_in_environment("KZ_REQUEST_TRACE", 0) != 0) fmt::print(stderr, "{}\n", shown);
    const ConnId own = sent.size() + 2;  // a connection has one request at a time
    sent.emplace_back(
        shown, n.data.send_frame(kafka::schema::encode_request(schema, request.get(), api.version, 42, "test"), own));
    // Sometimes send the next request while this one is still in progress.
    if (rng.chance(0.7)) n.data.reactor.advance(ms(rng.between(0, 500)));
  }
  // Advancing the clock expires most stored state, so do it only in some runs.
  const bool waited = rng.chance(0.5);
  for (int i = 0; i < 3; ++i) n.data.reactor.advance(ms(waited ? INT32_MAX : 0));
  for (size_t i = 0; i < apis.size(); ++i) {
    INFO(sent[i].first);
    const RequestOutcome& outcome = *sent[i].second;
    if (waited) CHECK(!outcome.pending());
    if (!outcome.frame) continue;
    const AnyMessage& response = apis[i].response;
    Reader reader(*outcome.frame);
    CHECK(kafka::decode_response_header(reader, response.schema->api_key, apis[i].version).has_value());
    CHECK(kafka::schema::decode_body(*response.schema, response.value().get(), reader, apis[i].version).has_value());
    CHECK(reader.at_end());
  }
  n.data.reactor.forget();
  n.crash_and_restart();
}

TEST_CASE("random requests of every API and version") {
  constexpr size_t kPerBroker = 64;  // after more, little usable state is left
  const uint64_t first = number_in_environment("KZ_REQUEST_SEED", 1);
  for (uint64_t seed = first; seed < first + number_in_environment("KZ_REQUEST_SEEDS", 4); ++seed) {
    CAPTURE(seed);
    if (number_in_environment("KZ_REQUEST_TRACE", 0) != 0) fmt::print(stderr, "seed {}\n", seed);
    Rng rng(seed);
    const std::vector<ApiAtVersion> apis = shuffled_apis(rng);
    for (size_t at = 0; at < apis.size(); at += kPerBroker) {
      send_at_random(std::span(apis).subspan(at, std::min(kPerBroker, apis.size() - at)), rng);
    }
  }
}

}  // namespace
}  // namespace kz::broker::test
