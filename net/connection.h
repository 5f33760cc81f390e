// Connection is a TCP or TLS connection that carries length-prefixed frames (an int32 length, then the bytes). It is
// the base class for Kafka and ZooKeeper connections, both accepted and outgoing.
// An idle connection holds no buffer. Reads go to the reactor's scratch buffer. An incomplete frame is moved to its own
// slab, and the rest of the frame is read directly into that slab.
// Use it only on the reactor's thread. The server or connector that created it keeps it alive. Calls on a closed
// connection are safe.
//
// A connection has three independent states, which assert_state() checks after each read event:
// - Its lifetime: open -> closing -> closed, or open -> closed. A closing connection only sends. It owns itself, has no
//   reservation, and never reads again.
// - Its position in the input: see Input.
// - The reasons for which reading is paused: see Pause. No frame is delivered while there is one.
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
  bool detect_four_letter_words = false;  // recognize ZooKeeper's four-letter words
  bool watch_paused = false;              // close at once if the peer disconnects while its request is being processed
  MemoryPool* memory_pool = nullptr;      // must outlive the connection
  // The time allowed for each eighth of a frame. A fifth of it is allowed without any input. See stalled().
  Duration stall_timeout = ms(10'000);
};

class Connection : public std::enable_shared_from_this<Connection> {
 public:
  // The reasons for which reading can be paused. Several may apply at once.
  // Only Connection itself sets and clears kSendQueue and kMemory.
  enum Pause : uint8_t { kExecuting = 1, kSendQueue = 2, kMemory = 4, kOwner = 8, kOrdering = 16, kYield = 32 };

  // Takes ownership of `fd`, which must be connected and non-blocking. `tls` has completed its handshake on that
  // socket, or is null for plaintext.
  Connection(Reactor& reactor, int fd, ConnId id, ConnectionOptions options, std::unique_ptr<TlsTransport> tls = {});
  virtual ~Connection();
  void start();

  ConnId id() const { return id_; }
  Reactor& reactor() const { return reactor_; }
  bool closed() const { return !watch_; }
  bool secure() const { return tls_ != nullptr; }
  TimePoint last_activity() const { return last_activity_; }
  size_t bytes_to_send() const { return out_.bytes(); }
  // Returns true if the connection has reserved memory for a frame that is arriving too slowly or not at all.
  bool stalled(TimePoint now) const;

  // Sends as much as the socket accepts and queues the rest. Inside on_frame(), sending is deferred until the frames
  // already received have been processed, so that responses to pipelined requests share a packet. Does nothing if the
  // connection is closed.
  void send_frame(Chain body);
  // Like send_frame(), but waits while posted tasks keep processing or sending frames, so that those share the packet.
  void send_frame_soon(Chain body);
  bool has_backlog() const { return !backlog_.empty(); }  // input that has been received but not processed
  void send_raw(Chain bytes);
  void pause(Pause reason) { paused_ |= reason; }
  void resume(Pause reason);
  // Close the connection, immediately or after all queued data is sent. Neither calls on_closed().
  void close();
  void close_after_send();
  // Closes the connection and calls on_closed(why) in a later event.
  void fail_with(Error why);

 protected:
  virtual void on_frame(Slice frame) = 0;
  // The maximum size of the next frame, in bytes.
  virtual size_t frame_max() const { return options_.frame_max; }
  // Called if detect_four_letter_words is set and the stream starts with four lowercase letters. Reading stops.
  virtual void on_four_letter_word(std::string word, std::string args);
  // For kTooLarge, `first_bytes` holds the invalid length prefix and up to 60 bytes that followed it.
  virtual void on_closed(Error why, std::string first_bytes) = 0;
  // Called when this connection has waited a long time for memory. The owner may close stalled connections.
  virtual void on_starved() {}
  // Called if watch_paused is set and the peer has closed its side while unread frames wait for the current request.
  virtual void on_hung_up() {}
  // Called when buffered_bytes() may have changed. The override may close the connection.
  virtual void on_buffers_changed() {}
  // Bytes of unsent frames and unprocessed input. The memory pool does not account for these.
  size_t buffered_bytes() const;
  // Moves the connection and its charges to another pool (null for none). Do not call it while waiting for memory.
  void set_memory_pool(MemoryPool* memory_pool);
  void charge(size_t bytes);
  // Returns the bytes of received frames to the pool. The owner calls it when requests complete.
  void release_frames(size_t bytes = SIZE_MAX);
  size_t frame_bytes() const { return charged_; }

 private:
  // kFirstLength -> kFourLetterWord
  //   |
  //   v
  // kLength -> kAwaitingMemory -> kBody -> kLength
  // A frame that arrives in one read is delivered in kLength.
  enum class Input : uint8_t {
    kFirstLength,     // like kLength, but the four bytes may be a four-letter word
    kLength,          // header_ has fewer than four bytes
    kAwaitingMemory,  // partial_ has only the received part of a frame, and reading is paused with kMemory
    kBody,            // partial_ has the size of the whole frame
    kFourLetterWord,  // further input is ignored
  };

  bool closing() const { return self_while_closing_ != nullptr; }
  void assert_state() const;
  void readable();
  void writable();
  void arm_read() { watch_->arm_read(tls_ ? tls_->read_when() : Watch::When::kReadable); }
  void read_some();
  void parse(Bytes data, const Slice* owner);
  bool begin_frame(Bytes rest);
  void begin_partial(Bytes first);
  bool reserve_frame();
  void release_reservation();
  void await_peer();
  void check_peer_closed();
  void await_hang_up();
  void deliver(Slice frame);
  void finish_events();
  void flush();
  void post_flush();
  void wait_for_memory();
  void retry_for_memory(TimePoint since);

  Reactor& reactor_;
  const ConnId id_;
  ConnectionOptions options_;
  PlainTransport plain_;
  std::unique_ptr<TlsTransport> tls_;  // null for plaintext
  std::optional<Watch> watch_;         // empty when closed
  SendQueue out_;

  std::array<std::byte, 4> header_{};
  uint8_t header_have_ = 0;
  uint8_t paused_ = 0;
  Input input_ = Input::kFirstLength;
  bool busy_ = false;           // true inside read_some() and parse(), which defer sends
  bool large_frames_ = false;   // the last frame was large, so read ahead less to avoid copying
  bool hang_up_wait_ = false;   // the timer of await_hang_up() is pending
  bool flush_posted_ = false;   // the task of post_flush() is pending
  bool made_progress_ = false;  // since the posted flush last ran
  size_t frame_size_ = 0;       // the size of the incomplete frame
  size_t partial_have_ = 0;
  size_t charged_ = 0;
  Slice partial_;                           // the incomplete frame
  MemoryPool* reservation_pool_ = nullptr;  // the pool in which frame_size_ bytes are reserved
  Slice backlog_;                           // input that was received but not parsed because reading is paused
  size_t backlog_slab_bytes_ = 0;           // the size of the slab that contains backlog_
  TimePoint last_activity_;
  TimePoint last_progress_;  // when the incomplete frame got its reservation or another eighth of its bytes
  std::string first_bytes_;
  std::shared_ptr<Connection> self_while_closing_;  // keeps a closing connection alive after its owner has released it
};

}  // namespace kz::net
