// kz transactions: what transactional producers have begun, and the end of what hangs. Source of behaviour:
// TransactionsCommand.java @ 3.4.0; KIP-664.
#pragma once
#include <expected>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cmd/cli/command.h"
#include "cmd/kafka/common/leader_requests.h"
#include "cmd/kafka/common/tool.h"
#include "core/kafka/message/describe_producers.h"
#include "core/kafka/message/describe_transactions.h"
#include "core/kafka/message/list_transactions.h"

namespace kz::cmd {

extern const Command kTransactionsCommand;

// The original's two forms: a message of its own, and one with what the cluster said.
ToolError transactions_error(std::string message);
ToolError transactions_error(const std::string& message, const admin::AdminError& cause);

using ProducerStates = std::vector<kafka::DescribeProducersResponse::ProducerState>;
// Of leaders, or of the replicas that one broker has.
ByPartition<ProducerStates> describe_producers(AdminSession& session, std::vector<TopicPartition> partitions,
                                               std::optional<BrokerId> broker);
// By coordinator. producer_ids: only theirs; none = all.
using ListedTransactions = std::map<BrokerId, std::vector<kafka::ListTransactionsResponse::TransactionState>>;
admin::AdminResult<ListedTransactions> list_transactions(AdminSession& session, std::vector<int64_t> producer_ids);

struct TransactionDescription {
  BrokerId coordinator = -1;
  kafka::DescribeTransactionsResponse::TransactionState state;
  std::set<TopicPartition> partitions;
};
admin::AdminResult<TransactionDescription> describe_transaction(AdminSession& session, const std::string& id);

// Aborts what the id's producer has begun, which can then write no more.
admin::AdminResult<void> fence_producer(AdminSession& session, const std::string& id);

// Columns as wide as their widest value, each followed by a TAB.
void put_java_table(Output& out, const std::vector<std::string>& headers,
                    const std::vector<std::vector<std::string>>& rows);

// Open transactions that no coordinator knows of (hanging_transactions.cc).
std::expected<int, ToolError> find_hanging_transactions(Tool& tool);

}  // namespace kz::cmd
