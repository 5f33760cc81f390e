// The SCRAM users that the containers of several brokers declare.
#include "core/broker/security/declared_users.h"

#include <doctest/doctest.h>

#include "core/kafka/znode/paths.h"
#include "core/kafka/znode/payloads.h"
#include "core/sasl/scram.h"
#include "tests/unit/core/broker/api/data_fixture.h"
#include "tests/unit/core/broker/fake_zk.h"

namespace kz::broker {
namespace {

using DeclaredPasswords = std::map<std::string, std::string>;
using UserNames = std::vector<std::string>;

struct DeclaringBrokers {
  test::SteppedExecutor executor;
  kz::test::FakeZk zk{executor};
  kz::test::FakeZkSession session{zk};
  int salts = 0;

  DeclaringBrokers() {
    for (const char* path : {"/brokers", "/brokers/ids", "/config", "/config/users"}) put(path, "");
  }
  void put(const std::string& path, const std::string& data) {
    session.create(path, data, ZkMode::kPersistent, [](const ZkResult&) {});
    session.set(path, data, -1, [](const ZkResult&) {});
    executor.run();
  }
  void stop(BrokerId id) {
    session.remove(zkpath::broker(id), -1, [](const ZkResult&) {});
    executor.run();
  }
  Task<> declare(UserDeclaration declaration, UserReport& report) {
    std::function<std::string()> salt = [this] { return std::to_string(++salts); };
    auto applying = apply_declared_users(session, std::move(declaration), std::move(salt));
    const Fallible<UserReport> result = co_await applying;
    CHECK(result.has_value());
    if (result) report = *result;
  }
  UserReport apply(UserDeclaration declaration) {
    UserReport report;
    Task<> task = declare(std::move(declaration), report);
    task.start();
    executor.run();
    return report;
  }
  UserReport restart(BrokerId id, DeclaredPasswords passwords) {
    stop(id);
    const UserReport report = apply({.passwords = std::move(passwords), .broker_id = id});
    put(zkpath::broker(id), "");
    return report;
  }

