#include "cmd/kafka_client/reassignment_file.h"

#include <boost/json.hpp>

namespace kz::cmd {

std::string reassignment_json(const admin::ReplicaMap& partitions) {
  namespace json = boost::json;
  json::array list;
  for (const auto& [tp, replicas] : partitions) {
    list.emplace_back(json::object{{"topic", tp.topic},
                                   {"partition", tp.partition},
                                   {"replicas", json::value_from(replicas)},
                                   {"log_dirs", json::array(replicas.size(), json::value(kAnyLogDir))}});
  }
  return json::serialize(json::object{{"version", 1}, {"partitions", std::move(list)}});
}

}  // namespace kz::cmd
