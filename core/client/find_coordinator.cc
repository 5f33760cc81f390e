#include "core/client/find_coordinator.h"

namespace kz::client {

void find_coordinator(KafkaClient& client, BrokerId node, kafka::CoordinatorType type, std::string key,
                      SendOptions options, std::move_only_function<void(Result<Coordinator>)> done) {
  client.send_versioned<kafka::FindCoordinatorRequest, kafka::FindCoordinatorResponse>(
      node,
      [type, key = std::move(key)](int16_t version) {
        kafka::FindCoordinatorRequest request;
        request.key_type = static_cast<int8_t>(type);
        if (version >= 4) {
          request.coordinator_keys.push_back(key);
        } else {
          request.key = key;
        }
        return request;
      },
      options,
      [done = std::move(done)](Result<kafka::FindCoordinatorResponse> response, int16_t version) mutable {
        if (!response) return done(std::unexpected(response.error()));
        const auto to_coordinator = [](const auto& r) {
          return Coordinator{r.error_code, r.error_message.value_or(""),
                             ClusterNode{r.node_id, r.host, static_cast<uint16_t>(r.port), std::nullopt}};
        };
        if (version < 4) return done(to_coordinator(*response));
        if (response->coordinators.empty()) return done(fail(Errc::kMalformed, "empty FindCoordinator response"));
        done(to_coordinator(response->coordinators[0]));
      });
}

}  // namespace kz::client
