#include "net/connection.h"

#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <new>

#include "core/base/check.h"
#include "net/linger.h"

namespace kz::net {
namespace {

constexpr size_t kReadAheadLarge = 16 << 10;  // bytes of the scratch buffer to use when frames are large
constexpr size_t kFlushAt = 256 << 10;        // deferred responses are flushed when they exceed this size
constexpr size_t kSendQueueMax = 1 << 20;     // reading pauses while more than this is unsent
constexpr int kReadsPerEvent = 4;             // limits how long one connection occupies the reactor
constexpr Duration kMemoryRetry = ms(5);
constexpr Duration kMemoryRetryMax = ms(100);
constexpr Duration kStarved = ms(500);  // on_starved() is called after waiting this long for memory
constexpr size_t kProgressSteps = 8;    // at least 1/8 of a frame must arrive within each stall_timeout
constexpr Duration kLinger = ms(5000);

constexpr Duration kHangUpPollInterval = ms(1000);

bool lower_case(Bytes b) {
  return std::all_of(b.begin(), b.end(), [](std::byte c) { return c >= std::byte{'a'} && c <= std::byte{'z'}; });
}

}  // namespace

Connection::Connection(Reactor& reactor, int fd, ConnId id, ConnectionOptions options,
                       std::unique_ptr<TlsTransport> tls)
    : reactor_(reactor),
      id_(id),
      options_(options),
      plain_(fd, options.loopback_peer),
      tls_(std::move(tls)),
      last_activity_(reactor.now().mono) {
  watch_.emplace(reactor, fd, [this] { readable(); }, [this] { writable(); });
}

Connection::~Connection() {
  release_reservation();
  release_frames();
}

void Connection::start() {
  if (watch_) arm_read();
}

// Call it only on a connection that is not closed, and not while input is being processed.
void Connection::assert_state() const {
  KZ_ASSERT(!closed() && !busy_);
  if (closing()) KZ_ASSERT(paused_ != 0 && reservation_pool_ == nullptr);
  if (input_ != Input::kBody) KZ_ASSERT(reservation_pool_ == nullptr);
  switch (input_) {
    case Input::kFirstLength:
    case Input::kLength:
      KZ_ASSERT(header_have_ < 4 && partial_.empty());
      break;
    case Input::kAwaitingMemory:
      KZ_ASSERT((paused_ & kMemory) != 0 && partial_.size() == partial_have_);
      KZ_ASSERT(partial_have_ < frame_size_ && backlog_.empty());
      break;
    case Input::kBody:
      KZ_ASSERT(partial_.size() == frame_size_);
      KZ_ASSERT(partial_have_ < frame_size_ && backlog_.empty());
      break;
    case Input::kFourLetterWord:
      KZ_ASSERT(partial_.empty() && backlog_.empty());
      break;
  }
}

void Connection::readable() {
  const auto self = shared_from_this();
  if (paused_ == 0) {
    // If there is a backlog, the task posted by resume() parses it first and then continues reading.
    if (backlog_.empty()) read_some();
  } else if (options_.watch_paused && (paused_ & kExecuting) != 0) {
    check_peer_closed();
  }
}

// Detects a disconnect while reading is paused. The connection is closed only if there is no unread input and no unsent
// output: requests sent before the disconnect are still processed.
void Connection::check_peer_closed() {
  if (!out_.empty() || closing()) return;
  if (!backlog_.empty() || (tls_ && tls_->has_buffered_input())) return await_hang_up();
  std::byte next{};
  const ssize_t n = ::recv(watch_->fd(), &next, 1, MSG_PEEK | MSG_DONTWAIT);
  if (n > 0) return await_hang_up();
  if (n < 0 && (errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR)) return watch_->arm_read();
  fail_with({Errc::kDisconnected, "closed while its request was being processed", n < 0 ? errno : 0});
}

// Polls for a disconnect, because unread input hides the end of the stream from readiness events.
void Connection::await_hang_up() {
  if (std::exchange(hang_up_wait_, true)) return;
  reactor_.after(kHangUpPollInterval, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return;
    self->hang_up_wait_ = false;
    if (!self->watch_ || (self->paused_ & kExecuting) == 0) return;
    self->await_hang_up();
    if (self->plain_.hung_up()) self->on_hung_up();
  });
}

