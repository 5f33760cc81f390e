#include "tests/sim/ensemble/planted_bugs.h"

namespace kz::sim {
namespace {

// Any change of behaviour draws other runs: the seeds are as many as make a miss of all of them a matter of one in a
// thousand commits, at the rate at which single runs find the bug.
constexpr PlantedBug kBugs[] = {
    // It takes a majority without power in the moment between the acknowledgement and the sync.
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
    // It takes leaders that die right after they chose an epoch, twice the same one.
    {"accept-stale-epoch", 300,
     [](EnsembleScenario& s) {
       s.bugs.accept_stale_epoch = true;
       s.churn = true;
       s.fault_per_second = 1;
       s.duration = ms(25000);
     }},
};

}  // namespace

std::span<const PlantedBug> planted_bugs() { return kBugs; }

}  // namespace kz::sim
