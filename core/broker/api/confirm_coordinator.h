// Keeps a deposed coordinator from responding with its outdated state. A request whose response can come from the
// coordinator's memory alone is handled only if no other broker can have acknowledged a change before it arrived.
//
// That holds without a round trip while the broker is sure of its ZooKeeper session and its in-sync followers fetch. A
// successor commits nothing until this broker has left the ISR, which takes an expired session or
// replica.lag.time.max.ms. Otherwise the request waits until each in-sync follower has confirmed the leadership by
// fetching, which needs no ZooKeeper. Only such a follower can succeed this broker in a clean election.
// Prior art: ReadIndex in Raft. Call the functions on the request's reactor.
#pragma once
#include <functional>
#include <memory>
#include <string_view>
#include <vector>

#include "core/broker/api/services.h"
#include "core/broker/request/request_context.h"
#include "core/kafka/message/add_offsets_to_txn.h"
#include "core/kafka/message/add_partitions_to_txn.h"
#include "core/kafka/message/consumer_group_describe.h"
#include "core/kafka/message/delete_groups.h"
#include "core/kafka/message/describe_groups.h"
#include "core/kafka/message/describe_transactions.h"
#include "core/kafka/message/end_txn.h"
#include "core/kafka/message/init_producer_id.h"
#include "core/kafka/message/list_groups.h"
#include "core/kafka/message/list_transactions.h"
#include "core/kafka/message/offset_delete.h"
#include "core/kafka/message/offset_fetch.h"

namespace kz::broker {

class Partition;

// The partitions of an internal topic that one request reads, that this broker leads, and that need a confirmation.
class CoordinatorsInDoubt {
 public:
  CoordinatorsInDoubt(Broker& broker, const RequestContext& context);

  void add(std::string_view topic, std::string_view key);
  void add_all(std::string_view topic);
  bool empty() const { return partitions_.empty(); }
  int16_t version() const { return version_; }

  // Calls `done` once, with false if a follower stays silent or the leadership ends. Drops it if the connection closes.
  using Done = std::move_only_function<void(RequestContext& context, bool confirmed)>;
  void confirm(RequestContext context, Done done) &&;

 private:
  void add_partition(std::string_view topic, int32_t number);

  Broker& broker_;
  const int16_t version_;
  const TimePoint now_;
  const bool session_in_doubt_;  // read before the roles, which a deposed leader changes first
  std::vector<std::shared_ptr<Partition>> partitions_;
};

// For each such request, the coordinators that it reads, and the response that makes the client retry.
#define KZ_READS_COORDINATOR(name)                                                      \
  void add_coordinators(const kafka::name##Request& request, CoordinatorsInDoubt& out); \
  kafka::name##Response unconfirmed_response(const kafka::name##Request& request, int16_t version)
KZ_READS_COORDINATOR(OffsetFetch);
KZ_READS_COORDINATOR(DescribeGroups);
KZ_READS_COORDINATOR(ConsumerGroupDescribe);
KZ_READS_COORDINATOR(ListGroups);
KZ_READS_COORDINATOR(DeleteGroups);
KZ_READS_COORDINATOR(OffsetDelete);
KZ_READS_COORDINATOR(InitProducerId);
KZ_READS_COORDINATOR(AddPartitionsToTxn);
KZ_READS_COORDINATOR(AddOffsetsToTxn);
KZ_READS_COORDINATOR(EndTxn);
KZ_READS_COORDINATOR(DescribeTransactions);
KZ_READS_COORDINATOR(ListTransactions);
#undef KZ_READS_COORDINATOR

// For the metrics, which cannot wait: whether this broker may have lost the partition to another coordinator.
bool may_be_deposed(Broker& broker, std::string_view topic, int32_t number, TimePoint now);

}  // namespace kz::broker
