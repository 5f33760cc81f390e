// Tests duplicate detection beyond the cached batches. Producer state holds the last few batches and a snapshot holds
// one, so older retries are looked up in the log.
#include "tests/unit/storage/kafka/log_fixture.h"

using namespace kz;
using namespace kz::test;
using kafka::ErrorCode;

namespace {

constexpr int kSent = 7;

Slice sent(int number, int16_t epoch = 0) {
  return batch_of(2, kTime + number, {.producer_id = 5, .producer_epoch = epoch, .base_sequence = 2 * number});
}
// Interleaves one producer's batches with those of others across several segments. Returns their offsets.
std::vector<Offset> write_between_others(Log& log) {
  std::vector<Offset> out;
  for (int i = 0; i < kSent; ++i) {
    out.push_back(append(log, sent(i))->first_offset);
    for (int other = 0; other < 40; ++other)
      REQUIRE(append(log, batch_of(1, kTime, {.producer_id = 100 + other, .producer_epoch = 0, .base_sequence = i})));
  }
  return out;
}

}  // namespace

TEST_CASE("a retried batch is detected regardless of how many batches followed it") {
  LogFixture f;
  f.config.segment_bytes = 5000;
  auto log = f.create();
  const std::vector<Offset> offsets = write_between_others(*log);
  REQUIRE(log->segment_count() > 4);
  const Offset end = log->log_end_offset();
  SUBCASE("without a restart") {}
  SUBCASE("after a clean stop") {
    REQUIRE(log->close());
    log = f.load(true);
  }
  SUBCASE("after a crash") { log = f.load(false, end); }
  SUBCASE("after a truncation") {
    REQUIRE(append(*log, batch_of(1)));
    REQUIRE(truncate(*log, end));
  }
  for (const int i : {3, 0, 6, 4, 1}) {
    const auto again = append(*log, sent(i), 100);
    REQUIRE_MESSAGE(again, "batch " << i);
    CHECK(again->duplicate);
    CHECK(again->first_offset == offsets[static_cast<size_t>(i)]);
    CHECK(again->last_offset == offsets[static_cast<size_t>(i)] + 1);
  }
  const Slice never = batch_of(3, kTime, {.producer_id = 5, .producer_epoch = 0, .base_sequence = 2});
  CHECK(append(*log, never, 100).error().code == ErrorCode::kOutOfOrderSequenceNumber);
  CHECK(append(*log, sent(kSent + 1), 100).error().code == ErrorCode::kOutOfOrderSequenceNumber);
  CHECK(log->log_end_offset() == end);
  CHECK(append(*log, sent(kSent), 100)->first_offset == end);
}

TEST_CASE("batches from an older producer epoch are not treated as duplicates") {
  LogFixture f;
  auto log = f.create();
  for (int i = 0; i < 3; ++i) REQUIRE(append(*log, sent(i)));
  for (int i = 0; i < 2; ++i) REQUIRE(append(*log, sent(i, 1)));
  REQUIRE(log->close());
  log = f.load(true);
  CHECK(append(*log, sent(0, 1))->first_offset == 6);
  CHECK(append(*log, sent(1), 0).error().code == ErrorCode::kInvalidProducerEpoch);
}

TEST_CASE("a batch from before the producer's last marker is not a duplicate") {
  for (const bool restarted : {false, true}) {
    for (const int written_since : {0, 1, kSent}) {
      INFO("restarted: " << restarted << ", batches since the marker: " << written_since);
      LogFixture f;
      auto log = f.create();
      const auto send = [&](int sequence) {
        BatchOptions options{.producer_id = 5, .producer_epoch = 0, .base_sequence = sequence};
        options.transactional = true;
        return append(*log, batch_of(1, kTime, options));
      };
      for (int i = 0; i < kSent; ++i) REQUIRE(send(i));
      const Slice marker = kafka::build_end_txn_marker(0, kTime, 0, 5, 0, {kafka::ControlType::kAbort, 0});
      REQUIRE(append(*log, marker, 0, AppendOrigin::kCoordinator));
      for (int i = kSent; i < kSent + written_since; ++i) REQUIRE(send(i));
      if (restarted) {
        REQUIRE(log->close());
        log = f.load(true);
      }
      for (int i = 0; i < kSent; ++i) {
        const AppendResult reused = send(i);
        CHECK((!reused && reused.error().code == ErrorCode::kOutOfOrderSequenceNumber));
      }
      for (int i = kSent; i < kSent + written_since; ++i) {
        const AppendResult retried = send(i);
        CHECK((retried && retried->duplicate && retried->first_offset == i + 1));
      }
    }
  }
}

TEST_CASE("the log scan for a retried batch runs on a disk thread") {
  LogFixture f;
  auto log = f.create();
  for (int i = 0; i < 3; ++i) REQUIRE(append(*log, sent(i)));
  REQUIRE(log->close());
  std::vector<std::move_only_function<void()>> jobs;
  f.environment->job_pool = [&](std::move_only_function<void()> job) {
    jobs.push_back(std::move(job));
    return true;
  };
  log = f.load(true);
  std::vector<Offset> told;
  const auto done = [&](AppendResult r) { told.push_back(r ? r->first_offset : -1); };
  for (const int i : {0, 1, 3}) log->append_as_leader(sent(i), 0, AppendOrigin::kClient, 9, at(kTime), done);
  CHECK(told.empty());
  REQUIRE(jobs.size() == 1);
  jobs[0]();
  CHECK(told == std::vector<Offset>{0, 2, 6});
}
