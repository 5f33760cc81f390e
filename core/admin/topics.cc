#include "core/admin/topics.h"

#include <algorithm>
#include <boost/json.hpp>

#include "core/admin/cluster.h"
#include "core/admin/configs.h"
#include "core/admin/missing_topics.h"
#include "core/admin/retries.h"
#include "core/kafka/message/create_partitions.h"
#include "core/kafka/message/create_topics.h"
#include "core/kafka/message/delete_topics.h"
#include "core/kafka/message/metadata.h"
#include "core/text/number.h"

namespace kz::admin {
namespace {

using kafka::ErrorCode;

// The first Metadata version that can turn off automatic topic creation.
constexpr int16_t kMetadataWithoutAutoCreation = 4;

template <class Names>
kafka::MetadataRequest metadata_request(const Names& names) {
  kafka::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  for (const std::string& name : names) request.topics->emplace_back().name = name;
  return request;
}

// Updates the client's broker list and returns the topics. The client gets no copy of them, to save memory.
std::vector<kafka::MetadataResponse::MetadataResponseTopic> take_topics(Client& client,
                                                                        kafka::MetadataResponse response) {
  auto topics = std::exchange(response.topics, {});
  client.calls().client().adopt(std::move(response));
  return topics;
}

// The results of a change of topics, over all its requests. Topics that exceed the mutation quota are sent again.
class TopicChange {
 public:
  // `applied` is false for a validate-only request.
  TopicChange(Client& client, bool applied)
      : client_(client),
        retries_(client, client.api_timeout()),
        deadline_(client.now().mono + client.api_timeout()),
        applied_(applied) {}

  // Records the results of one response. `ambiguous` is the error that an earlier attempt of that call may have caused,
  // or kNone. It is reported as a timeout.
  template <class Results>
  void add(const Results& results, int32_t throttle_time_ms, ErrorCode ambiguous) {
    throttled_.clear();
    delay_ = ms(std::max<int64_t>(throttle_time_ms, client_.calls().client().config().retry_backoff_ms));
    const bool may_wait = client_.retry_on_quota_violation && client_.now().mono + delay_ < deadline_;
    for (const auto& result : results) {
      std::string name = std::optional<std::string>(result.name).value_or("?");
      if (result.error_code == ErrorCode::kThrottlingQuotaExceeded && may_wait &&
          retries_.allow("the mutation quota", result.error_code, client_.calls().client().cluster().controller)) {
        throttled_.insert(std::move(name));
        continue;
      }
      const bool ok = result.error_code == ErrorCode::kNone;
      (ok ? succeeded_ : failed_).push_back(std::move(name));
      if (ok || !first_error_) continue;
      first_error_ = result.error_code == ambiguous ? std::unexpected(AdminError::of(ErrorCode::kRequestTimedOut))
                                                    : error_of(result);
    }
  }

  bool is_throttled(const std::string& topic) const { return throttled_.contains(topic); }
  Duration delay() const { return delay_; }  // before the next request
  bool is_finished() const { return throttled_.empty(); }

  AdminResult<void> result() {
    if (!first_error_ && failed_.size() + succeeded_.size() > 1) {
      if (!applied_) succeeded_.clear();
      first_error_.error().set_details({.failed_topics = std::move(failed_), .changed_topics = std::move(succeeded_)});
    }
    return std::move(first_error_);
  }

