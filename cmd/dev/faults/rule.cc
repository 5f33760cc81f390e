#include "cmd/dev/faults/rule.h"

#include <algorithm>
#include <boost/json/value_from.hpp>
#include <set>

#include "cmd/dev/suggest_dev.h"
#include "core/broker/api/table.h"
#include "core/kafka/api.h"
#include "core/text/join.h"
#include "core/text/text.h"
#include "core/zk/protocol/proto.h"

namespace kz::dev {
namespace {

constexpr int64_t kDelayMsMax = 600'000;

// Clients spell a name as OffsetCommit, OFFSET_COMMIT or offset-commit.
bool same_name(std::string_view a, std::string_view b) {
  const auto letters = [](std::string_view name) {
    std::string out = lower(name);
    std::erase_if(out, [](char c) { return c == '-' || c == '_'; });
    return out;
  };
  return letters(a) == letters(b);
}

std::string hyphenated(std::string_view camel_case) {
  std::string out;
  for (const char c : camel_case) {
    if (c >= 'A' && c <= 'Z' && !out.empty()) out += '-';
    out += c;
  }
  return lower(out);
}

void add_kafka_apis(std::vector<FaultApi>& apis) {
  using enum kafka::ApiKey;
  std::set<kafka::ApiKey> done{kLeaderAndIsr,   kStopReplica,        kUpdateMetadata, kControlledShutdown,
                               kAlterPartition, kAllocateProducerIds};  // clients do not send these
  const auto add = [&](std::initializer_list<kafka::ApiKey> keys, const std::string& filters, std::string errors) {
    if (!errors.empty()) errors += ",REQUEST_TIMED_OUT,INVALID_REQUEST,UNKNOWN_SERVER_ERROR";
    for (const kafka::ApiKey key : keys) {
      if (!done.insert(key).second) continue;
      apis.push_back({kafka_api_name(std::to_underlying(key)),
                      {std::to_underlying(key)},
                      comma_list("broker,client_id," + filters),
                      comma_list(errors)});
    }
  };
  const std::string topic = "UNKNOWN_TOPIC_OR_PARTITION,TOPIC_AUTHORIZATION_FAILED,";
  const std::string leader = topic + "NOT_LEADER_OR_FOLLOWER,LEADER_NOT_AVAILABLE,KAFKA_STORAGE_ERROR,";
  const std::string reader = leader + "FENCED_LEADER_EPOCH,UNKNOWN_LEADER_EPOCH,REPLICA_NOT_AVAILABLE,";
  const std::string coordinator = "NOT_COORDINATOR,COORDINATOR_NOT_AVAILABLE,COORDINATOR_LOAD_IN_PROGRESS,";
  const std::string group = coordinator + "GROUP_AUTHORIZATION_FAILED,INVALID_GROUP_ID,GROUP_ID_NOT_FOUND,";
  const std::string member = group + "UNKNOWN_MEMBER_ID,ILLEGAL_GENERATION,REBALANCE_IN_PROGRESS,FENCED_INSTANCE_ID,";
  const std::string commit = member + topic + "OFFSET_METADATA_TOO_LARGE,INVALID_COMMIT_OFFSET_SIZE,";
  const std::string producer =
      "INVALID_PRODUCER_EPOCH,INVALID_PRODUCER_ID_MAPPING,UNKNOWN_PRODUCER_ID,INVALID_TXN_STATE,"
      "TRANSACTIONAL_ID_AUTHORIZATION_FAILED,TRANSACTION_ABORTABLE,";
  const std::string transaction = coordinator + producer + "PRODUCER_FENCED,CONCURRENT_TRANSACTIONS,";
  const std::string controller = topic + "NOT_CONTROLLER,THROTTLING_QUOTA_EXCEEDED,POLICY_VIOLATION,";
  add({kProduce}, "topic,partition",
      leader + producer +
          "NOT_ENOUGH_REPLICAS,NOT_ENOUGH_REPLICAS_AFTER_APPEND,MESSAGE_TOO_LARGE,RECORD_LIST_TOO_LARGE,"
          "CORRUPT_MESSAGE,INVALID_RECORD,INVALID_TIMESTAMP,INVALID_TOPIC_EXCEPTION,INVALID_REQUIRED_ACKS,"
          "OUT_OF_ORDER_SEQUENCE_NUMBER,DUPLICATE_SEQUENCE_NUMBER,CLUSTER_AUTHORIZATION_FAILED,NETWORK_EXCEPTION");
  add({kFetch}, "topic,partition", reader + "OFFSET_OUT_OF_RANGE,CORRUPT_MESSAGE,UNKNOWN_TOPIC_ID");
  add({kListOffsets}, "topic,partition", reader + "OFFSET_NOT_AVAILABLE");
  add({kOffsetForLeaderEpoch}, "topic,partition", reader);
  add({kDeleteRecords}, "topic,partition", leader + "OFFSET_OUT_OF_RANGE,POLICY_VIOLATION");
  add({kMetadata}, "topic", topic + "LEADER_NOT_AVAILABLE,INVALID_TOPIC_EXCEPTION");
  add({kFindCoordinator}, "group",
      "COORDINATOR_NOT_AVAILABLE,GROUP_AUTHORIZATION_FAILED,TRANSACTIONAL_ID_AUTHORIZATION_FAILED");
  add({kJoinGroup}, "group", member + "INCONSISTENT_GROUP_PROTOCOL,INVALID_SESSION_TIMEOUT,GROUP_MAX_SIZE_REACHED");
  add({kSyncGroup, kHeartbeat, kLeaveGroup}, "group", member);
  add({kConsumerGroupHeartbeat}, "group",
      group + "UNKNOWN_MEMBER_ID,FENCED_MEMBER_EPOCH,UNRELEASED_INSTANCE_ID,GROUP_MAX_SIZE_REACHED");
  add({kOffsetCommit}, "group,topic,partition", commit + "STALE_MEMBER_EPOCH");
  add({kOffsetFetch}, "group", group + "UNKNOWN_MEMBER_ID,STALE_MEMBER_EPOCH");
  add({kDescribeGroups, kConsumerGroupDescribe}, "group", group);
  add({kDeleteGroups, kOffsetDelete}, "group", group + "NON_EMPTY_GROUP");
  add({kListGroups}, "", coordinator);
  add({kInitProducerId}, "", transaction + "INVALID_TRANSACTION_TIMEOUT,CLUSTER_AUTHORIZATION_FAILED");
  add({kAddPartitionsToTxn}, "topic,partition", transaction + topic);
  add({kAddOffsetsToTxn}, "group", transaction + "GROUP_AUTHORIZATION_FAILED");
  add({kTxnOffsetCommit}, "group,topic,partition", commit + producer);
  add({kEndTxn}, "", transaction);
  add({kCreateTopics}, "topic",
      controller + "TOPIC_ALREADY_EXISTS,INVALID_PARTITIONS,INVALID_REPLICATION_FACTOR,INVALID_CONFIG");
  add({kCreatePartitions}, "topic", controller + "INVALID_PARTITIONS,REASSIGNMENT_IN_PROGRESS");
  add({kDeleteTopics}, "topic", controller + "TOPIC_DELETION_DISABLED");
  add({kDescribeConfigs}, "topic", topic + "CLUSTER_AUTHORIZATION_FAILED");
  add({kAlterConfigs, kIncrementalAlterConfigs}, "topic",
      topic + "CLUSTER_AUTHORIZATION_FAILED,INVALID_CONFIG,POLICY_VIOLATION");
  add({kDescribeCluster}, "", "CLUSTER_AUTHORIZATION_FAILED");
  add({kSaslAuthenticate}, "", "SASL_AUTHENTICATION_FAILED,ILLEGAL_SASL_STATE");
  for (const broker::ServedApi& served : broker::served_apis()) add({kafka::ApiKey{served.api_key}}, "", "");
}

void add_zookeeper_apis(std::vector<FaultApi>& apis) {
  using enum zk::OpCode;
  const auto add = [&](const std::string& name, std::initializer_list<zk::OpCode> ops, const std::string& errors) {
    // SESSION_EXPIRED would leave the session open. `kz dev expire-session` really ends it.
    const char* const common = ",CONNECTION_LOSS,OPERATION_TIMEOUT,SESSION_MOVED,THROTTLED_OP,SYSTEM_ERROR";
    apis.push_back({"zookeeper." + name, {}, {"path"}, comma_list(errors + common)});
    for (const zk::OpCode op : ops) apis.back().keys.push_back(std::to_underlying(op));
  };
  const std::string read = "NO_NODE,NO_AUTH,";
  const std::string write = read + "BAD_ARGUMENTS,NOT_READ_ONLY,";
  const std::string create = write + "NODE_EXISTS,NO_CHILDREN_FOR_EPHEMERALS,INVALID_ACL,QUOTA_EXCEEDED,";
  add("create", {kCreate, kCreate2, kCreateContainer, kCreateTtl}, create);
  add("delete", {kDelete}, write + "BAD_VERSION,NOT_EMPTY");
  add("set-data", {kSetData}, write + "BAD_VERSION,QUOTA_EXCEEDED");
  add("set-acl", {kSetAcl}, write + "BAD_VERSION,INVALID_ACL");
  add("multi", {kMulti, kMultiRead}, "");  // the other errors belong to one of its operations
  add("exists", {kExists}, read);
  add("get-data", {kGetData}, read);
  add("get-acl", {kGetAcl}, read);
  add("get-children", {kGetChildren, kGetChildren2}, read);
  add("add-watch", {kAddWatch}, "");
  add("sync", {kSync}, "");
}

int32_t code_of(const FaultApi& api, std::string_view error) {
  using Code = std::pair<int32_t, const char*>;
#define X(enumerator, number, name) {number, name},
  static const std::vector<Code> kZooKeeperCodes{KZ_KEEPER_CODES(X)};
#undef X
#define X(number, enumerator, token, name, ...) {number, name},
  static const std::vector<Code> kKafkaCodes{KZ_KAFKA_ERROR_TABLE(X)};
#undef X
  for (const auto& [number, name] : api.zookeeper() ? kZooKeeperCodes : kKafkaCodes) {
    if (same_name(name, error)) return number;
  }
  KZ_UNREACHABLE("fault_apis() lists only known errors");
}

}  // namespace

const std::vector<FaultApi>& fault_apis() {
  static const std::vector<FaultApi> kAll = [] {
    std::vector<FaultApi> apis;
    add_kafka_apis(apis);
    add_zookeeper_apis(apis);
    return apis;
  }();
  return kAll;
}

ui::ApiResult<const FaultApi*> find_fault_api(const std::string& name) {
  const auto api = std::ranges::find_if(fault_apis(), [&](const FaultApi& each) { return same_name(each.name, name); });
  if (api != fault_apis().end()) return &*api;
  return ui::api_failure(ui::ApiErrc::kInvalidRequest, "unknown API '" + name + "'",
                         "the choices are " + join(fault_apis(), ", ", &FaultApi::name));
}

std::string kafka_api_name(int16_t key) { return hyphenated(kafka::api_name(key)); }

json::object FaultRule::definition() const {
  const auto of = [](const auto& field) { return field ? json::value(*field) : json::value(); };
  return {
      {"api", api->name},         {"broker", of(broker)},           {"topic", of(topic)}, {"partition", of(partition)},
      {"group", of(group)},       {"client_id", of(client_id)},     {"path", of(path)},   {"error", of(error)},
      {"delay_ms", of(delay_ms)}, {"drop_response", drop_response}, {"times", of(times)}};
}

json::object FaultRule::to_json() const {
  json::object out = definition();
  out.insert({{"id", id}, {"hits", hits}, {"active", active()}});
  return out;
}

ui::ApiResult<FaultRule> parse_rule(ui::Input& input, const std::string& data_dir) {
  FaultRule rule;
  const std::string name = input.text("api");
  rule.broker = input.maybe_integer("broker", 0, INT32_MAX);
  rule.topic = input.maybe_text("topic");
  rule.partition = input.maybe_integer("partition", 0, INT32_MAX);
  rule.group = input.maybe_text("group");
  rule.client_id = input.maybe_text("client_id");
  rule.path = input.maybe_text("path");
  rule.error = input.maybe_text("error");
  rule.delay_ms = input.maybe_integer("delay_ms", 1, kDelayMsMax);
  rule.drop_response = input.flag("drop_response");
  rule.times = input.maybe_integer("times", 1, INT32_MAX);
  input.require(rule.topic != "", "topic", "must not be empty");
  input.require(rule.group != "", "group", "must not be empty");
  input.require(rule.path.value_or("/").starts_with('/'), "path", "must start with /");
  input.require(int{rule.error.has_value()} + int{rule.delay_ms.has_value()} + int{rule.drop_response} == 1, "a rule",
                "needs exactly one of an error, a delay and a dropped response");
  KZ_RETURN_IF_ERROR(input.check());

  const auto invalid = [](const std::string& message, const std::string& choices) {
    return ui::api_failure(ui::ApiErrc::kInvalidRequest, message,
                           choices.empty() ? "delay or drop its response instead" : "the choices are " + choices);
  };
  KZ_TRY(const FaultApi* const api, find_fault_api(name));
  rule.api = api;
  const json::object given = rule.definition();
  for (const std::string filter : {"broker", "topic", "partition", "group", "client_id", "path"}) {
    if (given.at(filter).is_null() || std::ranges::count(api->filters, filter) > 0) continue;
    return invalid(api->name + " cannot be matched by " + filter, join(api->filters, ", "));
  }
  if (!rule.error) return rule;
  const auto error = std::ranges::find_if(api->errors, [&](const auto& each) { return same_name(each, *rule.error); });
  if (api->zookeeper() && same_name(*rule.error, "SESSION_EXPIRED")) {
    return ui::api_failure(ui::ApiErrc::kInvalidRequest, "a rule cannot expire a session",
                           "use " + suggest_dev({"expire-session"}, data_dir) + ", with a session id or --path");
  }
  if (error == api->errors.end()) {
    return invalid(api->name + " cannot carry the error '" + *rule.error + "'", join(api->errors, ", "));
  }
  rule.error = *error;
  rule.error_code = code_of(*api, *error);
  return rule;
}

}  // namespace kz::dev
