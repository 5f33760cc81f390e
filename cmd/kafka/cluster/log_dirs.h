// kz log-dirs: what is in the log directories of brokers. Source of behaviour: LogDirsCommand.scala @ 3.4.0.
#pragma once
#include <map>
#include <set>
#include <string>

#include "cmd/cli/command.h"
#include "cmd/terminal/output.h"
#include "core/base/ids.h"
#include "core/kafka/message/describe_log_dirs.h"

namespace kz::cmd {

extern const Command kLogDirsCommand;

// The one line of the original. topics: empty for all.
void print_log_dirs_json(Output& out, const std::map<BrokerId, kafka::DescribeLogDirsResponse>& brokers,
                         const std::set<std::string>& topics);

}  // namespace kz::cmd