 private:
  Client& client_;
  Retries retries_;
  TimePoint deadline_;
  Duration delay_{};
  bool applied_;
  AdminResult<void> first_error_;
  std::vector<std::string> failed_, succeeded_;
  std::set<std::string> throttled_;
};

using CreationResults = std::map<std::string, AdminResult<void>>;

// Unless `each` is null, it receives the result of each topic that a response names.
Task<AdminResult<void>> send_create_topics(Client& client, std::vector<NewTopic> topics, CreationResults* each) {
  kafka::CreateTopicsRequest request;
  request.validate_only = topics.front().validate_only;
  int16_t min_version = request.validate_only ? 1 : 0;
  for (const NewTopic& topic : topics) {
    if (topic.name.empty()) {
      co_return std::unexpected(AdminError::of(ErrorCode::kInvalidTopicException,
                                               "The given topic name '' cannot be represented in a request."));
    }
    auto& t = request.topics.emplace_back();
    t.name = topic.name;
    t.num_partitions = topic.assignment.empty() ? topic.partitions : -1;
    t.replication_factor = topic.assignment.empty() ? topic.replication_factor : int16_t{-1};
    for (const auto& [index, brokers] : topic.assignment) t.assignments.push_back({index, brokers});
    for (const auto& [name, value] : topic.configs) t.configs.push_back({name, value});
    if (topic.assignment.empty() && (topic.partitions < 0 || topic.replication_factor < 0)) min_version = 4;
  }

  for (TopicChange change(client, !request.validate_only);;) {
    KZ_CO_TRY(const auto response, co_await client.send<kafka::CreateTopicsResponse>(
                                       "createTopics", Route::controller(), min_version, request));
    change.add(response.body.topics, response.body.throttle_time_ms,
               response.retried && !topics.front().may_exist ? ErrorCode::kTopicAlreadyExists : ErrorCode::kNone);
    if (each != nullptr) {
      for (const auto& t : response.body.topics)
        (*each)[t.name] = t.error_code == ErrorCode::kNone ? AdminResult<void>() : error_of(t);
    }
    if (change.is_finished()) co_return change.result();
    std::erase_if(request.topics, [&](const auto& t) { return !change.is_throttled(t.name); });
    co_await client.sleep(change.delay());
  }
}

Task<AdminResult<void>> send_create_partitions(Client& client, AddPartitionsPlan plan, bool validate_only) {
  kafka::CreatePartitionsRequest request;
  request.validate_only = validate_only;
  for (const NewPartitions& topic : plan) {
    auto& t = request.topics.emplace_back();
    t.name = topic.topic;
    t.count = topic.total;
    if (topic.assignment) {
      for (const auto& brokers : *topic.assignment) t.assignments->push_back({brokers});
    } else {
      t.assignments.reset();
    }
  }
  for (TopicChange change(client, !validate_only);;) {
    KZ_CO_TRY(const auto response, co_await client.send<kafka::CreatePartitionsResponse>(
                                       "createPartitions", Route::controller(), 0, request));
    change.add(response.body.results, response.body.throttle_time_ms,
               response.retried ? ErrorCode::kInvalidPartitions : ErrorCode::kNone);
    if (change.is_finished()) co_return change.result();
    std::erase_if(request.topics, [&](const auto& topic) { return !change.is_throttled(topic.name); });
    co_await client.sleep(change.delay());
  }
}

void keep_overrides(const std::vector<ConfigEntry>& entries, TopicDescription& topic) {
  for (const ConfigEntry& c : entries) {
    if (c.name == "min.insync.replicas" && c.value) topic.min_isr = leading_integer<int64_t>(*c.value).value_or(0);
    if (!c.is_default) topic.configs.emplace_back(c.name, c.value.value_or("null"));
  }
}

// Brokers return every key of every topic, and few of them are kept. Batches limit the peak memory use.
Task<AdminResult<void>> add_topic_configs(Client& client, std::vector<TopicDescription>& topics) {
  constexpr size_t kBatchSize = 100;
  for (size_t first = 0; first < topics.size(); first += kBatchSize) {
    const size_t end = std::min(first + kBatchSize, topics.size());
    std::vector<std::string> names;
    for (size_t i = first; i < end; ++i) names.push_back(topics[i].name);
    KZ_CO_TRY(auto configs, co_await describe_topic_configs(client, std::move(names)));
    for (size_t i = first; i < end; ++i) keep_overrides(configs[topics[i].name], topics[i]);
  }
  co_return AdminResult<void>();
}

}  // namespace

Task<AdminResult<Topics>> list_topics(Client& client) {
  kafka::MetadataRequest request;
  request.topics.reset();
  KZ_CO_TRY(auto response, co_await client.send<kafka::MetadataResponse>("listTopics", Route::any(), 1, request));
  if (response.body.brokers.empty()) {  // this broker has not received the metadata yet, and knows no topics
    KZ_CO_TRY(response, co_await client.send<kafka::MetadataResponse>("listTopics", Route::controller(), 1, request));
  }
  co_return client::topics_from(take_topics(client, std::move(response.body)));
}

Task<AdminResult<Topics>> describe_topics(Client& client, std::vector<std::string> names) {
  kafka::MetadataRequest request = metadata_request(names);
  KZ_CO_TRY(auto response, co_await client.send<kafka::MetadataResponse>(
                               "describeTopics", Route::any(), kMetadataWithoutAutoCreation, std::move(request)));
  auto topics = take_topics(client, std::move(response.body));
  for (const auto& t : topics) {
    if (t.error_code != ErrorCode::kNone) co_return std::unexpected(AdminError::of(t.error_code));
  }
  co_return client::topics_from(std::move(topics));
}

Task<AdminResult<Topics>> find_topics(Client& client, std::set<std::string> names) {
  kafka::MetadataRequest request = metadata_request(names);
  KZ_CO_TRY(auto response, co_await client.send<kafka::MetadataResponse>(
                               "describeTopics", Route::any(), kMetadataWithoutAutoCreation, std::move(request)));
  co_return client::topics_from(std::move(response.body.topics));
}

Task<AdminResult<Topics>> select_topics(Client& client, SelectTopicsOptions options) {
  KZ_CO_TRY(Topics topics, co_await list_topics(client));
  KZ_CO_TRY(const auto filter, TopicFilter::parse(options.pattern));
  std::erase_if(topics, [&](const auto& topic) { return !filter.allows(topic.first, options.exclude_internal); });
  co_return std::move(topics);
}

std::vector<std::string> topic_names(const Topics& topics) {
  std::vector<std::string> names;
  for (const auto& [name, info] : topics) names.push_back(name);
  return names;
}

std::vector<TopicPartition> select_partitions(const Topics& topics, const PartitionFilter& filter,
                                              bool exclude_internal) {
  std::vector<TopicPartition> out;
  for (const auto& [name, info] : topics) {
    if ((exclude_internal && info.internal) || !filter.allows_topic(name)) continue;
    for (const auto& [index, partition] : info.partitions) {
      if (filter.allows(name, index)) out.push_back({name, index});
    }
  }
  return out;
}

Task<AdminResult<void>> verify_partitions(Client& client, std::vector<TopicPartition> partitions) {
  std::set<std::string> names;
  for (const TopicPartition& tp : partitions) names.insert(tp.topic);
  KZ_CO_TRY(Topics topics, co_await find_topics(client, std::move(names)));
  for (const TopicPartition& tp : partitions) {
    const client::TopicInfo& topic = topics[tp.topic];
    if (topic.error == ErrorCode::kTopicAuthorizationFailed) co_return std::unexpected(AdminError::of(topic.error));
    if (!topic.partitions.contains(tp.partition)) co_return std::unexpected(AdminError::no_such_partition(tp));
  }
  co_return AdminResult<void>();
}

TopicSummary summarize_topic(const std::string& name, const client::TopicInfo& info) {
  const size_t replicas = info.partitions.empty() ? 0 : info.partitions.begin()->second.replicas.size();
  return {name, info.partitions.size(), replicas, info.id};
}

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const TopicSummary& topic) {
  json = boost::json::object{{"topic", topic.name},
                             {"partitions", topic.partitions},
                             {"replication_factor", topic.replication_factor},
                             {"topic_id", topic.id.to_string()}};
}

