// ApiError: the failure of an API request, with its HTTP status and its JSON form.
#pragma once
#include <boost/json/object.hpp>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "core/admin/client.h"
#include "core/admin/znodes.h"
#include "core/base/failure.h"

namespace kz::cmd::ui {

namespace json = boost::json;

enum class ApiErrc : uint8_t {
  kInvalidRequest,
  kLoginRequired,
  kLoginFailed,
  kForbidden,  // the user lacks a permission of the console
  kReadOnly,
  kCrossOrigin,
  kUnknownHost,
  kNotFound,
  kMethodNotAllowed,
  kConflict,
  kTooManyRequests,
  kAclDenied,  // the console's principal lacks an ACL in Kafka or ZooKeeper
  kRejected,
  kUnsupported,
  kClusterUnreachable,
  kClusterAuthentication,
  kAuditLogFailed,
  kTimeout,
};

struct MissingAcl {
  std::string operation, resource_type, name;
};

// Not a Failure, because clients receive the code and branch on it.
struct ApiError {
  ApiError(ApiErrc error_code, std::string text, std::string hint_text = {});
  // Implicit, so that KZ_CO_TRY works in handlers.
  ApiError(const admin::AdminError& error);  // NOLINT(google-explicit-constructor)
  ApiError(const admin::ZnodeError& error);  // NOLINT(google-explicit-constructor)
  ApiError(const Failure& error);            // NOLINT(google-explicit-constructor)

  int status() const;
  std::string_view code_name() const;
  json::object to_json() const;

  ApiErrc code = ApiErrc::kRejected;
  std::string message;
  std::string hint;
  kafka::ErrorCode kafka_error = kafka::ErrorCode::kNone;
  std::optional<MissingAcl> missing_acl;
};

template <class T>
using ApiResult = std::expected<T, ApiError>;

std::unexpected<ApiError> api_failure(ApiErrc code, std::string message, std::string hint = {});

}  // namespace kz::cmd::ui
