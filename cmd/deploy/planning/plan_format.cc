// Formats a plan as text and as JSON. See plan.h.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <utility>

#include "cmd/deploy/planning/plan.h"
#include "cmd/deploy/planning/topology.h"
#include "core/text/escape.h"
#include "core/text/property_escape.h"

namespace kz::deploy {
namespace {

std::string shown_value(const std::optional<std::string>& value) {
  if (!value) return "(not set)";
  return value->empty() ? "\"\"" : escape_controls(escape_property(*value, false));
}

boost::json::value nullable_json(const std::optional<std::string>& value) {
  return value ? boost::json::value(*value) : boost::json::value();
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
  boost::json::array changes;
  for (const ServerChange& change : plan.changes) {
    boost::json::array differences;
    for (const Difference& difference : change.differences) {
      boost::json::object item;
      item["key"] = difference.key;
      item["from"] = nullable_json(difference.from);
      item["to"] = nullable_json(difference.to);
      differences.push_back(std::move(item));
    }
    boost::json::object item;
    item["host"] = change.server.host;
    item["role"] = role_name(change.server.role);
    item["action"] = action_name(change.kind);
    item["differences"] = std::move(differences);
    changes.push_back(std::move(item));
  }
  boost::json::object out;
  out["changes"] = std::move(changes);
  const std::vector<std::string> steps = certificate_steps(plan.certificates);
  out["certificates"] = boost::json::array(steps.begin(), steps.end());
  out["findings"] = findings_json(plan.findings);
  return out;
}

}  // namespace kz::deploy
