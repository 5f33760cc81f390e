// Fuzzes the election port: parses initial messages and notifications of every format version, and feeds the
// notifications to an election. The input is an initial message followed by length-prefixed frames, as on the wire.
#include <algorithm>
#include <cstdlib>
#include <optional>

#include "core/base/check.h"
#include "core/bytes/reader.h"
#include "core/zk_election/fle.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size);

namespace {

using namespace kz;
using namespace kz::election;

// Checks that an initial message round-trips and is incomplete when truncated. Returns the remaining input.
Bytes after_initial_message(Bytes input) {
  const auto parsed = parse_initial_message(input);
  if (!parsed || parsed->consumed == 0) return input;
  KZ_ASSERT(parsed->consumed <= input.size());
  const auto cut = parse_initial_message(input.first(parsed->consumed - 1));
  KZ_ASSERT(cut && cut->consumed == 0);
  // Empty addresses between '|' separators are parsed but not written back.
  if (!parsed->initial_message.addresses.empty() &&
      std::ranges::none_of(parsed->initial_message.addresses, &std::string::empty)) {
    const auto again = parse_initial_message(encode(parsed->initial_message, true).bytes());
    KZ_ASSERT(again && again->initial_message.addresses == parsed->initial_message.addresses &&
              again->initial_message.sid == parsed->initial_message.sid);
  }
  return input.subspan(parsed->consumed);
}

std::optional<Notification> notification_of(Bytes frame) {
  const auto decoded = decode_notification(frame);
  if (!decoded) return std::nullopt;
  Notification full = *decoded;
  full.format_version = 2;
  const Slice bytes = encode(full);
  const auto again = decode_notification(bytes.bytes());
  KZ_ASSERT(again && again->state == full.state && again->config == full.config &&
            again->vote.leader == full.vote.leader && again->vote.zxid == full.vote.zxid &&
            again->vote.election_epoch == full.vote.election_epoch && again->vote.peer_epoch == full.vote.peer_epoch);
  return *decoded;
}

FastLeaderElection make_election(bool observer, bool reconfig) {
  static const auto config = zk::parse_quorum_config(
      "server.1=127.0.0.1:2888:3888:participant\nserver.2=127.0.0.1:2889:3889:participant\n"
      "server.3=127.0.0.1:2890:3890:participant\nserver.4=127.0.0.1:2891:3891:observer\nversion=100000000");
  KZ_ASSERT(config.has_value());
  ElectionOptions options;
  options.self = observer ? 4 : 1;
  options.observer = observer;
  options.reconfig_enabled = reconfig;
  return FastLeaderElection(options, *config);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const Bytes rest = after_initial_message(Bytes(reinterpret_cast<const std::byte*>(data), size));
  FastLeaderElection voter = make_election(false, false);
  FastLeaderElection watcher = make_election(true, true);
  TimePoint now{1'000'000'000};
  for (FastLeaderElection* one : {&voter, &watcher}) {
    ElectionEffects out;
    one->start_election(0x100000005, 1, now, out);
  }
  Reader r(rest);
  for (ServerId from = 2; r.remaining() >= 4; from = from == 4 ? 1 : from + 1) {
    const int32_t length = r.i32();
    if (length <= 0 || static_cast<size_t>(length) > std::min(kNotificationBytesMax, r.remaining())) break;
    const Bytes frame = rest.subspan(r.position(), static_cast<size_t>(length));
    r.skip(static_cast<size_t>(length));
    const auto notification = notification_of(frame);
    if (!notification) continue;
    now = now + ms(50);
    for (FastLeaderElection* one : {&voter, &watcher}) {
      ElectionEffects out;
      if (from != (one == &voter ? 1 : 4)) one->on_notification(from, *notification, now, out);
      one->on_tick(now, out);
      for (const ElectionEffect& e : out) {
        if (const auto* elected = std::get_if<Elected>(&e)) {
          KZ_ASSERT(!one->looking() && one->state() == elected->state);
          // Only a voter may lead.
          KZ_ASSERT(elected->state != ServerState::kLeading || one == &voter);
        }
      }
    }
  }
  return 0;
}
