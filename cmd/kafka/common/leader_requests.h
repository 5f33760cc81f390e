// What is asked of the leaders of many partitions: one request a broker, all at once. Where a leader has moved or is
// being elected, the next one is asked, as PartitionLeaderStrategy.java @ 3.4.0 has it; but a partition without a
// replica that could lead is told at once.
#pragma once
#include <chrono>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cmd/kafka/common/tool.h"
#include "core/base/topic_partition.h"
#include "core/client/cluster.h"

namespace kz::cmd {

using Topics = std::map<std::string, client::TopicInfo>;
// Metadata of these topics; what is wrong with one is in its entry.
client::AdminResult<Topics> find_topics(AdminSession& session, const std::set<std::string>& names);

// For dry runs, which have no broker's refusal to tell: the first of them that is not there.
Done verify_partitions(AdminSession& session, const std::vector<TopicPartition>& partitions);
ToolError no_such_partition(const TopicPartition& tp);

// Finds leaders, again where need be.
class LeaderSearch {
 public:
  // known: what metadata just said; other topics are asked for.
  LeaderSearch(AdminSession& session, std::vector<TopicPartition> partitions, Topics known);

  // Who is to be asked for what, sorted; empty when nothing is left.
  std::map<BrokerId, std::deque<TopicPartition>> next();
  // Whether the answer means that another leader is to be asked: next() has the partition again.
  bool has_moved(const TopicPartition& tp, kafka::ErrorCode code);
  // What has no leader to ask.
  const std::map<TopicPartition, client::AdminError>& refused() const { return rejected_; }

 private:
  bool learn_topics();

  AdminSession& session_;
  std::vector<TopicPartition> open_;
  Topics topics_;
  std::map<TopicPartition, client::AdminError> rejected_;
  std::chrono::steady_clock::time_point give_up_;
  bool first_ = true;
};

template <class Value>
using ByPartition = std::map<TopicPartition, client::AdminResult<Value>>;

// add(request, partition) puts one more into a broker's request; read(response, tell) calls tell(partition, code,
// value) for each one in the answer; take(partition, result, leader) has each result, in no order; leader is kNoNode
// where there was none to ask.
template <class Value, class Req, class Resp, class Add, class Read, class Take>
void ask_leaders(AdminSession& session, const char* name, int16_t min_version, LeaderSearch search, Add add, Read read,
                 Take take) {
  using Result = client::AdminResult<Value>;
  for (auto leaders = search.next(); !leaders.empty(); leaders = search.next()) {
    std::map<BrokerId, Req> requests;
    for (const auto& [leader, partitions] : leaders) {
      for (const TopicPartition& tp : partitions) add(requests[leader], tp);
    }
    const auto answers = session.ask_each<Req, Resp>(name, min_version, std::move(requests));
    for (const auto& entry : answers) {
      const BrokerId leader = entry.first;
      const auto& answer = entry.second;
      if (!answer) {
        for (const TopicPartition& tp : leaders[leader]) take(tp, Result(std::unexpected(answer.error())), leader);
        continue;
      }
      read(answer->body, [&](const TopicPartition& tp, kafka::ErrorCode code, Value value) {
        if (search.has_moved(tp, code)) return;
        take(tp,
             code == kafka::ErrorCode::kNone ? Result(std::move(value))
                                             : Result(std::unexpected(client::AdminError::of(code))),
             leader);
      });
    }
  }
  for (const auto& [tp, error] : search.refused()) take(tp, Result(std::unexpected(error)), client::kNoNode);
}
// All results together.
template <class Value, class Req, class Resp, class Add, class Read>
ByPartition<Value> ask_leaders(AdminSession& session, const char* name, int16_t min_version, LeaderSearch search,
                               Add add, Read read) {
  ByPartition<Value> results;
  ask_leaders<Value, Req, Resp>(session, name, min_version, std::move(search), std::move(add), std::move(read),
                                [&](const TopicPartition& tp, client::AdminResult<Value> result, BrokerId) {
                                  results.insert_or_assign(tp, std::move(result));
                                });
  return results;
}

// The entry of a topic in a request's list that is filled in the order of topics.
template <class Topics>
auto& topic_entry(Topics& topics, const std::string& name) {
  const auto name_of = [](auto& topic) -> std::string& {
    if constexpr (requires { topic.name; }) {
      return topic.name;
    } else {
      return topic.topic;
    }
  };
  if (topics.empty() || name_of(topics.back()) != name) name_of(topics.emplace_back()) = name;
  return topics.back();
}

}  // namespace kz::cmd
