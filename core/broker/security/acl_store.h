// AclStore: the access control lists in ZooKeeper: read at start, followed, changed for requests, each by a write that
// names the version that it changes. The authorizer goes by what this tells it.
// A list that cannot be read may have forbidden anything: what was known of it before holds on, and if that is nothing,
// as after a start, all but super.users are locked out until somebody writes it anew. (Apache's broker does not start,
// or takes it for an empty one.) Source: AclAuthorizer.scala (loadCache, updateResourceAcls, deleteAcls),
// KafkaZkClient.createAclPaths @ 3.4.0. Thread rule: the executor of the ZooKeeper session, but for create() and
// remove(), which any thread may call.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/executor.h"
#include "core/base/log.h"
#include "core/base/task.h"
#include "core/broker/api_error.h"
#include "core/broker/security/authorizer.h"
#include "core/broker/zk/change_notifications.h"
#include "core/broker/zk/task_queue.h"
#include "core/broker/zk/zk_port.h"

namespace kz::broker {

class AclStore final : private ZkPort::Listener {
 public:
  // All outlive the store.
  AclStore(ZkPort& zk, Executor& executor, Authorizer& authorizer);
  ~AclStore() override;

  // Makes the znodes, reads all lists and follows them from then on.
  void start(std::move_only_function<void(ZkCode)> done);

  // One outcome a binding, when the authorizer of this broker goes by it.
  using CreateDone = std::move_only_function<void(std::vector<ApiError>)>;
  void create(std::vector<AclBinding> bindings, CreateDone done);
  struct Removed {
    AclBinding binding;
    ApiError error;
  };
  // By filter; a binding that several fit is the first one's.
  using RemoveDone = std::move_only_function<void(std::vector<std::vector<Removed>>)>;
  void remove(std::vector<AclFilter> filters, RemoveDone done);

 private:
  void on_watch(ZkWatch what, const std::string& path) override;
  void on_session_ready() override { load_again(); }
  void load_again();
  Task<> load(std::move_only_function<void(ZkCode)> done);
  Task<> follow(ZkChangeNotifications* notes);
  Task<> reload(std::vector<AclResource> resources);
  void hold(const AclResource& resource, std::string_view why);
  // change: what the list is to be, from what it is. A list that could not be read is written anew when it changes, and
  // if `mend` in any case.
  using Change = std::function<AclSet(const AclSet&)>;
  Task<ApiError> update(AclResource resource, Change change, bool mend);
  Task<> do_create(std::vector<AclBinding> bindings, CreateDone done);
  Task<> do_remove(std::vector<AclFilter> filters, RemoveDone done);
  void enqueue(TaskQueue::Job job);  // any thread

  ZkPort& zk_;
  Executor& executor_;
  Authorizer& authorizer_;
  log::Logger log_{"kafka.security.authorizer.AclAuthorizer"};
  ZkChangeNotifications literal_notes_, prefixed_notes_;
  bool started_ = false;
  TaskQueue queue_;
  std::shared_ptr<int> alive_ = std::make_shared<int>(0);
};

}  // namespace kz::broker
