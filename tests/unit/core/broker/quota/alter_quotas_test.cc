// AlterClientQuotas and the controller mutation quota, against a single broker.
#include "tests/unit/core/broker/member_node.h"

using namespace kz;
using namespace kz::broker;
using namespace kz::broker::test;

namespace {

using QuotaEntry = kafka::AlterClientQuotasRequest::EntryData;

kafka::AlterClientQuotasResponse::EntryData alter_quota(Node& n, QuotaEntry entry, bool validate_only = false) {
  kafka::AlterClientQuotasRequest request;
  request.validate_only = validate_only;
  request.entries.push_back(std::move(entry));
  auto response = n.call<kafka::AlterClientQuotasResponse>(request);
  REQUIRE(response.entries.size() == 1);
  return std::move(response.entries[0]);
}

std::string stored_quota(Node& n, const std::string& path) {
  std::string out;
  n.session->get("/config/" + path, false, [&](const ZkResult& r) { out = r.ok() ? r.data : "<none>"; });
  n.data.reactor.run();
  return out;
}

}  // namespace

TEST_CASE("quotas are stored in Kafka's format and apply immediately") {
  Node n;
  const auto fine = alter_quota(n, {{{"user", "al@x"}, {"client-id", std::nullopt}},
                                    {{"producer_byte_rate", 1024, false}, {"request_percentage", 12.5, false}}});
  CHECK(fine.error_code == ErrorCode::kNone);
  CHECK(fine.entity.at(0).entity_name == "al@x");
  CHECK_FALSE(fine.entity.at(1).entity_name.has_value());
  const std::string path = "users/al%40x/clients/<default>";
  CHECK(stored_quota(n, path) == R"({"version":1,"config":{"producer_byte_rate":"1024","request_percentage":"12.5"}})");
  const QuotaClient client{"al@x", "app"};
  CHECK(n.data.broker->quotas().use(QuotaKind::kProduce, client, 20480, n.data.reactor.now().mono) == 10000);

  alter_quota(n, {{{"user", "al@x"}, {"client-id", std::nullopt}}, {{"producer_byte_rate", 0, true}}}, true);
  CHECK(stored_quota(n, path).find("producer_byte_rate") != std::string::npos);
  alter_quota(n, {{{"user", "al@x"}, {"client-id", std::nullopt}}, {{"producer_byte_rate", 0, true}}});
  CHECK(stored_quota(n, path) == R"({"version":1,"config":{"request_percentage":"12.5"}})");
  CHECK_FALSE(n.data.broker->quotas().any(QuotaKind::kProduce));

  CHECK(alter_quota(n, {{{"ip", "10.1.2.3"}}, {{"connection_creation_rate", 3, false}}}).error_code ==
        ErrorCode::kNone);
  CHECK(n.data.broker->quotas().address_rates() == std::map<std::string, int32_t>{{"10.1.2.3", 3}});
  CHECK(n.address_rate_notifications == 1);
  // Quotas survive a restart.
  n.crash_and_restart();
  CHECK(n.data.broker->quotas().any(QuotaKind::kRequest));
  CHECK(n.data.broker->quotas().address_rates().size() == 1);
}

