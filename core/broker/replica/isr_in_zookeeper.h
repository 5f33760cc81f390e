// ISR updates for inter.broker.protocol.version below 2.7, which has no AlterPartition. The leader writes the
// partition's state znode itself and notifies the controller through /isr_change_notification.
// Source: ReplicationUtils.updateLeaderAndIsr, KafkaZkClient.propagateIsrChanges @ 2.7.1.
#pragma once
#include <functional>

#include "core/broker/zk/zk_port.h"
#include "core/kafka/message/alter_partition.h"

namespace kz::broker {

// Applies `request` and passes `done` the response that a controller would send (version 0 or 1). `zk` must outlive the
// callback. Call it on the thread of the ZooKeeper session.
void write_isr_to_zookeeper(ZkPort& zk, kafka::AlterPartitionRequest request,
                            std::move_only_function<void(kafka::AlterPartitionResponse)> done);

}  // namespace kz::broker
