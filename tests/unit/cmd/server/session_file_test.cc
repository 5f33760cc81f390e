// The file that stores the broker's ZooKeeper session across restarts.
#include "cmd/server/kafka/session_file.h"

#include <doctest/doctest.h>

#include <filesystem>

#include "tests/unit/temp_dir.h"

using namespace kz;
using namespace kz::server;

TEST_CASE("the session file round-trips, and a corrupt file yields no session") {
  const test::TempDir dir;
  storage::FileSystem& fs = storage::posix_fs();
  const std::string file = dir.path + "/" + kSessionFile;
  CHECK_FALSE(read_session(fs, file));
  const std::string password("\0\x01\x7f\x80\xff=:\\\n password", 18);
  REQUIRE(write_session(fs, file, {{-0x5fd1c7af3fff0000, password}, "boot/1/2"}));
  const auto back = read_session(fs, file);
  REQUIRE(back);
  CHECK(back->session.id == -0x5fd1c7af3fff0000);
  CHECK(back->session.password == password);
  CHECK(back->lock == "boot/1/2");
  CHECK((std::filesystem::status(file).permissions() & std::filesystem::perms::all) ==
        (std::filesystem::perms::owner_read | std::filesystem::perms::owner_write));
  for (const char* corrupt : {"", "id=0\npassword=00\n", "id=xyz\npassword=00\n", "id=12\npassword=0g\n"}) {
    REQUIRE(fs.write_atomically(file, corrupt, false));
    CHECK_FALSE(read_session(fs, file));
  }
  remove_session(fs, file);
  CHECK_FALSE(fs.exists(file));
}

TEST_CASE("only the lock that the session's owner held proves that it is dead") {
  const test::TempDir dir;
  storage::FileSystem& fs = storage::posix_fs();
  const auto identity = [&](const char* name) { return fs.lock(dir.path + name).value()->identity(); };
  const SessionRecord record{{1, "password"}, identity("/original")};
  REQUIRE(fs.copy_file(dir.path + "/original", dir.path + "/copy"));
  CHECK(record.owner_is_dead(identity("/original")));
  CHECK_FALSE(record.owner_is_dead(identity("/copy")));
  CHECK_FALSE(SessionRecord().owner_is_dead(""));
}
