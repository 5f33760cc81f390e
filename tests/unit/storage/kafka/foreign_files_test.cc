// Tests that a running broker leaves alone the files that it has neither loaded nor written.
#include <filesystem>
#include <thread>

#include "storage/file_error.h"
#include "storage/kafka/meta_properties.h"
#include "storage/kafka/names.h"
#include "storage/kafka/stalled_work.h"
#include "tests/unit/storage/kafka/manager_fixture.h"
#include "tests/unit/temp_dir.h"

using namespace kz;
using namespace kz::test;
using namespace kz::storage;

namespace {

std::string segment_in(const std::string& dir, Offset base) { return dir + "/" + segment_file_name(base, kLogSuffix); }

// The contents of the files below `root`, by their paths. A directory has none.
std::map<std::string, std::string> tree_contents(const std::string& root) {
  std::map<std::string, std::string> out;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(root))
    out[entry.path().string().substr(root.size())] = posix_fs().read_file(entry.path().string()).value_or("");
  return out;
}

}  // namespace

TEST_CASE("a log is not created over segments that appeared after the startup") {
  for (const auto& [base, content] : {std::pair(0, "records"), {7, "records"}, {7, ""}}) {
    ManagerFixture f;
    const auto m = f.started();
    f.disk.put(segment_in("/a/t-0", base), content);
    CHECK(!m->get_or_create({"t", 0}, {}, kId, true));
    CHECK(f.disk.list("/a/t-0")->size() == 1);
    CHECK(f.disk.contents(segment_in("/a/t-0", base)) == content);
    make(*m, {"u", 0});  // /b is the emptier directory now
    CHECK(!m->get_or_create({"t", 0}, {}, kId, true));
    CHECK(!f.disk.present("/b/t-0"));
    CHECK(f.failed.empty());
  }
}

TEST_CASE("a new log takes over the empty files of a failed creation") {
  ManagerFixture f;
  const auto m = f.started({"/a"});
  f.disk.put(segment_in("/a/t-0", 0), "");
  CHECK(append(*make(*m, {"t", 0}), batch_of(2)));
}

TEST_CASE("a new segment does not replace a file that has its name") {
  LogFixture f;
  f.config.segment_bytes = std::ssize(batch_of(2).bytes());
  const auto log = f.create();
  REQUIRE(append(*log, batch_of(2)));
  f.disk.put(segment_in(f.dir, 2), "records");
  SUBCASE("in a roll") { CHECK(!append(*log, batch_of(2))); }
  SUBCASE("in a truncation of the whole log") { CHECK(!restart(*log, 2)); }
  CHECK(f.disk.contents(segment_in(f.dir, 2)) == "records");
  REQUIRE(f.failures.size() == 1);
  CHECK(f.failures[0].contains(segment_in(f.dir, 2) + ": already exists"));
}

TEST_CASE("an append does not write to another file that has the name of the closed segment") {
  for (const bool preallocate : {false, true}) {
    for (const int batches : {0, 1, 3}) {
      ManagerFixture f;
      const auto m = f.started({"/a"});
      LogConfig config;
      config.segment_bytes = 4096;
      config.preallocate = preallocate;
      REQUIRE(m->get_or_create({"t", 0}, config, kId, true));
      const auto log = m->find_log({"t", 0});
      for (int i = 0; i < batches; ++i) {
        REQUIRE(append(*log, batch_of(2)));
        f.disk.open_files().close_idle(SIZE_MAX);
      }
      std::string other = std::string(batch_of(2).text()) + std::string(batch_of(2).text());
      if (preallocate && batches < 2) other.resize(4096);
      f.disk.put(segment_in("/a/t-0", 0), other);
      CHECK(!append(*log, batch_of(2)));
      CHECK(f.disk.contents(segment_in("/a/t-0", 0)) == other);
      CHECK(f.failed.size() == 1);
    }
  }
}

