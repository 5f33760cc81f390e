// Planted bugs that the ensemble simulator must detect within the first `seeds` seeds. The unit test plants each one;
// `kz_sim --plant NAME` runs one. README.md lists them too.
#pragma once
#include <span>
#include <string_view>

#include "tests/sim/ensemble/scenario.h"

namespace kz::sim {

struct PlantedBug {
  std::string_view name;
  uint64_t seeds;
  void (*plant)(EnsembleScenario& scenario);
};

std::span<const PlantedBug> ensemble_bugs();

}  // namespace kz::sim
