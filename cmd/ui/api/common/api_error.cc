#include "cmd/ui/api/common/api_error.h"

#include <utility>

#include "cmd/kafka_client/error_hints.h"

namespace kz::cmd::ui {
namespace {

// The name and the HTTP status of each ApiErrc.
constexpr std::pair<std::string_view, int> kApiErrors[] = {
    {"invalid_request", 400},    {"login_required", 401}, {"login_failed", 401},        {"forbidden", 403},
    {"read_only", 403},          {"cross_origin", 403},   {"unknown_host", 403},        {"not_found", 404},
    {"method_not_allowed", 405}, {"conflict", 409},       {"too_many_requests", 429},   {"acl_denied", 403},
    {"rejected", 422},           {"unsupported", 501},    {"cluster_unreachable", 503}, {"cluster_authentication", 502},
    {"audit_log_failed", 503},   {"timeout", 504}};
static_assert(std::size(kApiErrors) == static_cast<size_t>(ApiErrc::kTimeout) + 1);

ApiErrc api_code(const admin::AdminError& error) {
  if (error.kafka_error == kafka::ErrorCode::kSecurityDisabled) return ApiErrc::kUnsupported;
  if (error.kafka_error == kafka::ErrorCode::kTopicAlreadyExists) return ApiErrc::kConflict;
  if (error.kafka_error == kafka::ErrorCode::kNonEmptyGroup) return ApiErrc::kConflict;
  switch (error.code) {
    case admin::AdminErrc::kTimeout:
      return ApiErrc::kTimeout;
    case admin::AdminErrc::kUnsupportedApi:
      return ApiErrc::kUnsupported;
    case admin::AdminErrc::kAuthentication:
      return ApiErrc::kClusterAuthentication;
    case admin::AdminErrc::kAuthorization:
      return ApiErrc::kAclDenied;
    case admin::AdminErrc::kNotFound:
      return ApiErrc::kNotFound;
    case admin::AdminErrc::kInvalidArgument:
    case admin::AdminErrc::kInvalidPattern:
      return ApiErrc::kInvalidRequest;
    case admin::AdminErrc::kIllegalState:
      return ApiErrc::kConflict;
    case admin::AdminErrc::kRejected:
      break;
  }
  return ApiErrc::kRejected;
}

ApiError znode_api_error(zk::KeeperCode code, const std::string& path) {
  switch (code) {
    case zk::KeeperCode::kNoNode:
      return {ApiErrc::kNotFound, "There is no znode " + path};
    case zk::KeeperCode::kNodeExists:
      return {ApiErrc::kConflict, "The znode " + path + " already exists"};
    case zk::KeeperCode::kNotEmpty:
      return {ApiErrc::kConflict, "The znode " + path + " has children"};
    case zk::KeeperCode::kBadVersion:
      return {ApiErrc::kConflict, "The znode " + path + " was changed by someone else", "reload it and try again"};
    case zk::KeeperCode::kNoAuth:
      return {ApiErrc::kAclDenied, "ZooKeeper denied access to " + path};
    case zk::KeeperCode::kAuthFailed:
    case zk::KeeperCode::kSessionClosedRequireSaslAuth:
      return {ApiErrc::kClusterAuthentication, "ZooKeeper rejected the login", "see the JAAS file in KAFKA_OPTS"};
    case zk::KeeperCode::kConnectionLoss:
    case zk::KeeperCode::kSessionExpired:
      return {ApiErrc::kClusterUnreachable, "No ZooKeeper server responds"};
    default:
      return {ApiErrc::kRejected, "KeeperErrorCode = " + std::string(zk::keeper_code_name(code)) + " for " + path};
  }
}

}  // namespace

ApiError::ApiError(ApiErrc error_code, std::string text, std::string hint_text)
    : code(error_code), message(std::move(text)), hint(std::move(hint_text)) {}

ApiError::ApiError(const admin::AdminError& error) {
  const admin::AdminError* root = &error;
  for (message = error.message; root->cause; root = root->cause.get()) message += ": " + root->cause->message;
  code = api_code(*root);
  kafka_error = root->kafka_error;
  hint = error_hint(*root);
  if (code == ApiErrc::kTimeout) hint = "a broker did not respond in time; `kz doctor` checks their addresses";
}

ApiError::ApiError(const admin::ZnodeError& error) : ApiError(znode_api_error(error.code, error.path)) {}

ApiError::ApiError(const Failure& error) : ApiError(ApiErrc::kConflict, error.what(), error.remedy) {
  if (error.code == Errc::kNotFound) code = ApiErrc::kNotFound;
  if (error.code == Errc::kTimeout) code = ApiErrc::kTimeout;
}

int ApiError::status() const { return kApiErrors[static_cast<size_t>(code)].second; }

std::string_view ApiError::code_name() const { return kApiErrors[static_cast<size_t>(code)].first; }

json::object ApiError::to_json() const {
  json::object out{{"code", code_name()}, {"message", message}};
  if (!hint.empty()) out["hint"] = hint;
  if (kafka_error != kafka::ErrorCode::kNone) out["kafka_error"] = std::string(kafka::error_name(kafka_error));
  if (missing_acl) {
    out["missing_acl"] = json::object{{"operation", missing_acl->operation},
                                      {"resource_type", missing_acl->resource_type},
                                      {"name", missing_acl->name}};
  }
  return out;
}

std::unexpected<ApiError> api_failure(ApiErrc code, std::string message, std::string hint) {
  return std::unexpected(ApiError(code, std::move(message), std::move(hint)));
}

}  // namespace kz::cmd::ui
