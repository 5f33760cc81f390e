// Tests the open file cache and the behavior when file descriptors run out.
#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <filesystem>

#include "core/base/file_descriptor_budget.h"
#include "storage/file_descriptor_reserve.h"
#include "storage/kafka/log_manager.h"
#include "storage/kafka/names.h"
#include "storage/open_files.h"
#include "tests/unit/storage/kafka/log_fixture.h"
#include "tests/unit/temp_dir.h"

using namespace kz;
using namespace kz::test;
using namespace kz::storage;

namespace {

size_t open_descriptors() {
  const auto all = std::filesystem::directory_iterator("/proc/self/fd");
  return static_cast<size_t>(std::distance(begin(all), end(all)));
}

struct Directory : TempDir {
  std::unique_ptr<LogManager> manager(FileSystem& fs) const {
    LogManagerOptions options;
    options.dirs = {path};
    options.background = false;
    auto m = std::make_unique<LogManager>(fs, options);
    REQUIRE(m->open());
    REQUIRE(m->load());
    return m;
  }
};

// Exhausts the process's file descriptors for its lifetime.
struct NoDescriptors {
  NoDescriptors() {
    ::getrlimit(RLIMIT_NOFILE, &before);
    rlimit few = before;
    few.rlim_cur = std::min<rlim_t>(before.rlim_cur, 512);
    REQUIRE(::setrlimit(RLIMIT_NOFILE, &few) == 0);
    for (int fd = ::open("/dev/null", O_RDONLY); fd >= 0; fd = ::dup(taken.front())) taken.push_back(fd);
    REQUIRE(errno == EMFILE);
  }
  ~NoDescriptors() {
    for (const int fd : taken) ::close(fd);
    ::setrlimit(RLIMIT_NOFILE, &before);
  }
  rlimit before{};
  std::vector<int> taken;
};

}  // namespace

TEST_CASE("idle files over the limit are closed and reopened on demand") {
  sim::SimDisk disk(1);
  disk.open_files().set_limit(4);
  std::vector<std::unique_ptr<CachedFile>> files;
  for (int i = 0; i < 20; ++i) {
    files.push_back(std::make_unique<CachedFile>(disk, "/" + std::to_string(i), OpenMode::kCreate));
    REQUIRE(files.back()->pwrite(as_bytes(std::to_string(i)), 0));
    // A frequently used file stays open.
    REQUIRE(files.front()->size());
    CHECK(disk.open_files().count() <= 4);
  }
  const int64_t before = disk.operations();
  REQUIRE(files.front()->size());
  CHECK(disk.operations() <= before + 1);
  for (int i = 0; i < 20; ++i) {
    std::string text(2, ' ');
    const auto got = files[static_cast<size_t>(i)]->pread(std::as_writable_bytes(std::span(text)), 0);
    REQUIRE(got);
    CHECK(text.substr(0, *got) == std::to_string(i));
    REQUIRE(files[static_cast<size_t>(i)]->sync());
  }
  const auto held = files[3]->pin();
  REQUIRE(held);
  REQUIRE(disk.rename("/3", "/three"));
  files[3]->on_renamed("/three");
  CHECK(disk.open_files().close_idle(100) == 4);
  CHECK(disk.open_files().count() == 0);
  CHECK((*held)->size() == 1);
  CHECK(files[3]->size() == 1);
  files.clear();
  CHECK(disk.open_files().count() == 0);
}

TEST_CASE("idle partitions hold no file descriptors") {
  const Directory dir;
  auto m = dir.manager(posix_fs());
  const size_t before = open_descriptors();
  for (int32_t p = 0; p < 100; ++p) REQUIRE(m->get_or_create({"t", p}, {}, kafka::Uuid{}, true));
  CHECK(open_descriptors() <= before + 2);
  REQUIRE(append(*m->find_log({"t", 7}), batch_of(1)));
  m->shutdown();
}

