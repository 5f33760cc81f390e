// Recognizes common Kafka and ZooKeeper errors in logs and pasted messages, and explains them.
#pragma once
#include <string>
#include <string_view>

#include "core/findings/finding.h"

namespace kz::cmd {

// Returns one finding per known error, in order of first occurrence. `name` is the log's file name, or "" for a single
// message.
Findings known_errors_in(std::string_view text, const std::string& name);
// Explains a pasted message. Returns at least one finding, even if the message is not recognized.
Findings explain_message(std::string_view text);
// Whether a single word is an error rather than a host name, such as "OOMKilled", "java.net.ConnectException" or
// "NOT_CONTROLLER".
bool names_error(std::string_view word);

}  // namespace kz::cmd
