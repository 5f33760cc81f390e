// kz_sim runs seeded simulations of a ZooKeeper ensemble (the default), a Kafka cluster (--cluster) or the ZAB state
// machines (--zab). `--seed N` replays one run exactly; `--runs M` runs seeds N to N+M-1. README.md in this directory
// describes all options and the trace format.
#include <fmt/format.h>

#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>

#include "core/base/log.h"
#include "tests/sim/cluster/cluster_sim.h"
#include "tests/sim/cluster/planted_bugs.h"
#include "tests/sim/ensemble/ensemble_sim.h"
#include "tests/sim/ensemble/planted_bugs.h"
#include "tests/sim/lib/zab_sim.h"

namespace {

using Trace = std::function<void(const std::string&)>;

struct SeedResult {
  std::optional<std::string> violation;
  std::string summary;
  std::map<std::string, size_t> counts{};  // added up over all runs
};

// Runs only the ZAB state machines, with in-memory logs.
SeedResult run_zab(uint64_t seed, const Trace& trace) {
  kz::sim::ZabSim sim(seed, kz::sim::ZabScenario::from_seed(seed));
  sim.trace = trace;
  auto violation = sim.run();
  return {std::move(violation), fmt::format("{} committed, {} elections", sim.committed(), sim.elections())};
}

// Runs complete ZooKeeper servers and clients.
SeedResult run_ensemble(uint64_t seed, const Trace& trace, bool logs, const kz::sim::PlantedBug* bug) {
  kz::sim::EnsembleScenario scenario = kz::sim::EnsembleScenario::from_seed(seed);
  if (bug != nullptr) bug->plant(scenario);
  kz::sim::EnsembleSim sim(seed, scenario);
  sim.on_trace(trace, logs);
  auto violation = sim.run();
  return {std::move(violation),
          fmt::format("{} committed, {} elections, {} writes acknowledged, {} reads, {} sessions, {} events",
                      sim.committed(), sim.elections(), sim.acknowledged(), sim.reads(), sim.sessions(), sim.events())};
}

// The command-line options of a Kafka cluster run.
struct ClusterKind {
  bool transactions = false;
  bool isr_races = false;
  bool overwrites = false;
  bool groups = false;
  bool consumer_groups = false;
  bool cut_links = false;
  bool lossy_restarts = false;
  bool host_losses = false;
  bool replaced_zookeeper = false;
  bool load = false;
  bool decommissions = false;
  bool undirected = false;  // plant only the bug, without the scenario that provokes it
  bool moves = false;       // move replicas between two log directories
};
SeedResult run_cluster(uint64_t seed, const Trace& trace, bool logs, ClusterKind kind, const kz::sim::ClusterBug* bug) {
  using Scenario = kz::sim::ClusterScenario;
  Scenario scenario = kind.transactions ? Scenario::random_with_transactions(seed) : Scenario::from_seed(seed);
  if (kind.host_losses) scenario = Scenario::with_host_losses(seed);
  if (kind.replaced_zookeeper) scenario = Scenario::with_replaced_zookeeper(seed);
  if (kind.load) scenario = Scenario::under_load(seed);
  if (kind.decommissions) scenario.decommission();
  if (bug != nullptr && !kind.undirected) scenario = Scenario::basic(seed);
  if (kind.isr_races) scenario.disturb_isr();
  if (kind.overwrites) scenario.overwrite();
  if (kind.groups) scenario.groups = 2;
  if (kind.consumer_groups) scenario.add_consumer_groups();
  scenario.cut_links = kind.cut_links;
  scenario.lossy_restarts = kind.lossy_restarts;
  if (bug != nullptr) {
    Scenario directed = scenario;
    bug->plant(directed);
    scenario.bugs = directed.bugs;
    if (!kind.undirected) scenario = directed;
  }
  if (kind.moves) scenario.log_dirs = 2;
  kz::sim::ClusterSim sim(seed, scenario);
  sim.on_trace(trace, logs);
  auto violation = sim.run();
  return {std::move(violation),
          fmt::format("{} committed, {} acknowledged, {} elections, {} transactions, {} offsets", sim.committed(),
                      sim.acknowledged(), sim.elections(), sim.transactions(), sim.committed_offsets()),
          {{"acknowledged records", sim.acknowledged()},
           {"administrative operations", sim.operations()},
           {"disk faults", sim.disk_faults()},
           {"elections", sim.elections()},
           {"elections that gave up records", sim.losses()},
           {"hung disks, bad sectors and garbled fetches", sim.rare_faults()},
           {"outages", sim.outages()},
           {"probes", sim.probes()},
           {"edited znodes", sim.znode_edits()},
           {"single restarts with lost data", sim.lossy_restarts()}}};
}

// Returns null if `name` is empty. Exits if no bug has that name.
template <class Bug>
const Bug* find_bug(std::span<const Bug> bugs, const std::string& name) {
  if (name.empty()) return nullptr;
  for (const Bug& bug : bugs) {
    if (bug.name == name) return &bug;
  }
  std::fprintf(stderr, "kz_sim: unknown planted bug '%s'; choose one of:", name.c_str());
  for (const Bug& bug : bugs) std::fprintf(stderr, " %s", std::string(bug.name).c_str());
  std::fputs("\n", stderr);
  std::exit(2);
}

}  // namespace

