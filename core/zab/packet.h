// QuorumPacket is the message type of the quorum port. Packets form a jute stream without length prefixes.
//   packet := int type, long zxid, buffer data, vector<Id> authinfo (-1 = null)
// SNAP is followed by the raw snapshot (core/zk/tree/snapshot_codec.h, learner form) and the ustring "BenWasHere".
// Source: zookeeper.jute (QuorumPacket, LearnerInfo), Leader's constants @ 3.8.0.
#pragma once
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "core/bytes/writer.h"
#include "core/zk/protocol/proto.h"

namespace kz::zab {

enum class PacketType : int32_t {
  kRequest = 1,
  kProposal = 2,
  kAck = 3,
  kCommit = 4,
  kPing = 5,
  kRevalidate = 6,
  kSync = 7,
  kInform = 8,
  kCommitAndActivate = 9,
  kNewLeader = 10,
  kFollowerInfo = 11,
  kUpToDate = 12,
  kDiff = 13,
  kTrunc = 14,
  kSnap = 15,
  kObserverInfo = 16,
  kLeaderInfo = 17,
  kAckEpoch = 18,
  kInformAndActivate = 19,
};
const char* packet_name(PacketType type);

inline constexpr int32_t kProtocolVersion = 0x10000;
inline constexpr const char* kSnapshotSignature = "BenWasHere";

struct QuorumPacket {
  PacketType type = PacketType::kPing;
  Zxid zxid = 0;
  zk::NullableBytes data;
  std::optional<std::vector<zk::Id>> auth;
};

Slice encode(const QuorumPacket& packet);
void encode_to(Buffer& out, const QuorumPacket& packet);

// The result of parse_packet(). `packet` is empty if more bytes are needed.
struct ParsedPacket {
  std::optional<QuorumPacket> packet;
  size_t consumed = 0;
  size_t size_min = 0;  // without a packet: parsing fewer bytes than this cannot yield one
};
// Parses the first packet in `head`. Fails with kTooLarge if its data exceeds `limit` bytes or its auth ids are too
// large, and with kMalformed for an unknown type or another invalid length. A data length below -1 counts as too large.
Result<ParsedPacket> parse_packet(const Slice& head, size_t limit);

// The data of FOLLOWERINFO and OBSERVERINFO: long sid, int protocol version, long config version. Older learners omit
// trailing fields.
struct LearnerInfo {
  ServerId sid = -1;
  int32_t protocol_version = 0x1;
  int64_t config_version = 0;
};
Slice encode(const LearnerInfo& info);
LearnerInfo decode_learner_info(const zk::NullableBytes& data);

// The data of a learner's PING: (long session id, int timeout in ms) for each session with recent client activity.
using Touches = std::vector<std::pair<SessionId, int32_t>>;
Slice encode(const Touches& touches);
Touches decode_touches(const zk::NullableBytes& data);

Slice encode_i32(int32_t value);

constexpr int64_t epoch_of(Zxid zxid) { return zxid >> 32; }
constexpr int64_t counter_of(Zxid zxid) { return zxid & 0xffffffff; }
inline constexpr int64_t kCounterMax = 0xffffffff;
constexpr Zxid make_zxid(int64_t epoch, int64_t counter) { return epoch << 32 | counter; }

}  // namespace kz::zab
