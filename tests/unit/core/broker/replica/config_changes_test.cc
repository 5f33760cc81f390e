// A setting that changes while a replica is being started. Source: LogManager.topicConfigUpdated @ 3.9.1.
#include "tests/unit/core/broker/api/data_fixture.h"

namespace kz::broker::test {
namespace {

// Broker 7 has loaded the log of t-0, and has no role for it yet.
struct LoadedLogFixture : DataFixture {
  LoadedLogFixture() { REQUIRE(store.get_or_create({"t", 0}, store.config_of("t"), {1, 2}, true)); }
};

TEST_CASE_FIXTURE(LoadedLogFixture, "a change reaches a log that has no role yet") {
  SUBCASE("of the topic") { broker->set_topic_overrides("t", {{"retention.ms", "-1"}}); }
  SUBCASE("of the broker's default") { broker->set_dynamic_broker_config(false, {{"log.retention.ms", "-1"}}); }
  CHECK(store.log("t", 0).config().retention_ms == -1);
}

TEST_CASE_FIXTURE(LoadedLogFixture, "a change reaches a partition that is taking its first role") {
  store.log("t", 0).before_leader_epoch = [this] { broker->set_topic_overrides("t", {{"min.insync.replicas", "2"}}); };
  make_topic("t", 1, {1, 2}, {kSelf, 8});
  CHECK(broker->replicas().find("t", 0)->metrics().min_in_sync == 2);
}

}  // namespace
}  // namespace kz::broker::test
