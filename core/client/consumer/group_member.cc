#include "core/client/consumer/group_member.h"

#include <algorithm>
#include <iterator>

#include "core/base/saturating_add.h"
#include "core/client/find_coordinator.h"
#include "core/kafka/message/heartbeat.h"
#include "core/kafka/message/leave_group.h"
#include "core/kafka/releases.h"

namespace kz::client {

using kafka::ErrorCode;

namespace {

constexpr Duration kLeaveWaitMin = ms(1000);  // enough for a healthy broker to respond

// The coordinator may hold JoinGroup and SyncGroup for the whole rebalance timeout.
int32_t rebalance_request_timeout_ms(const KafkaClientConfig& client, const GroupConfig& group) {
  return std::max(client.request_timeout_ms, saturating_add32(group.rebalance_timeout_ms, 5000));
}

}  // namespace

GroupMember::GroupMember(KafkaClient& client, GroupConfig config, Callbacks callbacks)
    : client_(client),
      config_(std::move(config)),
      callbacks_(std::move(callbacks)),
      log_("org.apache.kafka.clients.consumer.internals.ConsumerCoordinator", client.config().log_prefix) {}

GroupMember::~GroupMember() {
  lifetime_.end();
  client_.executor().cancel(heartbeat_timer_);
  client_.executor().cancel(retry_timer_);
}

// KIP-429: partitions are kept during a rebalance only if all configured strategies are cooperative.
bool GroupMember::cooperative() const {
  return std::all_of(config_.strategies.begin(), config_.strategies.end(),
                     [](Strategy s) { return s == Strategy::kCooperativeSticky; });
}

void GroupMember::subscribe(std::set<std::string> topics) {
  if (state_ != State::kIdle && topics == topics_) return;
  topics_ = std::move(topics);
  if (state_ == State::kIdle || state_ == State::kStable) {
    rejoin("the subscription changed");
  } else {
    rejoin_needed_ = true;
  }
}

Wait GroupMember::coordinator_wait(const std::string& what, TimePoint since) const {
  const bool found = lookup_error_ == ErrorCode::kNone && last_coordinator_ >= 0;
  return {what + " of group " + config_.group_id, since, found ? coordinator_of(last_coordinator_) : kNoNode,
          lookup_error_};
}

std::optional<Wait> GroupMember::join_wait() const {
  // A healthy coordinator delays the first rebalance by group.initial.rebalance.delay.ms. This is its default.
  constexpr Duration kUsualRebalanceTime = ms(3000);
  Wait wait = coordinator_wait("an assignment", joining_since_);
  const bool connected = wait.node != kNoNode && client_.connections().ready(wait.node);
  // During a revocation, a connected member waits for the application and not for the cluster.
  if (!joining() && (state_ != State::kRevoking || connected)) return std::nullopt;
  if (connected) {
    wait.since = wait.since + kUsualRebalanceTime;
    wait.error = ErrorCode::kRebalanceInProgress;
  }
  return wait;
}

// ---- coordinator ----

void GroupMember::with_coordinator(std::function<void(BrokerId)> fn) {
  if (coordinator_ >= 0) return fn(coordinator_of(coordinator_));
  waiting_.push_back(std::move(fn));
  find_coordinator();
}

void GroupMember::mark_coordinator_unknown() { coordinator_ = -1; }

void GroupMember::find_coordinator() {
  if (finding_) return;
  finding_ = true;
  const auto again = [this] {
    client_.executor().after(ms(config_.retry_backoff_ms), lifetime_.guard([this] {
      finding_ = false;
      find_coordinator();
    }));
  };

  const BrokerId node = client_.pick_node();
  if (node == kNoNode || !client_.has_metadata()) {
    if (!client_.has_metadata()) client_.request_metadata();
    return again();
  }

  client::find_coordinator(
      client_, node, kafka::CoordinatorType::kGroup, config_.group_id, {},
      lifetime_.guard([this, again](Result<Coordinator> found) {
        if (!found) return again();
        lookup_error_ = found->error;
        if (found->error == ErrorCode::kGroupAuthorizationFailed) {
          finding_ = false;
          return fail(found->error);
        }
        if (found->error != ErrorCode::kNone || !client_.cluster().nodes.contains(found->node.id)) {
          client_.request_metadata();
          return again();
        }

        finding_ = false;
        coordinator_ = last_coordinator_ = found->node.id;
        last_heartbeat_ = now();
        log_.info("Discovered group coordinator {}:{} (id: {} rack: null)", found->node.host, found->node.port,
                  coordinator_of(coordinator_));

        auto waiting = std::move(waiting_);
        waiting_.clear();
        for (auto& fn : waiting) {
          if (coordinator_ >= 0) {
            fn(coordinator_of(coordinator_));
          } else {
            waiting_.push_back(std::move(fn));
          }
        }
      }));
}

// ---- join and sync ----

void GroupMember::rejoin(const char* reason) {
  if (state_ == State::kLeaving) return;
  if (state_ == State::kRevoking || joining()) {
    rejoin_needed_ = true;
    return;
  }
  log_.info("Request joining group due to: {}", reason);
  joining_since_ = now();
  if (state_ == State::kIdle) return join();
  const bool keeps_partitions = cooperative() && generation_ >= 0;
  revoke(keeps_partitions ? std::vector<TopicPartition>() : consuming_, [this] { join(); });
}

void GroupMember::revoke(std::vector<TopicPartition> partitions, std::function<void()> then) {
  state_ = State::kRevoking;
  joining_since_ = now();
  std::erase_if(consuming_, [&](const TopicPartition& tp) { return std::ranges::binary_search(partitions, tp); });
  callbacks_.revoke(partitions, lifetime_.guard([this, then = std::move(then)] {
    if (state_ != State::kRevoking) return;
    joining_since_ = now();
    then();
  }));
}

void GroupMember::retry_join() {
  client_.executor().cancel(retry_timer_);
  state_ = State::kBackingOff;
  retry_timer_ = client_.executor().after(ms(config_.retry_backoff_ms), [this] {
    retry_timer_ = 0;
    if (state_ == State::kBackingOff) join();
  });
}

void GroupMember::reset_membership() {
  generation_ = -1;
  owned_.clear();
}

void GroupMember::join() {
  // The member has dropped out of the group, so another member may own its partitions by now.
  if (generation_ < 0 && !consuming_.empty()) return revoke(consuming_, [this] { join(); });

  state_ = State::kJoining;
  rejoin_needed_ = false;
  client_.executor().cancel(std::exchange(heartbeat_timer_, 0));
  const uint64_t round = ++epoch_;
  with_coordinator([this, round](BrokerId node) {
    if (round != epoch_ || state_ != State::kJoining) return;

    kafka::JoinGroupRequest request;
    request.group_id = config_.group_id;
    request.session_timeout_ms = config_.session_timeout_ms;
    request.rebalance_timeout_ms = config_.rebalance_timeout_ms;
    request.member_id = member_id_;
    request.group_instance_id = config_.instance_id;
    request.protocol_type = "consumer";

    const std::vector<std::string> topics(topics_.begin(), topics_.end());
    for (Strategy s : config_.strategies) {
      // A cooperative leader withholds a claimed partition until its owner revokes it and rejoins. An eager member has
      // already revoked everything and would not rejoin, so it must claim nothing.
      const auto& claimed = s == Strategy::kCooperativeSticky ? consuming_ : owned_;
      request.protocols.push_back({std::string(strategy_name(s)), member_metadata(s, topics, claimed, generation_)});
    }

    // The response arrives only after all members have joined, which can take the whole rebalance timeout.
    SendOptions options;
    options.timeout_ms = rebalance_request_timeout_ms(client_.config(), config_);
    if (!config_.instance_id) {
      options.min_version = 0;
    } else {
      options.min_version = 5;
    }
    client_.send<kafka::JoinGroupRequest, kafka::JoinGroupResponse>(
        node, std::move(request), options,
        lifetime_.guard([this, round](Result<kafka::JoinGroupResponse> response, int16_t) {
          if (round == epoch_) on_join(std::move(response));
        }));
  });
}

void GroupMember::on_join(Result<kafka::JoinGroupResponse> response) {
  if (state_ != State::kJoining) return;
  if (!response) {
    mark_coordinator_unknown();
    return retry_join();
  }
  if (response->error_code == ErrorCode::kMemberIdRequired) {
    member_id_ = response->member_id;
    return join();
  }
  if (response->error_code != ErrorCode::kNone) {
    if (!on_group_error(response->error_code)) fail(response->error_code);
    return;
  }
  member_id_ = response->member_id;
  generation_ = response->generation_id;
  leader_ = response->leader == member_id_;
  state_ = State::kSyncing;
  log_.info("Successfully joined group with generation Generation{{generationId={}, memberId='{}', protocol='{}'}}",
            generation_, member_id_, response->protocol_name.value_or(""));
  if (leader_) return lead(*response);
  sync(response->protocol_name.value_or(""), {});
}

// The leader needs the partition counts of all members' topics before it can compute the assignment.
void GroupMember::lead(const kafka::JoinGroupResponse& response) {
  const auto strategy = strategy_from_name(response.protocol_name.value_or(""));
  if (!strategy) {
    return callbacks_.failed(
        "java.lang.IllegalStateException",
        "Coordinator selected invalid assignment protocol: " + response.protocol_name.value_or("null"),
        ErrorCode::kNone);
  }
  std::vector<GroupMemberInfo> members;
  group_topics_.clear();
  for (const auto& m : response.members) {
    auto info = read_member(*strategy, m.member_id, m.group_instance_id, m.metadata);
    if (!info) info = GroupMemberInfo{m.member_id, m.group_instance_id, {}, {}, -1};
    group_topics_.insert(info->topics.begin(), info->topics.end());
    members.push_back(std::move(*info));
  }
  bool known = true;
  for (const auto& topic : group_topics_) known = known && client_.cluster().topics.contains(topic);
  if (known) return assign(response, std::move(members), *strategy);
  on_group_metadata_ = [this, response, members = std::move(members), strategy = *strategy, round = epoch_] {
    if (round == epoch_ && state_ == State::kSyncing) assign(response, members, strategy);
  };
  for (const auto& topic : group_topics_) client_.add_topic(topic);
  client_.request_metadata();  // the metadata of all topics lacks one that does not exist, even if it was added before
}

void GroupMember::assign(const kafka::JoinGroupResponse& response, std::vector<GroupMemberInfo> members,
                         Strategy strategy) {
  assigned_from_.clear();
  for (const auto& topic : group_topics_) {
    const TopicInfo* info = client_.cluster().topic(topic);
    const auto count = info == nullptr ? 0 : static_cast<int32_t>(info->partitions.size());
    assigned_from_[topic] = count;
  }
  // A static leader that has restarted keeps the group's assignment, but must still notice new partitions (KIP-814).
  if (response.skip_assignment) return sync(response.protocol_name.value_or(""), {});

  const GroupAssignment assignment = assign_partitions(strategy, members, assigned_from_);
  std::vector<kafka::SyncGroupRequest::SyncGroupRequestAssignment> out;
  for (const auto& [member, list] : assignment) {
    std::map<std::string, std::vector<int32_t>> by_topic;
    for (const auto& tp : list) by_topic[tp.topic].push_back(tp.partition);
    kafka::ConsumerProtocolAssignment a;
    for (auto& [topic, indexes] : by_topic) a.assigned_partitions.push_back({topic, std::move(indexes)});
    out.push_back({member, kafka::encode_assignment(a)});
  }
  sync(response.protocol_name.value_or(""), std::move(out));
}

void GroupMember::sync(std::string protocol,
                       std::vector<kafka::SyncGroupRequest::SyncGroupRequestAssignment> assignments) {
  const uint64_t round = epoch_;
  with_coordinator([this, round, protocol = std::move(protocol), assignments = std::move(assignments)](BrokerId node) {
    if (round != epoch_ || state_ != State::kSyncing) return;
    kafka::SyncGroupRequest request;
    request.group_id = config_.group_id;
    request.generation_id = generation_;
    request.member_id = member_id_;
    request.group_instance_id = config_.instance_id;
    request.protocol_type = "consumer";
    request.protocol_name = protocol;
    request.assignments = assignments;
    SendOptions options;
    options.timeout_ms = rebalance_request_timeout_ms(client_.config(), config_);
    client_.send<kafka::SyncGroupRequest, kafka::SyncGroupResponse>(
        node, std::move(request), options,
        lifetime_.guard([this, round](Result<kafka::SyncGroupResponse> response, int16_t) {
          if (round == epoch_) on_sync(std::move(response));
        }));
  });
}

void GroupMember::on_sync(Result<kafka::SyncGroupResponse> response) {
  if (state_ != State::kSyncing) return;
  if (!response) {
    mark_coordinator_unknown();
    return retry_join();
  }
  if (response->error_code != ErrorCode::kNone) {
    if (!on_group_error(response->error_code)) fail(response->error_code);
    return;
  }
  std::vector<TopicPartition> assigned;
  if (!response->assignment.empty()) {
    auto decoded = kafka::decode_assignment(response->assignment);
    if (!decoded)
      return callbacks_.failed("org.apache.kafka.common.errors.SchemaException", "malformed assignment",
                               ErrorCode::kNone);
    for (const auto& t : decoded->assigned_partitions) {
      for (int32_t p : t.partitions) assigned.push_back({t.topic, p});
    }
  }
  // A static member that restarts with other topics first gets its old assignment.
  if (std::ranges::any_of(assigned, [&](const TopicPartition& tp) { return !topics_.contains(tp.topic); }))
    return retry_join();

  std::sort(assigned.begin(), assigned.end());
  last_heartbeat_ = now();
  arm_heartbeat(config_.heartbeat_interval_ms);
  owned_ = std::move(assigned);

  // Only the cooperative protocol revokes partitions here. A second rebalance then gives them to their next owner.
  std::vector<TopicPartition> revoked;
  std::ranges::set_difference(consuming_, owned_, std::back_inserter(revoked));
  if (revoked.empty()) return adopt_assignment();
  rejoin_needed_ = true;
  revoke(std::move(revoked), [this] { generation_ < 0 ? join() : adopt_assignment(); });
}

void GroupMember::adopt_assignment() {
  state_ = State::kStable;
  consuming_ = owned_;
  const auto alive = lifetime_.token();
  callbacks_.assigned(owned_);
  if (alive.expired()) return;
  if (rejoin_needed_) return rejoin("partitions were revoked, or the subscription changed while joining");
  on_metadata();  // the metadata may have changed since the assignment was computed
}

void GroupMember::on_metadata() {
  if (on_group_metadata_) {
    auto fn = std::exchange(on_group_metadata_, nullptr);
    return fn();
  }
  if (!leader_ || state_ != State::kStable) return;
  for (const auto& [topic, count] : assigned_from_) {
    const TopicInfo* info = client_.cluster().topic(topic);
    const auto current = info == nullptr ? 0 : static_cast<int32_t>(info->partitions.size());
    if (current != count) return rejoin("cached metadata has changed");
  }
}

// ---- heartbeats and errors ----

void GroupMember::arm_heartbeat(int32_t delay_ms) {
  client_.executor().cancel(heartbeat_timer_);
  heartbeat_timer_ = client_.executor().after(ms(delay_ms), [this] {
    heartbeat_timer_ = 0;
    heartbeat();
  });
}

void GroupMember::heartbeat() {
  if (!sends_heartbeats()) return;
  arm_heartbeat(config_.heartbeat_interval_ms);
  if (heartbeat_running_) {
    // After a session timeout without a heartbeat response, disconnect and rediscover the coordinator.
    if (now() - last_heartbeat_ >= ms(config_.session_timeout_ms)) {
      const BrokerId node = coordinator_;
      mark_coordinator_unknown();
      heartbeat_running_ = false;
      if (node >= 0) client_.connections().disconnect(coordinator_of(node));
    }
    return;
  }

  heartbeat_running_ = true;
  with_coordinator([this, round = epoch_](BrokerId node) {
    if (round != epoch_ || !sends_heartbeats()) {
      heartbeat_running_ = false;
      return;
    }

    kafka::HeartbeatRequest request;
    request.group_id = config_.group_id;
    request.generation_id = generation_;
    request.member_id = member_id_;
    request.group_instance_id = config_.instance_id;

    client_.send<kafka::HeartbeatRequest, kafka::HeartbeatResponse>(
        node, std::move(request), {},
        lifetime_.guard([this, round](Result<kafka::HeartbeatResponse> response, int16_t) {
          heartbeat_running_ = false;
          if (round != epoch_ || !sends_heartbeats()) return;
          if (!response) return mark_coordinator_unknown();
          const ErrorCode code = response->error_code;
          if (code == ErrorCode::kNone || code == ErrorCode::kRebalanceInProgress) last_heartbeat_ = now();
          if (code != ErrorCode::kNone && !on_group_error(code)) fail(code);
        }));
  });
}

bool GroupMember::on_group_error(ErrorCode code) {
  switch (code) {
    case ErrorCode::kCoordinatorLoadInProgress:
      if (joining()) retry_join();
      return true;
    case ErrorCode::kCoordinatorNotAvailable:
    case ErrorCode::kNotCoordinator:
      mark_coordinator_unknown();
      if (joining()) retry_join();
      return true;
    case ErrorCode::kUnknownMemberId:
      member_id_.clear();  // otherwise it is kept, because a rebalance would wait for the abandoned ID
      [[fallthrough]];
    case ErrorCode::kIllegalGeneration:
      reset_membership();
      if (joining()) {
        retry_join();
      } else {
        rejoin("the member is no longer known");
      }
      return true;
    case ErrorCode::kRebalanceInProgress:
      if (joining()) {
        retry_join();
      } else {
        rejoin("group is already rebalancing");
      }
      return true;
    default:
      return false;
  }
}

void GroupMember::fail(ErrorCode code) {
  state_ = State::kIdle;
  client_.executor().cancel(std::exchange(heartbeat_timer_, 0));
  std::string message(kafka::error_message(code));
  if (code == ErrorCode::kGroupAuthorizationFailed) message = "Not authorized to access group: " + config_.group_id;
  callbacks_.failed(std::string(kafka::error_exception(code)), message, code);
}

// ---- committed offsets ----

void GroupMember::fetch_committed(std::vector<TopicPartition> partitions,
                                  std::function<void(std::optional<Offsets>)> done) {
  with_coordinator([this, partitions = std::move(partitions), done = std::move(done)](BrokerId node) {
    client_.send_versioned<kafka::OffsetFetchRequest, kafka::OffsetFetchResponse>(
        node,
        [group = config_.group_id, partitions](int16_t version) {
          std::map<std::string, std::vector<int32_t>> by_topic;
          for (const auto& tp : partitions) by_topic[tp.topic].push_back(tp.partition);
          kafka::OffsetFetchRequest request;
          request.require_stable = version >= 7;
          if (version >= 8) {
            auto& g = request.groups.emplace_back();
            g.group_id = group;
            for (auto& [topic, list] : by_topic) g.topics->push_back({topic, std::move(list)});
          } else {
            request.group_id = group;
            for (auto& [topic, list] : by_topic) request.topics->push_back({topic, std::move(list)});
          }
          return request;
        },
        SendOptions{.min_version = 1},
        [this, alive = lifetime_.token(), done](Result<kafka::OffsetFetchResponse> response, int16_t version) {
          if (alive.expired()) return;
          if (!response) {
            mark_coordinator_unknown();
            return done(std::nullopt);
          }

          Offsets out;
          ErrorCode error = response->error_code;
          const auto take = [&](const std::string& topic, const auto& p) {
            if (p.error_code != ErrorCode::kNone) error = p.error_code;
            out[{topic, p.partition_index}] = {p.committed_offset, p.committed_leader_epoch};
          };
          if (version >= 8) {
            for (const auto& g : response->groups) {
              if (g.error_code != ErrorCode::kNone) error = g.error_code;
              for (const auto& t : g.topics) {
                for (const auto& p : t.partitions) take(t.name, p);
              }
            }
          } else {
            for (const auto& t : response->topics) {
              for (const auto& p : t.partitions) take(t.name, p);
            }
          }

          if (error == ErrorCode::kNone) return done(std::move(out));
          if (error == ErrorCode::kNotCoordinator || error == ErrorCode::kCoordinatorNotAvailable)
            mark_coordinator_unknown();
          if (!kafka::error_retriable(error)) fail(error);
          if (!alive.expired()) done(std::nullopt);
        });
  });
}

void GroupMember::commit(Offsets offsets, std::function<void(Commit)> done) {
  if (offsets.empty()) return done({});
  with_coordinator([this, offsets = std::move(offsets), done = std::move(done)](BrokerId node) {
    // A member that has dropped out must not overwrite the offsets of the partitions' next owner.
    if (state_ != State::kIdle && generation_ < 0) return done({ErrorCode::kUnknownMemberId});
    // The request would wait behind JoinGroup, and arrive with an old generation.
    if (joining()) return done({ErrorCode::kRebalanceInProgress, true});

    kafka::OffsetCommitRequest request;
    request.group_id = config_.group_id;
    request.generation_id = generation_;
    request.member_id = generation_ >= 0 ? member_id_ : "";
    if (generation_ >= 0) request.group_instance_id = config_.instance_id;
    std::map<std::string, std::vector<kafka::OffsetCommitRequest::OffsetCommitRequestPartition>> by_topic;
    for (const auto& [tp, at] : offsets) by_topic[tp.topic].push_back({tp.partition, at.offset, at.epoch, -1, ""});
    for (auto& [topic, list] : by_topic) request.topics.push_back({topic, std::move(list)});

    // From version 9 on, an expired group is GROUP_ID_NOT_FOUND, not the ILLEGAL_GENERATION that causes a rejoin.
    const SendOptions options{.min_version = 2, .max_version = kafka::kMaxVersion34<kafka::OffsetCommitRequest>};
    client_.send<kafka::OffsetCommitRequest, kafka::OffsetCommitResponse>(
        node, std::move(request), options,
        [this, alive = lifetime_.token(), done](Result<kafka::OffsetCommitResponse> response, int16_t) {
          if (alive.expired()) return;
          if (!response) {
            mark_coordinator_unknown();
            return done({ErrorCode::kCoordinatorNotAvailable, true});
          }

          ErrorCode error = ErrorCode::kNone;
          for (const auto& t : response->topics) {
            for (const auto& p : t.partitions) {
              if (p.error_code != ErrorCode::kNone) error = p.error_code;
            }
          }
          if (error == ErrorCode::kNone) return done({});

          log_.warn("Offset commit failed: {}", kafka::error_message(error));
          const bool gone = error == ErrorCode::kNotCoordinator || error == ErrorCode::kCoordinatorNotAvailable ||
                            error == ErrorCode::kRequestTimedOut;
          if (gone) mark_coordinator_unknown();
          if (kafka::error_retriable(error)) return done({error, true});
          if (state_ == State::kStable) on_group_error(error);
          if (!alive.expired()) done({error});
        });
  });
}

void GroupMember::leave(TimePoint until, std::function<void()> done) {
  const bool member = !member_id_.empty() && !config_.instance_id;
  // A pending JoinGroup or SyncGroup blocks the coordinator connection, so LeaveGroup must use the other connection.
  const bool rebalancing = state_ == State::kJoining || state_ == State::kSyncing;
  state_ = State::kLeaving;
  ++epoch_;
  client_.executor().cancel(std::exchange(heartbeat_timer_, 0));
  client_.executor().cancel(std::exchange(retry_timer_, 0));
  const bool coordinator_unavailable = coordinator_ < 0 && now() + ms(config_.retry_backoff_ms) >= until;
  if (!member || coordinator_unavailable) return done();
  auto once = std::make_shared<std::function<void()>>(std::move(done));
  const auto finish = [once] {
    if (auto fn = std::exchange(*once, nullptr)) fn();
  };
  until = std::max(until, now() + kLeaveWaitMin);
  client_.executor().at(until, lifetime_.guard(finish));
  send_leave_group(rebalancing, until, finish);
}

// Retries if the coordinator has moved or failed. If this member does not leave, the next rebalance waits for its
// session to expire, and a new coordinator restarts that timeout.
void GroupMember::send_leave_group(bool rebalancing, TimePoint until, std::function<void()> done) {
  // Give up early if no coordinator is found, because all brokers may be down.
  const auto found = std::make_shared<bool>(false);
  client_.executor().after(kLeaveWaitMin, lifetime_.guard([found, done] {
    if (!*found) done();
  }));

  with_coordinator([this, rebalancing, until, done, found](BrokerId node) {
    *found = true;
    client_.send_versioned<kafka::LeaveGroupRequest, kafka::LeaveGroupResponse>(
        rebalancing ? coordinator_ : node,
        [group = config_.group_id, id = member_id_](int16_t version) {
          kafka::LeaveGroupRequest request;
          request.group_id = group;
          if (version >= 3) {
            request.members.push_back({id, std::nullopt, "the consumer is being closed"});
          } else {
            request.member_id = id;
          }
          return request;
        },
        SendOptions{.timeout_ms = 5000},
        lifetime_.guard([this, rebalancing, until, done](Result<kafka::LeaveGroupResponse> response, int16_t) {
          const ErrorCode code = response ? response->error_code : ErrorCode::kNone;
          const bool moving = code == ErrorCode::kNotCoordinator || code == ErrorCode::kCoordinatorNotAvailable ||
                              code == ErrorCode::kCoordinatorLoadInProgress;
          const bool lost = !response && response.error().code != Errc::kUnsupportedVersion;
          const Duration pause = ms(config_.retry_backoff_ms);
          if ((!moving && !lost) || now() + pause >= until) return done();

          mark_coordinator_unknown();
          client_.executor().after(
              pause, lifetime_.guard([this, rebalancing, until, done] { send_leave_group(rebalancing, until, done); }));
        }));
  });
}

}  // namespace kz::client
