#include "core/admin/error.h"

#include <utility>

namespace kz::admin {
namespace {

using kafka::ErrorCode;

AdminErrc category_of(ErrorCode error) {
  switch (error) {
    case ErrorCode::kRequestTimedOut:
      return AdminErrc::kTimeout;
    case ErrorCode::kUnsupportedVersion:
      return AdminErrc::kUnsupportedApi;
    case ErrorCode::kSaslAuthenticationFailed:
      return AdminErrc::kAuthentication;
    case ErrorCode::kTopicAuthorizationFailed:
    case ErrorCode::kGroupAuthorizationFailed:
    case ErrorCode::kClusterAuthorizationFailed:
    case ErrorCode::kTransactionalIdAuthorizationFailed:
    case ErrorCode::kDelegationTokenAuthorizationFailed:
      return AdminErrc::kAuthorization;
    case ErrorCode::kUnknownTopicOrPartition:
    case ErrorCode::kGroupIdNotFound:
    case ErrorCode::kTransactionalIdNotFound:
    case ErrorCode::kDelegationTokenNotFound:
    case ErrorCode::kResourceNotFound:
      return AdminErrc::kNotFound;
    default:
      return AdminErrc::kRejected;
  }
}

// Turns "ListOffsetsRequest" into "LIST_OFFSETS".
std::string api_constant(std::string_view request_name) {
  std::string out;
  for (const char c : request_name.substr(0, request_name.rfind("Request"))) {
    const bool capital = c >= 'A' && c <= 'Z';
    if (capital && !out.empty()) out += '_';
    out += static_cast<char>(capital ? c : c - 'a' + 'A');
  }
  return out;
}

}  // namespace

const ErrorDetails& AdminError::details() const {
  static const ErrorDetails kNone;
  return extra ? *extra : kNone;
}

AdminError AdminError::of(ErrorCode error, std::optional<std::string> text) {
  AdminError out{category_of(error), error};
  out.blank_message = text && text->empty();
  out.message = text && !text->empty() ? std::move(*text) : std::string(kafka::error_message(error));
  return out;
}

AdminError AdminError::invalid_argument(std::string text) {
  return {AdminErrc::kInvalidArgument, ErrorCode::kInvalidRequest, std::move(text)};
}

AdminError AdminError::illegal_state(std::string text) {
  return {AdminErrc::kIllegalState, ErrorCode::kInvalidRequest, std::move(text)};
}

AdminError AdminError::invalid_config(std::string text) {
  return {AdminErrc::kInvalidArgument, ErrorCode::kInvalidConfig, std::move(text)};
}

AdminError AdminError::unsupported_api(std::string_view request_name, std::string broker_release) {
  const std::string constant = api_constant(request_name);
  AdminError out = of(ErrorCode::kUnsupportedVersion, "The node does not support " + constant);
  out.set_details({.api = constant, .broker_release = std::move(broker_release)});
  return out;
}

AdminError AdminError::authentication_failed(client::Rejection reason) {
  AdminError out{AdminErrc::kAuthentication, ErrorCode::kSaslAuthenticationFailed, reason.message};
  out.set_details({.rejection = std::move(reason)});
  return out;
}

AdminError AdminError::no_broker_available(std::string_view call_name) {
  return of(ErrorCode::kRequestTimedOut, "Timed out waiting for a node assignment. Call: " + std::string(call_name));
}

AdminError AdminError::no_such_partition(const TopicPartition& tp) {
  AdminError out = of(ErrorCode::kUnknownTopicOrPartition, "There is no partition " + tp.text());
  out.set_details({.partition = tp});
  return out;
}

AdminError AdminError::explained(const client::KafkaClientConfig& client, client::Stall stall, std::string text) && {
  if (!client.apache_messages) message = std::move(text);
  ErrorDetails all = details();
  all.stall = std::move(stall);
  set_details(std::move(all));
  return std::move(*this);
}

}  // namespace kz::admin