size_t TopicDescription::replication_factor(int32_t partition) const {
  const BrokerIds& replicas = partitions.find(partition)->second.replicas;
  const auto found = reassignments.find(partition);
  if (found == reassignments.end()) return replicas.size();
  const Reassignment& r = found->second;
  const auto is_adding = [&](BrokerId b) { return std::ranges::count(r.adding, b) > 0; };
  const auto is_moving = [&](BrokerId b) { return is_adding(b) || std::ranges::count(r.removing, b) > 0; };
  // The metadata and the reassignments come from separate responses. Ignore a reassignment that the replicas do not
  // reflect.
  if (std::ranges::none_of(replicas, is_moving)) return replicas.size();
  return r.replicas.size() - static_cast<size_t>(std::ranges::count_if(r.replicas, is_adding));
}

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const PartitionRow& row) {
  using boost::json::value_from;
  const TopicDescription& topic = row.topic;
  const client::PartitionInfo& p = topic.partitions.find(row.partition)->second;
  const auto found = topic.reassignments.find(row.partition);
  const Reassignment reassignment = found == topic.reassignments.end() ? Reassignment{} : found->second;
  const std::map<std::string, std::string> configs(topic.configs.begin(), topic.configs.end());
  json = boost::json::object{{"topic", topic.name},
                             {"partition", row.partition},
                             {"leader", p.leader < 0 ? boost::json::value() : boost::json::value(p.leader)},
                             {"replicas", value_from(std::vector<BrokerId>(p.replicas))},
                             {"isr", value_from(std::vector<BrokerId>(p.isr))},
                             {"adding", value_from(reassignment.adding)},
                             {"removing", value_from(reassignment.removing)},
                             {"topic_id", topic.id.to_string()},
                             {"configs", value_from(configs)}};
}