TEST_CASE("the file descriptor reserve keeps logs writable when descriptors run out") {
  const Directory dir;
  auto m = dir.manager(posix_fs());
  file_descriptor_reserve().fill(8);
  int failed = 0;
  m->on_directory_failed = [&](const std::string&, const std::string&) { ++failed; };
  for (int32_t p = 0; p < 20; ++p) REQUIRE(m->get_or_create({"t", p}, {}, kafka::Uuid{}, true));
  {
    const NoDescriptors none;
    REQUIRE(posix_fs().list(dir.path));
    for (int32_t p = 0; p < 20; ++p) {
      const auto log = m->find_log({"t", p});
      REQUIRE(append(*log, batch_of(1)));
      log->set_high_watermark(1);
      REQUIRE(log->flush());
    }
    m->write_checkpoints();
    REQUIRE(m->get_or_create({"u", 0}, {}, kafka::Uuid{}, true));
    CHECK(std::filesystem::file_size(dir.path + "/replication-offset-checkpoint") > 20);
  }
  CHECK(failed == 0);
  m->shutdown();
  m.reset();
  CHECK(file_descriptor_reserve().held() == 8);
  file_descriptor_reserve().fill(0);
}

TEST_CASE("a read skipped for lack of file descriptors succeeds once they are available") {
  const Directory dir;
  auto m = dir.manager(posix_fs());
  REQUIRE(m->get_or_create({"t", 0}, {}, kafka::Uuid{}, true));
  const auto log = m->find_log({"t", 0});
  REQUIRE(append(*log, batch_of(1)));
  const int64_t limit = file_descriptor_budget().limit();
  posix_fs().open_files().close_idle(SIZE_MAX);
  {
    NoDescriptors none;
    ::close(none.taken.back());
    file_descriptor_budget().set_limit(none.taken.back());
    none.taken.pop_back();
    CHECK(log->read(0, 1000, 1, ReadLimit::kStrict).value().records.empty());
  }
  CHECK_FALSE(log->read(0, 1000, 1, ReadLimit::kStrict).value().records.empty());
  file_descriptor_budget().set_limit(limit);
  m->shutdown();
}

TEST_CASE("after one wait for a file descriptor times out further opens fail immediately") {
  const Directory dir;
  const auto waits = [] {
    rusage used{};
    ::getrusage(RUSAGE_THREAD, &used);
    return used.ru_nvcsw;
  };
  posix_fs().open_files().close_idle(SIZE_MAX);
  constexpr int kFiles = 100;
  int opened = 0;
  const auto before = waits();
  {
    const NoDescriptors none;
    for (int i = 0; i < kFiles; ++i) opened += posix_fs().open(dir.path + "/f", OpenMode::kCreate).has_value();
  }
  CHECK(opened == 0);
  CHECK(waits() - before < kFiles);
}

TEST_CASE("an append without a free file descriptor is rejected and can be retried") {
  LogFixture f;
  f.config.segment_bytes = static_cast<int64_t>(batch_of(1).size());
  auto log = f.create();
  REQUIRE(append(*log, batch_of(1)));
  f.disk.open_files().close_idle(SIZE_MAX);  // only opening a file can fail this way, and a failed sync is fatal
  f.disk.fail_paths("/data", Errc::kTooManyOpenFiles, EMFILE);
  CHECK(append(*log, batch_of(1)).error().code == kafka::ErrorCode::kKafkaStorageError);  // would roll
  CHECK(!log->flush());
  CHECK(f.failures.empty());
  CHECK(!log->offline());
  f.disk.fail_paths("");
  REQUIRE(append(*log, batch_of(1)));
  CHECK(log->flush());
  CHECK(log->recovery_point() == 2);
  CHECK(read_bases(*log, 0) == std::vector<Offset>{0});
}

TEST_CASE("a full truncation without a free file descriptor keeps all records and can be retried") {
  for (const Offset start : {0, 1, 9}) {
    CAPTURE(start);
    LogFixture f;
    f.config.segment_bytes = static_cast<int64_t>(batch_of(1).size());
    auto log = f.create();
    for (int i = 0; i < 3; ++i) REQUIRE(append(*log, batch_of(1)));
    f.disk.fail_paths(storage::segment_file_name(start, ""), Errc::kTooManyOpenFiles, EMFILE);
    CHECK(restart(*log, start).error().code == Errc::kTooManyOpenFiles);
    f.disk.fail_paths("");
    CHECK(f.failures.empty());
    CHECK(log->log_end_offset() == 3);
    for (Offset at = 0; at < 3; ++at) CHECK(read_bases(*log, at) == std::vector<Offset>{at});
    REQUIRE(restart(*log, start));
    CHECK(log->log_start_offset() == start);
    REQUIRE(append(*log, batch_of(1), 101));
    CHECK(read_bases(*log, start) == std::vector<Offset>{start});
  }
}
