// The check of the rule in core/base/blocking.h.
#pragma once
#include <cstdlib>
#include <string>
#include <string_view>

#include "core/base/blocking.h"
#include "core/base/check.h"

namespace kz {

// Call it before accessing a file, also if a library does that. Aborts if the calling thread must not block and
// KZ_ASSERT_NONBLOCKING is set. tests/style/test_blocking.py finds the functions that lack the call.
inline void assert_may_block(std::string_view path) {
  if (!must_not_block) return;
  static const bool enabled = std::getenv("KZ_ASSERT_NONBLOCKING") != nullptr;
  KZ_ASSERT_MSG(!enabled, ("a reactor or control thread accesses " + std::string(path)).c_str());
}

}  // namespace kz
