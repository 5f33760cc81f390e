#include "tests/sim/cluster/group_member.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/kafka/message/heartbeat.h"
#include "core/kafka/message/join_group.h"
#include "core/kafka/message/offset_commit.h"
#include "core/kafka/message/offset_fetch.h"
#include "core/kafka/message/sync_group.h"

namespace kz::sim {

using kafka::ErrorCode;

namespace {
constexpr int32_t kSessionMs = 2000;  // also the rebalance timeout; below the request timeout
constexpr const char* kProtocol = "turns";
}  // namespace

SimGroupMember::SimGroupMember(World& world, Network& network, Committed& committed, GroupOffsets& offsets,
                               const ClusterScenario& scenario, Party party, std::string group)
    : SimProtocolClient(world, network, scenario, party, "member", kTopic),
      world_(world),
      committed_(committed),
      offsets_(offsets),
      group_(std::move(group)) {}

bool SimGroupMember::handle_error_code(ErrorCode code) {
  if (code == ErrorCode::kUnknownMemberId) member_id_.clear();
  return code == ErrorCode::kNone;
}

Task<bool> SimGroupMember::join() {
  kafka::JoinGroupRequest request;
  request.group_id = group_;
  request.session_timeout_ms = request.rebalance_timeout_ms = kSessionMs;
  request.member_id = member_id_;
  request.protocol_type = kProtocol;
  // The metadata changes with every join, so a rejoin always starts a new generation. The coordinator then rejects any
  // delayed OffsetCommit of the old generation.
  request.protocols.push_back({kProtocol, Slice::copy_of(std::to_string(++joins_))});
  auto pending_response = send_request<kafka::JoinGroupResponse>(coordinator(), std::move(request));
  const auto response = co_await pending_response;
  if (!response) co_return false;
  if (response->error_code == ErrorCode::kMemberIdRequired) member_id_ = response->member_id;
  if (!handle_error_code(response->error_code)) co_return false;
  generation_ = response->generation_id;
  const bool leads = response->leader == member_id_;
  std::string turn;
  if (leads) turn = response->members.at(rng_.below(response->members.size())).member_id;
  auto syncing = sync(leads, std::move(turn));
  co_return co_await syncing;
}

Task<bool> SimGroupMember::sync(bool leads, std::string turn) {
  kafka::SyncGroupRequest request;
  request.group_id = group_;
  request.generation_id = generation_;
  request.member_id = member_id_;
  request.protocol_type = request.protocol_name = kProtocol;
  if (leads) request.assignments.push_back({std::move(turn), Slice::copy_of(std::string_view("commits"))});
  auto pending_response = send_request<kafka::SyncGroupResponse>(coordinator(), std::move(request));
  const auto response = co_await pending_response;
  if (!response || !handle_error_code(response->error_code)) co_return false;
  is_committer_ = !response->assignment.empty();
  co_return true;
}

Task<bool> SimGroupMember::fetch_committed_offset() {
  const GroupOffsets::Known known = offsets_.before(group_, generation_);
  kafka::OffsetFetchRequest request;
  request.require_stable = true;  // as consumers do
  auto& group = request.groups.emplace_back();
  group.group_id = group_;
  group.topics->push_back({kTopic, {0}});
  auto pending_response = send_request<kafka::OffsetFetchResponse>(coordinator(), std::move(request));
  const auto response = co_await pending_response;
  if (!response || !handle_error_code(response->groups.at(0).error_code)) co_return false;
  const auto& fetched = response->groups.at(0).topics.at(0).partitions.at(0);
  if (!handle_error_code(fetched.error_code)) co_return false;
  offset_ = fetched.committed_offset;
  world_.note(party(), fmt::format("JOINED {} generation {}{}, coordinator {}: committed offset {}", group_,
                                   generation_, is_committer_ ? " as committer" : "", coordinator_, offset_));
  if (const auto wrong = offsets_.check(group_, known, offset_)) {
    committed_.fail(fmt::format("group {}, fetched by client {} from broker {} in generation {}: {}", group_, party(),
                                coordinator_, generation_, *wrong));
  }
  co_return true;
}

Task<bool> SimGroupMember::commit() {
  const Offset next = std::max<Offset>(offset_, 0) + rng_.between(1, 3);
  kafka::OffsetCommitRequest request;
  request.group_id = group_;
  request.generation_id = generation_;
  request.member_id = member_id_;
  auto& topic = request.topics.emplace_back();
  topic.name = kTopic;
  topic.partitions.emplace_back().committed_offset = next;
  offsets_.sent(group_, next);
  auto pending_response = send_request<kafka::OffsetCommitResponse>(coordinator(), std::move(request));
  const auto response = co_await pending_response;
  if (!response || !handle_error_code(response->topics.at(0).partitions.at(0).error_code)) co_return false;
  offset_ = next;
  offsets_.acknowledged(group_, generation_, next,
                        fmt::format("by broker {} to {} at {:.3f} ms", coordinator_, party(), world_.elapsed_ms()));
  co_return true;
}

Task<bool> SimGroupMember::heartbeat() {
  kafka::HeartbeatRequest request;
  request.group_id = group_;
  request.generation_id = generation_;
  request.member_id = member_id_;
  auto pending_response = send_request<kafka::HeartbeatResponse>(coordinator(), std::move(request));
  const auto response = co_await pending_response;
  const bool fine = response && handle_error_code(response->error_code);
  co_return fine;
}

Task<> SimGroupMember::work() {
  for (;;) {
    coordinator_ = co_await find_coordinator(kafka::CoordinatorType::kGroup, group_);
    bool member = coordinator_ != client::kNoNode;
    if (member) member = co_await join();
    if (member) member = co_await fetch_committed_offset();
    if (member && stopping_) co_return;  // it has checked the final offset
    while (member && !stopping_) {
      co_await pause();
      member = co_await heartbeat();  // an OffsetCommit response does not signal a rebalance
      if (member && is_committer_) member = co_await commit();
    }
    co_await pause();
  }
}

}  // namespace kz::sim
