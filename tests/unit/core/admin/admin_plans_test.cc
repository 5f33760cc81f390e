// The planning functions of the admin library for ACLs, configs and reassignments.
#include <doctest/doctest.h>

#include <boost/json.hpp>

#include "core/admin/acls.h"
#include "core/admin/configs.h"
#include "core/admin/partitions/reassignment_plan.h"
#include "core/admin/quotas.h"

namespace kz::admin {
namespace {

TEST_CASE("an ACL plan contains only the entries that would change") {
  const AclResource topic{kafka::ResourceType::kTopic, kafka::PatternType::kLiteral, "t"};
  const AclEntry alice{"User:alice"}, bob{"User:bob"};
  const Acls existing{{topic, {alice}}};
  CHECK(plan_create_acls({topic, {alice, bob}}, existing) == Acls{{topic, {bob}}});
  CHECK(plan_create_acls({topic, {alice}}, existing).empty());
  CHECK(plan_delete_acls({topic, {bob}}, existing).empty());
  CHECK(plan_delete_acls({topic, {}}, existing) == existing);
}

TEST_CASE("a cluster-wide default is not a dynamic config of one broker") {
  ConfigEntry entry;
  entry.source = 3;  // DYNAMIC_DEFAULT_BROKER_CONFIG
  CHECK(is_dynamic_config(kafka::config_resource::kBroker, "", entry));
  CHECK(!is_dynamic_config(kafka::config_resource::kBroker, "1", entry));
}

TEST_CASE("the JSON form of a quota distinguishes default and absent entities") {
  const QuotaEntity entity{{"user", std::nullopt}, {"client-id", "app"}};
  const QuotaValue quota{"producer_byte_rate", 5};
  const auto json = boost::json::value_from(QuotaRow{entity, quota});
  CHECK(json.at("user").as_string() == "<default>");
  CHECK(json.at("client_id").as_string() == "app");
  CHECK(json.at("ip").is_null());
}

TEST_CASE("a reassignment is completed only when its log directory moves are") {
  const TopicPartition tp{"t", 0};
  ReassignmentStatus status;
  status.partitions[tp] = {{1}, {1}, true};
  const auto state_with = [&](const char* current, const char* future) {
    status.log_dirs[{1, tp}] = {"/new", current, future, true};
    return boost::json::value_to<std::string>(boost::json::value_from(status_rows(status).at(0)).at("state"));
  };
  CHECK(state_with("/new", "") == "completed");
  CHECK(state_with("/old", "") == "not active");
  CHECK(plan_cancel_log_dir_moves(status.log_dirs).empty());
  CHECK(state_with("/old", "/new") == "in progress");
  CHECK(plan_cancel_log_dir_moves(status.log_dirs).at({1, tp}) == "/old");
}

}  // namespace
}  // namespace kz::admin