int main(int argc, char** argv) {
  uint64_t seed = 1;
  uint64_t runs = 1;
  bool quiet = false;
  bool zab = false;
  bool cluster = false;
  ClusterKind kind;
  bool logs = false;
  std::string bug;
  for (int i = 1; i < argc; ++i) {
    const std::string arg = argv[i];
    if (arg == "--quiet") {
      quiet = true;
    } else if (arg == "--logs") {
      logs = true;
    } else if (arg == "--zab") {
      zab = true;
    } else if (arg == "--cluster") {
      cluster = true;
    } else if (arg == "--transactions") {
      cluster = kind.transactions = true;
    } else if (arg == "--isr-races") {
      cluster = kind.isr_races = true;
    } else if (arg == "--overwrites") {
      cluster = kind.overwrites = true;
    } else if (arg == "--groups") {
      cluster = kind.groups = true;
    } else if (arg == "--consumer-groups") {
      cluster = kind.consumer_groups = true;
    } else if (arg == "--cut-links") {
      cluster = kind.cut_links = true;
    } else if (arg == "--lossy-restarts") {
      cluster = kind.lossy_restarts = true;
    } else if (arg == "--host-losses") {
      cluster = kind.host_losses = true;
    } else if (arg == "--replaced-zookeeper") {
      cluster = kind.replaced_zookeeper = true;
    } else if (arg == "--load") {
      cluster = kind.load = true;
    } else if (arg == "--decommissions") {
      cluster = kind.decommissions = true;
    } else if (arg == "--moves") {
      cluster = kind.moves = true;
    } else if (arg == "--undirected") {
      cluster = kind.undirected = true;
    } else if (arg == "--plant" && i + 1 < argc) {
      bug = argv[++i];
    } else if (arg == "--seed" && i + 1 < argc) {
      seed = std::strtoull(argv[++i], nullptr, 10);
    } else if (arg == "--runs" && i + 1 < argc) {
      runs = std::strtoull(argv[++i], nullptr, 10);
    } else {
      std::fprintf(stderr,
                   "kz_sim: unknown argument '%s' (--seed N, --runs M, --quiet, --zab, --cluster, --transactions, "
                   "--groups, --consumer-groups, --isr-races, --overwrites, --cut-links, --lossy-restarts, --moves, "
                   "--host-losses, --replaced-zookeeper, --load, --decommissions, --logs, --plant BUG, --undirected)\n",
                   arg.c_str());
      return 2;
    }
  }
  const auto* cluster_bug = find_bug(kz::sim::cluster_bugs(), cluster ? bug : "");
  const auto* ensemble_bug = find_bug(kz::sim::ensemble_bugs(), cluster ? "" : bug);
  uint64_t failed = 0;
  std::map<std::string, size_t> counts;
  for (uint64_t s = seed; s < seed + runs; ++s) {
    Trace trace;
    if (!quiet && runs == 1) trace = [](const std::string& line) { std::puts(line.c_str()); };
    const SeedResult outcome = zab       ? run_zab(s, trace)
                               : cluster ? run_cluster(s, trace, logs, kind, cluster_bug)
                                         : run_ensemble(s, trace, logs, ensemble_bug);
    for (const auto& [name, count] : outcome.counts) counts[name] += count;
    if (outcome.violation) {
      ++failed;
      fmt::print("seed {}: {}\n", s, *outcome.violation);
      std::fflush(stdout);
    } else if (!quiet) {
      fmt::print("seed {}: passed, {}\n", s, outcome.summary);
    }
  }
  for (const auto& [name, count] : counts) fmt::print("{} {}\n", count, name);
  fmt::print("{} passed, {} failed\n", runs - failed, failed);
  return failed == 0 ? 0 : 1;
}
