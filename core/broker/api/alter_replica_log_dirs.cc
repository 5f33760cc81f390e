// AlterReplicaLogDirs: in which of this broker's log directories replicas are to live. Source:
// KafkaApis.handleAlterReplicaLogDirsRequest @ 3.4.0; KIP-113.
#include "core/kafka/message/alter_replica_log_dirs.h"

#include <map>
#include <memory>
#include <utility>

#include "core/broker/api/handlers.h"
#include "core/broker/replica/log_dir_moves.h"

namespace kz::broker {

void handle(const Services& services, RequestContext& context, kafka::AlterReplicaLogDirsRequest&& request) {
  // The last directory that is named for a partition counts.
  std::map<TopicPartition, std::string> last;
  for (const auto& dir : request.dirs) {
    for (const auto& topic : dir.topics) {
      for (const int32_t p : topic.partitions) last[{topic.name, p}] = dir.path;
    }
  }
  LogDirMoves::Destinations destinations(last.begin(), last.end());
  std::vector<TopicPartition> asked;
  for (const auto& [tp, directory] : last) asked.push_back(tp);
  services.moves->alter(std::move(destinations), [later = std::make_shared<RequestContext>(context.respond_later()),
                                                  asked = std::move(asked)](std::vector<kafka::ErrorCode> codes) {
    kafka::AlterReplicaLogDirsResponse response;
    for (size_t i = 0; i < asked.size(); ++i) {
      if (response.results.empty() || response.results.back().topic_name != asked[i].topic) {
        response.results.emplace_back().topic_name = asked[i].topic;
      }
      response.results.back().partitions.push_back({asked[i].partition, codes[i]});
    }
    later->respond(response);
  });
}

}  // namespace kz::broker
