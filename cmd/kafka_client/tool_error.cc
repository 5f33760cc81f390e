#include "cmd/kafka_client/tool_error.h"

#include <cstdio>
#include <string_view>
#include <utility>

#include "cmd/cli/command.h"
#include "cmd/kafka_client/error_hints.h"
#include "core/base/error_text.h"

namespace kz::cmd {
namespace {

constexpr const char* kIllegalArgumentClass = "java.lang.IllegalArgumentException";
constexpr std::string_view kCausedBy = "Caused by: ";

ToolErrc tool_code(const admin::AdminError& error) {
  if (error.code == admin::AdminErrc::kInvalidArgument) return ToolErrc::kInvalidArgument;
  return error.kafka_error == kafka::ErrorCode::kInvalidConfig ? ToolErrc::kInvalidConfig : ToolErrc::kOther;
}

ToolError wrap(ToolError outer, const ToolError& cause) {
  outer.wrapped = std::make_shared<const ToolError>(cause);
  return caused_by(std::move(outer), cause);
}

}  // namespace

std::string java_class_name(const admin::AdminError& error) {
  if (const auto& rejection = error.details().rejection) return rejection->exception;
  switch (error.code) {
    case admin::AdminErrc::kInvalidArgument:
      return kIllegalArgumentClass;
    case admin::AdminErrc::kIllegalState:
      return "java.lang.IllegalStateException";
    case admin::AdminErrc::kInvalidPattern:
      return "java.lang.RuntimeException";
    default:
      return std::string(kafka::error_exception(error.kafka_error));
  }
}

ToolError::ToolError(std::string class_name, std::string text, std::string hint_text, ToolErrc error_code)
    : code(error_code), exception(std::move(class_name)), message(std::move(text)), hint(std::move(hint_text)) {}

ToolError::ToolError(const admin::AdminError& e) : ToolError(java_class_name(e), e.message, error_hint(e)) {
  code = tool_code(e);
  admin_error = std::make_shared<const admin::AdminError>(e);
  if (e.kafka_error == kafka::ErrorCode::kUnknownTopicOrPartition && !e.details().stall) missing = Missing::kTopic;
  if (e.kafka_error == kafka::ErrorCode::kGroupIdNotFound) missing = Missing::kGroup;
  if (e.cause) *this = caused_by(*this, *e.cause);
}

ToolError illegal_argument(std::string message, std::string hint_text) {
  return {kIllegalArgumentClass, std::move(message), std::move(hint_text), ToolErrc::kInvalidArgument};
}

ToolError invalid_configuration(std::string message, std::string hint_text) {
  return {std::string(kafka::error_exception(kafka::ErrorCode::kInvalidConfig)), std::move(message),
          std::move(hint_text), ToolErrc::kInvalidConfig};
}

ToolError config_exception(std::string message, std::string hint_text) {
  return {"org.apache.kafka.common.config.ConfigException", std::move(message), std::move(hint_text)};
}

ToolError admin_operation(std::string message, std::string hint_text) {
  return {"org.apache.kafka.server.common.AdminOperationException", std::move(message), std::move(hint_text)};
}

ToolError admin_command_failed(std::string message, std::string hint_text) {
  return {"org.apache.kafka.server.common.AdminCommandFailedException", std::move(message), std::move(hint_text)};
}

ToolError unreadable_file(const std::string& path, const Error& cause, const char* exception) {
  const bool missing = cause.code == Errc::kNotFound;
  return {missing ? "java.nio.file.NoSuchFileException" : exception, path,
          missing ? "there is no file " + path : "cannot read " + path + ": " + error_text(cause),
          ToolErrc::kUnreadableFile};
}

ToolError message_only_error(std::string message, std::string hint_text) {
  return {"", std::move(message), std::move(hint_text), ToolErrc::kTerse};
}

ToolError about_missing(Missing kind, ToolError error) {
  error.missing = kind;
  error.hint = kind == Missing::kGroup ? kListGroupsHint : kListTopicsHint;
  return error;
}

ToolError caused_by(ToolError error, const ToolError& cause) {
  error.trace += std::string(kCausedBy) + cause.to_string() + "\n" + cause.trace;
  if (error.hint.empty()) {
    error.hint = cause.hint;
    error.missing = cause.missing;
  }
  if (!error.admin_error) error.admin_error = cause.admin_error;
  return error;
}

ToolError caused_by_text(ToolError error, const std::string& cause) {
  if (!cause.empty()) error.trace += std::string(kCausedBy) + cause + "\n";
  return error;
}

ToolError execution_exception(const ToolError& cause) {
  return wrap({"java.util.concurrent.ExecutionException", cause.to_string()}, cause);
}

ToolError client_creation_failed(std::string message, const ToolError& cause) {
  return wrap({"org.apache.kafka.common.KafkaException", std::move(message)}, cause);
}

int report(const ToolError& e) {
  std::fputs("Exception in thread \"main\" ", stderr);
  return report_trace(e);
}

int report_trace(const ToolError& e) {
  std::fprintf(stderr, "%s\n%s", e.to_string().c_str(), e.trace.c_str());
  if (!e.hint.empty()) hint(e.hint);
  return 1;
}

}  // namespace kz::cmd
