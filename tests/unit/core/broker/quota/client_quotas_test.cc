// Client quotas with a manual clock. Expected values are those of Kafka's ClientQuotaManager and its subclasses.
#include "core/broker/quota/client_quotas.h"

#include <doctest/doctest.h>

#include <array>

using namespace kz;
using namespace kz::broker;

namespace {

KafkaConfig quota_config(const ConfigMap& properties = {}) {
  auto config = KafkaConfig::from(properties);
  REQUIRE(config.has_value());
  return std::move(*config);
}

struct QuotaFixture {
  explicit QuotaFixture(const ConfigMap& properties = {}) : quotas(quota_config(properties)) {}
  int32_t use(QuotaKind kind, double amount, std::string_view user = "alice", std::string_view client = "app") {
    return quotas.use(kind, {user, client}, amount, now);
  }
  void pass(int64_t time_ms) { now = now + ms(time_ms); }

  ClientQuotas quotas;
  TimePoint now{5'000'000'000'000};
};

}  // namespace

TEST_CASE("a spike is throttled until the average rate is back at the quota") {
  QuotaFixture f;
  CHECK_FALSE(f.quotas.any(QuotaKind::kProduce));
  CHECK(f.use(QuotaKind::kProduce, 1e12) == 0);
  f.quotas.set("clients", "app", {{"producer_byte_rate", "500"}});
  CHECK(f.quotas.any(QuotaKind::kProduce));
  for (int i = 0; i < 10; ++i) {
    CHECK(f.use(QuotaKind::kProduce, 400) == 0);
    f.pass(1000);
  }
  // 6300 bytes in 10.5 s are 600 a second: (600 - 500) / 500 * 10.5 s.
  f.pass(500);
  CHECK(f.use(QuotaKind::kProduce, 2300) == 2100);
  f.pass(2100);
  for (int i = 0; i < 10; ++i) {
    f.use(QuotaKind::kProduce, 400);
    f.pass(1000);
  }
  CHECK(f.use(QuotaKind::kProduce, 0) == 0);  // the spike has left the window
  CHECK(f.use(QuotaKind::kFetch, 1e12) == 0);
  f.quotas.set("clients", "app", {});
  CHECK_FALSE(f.quotas.any(QuotaKind::kProduce));
  CHECK(f.use(QuotaKind::kProduce, 1e12) == 0);
}

TEST_CASE("the request quota throttles for at most one sample window") {
  QuotaFixture f;
  f.quotas.set("users", "alice", {{"request_percentage", "1"}});  // 10 ms a second
  const auto work = [&](double time_ms) { return f.use(QuotaKind::kRequest, time_ms / 10); };
  for (int i = 0; i < 10; ++i) {
    CHECK(work(4) == 0);
    f.pass(1000);
  }
  f.pass(500);
  CHECK(work(67.1) == 210);  // 107.1 ms in 10.5 s
  f.pass(500);
  CHECK(work(5000) == 1000);
}

TEST_CASE("the most specific quota applies, and clients that share it are throttled together") {
  QuotaTable table;
  const std::array<QuotaOwner, 8> owners = {
      {{"u", "c"}, {"u", ""}, {"u", {}}, {"", "c"}, {"", ""}, {"", {}}, {{}, "c"}, {{}, ""}}};
  const std::array<const char*, 8> shares = {"u/c", "u/c", "u/", "u/c", "u/c", "u/", "/c", "/c"};
  for (size_t i = 0; i < owners.size(); ++i) table.set(owners[i], static_cast<double>(i));
  for (size_t i = 0; i < owners.size(); ++i) {
    const auto share = table.find("u", "c");
    REQUIRE(share.has_value());
    CHECK(share->limit == static_cast<double>(i));
    CHECK(share->user + "/" + share->client_id == shares[i]);
    table.set(owners[i], std::nullopt);
  }
  CHECK(table.empty());
  table.set({"", ""}, 1);
  table.set({{}, ""}, 2);
  CHECK_FALSE(table.find("u", "").has_value());  // defaults do not match an empty client id
  CHECK(table.find("u", "x")->limit == 1);

  QuotaFixture f;
  f.quotas.set("users", "<default>", {{"producer_byte_rate", "100"}});
  f.quotas.set("users", "b%40x/clients/<default>", {{"producer_byte_rate", "1000000"}});
  CHECK(f.use(QuotaKind::kProduce, 2000, "alice", "one") > 0);
  CHECK(f.use(QuotaKind::kProduce, 1, "alice", "two") > 0);
  CHECK(f.use(QuotaKind::kProduce, 1, "carol", "one") == 0);  // the default applies per user
  CHECK(f.use(QuotaKind::kProduce, 2000, "b@x", "one") == 0);
}

TEST_CASE("a fetch over quota returns no data, unless it alone exceeds the whole window") {
  QuotaFixture f;
  const QuotaClient client{"alice", "app"};
  CHECK(f.quotas.fetch_bytes_max(client) == INT64_MAX);
  f.quotas.set("users", "alice", {{"consumer_byte_rate", "1000"}});
  CHECK(f.quotas.fetch_bytes_max(client) == 10000);
  CHECK(f.quotas.fetch(client, 9000, f.now).wait_ms == 0);
  const auto more = f.quotas.fetch(client, 9000, f.now);
  CHECK(more.wait_ms == 8000);
  CHECK_FALSE(more.deliver);
  f.pass(more.wait_ms + 4000);
  CHECK(f.quotas.fetch(client, 9000, f.now).deliver);  // unsent bytes were not recorded
  f.pass(12000);
  const auto large = f.quotas.fetch(client, 30000, f.now);
  CHECK(large.deliver);
  CHECK(large.wait_ms == 20000);
  CHECK_FALSE(f.quotas.fetch(client, 30000, f.now).deliver);
}

