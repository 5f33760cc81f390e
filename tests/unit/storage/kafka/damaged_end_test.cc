// After a clean shutdown only the end of a log is checked. Corruption there triggers recovery of the last segment.
#include "tests/unit/storage/kafka/log_fixture.h"

using namespace kz;
using namespace kz::test;

TEST_CASE("a corrupt last batch header is truncated even after a clean shutdown") {
  struct BitFlip {
    size_t position;  // in the last batch
    int bit;
  };
  for (const BitFlip flip :
       {BitFlip{6, 1}, BitFlip{1, 4}, BitFlip{16, 2}}) {  // offsets too low and too high; the magic
    CAPTURE(flip.position);
    LogFixture f;
    const size_t size = batch_of(2).size();
    {
      const auto log = f.create();
      REQUIRE(restart(*log, 1000));
      for (int i = 0; i < 3; ++i) REQUIRE(append(*log, batch_of(2), 101));
      REQUIRE(log->close());
    }
    f.disk.flip_bit("/data/t-0/00000000000000001000.log", static_cast<int64_t>(2 * size + flip.position), flip.bit);
    const auto log = f.load(true, 1006);
    CHECK(log->log_end_offset() == 1004);
    CHECK(read_bases(*log, 1000) == std::vector<Offset>{1000, 1002});
    CHECK(append(*log, batch_of(1), 102)->first_offset == 1004);
  }
}

TEST_CASE("a partial last batch is truncated even after a clean shutdown") {
  const size_t size = batch_of(2).size();
  for (const size_t kept : {size_t{1}, size_t{40}, size - 1}) {
    CAPTURE(kept);
    LogFixture f;
    {
      const auto log = f.create();
      for (int i = 0; i < 3; ++i) REQUIRE(append(*log, batch_of(2), 101));
      REQUIRE(log->close());
    }
    const auto file = f.disk.open("/data/t-0/00000000000000000000.log", storage::OpenMode::kCreate);
    REQUIRE((*file)->truncate(static_cast<int64_t>(2 * size + kept)));
    const auto log = f.load(true, 6);
    CHECK(append(*log, batch_of(1), 102)->first_offset == 4);
    CHECK(read_bases(*log, 0) == std::vector<Offset>{0, 2, 4});
  }
}
