#include "core/broker/api/confirm_coordinator.h"

#include <algorithm>
#include <utility>

#include "core/broker/broker.h"
#include "core/broker/replica/delayed_operation.h"
#include "core/broker/replica/partition.h"
#include "core/kafka/internal_topics.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

// A follower responds within two round trips. This also covers one that is reconnecting after its backoff.
constexpr Duration kConfirmationTimeout = ms(3000);

class ConfirmOperation final : public DelayedOperation {
 public:
  ConfirmOperation(RequestContext context, CoordinatorsInDoubt::Done done)
      : DelayedOperation(context.reactor()), context_(std::move(context)), done_(std::move(done)) {}

  void run(const std::vector<std::shared_ptr<Partition>>& partitions) {
    for (const auto& partition : partitions) {
      partition->add_waiter(Partition::kFollowerLogStart, shared_from_this());
      waits_.emplace_back(partition, partition->begin_confirmation());
    }
    session_->add_pending(weak_from_this());
    start(kConfirmationTimeout);
  }

 private:
  bool try_complete(bool timed_out) override {
    bool confirmed = true, ended = timed_out;
    for (const auto& [partition, confirmation] : waits_) {
      const KafkaResult<bool> result = partition->is_confirmed(confirmation);
      confirmed = confirmed && result.value_or(false);
      ended = ended || !result;
    }
    if (confirmed || ended) done_(context_, confirmed);
    return confirmed || ended;
  }

  void unregister() override {
    for (const auto& wait : waits_) wait.first->remove_waiter(Partition::kFollowerLogStart, this);
    session_->drop_pending(this);
  }

  RequestContext context_;
  // The handler may move the context away.
  const std::shared_ptr<BrokerSession> session_ = context_.session().shared_from_this();
  CoordinatorsInDoubt::Done done_;
  std::vector<std::pair<std::shared_ptr<Partition>, Partition::Confirmation>> waits_;
};

}  // namespace

CoordinatorsInDoubt::CoordinatorsInDoubt(Broker& broker, const RequestContext& context)
    : broker_(broker),
      version_(context.version()),
      now_(context.reactor().clock()),
      session_in_doubt_(broker.leadership_may_be_stale(now_)) {}

void CoordinatorsInDoubt::add(std::string_view topic, std::string_view key) {
  if (const auto count = broker_.image()->coordinator_partition_count(topic)) {
    add_partition(topic, kafka::coordinator_partition(key, *count));
  } else {
    add_all(topic);
  }
}

void CoordinatorsInDoubt::add_all(std::string_view topic) {
  const config::KafkaConfig& config = broker_.config();
  const int32_t assumed =
      topic == kafka::kOffsetsTopic ? config.offsets_topic_num_partitions : config.transaction_state_log_num_partitions;
  const int32_t count = broker_.image()->coordinator_partition_count(topic).value_or(assumed);
  for (int32_t number = 0; number < count; ++number) add_partition(topic, number);
}

void CoordinatorsInDoubt::add_partition(std::string_view topic, int32_t number) {
  auto partition = broker_.replicas().find(topic, number);
  if (!partition || std::ranges::count(partitions_, partition) > 0) return;
  if (session_in_doubt_ ? partition->check_leader(-1) == ErrorCode::kNone : partition->has_silent_follower(now_)) {
    partitions_.push_back(std::move(partition));
  }
}

void CoordinatorsInDoubt::confirm(RequestContext context, Done done) && {
  std::make_shared<ConfirmOperation>(std::move(context), std::move(done))->run(partitions_);
}

bool may_be_deposed(Broker& broker, std::string_view topic, int32_t number, TimePoint now) {
  const bool session_in_doubt = broker.leadership_may_be_stale(now);
  const auto partition = broker.replicas().find(topic, number);
  if (!partition || partition->has_silent_follower(now)) return true;
  if (!session_in_doubt) return false;

  const Duration age_max = ms(broker.config().replica_fetch_wait_max_ms) + kConfirmationTimeout;
  const auto is_recent = [&](const FollowerPosition& f) { return f.caught_up && now - *f.caught_up <= age_max; };
  const auto followers = partition->followers(true);
  return !followers || !std::ranges::all_of(*followers, is_recent);
}

// ---- groups ----
// Old consumers treat COORDINATOR_NOT_AVAILABLE as fatal. NOT_COORDINATOR makes every client look up the coordinator
// again. A list has no coordinator to look up, and is retried after COORDINATOR_LOAD_IN_PROGRESS.

void add_coordinators(const kafka::OffsetFetchRequest& request, CoordinatorsInDoubt& out) {
  // Version 0 reads from ZooKeeper.
  if (out.version() >= 1 && out.version() < 8) out.add(kafka::kOffsetsTopic, request.group_id);
  for (const auto& group : request.groups) out.add(kafka::kOffsetsTopic, group.group_id);
}

kafka::OffsetFetchResponse unconfirmed_response(const kafka::OffsetFetchRequest& request, int16_t version) {
  kafka::OffsetFetchResponse response;
  for (const auto& group : request.groups) {
    response.groups.push_back({.group_id = group.group_id, .error_code = ErrorCode::kNotCoordinator});
  }
  if (version < 8) response.error_code = ErrorCode::kNotCoordinator;
  if (version >= 2 || !request.topics) return response;

  for (const auto& topic : *request.topics) {
    auto& out = response.topics.emplace_back();
    out.name = topic.name;
    for (const int32_t p : topic.partition_indexes) out.partitions.push_back({p, -1, -1, "", response.error_code});
  }
  return response;
}

