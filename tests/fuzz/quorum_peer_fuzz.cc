// Fuzzes one server of an ensemble through many elections and roles, with well-formed messages from peers that follow
// no rules. The input is a byte of options and a program of five-byte steps (run_step). A finding is a crash.
#include <fmt/format.h>

#include <array>
#include <limits>

#include "tests/fuzz/quorum_driver.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size);

namespace {

using namespace kz;
using namespace kz::zab;
using fuzz::QuorumDriver;

// Returns a number near `expected`, or a limit of T.
template <class T>
T near(int64_t expected, unsigned choice) {
  using Limits = std::numeric_limits<T>;
  const auto plus = [&](int distance) { return static_cast<T>(static_cast<uint64_t>(expected) + distance); };
  return std::array<T, 8>{plus(0), plus(1), plus(2), plus(-1), 0, T(-1), Limits::max(), Limits::min()}[choice % 8];
}

Zxid likely_zxid(const QuorumPeer::Durable& disk, uint8_t choice) {
  const int32_t epoch = near<int32_t>(choice & 64 ? epoch_of(disk.last_zxid) : disk.accepted_epoch, choice);
  return make_zxid(epoch, near<uint32_t>(choice & 128 ? counter_of(disk.last_zxid) : 0, choice >> 3));
}

// Each of three servers is a voter, an observer or absent.
std::string config_text(const QuorumPeer& peer, uint8_t choice) {
  if (choice == 0) return "";
  std::string text;
  for (int id = 1; id <= 3; ++id, choice /= 3) {
    if (choice % 3 == 2) continue;
    text += fmt::format("server.{0}=host{0}:2888:3888:{1}\n", id, choice % 3 ? "observer" : "participant");
  }
  return text + fmt::format("version={:x}", near<int64_t>(peer.config().version, choice));
}

Slice packet_data(const QuorumPeer& peer, PacketType type, uint8_t choice) {
  if (type == PacketType::kNewLeader) return Slice::copy_of(config_text(peer, choice));
  if (type == PacketType::kAckEpoch) return encode_i32(near<int32_t>(peer.durable().current_epoch, choice));
  return encode(LearnerInfo{choice % 5, kProtocolVersion, 0});  // also starts like a session or a designated leader
}

// The first byte selects an action and the peer; the others are its arguments.
void run_step(QuorumDriver& d, uint8_t action, uint8_t a, uint8_t b, uint8_t c, uint8_t e) {
  const ServerId from = 2 + action / 8 % 3;
  const LinkId link = d.links - std::min<LinkId>(d.links, from - 2);
  const QuorumPeer::Durable disk = d.peer.durable();
  switch (action % 8) {
    case 0: {
      election::Notification n;
      n.state = static_cast<election::ServerState>(a % 4);
      n.vote = {a / 4 % 5, likely_zxid(disk, b), near<int64_t>(d.peer.election().round(), c),
                near<int64_t>(disk.current_epoch, c >> 3)};
      n.format_version = c & 64 ? 0 : 2;
      (c & 128 ? n.proposed_config : n.config) = config_text(d.peer, e);
      return d.peer.on_notification(from, n, d.now, d.effects);
    }
    case 1:
      return d.elect(1 + a % 3);
    case 2:
      return a % 4 == 3 ? d.peer.on_link_closed(link, d.now, d.effects) : d.open_link();
    case 3:
      return d.wait(ms(a * b));
    case 4:
      return a % 4 == 3 ? d.peer.on_voter_unreachable(from, d.now, d.effects) : d.propose();
    default: {
      const auto type = static_cast<PacketType>(1 + a % 19);
      d.peer.on_packet(link, {type, likely_zxid(disk, b), packet_data(d.peer, type, c), std::nullopt}, d.now,
                       d.effects);
    }
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  QuorumDriver d({.self = 1, .reconfig_enabled = (data[0] & 1) != 0, .observer_master = (data[0] & 2) != 0},
                 (data[0] & 4) != 0);
  for (size_t at = 1; at + 5 <= size; at += 5) {
    run_step(d, data[at] % 64, data[at + 1], data[at + 2], data[at + 3], data[at + 4]);
    if ((data[at] & 128) == 0) d.complete();
    if ((data[at] & 192) == 0) d.sync_log();
  }
  return 0;
}
