// Creating, growing, deleting and configuring topics by request: checks, znodes, and the wait until the controller has
// acted. Source: ZkAdminManager.scala, AdminZkClient.scala, AutoTopicCreationManager.scala, ConfigAdminManager.scala
// @ 3.4.0.
// Thread rule: calls from any thread; the work is done on the executor of the ZooKeeper session, callbacks come there.
#pragma once
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/base/executor.h"
#include "core/base/guarded.h"
#include "core/base/log.h"
#include "core/base/rng.h"
#include "core/broker/admin/client_configs.h"
#include "core/broker/admin/topic_admin.h"
#include "core/broker/admin/topic_rules.h"
#include "core/broker/controller/controller.h"
#include "core/broker/service.h"
#include "core/broker/zk/config_changes.h"
#include "core/broker/zk/zk_port.h"

namespace kz::broker {

struct CreatedTopic {
  std::string name;
  ApiError error;
  kafka::Uuid id;
  int32_t partitions = -1;
  int16_t replication_factor = -1;
};

struct NewPartitions {
  std::string topic;
  int32_t count = 0;
  std::optional<std::vector<std::vector<BrokerId>>> assignments;
};

// One resource of either AlterConfigs request.
struct ConfigAlteration {
  enum class Op : int8_t { kSet = 0, kDelete = 1, kAppend = 2, kSubtract = 3 };
  struct Entry {
    std::string name;
    Op op = Op::kSet;
    std::optional<std::string> value;
  };
  int8_t resource_type = 0;  // 2 topic, 4 broker, 8 its loggers
  std::string resource_name;
  bool replace_all = false;  // AlterConfigs: the entries are the whole configuration
  std::vector<Entry> entries;
};

class AdminManager final : public TopicAdmin {
 public:
  // All outlive the manager.
  AdminManager(Broker& broker, Controller& controller, ConfigChanges& changes, ZkPort& zk, Executor& executor,
               Rng& rng);
  ~AdminManager() override;

  using CreateDone = std::move_only_function<void(std::vector<CreatedTopic>)>;
  // Asked before so many partitions are created or deleted; false: the topic is refused (THROTTLING_QUOTA_EXCEEDED).
  using MayChange = std::function<bool(int32_t partitions)>;
  // Answers in the order asked, when all partitions have a leader in this broker's metadata or after timeout_ms.
  void create_topics(std::vector<NewTopic> topics, bool validate_only, int32_t timeout_ms, MayChange may,
                     CreateDone done);
  using TopicErrors = std::map<std::string, ApiError>;
  using TopicErrorsDone = std::move_only_function<void(TopicErrors)>;
  void delete_topics(std::vector<std::string> topics, int32_t timeout_ms, MayChange may, TopicErrorsDone done);
  void create_partitions(std::vector<NewPartitions> topics, bool validate_only, int32_t timeout_ms, MayChange may,
                         TopicErrorsDone done);
  using AlterDone = std::move_only_function<void(std::vector<ApiError>)>;
  // Answers when this broker goes by the new configurations: who reads after writing finds them.
  void alter_configs(std::vector<ConfigAlteration> alterations, bool validate_only, AlterDone done);
  // ElectLeaders (KIP-460), answered when the new leaders are in this broker's metadata or after timeout_ms. all:
  // instead of `partitions`.
  void elect_leaders(bool unclean, std::vector<TopicPartition> partitions, bool all, int32_t timeout_ms,
                     Controller::ElectDone done);
  void auto_create(std::vector<std::string> topics, Done done) override;
  // Shows what the controller knows, and what is stored for clients below /config.
  void inspect(std::move_only_function<void(const ControllerContext&)> look);
  using StoredClients = std::expected<ClientConfigs, std::string>;
  void read_client_configs(std::move_only_function<void(const StoredClients&)> done);
  // The overrides of topics as stored, or why they could not be read.
  using TopicConfigs = std::map<std::string, std::expected<ConfigMap, std::string>>;
  void read_topic_configs(std::vector<std::string> topics, std::move_only_function<void(const TopicConfigs&)> done);
  // Changes what is stored there, one entity after the other, and tells all brokers. Answered when this one has heard.
  struct ClientAlteration {
    std::string path;  // as in ClientConfigs
    std::function<std::expected<ConfigMap, ApiError>(const ConfigMap& stored)> change;
  };
  void alter_client_configs(std::vector<ClientAlteration> alterations, bool validate_only, AlterDone done);

