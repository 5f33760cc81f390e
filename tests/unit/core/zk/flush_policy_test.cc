// Tests when the transaction log is flushed: flushDelay, maxWriteQueuePollTime and maxBatchSize.
#include "core/zk/pipeline/flush_policy.h"

#include <doctest/doctest.h>

using namespace kz;
using namespace kz::zk;

namespace {

ZooConfig config(const std::string& text) {
  auto parsed = parse_zoo_config({"zoo.cfg", "dataDir=/d\nclientPort=1\n" + text, "", "", ""});
  REQUIRE(parsed.has_value());
  return *parsed;
}
TimePoint at(int64_t n) { return TimePoint{} + ms(1000 + n); }

}  // namespace

TEST_CASE("without flushDelay a flush is due immediately") {
  const FlushPolicy policy(config(""));
  CHECK(policy.due(1, at(5), at(4)) <= at(5));
  CHECK(policy.batch_max() == 1000);
  CHECK(FlushPolicy(config("maxBatchSize=0\n")).batch_max() == SIZE_MAX);
}

TEST_CASE("with flushDelay a flush waits for an idle period, a full batch or the delay") {
  const FlushPolicy policy(config("flushDelay=30\nmaxBatchSize=4\n"));
  CHECK(policy.due(1, at(5), at(0)) == at(15));   // idle for a third of the delay
  CHECK(policy.due(3, at(25), at(0)) == at(30));  // the delay counts from the last flush
  CHECK(policy.due(4, at(6), at(0)) <= at(6));
  CHECK(policy.due(1, at(500), at(0)) <= at(500));  // the last flush was long ago
  const FlushPolicy patient(config("flushDelay=30\nmaxWriteQueuePollTime=20\n"));
  CHECK(patient.due(1, at(5), at(0)) == at(25));
}
