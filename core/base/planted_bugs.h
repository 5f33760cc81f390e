// Known bugs that the simulator of clusters must find (tests/sim/cluster). Tests alone set them, before a broker runs.
#pragma once

namespace kz::broker {

struct PlantedBugs {
  bool truncate_to_high_watermark = false;  // a new follower does, instead of asking by epoch (before KIP-101)
  bool commit_before_isr = false;           // the high watermark does not wait for those in sync
  bool accept_stale_controller = false;     // orders of a former controller are carried out
  bool append_after_resigning = false;      // a replica that follows goes on taking records of clients
  bool ignore_isr_version = false;          // a controller records an ISR that was made from an older one
  bool commit_with_recorded_isr = false;    // who is about to join the ISR, perhaps recorded already, does not count
  bool forget_fence = false;                // a new transactional producer gets the epoch of the one before
  bool skip_marker = false;                 // one partition of a transaction never hears of its end
  bool expose_undecided = false;            // readers of committed records get those of open transactions
  bool forget_producers = false;            // the cleaner takes a live producer's last batch away
  bool load_to_high_watermark = false;      // a new coordinator does not read the newest records of its topic
  bool skip_restart_fence = false;          // a restarted broker keeps the roles that no controller took from it
};
inline constinit PlantedBugs planted_bugs;

}  // namespace kz::broker
