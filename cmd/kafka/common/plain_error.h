// Java's exceptions as kz's own names tell them: in one line, without the names of classes.
#pragma once
#include <string>
#include <string_view>

#include "cmd/cli/command.h"
#include "cmd/kafka/common/client_config.h"

namespace kz::cmd {

// Of a Throwable, of which the message may name others that caused it. What a message alone does not say, the class
// does: "no such file: x".
std::string plain_error(std::string_view exception, std::string_view message);

// `kz NAME: ` and this text on standard error, then the hint unless it says the same. Returns the exit status 1.
int tell_plainly(const Invocation& invocation, std::string_view exception, std::string_view message,
                 std::string_view hint_text);
int tell_plainly(const Invocation& invocation, const JavaException& e);

// report() and report_trace() by the original's name, one line by kz's own.
int report(const Invocation& invocation, const JavaException& e);
int report_trace(const Invocation& invocation, const JavaException& e);

}  // namespace kz::cmd
