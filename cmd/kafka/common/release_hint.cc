#include "cmd/kafka/common/release_hint.h"

#include <algorithm>

namespace kz::cmd {
namespace {

struct ApiIntroducedIn {
  std::string_view constant;  // as the error names the request
  const char* release;        // "" = brokers with ZooKeeper never have it
};
// Source: the schemas at the tags from 2.8.0 to 4.4.0.
constexpr ApiIntroducedIn kNewcomers[] = {
    {"DESCRIBE_PRODUCERS", "2.8"}, {"DESCRIBE_TRANSACTIONS", "3.0"}, {"LIST_TRANSACTIONS", "3.0"},
    {"DESCRIBE_CLUSTER", "2.8"},   {"LIST_CONFIG_RESOURCES", "3.7"}, {"CONSUMER_GROUP_DESCRIBE", "3.8"},
    {"UNREGISTER_BROKER", ""},     {"DESCRIBE_QUORUM", ""},          {"UNREGISTER_CONTROLLER", "4.4"}};

std::string how_to_allow(const std::string& options) {
  return "this user lacks the right: `kz acls --add --allow-principal User:NAME " + options +
         "`, by somebody who may, gives it";
}

}  // namespace

std::string release_hint(const client::AdminError& error) {
  if (error.code != kafka::ErrorCode::kUnsupportedVersion) return {};
  const auto api = std::find_if(std::begin(kNewcomers), std::end(kNewcomers),
                                [&](const ApiIntroducedIn& a) { return error.message.ends_with(a.constant); });
  const std::string here = error.broker_release.empty() ? "older" : "Kafka " + error.broker_release;
  if (api == std::end(kNewcomers)) {
    return error.broker_release.empty() ? "" : "the broker is " + here + ", and this needs what came with Kafka 2.7";
  }
  if (api->release[0] == '\0') {
    return "only clusters without ZooKeeper answer this (KRaft, Kafka 3.3 or later); this one is " + here +
           " with ZooKeeper";
  }
  return "this needs Kafka " + std::string(api->release) + " or later; the broker is " + here;
}

std::string rights_hint(const client::AdminError& error) {
  std::string on;
  switch (error.code) {
    case kafka::ErrorCode::kTopicAuthorizationFailed:
      on = "--topic TOPIC";
      break;
    case kafka::ErrorCode::kGroupAuthorizationFailed:
      on = "--group GROUP";
      break;
    case kafka::ErrorCode::kTransactionalIdAuthorizationFailed:
      on = "--transactional-id ID";
      break;
    case kafka::ErrorCode::kClusterAuthorizationFailed:
      on = "--cluster";
      break;
    case kafka::ErrorCode::kSecurityDisabled:
      return "everybody may do everything here; access lists begin with a line in server.properties: `kz config "
             "explain authorizer.class.name`";
    default:
      return {};
  }
  return how_to_allow("--operation OPERATION " + on);
}

std::string unknown_hint(const client::AdminError& error) {
  switch (error.code) {
    case kafka::ErrorCode::kUnknownTopicOrPartition:
      return kShowTopics;
    case kafka::ErrorCode::kGroupIdNotFound:
      return kShowGroups;
    case kafka::ErrorCode::kTransactionalIdNotFound:
      return "`kz transactions list` shows the transactional ids that there are";
    default:
      return {};
  }
}

std::string rights_hint(std::string_view exception, const std::string& needed) {
  return exception.ends_with("AuthorizationException") ? how_to_allow(needed) : "";
}

}  // namespace kz::cmd
