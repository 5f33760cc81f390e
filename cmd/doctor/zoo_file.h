// A ZooKeeper server's zoo.cfg, looked at where the server is to run.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cmd/cli/command.h"
#include "cmd/doctor/addresses.h"
#include "cmd/doctor/machine.h"
#include "cmd/doctor/start_report.h"
#include "core/zk/config/config.h"

namespace kz::cmd {

struct ZooFileFacts {
  std::string file;
  zk::ZooConfig config;
  std::optional<ServerId> id;     // of an ensemble's member: what its myid says
  bool running = false;           // this server runs, so the dry run used neither its ports nor its data
  Answer answer = Answer::kNone;  // at its client port, if it runs
  StartReport start;
  std::optional<uint16_t> quorum_port_taken;  // a start binds it only when the server is elected
  std::vector<DirectoryFacts> dirs;
  bool own_line_here = true;                // the host of the server's own line is this machine
  std::map<ServerId, AddressFacts> others;  // their election ports
};

ZooFileFacts ask_zoo_file(const std::string& file, zk::ZooConfig config);
// Pure.
Findings zoo_file_findings(const ZooFileFacts& facts);
// A note where there is one server too many, or too few. Pure.
void check_ensemble_size(size_t servers, const std::string& where, Findings& out);
// All of it: what is wrong in the file, else around it. invocation: to find the start script's environment.
Findings check_zoo_file(const std::string& file, const Invocation& invocation);

}  // namespace kz::cmd
