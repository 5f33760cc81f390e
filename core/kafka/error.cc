#include "core/kafka/error.h"

namespace kz::kafka {
namespace {

struct Row {
  ErrorCode code;
  std::string_view name;
  std::string_view exception;
  bool retriable;
  std::string_view message;
};

constexpr Row kRows[] = {
#define X(code, enumerator, token, name, exception, retriable, message) \
  {ErrorCode::enumerator, name, exception[0] ? "org.apache.kafka.common.errors." exception : "", retriable, message},
    KZ_KAFKA_ERROR_TABLE(X)
#undef X
// Errors added after 3.4.0, which the tools may receive from newer brokers. Source: Errors.java @ 4.4.0.
#define X(code, name, exception, retriable, message) \
  {ErrorCode{code}, name, "org.apache.kafka.common.errors." exception, retriable, message}
        X(109, "OFFSET_MOVED_TO_TIERED_STORAGE", "OffsetMovedToTieredStorageException", false,
          "The requested offset is moved to tiered storage."),
    X(110, "FENCED_MEMBER_EPOCH", "FencedMemberEpochException", false,
      "The member epoch is fenced by the group coordinator. The member must abandon all its partitions and rejoin."),
    X(111, "UNRELEASED_INSTANCE_ID", "UnreleasedInstanceIdException", false,
      "The instance ID is still used by another member in the consumer group. That member must leave first."),
    X(112, "UNSUPPORTED_ASSIGNOR", "UnsupportedAssignorException", false,
      "The assignor or its version range is not supported by the consumer group."),
    X(113, "STALE_MEMBER_EPOCH", "StaleMemberEpochException", false,
      "The member epoch is stale. The member must retry after receiving its updated member epoch via the "
      "ConsumerGroupHeartbeat API."),
    X(114, "MISMATCHED_ENDPOINT_TYPE", "MismatchedEndpointTypeException", false,
      "The request was sent to an endpoint of the wrong type."),
    X(115, "UNSUPPORTED_ENDPOINT_TYPE", "UnsupportedEndpointTypeException", false,
      "This endpoint type is not supported yet."),
    X(116, "UNKNOWN_CONTROLLER_ID", "UnknownControllerIdException", false, "This controller ID is not known."),
    X(117, "UNKNOWN_SUBSCRIPTION_ID", "UnknownSubscriptionIdException", false,
      "Client sent a push telemetry request with an invalid or outdated subscription ID."),
    X(118, "TELEMETRY_TOO_LARGE", "TelemetryTooLargeException", false,
      "Client sent a push telemetry request larger than the maximum size the broker will accept."),
    X(119, "INVALID_REGISTRATION", "InvalidRegistrationException", false,
      "The controller has considered the broker registration to be invalid."),
    X(120, "TRANSACTION_ABORTABLE", "TransactionAbortableException", false,
      "The server encountered an error with the transaction. The client can abort the transaction to continue using "
      "this transactional ID."),
    X(121, "INVALID_RECORD_STATE", "InvalidRecordStateException", false,
      "The record state is invalid. The acknowledgement of delivery could not be completed."),
    X(122, "SHARE_SESSION_NOT_FOUND", "ShareSessionNotFoundException", true, "The share session was not found."),
    X(123, "INVALID_SHARE_SESSION_EPOCH", "InvalidShareSessionEpochException", true,
      "The share session epoch is invalid."),
    X(124, "FENCED_STATE_EPOCH", "FencedStateEpochException", false,
      "The coordinator rejected the request because the state epoch did not match."),
    X(125, "INVALID_VOTER_KEY", "InvalidVoterKeyException", false,
      "The voter key doesn't match the receiving replica's key."),
    X(126, "DUPLICATE_VOTER", "DuplicateVoterException", false, "The voter is already part of the set of voters."),
    X(127, "VOTER_NOT_FOUND", "VoterNotFoundException", false, "The voter is not part of the set of voters."),
    X(128, "INVALID_REGULAR_EXPRESSION", "InvalidRegularExpression", false, "The regular expression is not valid."),
    X(129, "REBOOTSTRAP_REQUIRED", "RebootstrapRequiredException", false,
      "Client metadata is stale. The client should rebootstrap to obtain new metadata."),
    X(130, "STREAMS_INVALID_TOPOLOGY", "StreamsInvalidTopologyException", false, "The supplied topology is invalid."),
    X(131, "STREAMS_INVALID_TOPOLOGY_EPOCH", "StreamsInvalidTopologyEpochException", false,
      "The supplied topology epoch is invalid."),
    X(132, "STREAMS_TOPOLOGY_FENCED", "StreamsTopologyFencedException", false,
      "The supplied topology epoch is outdated."),
    X(133, "SHARE_SESSION_LIMIT_REACHED", "ShareSessionLimitReachedException", true,
      "The limit of share sessions has been reached."),
    X(134, "GROUP_DELETION_FAILED", "GroupDeletionFailedException", false,
      "DeleteGroups could not complete; see the error message on the per-group result for details."),
    X(135, "STREAMS_TOPOLOGY_DESCRIPTION_UPDATE_FAILED", "StreamsTopologyDescriptionUpdateFailedException", false,
      "The broker could not process the topology description update; see the error message for details."),
    X(136, "CONTROLLER_ID_NOT_REGISTERED", "ControllerIdNotRegisteredException", false,
      "The given controller ID was not registered."),
#undef X
};

const Row& row(ErrorCode code) {
  for (const Row& r : kRows) {
    if (r.code == code) return r;
  }
  return kRows[0];
}

}  // namespace

std::string_view error_name(ErrorCode code) { return row(code).name; }
std::string_view error_exception(ErrorCode code) { return row(code).exception; }
std::string_view error_message(ErrorCode code) { return row(code).message; }
bool error_retriable(ErrorCode code) { return row(code).retriable; }

}  // namespace kz::kafka
