// Runs the Kafka cluster simulator on a fixed set of seeds. `kz_sim --cluster --runs M` runs more.
#include <doctest/doctest.h>

#include "core/kafka/record/builder.h"
#include "tests/sim/cluster/cluster_sim.h"
#include "tests/sim/cluster/planted_bugs.h"
#include "tests/sim/lib/effort.h"

using namespace kz;
using namespace kz::sim;

TEST_CASE("a single broker acknowledges records without faults") {
  ClusterScenario s;
  s.brokers = s.replication_factor = 1;
  s.producers = 1;
  s.fault_per_second = 0;
  ClusterSim sim(1, s);
  const auto violation = sim.run();
  CHECK_MESSAGE(!violation, violation.value_or(""));
  CHECK(sim.acknowledged() > 100);
}

TEST_CASE("after an unclean election, the checker tells compacted records from a diverging tail") {
  ClusterScenario s;
  s.unclean = s.shared_keys = true;
  const auto accepts = [&](Offset offset, LeaderEpoch epoch) {
    Committed committed(s);
    const TopicPartition tp{kTopic, 0};
    const auto holds = [&](BrokerId broker, LeaderEpoch leads_in, Offset at, LeaderEpoch written_in) {
      kafka::BatchBuilder batch({.base_offset = at, .leader_epoch = written_in});
      batch.append(0, as_bytes("key"), as_bytes("value"));
      committed.holds(broker, leads_in, tp, batch.finish().bytes());
    };
    committed.leads(1, tp, 1, {.held = 0, .last_epoch = 0, .end = 5});
    holds(1, 1, 9, 1);  // all that its cleaner has left
    committed.leads(0, tp, 2, {.held = 10, .last_epoch = 1, .end = 10});
    REQUIRE(!committed.violation());
    holds(0, 2, offset, epoch);
    return !committed.violation();
  };
  CHECK(accepts(4, 0));
  CHECK(accepts(5, 1));
  CHECK_FALSE(accepts(5, 0));
  CHECK_FALSE(accepts(5, 2));
  CHECK_FALSE(accepts(9, 0));
}

TEST_CASE("replication invariants hold under faults") {
  size_t acknowledged = 0;
  size_t elections = 0;
  size_t outages = 0, disk_faults = 0, operations = 0;
  for (uint64_t seed = 1; seed <= seeds(60); ++seed) {
    ClusterSim sim(seed, ClusterScenario::from_seed(seed));
    const auto violation = sim.run();
    CHECK_MESSAGE(!violation, "seed " << seed << ": " << violation.value_or(""));
    acknowledged += sim.acknowledged();
    elections += sim.elections();
    outages += sim.outages();
    disk_faults += sim.disk_faults();
    operations += sim.operations();
  }
  // Guard against runs that pass because nothing happened.
  CHECK(acknowledged > seeds(60) * 100);
  CHECK(elections > seeds(60) * 3);
  CHECK((std::min({outages, disk_faults, operations}) > seeds(60) || kSanitized));
}

TEST_CASE("replication invariants hold with hung disks, bad sectors, invalid requests and edited znodes" *
          doctest::test_suite("slow")) {
  size_t faults = 0, probes = 0, edits = 0;
  for (uint64_t seed = 1; seed <= seeds(20); ++seed) {
    ClusterScenario scenario = ClusterScenario::from_seed(seed);
    scenario.hung_disks = scenario.garbled_fetches = scenario.wrong_starts = scenario.probes = true;
    scenario.bad_sectors = seed % 3 == 1;
    scenario.edits_znodes = seed % 3 == 2;
    scenario.segment_bytes = 1000;
    ClusterSim sim(seed, scenario);
    const auto violation = sim.run();
    CHECK_MESSAGE(!violation, "seed " << seed << ": " << violation.value_or(""));
    faults += sim.rare_faults();
    probes += sim.probes();
    edits += sim.znode_edits();
  }
  CHECK(std::min({faults, probes, edits}) > seeds(20));
}

