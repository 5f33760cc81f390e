// A temporary directory on the real disk. The destructor removes it, even if the test fails.
#pragma once
#include <stdlib.h>

#include <filesystem>
#include <string>
#include <system_error>

#include "core/base/check.h"

namespace kz::test {

struct TempDir {
  TempDir() {
    char name[] = "/tmp/kz-test-XXXXXX";
    KZ_ASSERT(::mkdtemp(name) != nullptr);
    path = name;
  }
  ~TempDir() {
    std::error_code ignored;
    std::filesystem::remove_all(path, ignored);
  }
  TempDir(const TempDir&) = delete;
  TempDir& operator=(const TempDir&) = delete;
  std::string path;
};

}  // namespace kz::test
