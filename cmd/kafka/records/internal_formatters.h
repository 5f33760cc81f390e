// The console-consumer formatters for Kafka's internal topics. Collections are printed in the iteration order of Scala
// 2.13's hash tables, to match Apache's output.
// Source: OffsetsMessageFormatter and GroupMetadataMessageFormatter in GroupMetadataManager.scala,
// TransactionLogMessageFormatter in TransactionLog.scala @ 3.4.0.
#pragma once
#include <memory>
#include <string>

#include "cmd/kafka/records/message_formatter.h"

namespace kz::cmd {

// Returns null if `class_name` is not one of these formatters.
std::unique_ptr<MessageFormatter> make_internal_formatter(const std::string& class_name);

}  // namespace kz::cmd