TEST_CASE("a read reports another file that has the name of the closed segment, and accepts a copy") {
  LogFixture f;
  const auto log = f.create();
  REQUIRE(append(*log, batch_of(2)));
  const std::string path = segment_in(f.dir, 0), original = f.disk.contents(path);
  f.disk.open_files().close_idle(SIZE_MAX);
  SUBCASE("of another size") { f.disk.put(path, batch_of(5).text()); }
  SUBCASE("of the same size") { f.disk.put(path, batch_of(2, kTime + 1).text()); }
  CHECK(!log->read(0, 1000, INT64_MAX, ReadLimit::kAtLeastOneBatch));
  std::vector<StalledWork> found;
  find_lost_records(*log, found);
  REQUIRE(found.size() == 1);
  CHECK(found[0].finding.message().contains(path + " is not the file that this server has closed"));

  f.disk.put(path, original);
  CHECK(read_bases(*log, 0) == std::vector<Offset>{0});
  CHECK(f.failures.empty());
}

TEST_CASE("real files: a broker changes nothing on a disk that is mounted over its log directory") {
  const TempDir temp;
  const std::string dir = temp.path + "/logs", disk = temp.path + "/disk";
  ManagerFixture f;
  f.fs = &posix_fs();
  const auto earlier = f.started({disk});
  for (const int partition : {0, 1}) REQUIRE(append(*make(*earlier, {"t", partition}), batch_of(2)));
  earlier->shutdown();
  const auto before = tree_contents(disk);

  const auto m = f.started({dir});
  const auto log = make(*m, {"t", 0});
  std::filesystem::rename(dir, temp.path + "/hidden");
  std::filesystem::rename(disk, dir);
  CHECK(!write_meta_properties(posix_fs(), {dir}, {1, "cluster"}, kTime));
  SUBCASE("an append") { CHECK(!append(*log, batch_of(2))); }
  SUBCASE("a creation") { CHECK(!m->get_or_create({"t", 2}, {}, kId, true)); }
  SUBCASE("a deletion") { static_cast<void>(m->remove({"t", 0})); }
  SUBCASE("a checkpoint") { m->write_checkpoints(); }
  SUBCASE("the periodic check") {
    m->schedule(Maintenance::kDiskSpace, at(kTime));
    CHECK(f.failed == std::vector{dir});
  }
  SUBCASE("a shutdown") {}
  m->shutdown();
  std::filesystem::rename(dir, disk);
  CHECK(tree_contents(disk) == before);
}

TEST_CASE("real files: a lock is not taken on a file that its previous owner has deleted") {
  const TempDir temp;
  const std::string path = temp.path + "/.lock";
  auto previous = posix_fs().lock(path).value();
  std::thread stopping([&] {
    std::this_thread::sleep_for(ms(30));  // the other lock() is probably waiting by then
    std::filesystem::remove(path);
    previous.reset();
  });
  auto lock = posix_fs().lock(path);
  stopping.join();
  if (!lock) lock = posix_fs().lock(path);  // a busy machine has delayed the thread beyond the wait
  CHECK(lock);
  CHECK(std::filesystem::exists(path));
}

TEST_CASE("real files: every operation fails in a locked directory that has been replaced") {
  const TempDir temp;
  FileSystem& fs = posix_fs();
  const std::string dir = temp.path + "/d", file = dir + "/f";
  REQUIRE(fs.create_directories(dir));
  auto lock = fs.lock(dir + "/.lock").value();
  REQUIRE(fs.remove(dir + "/.lock"));  // as a cleaner of /tmp does
  CHECK(fs.list(dir));

  std::filesystem::rename(dir, temp.path + "/away");
  CHECK(!fs.create_directories(dir + "/t-0"));
  std::filesystem::create_directories(file);
  const auto rejected = [](const auto& result) { return !result && is_replaced(result.error()); };
  CHECK(rejected(fs.open(dir + "/new", OpenMode::kTruncate)));
  CHECK(rejected(fs.rename(file, dir + "/g")));
  CHECK(rejected(fs.link_or_copy(file, dir + "/g")));
  CHECK(rejected(fs.remove(file)));
  CHECK(rejected(fs.remove_tree(file)));
  CHECK(rejected(fs.set_modified(file, 0)));
  CHECK(rejected(fs.sync_directory(dir)));
  CHECK(rejected(fs.sync_file_system(dir)));
  CHECK(rejected(fs.list(dir)));
  CHECK(explain("E", fs.stat(file).error()).text().contains(dir + " is no longer the directory"));
  CHECK(fs.create_directories(dir + "2"));
  lock.reset();
  CHECK(fs.stat(file));
}
