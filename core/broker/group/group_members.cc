#include "core/broker/group/group_members.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/base/check.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

// Java's UUID.randomUUID().toString().
std::string random_uuid(Rng& rng) {
  const uint64_t high = (rng() & ~uint64_t{0xf000}) | 0x4000;
  const uint64_t low = (rng() & ~(uint64_t{3} << 62)) | (uint64_t{1} << 63);
  return fmt::format("{:08x}-{:04x}-{:04x}-{:04x}-{:012x}", high >> 32, (high >> 16) & 0xffff, high & 0xffff, low >> 48,
                     low & 0xffffffffffff);
}

}  // namespace

// Shortens `name` if necessary. The encoder truncates overlong strings, which would remove the unique suffix.
std::string new_member_id(const std::string& name, Rng& rng) {
  const std::string end = "-" + random_uuid(rng);
  size_t kept = std::min(name.size(), kafka::kStringBytesMax - end.size());
  while (kept > 0 && (name[kept] & 0xc0) == 0x80) --kept;  // do not split a UTF-8 character
  return name.substr(0, kept) + end;
}

bool same_protocols(const MemberProtocols& a, const MemberProtocols& b) {
  return std::ranges::equal(a, b, [](const auto& x, const auto& y) {
    return x.first == y.first && std::ranges::equal(x.second.bytes(), y.second.bytes());
  });
}

const Slice* MemberMetadata::metadata(const std::string& protocol) const {
  const auto it = std::ranges::find(protocols, protocol, &std::pair<std::string, Slice>::first);
  return it == protocols.end() ? nullptr : &it->second;
}

void MemberMetadata::fail_waiting(ErrorCode code, const std::string& member_id, GroupEffects& out) {
  out.respond(std::exchange(join, nullptr), JoinResult{.error = code, .member_id = member_id});
  out.respond(std::exchange(sync, nullptr), SyncResult{.error = code});
}

void GroupMembers::restore(const kafka::GroupMetadataValue& value) {
  for (const auto& m : value.members) {
    // Skip duplicate members. Any client with the id __admin_client can write a record that contains them.
    if (members_.contains(m.member_id)) continue;
    if (m.group_instance_id && static_members_.contains(*m.group_instance_id)) continue;
    MemberMetadata member;
    member.id = m.member_id;
    member.instance_id = m.group_instance_id;
    member.client_id = m.client_id;
    member.client_host = m.client_host;
    // Version 0 records have no rebalance timeout.
    member.rebalance_timeout_ms = m.rebalance_timeout > 0 ? m.rebalance_timeout : m.session_timeout;
    member.session_timeout_ms = m.session_timeout;
    member.protocols.emplace_back(value.protocol.value_or(""), m.subscription.detach());
    member.assignment = m.assignment.detach();
    add(std::move(member));
  }
  if (!members_.empty()) {
    const bool known = value.leader && members_.contains(*value.leader);
    leader_ = known ? *value.leader : members_.begin()->first;
  }
}

void GroupMembers::store(const std::map<std::string, Slice>& assignment, kafka::GroupMetadataValue& value) const {
  value.leader = leader_;
  for (const auto& [id, member] : members_) {
    auto& m = value.members.emplace_back();
    m.member_id = id;
    m.group_instance_id = member.instance_id;
    m.client_id = member.client_id;
    m.client_host = member.client_host;
    m.rebalance_timeout = member.rebalance_timeout_ms;
    m.session_timeout = member.session_timeout_ms;
    if (const Slice* metadata = member.metadata(value.protocol.value_or(""))) m.subscription = *metadata;
    if (const auto a = assignment.find(id); a != assignment.end()) m.assignment = a->second;
  }
}

void GroupMembers::add(MemberMetadata member) {
  if (member.instance_id) static_members_[*member.instance_id] = member.id;
  if (!leader_) leader_ = member.id;
  count_protocols(member, 1);
  const std::string id = member.id;
  members_.emplace(id, std::move(member));
}

