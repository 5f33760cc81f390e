// Lets a test check the text of a failure without first requiring that there is one.
#pragma once
#include <string>

#include "core/base/failure.h"

namespace kz {

template <class T>
std::string failure_text(const Fallible<T>& result) {
  return result ? "(no failure)" : result.error().text();
}

}  // namespace kz
