// Builds the Java exception with which Apache's tool exits when a file is corrupt or unreadable.
#pragma once
#include <expected>
#include <string>
#include <utility>

#include <utility>
#include "cmd/kafka_client/tool_error.h"

namespace kz::cmd {

// `exception` is the full class name. `hint` explains the problem and the fix, if the message does not.
inline std::unexpected<ToolError> dump_error(std::string exception, std::string message = {}, std::string hint = {}) {
  return std::unexpected(ToolError(std::move(exception), std::move(message), std::move(hint)));
}

}  // namespace kz::cmd
