// CappedTopics adds replicas to the internal topics as brokers join, if kz.internal.topics.replication.cap is set. It
// acts only on the controller, through ordinary reassignments.
//   /brokers/topics/TOPIC/kz_replicas   a decimal number: the replication factor that the topic has reached
// A partition with fewer replicas shows that an operator has chosen the factor, and the topic is then left alone.
// Apache Kafka ignores the znode, and deletes it with the topic.
// Owned by the AdminManager. Thread rule: the executor of the ZooKeeper session.
#pragma once
#include <cstdint>
#include <optional>
#include <string>

#include "core/base/executor.h"
#include "core/base/lifetime.h"
#include "core/base/log.h"
#include "core/broker/admin/config_admin_manager.h"
#include "core/broker/admin/task_set.h"
#include "core/broker/controller/controller.h"

namespace kz::broker {

// Returns the operation that protects the factor of a new internal topic whose creator has chosen it.
ZkOp keep_replication_factor(const std::string& topic);

// The next step for one topic. At most one member is set.
struct GrowthStep {
  ReassignmentTargets targets;
  std::optional<int32_t> reached;  // the factor to record, which all partitions now have
};
// `recorded` is the content of the znode, and `factor` the configured replication factor. A pure function.
GrowthStep plan_growth(const ControllerContext& context, const std::string& topic, std::optional<int32_t> recorded,
                       int32_t factor);

class CappedTopics {
 public:
  // All references outlive the object.
  CappedTopics(Broker& broker, Controller& controller, ConfigAdminManager& configs, ZkPort& zk, Executor& executor,
               log::Logger logger)
      : broker_(broker),
        controller_(controller),
        configs_(configs),
        zk_(zk),
        executor_(executor),
        log_(std::move(logger)),
        tasks_(executor) {}

  // Call it after each metadata change. A new broker, a new topic and a completed reassignment each cause one.
  void on_metadata();

 private:
  void check_after(Duration delay);
  // These return false if they must be repeated.
  Task<bool> check_topics();
  Task<bool> check_topic(std::string topic);
  Task<bool> start_reassignments(std::string topic, ReassignmentTargets targets);
  Task<bool> raise_min_isr(int32_t old_factor, int32_t new_factor);

  Broker& broker_;
  Controller& controller_;
  ConfigAdminManager& configs_;
  ZkPort& zk_;
  Executor& executor_;
  log::Logger log_;
  bool pending_ = false;  // a check is scheduled or in progress
  bool changed_ = false;  // the metadata has changed since the last check began
  TaskSet tasks_;
  Lifetime lifetime_;
};

}  // namespace kz::broker
