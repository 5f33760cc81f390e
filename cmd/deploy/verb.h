// The verbs of `kz deploy`. To add one, add a row to the table in deploy.cc, and its options to the option table there.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "cmd/cli/command.h"
#include "cmd/deploy/operations/deployment.h"
#include "cmd/deploy/operations/lifecycle.h"
#include "cmd/deploy/operations/run_plan.h"
#include "cmd/terminal/output.h"
#include "cmd/terminal/rows.h"

namespace kz::deploy {

// One invocation of a verb.
struct VerbCall {
  std::string verb;
  std::vector<std::string> arguments;  // the words after the verb
  const cmd::Parsed& options;
  cmd::Format format;   // kClassic without --output
  cmd::Output& out;     // for results; flush it before the frontend is used again
  Frontend& frontend;   // writes to standard error if there is an --output
  Transport transport;  // connect() adds `save`

  std::string spec_path() const { return options.get("file"); }
  // Reads the file of --file. Fails if it is invalid or has no host that --host or --except names.
  Fallible<ClusterSpec> load_spec() const;
  // Also fails, after printing the findings, if check_spec() finds a problem.
  Fallible<ClusterSpec> load_valid_spec() const;
  Fallible<void> require_host(const ClusterSpec& spec, const std::string& name) const;
  // Connects to the hosts.
  std::unique_ptr<Deployment> connect(ClusterSpec spec) const;
  // For advice, such as "kz deploy apply -f prod.toml".
  std::string command_line(const std::string& other_verb) const;
  // Such as "ana@laptop: kz deploy apply".
  std::string lock_owner() const;
  // Applies the --accept options, --overwrite-edits, --kill, --pause and --timeout.
  RunOptions run_options() const;
  // Applies --host, --except and --role.
  ServerFilter selection() const;
};

}  // namespace kz::deploy