void Connection::writable() {
  const auto self = shared_from_this();
  last_activity_ = reactor_.now().mono;
  flush();
  if (watch_) await_peer();
}

void Connection::charge(size_t bytes) {
  charged_ += bytes;
  if (options_.memory_pool) options_.memory_pool->charge(bytes);
}

void Connection::release_frames(size_t bytes) {
  const size_t released = std::min(bytes, charged_);
  if (options_.memory_pool && released > 0) options_.memory_pool->release(released);
  charged_ -= released;
}

// Starts a frame that has not arrived completely. The rest is read only after memory has been reserved for it.
void Connection::begin_partial(Bytes first) {
  input_ = Input::kAwaitingMemory;
  large_frames_ = frame_size_ > 4 * kReadAheadLarge;
  partial_have_ = 0;
  partial_ = {};
  if (!reserve_frame()) {
    partial_ = Slice::copy_of(first);
    partial_have_ = first.size();
    if (watch_) wait_for_memory();
    return;
  }
  std::memcpy(partial_.mutable_bytes().data(), first.data(), first.size());
  partial_have_ = first.size();
}

// Reserves and allocates memory for the whole frame and copies the received part into it. Returns false if the pool is
// exhausted or the connection has failed.
bool Connection::reserve_frame() {
  KZ_ASSERT(input_ == Input::kAwaitingMemory && reservation_pool_ == nullptr);
  if (options_.memory_pool && !options_.memory_pool->try_reserve(frame_size_)) return false;
  reservation_pool_ = options_.memory_pool;
  try {
    Slice whole = Slice::allocate(frame_size_);
    if (partial_have_ > 0) std::memcpy(whole.mutable_bytes().data(), partial_.data(), partial_have_);
    partial_ = std::move(whole);
    input_ = Input::kBody;
    last_activity_ = last_progress_ = reactor_.now().mono;  // waiting for memory is not a stall by the peer
  } catch (const std::bad_alloc&) {
    fail_with({Errc::kTooLarge, "no memory for a frame", static_cast<int64_t>(frame_size_)});
    return false;
  }
  return true;
}

void Connection::release_reservation() {
  if (reservation_pool_ != nullptr) std::exchange(reservation_pool_, nullptr)->unreserve(frame_size_);
}

bool Connection::stalled(TimePoint now) const {
  return reservation_pool_ != nullptr &&
         (now - last_progress_ >= options_.stall_timeout || now - last_activity_ >= options_.stall_timeout / 5);
}

size_t Connection::buffered_bytes() const {
  return out_.memory_bytes() + (backlog_.empty() ? 0 : backlog_slab_bytes_) + (reservation_pool_ ? 0 : partial_.size());
}

void Connection::set_memory_pool(MemoryPool* memory_pool) {
  KZ_ASSERT((paused_ & kMemory) == 0);
  if (options_.memory_pool) options_.memory_pool->release(charged_);
  options_.memory_pool = memory_pool;
  if (memory_pool) memory_pool->charge(charged_);
}

