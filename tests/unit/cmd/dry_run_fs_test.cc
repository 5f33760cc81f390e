// The dry-run file system shows its own changes and leaves the disk alone.
#include "cmd/doctor/dry_run_fs.h"

#include <doctest/doctest.h>

#include <algorithm>

#include "tests/unit/temp_dir.h"

namespace kz::cmd {
namespace {

TEST_CASE("writes and truncation are seen by later reads, and not on disk") {
  const test::TempDir dir;
  const std::string path = dir.path + "/file", real(10000, 'r');
  REQUIRE(storage::posix_fs().replace_file(path, real));
  const auto fs = make_dry_run_fs(false);
  const auto file = fs->open(path, storage::OpenMode::kReadWrite);
  REQUIRE(file);
  REQUIRE((*file)->pwrite(as_bytes(std::string_view("abcd")), 4094));  // across two pages
  CHECK(*fs->read_file(path) == std::string(real).replace(4094, 4, "abcd"));
  REQUIRE((*file)->truncate(4095));
  REQUIRE((*file)->pwrite(as_bytes(std::string_view("z")), 9000));
  CHECK(*fs->read_file(dir.path + "//./file") == real.substr(0, 4094) + "a" + std::string(9000 - 4095, '\0') + "z");
  CHECK(*storage::posix_fs().read_file(path) == real);
}

TEST_CASE("a renamed directory keeps its real, new and removed files") {
  const test::TempDir dir;
  const std::string from = dir.path + "/from", to = dir.path + "/new/to";
  REQUIRE(storage::posix_fs().create_directories(from));
  for (const char* name : {"/kept", "/removed"}) REQUIRE(storage::posix_fs().replace_file(from + name, name));
  const auto fs = make_dry_run_fs(false);
  REQUIRE(fs->write_atomically(from + "/added", "added"));
  REQUIRE(fs->remove(from + "/removed"));
  CHECK(!fs->rename(from, to));
  REQUIRE(fs->create_directories(dir.path + "/new"));
  REQUIRE(fs->rename(from, to));
  CHECK(*fs->list(to) == std::vector<std::string>{"added", "kept"});
  CHECK(*fs->read_file(to + "/kept") == "/kept");
  CHECK(!fs->exists(from + "/kept"));
  CHECK(*storage::posix_fs().list(dir.path) == std::vector<std::string>{"from"});
  CHECK(storage::posix_fs().list(from)->size() == 2);
}

TEST_CASE("a dry run detects a held lock but takes none") {
  const test::TempDir dir;
  const std::string path = dir.path + "/.lock";
  const auto dry = make_dry_run_fs(false)->lock(path);
  REQUIRE(dry);
  const auto real = storage::posix_fs().lock(path);
  REQUIRE(real);
  CHECK(make_dry_run_fs(false)->lock(path).error().code == Errc::kLocked);
  CHECK(make_dry_run_fs(true)->lock(path));
}

}  // namespace
}  // namespace kz::cmd
