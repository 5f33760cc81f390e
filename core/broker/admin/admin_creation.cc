// The part of AdminManager that creates topics, by request and on first use. Source: ZkAdminManager.createTopics,
// AutoTopicCreationManager.scala @ 3.4.0.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "core/broker/admin/admin_manager.h"
#include "core/broker/admin/topic_name.h"
#include "core/broker/zk/paths.h"
#include "core/broker/zk/zk_batch.h"
#include "core/broker/zk/zk_reads.h"
#include "core/kafka/internal_topics.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

constexpr int32_t kEndOfDeletionMs = 10'000;  // from the end of its znodes until every broker has heard
constexpr int kTopicWriteTriesMax = 4;

// A topic was made and got no leader in time. Kafka takes assignments to brokers that do not run, and says no more.
ApiError leaderless(const NewTopic& topic, const ControllerContext& known) {
  for (const auto& [index, replicas] : topic.assignments) {
    if (std::ranges::any_of(replicas, [&](BrokerId id) { return known.live.contains(id); })) continue;
    return {ErrorCode::kRequestTimedOut,
            fmt::format("{} The topic is made, but nobody leads partition {} until one of its brokers runs: {}",
                        kafka::error_message(ErrorCode::kRequestTimedOut), index, fmt::join(replicas, ","))};
  }
  return {ErrorCode::kRequestTimedOut, {}};
}

// others: the topics with whose names its own may collide.
ApiError check_new_topic(const NewTopic& topic, const Assignments& assignments,
                         const std::vector<std::string>& others) {
  std::vector<std::string> colliding;
  for (const std::string& other : others) {
    if (topic_names_collide(topic.name, other)) colliding.push_back(other);
  }
  if (!colliding.empty()) {
    return {ErrorCode::kInvalidTopicException,
            fmt::format("Topic '{}' collides with existing topics: {}", topic.name, fmt::join(colliding, ", "))};
  }
  if (ApiError bad = check_assignment(assignments); !bad.ok()) return bad;
  if (auto valid = validate_topic_config(topic.configs); !valid) {
    return {ErrorCode::kInvalidConfig, std::move(valid.error())};
  }
  return {};
}

}  // namespace

struct AdminManager::Creation {
  std::vector<NewTopic> topics;
  std::vector<CreatedTopic> results;
  size_t next = 0;
  int32_t partitions = 0;         // of the topics before `next`
  std::optional<size_t> awaited;  // the topic whose deletion was waited for
  bool validate_only = false;
  bool waits = false;
  TimePoint deadline;
  MayChange may;  // null: always
  CreateDone done;
};

void AdminManager::create_topics(std::vector<NewTopic> topics, bool validate_only, int32_t timeout_ms, MayChange may,
                                 CreateDone done) {
  auto creation = std::make_shared<Creation>();
  creation->topics = std::move(topics);
  creation->validate_only = validate_only;
  creation->waits = timeout_ms > 0;
  creation->deadline = executor_.now().mono + ms(timeout_ms);
  creation->may = std::move(may);
  creation->done = std::move(done);
  post([this, creation] { create_next(creation); });
}

std::expected<Assignments, ApiError> AdminManager::plan(const NewTopic& topic, int32_t made) {
  // Whether it is there still, is being deleted or gone already, the znodes say.
  if (broker_.image()->topic(topic.name)) return {};
  if (!topic.null_configs.empty()) {
    return std::unexpected(
        ApiError{ErrorCode::kInvalidConfig,
                 fmt::format("Null value not supported for topic configs: {}", fmt::join(topic.null_configs, ","))});
  }
  if ((topic.partitions != -1 || topic.replication_factor != -1) && !topic.assignments.empty()) {
    return std::unexpected(ApiError{ErrorCode::kInvalidRequest,
                                    "Both numPartitions or replicationFactor and replicasAssignments were set. Both "
                                    "cannot be used at the same time."});
  }
  if (!topic.assignments.empty()) return topic.assignments;
  const auto config = broker_.configs().current();
  const int32_t partitions = topic.partitions == -1 ? config->num_partitions : topic.partitions;
  const int32_t factor = topic.replication_factor == -1 ? config->default_replication_factor : topic.replication_factor;
  if (ApiError many = check_new_partitions(partitions, made); !many.ok()) return std::unexpected(std::move(many));
  std::vector<AssignmentBroker> brokers;
  if (controller_.ready()) {  // who knows of a broker before its own metadata do
    for (const auto& [id, node] : controller_.context().live) brokers.push_back({id, node.rack});
  } else {
    const MetadataImagePtr image = broker_.image();
    for (const auto& [id, info] : image->brokers()) brokers.push_back({id, info.rack});
  }
  return assign_replicas(brokers, partitions, factor, rng_);
}

