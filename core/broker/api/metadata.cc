// Handles Metadata: returns brokers, the controller, topics and partition leaders, and auto-creates missing topics.
// Source: KafkaApis.handleTopicMetadataRequest, ZkMetadataCache.getPartitionMetadata, AutoTopicCreationManager @ 3.4.0.
#include "core/kafka/message/metadata.h"

#include <algorithm>
#include <atomic>
#include <memory>
#include <set>
#include <utility>

#include "core/broker/admin/topic_admin.h"
#include "core/broker/api/authorize/access.h"
#include "core/broker/api/handlers.h"
#include "core/broker/authorized_operations.h"
#include "core/broker/topic_name.h"
#include "core/kafka/internal_topics.h"

namespace kz::broker {

using kafka::ErrorCode;
using kafka::MetadataRequest;
using kafka::MetadataResponse;
using ResponseTopic = MetadataResponse::MetadataResponseTopic;
using MetadataPartition = MetadataResponse::MetadataResponsePartition;

namespace {

// The metadata image as seen from one listener and request version.
struct View {
  const MetadataImage& image;
  const std::string& listener;
  int16_t version;

  bool reachable(BrokerId id) const {
    const BrokerInfo* broker = image.broker(id);
    return broker && broker->endpoint(listener);
  }
  // Version 0 omits offline replicas and reports REPLICA_NOT_AVAILABLE. Later versions list all replicas.
  std::vector<BrokerId> listed(const std::vector<BrokerId>& ids) const {
    if (version > 0) return ids;
    std::vector<BrokerId> out;
    std::ranges::copy_if(ids, std::back_inserter(out), [&](BrokerId id) { return reachable(id); });
    return out;
  }
};

MetadataPartition describe(const View& view, int32_t number, const PartitionInfo& info) {
  MetadataPartition out;
  out.partition_index = number;
  out.leader_epoch = info.leader_epoch;
  out.replica_nodes = view.listed(info.replicas);
  out.isr_nodes = view.listed(info.isr);

  out.offline_replicas = info.offline;
  for (const BrokerId id : info.replicas) {
    if (!view.image.alive(id) && std::ranges::find(info.offline, id) == info.offline.end()) {
      out.offline_replicas.push_back(id);
    }
  }

  if (view.reachable(info.leader)) {
    out.leader_id = info.leader;
    if (out.replica_nodes.size() < info.replicas.size() || out.isr_nodes.size() < info.isr.size()) {
      out.error_code = ErrorCode::kReplicaNotAvailable;
    }
    return out;
  }

  out.leader_id = kNoLeader;
  const bool no_listener = view.image.alive(info.leader);
  // From version 6 on, a missing listener has its own error code, which exposes listener misconfiguration.
  out.error_code = no_listener && view.version >= 6 ? ErrorCode::kListenerNotFound : ErrorCode::kLeaderNotAvailable;
  return out;
}

ResponseTopic describe(const View& view, const TopicInfo& info) {
  ResponseTopic out;
  out.name = info.name;
  out.topic_id = info.id;
  out.is_internal = kafka::is_internal_topic(info.name);
  out.partitions.reserve(info.partitions.size());
  for (const auto& [number, partition] : info.partitions) {
    out.partitions.push_back(describe(view, number, partition));
  }
  return out;
}

ResponseTopic topic_error(ErrorCode code, std::optional<std::string> name, kafka::Uuid id = {}) {
  ResponseTopic out;
  out.error_code = code;
  out.is_internal = name && kafka::is_internal_topic(*name);
  out.name = std::move(name);
  out.topic_id = id;
  return out;
}

void send_metadata(Broker& broker, RequestContext& context, const MetadataRequest& request, const MetadataImage& image,
                   std::vector<ResponseTopic> topics) {
  MetadataResponse response;
  const std::string& listener = context.connection().listener;
  for (const auto& [id, info] : image.brokers()) {
    const Endpoint* endpoint = info.endpoint(listener);
    if (endpoint) response.brokers.push_back({id, endpoint->host, endpoint->port, info.rack});
  }
  response.cluster_id = broker.cluster_id();
  response.controller_id = broker.controller_for_clients(image);
  response.topics = std::move(topics);
  if (request.include_topic_authorized_operations) {
    for (ResponseTopic& topic : response.topics) topic.topic_authorized_operations = kTopicOperations;
  }
  if (request.include_cluster_authorized_operations) response.cluster_authorized_operations = kClusterOperations;
  context.respond(response);
}

// Bounds the wait for the controller or for topic creation, which can stall while ZooKeeper is unreachable.
constexpr Duration kMetadataWaitMax = ms(5000);

struct AutoCreation {
  AutoCreation(RequestContext c, MetadataRequest r, std::vector<ResponseTopic> t, std::vector<std::string> m)
      : context(std::move(c)), request(std::move(r)), topics(std::move(t)), missing(std::move(m)) {}
  RequestContext context;
  MetadataRequest request;
  std::vector<ResponseTopic> topics;
  std::vector<std::string> missing;
  std::atomic<bool> responded{false};  // the creation callback and the timeout race from different threads
};

// LEADER_NOT_AVAILABLE makes the client retry. It is returned even if a new topic already has its leaders.
void finish_metadata(Broker& broker, AutoCreation& wait, const std::vector<ErrorCode>& codes) {
  if (wait.responded.exchange(true)) return;
  const MetadataImagePtr image = broker.image();
  for (size_t i = 0; i < wait.missing.size(); ++i) {
    ErrorCode code = codes[i];
    if (code == ErrorCode::kNone || code == ErrorCode::kTopicAlreadyExists || code == ErrorCode::kRequestTimedOut) {
      code = ErrorCode::kLeaderNotAvailable;
    }
    wait.topics.push_back(topic_error(code, wait.missing[i]));
  }
  send_metadata(broker, wait.context, wait.request, *image, std::move(wait.topics));
}

void auto_create(Broker& broker, TopicAdmin& admin, RequestContext context, MetadataRequest request,
                 std::vector<ResponseTopic> topics, std::vector<std::string> missing) {
  Executor& reactor = context.reactor();
  auto wait = std::make_shared<AutoCreation>(std::move(context), std::move(request), std::move(topics), missing);
  const size_t count = missing.size();
  admin.auto_create(std::move(missing), [&broker, wait](std::vector<ErrorCode> codes) {
    // Auto-creation is charged to the client's mutation quota, but is never rejected by it.
    const auto created = static_cast<int32_t>(std::ranges::count(codes, ErrorCode::kNone));
    if (created > 0) {
      broker.quotas().mutate(wait->context.quota_client(), created * broker.config().num_partitions, false,
                             wait->context.reactor().now().mono);
    }
    finish_metadata(broker, *wait, codes);
  });

  // The creation continues after the timeout, but the client no longer waits for it.
  if (wait->responded) return;
  reactor.after(kMetadataWaitMax, [&broker, wait, count] {
    finish_metadata(broker, *wait, std::vector<ErrorCode>(count, ErrorCode::kLeaderNotAvailable));
  });
}

bool authorized_to_create(const Access& access, const std::string& name) {
  return access.cluster(kafka::AclOperation::kCreate, Access::Audit::kFilter) ||
         access.topic(kafka::AclOperation::kCreate, name, Access::Audit::kFilter);
}

// Responds from this broker's current metadata. If missing topics are to be auto-created, the response waits for that.
// `admin` creates them, and is null only in tests. With ACLs, authorize() has already removed the denied topics from
// the request, and its response filter removes them from a list of all topics and corrects the authorized operations.
void respond_to_metadata(Broker& broker, TopicAdmin* admin, RequestContext& context, MetadataRequest&& request) {
  const int16_t version = context.version();
  const MetadataImagePtr image = broker.image();
  const View view{*image, context.connection().listener, version};
  std::vector<ResponseTopic> topics;

  // Null selects all topics. Version 0 has no null and uses an empty list.
  if (!request.topics || (version == 0 && request.topics->empty())) {
    topics.reserve(image->topics().size());
    for (const auto& [name, info] : image->topics()) topics.push_back(describe(view, *info));
    send_metadata(broker, context, request, *image, std::move(topics));
    return;
  }

  // Versions 10 and 11 have a topic id field, but brokers support it only from version 12 on.
  const bool invalid =
      version < 12 &&
      std::ranges::any_of(*request.topics, [](const auto& topic) { return !topic.name || !topic.topic_id.is_zero(); });
  if (invalid) {
    for (const auto& topic : *request.topics) {
      topics.push_back(topic_error(ErrorCode::kInvalidRequest, topic.name.value_or(""), topic.topic_id));
    }
    // Like MetadataRequest.getErrorResponse, the response has no brokers and no controller.
    context.respond(MetadataResponse{.topics = std::move(topics)});
    return;
  }

  // If any topic is given by id, the entries without an id are ignored. A repeated topic is described once.
  const bool by_id = std::ranges::any_of(*request.topics, [](const auto& t) { return !t.topic_id.is_zero(); });
  const bool may_create =
      request.allow_auto_topic_creation && broker.config().auto_create_topics_enable && !by_id && admin != nullptr;
  std::vector<std::string> missing;
  std::set<std::string> seen;

  // Authorization used an older image. Since then, a topic id may have appeared or a topic may have been deleted, so
  // the permissions for these two cases are checked again below. Audit::kFilter keeps these checks out of the ordinary
  // audit log.
  const Access access(broker, context);
  for (auto& topic : *request.topics) {
    if (by_id) {
      if (topic.topic_id.is_zero() || !seen.insert(topic.topic_id.to_string()).second) continue;
      const TopicInfo* info = image->topic(topic.topic_id);
      const bool visible = info && access.topic(kafka::AclOperation::kDescribe, info->name, Access::Audit::kFilter);
      topics.push_back(visible ? describe(view, *info)
                               : topic_error(ErrorCode::kUnknownTopicId, std::nullopt, topic.topic_id));
      continue;
    }

    const std::string name = topic.name.value_or("");
    if (!seen.insert(name).second) continue;
    if (const TopicInfo* info = image->topic(name)) {
      topics.push_back(describe(view, *info));
    } else if (!valid_topic_name(name)) {
      topics.push_back(topic_error(ErrorCode::kInvalidTopicException, name));
    } else if (image->brokers().empty()) {
      // No UpdateMetadata has arrived yet. Clients retry on this error, but would drop the records of an unknown topic.
      topics.push_back(topic_error(ErrorCode::kLeaderNotAvailable, name));
    } else if (may_create && authorized_to_create(access, name)) {
      missing.push_back(name);
    } else {
      topics.push_back(topic_error(ErrorCode::kUnknownTopicOrPartition, name));
    }
  }

  if (missing.empty()) {
    send_metadata(broker, context, request, *image, std::move(topics));
    return;
  }
  auto_create(broker, *admin, context.respond_later(), std::move(request), std::move(topics), std::move(missing));
}

bool involves_lost_leader(const SuspectedLeaders& lost, const MetadataImage& image, const MetadataRequest& request,
                          TimePoint now) {
  if (lost.empty()) return false;
  const auto led_by_lost = [&](const TopicInfo* topic) {
    return topic != nullptr && std::ranges::any_of(topic->partitions, [&](const auto& p) {
             return lost.is_suspected(p.second.leader, now);
           });
  };
  if (!request.topics) {
    return std::ranges::any_of(image.topics(), [&](const auto& entry) { return led_by_lost(entry.second.get()); });
  }
  return std::ranges::any_of(*request.topics, [&](const auto& topic) {
    return led_by_lost(topic.name ? image.topic(*topic.name) : image.topic(topic.topic_id));
  });
}

// Whether the response should be delayed because better metadata is imminent. A newly started broker knows no topics
// until its first UpdateMetadata, and clients would conclude that theirs were deleted. After a leader's crash, the
// controller is about to elect a new one.
bool about_to_change(Broker& broker, const MetadataRequest& request, TimePoint now) {
  const MetadataImagePtr image = broker.image();
  return image->brokers().empty() || involves_lost_leader(broker.replicas().suspected_leaders(), *image, request, now);
}

// A client that refreshes its metadata may have just lost its connection to a leader. A killed process closes its
// connections one by one, so the client may notice before this broker does. This short delay lets the broker catch up,
// and does not harm a periodic refresh.
constexpr Duration kLeaderLossDelay = ms(20);

bool may_have_lost_leader(const MetadataImage& image, BrokerSession& session, TimePoint now) {
  const std::optional<TimePoint> before = session.record_metadata_request(now);
  return before && now - *before > ms(1000) && image.brokers().size() > 1;
}

// Polls every 5 ms. Responds no sooner than `earliest`, and then as soon as the metadata has settled, or at `latest`.
void wait_for_controller(Broker& broker, TopicAdmin* admin, RequestContext context, MetadataRequest request,
                         TimePoint earliest, TimePoint latest) {
  Executor& reactor = context.reactor();
  reactor.after(ms(5), [&broker, admin, c = std::move(context), r = std::move(request), earliest, latest]() mutable {
    const TimePoint now = c.reactor().now().mono;
    if (now < earliest || (now < latest && about_to_change(broker, r, now))) {
      wait_for_controller(broker, admin, std::move(c), std::move(r), earliest, latest);
    } else {
      respond_to_metadata(broker, admin, c, std::move(r));
    }
  });
}

}  // namespace

void handle(const Services& services, RequestContext& context, MetadataRequest&& request) {
  Broker& broker = services.broker;
  TopicAdmin* const admin = services.topics;
  const TimePoint now = context.now().mono;
  const bool lost = may_have_lost_leader(*broker.image(), context.session(), now);
  if (!lost && !about_to_change(broker, request, now))
    return respond_to_metadata(broker, admin, context, std::move(request));
  wait_for_controller(broker, admin, context.respond_later(), std::move(request), lost ? now + kLeaderLossDelay : now,
                      now + kMetadataWaitMax);
}

}  // namespace kz::broker