void Connection::read_some() {
  KZ_ASSERT(!busy_ && backlog_.empty());
  busy_ = true;
  for (int i = 0; i < kReadsPerEvent && watch_ && paused_ == 0; ++i) {
    size_t requested;
    size_t received;
    if (input_ == Input::kBody) {
      const MutableBytes space = partial_.mutable_bytes().subspan(partial_have_);
      requested = space.size();
      auto n = tls_ ? tls_->receive(space) : plain_.receive(space);
      if (!n) {
        fail_with(n.error());
        break;
      }

      received = *n;
      const size_t step = frame_size_ / kProgressSteps + 1;
      if (partial_have_ % step + received >= step) last_progress_ = reactor_.now().mono;
      partial_have_ += received;
      if (received > 0) last_activity_ = reactor_.now().mono;

      if (partial_have_ == frame_size_) {
        input_ = Input::kLength;
        header_have_ = 0;
        release_reservation();
        charge(frame_size_);
        deliver(std::exchange(partial_, {}));
      }
    } else {
      if (options_.memory_pool && options_.memory_pool->full()) {
        wait_for_memory();
        break;
      }

      MutableBytes space = reactor_.receive_scratch();
      if (large_frames_) space = space.first(kReadAheadLarge);
      requested = space.size();
      auto n = tls_ ? tls_->receive(space) : plain_.receive(space);
      if (!n) {
        fail_with(n.error());
        break;
      }

      received = *n;
      if (received > 0) last_activity_ = reactor_.now().mono;
      parse(space.first(received), nullptr);
    }
    if (received < requested) break;  // a short read means that the socket is drained
  }

  busy_ = false;
  finish_events();
}

// Splits `data` into frames. The frames share the slab of `owner` if it is given, and are copied otherwise.
void Connection::parse(Bytes data, const Slice* owner) {
  size_t at = 0;
  while (at < data.size() && watch_ && input_ != Input::kFourLetterWord) {
    KZ_ASSERT(input_ == Input::kFirstLength || input_ == Input::kLength);
    if (paused_ != 0) {
      backlog_ = owner ? owner->sub(at) : Slice::copy_of(data.subspan(at));
      if (!owner) backlog_slab_bytes_ = backlog_.size();
      return;
    }

    if (header_have_ < 4) {
      const size_t n = std::min(size_t{4} - header_have_, data.size() - at);
      std::memcpy(header_.data() + header_have_, data.data() + at, n);
      header_have_ = static_cast<uint8_t>(header_have_ + n);
      at += n;
      if (header_have_ < 4) return;
      if (!begin_frame(data.subspan(at))) return;
    }

    const size_t rest = data.size() - at;
    if (rest >= frame_size_) {
      const size_t size = frame_size_;
      header_have_ = 0;
      large_frames_ = false;
      charge(size);
      Slice frame = owner ? owner->sub(at, size) : Slice::copy_of(data.subspan(at, size));
      at += size;
      deliver(std::move(frame));
    } else {
      return begin_partial(data.subspan(at));
    }
  }
}

// Validates the length prefix. Returns false if no frame follows.
bool Connection::begin_frame(Bytes rest) {
  uint32_t be;
  std::memcpy(&be, header_.data(), 4);
  const int32_t size = static_cast<int32_t>(__builtin_bswap32(be));
  if (input_ == Input::kFirstLength && options_.detect_four_letter_words && lower_case(header_)) {
    input_ = Input::kFourLetterWord;
    pause(kOwner);
    on_four_letter_word(std::string(as_text(header_)), std::string(as_text(rest)));
    return false;
  }
  input_ = Input::kLength;
  if (size < 0 || static_cast<size_t>(size) > frame_max()) {
    first_bytes_ = std::string(as_text(header_)) + std::string(as_text(rest.first(std::min<size_t>(rest.size(), 60))));
    flush();  // send the responses to the earlier frames
    fail_with({Errc::kTooLarge, "frame length", size});
    return false;
  }
  frame_size_ = static_cast<size_t>(size);
  return true;
}

void Connection::deliver(Slice frame) {
  KZ_ASSERT(busy_ && paused_ == 0 && !closed());
  if (!options_.memory_pool) charged_ = 0;
  on_frame(std::move(frame));
}

// Flushes the responses to the frames just processed, and continues reading unless paused.
void Connection::finish_events() {
  if (!watch_) return;
  assert_state();
  if (!out_.empty() || closing()) {
    flush();
  } else {
    on_buffers_changed();
  }
  if (watch_) await_peer();
}

void Connection::await_peer() {
  if (paused_ == 0) {
    arm_read();
  } else if (options_.watch_paused && (paused_ & kExecuting) != 0 && out_.empty()) {
    watch_->arm_read();
  }
}

