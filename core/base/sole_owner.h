// The test that a copy-on-write structure makes before it modifies shared data in place.
#pragma once
#include <memory>

namespace kz {

// Whether `pointer` is the only owner of its object. If so, all accesses by earlier owners on other threads have
// completed. use_count() alone does not guarantee that, because it is a relaxed load. No other thread may copy
// `pointer` or lock a weak_ptr meanwhile.
template <class T>
bool is_sole_owner(const std::shared_ptr<T>& pointer) {
  if (pointer.use_count() != 1) return false;
  // Dropping a reference is an acquire operation on the count. Unlike a fence, ThreadSanitizer understands it.
  std::shared_ptr<T>(pointer).reset();
  return true;
}

}  // namespace kz