void add_coordinators(const kafka::DescribeGroupsRequest& request, CoordinatorsInDoubt& out) {
  for (const std::string& group : request.groups) out.add(kafka::kOffsetsTopic, group);
}

kafka::DescribeGroupsResponse unconfirmed_response(const kafka::DescribeGroupsRequest& request, int16_t) {
  kafka::DescribeGroupsResponse response;
  for (const std::string& group : request.groups) {
    response.groups.push_back({.error_code = ErrorCode::kNotCoordinator, .group_id = group});
  }
  return response;
}

void add_coordinators(const kafka::ConsumerGroupDescribeRequest& request, CoordinatorsInDoubt& out) {
  for (const std::string& group : request.group_ids) out.add(kafka::kOffsetsTopic, group);
}

kafka::ConsumerGroupDescribeResponse unconfirmed_response(const kafka::ConsumerGroupDescribeRequest& request, int16_t) {
  kafka::ConsumerGroupDescribeResponse response;
  for (const std::string& group : request.group_ids) {
    response.groups.push_back({.error_code = ErrorCode::kNotCoordinator, .group_id = group});
  }
  return response;
}

void add_coordinators(const kafka::ListGroupsRequest&, CoordinatorsInDoubt& out) { out.add_all(kafka::kOffsetsTopic); }

kafka::ListGroupsResponse unconfirmed_response(const kafka::ListGroupsRequest&, int16_t) {
  return {.error_code = ErrorCode::kCoordinatorLoadInProgress};
}

void add_coordinators(const kafka::DeleteGroupsRequest& request, CoordinatorsInDoubt& out) {
  for (const std::string& group : request.groups_names) out.add(kafka::kOffsetsTopic, group);
}

kafka::DeleteGroupsResponse unconfirmed_response(const kafka::DeleteGroupsRequest& request, int16_t) {
  kafka::DeleteGroupsResponse response;
  for (const std::string& group : request.groups_names) response.results.push_back({group, ErrorCode::kNotCoordinator});
  return response;
}

void add_coordinators(const kafka::OffsetDeleteRequest& request, CoordinatorsInDoubt& out) {
  out.add(kafka::kOffsetsTopic, request.group_id);
}

kafka::OffsetDeleteResponse unconfirmed_response(const kafka::OffsetDeleteRequest&, int16_t) {
  return {.error_code = ErrorCode::kNotCoordinator};
}

// ---- transactions ----
// A producer's request appends nothing if it looks like a retry, or if the producer looks fenced.

void add_coordinators(const kafka::InitProducerIdRequest& request, CoordinatorsInDoubt& out) {
  if (request.transactional_id) out.add(kafka::kTransactionsTopic, *request.transactional_id);
}

kafka::InitProducerIdResponse unconfirmed_response(const kafka::InitProducerIdRequest&, int16_t) {
  return {.error_code = ErrorCode::kNotCoordinator, .producer_id = -1, .producer_epoch = -1};
}

void add_coordinators(const kafka::AddPartitionsToTxnRequest& request, CoordinatorsInDoubt& out) {
  // Later versions are the verifications of other brokers, which compare the coordinator's epoch themselves.
  if (out.version() < 4) out.add(kafka::kTransactionsTopic, request.transactional_id);
}

kafka::AddPartitionsToTxnResponse unconfirmed_response(const kafka::AddPartitionsToTxnRequest& request, int16_t) {
  kafka::AddPartitionsToTxnResponse response;
  for (const auto& topic : request.topics) {
    auto& out = response.results.emplace_back();
    out.name = topic.name;
    for (const int32_t p : topic.partitions) out.results.push_back({p, ErrorCode::kNotCoordinator});
  }
  return response;
}

void add_coordinators(const kafka::AddOffsetsToTxnRequest& request, CoordinatorsInDoubt& out) {
  out.add(kafka::kTransactionsTopic, request.transactional_id);
}

kafka::AddOffsetsToTxnResponse unconfirmed_response(const kafka::AddOffsetsToTxnRequest&, int16_t) {
  return {.error_code = ErrorCode::kNotCoordinator};
}

void add_coordinators(const kafka::EndTxnRequest& request, CoordinatorsInDoubt& out) {
  out.add(kafka::kTransactionsTopic, request.transactional_id);
}

kafka::EndTxnResponse unconfirmed_response(const kafka::EndTxnRequest&, int16_t) {
  return {.error_code = ErrorCode::kNotCoordinator};
}

void add_coordinators(const kafka::DescribeTransactionsRequest& request, CoordinatorsInDoubt& out) {
  for (const std::string& id : request.transactional_ids) out.add(kafka::kTransactionsTopic, id);
}

kafka::DescribeTransactionsResponse unconfirmed_response(const kafka::DescribeTransactionsRequest& request, int16_t) {
  kafka::DescribeTransactionsResponse response;
  for (const std::string& id : request.transactional_ids) {
    response.transaction_states.push_back({.error_code = ErrorCode::kNotCoordinator, .transactional_id = id});
  }
  return response;
}

void add_coordinators(const kafka::ListTransactionsRequest&, CoordinatorsInDoubt& out) {
  out.add_all(kafka::kTransactionsTopic);
}

kafka::ListTransactionsResponse unconfirmed_response(const kafka::ListTransactionsRequest&, int16_t) {
  return {.error_code = ErrorCode::kCoordinatorLoadInProgress};
}

}  // namespace kz::broker
