// GroupMember implements the classic consumer group protocol: find the coordinator, join, sync, heartbeat, commit and
// leave.
// Source: AbstractCoordinator.java, ConsumerCoordinator.java @ 3.4.0; KIP-62, KIP-345, KIP-394, KIP-429.
// Owned by Consumer and runs on its executor. Not thread-safe.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/lifetime.h"
#include "core/client/consumer/assignor.h"
#include "core/client/kafka_client.h"
#include "core/kafka/message/join_group.h"
#include "core/kafka/message/offset_commit.h"
#include "core/kafka/message/offset_fetch.h"
#include "core/kafka/message/sync_group.h"

namespace kz::client {

struct GroupConfig {
  std::string group_id;
  std::optional<std::string> instance_id;
  int32_t session_timeout_ms = 45000;
  int32_t heartbeat_interval_ms = 3000;
  int32_t rebalance_timeout_ms = 300000;  // max.poll.interval.ms
  int32_t retry_backoff_ms = 100;
  std::vector<Strategy> strategies = {Strategy::kRange, Strategy::kCooperativeSticky};
};

class GroupMember {
 public:
  struct Callbacks {
    // Called whenever the member gives up partitions, and before each rebalance even if it keeps them all. It stops
    // consuming these partitions, commits, and then calls `then`. The member sends heartbeats meanwhile.
    std::function<void(const std::vector<TopicPartition>&, std::function<void()> then)> revoke;
    std::function<void(const std::vector<TopicPartition>&)> assigned;  // receives the complete new assignment
    // `code` is kNone if the client detected the failure itself.
    std::function<void(std::string exception, std::string message, kafka::ErrorCode code)> failed;
  };
  GroupMember(KafkaClient& client, GroupConfig config, Callbacks callbacks);
  ~GroupMember();

  // Joins the group, or rejoins if the topics have changed.
  void subscribe(std::set<std::string> topics);
  // Call after a metadata update. The group leader triggers a rebalance if a partition count has changed.
  void on_metadata();
  struct Position {
    Offset offset = -1;
    LeaderEpoch epoch = -1;  // of the record before `offset`
    friend bool operator==(const Position&, const Position&) = default;
  };
  using Offsets = std::map<TopicPartition, Position>;
  // Fetches the committed offsets, with -1 for a partition that has none. nullopt means that the caller should retry.
  void fetch_committed(std::vector<TopicPartition> partitions, std::function<void(std::optional<Offsets>)> done);
  struct Commit {
    kafka::ErrorCode error = kafka::ErrorCode::kNone;
    bool retriable = false;  // for example, the coordinator is moving, loading or unreachable
  };
  void commit(Offsets offsets, std::function<void(Commit)> done);
  // Leaves the group. Waits for the coordinator until `until`, or for one second if that is longer.
  void leave(TimePoint until, std::function<void()> done);

  const std::vector<TopicPartition>& owned() const { return owned_; }
  bool stable() const { return state_ == State::kStable; }
  // Describes an operation that needs the coordinator. `what` is, for example, "the committed offsets".
  Wait coordinator_wait(const std::string& what, TimePoint since) const;
  std::optional<Wait> join_wait() const;  // nullopt unless the member is joining

 private:
  enum class State : uint8_t { kIdle, kRevoking, kBackingOff, kJoining, kSyncing, kStable, kLeaving };

  void with_coordinator(std::function<void(BrokerId)> fn);
  void find_coordinator();
  void mark_coordinator_unknown();
  void rejoin(const char* reason);
  void revoke(std::vector<TopicPartition> partitions, std::function<void()> then);
  void join();
  void on_join(Result<kafka::JoinGroupResponse> response);
  void sync(std::string protocol, std::vector<kafka::SyncGroupRequest::SyncGroupRequestAssignment> assignments);
  void lead(const kafka::JoinGroupResponse& response);
  void assign(const kafka::JoinGroupResponse& response, std::vector<GroupMemberInfo> members, Strategy strategy);
  void on_sync(Result<kafka::SyncGroupResponse> response);
  void adopt_assignment();
  void heartbeat();
  void arm_heartbeat(int32_t delay_ms);
  bool on_group_error(kafka::ErrorCode code);  // returns true if the error was handled
  void send_leave_group(bool rebalancing, TimePoint until, std::function<void()> done);
  void retry_join();
  void reset_membership();
  bool cooperative() const;
  bool joining() const {
    return state_ == State::kBackingOff || state_ == State::kJoining || state_ == State::kSyncing;
  }
  bool sends_heartbeats() const { return generation_ >= 0 && (state_ == State::kStable || state_ == State::kRevoking); }
  void fail(kafka::ErrorCode code);
  TimePoint now() const { return client_.executor().now().mono; }

  KafkaClient& client_;
  GroupConfig config_;
  Callbacks callbacks_;
  log::Logger log_;
  State state_ = State::kIdle;
  BrokerId coordinator_ = -1;
  bool finding_ = false;
  kafka::ErrorCode lookup_error_ = kafka::ErrorCode::kNone;  // of the last FindCoordinator response
  BrokerId last_coordinator_ = -1;                           // stays while a lost coordinator is looked up again
  TimePoint joining_since_;
  std::vector<std::function<void(BrokerId)>> waiting_;
  std::set<std::string> topics_;
  std::string member_id_;
  int32_t generation_ = -1;
  std::vector<TopicPartition> owned_;      // the last assignment, which the sticky assignors need after its revocation
  std::vector<TopicPartition> consuming_;  // assigned and not yet revoked
  bool leader_ = false;
  bool rejoin_needed_ = false;
  std::map<std::string, int32_t> assigned_from_;  // leader only: the partition counts used for the assignment
  std::set<std::string> group_topics_;            // leader only: the topics of all members
  std::function<void()> on_group_metadata_;       // leader only: runs when the metadata for those topics arrives
  TimerId heartbeat_timer_ = 0;
  TimerId retry_timer_ = 0;
  bool heartbeat_running_ = false;
  TimePoint last_heartbeat_;
  uint64_t epoch_ = 0;  // incremented for each join, to discard stale responses
  Lifetime lifetime_;
};

}  // namespace kz::client
