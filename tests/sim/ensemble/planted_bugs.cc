#include "tests/sim/ensemble/planted_bugs.h"

namespace kz::sim {
namespace {

// Any change in behavior changes the runs. Each seed count is chosen from the bug's detection rate, so that all seeds
// miss it in about one commit in a thousand.
constexpr PlantedBug kBugs[] = {
    // Requires a majority to lose power between the ACK and the fsync.
    {"ack-before-sync", 600,
     [](EnsembleScenario& s) {
       s.bugs.ack_before_sync = true;
       s.voters = 3;
       s.groups = s.weights = false;
       s.think = ms(2);
       s.fault_per_second = 5;
     }},
    {"vote-by-id-first", 150, [](EnsembleScenario& s) { s.bugs.order_votes_by_id = true; }},
    {"skip-trunc", 200, [](EnsembleScenario& s) { s.bugs.skip_trunc = true; }},
    {"commit-without-quorum", 100, [](EnsembleScenario& s) { s.bugs.commit_without_quorum = true; }},
    // Requires two leaders that choose the same epoch and die immediately afterward.
    {"accept-stale-epoch", 300,
     [](EnsembleScenario& s) {
       s.bugs.accept_stale_epoch = true;
       s.churn = true;
       s.fault_per_second = 1;
       s.duration = ms(25000);
     }},
};

}  // namespace

std::span<const PlantedBug> ensemble_bugs() { return kBugs; }

}  // namespace kz::sim
