// What kz transactions asks of leaders and coordinators. Source: DescribeProducersHandler.java,
// DescribeTransactionsHandler.java, ListTransactionsHandler.java @ 3.4.0.
#include <chrono>
#include <thread>

#include "cmd/kafka/transactions/transactions.h"
#include "core/kafka/message/init_producer_id.h"

namespace kz::cmd {

using admin::AdminError;
using admin::Route;
using kafka::ErrorCode;

ByPartition<ProducerStates> describe_producers(AdminSession& session, std::vector<TopicPartition> partitions,
                                               std::optional<BrokerId> broker) {
  using Request = kafka::DescribeProducersRequest;
  using Response = kafka::DescribeProducersResponse;
  const auto add = [](Request& request, const TopicPartition& tp) {
    topic_entry(request.topics, tp.topic).partition_indexes.push_back(tp.partition);
  };
  const auto read = [](const Response& response, const auto& tell) {
    for (const auto& t : response.topics) {
      for (const auto& p : t.partitions) tell({t.name, p.partition_index}, p.error_code, p.active_producers);
    }
  };
  constexpr const char* kCall = "describeProducers";
  if (!broker) {
    return ask_leaders<ProducerStates, Request, Response>(session, kCall, 0, std::move(partitions), add, read);
  }
  ByPartition<ProducerStates> out;
  const auto answer = session.ask<Request, Response>(kCall, Route::to_broker(*broker), 0, [&](int16_t) {
    Request request;
    for (const TopicPartition& tp : partitions) add(request, tp);
    return request;
  });
  const auto missing = answer ? AdminError::of(ErrorCode::kUnknownServerError) : answer.error();
  for (const TopicPartition& tp : partitions) out.emplace(tp, std::unexpected(missing));
  if (!answer) return out;
  read(answer->body, [&](const TopicPartition& tp, ErrorCode code, ProducerStates states) {
    if (code == ErrorCode::kNone) {
      out.insert_or_assign(tp, std::move(states));
      return;
    }
    AdminError error = AdminError::of(code);
    if (code == ErrorCode::kNotLeaderOrFollower) {
      error.message =
          "Failed to describe active producers for partition " + tp.text() + " on brokerId " + std::to_string(*broker);
    }
    out.insert_or_assign(tp, std::unexpected(std::move(error)));
  });
  return out;
}

admin::AdminResult<ListedTransactions> list_transactions(AdminSession& session, std::vector<int64_t> producer_ids) {
  using Request = kafka::ListTransactionsRequest;
  using Response = kafka::ListTransactionsResponse;
  constexpr int kTries = 300;  // a coordinator reads its log when it begins
  ListedTransactions out;
  for (int tries = 1;; ++tries) {
    auto answers = session.ask_all<Request, Response>("listTransactions", 0, [&](int16_t) {
      Request request;
      request.producer_id_filters = producer_ids;
      return request;
    });
    if (!answers) return std::unexpected(answers.error());
    bool loading = false;
    for (auto& [id, answer] : *answers) {
      if (!answer) return std::unexpected(answer.error());
      const ErrorCode code = answer->body.error_code;
      loading = loading || code == ErrorCode::kCoordinatorLoadInProgress;
      if (code != ErrorCode::kNone && !(loading && tries < kTries)) return std::unexpected(AdminError::of(code));
      out[id] = std::move(answer->body.transaction_states);
    }
    if (!loading) return out;
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
}

admin::AdminResult<TransactionDescription> describe_transaction(AdminSession& session, const std::string& id) {
  using Request = kafka::DescribeTransactionsRequest;
  using Response = kafka::DescribeTransactionsResponse;
  auto answer = session.ask<Request, Response>("describeTransactions", Route::transaction(id), 0,
                                               [&](int16_t) { return Request{{id}}; });
  if (!answer) {
    AdminError error = answer.error();
    if (error.kafka_error == ErrorCode::kTransactionalIdAuthorizationFailed) {
      error.message = "FindCoordinator request for transactionalId `CoordinatorKey(idValue='" + id +
                      "', type=TRANSACTION)` failed due to authorization failure";
    }
    return std::unexpected(std::move(error));
  }
  for (auto& state : answer->body.transaction_states) {
    if (state.transactional_id != id) continue;
    if (state.error_code == ErrorCode::kNone) {
      TransactionDescription out{answer->broker, std::move(state), {}};
      for (const auto& t : out.state.topics) {
        for (const int32_t p : t.partitions) out.partitions.insert({t.topic, p});
      }
      return out;
    }
    AdminError error = AdminError::of(state.error_code);
    const bool unknown = error.kafka_error == ErrorCode::kTransactionalIdNotFound;
    const bool forbidden = error.kafka_error == ErrorCode::kTransactionalIdAuthorizationFailed;
    error.message = "DescribeTransactions request for transactionalId `" + id + "` failed " +
                    (unknown     ? "because the ID could not be found"
                     : forbidden ? "due to authorization failure"
                                 : "due to unexpected error");
    return std::unexpected(std::move(error));
  }
  return std::unexpected(AdminError::of(ErrorCode::kUnknownServerError));
}

admin::AdminResult<void> fence_producer(AdminSession& session, const std::string& id) {
  using Request = kafka::InitProducerIdRequest;
  using Response = kafka::InitProducerIdResponse;
  constexpr int32_t kTimeoutMs = 30000;  // the original's request.timeout.ms
  const auto give_up = std::chrono::steady_clock::now() + std::chrono::minutes(1);
  while (true) {
    const auto answer = session.ask<Request, Response>("fenceProducer", Route::transaction(id), 0,
                                                       [&](int16_t) { return Request{id, kTimeoutMs, -1, -1}; });
    if (!answer) return std::unexpected(answer.error());
    const ErrorCode code = answer->body.error_code;
    if (code == ErrorCode::kNone) return {};
    // The abort is being written.
    if (code == ErrorCode::kConcurrentTransactions && std::chrono::steady_clock::now() < give_up) {
      std::this_thread::sleep_for(std::chrono::milliseconds(100));
      continue;
    }
    AdminError error = AdminError::of(code);
    error.message = "InitProducerId request for transactionalId `" + id + "` failed due to " +
                    (code == ErrorCode::kClusterAuthorizationFailed           ? "cluster authorization failure"
                     : code == ErrorCode::kTransactionalIdAuthorizationFailed ? "transactional ID authorization failure"
                                                                              : "unexpected error");
    return std::unexpected(std::move(error));
  }
}

}  // namespace kz::cmd
