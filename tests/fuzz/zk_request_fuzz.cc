// Fuzzes the client connections of a standalone ZooKeeper server. The input is a sequence of frames with two-byte
// lengths. A connection's first frame is the connect request; later frames can reach every request decoder. Frames that
// are too short for a request stand for the other events (Event).
#include "core/zk/pipeline/pipeline.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size);

namespace {

// By the length of the frame.
enum Event : size_t {
  kWait = 1,              // for as many seconds as the byte says
  kSwitchConnection = 2,  // the first byte selects an earlier connection or a new one
  kDisconnect = 3,
  kFourLetterWord = 4,  // on a connection of its own
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace kz;
  using namespace kz::zk;
  static const ZooConfig config = *parse_zoo_config(
      {"zoo.cfg", "dataDir=/x\nextendedTypesEnabled=true\nenforceQuota=true\n4lw.commands.whitelist=*\n", "", "", ""});
  Now now{{1'000'000'000}, 1'600'000'000'000};
  LogBroadcast broadcast;
  Database database({.extended_types = true});
  Metrics metrics;
  Pipeline pipeline(config, 0, database, broadcast, metrics, now);
  Effects out;
  pipeline.start(now, out);
  ConnId opened = 0;
  const auto open = [&] {
    pipeline.on_open(++opened, "127.0.0.1", 1, now, out);
    return opened;
  };
  ConnId conn = open();
  std::vector<Slice> log;
  const auto settle = [&] {
    for (bool more = true; more;) {
      more = false;
      Effects batch;
      batch.swap(out);
      for (const Effect& effect : batch) {
        if (const auto* append = std::get_if<Append>(&effect)) {
          log.push_back(append->payload);
          pipeline.on_durable(append->zxid, now, out);
          more = true;
        }
      }
    }
  };
  Reader r(Bytes{reinterpret_cast<const std::byte*>(data), size});
  while (r.remaining() >= 2) {
    const size_t length = std::min<size_t>(r.u16(), r.remaining());
    const Slice frame = Slice::copy_of(r.raw(length));
    const uint8_t first = frame.empty() ? 0 : static_cast<uint8_t>(frame.text()[0]);
    switch (length) {
      case kWait:
        now = {now.mono + ms(1000 * first), now.wall_ms + 1000 * first};
        pipeline.on_tick(now, out);
        break;
      case kSwitchConnection:
        conn = first < opened ? first + 1 : open();
        break;
      case kDisconnect:
        pipeline.on_closed(conn, now, out);
        break;
      case kFourLetterWord:
        pipeline.on_four_letter(open(), frame.text(), {}, now, out);
        break;
      default:
        pipeline.on_frame(conn, frame, now, out);
    }
    if ((length + first) % 3 != 0) settle();  // sometimes writes pile up
  }
  settle();
  // Replaying the log must produce the same tree.
  Database again(TreeOptions{true, true, false});
  for (const Slice& payload : log) KZ_ASSERT(again.replay(payload).has_value());
  KZ_ASSERT(again.digest_mismatches == 0);
  KZ_ASSERT(pipeline.database().digest_mismatches == 0);
  KZ_ASSERT(again.tree.equals(pipeline.database().tree));
  return 0;
}
