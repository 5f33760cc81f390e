// ToolError: the fatal error of a Kafka tool. This module also renders an admin::AdminError as the Java exception that
// Apache's tools print. Class names and messages are for display only: branch on `code` or is_caused_by().
#pragma once
#include <cstdint>
#include <expected>
#include <memory>
#include <string>

#include "core/admin/error.h"

namespace kz::cmd {

// The kinds of tool errors that some command handles specially.
enum class ToolErrc : uint8_t {
  kOther,
  kInvalidArgument,
  kInvalidConfig,    // a configuration key is unknown or conflicts with another
  kUnreadableFile,   // the message is only the path, as in Java; the hint is a whole message
  kUnknownFileType,  // the file extension does not identify a format
  kTerse,            // Apache's tool prints only the message, without a stack trace
};

// The kind of name that does not exist, and for which a tool can suggest a similar one.
enum class Missing : uint8_t { kNothing, kTopic, kGroup };

// A fatal error in the form of the exception that Apache's tool would throw.
// Not a Failure, because the tools print Java's class names and traces, and branch on the admin error.
struct ToolError {
  ToolErrc code = ToolErrc::kOther;  // of the outermost exception
  std::string exception;             // fully qualified class name, or empty if Apache's tool prints none
  std::string message;
  std::string hint;
  Missing missing = Missing::kNothing;
  std::string trace;  // the stack trace without its frames: lines such as "Caused by: ...\n"
  // The failed admin operation that led to this error, or null. caused_by() and execution_exception() preserve it.
  std::shared_ptr<const admin::AdminError> admin_error;
  // The error that this one merely wraps, or null. plain_error() shows it instead of `message`.
  std::shared_ptr<const ToolError> wrapped;

  ToolError(std::string class_name, std::string text, std::string hint_text = {},
            ToolErrc error_code = ToolErrc::kOther);
  // Implicit, so that a tool can write `return std::unexpected(result.error())`. Adds a hint where one applies.
  ToolError(const admin::AdminError& e);  // NOLINT(google-explicit-constructor)

  bool is_caused_by(admin::AdminErrc admin_code) const { return admin_error && admin_error->code == admin_code; }
  bool is_caused_by(kafka::ErrorCode error) const { return admin_error && admin_error->kafka_error == error; }
  // Like Throwable.toString().
  std::string to_string() const { return message.empty() ? exception : exception + ": " + message; }
  // The wrapped error as text, or empty.
  std::string cause() const { return wrapped ? wrapped->to_string() : ""; }
};

using Done = std::expected<void, ToolError>;

// The fully qualified name of the exception that Java's admin client throws for this error.
std::string java_class_name(const admin::AdminError& error);

ToolError illegal_argument(std::string message, std::string hint_text = {});       // IllegalArgumentException
ToolError admin_operation(std::string message, std::string hint_text = {});        // AdminOperationException
ToolError admin_command_failed(std::string message, std::string hint_text = {});   // AdminCommandFailedException
ToolError invalid_configuration(std::string message, std::string hint_text = {});  // InvalidConfigurationException
ToolError config_exception(std::string message, std::string hint_text = {});       // ConfigException
// NoSuchFileException, or `exception` if the file exists.
ToolError unreadable_file(const std::string& path, const Error& cause, const char* exception = "java.io.IOException");
// An error that Apache's tool prints without a class name or stack trace. Its code is kTerse.
ToolError message_only_error(std::string message, std::string hint_text = {});
// Marks the error as one about such a name, and sets the hint that lists the existing names.
ToolError about_missing(Missing kind, ToolError error);
// Appends a "Caused by:" line to `error`, which inherits the cause's hint if it has none.
ToolError caused_by(ToolError error, const ToolError& cause);
// Like caused_by(), for a cause that is already text: "CLASS: MESSAGE". An empty cause adds nothing.
ToolError caused_by_text(ToolError error, const std::string& cause);
// Wraps the error as Future.get() does for a failed call.
ToolError execution_exception(const ToolError& cause);
// Wraps the error as the constructor of a Java client does. The message only names the client.
ToolError client_creation_failed(std::string message, const ToolError& cause);

// Prints `Exception in thread "main" CLASS: MESSAGE`, the cause and the hint to stderr. Returns exit status 1.
int report(const ToolError& e);
// Like report(), but without the `Exception in thread "main" ` prefix, for tools that catch and print the exception.
int report_trace(const ToolError& e);

// Applies execution_exception() to the error of an admin operation.
template <class T>
std::expected<T, ToolError> or_execution_exception(admin::AdminResult<T> result) {
  if (!result) return std::unexpected(execution_exception(result.error()));
  return std::expected<T, ToolError>(std::move(result));
}

}  // namespace kz::cmd
