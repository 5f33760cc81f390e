// JobQueue: a job that hangs delays only the jobs with its key, and the queue is bounded.
#include "net/job_queue.h"

#include <doctest/doctest.h>

#include <atomic>
#include <future>

namespace kz::net {

TEST_CASE("a hanging job delays only the jobs with its key") {
  static JobQueue* const jobs = new JobQueue(2, 3);
  struct State {
    std::promise<void> started, release, other, last;
    std::atomic<int> finished = 0;
  };
  const auto state = std::make_shared<State>();
  const int slow = 0, quick = 0;
  jobs->submit(&slow, [state] {
    state->started.set_value();
    state->release.get_future().wait();
  });
  state->started.get_future().wait();
  jobs->submit(&slow, [state] { state->finished += 1; });
  const JobQueue::JobId canceled = jobs->submit(&slow, [state] { state->finished += 10; });
  jobs->submit(&quick, [state] { state->other.set_value(); });
  state->other.get_future().wait();
  CHECK(state->finished == 0);

  CHECK(jobs->submit(&slow, [state] { state->last.set_value(); }) != 0);
  CHECK(jobs->submit(&slow, [] {}) == 0);
  jobs->cancel(canceled);
  state->release.set_value();
  state->last.get_future().wait();
  CHECK(state->finished == 1);
}

}  // namespace kz::net
