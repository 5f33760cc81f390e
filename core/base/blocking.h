// Marks the threads that serve the whole broker, and therefore must not wait for a disk: its reactors and the thread
// that applies control requests. The file system asserts this rule if KZ_ASSERT_NONBLOCKING is set, as it is in tests.
#pragma once
#include <utility>

namespace kz {

// Whether the calling thread must not access files.
inline thread_local bool must_not_block = false;

enum class Blocking : bool { kAllowed, kForbidden };

// Sets the rule for the calling thread until the end of the scope. Each use of kAllowed needs a reason.
class BlockingScope {
 public:
  explicit BlockingScope(Blocking rule) : before_(std::exchange(must_not_block, rule == Blocking::kForbidden)) {}
  ~BlockingScope() { must_not_block = before_; }
  BlockingScope(const BlockingScope&) = delete;
  BlockingScope& operator=(const BlockingScope&) = delete;

 private:
  const bool before_;
};

}  // namespace kz
