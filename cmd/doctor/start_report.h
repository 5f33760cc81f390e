// What a dry run of a server's start-up code reported, and how that becomes findings.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "cmd/doctor/finding.h"

namespace kz::cmd {

struct StartReport {
  std::vector<std::string> errors;         // each stops the start
  std::vector<std::string> logged_errors;  // a server may go on after these, such as one failed log directory of two
};

// Calls dry_run, which returns its errors, and collects what any thread logs at level ERROR meanwhile. Replaces the
// process's log sink, so call it from the main thread only.
StartReport report_start(const std::function<std::vector<std::string>()>& dry_run);

// server: "the broker". Pure.
void add_start_findings(const StartReport& report, const std::string& file, const std::string& server, Findings& out);

}  // namespace kz::cmd