void Connection::resume(Pause reason) {
  if ((paused_ & reason) == 0 || closing()) return;
  paused_ = static_cast<uint8_t>(paused_ & ~reason);
  if (busy_ || !watch_) return;
  if (paused_ != 0 || backlog_.empty()) return await_peer();
  // Parse in a later event, because the caller may be processing the frames of another connection.
  reactor_.post([self = shared_from_this()] {
    if (self->paused_ != 0 || self->busy_ || !self->watch_) return;
    const Slice data = std::exchange(self->backlog_, {});
    self->busy_ = true;
    self->parse(data, &data);
    self->busy_ = false;
    self->made_progress_ = true;
    if (self->flush_posted_ && self->paused_ != 0 && !self->out_.empty()) return self->on_buffers_changed();
    self->finish_events();
  });
}

void Connection::wait_for_memory() {
  KZ_ASSERT((paused_ & kMemory) == 0);
  pause(kMemory);
  retry_for_memory(reactor_.now().mono);
}

// One timer is pending for as long as an open connection is paused with kMemory.
void Connection::retry_for_memory(TimePoint since) {
  const Duration waited = reactor_.now().mono - since;
  if (waited > kStarved) on_starved();
  reactor_.after(std::clamp(waited / 4, kMemoryRetry, kMemoryRetryMax), [weak = weak_from_this(), since] {
    const auto self = weak.lock();
    if (!self || !self->watch_ || self->closing()) return;
    if (self->input_ == Input::kAwaitingMemory ? self->reserve_frame() : !self->options_.memory_pool->full()) {
      self->resume(kMemory);
    } else if (self->watch_) {
      self->retry_for_memory(since);
    }
  });
}

void Connection::send_frame(Chain body) {
  if (!watch_) return;
  out_.push_frame(std::move(body));
  if (!busy_ || out_.bytes() > kFlushAt) flush();
}

void Connection::send_frame_soon(Chain body) {
  if (!watch_ || busy_ || out_.bytes() + body.size() > kFlushAt) return send_frame(std::move(body));
  out_.push_frame(std::move(body));
  made_progress_ = true;
  post_flush();
}

void Connection::post_flush() {
  if (std::exchange(flush_posted_, true)) return;
  reactor_.post([self = shared_from_this()] {
    self->flush_posted_ = false;
    if (std::exchange(self->made_progress_, false) && !self->out_.empty()) return self->post_flush();
    self->flush();
    if (self->watch_) self->await_peer();
  });
}

void Connection::send_raw(Chain bytes) {
  if (!watch_) return;
  out_.push_raw(std::move(bytes));
  if (!busy_ || out_.bytes() > kFlushAt) flush();
}

void Connection::flush() {
  if (!watch_) return;
  if (auto status = out_.flush(tls_ ? static_cast<Transport&>(*tls_) : plain_, reactor_.send_scratch()); !status) {
    fail_with(status.error());
    return;
  }
  if (out_.empty() && closing()) {
    close();
    return;
  }
  if (!out_.empty()) watch_->arm_write();
  if (out_.bytes() > kSendQueueMax) {
    pause(kSendQueue);
  } else {
    resume(kSendQueue);
  }
  on_buffers_changed();
}

void Connection::close() {
  const auto last = std::move(self_while_closing_);
  if (watch_ && tls_) tls_->send_close_notify();
  watch_.reset();
  out_.clear();
  backlog_ = {};
  partial_ = {};
  release_reservation();
  release_frames();
}

void Connection::close_after_send() {
  if (!watch_) return;
  pause(kOwner);
  release_reservation();  // the pool may be destroyed before the last response is sent
  release_frames();
  self_while_closing_ = shared_from_this();
  if (!busy_) flush();
  if (watch_) linger(reactor_, self_while_closing_, kLinger);
}

void Connection::fail_with(Error why) {
  if (!watch_) return;
  close();
  reactor_.post([self = shared_from_this(), why] { self->on_closed(why, std::move(self->first_bytes_)); });
}

void Connection::on_four_letter_word(std::string, std::string) {
  fail_with({Errc::kMalformed, "unexpected four-letter command", 0});
}

}  // namespace kz::net
