// The part of AdminManager that changes what is stored for clients: SCRAM credentials and quotas.
// Source: AdminZkClient.changeConfigs, KafkaZkClient.setOrCreateEntityConfigs @ 3.4.0.
#include "core/broker/admin/admin_manager.h"
#include "core/broker/zk/zk_batch.h"
#include "core/broker/zk/zk_reads.h"

namespace kz::broker {

using kafka::ErrorCode;

struct AdminManager::ClientAlterations {
  std::vector<ClientAlteration> all;
  std::vector<ApiError> results;
  bool validate_only = false;
  AlterDone done;
};

void AdminManager::alter_client_configs(std::vector<ClientAlteration> alterations, bool validate_only, AlterDone done) {
  auto all = std::make_shared<ClientAlterations>();
  all->all = std::move(alterations);
  all->validate_only = validate_only;
  all->done = std::move(done);
  post([this, all] { alter_next_client(all); });
}

void AdminManager::alter_next_client(std::shared_ptr<ClientAlterations> all) {
  if (all->results.size() == all->all.size()) {
    all->done(std::move(all->results));
    return;
  }
  const std::string path = all->all[all->results.size()].path;
  const auto end = [this, all](ApiError outcome) {
    all->results.push_back(std::move(outcome));
    alter_next_client(all);
  };
  zk_.get("/config/" + path, false, alive([this, all, path, end](const ZkResult& r) {
            const auto stored = stored_config(r);
            if (!stored) return end({ErrorCode::kUnknownServerError, stored.error()});
            auto config = all->all[all->results.size()].change(*stored);
            if (!config || all->validate_only) return end(config ? ApiError{} : std::move(config.error()));
            // The nodes above: of the user, and of its clients.
            std::vector<ZkRequest> writes;
            for (size_t slash = path.find('/'); slash != std::string::npos; slash = path.find('/', slash + 1)) {
              writes.push_back(ZkRequest::create("/config/" + path.substr(0, slash)));
            }
            writes.push_back(ZkRequest::create("/config/" + path, encode_config({})));
            writes.push_back(ZkRequest::set("/config/" + path, encode_config(*config), r.ok() ? r.stat.version : 0));
            zk_all(zk_, std::move(writes), alive([this, all, path, end](const std::vector<ZkResult>& written) {
                     // Another writer succeeded since the read; its change must not be lost.
                     if (written.back().code == ZkCode::kBadVersion) return alter_next_client(all);
                     if (!written.back().ok()) return end(write_error(written.back().code));
                     note_change(path, alive([end](ZkCode noted) {
                                   const bool ok = noted == ZkCode::kOk;
                                   end({ok ? ErrorCode::kNone : ErrorCode::kUnknownServerError, {}});
                                 }));
                   }));
          }));
}

}  // namespace kz::broker
