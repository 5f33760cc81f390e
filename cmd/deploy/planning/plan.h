// Computes the changes that take a cluster from its observed state to the wanted one. Pure functions.
#pragma once
#include <boost/json/value.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cmd/deploy/model/facts.h"
#include "cmd/deploy/planning/certificate_plan.h"
#include "core/findings/finding.h"

namespace kz::deploy {

// The release that each server should run.
using Targets = std::map<ServerName, Release>;

// Renders the sealed releases of the servers on all hosts with facts. Their revision is that of an unfinished run with
// the same releases, or else the next one. A server whose release would not change keeps its current one.
// Without ClusterFacts::binaries, each server keeps its binary.
Targets wanted_releases(const ClusterSpec& spec, const ClusterFacts& facts);

// Returns the previous releases of the servers that still have the latest revision. Empty if that revision was already
// rolled back or was the first.
Targets rollback_releases(const ClusterSpec& spec, const ClusterFacts& facts);

enum class ChangeKind : uint8_t {
  kInstall,  // a new server
  kStart,    // the server is installed but stopped
  kRestart,
};

struct Difference {
  std::string key{};                  // a configuration key, or "binary", "unit" and so on
  std::optional<std::string> from{};  // secrets are masked
  std::optional<std::string> to{};
};

struct ServerChange {
  ServerName server{};
  ChangeKind kind = ChangeKind::kRestart;
  Release target{};
  std::vector<Difference> differences{};
};

struct Plan {
  std::vector<ServerChange> changes{};  // ZooKeeper first; the order within a role is decided during the run
  Findings findings{};                  // a problem prevents the run
  CertificatePlan certificates{};       // only for `apply`; its findings are in `findings`

  bool empty() const { return changes.empty() && certificates.empty(); }
};

// Compares the binary, the settings and everything else that a server is started with.
std::vector<Difference> release_differences(const Release& from, const Release& to);

// Servers without a target are left alone. With overwrite_edits, a file that was edited by hand is a change instead of
// a problem.
Plan plan_changes(const ClusterSpec& spec, const ClusterFacts& facts, const Targets& targets,
                  bool overwrite_edits = false);

// Reports a unit that was edited by hand, for a server that is about to be uninstalled.
void check_unit_is_unedited(const ServerName& name, const ClusterFacts& facts, Findings& out);

// Such as "kz 1.0.0 (5f3a9c01)".
std::string binary_label(const Release& release);

// Returns "install", "start" or "restart".
const char* action_name(ChangeKind kind);
// Formats the changes for the operator, by host and key.
std::string plan_text(const Plan& plan);
// {"changes": [{"host", "role", "action", "differences": [{"key", "from", "to"}]}], "certificates": [STEP],
//  "findings": [...]}
boost::json::value plan_json(const Plan& plan);
// [{"level", "where", "what", "remedy"}]
boost::json::value findings_json(const Findings& findings);

}  // namespace kz::deploy