TEST_CASE("transactions are atomic under faults" * doctest::test_suite("slow")) {
  size_t transactions = 0;
  size_t late_writes = 0;
  for (uint64_t seed = 1; seed <= seeds(40); ++seed) {
    ClusterSim sim(seed, ClusterScenario::random_with_transactions(seed));
    const auto violation = sim.run();
    CHECK_MESSAGE(!violation, "seed " << seed << ": " << violation.value_or(""));
    transactions += sim.transactions();
    late_writes += sim.late_writes();
  }
  CHECK(transactions > seeds(40) * 20);
  CHECK(late_writes > seeds(40));
}

TEST_CASE("committed offsets never move backward under faults" * doctest::test_suite("slow")) {
  size_t offsets = 0;
  for (uint64_t seed = 1; seed <= seeds(30); ++seed) {
    ClusterScenario scenario = ClusterScenario::from_seed(seed);
    scenario.groups = 2;
    scenario.cut_links = seed % 2 == 0;
    ClusterSim sim(seed, scenario);
    const auto violation = sim.run();
    CHECK_MESSAGE(!violation, "seed " << seed << ": " << violation.value_or(""));
    offsets += sim.committed_offsets();
  }
  CHECK(offsets > seeds(30) * 50);
}

TEST_CASE("in the consumer protocol, no partition has two owners and every group converges under faults" *
          doctest::test_suite("slow")) {
  size_t periods = 0;
  for (uint64_t seed = 1; seed <= seeds(20); ++seed) {
    ClusterScenario scenario = ClusterScenario::from_seed(seed);
    scenario.add_consumer_groups();
    scenario.cut_links = seed % 2 == 0;
    ClusterSim sim(seed, scenario);
    const auto violation = sim.run();
    CHECK_MESSAGE(!violation, "seed " << seed << ": " << violation.value_or(""));
    periods += sim.ownership_periods();
  }
  CHECK(periods > seeds(20) * 20);
}

TEST_CASE("replication invariants hold when links between brokers are cut" * doctest::test_suite("slow")) {
  size_t cut = 0;
  for (uint64_t seed = 1; needs_seed(seed, 20, cut); ++seed) {
    ClusterScenario scenario = ClusterScenario::from_seed(seed);
    scenario.cut_links = true;
    ClusterSim sim(seed, scenario);
    const auto violation = sim.run();
    CHECK_MESSAGE(!violation, "seed " << seed << ": " << violation.value_or(""));
    cut += sim.links_cut();
  }
  CHECK(cut > seeds(20));
}

TEST_CASE("every partition accepts records while one of three hosts is silent" * doctest::test_suite("slow")) {
  for (uint64_t seed = 1; seed <= seeds(12); ++seed) {
    const auto violation = ClusterSim(seed, ClusterScenario::with_host_losses(seed)).run();
    CHECK_MESSAGE(!violation, "seed " << seed << ": " << violation.value_or(""));
  }
}

TEST_CASE("nothing goes backward while ZooKeeper has no data, older data or foreign data" *
          doctest::test_suite("slow")) {
  for (uint64_t seed = 1; seed <= seeds(24); ++seed) {
    const auto violation = ClusterSim(seed, ClusterScenario::with_replaced_zookeeper(seed)).run();
    CHECK_MESSAGE(!violation, "seed " << seed << ": " << violation.value_or(""));
  }
}

TEST_CASE("followers join, and reassignments, moves and compaction end, while producers keep writing" *
          doctest::test_suite("slow")) {
  for (uint64_t seed = 1; seed <= seeds(16); ++seed) {
    const auto violation = ClusterSim(seed, ClusterScenario::under_load(seed)).run();
    CHECK_MESSAGE(!violation, "seed " << seed << ": " << violation.value_or(""));
  }
}

