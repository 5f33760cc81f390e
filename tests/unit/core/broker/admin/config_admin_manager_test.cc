// ConfigAdminManager without an AdminManager or a controller.
#include "core/broker/admin/config_admin_manager.h"

#include "core/kafka/znode/payloads.h"
#include "tests/unit/core/broker/api/data_fixture.h"
#include "tests/unit/core/broker/fake_zk.h"
#include "tests/unit/core/broker/manual_executor.h"

namespace kz::broker::test {
namespace {

TEST_CASE("ConfigAdminManager keeps both of two concurrent changes to a client") {
  DataFixture f;
  kz::test::ManualExecutor executor;
  kz::test::FakeZk zk(executor);
  kz::test::FakeZkSession session(zk);
  for (const char* path : {"/config", "/config/changes"})
    session.create(path, "", ZkMode::kPersistent, [](const ZkResult&) {});
  ConfigChanges changes(0, session, executor, {});
  ConfigAdminManager configs(*f.broker, changes, session, executor, log::Logger("test"));
  for (const char* key : {"a", "b"}) {
    const auto add_key = [key](ConfigMap config) {
      config[key] = "1";
      return config;
    };
    configs.alter_client_configs({{"users/alice", add_key}}, AlterMode::kApply, [](const auto&) {});
  }
  executor.run();
  CHECK(zk.data("/config/users/alice") == zkdata::encode_config({{"a", "1"}, {"b", "1"}}));
  CHECK(zk.children("/config/changes").size() == 2);
}

}  // namespace
}  // namespace kz::broker::test