// A loop: a client may name any number of topics that are refused at once.
void AdminManager::create_next(std::shared_ptr<Creation> creation) {
  for (; creation->next < creation->topics.size(); ++creation->next) {
    const NewTopic& topic = creation->topics[creation->next];
    creation->results.resize(creation->next + 1);
    creation->results.back() = {topic.name, {}, {}, -1, -1};
    auto assignments = plan(topic, creation->partitions);
    if (!assignments) {
      creation->results.back().error = std::move(assignments.error());
    } else if (const auto problem = topic_name_problem(topic.name)) {
      creation->results.back().error = {ErrorCode::kInvalidTopicException, *problem};
    } else {
      check_znodes(std::move(creation), std::move(*assignments));
      return;
    }
  }
  finish_creation(std::move(creation));
}

void AdminManager::check_znodes(std::shared_ptr<Creation> creation, Assignments assignments) {
  const std::string name = creation->topics[creation->next].name;
  const auto refuse = [this](std::shared_ptr<Creation> c, ErrorCode code, std::string text) {
    c->results.back().error = {code, std::move(text)};
    ++c->next;
    create_next(std::move(c));
  };
  std::vector<ZkRequest> reads;
  reads.push_back(ZkRequest::exists(zkpath::delete_topic(name)));
  reads.push_back(ZkRequest::exists(zkpath::topic(name)));
  const bool risky = name.find_first_of("._") != std::string::npos;
  if (risky) reads.push_back(ZkRequest::children(zkpath::kTopics));
  zk_all(
      zk_, std::move(reads),
      alive([this, creation, name, risky, refuse,
             assignments = std::move(assignments)](std::vector<ZkResult> r) mutable {
        if (const auto failed = std::ranges::find_if(r, read_failed); failed != r.end()) {
          refuse(creation, ErrorCode::kUnknownServerError, read_failure(*failed));
          return;
        }
        // Apache's broker refuses a topic that it has just deleted; within its timeout a request can as well wait.
        const bool ending = r[0].ok() || (r[1].code == ZkCode::kNoNode && assignments.empty());
        if (ending && creation->awaited != creation->next) {
          creation->awaited = creation->next;
          // Without a deletion under way nobody may ever tell of its end.
          const int32_t patience_ms = r[0].ok() ? INT32_MAX : kEndOfDeletionMs;
          wait_for({}, {name}, std::min(remaining_ms(creation->deadline), patience_ms),
                   [this, creation](const std::set<std::string>&) { create_next(creation); });
          return;
        }
        if (ending) {
          refuse(creation, ErrorCode::kTopicAlreadyExists,
                 r[0].ok() ? fmt::format("Topic '{}' is marked for deletion.", name)
                           : fmt::format("Topic '{}' was taken out of ZooKeeper without being deleted. {}", name,
                                         kHalfDeletedRemedy));
          return;
        }
        if (r[1].ok()) {
          refuse(creation, ErrorCode::kTopicAlreadyExists, fmt::format("Topic '{}' already exists.", name));
          return;
        }
        const std::vector<std::string> none;
        if (ApiError bad = check_new_topic(creation->topics[creation->next], assignments, risky ? r[2].children : none);
            !bad.ok()) {
          refuse(creation, bad.code, std::move(bad.message));
          return;
        }
        CreatedTopic& result = creation->results.back();
        result.partitions = static_cast<int32_t>(assignments.size());
        creation->partitions += result.partitions;
        result.replication_factor = static_cast<int16_t>(assignments.begin()->second.size());
        if (creation->validate_only) {
          ++creation->next;
          create_next(creation);
        } else if (creation->may && !creation->may(result.partitions)) {
          ApiError quota = over_quota();
          refuse(creation, quota.code, std::move(quota.message));
        } else {
          write_topic(creation, std::move(assignments));
        }
      }));
}

void AdminManager::write_topic(std::shared_ptr<Creation> creation, Assignments assignments) {
  const NewTopic& topic = creation->topics[creation->next];
  const std::string name = topic.name;
  log_.info("Creating topic {} with configuration {} and initial partition assignment {}", name, topic.configs,
            assignments);
  TopicNode node;
  if (broker_.config().uses_topic_ids()) node.topic_id = kafka::Uuid::random(rng_);
  for (auto& [index, replicas] : assignments) node.partitions[index].replicas = std::move(replicas);
  creation->results.back().id = node.topic_id;
  std::vector<ZkOp> ops;
  ops.push_back(ZkOp::create(zkpath::topic(name), encode_topic(node)));
  ops.push_back(ZkOp::create(zkpath::config("topics", name), encode_config(topic.configs)));
  submit_topic(std::move(creation), std::move(ops), 1);
}

