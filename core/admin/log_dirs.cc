#include "core/admin/log_dirs.h"

#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "core/findings/wording.h"
#include "core/kafka/message/describe_log_dirs.h"

namespace kz::admin {
namespace {

// An older broker sends only the English texts, and a newer one may send a code that has no wording here.
Finding stall_finding(const kafka::DescribeLogDirsResponse::KzStalledWork& s) {
  const Level level = s.work == "disk" || s.work == "topic-id" ? Level::kProblem : Level::kWarning;
  boost::system::error_code error;
  const boost::json::value arguments = boost::json::parse(s.arguments, error);
  if (find_wording(s.code) != nullptr && arguments.is_object()) return {level, s.code, "", arguments.get_object()};
  return error_finding(level, "work_stalled", "", {.message = s.problem, .remedy = s.advice});
}

AdminResult<std::vector<LogDirDescription>> read_log_dirs(kafka::DescribeLogDirsResponse response) {
  if (response.results.empty()) {
    // Before Kafka 3.2 the response has no error code, and an empty list is the only sign of a missing ACL.
    const bool has_code = response.error_code != kafka::ErrorCode::kNone;
    return std::unexpected(
        AdminError::of(has_code ? response.error_code : kafka::ErrorCode::kClusterAuthorizationFailed));
  }
  std::vector<LogDirDescription> dirs;
  for (auto& result : response.results) {
    LogDirDescription dir{std::move(result.log_dir), result.error_code, {}, result.total_bytes, result.usable_bytes};
    for (const auto& s : result.stalled) dir.stalled.push_back({stall_finding(s), s.work == "replay"});
    dir.topics.reserve(result.topics.size());
    for (auto& source : result.topics) {
      const auto partitions = std::move(source.partitions);  // freed per topic, to limit peak memory
      TopicLogs topic{std::move(source.name), {}};
      topic.partitions.reserve(partitions.size());
      for (const auto& p : partitions) {
        topic.partitions.push_back({p.partition_index, p.partition_size, p.offset_lag, p.is_future_key});
      }
      std::ranges::sort(topic.partitions, {}, &ReplicaLog::partition);
      dir.topics.push_back(std::move(topic));
    }
    std::ranges::sort(dir.topics, {}, &TopicLogs::name);
    dirs.push_back(std::move(dir));
  }
  return dirs;
}

}  // namespace

Task<BrokerLogDirs> describe_log_dirs(Client& client, DescribeLogDirsOptions options) {
  kafka::DescribeLogDirsRequest request;
  if (options.partitions) {
    std::sort(options.partitions->begin(), options.partitions->end());
    for (const auto& tp : *options.partitions)
      topic_entry(*request.topics, tp.topic).partitions.push_back(tp.partition);
  } else {
    request.topics.reset();
  }
  std::map<BrokerId, kafka::DescribeLogDirsRequest> requests;
  for (const BrokerId id : options.brokers) requests.emplace(id, request);
  auto responses = co_await client.send_each<kafka::DescribeLogDirsResponse>(options.call_name, 0, std::move(requests));
  BrokerLogDirs out;
  for (auto& [id, response] : responses) {
    if (response) {
      out.emplace(id, read_log_dirs(std::move(response->body)));
    } else {
      out.emplace(id, std::unexpected(std::move(response.error())));
    }
  }
  co_return std::move(out);
}

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const LogDirRow& row) {
  using boost::json::value;
  const ReplicaLog* replica = row.replica;
  const bool offline = replica == nullptr && row.dir.error != kafka::ErrorCode::kNone;
  json = boost::json::object{{"broker", row.broker},
                             {"log_dir", row.dir.path},
                             {"topic", row.topic != nullptr ? value(row.topic->name) : value()},
                             {"partition", replica != nullptr ? value(replica->partition) : value()},
                             {"size_bytes", replica != nullptr ? value(replica->size_bytes) : value()},
                             {"offset_lag", replica != nullptr ? value(replica->offset_lag) : value()},
                             {"is_future", replica != nullptr ? value(replica->is_future) : value()},
                             {"error", offline ? value(std::string(kafka::error_exception(row.dir.error))) : value()},
                             {"total_bytes", row.dir.total_bytes < 0 ? value() : value(row.dir.total_bytes)},
                             {"usable_bytes", row.dir.usable_bytes < 0 ? value() : value(row.dir.usable_bytes)}};
}

}  // namespace kz::admin
