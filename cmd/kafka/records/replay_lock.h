// ReplayLock keeps the replays of one partition apart, also on different hosts: each replica can have set the same
// records aside. The holder is the only member of a consumer group, so the lock ends soon after its process.
#pragma once
#include <expected>
#include <memory>

#include "cmd/kafka/records/record_source.h"
#include "cmd/tool/tool.h"

namespace kz::cmd {

class ReplayLock {
 public:
  // Fails if another replay of the partition is running. If the group cannot be used, for example because its
  // coordinator is offline too, it says so and succeeds.
  Done take(Tool& tool, const TopicPartition& tp);
  ~ReplayLock();

 private:
  bool await_membership();

  std::unique_ptr<RecordSource> member_;
};

}  // namespace kz::cmd
