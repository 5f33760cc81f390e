// Checks the Java agents and the JMX settings of a server's environment.
#pragma once
#include "cmd/server/common/jmx_exporter.h"
#include "core/findings/finding.h"

namespace kz::cmd {

// Appends what the server would log or fail with. Its text names the option or the file.
inline Findings with_jvm_monitoring(Findings findings, const server::JvmLaunch& launch) {
  const auto warnings = server::JmxExporter::check(launch);
  if (!warnings)
    findings.insert(findings.begin(), error_finding(Level::kProblem, "monitoring_invalid", "", warnings.error()));
  for (const std::string& warning : warnings.value_or(std::vector<std::string>())) {
    findings.push_back(error_finding(Level::kWarning, "monitoring_warning", "", {warning}));
  }
  return findings;
}

}  // namespace kz::cmd
