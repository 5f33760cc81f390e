// StoreChecks: implements broker::Security::Stores::check. It loads the files that an AlterConfigs request names on
// other threads. Thread rule: the control reactor.
#pragma once
#include <list>
#include <string>

#include "core/broker/security/security.h"
#include "net/file_job.h"

namespace kz::server {

class StoreChecks {
 public:
  // Both references outlive the object.
  StoreChecks(Executor& control, const zk::JaasFile& jaas) : control_(control), jaas_(jaas) {}
  void check(broker::Security::StoreChange change, std::move_only_function<void(Fallible<void>)> done);

 private:
  Executor& control_;
  const zk::JaasFile& jaas_;
  std::list<net::FileJob> jobs_;
};

}  // namespace kz::server
