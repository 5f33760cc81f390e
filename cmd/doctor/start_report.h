// Collects the errors from a dry run of a server's startup code and turns them into findings.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "core/findings/finding.h"

namespace kz::cmd {

struct StartReport {
  std::vector<std::string> errors;  // fatal errors
  // errors that the server may survive, such as one failed log directory out of two
  std::vector<std::string> logged_errors;
  std::vector<std::string> warnings{};  // about what Apache's server accepts and this one would not
};

// Calls dry_run, which returns its errors, and collects what any thread logs at level ERROR meanwhile. Replaces the
// process's log sink, so call it from the main thread only.
StartReport report_start(const std::function<std::vector<std::string>()>& dry_run);

// `server` is the subject of the messages, such as "the broker". Performs no I/O.
void add_start_findings(const StartReport& report, const std::string& file, const char* server, bool running,
                        Findings& out);

}  // namespace kz::cmd
