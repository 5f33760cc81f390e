#include "core/kafka/znode/payloads.h"

#include <algorithm>
#include <boost/json.hpp>

#include "core/text/host_port.h"
#include "core/text/json_fields.h"
#include "core/text/number.h"
#include "core/text/utf8.h"

namespace kz::zkdata {
namespace {

namespace json = boost::json;
using kafka::Endpoint;

std::optional<std::vector<BrokerId>> broker_list(const json::value& value) {
  const json::array* array = value.if_array();
  if (!array) return std::nullopt;
  std::vector<BrokerId> out;
  for (const json::value& item : *array) {
    const auto id = item.is_int64() ? narrow_integer<BrokerId>(item.get_int64()) : std::nullopt;
    if (!id) return std::nullopt;
    out.push_back(*id);
  }
  return out;
}

json::array broker_array(const std::vector<BrokerId>& brokers) {
  json::array out;
  for (const BrokerId id : brokers) out.push_back(id);
  return out;
}

std::string dump(const json::object& object) { return json::serialize(object); }

// "LISTENER://host:port", the host possibly bracketed.
std::optional<Endpoint> parse_endpoint(std::string_view url) {
  const size_t scheme = url.find("://");
  if (scheme == std::string_view::npos) return std::nullopt;
  const HostPortParts parts = split_host_port(url.substr(scheme + 3));
  // Apache's broker advertises any int. An invalid port makes only this listener unreachable, not the broker.
  const auto port = parse_integer<int32_t>(parts.port.value_or(""));
  if (!port) return std::nullopt;
  Endpoint out;
  out.listener = url.substr(0, scheme);
  out.host = parts.host;
  out.port = *port;
  return out;
}

}  // namespace

std::string endpoint_url(const Endpoint& e) { return e.listener + "://" + host_port_text(e.host, e.port); }

std::string encode_broker(const BrokerNode& node) {
  json::object out;
  out["features"] = json::object();
  json::object map;
  json::array endpoints;
  const Endpoint* plain = nullptr;
  for (const Endpoint& e : node.endpoints) {
    map[e.listener] = e.security_protocol;
    endpoints.push_back(json::string(endpoint_url(e)));
    if (!plain && e.security_protocol == "PLAINTEXT") plain = &e;
  }
  out["listener_security_protocol_map"] = std::move(map);
  out["endpoints"] = std::move(endpoints);
  if (node.rack) out["rack"] = *node.rack;
  if (node.consumer_protocol) out["kz_group_protocols"] = json::array(1, json::value("consumer"));
  out["jmx_port"] = node.jmx_port;
  out["port"] = plain ? plain->port : -1;
  if (plain) {
    out["host"] = plain->host;
  } else {
    out["host"] = nullptr;
  }
  out["version"] = 5;
  out["timestamp"] = std::to_string(node.timestamp_ms);
  return dump(out);
}

Result<BrokerNode> decode_broker(BrokerId id, std::string_view data) {
  KZ_TRY(const json::object object, parse_json_object(data, "broker registration"));
  BrokerNode out;
  out.id = id;
  const int64_t version = json_number(object, "version").value_or(-1);
  if (version < 1) return fail(Errc::kUnsupportedVersion, "broker registration", version);
  out.jmx_port = json_int32(object, "jmx_port").value_or(-1);
  out.rack = json_text(object, "rack");
  if (const json::value* protocols = json_member(object, "kz_group_protocols"); protocols && protocols->is_array()) {
    out.consumer_protocol = std::ranges::count(protocols->get_array(), json::value("consumer")) > 0;
  }
  out.timestamp_ms = json_number(object, "timestamp").value_or(0);
  if (version == 1) {
    const auto host = json_text(object, "host");
    const auto port = json_int32(object, "port");
    if (!host || !port) return fail(Errc::kMalformed, "broker registration without host and port");
    out.endpoints.push_back({"PLAINTEXT", "PLAINTEXT", *host, *port});
    return out;
  }
  const json::value* endpoints = json_member(object, "endpoints");
  if (!endpoints || !endpoints->is_array()) return fail(Errc::kMalformed, "broker registration without endpoints");
  const json::value* map = json_member(object, "listener_security_protocol_map");
  for (const json::value& item : endpoints->get_array()) {
    const json::string* url = item.if_string();
    if (!url) return fail(Errc::kMalformed, "broker registration endpoint");
    auto endpoint = parse_endpoint({url->data(), url->size()});
    if (!endpoint) return fail(Errc::kMalformed, "broker registration endpoint");
    endpoint->security_protocol = endpoint->listener;
    if (map && map->is_object()) {
      if (auto protocol = json_text(map->get_object(), endpoint->listener)) endpoint->security_protocol = *protocol;
    }
    out.endpoints.push_back(std::move(*endpoint));
  }
  return out;
}

std::vector<BrokerId> without(std::vector<BrokerId> all, const std::vector<BrokerId>& others) {
  std::erase_if(all, [&](BrokerId id) { return std::ranges::find(others, id) != others.end(); });
  return all;
}

std::vector<BrokerId> ReplicaAssignment::origin() const { return without(replicas, adding); }

std::vector<BrokerId> ReplicaAssignment::target() const { return without(replicas, removing); }

std::string encode_topic(const TopicNode& node) {
  json::object partitions;
  json::object adding;
  json::object removing;
  for (const auto& [index, assignment] : node.partitions) {
    const std::string key = std::to_string(index);
    partitions[key] = broker_array(assignment.replicas);
    if (!assignment.adding.empty()) adding[key] = broker_array(assignment.adding);
    if (!assignment.removing.empty()) removing[key] = broker_array(assignment.removing);
  }
  json::object out;
  out["removing_replicas"] = std::move(removing);
  out["partitions"] = std::move(partitions);
  if (!node.topic_id.is_zero()) out["topic_id"] = node.topic_id.to_string();
  out["adding_replicas"] = std::move(adding);
  out["version"] = 3;
  return dump(out);
}

Result<TopicNode> decode_topic(std::string_view data) {
  KZ_TRY(const json::object object, parse_json_object(data, "topic"));
  TopicNode out;
  if (const auto id = json_text(object, "topic_id")) {
    const auto uuid = kafka::Uuid::parse(*id);
    if (!uuid) return fail(Errc::kMalformed, "topic id");
    out.topic_id = *uuid;
  }
  const auto read = [&](const char* key, std::vector<BrokerId> ReplicaAssignment::* field) -> Status {
    const json::value* value = json_member(object, key);
    if (!value || !value->is_object()) return {};
    for (const auto& item : value->get_object()) {
      const auto index = parse_integer<int32_t>(item.key());
      auto brokers = broker_list(item.value());
      if (!index || !brokers) return fail(Errc::kMalformed, "topic partitions");
      if (*index < 0 || *index >= kPartitionNumberLimit)
        return fail(Errc::kMalformed, "partition number outside 0..999999", *index);
      out.partitions[*index].*field = std::move(*brokers);
    }
    return {};
  };
  KZ_RETURN_IF_ERROR(read("partitions", &ReplicaAssignment::replicas));
  KZ_RETURN_IF_ERROR(read("adding_replicas", &ReplicaAssignment::adding));
  KZ_RETURN_IF_ERROR(read("removing_replicas", &ReplicaAssignment::removing));
  return out;
}

std::string encode_partition_state(const PartitionStateNode& node) {
  json::object out;
  out["controller_epoch"] = node.controller_epoch;
  out["leader"] = node.leader;
  out["version"] = 1;
  out["leader_epoch"] = node.leader_epoch;
  out["isr"] = broker_array(node.isr);
  if (node.recovering) out["leader_recovery_state"] = 1;
  if (node.wait_until_ms) out["kz_wait_until_ms"] = *node.wait_until_ms;
  if (node.lossy_epoch >= 0) out["kz_lossy_epoch"] = node.lossy_epoch;
  if (!node.lost.empty()) out["kz_lost"] = broker_array(node.lost);
  return dump(out);
}

Result<PartitionStateNode> decode_partition_state(std::string_view data, int32_t zk_version) {
  KZ_TRY(const json::object object, parse_json_object(data, "partition state"));
  const auto leader = json_int32(object, "leader");
  const auto epoch = json_int32(object, "leader_epoch");
  const auto controller = json_int32(object, "controller_epoch");
  const json::value* isr = json_member(object, "isr");
  if (!leader || !epoch || !controller || !isr) return fail(Errc::kMalformed, "partition state");
  // Real elections never reach this limit, and it leaves enough room that incrementing the epoch cannot overflow.
  if (*epoch < INT32_MIN || *epoch > 2'000'000'000)
    return fail(Errc::kMalformed, "leader_epoch outside 0..2000000000", *epoch);
  auto brokers = broker_list(*isr);
  if (!brokers) return fail(Errc::kMalformed, "partition state isr");
  PartitionStateNode out;
  out.leader = *leader;
  out.leader_epoch = *epoch;
  out.controller_epoch = *controller;
  out.isr = std::move(*brokers);
  out.recovering = json_number(object, "leader_recovery_state").value_or(0) == 1;
  out.partition_epoch = zk_version;
  if (const json::value* lost = json_member(object, "kz_lost")) out.lost = broker_list(*lost).value_or(out.lost);
  if (out.leader == kNoLeader) out.wait_until_ms = json_number(object, "kz_wait_until_ms");
  out.lossy_epoch = json_int32(object, "kz_lossy_epoch").value_or(-1);
  return out;
}

std::string encode_config(const std::map<std::string, std::string>& config) {
  json::object values;
  for (const auto& [key, value] : config) values[key] = value;
  json::object out;
  out["version"] = 1;
  out["config"] = std::move(values);
  // Replace invalid UTF-8, as Java does when it decodes a request. One invalid byte would make the whole znode
  // unreadable.
  const std::string text = dump(out);
  std::string repaired;
  return repair_utf8(text, repaired) ? repaired : text;
}

Result<std::map<std::string, std::string>> decode_config(std::string_view data) {
  std::map<std::string, std::string> out;
  if (data.empty()) return out;
  KZ_TRY(const json::object object, parse_json_object(data, "configuration"));
  if (json_number(object, "version").value_or(1) != 1) return fail(Errc::kUnsupportedVersion, "configuration");
  const json::value* values = json_member(object, "config");
  if (!values) return out;
  if (!values->is_object()) return fail(Errc::kMalformed, "configuration");
  for (const auto& item : values->get_object()) {
    const json::string* value = item.value().if_string();
    if (!value) return fail(Errc::kMalformed, "configuration value");
    out.emplace(std::string(item.key().data(), item.key().size()), std::string(value->data(), value->size()));
  }
  return out;
}

std::string encode_config_change(std::string_view entity_path) {
  json::object out;
  out["version"] = 2;
  out["entity_path"] = json::string_view(entity_path.data(), entity_path.size());
  return dump(out);
}

Result<std::string> decode_config_change(std::string_view data) {
  KZ_TRY(const json::object object, parse_json_object(data, "configuration change"));
  const int64_t version = json_number(object, "version").value_or(-1);
  if (version == 1) {
    const auto type = json_text(object, "entity_type");
    const auto name = json_text(object, "entity_name");
    if (!type || !name || (*type != "topics" && *type != "clients")) {
      return fail(Errc::kMalformed, "configuration change");
    }
    return *type + "/" + *name;
  }
  if (version != 2) return fail(Errc::kUnsupportedVersion, "configuration change", version);
  const auto path = json_text(object, "entity_path");
  if (!path) return fail(Errc::kMalformed, "configuration change");
  return *path;
}

std::string encode_controller(const ControllerNode& node) {
  json::object out;
  out["version"] = node.kraft_controller_epoch ? 2 : 1;
  out["brokerid"] = node.broker;
  out["timestamp"] = std::to_string(node.timestamp_ms);
  if (node.kraft_controller_epoch) out["kraftControllerEpoch"] = *node.kraft_controller_epoch;
  return dump(out);
}

Result<ControllerNode> decode_controller(std::string_view data) {
  KZ_TRY(const json::object object, parse_json_object(data, "controller"));
  const auto broker = json_int32(object, "brokerid");
  if (!broker) return fail(Errc::kMalformed, "controller");
  ControllerNode out;
  out.broker = *broker;
  out.timestamp_ms = json_number(object, "timestamp").value_or(0);
  if (const auto epoch = json_number(object, "kraftControllerEpoch")) {
    const auto narrowed = narrow_integer<int32_t>(epoch);
    if (!narrowed) return fail(Errc::kMalformed, "controller");
    out.kraft_controller_epoch = narrowed;
  }
  return out;
}

std::string encode_controller_epoch(int32_t epoch) { return std::to_string(epoch); }

Result<int32_t> decode_controller_epoch(std::string_view data) {
  const auto epoch = parse_integer<int32_t>(data);
  if (!epoch) return fail(Errc::kMalformed, "controller epoch");
  return *epoch;
}

std::string encode_cluster_id(std::string_view id) {
  json::object out;
  out["version"] = "1";
  out["id"] = json::string_view(id.data(), id.size());
  return dump(out);
}

Result<std::string> decode_cluster_id(std::string_view data) {
  KZ_TRY(const json::object object, parse_json_object(data, "cluster id"));
  const auto id = json_text(object, "id");
  if (!id) return fail(Errc::kMalformed, "cluster id");
  return *id;
}

std::string encode_producer_id_block(const ProducerIdBlock& block) {
  json::object out;
  out["version"] = 1;
  out["broker"] = block.broker;
  out["block_start"] = std::to_string(block.start);
  out["block_end"] = std::to_string(block.end);
  return dump(out);
}

Result<ProducerIdBlock> decode_producer_id_block(std::string_view data) {
  KZ_TRY(const json::object object, parse_json_object(data, "producer id block"));
  const auto broker = json_int32(object, "broker");
  const auto start = json_number(object, "block_start");
  const auto end = json_number(object, "block_end");
  if (!broker || !start || !end) return fail(Errc::kMalformed, "producer id block");
  return ProducerIdBlock{*broker, *start, *end};
}

Result<ProducerIdBlock> next_producer_id_block(std::string_view node, BrokerId broker) {
  int64_t first = 0;
  if (!node.empty()) {
    KZ_TRY(const ProducerIdBlock last, decode_producer_id_block(node));
    // The 2^63 ids cannot run out in practice, but a corrupt znode can contain any value.
    if (last.end < 0 || last.end > INT64_MAX - kProducerIdBlockSize) {
      return fail(Errc::kOutOfRange, "producer ids are used up");
    }
    first = last.end + 1;
  }
  return ProducerIdBlock{broker, first, first + kProducerIdBlockSize - 1};
}

std::string encode_reassignment(const std::map<TopicPartition, std::vector<BrokerId>>& partitions) {
  json::array list;
  for (const auto& [tp, replicas] : partitions) {
    json::object item;
    item["topic"] = tp.topic;
    item["partition"] = tp.partition;
    item["replicas"] = broker_array(replicas);
    list.push_back(std::move(item));
  }
  json::object out;
  out["version"] = 1;
  out["partitions"] = std::move(list);
  return dump(out);
}

Result<std::map<TopicPartition, std::vector<BrokerId>>> decode_reassignment(std::string_view data) {
  KZ_TRY(const json::object object, parse_json_object(data, "reassignment"));
  std::map<TopicPartition, std::vector<BrokerId>> out;
  const json::value* list = json_member(object, "partitions");
  if (!list || !list->is_array()) return out;
  for (const json::value& item : list->get_array()) {
    if (!item.is_object()) return fail(Errc::kMalformed, "reassignment");
    const auto topic = json_text(item.get_object(), "topic");
    const auto partition = json_int32(item.get_object(), "partition");
    const json::value* replicas = json_member(item.get_object(), "replicas");
    if (!topic || !partition || !replicas) return fail(Errc::kMalformed, "reassignment");
    auto brokers = broker_list(*replicas);
    if (!brokers) return fail(Errc::kMalformed, "reassignment");
    out[{*topic, *partition}] = std::move(*brokers);
  }
  return out;
}

std::string encode_partition_list(const std::vector<TopicPartition>& partitions) {
  json::array list;
  for (const TopicPartition& tp : partitions) {
    json::object item;
    item["topic"] = tp.topic;
    item["partition"] = tp.partition;
    list.push_back(std::move(item));
  }
  json::object out;
  out["version"] = 1;
  out["partitions"] = std::move(list);
  return dump(out);
}

Result<std::vector<TopicPartition>> decode_partition_list(std::string_view data) {
  KZ_TRY(const json::object object, parse_json_object(data, "partition list"));
  std::vector<TopicPartition> out;
  const json::value* list = json_member(object, "partitions");
  if (!list || !list->is_array()) return out;
  for (const json::value& item : list->get_array()) {
    if (!item.is_object()) return fail(Errc::kMalformed, "partition list");
    const auto topic = json_text(item.get_object(), "topic");
    const auto partition = json_int32(item.get_object(), "partition");
    if (!topic || !partition) return fail(Errc::kMalformed, "partition list");
    out.push_back({*topic, *partition});
  }
  return out;
}

std::string encode_log_dir_event(BrokerId broker) {
  json::object out;
  out["version"] = 1;
  out["broker"] = broker;
  out["event"] = 1;
  return dump(out);
}

Result<BrokerId> decode_log_dir_event(std::string_view data) {
  KZ_TRY(const json::object object, parse_json_object(data, "log directory event"));
  const auto broker = json_int32(object, "broker");
  if (!broker) return fail(Errc::kMalformed, "log directory event");
  return *broker;
}

std::string encode_feature(bool enabled, bool min_levels) {
  json::object out;
  out["version"] = min_levels ? 1 : 2;
  out["status"] = enabled ? 1 : 0;
  out["features"] = json::object();
  return dump(out);
}

bool decode_feature_enabled(std::string_view data) {
  const auto object = parse_json_object(data, "feature");
  return object && json_number(*object, "status").value_or(0) == 1;
}

}  // namespace kz::zkdata
