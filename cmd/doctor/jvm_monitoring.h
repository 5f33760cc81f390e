// Checks the Java agents and the JMX settings of a server's environment.
#pragma once
#include "cmd/checks/finding.h"
#include "cmd/server/common/jmx_exporter.h"

namespace kz::cmd {

// Appends what the server would log or fail with. Its text names the option or the file.
inline Findings with_jvm_monitoring(Findings findings, const server::JvmLaunch& launch) {
  const auto warnings = server::JmxExporter::check(launch);
  if (!warnings) findings.insert(findings.begin(), {Level::kProblem, "", warnings.error().text(), ""});
  for (const std::string& warning : warnings.value_or(std::vector<std::string>())) {
    findings.push_back({Level::kWarning, "", warning, ""});
  }
  return findings;
}

}  // namespace kz::cmd