bool PartitionProblems::selects(const TopicDescription& topic, int32_t partition,
                                const std::set<BrokerId>& live_brokers) const {
  if (!any()) return true;
  const client::PartitionInfo& p = topic.partitions.find(partition)->second;
  const auto isr = static_cast<int64_t>(p.isr.size());
  return (under_replicated && topic.replication_factor(partition) > p.isr.size()) ||
         (unavailable && !live_brokers.contains(p.leader)) ||
         (under_min_isr && (p.leader < 0 || (topic.min_isr && isr < *topic.min_isr))) ||
         (at_min_isr && topic.min_isr && isr == *topic.min_isr);
}

Task<AdminResult<TopicDetails>> describe_topic_details(Client& client, Topics topics) {
  TopicDetails out;
  if (topics.empty()) co_return std::move(out);
  out.topics.reserve(topics.size());
  for (auto& [name, info] : topics) {
    if (info.error != ErrorCode::kNone) co_return std::unexpected(AdminError::of(info.error));
    TopicDescription& topic = out.topics.emplace_back();
    topic.name = name;
    topic.id = info.id;
    topic.partitions = std::move(info.partitions);
  }
  topics.clear();
  KZ_CO_RETURN_IF_ERROR(co_await add_topic_configs(client, out.topics));
  KZ_CO_TRY(const auto cluster, co_await describe_cluster(client));
  for (const client::ClusterNode& node : cluster.nodes) out.live_brokers.insert(node.id);

  const auto reassignments = co_await list_reassignments(client);
  if (!reassignments) {
    const AdminError& error = reassignments.error();
    const bool optional =
        error.code == AdminErrc::kUnsupportedApi || error.kafka_error == ErrorCode::kClusterAuthorizationFailed;
    if (!optional) co_return std::unexpected(error);
    co_return std::move(out);
  }
  for (const auto& [tp, reassignment] : *reassignments) {
    const auto topic = std::ranges::lower_bound(out.topics, tp.topic, {}, &TopicDescription::name);
    if (topic != out.topics.end() && topic->name == tp.topic) topic->reassignments[tp.partition] = reassignment;
  }
  co_return std::move(out);
}

Task<AdminResult<void>> create_topic(Client& client, NewTopic topic) {
  return create_topics(client, {std::move(topic)});
}

Task<AdminResult<void>> create_topics(Client& client, std::vector<NewTopic> topics) {
  return send_create_topics(client, std::move(topics), nullptr);
}

Task<std::vector<AdminResult<bool>>> create_missing_topics(Client& client, std::vector<NewTopic> topics) {
  constexpr int64_t kPartitionsWanted = 500;  // all partitions of a request need a leader within its timeout
  constexpr int32_t kDefaultPartitionsAssumed = 10;
  std::vector<AdminResult<bool>> is_new;
  while (is_new.size() < topics.size()) {
    std::vector<NewTopic> batch;
    std::set<std::string> names;  // a controller rejects a name that a request repeats
    int64_t partitions = 0;
    for (size_t i = is_new.size();
         i < topics.size() && partitions < kPartitionsWanted && names.insert(topics[i].name).second; ++i) {
      batch.emplace_back(topics[i]).may_exist = true;
      partitions += topics[i].partitions > 0 ? topics[i].partitions : kDefaultPartitionsAssumed;
    }
    CreationResults each;
    const AdminResult<void> sent = co_await send_create_topics(client, batch, &each);
    for (const NewTopic& topic : batch) {
      const auto found = each.find(topic.name);
      if (found == each.end()) {
        is_new.resize(topics.size(), std::unexpected(sent.error_or(AdminError::of(ErrorCode::kUnknownServerError))));
        break;
      }
      const AdminResult<void>& created = found->second;
      // Under a quota, each topic gets a whole timeout.
      if (!created && created.error().kafka_error == ErrorCode::kThrottlingQuotaExceeded && &topic != batch.data())
        break;
      if (created || created.error().kafka_error == ErrorCode::kTopicAlreadyExists) {
        is_new.emplace_back(created.has_value());
      } else {
        is_new.emplace_back(std::unexpect, created.error());
      }
    }
  }
  co_return std::move(is_new);
}

