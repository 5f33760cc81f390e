// Switches for known bugs, which show that the simulators (tests/sim) can find them.
// They exist only in builds with KZ_PLANTED_BUGS. In all other builds they are compile-time false.
// Thread rule: the simulator sets them before it starts a server.
#pragma once

namespace kz {

struct PlantedBugs {
  // Kafka
  bool truncate_to_high_watermark = false;  // a new follower ignores leader epochs, as before KIP-101
  bool commit_before_isr = false;           // the high watermark does not wait for the ISR
  bool accept_stale_controller = false;     // a broker applies control requests of a former controller
  bool append_after_resigning = false;      // a follower still accepts produce requests
  bool ignore_isr_version = false;          // the controller accepts an AlterPartition with a stale partition epoch
  bool commit_with_recorded_isr = false;    // the high watermark uses the committed ISR instead of the maximal ISR
  bool forget_fence = false;                // InitProducerId does not bump the producer epoch
  bool skip_marker = false;                 // one partition of a transaction gets no marker
  bool skip_verification = false;           // a leader appends transactional batches unverified, as before KIP-890
  bool expose_undecided = false;            // read_committed consumers get records of open transactions
  bool forget_producers = false;            // the cleaner removes the last batch of an active producer
  bool load_to_high_watermark = false;      // a new coordinator skips the records above the high watermark
  bool assign_unreleased = false;           // a consumer gets a partition before its previous owner has released it
  bool skip_restart_fence = false;          // a restarted broker keeps its leaderships and stays in its ISRs
  bool keep_torn_batch = false;             // the part of a batch that a failed write stored stays in the segment
  bool follower_skips_flush = false;        // a follower ignores flush.messages
  bool judge_gaps_by_policy = false;        // recovery takes any gap in a log that is not compacted now for a lost tail
  bool overlook_lost_logs = false;          // a replica without its disk counts as one that has an empty log
  bool elect_without_comparing = false;     // after an outage, the first ISR member leads whatever its log holds

  // ZooKeeper
  bool order_votes_by_id = false;      // leader election compares server ids before zxids
  bool accept_stale_epoch = false;     // a learner follows a leader whose epoch is below its accepted epoch
  bool skip_trunc = false;             // a leader sends DIFF instead of TRUNC
  bool ack_before_sync = false;        // a follower acknowledges proposals before they are durable
  bool commit_without_quorum = false;  // a leader commits without waiting for acks
};

#if KZ_PLANTED_BUGS
inline constinit PlantedBugs planted_bugs;

// Enables bugs for the lifetime of this object.
class ScopedPlantedBugs {
 public:
  explicit ScopedPlantedBugs(const PlantedBugs& bugs) { planted_bugs = bugs; }
  ~ScopedPlantedBugs() { planted_bugs = {}; }
  ScopedPlantedBugs(const ScopedPlantedBugs&) = delete;
  ScopedPlantedBugs& operator=(const ScopedPlantedBugs&) = delete;
};
#else
inline constexpr PlantedBugs planted_bugs;
#endif

}  // namespace kz
