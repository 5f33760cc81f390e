// Admin operations on transactions: inspect coordinators and producers, find hanging transactions and abort them.
// Source: KIP-664; TransactionsCommand.java and the handlers in clients/admin/internals @ 3.4.0.
//
// Operations that consist of several steps name the failed step in the error's message and put the underlying error
// in its `cause`.
#pragma once
#include <boost/json/value_from.hpp>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/admin/client.h"
#include "core/admin/leaders.h"

namespace kz::admin {

// ---- State on the coordinators ----

struct TransactionListing {
  std::string transactional_id;
  BrokerId coordinator = -1;
  int64_t producer_id = 0;
  std::string state;  // such as "Ongoing" or "CompleteCommit"
};
// {"transactional_id", "coordinator_id", "producer_id", "state"}
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const TransactionListing& transaction);

struct ListTransactionsOptions {
  std::vector<int64_t> producer_ids{};      // empty selects all producers
  std::optional<std::string> id_pattern{};  // a Java regular expression that must match the whole transactional id
  int64_t longer_than_ms = -1;              // if not negative, selects transactions that have been open for longer
  BrokerErrors* left_out = nullptr;         // if set, receives the brokers that do not respond, which are skipped
};
// Lists the transactional ids of all coordinators, ordered by coordinator. The pattern and the duration are applied on
// the client, because older brokers lack these filters. Fails with kInvalidPattern if the pattern does not compile.
Task<AdminResult<std::vector<TransactionListing>>> list_transactions(Client& client, ListTransactionsOptions options);

// Fails with COORDINATOR_NOT_AVAILABLE if a partition of __transaction_state is offline. No broker lists its
// transactions. Succeeds if that cannot be determined.
Task<AdminResult<void>> check_transaction_coordinators(Client& client);

struct TransactionDescription {
  std::string transactional_id;
  BrokerId coordinator = -1;
  int64_t producer_id = 0;
  int16_t producer_epoch = 0;
  std::string state;
  int32_t timeout_ms = 0;
  int64_t start_time_ms = -1;  // since the epoch; negative if the coordinator reports none
  int64_t duration_ms = -1;    // the time since start_time_ms; negative if there is no start time
  std::set<TopicPartition> partitions{};
};
// {"transactional_id", "coordinator_id", "producer_id", "producer_epoch", "state", "timeout_ms", "start_time_ms",
// "duration_ms", "partitions"}
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const TransactionDescription& transaction);
Task<AdminResult<TransactionDescription>> describe_transaction(Client& client, std::string transactional_id);

// Aborts the current transaction of this id and fences its producer, by bumping the producer epoch.
Task<AdminResult<void>> force_terminate_transaction(Client& client, std::string transactional_id);

// ---- State on the partitions ----

struct ActiveProducer {
  int64_t producer_id = 0;
  int32_t producer_epoch = 0;
  int32_t coordinator_epoch = -1;  // -1 if no coordinator has written a marker for this producer
  int32_t last_sequence = -1;
  int64_t last_timestamp = -1;
  int64_t transaction_start_offset = -1;  // -1 if no transaction is open
};
// {"producer_id", "producer_epoch", "coordinator_epoch", "last_sequence", "last_timestamp", "transaction_start_offset"}
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const ActiveProducer& producer);

struct DescribeProducersOptions {
  std::vector<TopicPartition> partitions{};
  std::optional<BrokerId> broker{};  // query this broker's replicas instead of the leaders
};
// Returns the producers or an error for each partition.
Task<ByPartition<std::vector<ActiveProducer>>> describe_producers(Client& client, DescribeProducersOptions options);

// ---- Hanging transactions ----
// A transaction hangs if it is open in a partition's log but its coordinator does not know that. It never completes, so
// it blocks the last stable offset, and with it all read_committed consumers.

struct SearchScope {
  std::optional<std::string> topic{};  // nullopt selects all topics
  std::optional<BrokerId> broker{};    // selects only partitions with a replica on this broker
};
// Returns the partitions to pass to find_hanging_transactions().
Task<AdminResult<std::vector<TopicPartition>>> partitions_to_search(Client& client, SearchScope scope);

struct HangingTransaction {
  TopicPartition partition;
  ActiveProducer producer;
  int64_t idle_minutes = 0;  // since the producer's last record
};
// {"topic", "partition", "producer_id", "producer_epoch", "coordinator_epoch", "transaction_start_offset",
// "last_timestamp", "minutes"}
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const HangingTransaction& transaction);

struct FindHangingOptions {
  std::vector<TopicPartition> partitions{};
  std::optional<BrokerId> broker{};  // query this broker's replicas instead of the leaders
  int64_t idle_minutes_min = 15;     // transactions with a more recent record are not examined
  // If set, receives the partitions that cannot be checked, which then do not fail the search. Must outlive the task.
  std::map<TopicPartition, AdminError>* left_out = nullptr;
};
Task<AdminResult<std::vector<HangingTransaction>>> find_hanging_transactions(Client& client,
                                                                             FindHangingOptions options);

// The contents of an abort marker.
struct AbortTransactionSpec {
  TopicPartition partition;
  int64_t producer_id = 0;
  int16_t producer_epoch = 0;
  int32_t coordinator_epoch = 0;
};
struct PlanAbortOptions {
  TopicPartition partition;
  int64_t start_offset = 0;
};
// Looks up the open transaction that starts at this offset. Fails with kIllegalState if there is none.
Task<AdminResult<AbortTransactionSpec>> plan_abort_transaction(Client& client, PlanAbortOptions options);
// Writes an abort marker directly to the partition's leader, bypassing the coordinator.
Task<AdminResult<void>> abort_transaction(Client& client, AbortTransactionSpec spec);

}  // namespace kz::admin