// Of two concurrent creations only the winner's configuration is stored, and no reader sees the topic without it.
void AdminManager::submit_topic(std::shared_ptr<Creation> creation, std::vector<ZkOp> ops, int tries) {
  zk_.multi(ops, alive([this, creation, ops, tries](const ZkResult& r) mutable {
              const bool config_failed = !r.ok() && !r.results.empty() && r.results[0].code == ZkCode::kOk;
              const bool conflict = config_failed && (r.code == ZkCode::kNodeExists || r.code == ZkCode::kNoNode);
              if (!conflict) return end_creation(creation, r.code);
              if (tries == kTopicWriteTriesMax) return end_creation(creation, ZkCode::kBadVersion);
              // A configuration without a topic is left over from a failed creation, and is overwritten.
              ops[1].kind = r.code == ZkCode::kNodeExists ? ZkOp::Kind::kSetData : ZkOp::Kind::kCreate;
              submit_topic(creation, std::move(ops), tries + 1);
            }));
}

void AdminManager::end_creation(std::shared_ptr<Creation> creation, ZkCode code) {
  CreatedTopic& result = creation->results.back();
  if (code == ZkCode::kNodeExists) {
    result.error = {ErrorCode::kTopicAlreadyExists, fmt::format("Topic '{}' already exists.", result.name)};
  } else if (code != ZkCode::kOk) {
    log_.warn("Creating topic {} failed: ZooKeeper answered {}", result.name, zk_code_name(code));
    result.error = write_error(code);
  }
  ++creation->next;
  create_next(std::move(creation));
}

void AdminManager::finish_creation(std::shared_ptr<Creation> creation) {
  std::vector<std::pair<std::string, int32_t>> wanted;
  for (const CreatedTopic& r : creation->results) {
    if (!r.error.ok()) continue;
    for (int32_t i = 0; i < r.partitions; ++i) wanted.emplace_back(r.name, i);
  }
  if (creation->validate_only || wanted.empty()) {
    creation->done(std::move(creation->results));
    return;
  }
  wait_for(std::move(wanted), {}, remaining_ms(creation->deadline),
           [this, creation](const std::set<std::string>& missing) {
             for (size_t i = 0; i < creation->results.size(); ++i) {
               CreatedTopic& r = creation->results[i];
               if (r.error.ok() && (!creation->waits || missing.contains(r.name))) {
                 r.error = leaderless(creation->topics[i], controller_.context());
               }
             }
             creation->done(std::move(creation->results));
           });
}

void AdminManager::auto_create(std::vector<std::string> topics, Done done) {
  post([this, topics = std::move(topics), d = std::move(done)]() mutable {
    std::vector<NewTopic> creatable;
    std::vector<ErrorCode> codes(topics.size(), ErrorCode::kUnknownTopicOrPartition);
    const size_t brokers = broker_.image()->brokers().size();
    const bool trouble = trouble_.with([](const std::string& text) { return !text.empty(); });
    for (size_t i = 0; i < topics.size(); ++i) {
      // No controller would find leaders for it, or has told yet who there is.
      if (trouble || brokers == 0) continue;
      if (topic_name_problem(topics[i])) {
        codes[i] = ErrorCode::kInvalidTopicException;
        continue;
      }
      NewTopic topic = auto_topic(topics[i], broker_.config());
      if (topic.replication_factor > static_cast<int32_t>(brokers)) {
        codes[i] = ErrorCode::kInvalidReplicationFactor;
        log_.error(
            "Number of alive brokers '{}' does not meet the required replication factor '{}' for the topic {} "
            "(configured via '{}'). This error can be ignored if the cluster is starting up and not all brokers "
            "are up yet.",
            brokers, topic.replication_factor, topics[i], auto_replication_key(topics[i]));
        continue;
      }
      if (!auto_creating_.insert(topics[i]).second) continue;
      creatable.push_back(std::move(topic));
    }
    if (creatable.empty()) {
      d(std::move(codes));
      return;
    }
    auto creation = std::make_shared<Creation>();
    creation->topics = std::move(creatable);
    creation->done = [this, topics, codes = std::move(codes),
                      e = std::move(d)](std::vector<CreatedTopic> made) mutable {
      std::map<std::string_view, size_t> places;
      for (size_t i = 0; i < topics.size(); ++i) places.emplace(topics[i], i);
      for (const CreatedTopic& one : made) {
        auto_creating_.erase(one.name);
        // The time-out only says that nobody waited.
        const bool there = one.error.ok() || one.error.code == ErrorCode::kRequestTimedOut ||
                           one.error.code == ErrorCode::kTopicAlreadyExists;
        codes[places.at(one.name)] = there ? ErrorCode::kNone : one.error.code;
      }
      e(std::move(codes));
    };
    create_next(std::move(creation));
  });
}

}  // namespace kz::broker
