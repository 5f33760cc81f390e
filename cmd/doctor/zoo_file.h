// Checks a zoo.cfg file on the host where the ZooKeeper server will run.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cmd/checks/addresses.h"
#include "cmd/checks/machine.h"
#include "cmd/cli/command.h"
#include "cmd/doctor/start_report.h"
#include "core/zk/config/config.h"

namespace kz::cmd {

struct ZooFileFacts {
  std::string file;
  zk::ZooConfig config;
  std::optional<ServerId> id;  // the content of myid, for a member of an ensemble
  bool running = false;        // if the server is running, the dry run uses neither its ports nor its data
  PeerService service = PeerService::kNone;  // the result of probing the client port of a running server
  StartReport start;
  Findings kerberos;
  // checked separately, because a server binds this port only when it becomes the leader
  std::optional<uint16_t> quorum_port_taken;
  std::vector<DirectoryFacts> dirs;
  bool own_address_is_local = true;         // whether the host in this server's server.N line is this machine
  std::optional<Finding> loopback_name;     // that host resolves to a loopback address, but another server's does not
  bool offline = false;                     // the other servers were not probed
  std::map<ServerId, AddressFacts> others;  // the election ports of the other servers
};

// Runs the dry run and probes the other servers. Blocks.
ZooFileFacts collect_zoo_facts(const std::string& file, zk::ZooConfig config, bool offline);
// Derives the findings from the collected facts. Performs no I/O.
Findings zoo_file_findings(const ZooFileFacts& facts);
// Reports the errors in the file. If it has none, checks the host and the ensemble. `invocation` is used to find the
// start script's environment. With `offline`, the other servers may be stopped. Blocks and changes nothing.
Findings check_zoo_file(const std::string& file, const Invocation& invocation, bool offline);

}  // namespace kz::cmd
