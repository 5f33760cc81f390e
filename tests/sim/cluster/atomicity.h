// What readers of committed records find in the logs of a topic into whose partitions every transaction writes the same
// value: all partitions have it, or none. Uses the product's own reader and the index of aborted transactions.
#pragma once
#include <expected>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/ports/log.h"

namespace kz::sim {

// The values in one partition, in order; an error when one is there twice, or a transaction is still open.
using TxnValues = std::vector<std::string>;
std::expected<TxnValues, std::string> committed_values(PartitionLog& log, const LogStore& store);

// What is wrong with the partitions' values, given what one producer was told; nothing: all is well.
std::optional<std::string> check_atomicity(const std::vector<TxnValues>& partitions,
                                           const std::set<std::string>& committed,
                                           const std::set<std::string>& aborted);

// Of an input 0, 1, 2... every partition has the first `position` numbers, once and in order, marked "id:".
std::optional<std::string> check_copies(const std::vector<TxnValues>& partitions, const std::string& id,
                                        int64_t position);

}  // namespace kz::sim
