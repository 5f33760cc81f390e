// Fuzzes the quorum port: parses the input as a packet stream and feeds the packets to a leader or a learner. In the
// first byte, bits 0-1 select the role and bits 2-3 set how often log writes complete.
#include <algorithm>
#include <cstdlib>
#include <memory>

#include "core/base/check.h"
#include "tests/fuzz/quorum_driver.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size);

namespace {

using namespace kz;
using namespace kz::zab;

constexpr size_t kLimit = 1 << 16;

// Parses the packets. Any prefix of a packet must parse as incomplete.
std::vector<QuorumPacket> packets_of(const Slice& input) {
  std::vector<QuorumPacket> out;
  Slice rest = input;
  while (!rest.empty()) {
    auto parsed = parse_packet(rest, kLimit);
    if (!parsed) return out;
    for (const size_t cut : {rest.size() / 2, rest.size() - 1}) {
      const auto part = parse_packet(rest.sub(0, cut), kLimit);
      if (parsed->packet && cut < parsed->consumed) KZ_ASSERT(part && !part->packet);
      if (!parsed->packet) KZ_ASSERT(part && !part->packet);
    }
    if (!parsed->packet) return out;
    KZ_ASSERT(parsed->consumed > 0 && parsed->consumed <= rest.size());
    const Slice bytes = encode(*parsed->packet);
    const auto again = parse_packet(bytes, kLimit);
    KZ_ASSERT(again && again->packet && again->consumed == bytes.size());
    KZ_ASSERT(again->packet->type == parsed->packet->type && encode(*again->packet).text() == bytes.text());
    decode_learner_info(parsed->packet->data);
    out.push_back(std::move(*parsed->packet));
    rest = rest.sub(parsed->consumed);
  }
  return out;
}

void drive(uint8_t mode, const std::vector<QuorumPacket>& packets) {
  const bool leads = (mode & 3) == 0;
  fuzz::QuorumDriver d({.self = 1}, (mode & 3) == 2);
  d.elect(leads ? 1 : 3);
  d.open_link();
  if (leads) d.open_link();  // packets alternate between two learners
  size_t n = 0;
  for (const QuorumPacket& packet : packets) {
    d.peer.on_packet(1 + n % d.links, packet, d.now, d.effects);
    d.propose();
    d.complete();
    if (++n % (1u + ((mode >> 2) & 3u)) == 0) d.sync_log();
    d.wait(ms(10));
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const auto input = Slice::copy_of(Bytes(reinterpret_cast<const std::byte*>(data), size).subspan(1));
  drive(data[0], packets_of(input));
  return 0;
}
