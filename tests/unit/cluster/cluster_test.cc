// Whole simulated Kafka clusters: a bounded number of seeds, and exact replay. `kz_sim --cluster --runs M` runs more.
#include <doctest/doctest.h>

#include "tests/sim/cluster/cluster_sim.h"
#include "tests/sim/cluster/planted_bugs.h"
#include "tests/sim/lib/effort.h"

using namespace kz;
using namespace kz::sim;

TEST_CASE("a broker that nobody disturbs takes a producer's records") {
  ClusterScenario s;
  s.brokers = 1;
  s.producers = 1;
  s.fault_per_second = 0;
  ClusterSim sim(1, s);
  const auto broken = sim.run();
  CHECK_MESSAGE(!broken, broken.value_or(""));
  CHECK(sim.acknowledged() > 100);
}

TEST_CASE("brokers and producers keep every promise under faults") {
  size_t acknowledged = 0;
  size_t elections = 0;
  for (uint64_t seed = 1; seed <= seeds(60); ++seed) {
    ClusterSim sim(seed, ClusterScenario::drawn(seed));
    const auto broken = sim.run();
    CHECK_MESSAGE(!broken, "seed " << seed << ": " << broken.value_or(""));
    acknowledged += sim.acknowledged();
    elections += sim.elections();
  }
  // The runs did something: what nobody did proves nothing.
  CHECK(acknowledged > seeds(60) * 100);
  CHECK(elections > seeds(60) * 3);
}

TEST_CASE("of a transaction all partitions have everything or nothing, whatever fails") {
  size_t transactions = 0;
  for (uint64_t seed = 1; seed <= seeds(40); ++seed) {
    ClusterSim sim(seed, ClusterScenario::drawn_with_transactions(seed));
    const auto broken = sim.run();
    CHECK_MESSAGE(!broken, "seed " << seed << ": " << broken.value_or(""));
    transactions += sim.transactions();
  }
  CHECK(transactions > seeds(40) * 20);
}

TEST_CASE("committed offsets never go back, whatever fails") {
  size_t offsets = 0;
  for (uint64_t seed = 1; seed <= seeds(30); ++seed) {
    ClusterScenario scenario = ClusterScenario::drawn(seed);
    scenario.groups = 2;
    scenario.cut_links = seed % 2 == 0;
    ClusterSim sim(seed, scenario);
    const auto broken = sim.run();
    CHECK_MESSAGE(!broken, "seed " << seed << ": " << broken.value_or(""));
    offsets += sim.committed_offsets();
  }
  CHECK(offsets > seeds(30) * 50);
}

TEST_CASE("brokers that are cut off from each other alone keep every promise") {
  size_t cut = 0;
  for (uint64_t seed = 1; seed <= seeds(20); ++seed) {
    ClusterScenario scenario = ClusterScenario::drawn(seed);
    scenario.cut_links = true;
    ClusterSim sim(seed, scenario);
    const auto broken = sim.run();
    CHECK_MESSAGE(!broken, "seed " << seed << ": " << broken.value_or(""));
    cut += sim.links_cut();
  }
  CHECK((cut > 20 || kSanitized));  // its few seeds have few faults
}

TEST_CASE("brokers that restart with a lost tail, an empty disk or an old one lose nothing that is committed") {
  size_t restarts = 0;
  size_t without_verdict = 0;
  for (uint64_t seed = 1; seed <= seeds(40); ++seed) {
    ClusterScenario scenario = seed % 4 ? ClusterScenario::drawn(seed) : ClusterScenario::drawn_with_transactions(seed);
    scenario.lossy_restarts = true;
    ClusterSim sim(seed, scenario);
    const auto broken = sim.run();
    CHECK_MESSAGE(!broken, "seed " << seed << ": " << broken.value_or(""));
    restarts += sim.lossy_restarts();
    without_verdict += sim.beyond_guarantee() ? 1 : 0;
  }
  CHECK((restarts > 40 || kSanitized));
  CHECK(without_verdict < 10);
}

TEST_CASE("replicas that move between log directories keep every promise under faults") {
  size_t moved = 0;
  for (uint64_t seed = 1; seed <= seeds(25); ++seed) {
    ClusterScenario scenario = ClusterScenario::drawn(seed);
    scenario.log_dirs = 2;
    ClusterSim sim(seed, scenario);
    const auto broken = sim.run();
    CHECK_MESSAGE(!broken, "seed " << seed << ": " << broken.value_or(""));
    moved += sim.moved();
  }
  CHECK(moved > seeds(25) * 5);
}

TEST_CASE("compaction leaves the last value of each key, and no producer's last batch can come twice") {
  size_t compacted = 0;
  for (uint64_t seed = 1; seed <= seeds(20); ++seed) {
    ClusterScenario scenario = ClusterScenario::drawn(seed);
    scenario.overwrite();
    ClusterSim sim(seed, scenario);
    const auto broken = sim.run();
    CHECK_MESSAGE(!broken, "seed " << seed << ": " << broken.value_or(""));
    compacted += sim.compacted();
  }
  CHECK(compacted > seeds(20) * 100);
}

TEST_CASE("a controller tells of its own change although ZooKeeper's answer to it was lost") {
  for (const uint64_t seed : {2211, 3797}) {
    ClusterSim sim(seed, ClusterScenario::drawn(seed));
    const auto broken = sim.run();
    CHECK_MESSAGE(!broken, "seed " << seed << ": " << broken.value_or(""));
  }
}

TEST_CASE("a seed of a whole cluster replays exactly") {
  std::string first;
  std::string second;
  for (std::string* out : {&first, &second}) {
    ClusterSim sim(3, ClusterScenario::drawn(3));
    sim.on_trace([out](const std::string& line) { *out += line + "\n"; }, true);
    sim.run();
  }
  CHECK(first == second);
  CHECK(first.find("LEADS") != std::string::npos);
}

TEST_CASE("every bug planted in a cluster is found within its number of seeds" * doctest::skip(kSanitized)) {
  for (const ClusterBug& bug : cluster_bugs()) {
    uint64_t found = 0;
    for (uint64_t seed = 1; seed <= bug.seeds && found == 0; ++seed) {
      ClusterScenario s = ClusterScenario::drawn(seed);
      bug.plant(s);
      if (ClusterSim(seed, s).run()) found = seed;
    }
    CHECK_MESSAGE(found > 0, bug.name << " is not found within " << bug.seeds << " seeds");
  }
}
