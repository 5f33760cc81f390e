// A client connection as the pipeline sees it (private to the pipeline's .cc files).
#pragma once
#include <deque>
#include <vector>

#include "core/zk/pipeline/pipeline.h"

namespace kz::zk {

struct Pipeline::Connection {
  ConnId id = 0;
  enum class State : uint8_t { kNew, kConnecting, kOpen, kClosing } state = State::kNew;
  bool old_client = false;  // its connect request had no readOnly: the answer has none either
  bool paused = false;
  SessionId session = 0;
  int32_t timeout_ms = 0;
  Ids auth;
  std::unique_ptr<DigestMd5Server> sasl;  // once an exchange has begun
  std::deque<Entry> queue;
  size_t held = 0;  // its requests in held_
  bool idle() const { return queue.empty() && held == 0; }
  // Bytes since it was idle last.
  struct Round {
    size_t written = 0, written_max = 0;  // by all writes, by the largest
    size_t expected = 0;                  // of answers to the requests that had to wait
    size_t answered = 0;                  // to reads
  } round;
  TimePoint touched;         // last frame
  std::vector<Slice> early;  // frames that came before the session was ready
  ConnectionStats stats;
};

// Request.isValid; createSession and deleteContainer are the server's own and not for clients.
enum class OpKind : uint8_t { kRead, kWrite, kInvalid };
OpKind kind_of(OpCode op);
inline constexpr size_t kRequestHeaderBytes = 8;

// The four-letter name of an op in cons ("CREA"); "NA" for others.
const char* stat_name(OpCode op);

}  // namespace kz::zk
