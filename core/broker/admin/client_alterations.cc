// AdminManager: changes to SCRAM credentials and client quotas.
// Source: AdminZkClient.changeConfigs, KafkaZkClient.setOrCreateEntityConfigs @ 3.4.0.
#include "core/broker/admin/admin_manager.h"
#include "core/broker/zk/zk_batch.h"
#include "core/broker/zk/zk_reads.h"

namespace kz::broker {

using kafka::ErrorCode;

void AdminManager::alter_client_configs(std::vector<ClientAlteration> alterations, bool validate_only, AlterDone done) {
  spawn(run_client_alteration(std::move(alterations), validate_only), std::move(done));
}

Task<std::vector<ApiError>> AdminManager::run_client_alteration(std::vector<ClientAlteration> alterations,
                                                                bool validate_only) {
  std::vector<ApiError> results;
  for (const ClientAlteration& alteration : alterations) {
    ApiError result = co_await alter_client(alteration, validate_only);
    results.push_back(std::move(result));
  }
  co_return results;
}

Task<ApiError> AdminManager::alter_client(const ClientAlteration& alteration, bool validate_only) {
  const std::string& entity = alteration.path;
  const std::string path = "/config/" + entity;
  for (;;) {
    auto reading = zk_send(zk_, ZkRequest::get(path));
    const ZkResult znode = co_await reading;
    const auto stored = stored_config(znode);
    if (!stored) co_return ApiError{ErrorCode::kUnknownServerError, stored.error()};
    auto config = alteration.change(*stored);
    if (!config) co_return std::move(config.error());
    if (validate_only) co_return ApiError{};

    // The entity's parents may not exist yet, as for "users/alice/clients/app".
    std::vector<ZkRequest> writes;
    for (size_t slash = entity.find('/'); slash != std::string::npos; slash = entity.find('/', slash + 1)) {
      writes.push_back(ZkRequest::create("/config/" + entity.substr(0, slash)));
    }
    writes.push_back(ZkRequest::create(path, encode_config({})));
    writes.push_back(ZkRequest::set(path, encode_config(*config), znode.ok() ? znode.stat.version : 0));
    const std::vector<ZkResult> written = co_await zk_send(zk_, std::move(writes));
    if (written.back().ok()) break;
    // BadVersion means that another writer succeeded since the read. Retrying preserves its change.
    if (written.back().code != ZkCode::kBadVersion) co_return write_error(written.back().code);
  }
  auto notifying = notify_change(entity);
  co_return co_await notifying;
}

}  // namespace kz::broker
