// Handles TxnOffsetCommit. Source: KafkaApis.handleTxnOffsetCommitRequest, GroupCoordinator.handleTxnCommitOffsets @
// 3.9.1; KIP-447 (member id, v3), KIP-890 (verification).
#include "core/kafka/message/txn_offset_commit.h"

#include <memory>
#include <optional>
#include <utility>

#include "core/broker/api/handlers.h"
#include "core/broker/api/take_offsets.h"
#include "core/broker/group/coordinator.h"
#include "core/broker/txn/verifier.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

struct PendingTxnCommit {
  RequestContext context;
  kafka::TxnOffsetCommitRequest request;
  kafka::TxnOffsetCommitResponse response{};
};

void respond_to_txn_commit(PendingTxnCommit& pending, const OffsetCodes& codes) {
  // Producers before 2.3 may fail on COORDINATOR_LOAD_IN_PROGRESS.
  const bool knows_loading = pending.context.version() >= 2;
  for (auto& topic : pending.response.topics) {
    for (auto& p : topic.partitions) {
      const auto it = codes.find({topic.name, p.partition_index});
      if (it == codes.end()) continue;
      const bool unsupported = it->second == ErrorCode::kCoordinatorLoadInProgress && !knows_loading;
      p.error_code = unsupported ? ErrorCode::kCoordinatorNotAvailable : it->second;
    }
  }
  pending.context.respond(pending.response);
}

// Stores the offsets, or rejects them with `code`. Call it on the reactor, after the wait for the verification: a topic
// may have been deleted during that wait.
void finish_txn_commit(const Broker& broker, GroupCoordinator& groups, const std::shared_ptr<PendingTxnCommit>& pending,
                       ErrorCode code, const std::optional<TxnGuard>& guard) {
  kafka::TxnOffsetCommitRequest& request = pending->request;
  Executor& reactor = pending->context.reactor();
  const Now now = reactor.now();
  const auto set_times = [&](CommittedOffset& value, const auto&) { value.commit_ms = now.wall_ms; };
  // take_offsets() returns the offsets of the partitions that exist. It adds every partition to the response, the
  // others with UNKNOWN_TOPIC_OR_PARTITION.
  OffsetMap offsets = take_offsets(*broker.image(), request, pending->response, set_times);
  request.topics.clear();
  if (offsets.empty() || code != ErrorCode::kNone) return respond_to_txn_commit(*pending, same_code(offsets, code));

  groups.offsets().commit_in_txn(request.group_id, request.member_id, request.group_instance_id, request.generation_id,
                                 {request.producer_id, request.producer_epoch, guard}, std::move(offsets),
                                 {now, &reactor, pending->context.session().client_name()},
                                 [pending](const OffsetCodes& codes) { respond_to_txn_commit(*pending, codes); });
}

ErrorCode txn_commit_verification_error(ErrorCode code, int16_t version) {
  // Producers retry this error without looking up the group coordinator again.
  if (code == ErrorCode::kNetworkException) return ErrorCode::kCoordinatorLoadInProgress;
  return coordinator_error(abortable_error_for_client(code, version >= 4));
}

}  // namespace

void handle(const Services& services, RequestContext& context, kafka::TxnOffsetCommitRequest&& request) {
  const Caller from = caller_of(context);
  const auto pending =
      std::make_shared<PendingTxnCommit>(PendingTxnCommit{context.respond_later(), std::move(request)});
  GroupCoordinator& groups = *services.groups;
  const auto finish = [&broker = services.broker, &groups, pending](ErrorCode code,
                                                                    const std::optional<TxnGuard>& guard) {
    finish_txn_commit(broker, groups, pending, code, guard);
  };
  if (!services.verifier->enabled()) return finish(ErrorCode::kNone, std::nullopt);

  // The offsets are stored only if the transaction coordinator confirms that the group's partition of
  // __consumer_offsets is part of the transaction.
  const auto partition = groups.offsets().txn_partition_of(pending->request.group_id);
  if (!partition) return finish(partition.error(), std::nullopt);
  TransactionVerifier::Request verification{pending->request.transactional_id,
                                            {pending->request.producer_id, pending->request.producer_epoch},
                                            {*partition},
                                            pending->context.reserved_bytes() + pending->context.request_bytes()};
  // With the verdict's guard, the log rejects the offsets if the transaction ends between this check and the append.
  services.verifier->verify(
      std::move(verification), from,
      [finish, version = pending->context.version()](const std::vector<TransactionVerifier::Verdict>& verdicts) {
        finish(txn_commit_verification_error(verdicts.front().code, version), verdicts.front().guard);
      });
}

}  // namespace kz::broker
