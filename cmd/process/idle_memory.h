// IdleMemory: gives the allocator's free memory back to the system when a server has become quiet. glibc keeps what big
// requests needed, or what lies between small pieces that are in use, for as long as the process lives.
#pragma once
#include <cstdint>

namespace kz::cmd {

class IdleMemory {
 public:
  // To be called every few seconds, from any one thread.
  void look();

 private:
  int64_t kept_bytes_ = 0;  // resident after the last time
  int64_t cpu_us_ = 0;      // used until the last look
};

}  // namespace kz::cmd
