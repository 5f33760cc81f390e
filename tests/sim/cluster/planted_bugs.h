// Planted bugs that the cluster simulator must detect within the first `seeds` seeds. The unit test plants each one;
// `kz_sim --cluster --plant NAME` runs one. README.md lists them too.
#pragma once
#include <span>
#include <string_view>

#include "tests/sim/cluster/scenario.h"

namespace kz::sim {

struct ClusterBug {
  std::string_view name;
  uint64_t seeds;
  void (*plant)(ClusterScenario& scenario);
};

std::span<const ClusterBug> cluster_bugs();

}  // namespace kz::sim
