// SendQueue holds the unsent output of a connection. Consecutive memory pieces are sent with one sendmsg call. File
// pieces are sent with sendfile, or read with pread and included in that sendmsg call. A partial write resumes where it
// stopped. An empty queue holds no buffers.
// Owned by its connection. Not thread-safe.
#pragma once
#include <array>
#include <variant>
#include <vector>

#include "core/base/result.h"
#include "core/bytes/slab.h"
#include "net/transport.h"

namespace kz::net {

class SendQueue {
 public:
  // Adds the int32 length prefix that both Kafka and ZooKeeper use.
  void push_frame(Chain body);
  void push_raw(Chain bytes);
  // Sends until the queue is empty or the socket is full. `scratch` is used during the call to read file pieces.
  // Returns kIo if a file piece cannot be read. The connection must then be closed.
  Status flush(Transport& transport, MutableBytes scratch);
  bool empty() const { return bytes() == 0; }
  size_t bytes() const { return bytes_ + held_; }  // includes file pieces
  // Memory held by the frames that are not completely sent, excluding file pieces and raw bytes.
  size_t memory_bytes() const { return memory_; }
  void clear();

 private:
  struct Prefix {
    std::array<std::byte, 4> bytes;
    uint8_t sent = 0;
    size_t memory = 0;  // memory held by the frame that follows
  };
  using Item = std::variant<Slice, FileSlice, Prefix>;
  void push(Chain& chain);
  void consume(size_t n);

  // The pieces of one sendmsg.
  struct Batch {
    std::array<iovec, 128> pieces;
    size_t count = 0, bytes = 0;
    bool more = false;
  };
  Status gather(const Transport& transport, MutableBytes scratch, Batch& batch) const;

  std::vector<Item> items_;  // items before head_ have been sent
  size_t head_ = 0;
  size_t bytes_ = 0;
  size_t held_ = 0;  // bytes still buffered in the transport after the last flush
  size_t memory_ = 0;
  size_t current_memory_ = 0;  // memory of the frame being sent, whose pieces may share one block
};

}  // namespace kz::net
