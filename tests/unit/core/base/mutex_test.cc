// Tests Mutex, MutexLock and CondVar at run time. tests/style/test_locks.py tests their annotations.
#include "core/base/mutex.h"

#include <doctest/doctest.h>

#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <thread>

#include "core/base/cond_var.h"

using namespace kz;

namespace {

// Tries from another thread, because the owner of a mutex must not call try_lock().
bool is_locked(Mutex& mutex) {
  return std::async(std::launch::async,
                    [&mutex] {
                      if (!mutex.try_lock()) return true;
                      const MutexLock adopted(mutex, std::adopt_lock);
                      return false;
                    })
      .get();
}

}  // namespace

TEST_CASE("a MutexLock holds its mutex until the end of the scope, except between unlock() and lock()") {
  Mutex mutex;
  {
    MutexLock lock(mutex);
    CHECK(is_locked(mutex));
    lock.unlock();
    CHECK(!is_locked(mutex));
    lock.lock();
    CHECK(is_locked(mutex));
  }
  CHECK(!is_locked(mutex));
}

TEST_CASE("a MutexLock that was unlocked leaves the next owner's lock alone") {
  Mutex mutex;
  auto first = std::make_unique<MutexLock>(mutex);
  std::invoke(&MutexLock::unlock, *first);  // the analysis cannot follow a lock on the heap
  MutexLock second(mutex);
  first.reset();
  CHECK(is_locked(mutex));
}

TEST_CASE("a CondVar releases the mutex while it waits and holds it afterwards") {
  Mutex mutex;
  CondVar changed;
  bool ready = false;
  MutexLock lock(mutex);
  CHECK(!changed.wait_for(mutex, std::chrono::milliseconds(1), [&] { return ready; }));
  CHECK(is_locked(mutex));
  const std::jthread other([&] {
    MutexLock other_lock(mutex);
    ready = true;
    changed.notify_one();
  });
  changed.wait(mutex, [&] { return ready; });
  CHECK(is_locked(mutex));
  CHECK(changed.wait_for(mutex, std::chrono::hours(1), [&] { return ready; }));
}
