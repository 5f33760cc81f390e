// The pipeline's state for one client connection. Private to the pipeline's .cc files.
#pragma once
#include <deque>
#include <vector>

#include "core/zk/pipeline/pipeline.h"

namespace kz::zk {

struct Pipeline::Connection {
  ConnId id = 0;
  enum class State : uint8_t { kNew, kConnecting, kOpen, kClosing } state = State::kNew;
  bool old_client = false;  // the connect request had no readOnly field, so the response omits it too
  bool paused = false;
  SessionId session = 0;
  int32_t timeout_ms = 0;
  Ids auth;
  // One of these is set when a SASL exchange starts.
  std::unique_ptr<DigestMd5Server> digest_md5;
  std::unique_ptr<sasl::GssapiExchange> gssapi;
  std::optional<int32_t> gssapi_xid;  // of the request whose step is in progress
  std::deque<Entry> queue;
  size_t held = 0;  // the number of its requests in throttled_
  bool idle() const { return queue.empty() && held == 0; }
  // Byte counts since the connection was last idle.
  struct Round {
    size_t written = 0, written_max = 0;  // by all writes, and by the largest one
    size_t expected = 0;                  // estimated size of the responses to waiting requests
    size_t responded = 0;                 // actual size of the read responses
  } round;
  TimePoint touched;         // when the last frame arrived
  std::vector<Slice> early;  // frames that wait for the session or for a GSSAPI step
  ConnectionStats stats;
};

// As in Request.isValid. createSession and deleteContainer are internal, so they are invalid from a client. So is
// check outside a multi (since 3.9.3).
enum class OpKind : uint8_t { kRead, kWrite, kInvalid };
OpKind kind_of(OpCode op);
inline constexpr size_t kRequestHeaderBytes = 8;

// Returns the abbreviation of an operation in cons, such as "CREA", or "NA".
const char* stat_name(OpCode op);

}  // namespace kz::zk
