// Runs the ensemble simulator on a fixed set of seeds and checks that it finds the planted bugs. `make soak` runs more
// seeds.
#include <doctest/doctest.h>

#include "tests/sim/ensemble/ensemble_sim.h"
#include "tests/sim/ensemble/planted_bugs.h"
#include "tests/sim/lib/effort.h"

using namespace kz;
using namespace kz::sim;

TEST_CASE("ZooKeeper invariants hold under faults") {
  size_t acknowledged = 0, reads = 0, events = 0, sessions = 0;
  for (uint64_t seed = 1; seed <= seeds(150); ++seed) {
    EnsembleSim sim(seed, EnsembleScenario::from_seed(seed));
    const auto violation = sim.run();
    CHECK_MESSAGE(!violation, "seed " << seed << ": " << violation.value_or(""));
    acknowledged += sim.acknowledged();
    reads += sim.reads();
    events += sim.events();
    sessions += sim.sessions();
  }
  // Guard against runs that pass because nothing happened.
  CHECK(acknowledged > seeds(1000));
  CHECK(reads > seeds(1000));
  CHECK(events > seeds(50));
  CHECK(sessions > seeds(30));
}

TEST_CASE("an ensemble simulation is deterministic") {
  std::string first;
  std::string second;
  for (std::string* out : {&first, &second}) {
    EnsembleSim sim(3, EnsembleScenario::from_seed(3));
    sim.on_trace([out](const std::string& line) { *out += line + "\n"; });
    sim.run();
  }
  CHECK(first == second);
  CHECK(first.find("SERVING") != std::string::npos);
}

TEST_CASE("every planted bug is found within its number of seeds" * doctest::test_suite("slow") *
          doctest::skip(kSanitized)) {
  for (const PlantedBug& bug : ensemble_bugs()) {
    if (!searches_for_bug(bug.seeds)) continue;
    uint64_t found = 0;
    for (uint64_t seed = 1; seed <= bug.seeds && found == 0; ++seed) {
      EnsembleScenario s = EnsembleScenario::from_seed(seed);
      bug.plant(s);
      if (EnsembleSim(seed, s).run()) found = seed;
    }
    CHECK_MESSAGE(found > 0, bug.name << " is not found within " << bug.seeds << " seeds");
  }
}
