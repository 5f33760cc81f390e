// Runs the ZAB simulator on a fixed set of seeds and checks that it finds the planted bugs. `make soak` runs more.
#include <doctest/doctest.h>

#include "core/base/planted_bugs.h"
#include "tests/sim/lib/effort.h"
#include "tests/sim/lib/zab_sim.h"

using namespace kz;
using namespace kz::sim;

TEST_CASE("atomic broadcast invariants hold under crashes, pauses and partitions") {
  for (uint64_t seed = 1; seed <= seeds(25); ++seed) {
    ZabSim sim(seed, ZabScenario::from_seed(seed));
    const auto violation = sim.run();
    CHECK_MESSAGE(!violation, "seed " << seed << ": " << violation.value_or(""));
    CHECK(sim.committed() > 0);
  }
}

TEST_CASE("atomic broadcast invariants hold during reconfigurations") {
  size_t reconfigs = 0;
  for (uint64_t seed = 1001; seed <= 1000 + seeds(60); ++seed) {
    ZabScenario s = ZabScenario::from_seed(seed);
    s.reconfig_share = 0.1;
    ZabSim sim(seed, s);
    const auto violation = sim.run();
    CHECK_MESSAGE(!violation, "seed " << seed << ": " << violation.value_or(""));
    reconfigs += sim.reconfigs();
  }
  CHECK(reconfigs > seeds(100));
}

TEST_CASE("a ZAB simulation is deterministic") {
  std::string first;
  std::string second;
  for (std::string* out : {&first, &second}) {
    ZabSim sim(7, ZabScenario::from_seed(7));
    sim.trace = [out](const std::string& line) { *out += line + "\n"; };
    sim.run();
  }
  CHECK(first == second);
  CHECK_FALSE(first.empty());
}

#if KZ_PLANTED_BUGS
namespace {

// Returns the first seed that finds the planted bug, or 0.
uint64_t found_after(const PlantedBugs& bugs, uint64_t seeds) {
  const ScopedPlantedBugs planted(bugs);
  for (uint64_t seed = 1; seed <= seeds; ++seed) {
    ZabSim sim(seed, ZabScenario::from_seed(seed));
    if (sim.run()) return seed;
  }
  return 0;
}

}  // namespace

// accept_stale_epoch is not planted here. It needs a leader that dies between two phases and a successor with fewer
// acceptors, which random runs rarely produce. learner_test.cc and ensemble_test.cc cover it.
TEST_CASE("planted bugs are found within 100 seeds" * doctest::test_suite("slow") * doctest::skip(kSanitized)) {
  CHECK(found_after({.ack_before_sync = true}, 100) > 0);
  CHECK(found_after({.order_votes_by_id = true}, 100) > 0);
  CHECK(found_after({.skip_trunc = true}, 100) > 0);
  CHECK(found_after({.commit_without_quorum = true}, 100) > 0);
}
#endif
