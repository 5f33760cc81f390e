// Tests how the cleaner selects logs, offset ranges and segment groups (LogCleanerManager.scala @ 3.4.0).
#include "core/log_state/cleaning_plan.h"

#include <doctest/doctest.h>

using namespace kz;
using namespace kz::log_state;

namespace {

// Segments of 100 bytes at offsets 0, 10, 20, ... Their first timestamps are 1000, 2000, ... and their last are 500 ms
// later.
CleanableLog log_of(int segments) {
  CleanableLog log;
  for (int i = 0; i < segments; ++i)
    log.segments.push_back(
        {.base = 10 * i, .bytes = 100, .largest_timestamp = 1000 * i + 1500, .first_timestamp = 1000 * i + 1000});
  log.log_end = log.last_stable = 10 * segments;
  return log;
}

}  // namespace

TEST_CASE("the cleanable range ends before unstable or too recent segments") {
  struct Case {
    const char* what;
    std::optional<Offset> cleaned_to;
    Offset last_stable;
    int64_t min_lag_ms;
    Offset first_dirty, first_uncleanable;
    int64_t clean_bytes, dirty_bytes;
  };
  const Case cases[] = {
      {"never cleaned: all but the active segment", {}, 50, 0, 0, 40, 0, 400},
      {"cleaned to a boundary", 20, 50, 0, 20, 40, 200, 200},
      {"cleaned into a segment, which counts on both sides", 25, 50, 0, 20 + 5, 40, 300, 200},
      {"all is clean", 40, 50, 0, 40, 40, 400, 0},
      {"an open transaction in the third segment", 10, 25, 0, 10, 20, 100, 100},
      {"nothing is replicated", {}, 0, 0, 0, 0, 0, 0},
      {"an unstable offset in what is clean already", 30, 5, 0, 30, 30, 300, 0},
      {"records of the third segment are too young", {}, 50, 1600, 0, 20, 0, 200},
      {"the checkpoint is past the log end offset", 99, 50, 0, 0, 40, 0, 400},
  };
  for (const Case& c : cases) {
    INFO(c.what);
    CleanableLog log = log_of(5);
    log.last_stable = c.last_stable;
    log.min_lag_ms = c.min_lag_ms;
    const CleaningRange range = cleaning_range(log, c.cleaned_to, 5000);
    CHECK(range.first_dirty == c.first_dirty);
    CHECK(range.first_uncleanable == c.first_uncleanable);
    CHECK(range.clean_bytes == c.clean_bytes);
    CHECK(range.dirty_bytes == c.dirty_bytes);
    CHECK(range.checkpoint_invalid == (c.cleaned_to == 99));
  }
}

TEST_CASE("a checkpoint below the log start offset is reset to it") {
  CleanableLog log = log_of(5);
  log.log_start = 12;
  const CleaningRange range = cleaning_range(log, 3, 5000);
  CHECK(range.checkpoint_invalid);
  CHECK(range.first_dirty == 12);
}

TEST_CASE("a log needs cleaning above min.cleanable.dirty.ratio or after max.compaction.lag.ms") {
  CleanableLog log = log_of(5);
  log.min_dirty_ratio = 0.5;
  CHECK(!needs_cleaning(log, cleaning_range(log, 20, 5000)));  // exactly half
  CHECK(needs_cleaning(log, cleaning_range(log, 10, 5000)));
  log.max_lag_ms = 2001;
  CHECK(!needs_cleaning(log, cleaning_range(log, 20, 5000)));
  log.max_lag_ms = 1999;  // the first dirty record has timestamp 3000
  CHECK(needs_cleaning(log, cleaning_range(log, 20, 5000)));
  // The overdue records are in the active segment or above the last stable offset.
  log.last_stable = 15;
  CHECK(!needs_cleaning(log, cleaning_range(log, 20, 5000)));
  log.min_dirty_ratio = 0;
  CHECK(!needs_cleaning(log, cleaning_range(log, 40, 5000)));
}

TEST_CASE("segments are grouped within the limits on size, index size and relative offset") {
  const auto groups = [](std::vector<SegmentSummary> s, Offset end = 1000) { return group_segments(s, 100, 80, end); };
  using Sizes = std::vector<size_t>;
  CHECK(groups({}) == Sizes{});
  CHECK(groups({{0, 40}, {10, 40}, {20, 20}, {30, 1}, {40, 99}}) == Sizes{3, 2});
  CHECK(groups({{0, 500}, {10, 500}}) == Sizes{1, 1});
  CHECK(groups({{0, 1, 50}, {10, 1, 50}, {20, 1, 30, 80}, {30, 1, 0, 1}}) == Sizes{1, 2, 1});
  constexpr Offset kFar = Offset{INT32_MAX} + 1;
  CHECK(groups({{0, 1}, {10, 1}}, kFar) == Sizes{2});
  CHECK(groups({{0, 1}, {10, 1}}, kFar + 1) == Sizes{1, 1});
  CHECK(groups({{0, 1}, {10, 1}, {kFar + 1, 1}}) == Sizes{1, 2});
  CHECK(groups({{0, 1}, {10, 0}}, kFar + 1) == Sizes{2});  // an empty segment needs no relative offset
}
