// Protects a privileged process while it reads another user's configuration with code that servers also use.
#pragma once
#include <cstdint>
#include <utility>

namespace kz {

// While this object exists, the calling thread cannot be blocked by a pipe or filled up by a huge file: the file system
// and the TLS stores open files without waiting, and read only small ones.
class UntrustedFiles {
 public:
  static constexpr int64_t kBytesMax = 4 << 20;
  static bool in_effect() { return in_effect_; }

  UntrustedFiles() : before_(std::exchange(in_effect_, true)) {}
  ~UntrustedFiles() { in_effect_ = before_; }
  UntrustedFiles(const UntrustedFiles&) = delete;
  UntrustedFiles& operator=(const UntrustedFiles&) = delete;

 private:
  static inline thread_local bool in_effect_ = false;
  const bool before_;
};

}  // namespace kz