Task<AdminResult<void>> delete_topics(Client& client, std::vector<std::string> names) {
  for (TopicChange change(client, true);;) {
    AnyRequest request =
        AnyRequest::of<kafka::DeleteTopicsRequest, kafka::DeleteTopicsResponse>([names](int16_t version) {
          kafka::DeleteTopicsRequest versioned;
          if (version >= 6) {
            for (const auto& name : names) versioned.topics.emplace_back().name = name;
          } else {
            versioned.topic_names = names;
          }
          return versioned;
        });
    KZ_CO_TRY(auto response, co_await client.send<kafka::DeleteTopicsResponse>("deleteTopics", Route::controller(), 1,
                                                                               std::move(request)));
    for (auto& result : response.body.responses) {
      // An earlier attempt may have deleted the topic.
      if (response.retried && result.error_code == ErrorCode::kUnknownTopicOrPartition) {
        result.error_code = ErrorCode::kNone;
      }
    }
    change.add(response.body.responses, response.body.throttle_time_ms, ErrorCode::kNone);
    if (change.is_finished()) co_return change.result();
    std::erase_if(names, [&](const std::string& name) { return !change.is_throttled(name); });
    co_await client.sleep(change.delay());
  }
}

Task<AdminResult<AddPartitionsPlan>> plan_add_partitions(Client& client, AddPartitionsOptions options) {
  AddPartitionsPlan plan;
  for (const std::string& name : options.topics) plan.push_back({name, options.total});
  if (options.assignment.empty()) co_return std::move(plan);
  KZ_CO_TRY(Topics current, co_await describe_topics(client, std::move(options.topics)));
  for (NewPartitions& topic : plan) {
    auto& added = topic.assignment.emplace();
    const auto first_new = static_cast<int32_t>(current[topic.topic].partitions.size());
    for (const auto& [index, brokers] : options.assignment) {
      if (index >= first_new) added.push_back(brokers);
    }
  }
  co_return std::move(plan);
}

Task<AdminResult<void>> validate_add_partitions(Client& client, AddPartitionsPlan plan) {
  return send_create_partitions(client, std::move(plan), true);
}

Task<AdminResult<void>> add_partitions(Client& client, AddPartitionsPlan plan) {
  return send_create_partitions(client, std::move(plan), false);
}

Task<void> await_topic_metadata(Client& client, std::vector<std::string> names, size_t partitions) {
  constexpr Duration kPollInterval = ms(20);
  const auto shows_change = [partitions](const kafka::MetadataResponse::MetadataResponseTopic& topic) {
    if (topic.error_code == ErrorCode::kTopicAuthorizationFailed) return true;  // waiting would show nothing
    if (partitions == 0) return topic.partitions.empty();
    return topic.partitions.size() >= partitions &&
           std::ranges::all_of(topic.partitions, [](const auto& p) { return p.leader_id >= 0; });
  };
  const auto is_done = [&shows_change](const auto& broker) {
    return !broker.second || std::ranges::all_of(broker.second->body.topics, shows_change);
  };
  const kafka::MetadataRequest request = metadata_request(names);
  const TimePoint deadline = client.now().mono + client.api_timeout();
  while (client.now().mono < deadline) {
    const auto responses =
        co_await client.send_all<kafka::MetadataResponse>("describeTopics", kMetadataWithoutAutoCreation, request);
    if (!responses || std::ranges::all_of(*responses, is_done)) break;
    co_await client.sleep(kPollInterval);
  }
}

}  // namespace kz::admin
