// ToolError: the fatal error of a Kafka tool. This module also renders an admin::AdminError as the Java exception that
// Apache's tools print. Class names and messages are for display only: branch on `code` or is_caused_by().
#pragma once
#include <expected>
#include <memory>
#include <string>

#include "cmd/kafka/common/client_config.h"
#include "core/admin/error.h"

namespace kz::cmd {

// Not a Failure, because the tools print Java's class names and traces, and branch on the admin error.
struct ToolError {
  ToolErrc code = ToolErrc::kOther;  // of the outermost exception
  std::string exception;             // fully qualified class name, or empty if Apache's tool prints none
  std::string message;
  std::string hint;
  std::string trace;  // the stack trace without its frames: lines such as "Caused by: ...\n"
  // The failed admin operation that led to this error, or null. caused_by() and execution_exception() preserve it.
  std::shared_ptr<const admin::AdminError> admin_error;

  ToolError(std::string class_name, std::string text, std::string hint_text = {});
  // The class name follows from the code. Only for kInvalidArgument and kInvalidConfig.
  ToolError(ToolErrc error_code, std::string text, std::string hint_text = {});
  explicit ToolError(const JavaException& e);
  // Implicit, so that a tool can write `return std::unexpected(result.error())`. Adds a hint where one applies.
  ToolError(const admin::AdminError& e);  // NOLINT(google-explicit-constructor)

  bool is_caused_by(admin::AdminErrc admin_code) const { return admin_error && admin_error->code == admin_code; }
  bool is_caused_by(kafka::ErrorCode error) const { return admin_error && admin_error->kafka_error == error; }
  // Like Throwable.toString().
  std::string to_string() const { return message.empty() ? exception : exception + ": " + message; }
};

using Done = std::expected<void, ToolError>;

// The fully qualified name of the exception that Java's admin client throws for this error.
std::string java_class_name(const admin::AdminError& error);

ToolError illegal_argument(std::string message, std::string hint_text = {});      // IllegalArgumentException
ToolError admin_operation(std::string message, std::string hint_text = {});       // AdminOperationException
ToolError admin_command_failed(std::string message, std::string hint_text = {});  // AdminCommandFailedException
// An error that Apache's tool prints without a class name or stack trace. Its code is kTerse.
ToolError message_only_error(std::string message, std::string hint_text = {});
// Appends a "Caused by:" line to `error`, which inherits the cause's hint if it has none.
ToolError caused_by(ToolError error, const ToolError& cause);
// Wraps the error as Future.get() does for a failed call.
ToolError execution_exception(const ToolError& cause);

// Applies execution_exception() to the error of an admin operation.
template <class T>
std::expected<T, ToolError> or_execution_exception(admin::AdminResult<T> result) {
  if (!result) return std::unexpected(execution_exception(result.error()));
  return std::expected<T, ToolError>(std::move(result));
}

}  // namespace kz::cmd
