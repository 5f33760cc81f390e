// What Java's option parser throws when a tool asks for the value of an option that was given a wrong one.
#pragma once
#include <cstdint>
#include <expected>
#include <limits>

#include "cmd/cli/command.h"
#include "cmd/kafka/common/client_config.h"
#include "cmd/kafka/common/tool.h"

namespace kz::cmd {

JavaException thrown_by_value(const UsageError& error);
int report_value_error(const UsageError& error);  // for Command::value_error
// The same where the original catches it with all that goes wrong once its client is made.
int print_value_error(const UsageError& error, const PrintError& print_error);
// Whether it is one of the options from which the client is made.
bool is_of_client(const UsageError& error);

// The number of an option that the original looks at only when it needs it: in the table it is a string.
std::expected<int64_t, JavaException> late_number(const Parsed& options, const char* name,
                                             int64_t largest = std::numeric_limits<int64_t>::max());

}  // namespace kz::cmd
