// Connection: one framed TCP stream on its reactor, the part that both protocols and both directions share. Frames in
// (int32 length, then bytes), chains out. An idle connection holds no buffer: reads go to the reactor's scratch, a
// frame that is not whole moves to a slab of its own and the rest of it is read straight into that.
// Owner: the reactor's thread. Kept alive by its link; a closed one stays harmless until the last reference goes.
#pragma once
#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "core/base/ids.h"
#include "core/base/result.h"
#include "core/bytes/slab.h"
#include "net/memory_pool.h"
#include "net/reactor.h"
#include "net/send_queue.h"
#include "net/tls/tls.h"
#include "net/transport.h"
#include "net/watch.h"

namespace kz::net {

struct ConnectionOptions {
  size_t frame_max = 0;
  bool loopback_peer = true;
  bool detect_words = false;    // ZooKeeper's four-letter words
  bool watch_paused = false;    // a peer that closes while its request is executed ends the connection at once
  MemoryPool* gate = nullptr;   // outlives the connection
  Duration stall = ms(10'000);  // stalled(): for each eighth of a frame; a fifth of it without any byte
};

class Connection : public std::enable_shared_from_this<Connection> {
 public:
  // Why reading stands still; several reasons may hold at once.
  enum Pause : uint8_t { kExecuting = 1, kSendQueue = 2, kMemory = 4, kOwner = 8, kTurn = 16, kYield = 32 };

  // fd: connected, non-blocking; taken over. tls: of that socket, its handshake done; null: plain.
  Connection(Reactor& reactor, int fd, ConnId id, ConnectionOptions options, std::unique_ptr<TlsTransport> tls = {});
  virtual ~Connection();
  void start();

  ConnId id() const { return id_; }
  Reactor& reactor() const { return reactor_; }
  bool closed() const { return !watch_; }
  bool secure() const { return tls_ != nullptr; }
  TimePoint last_activity() const { return last_activity_; }
  size_t bytes_to_send() const { return out_.bytes(); }
  // Holds the memory of a frame whose bytes do not come, or only in drops.
  bool stalled(TimePoint now) const;

  // Sends at once as far as the socket takes it; inside on_frame only after the frames at hand are done, so that
  // answers to pipelined requests share a packet. Ignored when closed.
  void send_frame(Chain body);
  void send_raw(Chain bytes);
  void pause(Pause reason) { paused_ |= reason; }
  void resume(Pause reason);
  // Closes without on_closed, now or once everything is sent.
  void close();
  void close_after_send();
  // Closes and calls on_closed(why) in a later event.
  void fail_with(Error why);

 protected:
  virtual void on_frame(Slice frame) = 0;
  // The longest frame that may come now.
  virtual size_t frame_max() const { return options_.frame_max; }
  // The first bytes were a word of four lower-case letters (detect_words); nothing more is read.
  virtual void on_word(std::string word, std::string args);
  // first_bytes: with kTooLarge, what came first on the stream or in place of the length.
  virtual void on_closed(Error why, std::string first_bytes) = 0;
  // This connection has been waiting for memory for a while: the owner may end those that are stalled.
  virtual void on_starved() {}
  // With watch_paused: the peer has closed its side behind frames that wait for the one that is executed.
  virtual void on_hung_up() {}
  // buffered_bytes() may have changed. The connection may be closed from here.
  virtual void on_buffers_changed() {}
  // Memory in the connection's own buffers that the gate does not account for: unsent frames and unprocessed input.
  size_t buffered_bytes() const;
  // Moves the connection and its charges to another gate (null: none). Not while it waits for memory.
  void set_gate(MemoryPool* gate);
  void charge(size_t bytes);
  // Bytes of frames not yet given back to the gate; the owner calls release_frames() when requests are done.
  void release_frames(size_t bytes = SIZE_MAX);
  size_t frame_bytes() const { return charged_; }

 private:
  void readable();
  void writable();
  void arm_read() { watch_->arm_read(tls_ ? tls_->read_when() : Watch::When::kReadable); }
  void read_some();
  void parse(Bytes data, const Slice* owner);
  bool begin_frame(Bytes rest);
  void begin_partial(Bytes first);
  bool take_place();
  void leave_place();
  void await_peer();
  void look_at_peer();
  void await_hang_up();
  void deliver(Slice frame);
  void finish_events();
  void flush();
  void wait_for_memory();

  Reactor& reactor_;
  const ConnId id_;
  ConnectionOptions options_;
  PlainTransport plain_;
  std::unique_ptr<TlsTransport> tls_;  // null: plain
  std::optional<Watch> watch_;         // empty when closed
  SendQueue out_;

  std::array<std::byte, 4> header_{};
  uint8_t header_have_ = 0;
  uint8_t paused_ = 0;
  bool busy_ = false;  // in read_some() or parse(): sends wait for its end
  bool first_frame_ = true;
  bool word_seen_ = false;
  bool closing_ = false;
  bool large_frames_ = false;  // the last frame did not fit the scratch: read less ahead, copy less
  bool memory_wait_ = false;
  bool hang_up_wait_ = false;
  TimePoint memory_wait_since_;
  size_t frame_size_ = 0;  // of the partial frame
  size_t partial_have_ = 0;
  size_t charged_ = 0;
  Slice partial_;  // of the frame's size; while it has no place in the gate, only what has arrived
  bool in_frame_ = false;
  MemoryPool* place_ = nullptr;    // the gate in which the frame has its place, for frame_size_
  Slice backlog_;                  // received behind a frame that is still executing
  size_t backlog_slab_bytes_ = 0;  // of the slab that backlog_ is a part of
  TimePoint last_activity_;
  TimePoint last_progress_;  // the partial frame got its place, or another eighth of its bytes
  std::string first_bytes_;
  std::shared_ptr<Connection> keep_;  // while closing_: its link has let go already
};

}  // namespace kz::net
