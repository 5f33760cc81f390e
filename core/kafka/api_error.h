// ApiError: the error code and error message of a response. Source: ApiError.java @ 3.4.0.
#pragma once
#include <optional>
#include <string>

#include "core/kafka/error.h"

namespace kz::kafka {

// Not a Failure, because clients receive the code and branch on it.
struct ApiError {
  ErrorCode code = ErrorCode::kNone;
  std::string message;  // empty: clients show the code's default message
  bool ok() const { return code == ErrorCode::kNone; }
  // The value of a response's error_message field: null if the message is empty.
  std::optional<std::string> text() const { return message.empty() ? std::nullopt : std::optional(message); }
  friend bool operator==(const ApiError&, const ApiError&) = default;
};

}  // namespace kz::kafka