  // Executor thread: metadata of this broker changed; waiting answers look again.
  void on_metadata();
  // Whether this broker is the controller: else requests are answered NOT_CONTROLLER.
  bool active() const { return controller_.ready(); }
  // What a request gets that only the controller can serve: nothing here if this broker is it. Any thread.
  ApiError unavailable() const;
  // Why there can be no controller at present; empty: there can. Told to those who ask for one.
  void set_trouble(std::string why);

 private:
  // Answers that wait for metadata: of leaders for partitions, of newer ones, or of a topic's absence.
  struct Waiter {
    std::vector<std::pair<std::string, int32_t>> with_leader;  // topic, partition
    std::vector<std::string> gone;
    std::map<TopicPartition, LeaderEpoch> elected{};
    TimerId timer = 0;
    std::move_only_function<void(const std::set<std::string>& late)> done;
  };
  using Late = std::move_only_function<void(const std::set<std::string>& late)>;
  struct Creation;
  struct Growth;
  struct Alteration;
  struct ClientAlterations;

  void post(std::move_only_function<void()> work);
  void wait_for(std::vector<std::pair<std::string, int32_t>> with_leader, std::vector<std::string> gone,
                int32_t timeout_ms, Late done);
  void wait_for(Waiter waiter, int32_t timeout_ms);
  int32_t remaining_ms(TimePoint deadline) const;
  std::set<std::string> late(const Waiter& waiter) const;
  void on_timeout(std::list<Waiter>::iterator waiter);

  void create_next(std::shared_ptr<Creation> creation);
  // made: partitions of the request's topics before this one.
  std::expected<Assignments, ApiError> plan(const NewTopic& topic, int32_t made);
  void check_znodes(std::shared_ptr<Creation> creation, Assignments assignments);
  void write_topic(std::shared_ptr<Creation> creation, Assignments assignments);
  // One multi: the creation of the topic's znode, then the write of its configuration.
  void submit_topic(std::shared_ptr<Creation> creation, std::vector<ZkOp> ops, int tries);
  void end_creation(std::shared_ptr<Creation> creation, ZkCode code);
  static ApiError write_error(ZkCode code);
  static ApiError over_quota();
  void finish_creation(std::shared_ptr<Creation> creation);

  void grow_next(std::shared_ptr<Growth> growth);
  void grow(std::shared_ptr<Growth> growth, const ZkResult& node);
  void finish_growth(std::shared_ptr<Growth> growth);

  void alter_next(std::shared_ptr<Alteration> alteration);
  void alter_stored(std::shared_ptr<Alteration> alteration);
  ApiError check_alteration(const ConfigAlteration& alteration) const;
  std::expected<ConfigMap, ApiError> altered(const ConfigAlteration& alteration, const ConfigMap& stored) const;
  void alter_next_client(std::shared_ptr<ClientAlterations> all);
  // Replaces what `read` found. kBadVersion: another writer changed, created or deleted the znode since.
  void write_config(const ZkResult& read, const ConfigMap& config, std::move_only_function<void(ZkCode)> done);
  // Tells all brokers, then waits until this one has heard it.
  void note_change(std::string entity_path, std::move_only_function<void(ZkCode)> done);

  template <class F>
  auto alive(F f) {
    return [w = std::weak_ptr<int>(alive_), f = std::move(f)](auto... args) mutable {
      if (!w.expired()) f(std::move(args)...);
    };
  }

  Broker& broker_;
  Controller& controller_;
  ConfigChanges& changes_;
  ZkPort& zk_;
  Executor& executor_;
  Rng& rng_;
  log::Logger log_;
  std::list<Waiter> waiters_;
  std::set<std::string> auto_creating_;
  Guarded<std::string> trouble_;
  std::shared_ptr<int> alive_ = std::make_shared<int>(0);
};

}  // namespace kz::broker
