// The FileSystem contract, the same checks on the real file system and on SimDisk.
#include <doctest/doctest.h>
#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <string>
#include <thread>

#include "core/base/file_descriptor.h"
#include "storage/fs.h"
#include "tests/sim/lib/sim_disk.h"
#include "tests/unit/temp_dir.h"

using namespace kz;
using namespace kz::storage;
using kz::test::TempDir;

namespace {

std::string read_all(FileSystem& fs, const std::string& path) {
  auto text = fs.read_file(path);
  REQUIRE(text.has_value());
  return *text;
}

void contract(FileSystem& fs, const std::string& root) {
  SUBCASE("pwritev writes any number of buffers in order including empty ones") {
    auto file = fs.open(root + "/a", OpenMode::kCreate);
    REQUIRE(file.has_value());
    std::vector<std::string> texts;
    std::string all;
    for (int i = 0; i < 1500; ++i) {
      texts.push_back(i % 7 == 0 ? "" : std::to_string(i) + ";");
      all += texts.back();
    }
    std::vector<Bytes> pieces;
    for (const auto& t : texts) pieces.push_back(as_bytes(t));
    REQUIRE((*file)->pwritev(pieces, 3).has_value());
    CHECK((*file)->sync().has_value());
    CHECK(*(*file)->size() == std::ssize(all) + 3);
    CHECK(read_all(fs, root + "/a") == std::string(3, '\0') + all);
  }
  SUBCASE("pread is short only at the end of the file") {
    auto file = fs.open(root + "/a", OpenMode::kCreate);
    REQUIRE(file.has_value());
    REQUIRE((*file)->pwrite(as_bytes("hello"), 0).has_value());
    std::array<std::byte, 8> into;
    CHECK(*(*file)->pread(into, 1) == 4);
    CHECK(as_text(Bytes(into).first(4)) == "ello");
    CHECK(*(*file)->pread(into, 5) == 0);
    CHECK(*(*file)->pread(into, 500) == 0);
  }
  SUBCASE("truncate shrinks a file or extends it with zeros") {
    auto file = fs.open(root + "/a", OpenMode::kCreate);
    REQUIRE((*file)->pwrite(as_bytes("hello"), 0).has_value());
    REQUIRE((*file)->truncate(2).has_value());
    REQUIRE((*file)->truncate(4).has_value());
    CHECK(read_all(fs, root + "/a") == std::string("he\0\0", 4));
  }
  SUBCASE("open modes") {
    CHECK(fs.open(root + "/none", OpenMode::kRead).error().code == Errc::kNotFound);
    CHECK(fs.open(root + "/none", OpenMode::kReadWrite).error().code == Errc::kNotFound);
    CHECK(fs.open(root + "/no/such/dir", OpenMode::kCreate).error().code == Errc::kNotFound);
    REQUIRE(fs.open(root + "/a", OpenMode::kCreateNew).has_value());
    const auto again = fs.open(root + "/a", OpenMode::kCreateNew);
    CHECK(again.error().code == Errc::kExists);
    CHECK(again.error().detail == EEXIST);
    auto reader = fs.open(root + "/a", OpenMode::kRead);
    CHECK_FALSE((*reader)->pwrite(as_bytes("x"), 0).has_value());
    REQUIRE((*fs.open(root + "/a", OpenMode::kReadWrite))->pwrite(as_bytes("xyz"), 0).has_value());
    CHECK(read_all(fs, root + "/a") == "xyz");
    REQUIRE(fs.open(root + "/a", OpenMode::kTruncate).has_value());
    CHECK(read_all(fs, root + "/a").empty());
    CHECK(fs.open(root, OpenMode::kCreate).error().code == Errc::kIsDirectory);
  }
  SUBCASE("directories, rename, remove") {
    REQUIRE(fs.create_directories(root + "/x/y/z").has_value());
    REQUIRE(fs.create_directories(root + "/x/y/z").has_value());
    REQUIRE(fs.write_atomically(root + "/x/y/f", "one").has_value());
    CHECK(fs.create_directories(root + "/x/y/f").error().code == Errc::kExists);
    CHECK_FALSE(fs.exists(root + "/x/y/f.tmp"));
    auto names = *fs.list(root + "/x/y");
    std::sort(names.begin(), names.end());
    CHECK(names == std::vector<std::string>{"f", "z"});
    CHECK(fs.stat(root + "/x/y")->directory);
    CHECK(fs.stat(root + "/x/y/f")->size == 3);
    CHECK(fs.remove(root + "/x/y").error().code == Errc::kExists);
    REQUIRE(fs.rename(root + "/x", root + "/w").has_value());
    CHECK(read_all(fs, root + "/w/y/f") == "one");
    REQUIRE(fs.write_atomically(root + "/w/y/g", "two").has_value());
    REQUIRE(fs.rename(root + "/w/y/g", root + "/w/y/f").has_value());
    CHECK(read_all(fs, root + "/w/y/f") == "two");
    CHECK(fs.rename(root + "/w/y/g", root + "/w/y/h").error().code == Errc::kNotFound);
    REQUIRE(fs.remove(root + "/w/y/f").has_value());
    CHECK(fs.remove(root + "/w/y/f").error().code == Errc::kNotFound);
    REQUIRE(fs.remove_tree(root + "/w").has_value());
    CHECK_FALSE(fs.exists(root + "/w"));
    CHECK(fs.list(root + "/w").error().code == Errc::kNotFound);
    CHECK(fs.sync_directory(root).has_value());
    CHECK_FALSE(fs.sync_directory(root + "/w").has_value());
  }
  SUBCASE("a lock excludes until it is dropped") {
    auto first = fs.lock(root + "/.lock");
    REQUIRE(first.has_value());
    CHECK(fs.lock(root + "/.lock").error().code == Errc::kLocked);
    first->reset();
    CHECK(fs.lock(root + "/.lock").has_value());
  }
  SUBCASE("an open file survives its removal") {
    auto file = fs.open(root + "/a", OpenMode::kCreate);
    REQUIRE((*file)->pwrite(as_bytes("hello"), 0).has_value());
    REQUIRE(fs.remove(root + "/a").has_value());
    std::array<std::byte, 5> into;
    CHECK(*(*file)->pread(into, 0) == 5);
  }
  SUBCASE("space") {
    const auto space = fs.space(root);
    REQUIRE(space.has_value());
    CHECK(space->first >= space->second);
    CHECK(space->second > 0);
  }
}

}  // namespace

