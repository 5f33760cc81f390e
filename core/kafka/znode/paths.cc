#include "core/kafka/znode/paths.h"

#include "core/text/number.h"
#include "core/text/url_encoding.h"

namespace kz::zkpath {

const std::vector<std::string>& persistent() {
  static const std::vector<std::string> paths = {
      "/consumers",      kBrokerIds,        kTopics,           kConfigChanges,       kDeleteTopics,
      kBrokerSeqId,      kIsrNotifications, kProducerIdBlock,  kLogDirNotifications, "/config/topics",
      "/config/clients", "/config/users",   "/config/brokers", "/config/ips"};
  return paths;
}

std::string broker(BrokerId id) { return std::string(kBrokerIds) + "/" + std::to_string(id); }
std::string retired_broker(BrokerId id) { return std::string(kBrokerSeqId) + "/kz-retired-" + std::to_string(id); }
std::string log_dir_ids(BrokerId id) { return std::string(kBrokerSeqId) + "/kz-log-dirs-" + std::to_string(id); }
std::string topic(std::string_view name) { return std::string(kTopics) + "/" + std::string(name); }
std::string partitions(std::string_view name) { return topic(name) + "/partitions"; }
std::string partition(std::string_view name, int32_t index) { return partitions(name) + "/" + std::to_string(index); }
std::string state(const TopicPartition& tp) { return partition(tp.topic, tp.partition) + "/state"; }
std::string config(std::string_view type, std::string_view entity) {
  return "/config/" + std::string(type) + "/" + std::string(entity);
}
std::string delete_topic(std::string_view name) { return std::string(kDeleteTopics) + "/" + std::string(name); }
std::string consumer_offsets(std::string_view group) { return "/consumers/" + std::string(group) + "/offsets"; }
std::string consumer_offset(std::string_view group, const TopicPartition& tp) {
  return consumer_offsets(group) + "/" + tp.topic + "/" + std::to_string(tp.partition);
}

std::string sanitize(std::string_view name) { return url_encode(name); }
std::string desanitize(std::string_view znode_name) { return url_decode(znode_name); }

std::string_view base_name(std::string_view path) {
  const size_t slash = path.rfind('/');
  return slash == std::string_view::npos ? path : path.substr(slash + 1);
}

std::optional<BrokerId> broker_id_of(std::string_view path) { return parse_integer_in<BrokerId>(base_name(path), 0); }

std::optional<int64_t> sequence_of(std::string_view name) {
  if (name.size() < 10) return std::nullopt;
  return parse_integer<int64_t>(name.substr(name.size() - 10));
}

}  // namespace kz::zkpath
