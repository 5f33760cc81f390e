// The bytes of an election message and of the connection that carries it.
//   notification := int state, long leader, long zxid, long round, long peerEpoch, int version(2), int n, n bytes
//   config [, int m, m bytes proposed config]
//   older forms: 28 bytes (no epoch, no version) and 40 bytes (no version): both count as version 0. greeting :=
//   long protocolVersion(-65536 | -65535), long sid, int n(1..2048), n bytes "host:port[|host:port]*"
//            |  long sid >= 0                                                                 (3.4)
// Source: FastLeaderElection.buildMsg, WorkerReceiver; QuorumCnxManager.InitialMessage @ 3.8.0.
#pragma once
#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/bytes/slab.h"
#include "core/election/vote.h"
#include "core/zk/config/quorum_config.h"

namespace kz::election {

constexpr size_t kNotificationBytesMax = 512 * 1024;

struct Notification {
  ServerState state = ServerState::kLooking;
  Vote vote;
  int32_t format_version = 2;
  std::string config;  // the sender's quorum verifier as text; empty in old formats
  // The configuration that was proposed to the server voted for, while it may be in force: see FastLeaderElection. Ours
  // alone, behind what Java's peers read; empty otherwise.
  std::string proposed_config;
};

Slice encode(const Notification& notification);
Result<Notification> decode_notification(Bytes bytes);

constexpr int64_t kInitialMessageV1 = -65536;
constexpr int64_t kInitialMessageV2 = -65535;  // several addresses (multiAddress.enabled)
constexpr size_t kInitialMessageAddressBytesMax = 2048;

// The first bytes of a connection, from who opened it.
struct InitialMessage {
  ServerId sid = 0;
  std::vector<std::string> addresses;  // election addresses to call back; empty from 3.4
};

// Those that are host:port.
std::vector<zk::HostPort> addresses_of(const InitialMessage& initial_message);

// v1 carries the first address only.
Slice encode(const InitialMessage& initial_message, bool multi_address);

// How many bytes of `head` make the greeting, or 0 when more are needed. kMalformed: not this protocol.
struct ParsedInitialMessage {
  InitialMessage initial_message;
  size_t consumed = 0;  // 0: need more
};
Result<ParsedInitialMessage> parse_initial_message(Bytes head);

}  // namespace kz::election
