// Mutex and MutexLock are std::mutex and std::unique_lock with the annotations for Clang's thread-safety analysis,
// which libstdc++ lacks. The build checks the annotations with -Wthread-safety; GCC ignores them. core/ uses Guarded
// instead. Source: https://clang.llvm.org/docs/ThreadSafetyAnalysis.html
#pragma once
#include <mutex>

#ifdef __clang__
#define KZ_LOCK_ATTRIBUTE(attribute) __attribute__((attribute))
#else
#define KZ_LOCK_ATTRIBUTE(attribute)
#endif

// On a data member: it is accessed only while `mutex` is held. `&Owner::mutex_` names a mutex of another object.
#define KZ_GUARDED_BY(mutex) KZ_LOCK_ATTRIBUTE(guarded_by(mutex))
// On a function or a lambda: the caller holds these mutexes. A lambda does not inherit the locks of its surroundings.
#define KZ_REQUIRES(...) KZ_LOCK_ATTRIBUTE(requires_capability(__VA_ARGS__))
// On a function: the caller holds none of these mutexes.
#define KZ_EXCLUDES(...) KZ_LOCK_ATTRIBUTE(locks_excluded(__VA_ARGS__))
// On a mutex: a thread that also needs one of these mutexes locks that one first. Checked within each function.
#define KZ_ACQUIRED_AFTER(...) KZ_LOCK_ATTRIBUTE(acquired_after(__VA_ARGS__))
// The reverse, for a mutex that is declared later than those.
#define KZ_ACQUIRED_BEFORE(...) KZ_LOCK_ATTRIBUTE(acquired_before(__VA_ARGS__))
// On a function that returns a reference to `mutex`.
#define KZ_RETURNS_MUTEX(mutex) KZ_LOCK_ATTRIBUTE(lock_returned(mutex))
// On a function: turns the analysis off. Each use needs a reason.
#define KZ_NO_LOCK_ANALYSIS KZ_LOCK_ATTRIBUTE(no_thread_safety_analysis)

namespace kz {

// Not recursive.
class KZ_LOCK_ATTRIBUTE(capability("mutex")) Mutex {
 public:
  void lock() KZ_LOCK_ATTRIBUTE(acquire_capability()) { native_.lock(); }
  void unlock() KZ_LOCK_ATTRIBUTE(release_capability()) { native_.unlock(); }
  [[nodiscard]] bool try_lock() KZ_LOCK_ATTRIBUTE(try_acquire_capability(true)) { return native_.try_lock(); }

 private:
  friend class CondVar;
  std::mutex native_;
};

// Holds a Mutex until the end of the scope, except between unlock() and lock().
class KZ_LOCK_ATTRIBUTE(scoped_lockable) MutexLock {
 public:
  [[nodiscard]] explicit MutexLock(Mutex& mutex) KZ_LOCK_ATTRIBUTE(acquire_capability(mutex)) : mutex_(mutex) {
    mutex_.lock();
  }
  // Takes over a mutex that the caller has locked.
  [[nodiscard]] MutexLock(Mutex& mutex, std::adopt_lock_t) KZ_REQUIRES(mutex) : mutex_(mutex) {}
  ~MutexLock() KZ_LOCK_ATTRIBUTE(release_capability()) {
    if (held_) mutex_.unlock();
  }
  MutexLock(const MutexLock&) = delete;
  MutexLock& operator=(const MutexLock&) = delete;

  void unlock() KZ_LOCK_ATTRIBUTE(release_capability()) {
    held_ = false;
    mutex_.unlock();
  }
  void lock() KZ_LOCK_ATTRIBUTE(acquire_capability()) {
    mutex_.lock();
    held_ = true;
  }

 private:
  Mutex& mutex_;
  bool held_ = true;
};

}  // namespace kz
