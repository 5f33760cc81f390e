#include "cmd/server/zookeeper/listing_queue.h"

#include <utility>

#include "core/base/check.h"

namespace kz::server {

bool ListingQueue::submit(std::move_only_function<void()> listing) {
  if (queued_.size() >= kQueuedMax) return false;
  queued_.push_back(std::move(listing));
  if (state_ == State::kIdle) run_next();
  return true;
}

void ListingQueue::run_next() {
  state_ = State::kRunning;
  auto listing = std::move(queued_.front());
  queued_.pop_front();

  const TimePoint began = executor_.clock();
  listing();
  if (state_ == State::kRunning) end_turn(began);
}

void ListingQueue::finish_on_thread(std::move_only_function<std::string()> format,
                                    std::move_only_function<void(std::string)> respond) {
  KZ_ASSERT(state_ == State::kRunning);
  state_ = State::kFormatting;

  // std::exchange() frees the collected data on the other thread too.
  formatting_.start([work = std::move(format)]() mutable { return std::exchange(work, nullptr)(); },
                    [this, done = std::move(respond)](std::string text) mutable {
                      const TimePoint began = executor_.clock();
                      done(std::move(text));
                      end_turn(began);
                    });
}

void ListingQueue::end_turn(TimePoint began) {
  state_ = State::kPausing;
  const TimePoint now = executor_.clock();
  pause_ = executor_.at(now + (now - began), [this] {
    pause_ = 0;
    state_ = State::kIdle;
    if (!queued_.empty()) run_next();
  });
}

}  // namespace kz::server
