// in_page_cache() on a real file. `make test-arm64` also runs this with pages of 16 and 64 KiB.
#include "storage/page_cache.h"

#include <doctest/doctest.h>
#include <fcntl.h>
#include <unistd.h>

#include <string>

#include "tests/unit/temp_dir.h"

TEST_CASE("page cache: written data is cached and a hole is not, at positions inside a page of any size") {
  constexpr int64_t kWrittenBytes = 256 * 1024, kHole = 64 * 1024 * 1024;
  const kz::test::TempDir directory;
  const int fd = ::open((directory.path + "/file").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  const std::string data(kWrittenBytes, 'x');
  REQUIRE(::write(fd, data.data(), data.size()) == kWrittenBytes);
  REQUIRE(::ftruncate(fd, 2 * kHole) == 0);
  for (const int64_t position : {0, 1, 4096, 16384, 65535, 65536 + 4097}) {
    CAPTURE(position);
    CHECK(kz::storage::in_page_cache(fd, position, 100'000));
    CHECK_FALSE(kz::storage::in_page_cache(fd, kHole + position, 100'000));
  }
  ::close(fd);
}
