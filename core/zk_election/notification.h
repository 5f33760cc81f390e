// Wire formats of the election port.
//   notification := int state, long leader, long zxid, long round, long peerEpoch, int version(2),
//                   int n, n bytes config [, int m, m bytes proposed config]
//   initial      := long protocolVersion(-65536 | -65535), long sid, int n(1..2048), n bytes "host:port[|host:port]*"
//                 | long sid >= 0   (ZooKeeper 3.4)
// Older notifications have 28 bytes (no epoch, no version) or 40 bytes (no version). Both are treated as version 0.
// Source: FastLeaderElection.buildMsg, WorkerReceiver; QuorumCnxManager.InitialMessage @ 3.8.0.
#pragma once
#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/bytes/slab.h"
#include "core/text/host_port.h"
#include "core/zk/config/quorum_config.h"
#include "core/zk_election/vote.h"

namespace kz::election {

constexpr size_t kNotificationBytesMax = 512 * 1024;

struct Notification {
  ServerState state = ServerState::kLooking;
  Vote vote;
  int32_t format_version = 2;
  std::string config;  // the sender's quorum verifier as text; empty in old formats
  // The candidate's pending reconfiguration, or empty (see FastLeaderElection). This kz extension follows the fields
  // that Apache servers read.
  std::string proposed_config;
};

Slice encode(const Notification& notification);
Result<Notification> decode_notification(Bytes bytes);

constexpr int64_t kInitialMessageV1 = -65536;
constexpr int64_t kInitialMessageV2 = -65535;  // several addresses (multiAddress.enabled)
constexpr size_t kInitialMessageAddressBytesMax = 2048;

// The first message on an election connection, sent by the server that opened it.
struct InitialMessage {
  ServerId sid = 0;
  std::vector<std::string> addresses;  // the sender's election addresses; empty if it runs 3.4
};

// Returns the addresses that have the form host:port.
std::vector<HostPort> addresses_of(const InitialMessage& initial_message);

// Without `multi_address`, only the first address is encoded.
Slice encode(const InitialMessage& initial_message, bool multi_address);

// The result of parse_initial_message().
struct ParsedInitialMessage {
  InitialMessage initial_message;
  size_t consumed = 0;  // 0: more bytes are needed
};
// Parses the start of a connection. Fails with kMalformed if the peer uses another protocol.
Result<ParsedInitialMessage> parse_initial_message(Bytes head);

}  // namespace kz::election