TEST_CASE("invalid quotas are rejected with Kafka's error messages") {
  Node n;
  n.find_host = [](const std::string& host, std::move_only_function<void(bool)> done) { done(host != "no.such.host"); };
  const auto why = [&](QuotaEntry entry) {
    const auto rejected = alter_quota(n, std::move(entry));
    CHECK(rejected.error_code == ErrorCode::kInvalidRequest);
    return text(rejected.error_message);
  };
  CHECK(why({}) == "Invalid empty client quota entity");
  CHECK(why({{{"planet", "x"}}, {}}) == "Unhandled client quota entity type: planet");
  CHECK(why({{{"user", ""}}, {}}) == "Empty user not supported");
  CHECK(why({{{"user", "a"}, {"ip", "10.0.0.1"}}, {}}) ==
        "Invalid quota entity combination, IP entity should not be used with user/client ID entity.");
  CHECK(why({{{"user", "a"}}, {{"no_such_quota", 1, false}}}) == "Invalid configuration key no_such_quota");
  CHECK(why({{{"user", "a"}}, {{"connection_creation_rate", 1, false}}}) ==
        "Invalid configuration key connection_creation_rate");
  CHECK(why({{{"user", "a"}}, {{"producer_byte_rate", 1.5, false}}}) ==
        "Configuration producer_byte_rate must be a LONG value");
  CHECK(why({{{"ip", "10.0.0.1"}}, {{"connection_creation_rate", 1e10, false}}}) ==
        "Configuration connection_creation_rate must be a INT value");
  CHECK(why({{{"ip", "no.such.host"}}, {{"connection_creation_rate", 1, false}}}) ==
        "no.such.host is not a valid IP or resolvable host.");
  CHECK(alter_quota(n, {{{"ip", "a.host"}}, {{"connection_creation_rate", 1, false}}}).error_code == ErrorCode::kNone);
}

TEST_CASE("a default connection rate of 0 applies only while some address has a rate of its own") {
  Node n;
  const auto set = [&](std::optional<std::string> address, double rate) {
    return alter_quota(n, {{{"ip", std::move(address)}}, {{"connection_creation_rate", rate, false}}}).error_code;
  };
  CHECK(set(std::nullopt, 0) == ErrorCode::kInvalidRequest);
  CHECK(set("10.0.0.1", 5) == ErrorCode::kNone);
  CHECK(set(std::nullopt, 0) == ErrorCode::kNone);
  CHECK(n.data.broker->quotas().address_rates().contains(""));
  CHECK(set("10.0.0.1", 0) == ErrorCode::kNone);
  CHECK_FALSE(n.data.broker->quotas().address_rates().contains(""));
}

TEST_CASE("exceeding the mutation quota rejects new request versions and throttles old ones") {
  Node n;
  alter_quota(n, {{{"client-id", "test"}}, {{"controller_mutation_rate", 1, false}}});
  CHECK(n.create("a", 20).error_code == ErrorCode::kNone);  // the burst is 11
  kafka::CreateTopicsRequest create;
  create.timeout_ms = 1000;
  auto& topic = create.topics.emplace_back();
  topic.name = "b";
  topic.num_partitions = topic.replication_factor = 1;
  const auto rejected = n.call<kafka::CreateTopicsResponse>(create, 7);
  CHECK(rejected.topics.at(0).error_code == ErrorCode::kThrottlingQuotaExceeded);
  CHECK(text(rejected.topics[0].error_message) == "The throttling quota has been exceeded.");
  CHECK(rejected.throttle_time_ms == 9000);
  kafka::CreatePartitionsRequest grow;
  grow.timeout_ms = 1000;
  grow.topics.push_back({"a", 21, std::nullopt});
  CHECK(n.call<kafka::CreatePartitionsResponse>(grow, 3).results.at(0).error_code ==
        ErrorCode::kThrottlingQuotaExceeded);
  kafka::DeleteTopicsRequest drop;
  drop.timeout_ms = 1000;
  drop.topics.push_back({"a", {}});
  CHECK(n.call<kafka::DeleteTopicsResponse>(drop, 6).responses.at(0).error_code == ErrorCode::kThrottlingQuotaExceeded);
  create.validate_only = true;
  CHECK(n.call<kafka::CreateTopicsResponse>(create, 7).topics.at(0).error_code == ErrorCode::kNone);
  create.validate_only = false;
  const auto old = n.call<kafka::CreateTopicsResponse>(create, 5);
  CHECK(old.topics.at(0).error_code == ErrorCode::kNone);
  CHECK(old.throttle_time_ms == 10000);
  n.data.reactor.advance(ms(10000));
  create.topics[0].name = "c";
  CHECK(n.call<kafka::CreateTopicsResponse>(create, 7).topics.at(0).error_code == ErrorCode::kNone);
}
