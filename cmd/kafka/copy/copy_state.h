// What `kz copy` stores about a job in the destination cluster. Pure functions.
//
// The records of kCopyStateTopic have these keys, and each value is a JSON array of integers:
//   JOB/claim          []. A run commits it first, which ends the transactions of all other runs.
//   JOB/times          [since, until] in milliseconds, as the first run understood them; -1 if not given.
//                      It precedes all that follows and is never replaced, so its absence shows a loss of records.
//   JOB/no-runs        []. Some records were copied within a cluster or with --repartition, and have no runs.
//   JOB/written        [count] of the records that the destination has from this job.
//   JOB/position/P     [offset]: the records of partition P before it have been copied or filtered out.
//   JOB/runs/P/OFFSET  source, destination and length of each run. The two offsets count from the previous run's.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"

namespace kz::cmd {

inline constexpr const char* kCopyStateTopic = "_kz_copy";
inline constexpr const char* kCopyTransactionPrefix = "kz-copy-";

// Returns JOB for the words that tell one job from another.
std::string copy_job_name(const std::vector<std::string>& words);

std::string encode_copy_numbers(std::span<const int64_t> numbers);
std::optional<std::vector<int64_t>> decode_copy_numbers(std::string_view text);

// Records whose offsets are consecutive in both topics.
struct CopiedRun {
  Offset source = 0, destination = 0;
  int64_t length = 0;
};
void add_to_runs(std::vector<CopiedRun>& runs, Offset source, Offset destination);
std::vector<int64_t> numbers_of_runs(std::span<const CopiedRun> runs);
std::vector<CopiedRun> runs_of_numbers(std::span<const int64_t> numbers);

// Finds where a reader of the source continues in the copy. It takes the runs of one partition in any order.
class OffsetTranslation {
 public:
  explicit OffsetTranslation(Offset source) : source_(source) {}
  void add(const CopiedRun& run);
  // The copy of the first record from `source` on, or else the offset after the last copy. nullopt without runs.
  std::optional<Offset> destination() const { return first_unread_ ? first_unread_ : end_; }

 private:
  Offset source_;
  std::optional<Offset> first_unread_, end_;
};

}  // namespace kz::cmd
