// Tests LogMove on two logs, without a LogManager. log_moves_test.cc tests whole moves and crashes during them.
#include "storage/kafka/log_move.h"
#include "tests/unit/storage/kafka/log_fixture.h"

using namespace kz;
using namespace kz::test;

namespace {

// The current replica has three batches of one record. The future replica is empty.
struct MoveJobFixture : LogFixture {
  MoveJobFixture() {
    current = create();
    for (int i = 0; i < 3; ++i) REQUIRE(append(*current, batch_of(1)));
    disk.put("/other/x", "");
    dir = "/other/t-0.1-future";
    future = create();
  }
  Result<bool> move(int64_t rest_max_bytes = INT32_MAX) {
    const auto promote = [this]() -> Result<std::string> {
      ++promotions;
      CHECK(future->recovery_point() == current->log_end_offset());
      KZ_RETURN_IF_ERROR(promotion_result);
      KZ_RETURN_IF_ERROR(disk.rename(dir, "/other/t-0"));
      return "/other/t-0";
    };
    const AsyncResult<Result<bool>> moved;
    current->local().jobs().submit(
        std::make_unique<storage::LogMove>(disk, *current, future, rest_max_bytes, at(kTime), promote, moved.take()));
    return moved.get();
  }

  std::shared_ptr<Log> current, future;
  Status promotion_result;
  int promotions = 0;
};

}  // namespace

TEST_CASE("move job: the current log continues with the files of the future replica") {
  MoveJobFixture f;
  f.disk.put(f.dir + "/00000000000000000000.log.deleted", "");
  CHECK(f.move().value());
  CHECK(f.current->dir() == "/other/t-0");
  CHECK(f.future->dir() == "/data/t-0");
  CHECK(f.future->local().is_closed_or_offline());
  CHECK(!f.disk.exists("/other/t-0/00000000000000000000.log.deleted"));
  REQUIRE(f.disk.remove_tree("/data/t-0"));
  REQUIRE(append(*f.current, batch_of(1)));
  CHECK(read_bases(*f.current, 0) == std::vector<Offset>{0, 1, 2, 3});
}

TEST_CASE("move job: a future replica that is far behind or has diverged is not promoted") {
  MoveJobFixture f;
  SUBCASE("behind") { CHECK(!f.move(static_cast<int64_t>(2 * batch_of(1).size())).value()); }
  SUBCASE("diverged") {
    REQUIRE(follow(*f.future, batch_of(5, kTime, {.base_offset = 0, .leader_epoch = 0}), -1));
    CHECK(!f.move().value());
  }
  CHECK(f.promotions == 0);
  CHECK(f.current->dir() == "/data/t-0");
}

TEST_CASE("move job: a failed promotion leaves both logs usable") {
  MoveJobFixture f;
  f.promotion_result = fail(Errc::kDiskFull, "rename");
  CHECK(f.move().error().code == Errc::kDiskFull);
  CHECK(f.current->dir() == "/data/t-0");
  REQUIRE(append(*f.current, batch_of(1)));
  f.promotion_result = {};
  CHECK(f.move().value());
  CHECK(read_bases(*f.current, 0) == std::vector<Offset>{0, 1, 2, 3});
}

TEST_CASE("move job: closing either log cancels the move") {
  MoveJobFixture f;
  SUBCASE("current") { REQUIRE(f.current->close()); }
  SUBCASE("future") { REQUIRE(f.future->close()); }
  CHECK(f.move().error().code == Errc::kCancelled);
  CHECK(f.promotions == 0);
}
