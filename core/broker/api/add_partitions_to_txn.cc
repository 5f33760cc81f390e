// Handles AddPartitionsToTxn: one transaction from a producer, or several from a broker (KIP-890).
// The handler runs only after authorize() in authorize/groups.cc has accepted the request.
// Source: KafkaApis.handleAddPartitionsToTxnRequest @ 3.9.1.
#include "core/kafka/message/add_partitions_to_txn.h"

#include <atomic>
#include <memory>
#include <optional>
#include <utility>

#include "core/broker/api/handlers.h"
#include "core/broker/txn/coordinator.h"
#include "core/broker/txn/verifier.h"
#include "core/kafka/internal_topics.h"

namespace kz::broker {

using kafka::AddPartitionsToTxnRequest;
using kafka::AddPartitionsToTxnResponse;
using kafka::ErrorCode;

namespace {

using TxnTopicResults = std::vector<AddPartitionsToTxnResponse::AddPartitionsToTxnTopicResult>;

// Collects the results of a request's transactions. Each is written by the thread that completes it, and the last
// thread responds.
struct PendingTxnAdds {
  explicit PendingTxnAdds(RequestContext request_context) : context(std::move(request_context)) {}
  bool from_broker() const { return context.version() >= AddPartitionsToTxnRequest::kFirstBrokerVersion; }
  void release() {
    if (outstanding.fetch_sub(1) != 1) return;
    if (!from_broker()) {
      response.results = std::move(std::exchange(response.results_by_transaction, {}).front().topic_results);
    }
    context.respond(response);
  }

  RequestContext context;
  AddPartitionsToTxnResponse response;
  std::atomic<size_t> outstanding{1};  // adds in flight, plus one until all have been started
};

// Adds an entry to `results` for each partition, and returns the partitions. If one of them is invalid, none is
// attempted: returns nullopt, and `results` is final.
std::optional<std::vector<TopicPartition>> check_txn_partitions(
    const MetadataImage& image, const std::vector<AddPartitionsToTxnRequest::AddPartitionsToTxnTopic>& topics,
    bool internal_topics_allowed, TxnTopicResults& results) {
  std::vector<TopicPartition> partitions;
  bool all_valid = true;
  for (const auto& topic : topics) {
    auto& out = results.emplace_back();
    out.name = topic.name;
    for (const int32_t number : topic.partitions) {
      const PartitionInfo* known = image.partition(topic.name, number);
      ErrorCode code = ErrorCode::kOperationNotAttempted;
      if (!internal_topics_allowed && kafka::is_internal_topic(topic.name)) {
        code = ErrorCode::kTopicAuthorizationFailed;
      } else if (known == nullptr || known->replicas.empty()) {
        code = ErrorCode::kUnknownTopicOrPartition;
      }
      all_valid = all_valid && code == ErrorCode::kOperationNotAttempted;
      out.results.push_back({number, code});
      partitions.push_back({topic.name, number});
    }
  }
  if (!all_valid) return std::nullopt;
  return partitions;
}

// Sets the result of each partition to code_of(its position in the request).
template <class F>
void set_txn_results(TxnTopicResults& results, F code_of) {
  size_t position = 0;
  for (auto& topic : results) {
    for (auto& p : topic.results) p.error_code = code_of(position++);
  }
}

}  // namespace

void handle(const Services& services, RequestContext& context, AddPartitionsToTxnRequest&& request) {
  const MetadataImagePtr image = services.broker.image();
  const Caller from = caller_of(context);
  // Older senders do not know PRODUCER_FENCED and TRANSACTION_ABORTABLE. They get INVALID_PRODUCER_EPOCH and
  // INVALID_TXN_STATE instead. Only a verification returns TRANSACTION_ABORTABLE. It can return PRODUCER_FENCED too,
  // but all versions that have `verify_only` know that code.
  const bool supports_fenced = context.version() >= 2;
  const bool supports_abortable = context.version() >= 5;
  const auto pending = std::make_shared<PendingTxnAdds>(context.respond_later());

  // A producer sends one transaction in the top-level fields. It is handled as a list of one.
  if (!pending->from_broker()) {
    request.transactions.push_back({std::move(request.transactional_id), request.producer_id, request.producer_epoch,
                                    false, std::move(request.topics)});
  }

  pending->response.results_by_transaction.resize(request.transactions.size());
  for (size_t i = 0; i < request.transactions.size(); ++i) {
    const auto& transaction = request.transactions[i];
    const TxnProducer producer{transaction.producer_id, transaction.producer_epoch};
    auto& result = pending->response.results_by_transaction[i];
    result.transactional_id = transaction.transactional_id;

    // Only a broker may name an internal topic. A producer adds __consumer_offsets through AddOffsetsToTxn, and the
    // group coordinator then verifies that partition with this request.
    auto partitions = check_txn_partitions(*image, transaction.topics, pending->from_broker(), result.topic_results);
    if (!partitions) continue;

    // A verification only checks that the partitions are part of the transaction, and completes at once.
    if (transaction.verify_only) {
      const auto codes = services.verifier->verify_locally(transaction.transactional_id, producer, *partitions,
                                                           from.executor->clock());
      set_txn_results(result.topic_results,
                      [&](size_t position) { return abortable_error_for_client(codes[position], supports_abortable); });
      continue;
    }

    // Adding partitions completes later, with one result for all of them.
    ++pending->outstanding;
    services.transactions->add(transaction.transactional_id, producer, std::move(*partitions), from,
                               [pending, &results = result.topic_results, supports_fenced](ErrorCode code) {
                                 set_txn_results(
                                     results, [&](size_t) { return fenced_error_for_client(code, supports_fenced); });
                                 pending->release();
                               });
  }

  pending->release();
}

}  // namespace kz::broker
