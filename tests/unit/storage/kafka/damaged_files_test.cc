// Tests files that were damaged, or that an operator has changed, while the broker was stopped or running.
#include <algorithm>
#include <cerrno>

#include "storage/file_error.h"
#include "storage/kafka/names.h"
#include "storage/kafka/stalled_work.h"
#include "tests/unit/storage/kafka/cleaner_fixture.h"
#include "tests/unit/storage/kafka/manager_fixture.h"

using namespace kz;
using namespace kz::test;
using namespace kz::storage;

namespace {

// A log after a clean shutdown. Its segments at the offsets 0, 10 and 20 have five batches of two records each.
struct StoppedLog : LogFixture {
  StoppedLog() {
    config.index_interval_bytes = 1;
    config.segment_bytes = 5 * batch_bytes;
    const auto log = create();
    for (int i = 0; i < 15; ++i) REQUIRE(append(*log, batch_of(2, kTime + 10 * i), i / 4));
    REQUIRE(log->close());
  }
  std::string file(Offset base, std::string_view suffix = kLogSuffix) const {
    return dir + "/" + segment_file_name(base, suffix);
  }
  std::shared_ptr<Log> start() {
    const auto log = load(true, 30);
    log->set_high_watermark(log->log_end_offset());
    disk.open_files().close_idle(SIZE_MAX);
    return log;
  }
  const int64_t batch_bytes = std::ssize(batch_of(2).bytes());
};

}  // namespace

TEST_CASE("startup deletes only the directories that a broker has renamed for deletion") {
  ManagerFixture f;
  for (const char* name : {"t-0.0123abcd-delete", "do-not-delete", "t-0-delete"})
    f.disk.put(std::string("/a/") + name + "/file", "x");
  f.started()->remove_due(INT64_MAX);
  CHECK(!f.disk.present("/a/t-0.0123abcd-delete"));
  CHECK(f.disk.present("/a/do-not-delete/file"));
  CHECK(f.disk.present("/a/t-0-delete/file"));
}

TEST_CASE("no offset in a checkpoint or a file name aborts the broker") {
  for (const Offset offset : {INT64_MIN, Offset{-1}, INT64_MAX - 1, INT64_MAX}) {
    for (const bool clean : {false, true}) {
      CAPTURE(offset);
      LogFixture f;
      f.disk.put(f.dir + "/5.log", "not a segment");
      f.disk.put(f.dir + "/5.snapshot", "not a snapshot");
      const auto log = f.load(clean, offset, offset);
      CHECK(log->log_start_offset() == std::max<Offset>(offset, 0));
      CHECK(append(*log, batch_of(2)).has_value() == (offset < 0));
      CHECK(log->close());
      CHECK(f.load(clean)->log_end_offset() == (offset < 0 ? 2 : offset));
      CHECK(f.disk.present(f.dir + "/5.log"));
      CHECK(f.failures.empty());
    }
  }
}

TEST_CASE("a storage error names its file, and its remedy fits its cause") {
  const Error missing = posix_fs().open("/nonexistent/0.log", OpenMode::kRead).error();
  REQUIRE(!posix_fs().remove("/nonexistent/cleanup"));
  // An error that cannot be undone becomes kIo, but keeps its cause.
  CHECK(
      explain("Error", as_fatal(missing)).text().starts_with("Error: open /nonexistent/0.log: not found; check that"));
  CHECK(explain("Error", {Errc::kPermission, "open", EACCES}).remedy.contains("owner"));
  CHECK(explain("Error", {Errc::kPermission, "open", EROFS}).remedy.contains("mount"));
  CHECK(explain("Error", {Errc::kIo, "fdatasync", ENOSPC}).remedy == "free up disk space");
}
