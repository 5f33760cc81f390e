// Finding: one result of `kz doctor`. The checks in the *_checks.cc files are pure functions from facts to findings.
// The other files collect the facts.
#pragma once
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "core/findings/finding.h"

namespace kz::cmd {

using kz::Level, kz::level_name;

struct Finding {
  Level level = Level::kProblem;
  std::string where;   // such as "server.properties:12", "broker 1" or "10.0.0.1:9092"
  std::string what;    // the observation and its cause
  std::string remedy;  // may be empty
};
using Findings = std::vector<Finding>;

// A check that could not run is reported as a problem, so that the user does not conclude that the system is healthy.
inline Finding unchecked_finding(std::string where, const std::string& what, std::string remedy) {
  return {Level::kProblem, std::move(where), "could not check " + what, std::move(remedy)};
}

}  // namespace kz::cmd