TEST_CASE("a broker that returns without its replicas deletes no last copy of a record" * doctest::test_suite("slow")) {
  size_t losses = 0;
  for (uint64_t seed = 1; seed <= seeds(32); ++seed) {
    ClusterScenario scenario = ClusterScenario::from_seed(seed);
    scenario.decommission();
    ClusterSim sim(seed, scenario);
    const auto violation = sim.run();
    CHECK_MESSAGE(!violation, "seed " << seed << ": " << violation.value_or(""));
    losses += sim.losses();
  }
  CHECK((losses > 0 || kSanitized));
}

TEST_CASE("no committed record is lost when a broker restarts with missing data" * doctest::test_suite("slow")) {
  size_t restarts = 0;
  for (uint64_t seed = 1; needs_seed(seed, 40, restarts); ++seed) {
    ClusterScenario scenario =
        seed % 4 ? ClusterScenario::from_seed(seed) : ClusterScenario::random_with_transactions(seed);
    scenario.lossy_restarts = true;
    ClusterSim sim(seed, scenario);
    const auto violation = sim.run();
    CHECK_MESSAGE(!violation, "seed " << seed << ": " << violation.value_or(""));
    restarts += sim.lossy_restarts();
  }
  CHECK(restarts > seeds(40));
}

TEST_CASE("replication invariants hold while replicas move between log directories" * doctest::test_suite("slow")) {
  size_t moved = 0;
  for (uint64_t seed = 1; seed <= seeds(25); ++seed) {
    ClusterScenario scenario = ClusterScenario::from_seed(seed);
    scenario.log_dirs = 2;
    ClusterSim sim(seed, scenario);
    const auto violation = sim.run();
    CHECK_MESSAGE(!violation, "seed " << seed << ": " << violation.value_or(""));
    moved += sim.moved();
  }
  CHECK(moved > seeds(25) * 5);
}

TEST_CASE("compaction keeps the last value of each key and preserves duplicate detection" *
          doctest::test_suite("slow")) {
  size_t compacted = 0;
  for (uint64_t seed = 1; seed <= seeds(20); ++seed) {
    ClusterScenario scenario = ClusterScenario::from_seed(seed);
    scenario.overwrite();
    ClusterSim sim(seed, scenario);
    const auto violation = sim.run();
    CHECK_MESSAGE(!violation, "seed " << seed << ": " << violation.value_or(""));
    compacted += sim.compacted();
  }
  CHECK(compacted > seeds(20) * 100);
}

TEST_CASE("the controller propagates its change even if ZooKeeper's response is lost") {
  for (const uint64_t seed : {2211, 3797}) {
    ClusterSim sim(seed, ClusterScenario::basic(seed));
    const auto violation = sim.run();
    CHECK_MESSAGE(!violation, "seed " << seed << ": " << violation.value_or(""));
  }
}

TEST_CASE("a cluster simulation is deterministic") {
  std::string first;
  std::string second;
  for (std::string* out : {&first, &second}) {
    ClusterSim sim(3, ClusterScenario::from_seed(3));
    sim.on_trace([out](const std::string& line) { *out += line + "\n"; }, true);
    sim.run();
  }
  CHECK(first == second);
  CHECK(first.find("LEADS") != std::string::npos);
}

TEST_CASE("every bug planted in a cluster is found within its number of seeds" * doctest::test_suite("slow") *
          doctest::skip(kSanitized)) {
  for (const ClusterBug& bug : cluster_bugs()) {
    if (!searches_for_bug(bug.seeds)) continue;
    uint64_t found = 0;
    for (uint64_t seed = 1; seed <= bug.seeds && found == 0; ++seed) {
      ClusterScenario s = ClusterScenario::basic(seed);
      bug.plant(s);
      if (ClusterSim(seed, s).run()) found = seed;
    }
    CHECK_MESSAGE(found > 0, bug.name << " is not found within " << bug.seeds << " seeds");
  }
}
