// What `kz doctor` says: what is wrong, where, why, and what to do. The checks are pure functions from facts to
// findings, in files called *_checks.cc; others gather the facts.
#pragma once
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace kz::cmd {

enum class Level : uint8_t {
  kProblem,  // something does not work, or will not
  kWarning,  // works until it does not
  kNote,
};

struct Finding {
  Level level = Level::kProblem;
  std::string where;   // "server.properties:12", "broker 1", "10.0.0.1:9092"
  std::string what;    // with its cause
  std::string remedy;  // may be empty, for notes alone
};
using Findings = std::vector<Finding>;

// A check that could not run is a problem: nobody may conclude that all is well.
inline Finding unchecked_finding(std::string where, const std::string& what, std::string remedy) {
  return {Level::kProblem, std::move(where), "could not check " + what, std::move(remedy)};
}

}  // namespace kz::cmd