  static std::string credential(const std::string& password, const std::string& salt) {
    constexpr auto kMechanism = sasl::ScramMechanism::kSha512;
    const std::string salted = sasl::salted_password(kMechanism, password, salt, sasl::kScramIterationsMin);
    return sasl::encode_scram_credential(
        sasl::make_scram_credential(kMechanism, salted, salt, sasl::kScramIterationsMin));
  }
  void set_by_hand(const std::string& user, const std::string& password) {
    put("/config/users/" + user,
        zkdata::encode_config(ConfigMap{{"SCRAM-SHA-512", credential(password, "s")}, {"producer_byte_rate", "5"}}));
  }
  ConfigMap config_of(const std::string& user) const {
    return zk.has("/config/users/" + user) ? *zkdata::decode_config(zk.data("/config/users/" + user)) : ConfigMap();
  }
  bool accepts(const std::string& user, const std::string& password) const {
    const std::string text = config_of(user)["SCRAM-SHA-512"];
    const auto stored = sasl::decode_scram_credential(text);
    return stored && credential(password, stored->salt) == text;
  }
};

TEST_CASE_FIXTURE(DeclaringBrokers, "declared users: a rolling restart, in which a broker keeps its old variables") {
  for (const BrokerId id : {0, 1}) restart(id, {{"app", "old"}, {"peer", "p"}});
  const DeclaredPasswords next{{"app", "new"}, {"peer2", "p"}};
  CHECK(restart(0, next).retained == UserNames{"peer"});
  CHECK((accepts("app", "new") && accepts("peer", "p") && accepts("peer2", "p")));

  CHECK(restart(1, {{"app", "old"}, {"peer", "p"}}).superseded == UserNames{"app"});
  CHECK(accepts("app", "new"));

  CHECK(restart(1, next).removed == UserNames{"peer"});
  CHECK(config_of("peer").empty());
  const size_t writes = zk.writes.size();
  apply({.passwords = next, .broker_id = 0});
  CHECK(zk.writes.size() == writes);
}

TEST_CASE_FIXTURE(DeclaringBrokers, "declared users: a broker removes only its own") {
  set_by_hand("other", "o");
  restart(0, {{"a", "1"}, {"both", "3"}});
  restart(1, {{"b", "2"}, {"both", "3"}});
  stop(0);
  restart(2, {});
  CHECK((accepts("a", "1") && accepts("b", "2")));

  // Broker 0 may never return, so it does not keep a withdrawn user.
  CHECK(restart(1, {}).removed == UserNames{"b", "both"});
  CHECK((accepts("a", "1") && accepts("other", "o")));
  CHECK(restart(0, {{"a", "1"}, {"both", "3"}}).stored == UserNames{"both"});
}

TEST_CASE_FIXTURE(DeclaringBrokers, "declared users: the last broker to declare one leaves for good") {
  for (const BrokerId id : {0, 1}) restart(id, {{"a", "1"}});
  restart(0, {});
  stop(1);
  CHECK(restart(0, {}).removed == UserNames{"a"});
}

TEST_CASE_FIXTURE(DeclaringBrokers, "declared users: a password of unknown origin is not overwritten unasked") {
  set_by_hand("a", "stored");
  CHECK(restart(0, {{"a", "declared"}, {"b", "2"}}).conflicts == UserNames{"a"});
  CHECK((accepts("a", "stored") && config_of("b").empty()));

  SUBCASE("the same password makes it a declared user") {
    CHECK(restart(0, {{"a", "stored"}}).conflicts.empty());
    restart(0, {});
    CHECK(config_of("a") == ConfigMap{{"producer_byte_rate", "5"}});
  }
  SUBCASE("a reset") {
    apply({.passwords = {{"a", "declared"}}, .replace = {"a"}, .broker_id = 0});
    CHECK(accepts("a", "declared"));
  }
}

TEST_CASE_FIXTURE(DeclaringBrokers, "declared users: the latest change of a password applies") {
  restart(0, {{"a", "leaked"}});
  set_by_hand("a", "manual");
  CHECK(restart(0, {{"a", "leaked"}}).superseded == UserNames{"a"});
  CHECK(restart(1, {{"a", "leaked"}}).conflicts == UserNames{"a"});
  CHECK(accepts("a", "manual"));
  restart(0, {{"a", "next"}});
  CHECK(accepts("a", "next"));
  restart(2, {{"a", "newest"}});
  CHECK(accepts("a", "newest"));
}

TEST_CASE_FIXTURE(DeclaringBrokers, "declared users: a broker without an id replaces those that are gone") {
  restart(1001, {{"gone", "1"}});
  restart(1002, {{"running", "2"}});
  stop(1001);
  CHECK(apply({.passwords = {{"a", "3"}}, .generates_id = true}).removed == UserNames{"gone"});
  CHECK(apply({.broker_id = 1003, .generates_id = true}).removed == UserNames{"a"});
  CHECK(accepts("running", "2"));
}

TEST_CASE_FIXTURE(DeclaringBrokers, "declared users: any broker speaks for a shared source") {
  apply({.passwords = {{"a", "1"}}, .broker_id = 0, .shared_name = "chart"});
  put(zkpath::broker(0), "");
  CHECK(apply({.broker_id = 1, .shared_name = "chart"}).removed == UserNames{"a"});
}

TEST_CASE_FIXTURE(DeclaringBrokers, "declared users: another cluster's ZooKeeper is left alone") {
  restart(0, {{"a", "1"}});
  put("/cluster", "");
  put(zkpath::kClusterId, zkdata::encode_cluster_id("theirs"));
  apply({.passwords = {{"b", "2"}}, .broker_id = 0, .cluster_id = "ours"});
  CHECK((accepts("a", "1") && config_of("b").empty()));
}

TEST_CASE_FIXTURE(DeclaringBrokers, "declared users: brokers that start together all count") {
  UserReport reports[3];
  std::vector<Task<>> tasks;
  for (const BrokerId id : {0, 1, 2}) {
    tasks.push_back(declare({.passwords = {{"a", "1"}}, .broker_id = id}, reports[id]));
    tasks.back().start();
  }
  executor.run();
  for (const BrokerId id : {0, 1, 2}) put(zkpath::broker(id), "");
  for (const BrokerId id : {0, 1}) CHECK(restart(id, {}).retained == UserNames{"a"});
  CHECK(restart(2, {}).removed == UserNames{"a"});
}

}  // namespace
}  // namespace kz::broker
