// Checks transaction atomicity. Each transaction writes the same value to every partition of a topic, so a
// read_committed consumer must find it in all partitions or in none. Uses kz's RecordReader and the aborted transaction
// index.
#pragma once
#include <expected>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/failure.h"
#include "core/ports/log.h"

namespace kz::sim {

// The committed values of one partition, in order. Fails on a duplicate or an open transaction.
using TxnValues = std::vector<std::string>;
Fallible<TxnValues> committed_values(PartitionLog& log, const LogStore& store);

// Compares the partitions with each other and with the outcomes that one producer saw. Returns the violation, if any.
std::optional<std::string> check_atomicity(const std::vector<TxnValues>& partitions,
                                           const std::set<std::string>& committed,
                                           const std::set<std::string>& aborted);

// Checks that every partition has the values "id:0" to "id:<position - 1>" exactly once and in order.
std::optional<std::string> check_copies(const std::vector<TxnValues>& partitions, const std::string& id,
                                        int64_t position);

}  // namespace kz::sim
