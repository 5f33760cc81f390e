#include "cmd/kafka_client/error_hints.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include "cmd/cli/command.h"
#include "cmd/kafka_client/grant_hint.h"
#include "cmd/process/wait_policy.h"

namespace kz::cmd {
namespace {

struct ApiIntroducedIn {
  std::string_view api;
  const char* release;  // "": only KRaft clusters have the API
};

// Source: the message schemas at the tags from 2.8.0 to 4.4.0.
constexpr ApiIntroducedIn kNewerApis[] = {{"DESCRIBE_PRODUCERS", "2.8"},
                                          {"DESCRIBE_TRANSACTIONS", "3.0"},
                                          {"LIST_TRANSACTIONS", "3.0"},
                                          {"DESCRIBE_CLUSTER", "2.8"},
                                          {"LIST_CONFIG_RESOURCES", "3.7 (KRaft)"},
                                          {"CONSUMER_GROUP_DESCRIBE", "3.8"},
                                          {"UNREGISTER_BROKER", ""},
                                          {"DESCRIBE_QUORUM", ""},
                                          {"UNREGISTER_CONTROLLER", "4.4"}};

std::string cause_hint(const admin::AdminError& error) {
  if (const auto& stall = error.details().stall) {
    return error.message.contains(stall->cause) ? stall->remedy : stall->with_remedy(stall->cause);
  }
  if (error.code == admin::AdminErrc::kInvalidPattern) return error.details().pattern_problem;
  if (error.details().partition) return "`kz topics --describe` lists the existing partitions";
  if (std::string grant = acl_hint(error.kafka_error); !grant.empty()) return grant;
  if (error.code == admin::AdminErrc::kInvalidArgument && error.kafka_error == kafka::ErrorCode::kInvalidConfig) {
    return "only a key that is set can be deleted; --describe in place of --alter lists these keys";
  }
  switch (error.kafka_error) {
    case kafka::ErrorCode::kSecurityDisabled:
      return "this cluster has no authorizer and allows every operation; to enable ACLs in server.properties, see `kz "
             "config explain authorizer.class.name`";
    case kafka::ErrorCode::kUnknownTopicOrPartition:
      return kListTopicsHint;
    case kafka::ErrorCode::kGroupIdNotFound:
      return kListGroupsHint;
    case kafka::ErrorCode::kTransactionalIdNotFound:
      return "`kz transactions list` lists the existing transactional ids";
    default:
      return release_hint(error);
  }
}

}  // namespace

std::string error_hint(const admin::AdminError& error) {
  const admin::ErrorDetails& details = error.details();
  const std::string advice = cause_hint(error);
  if (details.failed_topics.empty()) return advice;
  std::string out = fmt::format("the change failed for {}", fmt::join(details.failed_topics, ", "));
  if (!details.changed_topics.empty()) {
    out += fmt::format(" and was applied to {}", fmt::join(details.changed_topics, ", "));
  }
  return advice.empty() ? out : out + "; " + advice;
}

std::string mistake_hint(kafka::ErrorCode error) {
  switch (error) {
    case kafka::ErrorCode::kInvalidReplicationFactor:
      return "use a --replication-factor from 1 to the number of running brokers, or start more brokers";
    case kafka::ErrorCode::kInvalidPartitions:
      return "a topic needs at least one partition and can only gain more; for fewer, copy it to a new topic";
    case kafka::ErrorCode::kInvalidConfig:
      return "`kz config explain KEY` describes a key; a topic's keys and values look like " +
             std::string(wait_policy().apache_messages ? "retention.ms=604800000"
                                                       : "retention.ms=7d or retention.bytes=1.5GB");
    case kafka::ErrorCode::kInvalidTopicException:
      return "choose another name, of ASCII letters, digits, '-', and either '.' or '_'";
    case kafka::ErrorCode::kNonEmptyGroup:
      return "stop the group's consumers first; " + suggest({"kz", "lag", "GROUP"}) + " lists them";
    default:
      return {};
  }
}

std::string existing_topic_hint(bool marked_for_deletion) {
  return marked_for_deletion ? "the name is free when each broker has deleted its replicas; " +
                                   suggest({"kz", "status"}) + " shows what a deletion waits for"
                             : "add --if-not-exists to accept that, or choose another name";
}

std::string release_hint(const admin::AdminError& error) {
  if (error.code != admin::AdminErrc::kUnsupportedApi) return {};
  const admin::ErrorDetails& details = error.details();
  const auto* api = std::ranges::find(kNewerApis, std::string_view(details.api), &ApiIntroducedIn::api);
  const std::string actual = details.broker_release.empty() ? "older" : "Kafka " + details.broker_release;
  if (api == std::end(kNewerApis)) {
    return details.broker_release.empty() ? "" : "this needs Kafka 2.7 or later; the broker is " + actual;
  }
  if (api->release[0] == '\0') {
    return "this needs a KRaft cluster (Kafka 3.3 or later); this one is " + actual + " with ZooKeeper";
  }
  return "this needs Kafka " + std::string(api->release) + " or later; the broker is " + actual;
}

}  // namespace kz::cmd