void GroupMembers::remove(const std::string& member_id) {
  if (const auto it = members_.find(member_id); it != members_.end()) {
    count_protocols(it->second, -1);
    if (it->second.instance_id) static_members_.erase(*it->second.instance_id);
    members_.erase(it);
  }
  if (leader_ == member_id) {
    leader_.reset();
    if (!members_.empty()) leader_ = members_.begin()->first;
  }
}

MemberMetadata& GroupMembers::rename_static(const std::string& from, const std::string& to) {
  auto node = members_.extract(from);
  KZ_ASSERT(!node.empty());
  node.key() = to;
  node.mapped().id = to;
  MemberMetadata& member = members_.insert(std::move(node)).position->second;
  if (leader_ == from) leader_ = to;
  KZ_ASSERT(member.instance_id);
  static_members_[*member.instance_id] = to;
  return member;
}

void GroupMembers::update(MemberMetadata& member, JoinInput& input, JoinDone done) {
  set_protocols(member, std::move(input.protocols));
  member.memory = std::move(input.memory);
  member.rebalance_timeout_ms = input.rebalance_timeout_ms;
  member.session_timeout_ms = input.session_timeout_ms;
  member.join = std::move(done);
}

void GroupMembers::set_protocols(MemberMetadata& member, MemberProtocols protocols) {
  count_protocols(member, -1);
  member.protocols = std::move(protocols);
  count_protocols(member, 1);
}

void GroupMembers::count_protocols(const MemberMetadata& member, int delta) {
  std::set<std::string_view> counted;  // count each member once, even if it lists a protocol twice
  for (const auto& [name, metadata] : member.protocols) {
    if (!counted.insert(name).second) continue;
    size_t& count = protocol_counts_[name];
    KZ_ASSERT(delta > 0 || count > 0);
    count = delta > 0 ? count + 1 : count - 1;
    if (count == 0) protocol_counts_.erase(name);
  }
}

ErrorCode GroupMembers::check(const std::string& member_id, const std::optional<std::string>& instance_id) const {
  if (instance_id) {
    const auto it = static_members_.find(*instance_id);
    if (it == static_members_.end()) return ErrorCode::kUnknownMemberId;
    if (it->second != member_id) return ErrorCode::kFencedInstanceId;
  }
  return members_.contains(member_id) ? ErrorCode::kNone : ErrorCode::kUnknownMemberId;
}

bool GroupMembers::share_any(const MemberProtocols& protocols) const {
  return std::ranges::any_of(protocols, [&](const auto& p) {
    const auto it = protocol_counts_.find(p.first);
    return (it == protocol_counts_.end() ? 0 : it->second) == members_.size();
  });
}

std::string GroupMembers::select_protocol() const {
  std::map<std::string, size_t> votes;
  for (const auto& [id, member] : members_) {
    for (const auto& [name, metadata] : member.protocols) {
      const auto it = protocol_counts_.find(name);
      if (it == protocol_counts_.end() || it->second != members_.size()) continue;
      ++votes[name];
      break;
    }
  }
  KZ_ASSERT(!votes.empty());
  return std::ranges::max_element(votes, {}, [](const auto& v) { return v.second; })->first;
}

bool GroupMembers::elect_joined_leader(const log::Logger& logger) {
  if (!leader_) return false;
  if (members_.at(*leader_).awaits_join()) return true;
  for (const auto& [id, member] : members_) {
    if (!member.awaits_join()) continue;
    logger.info(
        "Group leader [member.id: {}] failed to join before rebalance timeout, while new leader {} was elected.",
        *leader_, id);
    leader_ = id;
    return true;
  }
  return false;
}

int32_t GroupMembers::max_rebalance_timeout_ms() const {
  int32_t out = 0;
  for (const auto& [id, m] : members_) out = std::max(out, m.rebalance_timeout_ms);
  return out;
}

}  // namespace kz::broker