TEST_CASE("the mutation quota's token bucket may be overdrawn once") {
  QuotaFixture f(ConfigMap{{"controller.quota.window.num", "11"}});
  const QuotaClient client{"alice", "app"};
  CHECK(f.quotas.mutate(client, 1'000'000, true, f.now).allowed);
  f.quotas.set("users", "alice", {{"controller_mutation_rate", "10.0"}});
  CHECK(f.quotas.mutate(client, 200, true, f.now).allowed);  // the burst is 110
  const auto rejected = f.quotas.mutate(client, 1, true, f.now);
  CHECK_FALSE(rejected.allowed);
  CHECK(rejected.wait_ms == 9000);
  const auto old_client = f.quotas.mutate(client, 10, false, f.now);  // old versions are only throttled
  CHECK(old_client.allowed);
  CHECK(old_client.wait_ms == 10000);
  f.pass(9999);
  CHECK_FALSE(f.quotas.mutate(client, 1, true, f.now).allowed);
  f.pass(1);
  CHECK(f.quotas.mutate(client, 1, true, f.now).allowed);
}

TEST_CASE("a zero quota allows one request per window, and a negative quota is ignored") {
  QuotaFixture f(ConfigMap{{"quota.window.num", "3"}, {"quota.window.size.seconds", "2"}});
  f.quotas.set("users", "alice", {{"producer_byte_rate", "0"}});
  CHECK(f.use(QuotaKind::kProduce, 1) == 6000);
  f.quotas.set("users", "alice", {{"producer_byte_rate", "-1"}});
  CHECK_FALSE(f.quotas.any(QuotaKind::kProduce));
}

TEST_CASE("usage and throttle times are reported for clients with quotas") {
  QuotaFixture f;
  f.quotas.set("users", "alice", {{"producer_byte_rate", "1000"}, {"controller_mutation_rate", "2"}});
  f.quotas.set("clients", "<default>", {{"consumer_byte_rate", "1000"}});
  f.use(QuotaKind::kProduce, 5000);
  f.use(QuotaKind::kProduce, 1e6, "bob");  // has no such quota
  f.quotas.fetch({"bob", "app"}, 2000, f.now);
  f.quotas.mutate({"alice", "app"}, 5, true, f.now);
  f.quotas.record_throttle(QuotaKind::kProduce, {"alice", "app"}, 300, f.now);
  f.quotas.record_throttle(QuotaKind::kProduce, {"alice", "other"}, 100, f.now);
  const auto used = f.quotas.usage(f.now);
  REQUIRE(used.size() == 3);
  CHECK(used[0].kind == QuotaKind::kProduce);
  CHECK(used[0].user == "alice");
  CHECK(used[0].client_id.empty());  // a user quota covers all client ids
  CHECK(used[0].rate == 500);        // 5000 in the ten whole seconds of a window
  CHECK(used[0].wait_ms == 200);
  CHECK(used[1].kind == QuotaKind::kFetch);
  CHECK(used[1].user.empty());
  CHECK(used[1].client_id == "app");
  CHECK(used[1].rate == 200);
  CHECK(used[1].wait_ms == 0);
  CHECK(used[2].kind == QuotaKind::kMutation);
  CHECK(used[2].rate == 0.5);
  CHECK(used[2].tokens == 17);  // 2 per second for 11 seconds, minus 5
  f.pass(20'000);
  CHECK(f.quotas.usage(f.now)[0].rate == 0);
  CHECK(f.quotas.usage(f.now)[0].wait_ms == 0);
  f.pass(3'600'000);
  CHECK(f.quotas.usage(f.now).empty());
}

TEST_CASE("connection creation rates are tracked per IP address") {
  QuotaFixture f;
  f.quotas.set("ips", "<default>", {{"connection_creation_rate", "5"}});
  f.quotas.set("ips", "%3A%3A1", {{"connection_creation_rate", "7"}});
  CHECK(f.quotas.address_rates() == std::map<std::string, int32_t>{{"", 5}, {"::1", 7}});
  f.quotas.set("ips", "<default>", {});
  CHECK(f.quotas.address_rates() == std::map<std::string, int32_t>{{"::1", 7}});
  CHECK_FALSE(f.quotas.any(QuotaKind::kProduce));
}

TEST_CASE("new client ids displace the least recently used accounts, and a throttled client stays throttled") {
  ClientQuotas quotas(quota_config(), 100'000);
  quotas.set("clients", "<default>", {{"producer_byte_rate", "500"}});
  TimePoint now{5'000'000'000'000};
  CHECK(quotas.use(QuotaKind::kProduce, {"alice", "app"}, 1e6, now) > 0);
  for (int i = 0; i < 1000; ++i) {
    now = now + ms(1);
    const std::string id = std::to_string(i) + std::string(1000, 'x');
    REQUIRE(quotas.use(QuotaKind::kProduce, {"mallory", id}, 1, now) == 0);
    if (i % 10 == 0) REQUIRE(quotas.use(QuotaKind::kProduce, {"alice", "app"}, 0, now) > 0);
  }
  CHECK(quotas.usage(now).size() < 50);
}
