#include "core/admin/reassignments.h"

#include <boost/json.hpp>
#include <utility>

#include "core/kafka/message/list_partition_reassignments.h"

namespace kz::admin {

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const Reassignment& reassignment) {
  json = boost::json::object{{"replicas", boost::json::value_from(reassignment.replicas)},
                             {"adding", boost::json::value_from(reassignment.adding)},
                             {"removing", boost::json::value_from(reassignment.removing)}};
}

Task<AdminResult<Reassignments>> list_reassignments(Client& client, ListReassignmentsOptions options) {
  kafka::ListPartitionReassignmentsRequest request;
  if (options.partitions) {
    auto& topics = request.topics.emplace();
    for (const auto& tp : *options.partitions) topic_entry(topics, tp.topic).partition_indexes.push_back(tp.partition);
  }
  KZ_ADMIN_TRY(const auto response, client.send<kafka::ListPartitionReassignmentsResponse>(
                                        "listPartitionReassignments", Route::controller(), 0, std::move(request)));
  if (response.body.error_code != kafka::ErrorCode::kNone) co_return error_of(response.body);
  Reassignments out;
  for (const auto& t : response.body.topics) {
    for (const auto& p : t.partitions) {
      out[{t.name, p.partition_index}] = {p.replicas, p.adding_replicas, p.removing_replicas};
    }
  }
  co_return std::move(out);
}

}  // namespace kz::admin
