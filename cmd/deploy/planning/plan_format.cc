// Formats a plan as text and as JSON. See plan.h.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/value_from.hpp>
#include <utility>

#include "cmd/deploy/planning/plan.h"
#include "cmd/deploy/planning/topology.h"
#include "core/text/escape.h"
#include "core/text/property_escape.h"

namespace kz::deploy {
namespace {

std::string shown_value(const std::optional<std::string>& value) {
  if (!value) return "(not set)";
  return value->empty() ? "\"\"" : escape_controls(escape_property_syntax(*value, false));
}

}  // namespace

const char* action_name(ChangeKind kind) {
  return kind == ChangeKind::kInstall ? "install" : kind == ChangeKind::kStart ? "start" : "restart";
}

std::string plan_text(const Plan& plan) {
  if (plan.empty()) return "No changes.\n";
  std::string out;
  for (const std::string& step : certificate_steps(plan.certificates)) out += step + "\n";
  if (plan.changes.empty()) return out;
  for (const ServerChange& change : plan.changes) {
    out += fmt::format("{}: {}", server_label(change.server.host, change.server.role), action_name(change.kind));
    if (change.kind == ChangeKind::kInstall && change.differences.size() == 1) {
      out += " " + shown_value(change.differences.front().to) + "\n";
      continue;
    }
    out += "\n";
    for (const Difference& difference : change.differences) {
      out += fmt::format("  {}: {} -> {}\n", escape_controls(difference.key), shown_value(difference.from),
                         shown_value(difference.to));
    }
  }
  std::vector<std::string> counts;
  for (const ChangeKind kind : {ChangeKind::kInstall, ChangeKind::kStart, ChangeKind::kRestart}) {
    const auto count = std::ranges::count(plan.changes, kind, &ServerChange::kind);
    if (count > 0) counts.push_back(fmt::format("{} to {}", count, action_name(kind)));
  }
  return out + fmt::format("Plan: {}.\n", fmt::join(counts, ", "));
}

boost::json::value findings_json(const Findings& findings) {
  boost::json::array out;
  for (const Finding& finding : findings) out.push_back(finding.to_json("what"));
  return out;
}

boost::json::value plan_json(const Plan& plan) {
  using boost::json::object, boost::json::value_from;
  boost::json::array changes;
  for (const ServerChange& change : plan.changes) {
    boost::json::array differences;
    for (const auto& [key, from, to] : change.differences)
      differences.push_back(object{{"key", key}, {"from", value_from(from)}, {"to", value_from(to)}});
    changes.push_back(object{{"host", change.server.host},
                             {"role", role_name(change.server.role)},
                             {"action", action_name(change.kind)},
                             {"differences", std::move(differences)}});
  }
  return object{{"changes", std::move(changes)},
                {"certificates", value_from(certificate_steps(plan.certificates))},
                {"findings", findings_json(plan.findings)}};
}

}  // namespace kz::deploy