TEST_CASE("file system contract: posix") {
  TempDir dir;
  contract(posix_fs(), dir.path);
}

TEST_CASE("file system contract: simulated") {
  sim::SimDisk disk(1, 1 << 30);
  REQUIRE(disk.create_directories("/data").has_value());
  contract(disk, "/data");
}

TEST_CASE("posix: a lock excludes, and is excluded by, both an fcntl lock and a flock") {
  TempDir dir;
  const std::string path = dir.path + "/.lock";
  for (const bool java : {true, false}) {
    CAPTURE(java);
    const FileDescriptor other(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
    int command = F_SETLK;
    const auto other_locks = [&] {
      struct flock whole{};
      whole.l_type = F_WRLCK;
      return (java ? ::fcntl(other.get(), command, &whole) : ::flock(other.get(), LOCK_EX | LOCK_NB)) == 0;
    };
    auto held = posix_fs().lock(path);
    REQUIRE(held.has_value());
    REQUIRE(posix_fs().read_file(path).has_value());  // closing it would release a classic fcntl lock
    CHECK_FALSE(other_locks());
    held->reset();
    command = F_OFD_SETLK;  // in one process, lock() would release a classic lock when it closes the file
    REQUIRE(other_locks());
    held = posix_fs().lock(path);
    REQUIRE_FALSE(held.has_value());
    CHECK(held.error().code == Errc::kLocked);
  }
}

TEST_CASE("posix: lock waits briefly for an owner that is about to exit") {
  using std::chrono::steady_clock;
  TempDir dir;
  // lock() waits for one second. Retry if a busy machine delayed the release for too long.
  steady_clock::duration held = std::chrono::seconds(1);
  for (bool waited = false; !waited && held > std::chrono::milliseconds(500);) {
    auto first = posix_fs().lock(dir.path + "/.lock");
    REQUIRE(first.has_value());
    const auto begun = steady_clock::now();
    std::thread end([&] {
      ::usleep(30'000);
      first->reset();
      held = steady_clock::now() - begun;
    });
    waited = posix_fs().lock(dir.path + "/.lock").has_value();
    end.join();
    CHECK((waited || held > std::chrono::milliseconds(500)));
  }
}

TEST_CASE("a failed atomic write leaves no file") {
  sim::SimDisk disk(1, 100);
  REQUIRE(disk.create_directories("/data").has_value());
  CHECK(disk.write_atomically("/data/f", std::string(200, 'x')).error().code == Errc::kDiskFull);
  CHECK(disk.list("/data")->empty());
}

TEST_CASE("posix: errors keep their errno") {
  CHECK(posix_fs().open("/proc/self/mem/x", OpenMode::kRead).error().detail == ENOTDIR);
  auto full = posix_fs().open("/dev/full", OpenMode::kReadWrite);
  REQUIRE(full.has_value());
  const auto status = (*full)->pwrite(as_bytes("x"), 0);
  CHECK(status.error().code == Errc::kDiskFull);
  CHECK(status.error().detail == ENOSPC);
}

TEST_CASE("absolute_path gives a directory the name that Apache's broker reports") {
  CHECK(absolute_path("/a//b/") == "/a/b");
  CHECK(absolute_path("//") == "/");
  CHECK(absolute_path("./a/").ends_with("/./a"));
}

TEST_CASE("parent_directory") {
  CHECK(parent_directory("/a/b") == "/a");
  CHECK(parent_directory("/a") == "/");
  CHECK(parent_directory("a") == ".");
}
