// Coordinators also load state that an older broker wrote in message format v0 or v1.
#include "core/broker/coordinator_runtime/coordinator_log.h"

#include <doctest/doctest.h>

#include "core/kafka/record/builder.h"
#include "core/kafka/record/legacy.h"
#include "storage/kafka/log.h"
#include "storage/kafka/recovery.h"
#include "tests/sim/lib/sim_disk.h"
#include "tests/unit/core/broker/api/fake_log.h"

namespace kz::broker {

TEST_CASE("legacy messages and record batches are loaded in offset order") {
  sim::SimDisk disk(1);
  const auto environment = std::make_shared<storage::LogEnvironment>();
  environment->fs = &disk;
  auto state = storage::create_log(disk, "/data/__consumer_offsets-0", {"__consumer_offsets", 0}, 0, 86'400'000);
  REQUIRE(state);
  const auto log = std::make_shared<storage::Log>(std::move(*state), environment, LogConfig{});
  Buffer set;
  kafka::write_legacy(set, 1, 0, 5, false, as_bytes("a"), as_bytes("1"));
  kafka::write_legacy(set, 1, 1, 5, false, as_bytes("b"), std::nullopt);
  kafka::BatchBuilder batch(kafka::BatchOptions{.base_offset = 2});
  batch.append(5, as_bytes("c"), as_bytes("3"));
  set.raw(batch.finish().bytes());
  log->append_as_follower(set.to_slice(), 1, Now{}, [](AppendResult result) { REQUIRE(result); });
  REQUIRE(log->log_end_offset() == 3);
  log->set_high_watermark(3);

  test::FakeStore store;
  ReplicaManager replicas(1, store, ms(1000), QuotaWindow{});
  CoordinatorLog topic("__consumer_offsets", 1, replicas);
  const auto elected = topic.on_election({{std::make_shared<Partition>(1, log->topic_partition(), log)}, {}});
  std::string seen;
  size_t skipped = 0;
  // One batch at a time.
  CHECK(topic.load_records(elected.at(0), 1, skipped, [&](const kafka::BatchView& of, const kafka::RecordView& record) {
    CHECK(!of.control());
    CHECK(of.base_offset() == record.offset);
    seen += std::to_string(record.offset) + std::string(as_text(record.key)) + (record.has_value ? "=" : "-");
  }));
  CHECK(seen == "0a=1b-2c=");
  CHECK(skipped == 0);
}

}  // namespace kz::broker
