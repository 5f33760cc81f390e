// Replica comparison in kz replica-verification. Expected values: ReplicaBuffer.verifyCheckSum @ 3.4.0.
#include "core/admin/partitions/replica_verification.h"

#include <doctest/doctest.h>

#include "core/kafka/record/builder.h"

namespace kz::admin {
namespace {

const TopicPartition kVerifiedPartition{"foo", 0};

// Builds a replica with consecutive batches of these values.
FetchedReplica replica_with(std::vector<std::vector<std::string>> batches, Offset high_watermark) {
  std::string bytes;
  Offset next = 0;
  for (const auto& values : batches) {
    kafka::BatchBuilder builder({.base_offset = next});
    for (const auto& v : values) builder.append(0, std::nullopt, as_bytes(v));
    const Slice batch = builder.finish();
    bytes.append(reinterpret_cast<const char*>(batch.bytes().data()), batch.size());
    next += static_cast<Offset>(values.size());
  }
  return {high_watermark, Slice::copy_of(bytes)};
}

TEST_CASE("replicas that agree") {
  const auto same = compare_replicas(
      kVerifiedPartition, 0, {{1, replica_with({{"a", "b"}, {"c"}}, 3)}, {2, replica_with({{"a", "b"}, {"c"}}, 3)}});
  CHECK(same.problems.empty());
  CHECK(same.next == 3);
  CHECK(same.lag == 0);
  const auto behind = compare_replicas(kVerifiedPartition, 0,
                                       {{1, replica_with({{"a", "b"}, {"c"}}, 3)}, {2, replica_with({{"a", "b"}}, 2)}});
  CHECK(behind.problems.empty());
  CHECK(behind.next == 2);
  CHECK(behind.lag == 1);
}

TEST_CASE("replicas that differ") {
  const auto changed =
      compare_replicas(kVerifiedPartition, 0, {{1, replica_with({{"a"}}, 1)}, {2, replica_with({{"b"}}, 1)}});
  REQUIRE(changed.problems.size() == 1);
  CHECK(changed.problems[0].starts_with("partition foo-0 has unmatched checksum at offset 0; replica 1's checksum "));
  CHECK(!changed.misaligned);
  const auto shifted =
      compare_replicas(kVerifiedPartition, 0, {{1, replica_with({{"a", "b"}}, 2)}, {2, replica_with({{"a"}}, 2)}});
  CHECK(shifted.problems ==
        std::vector<std::string>{"partition foo-0: replica 1's offset 1 doesn't match replica 2's offset 0"});
  CHECK(shifted.misaligned);
}

}  // namespace
}  // namespace kz::admin
