// Probes network addresses to identify the service listening on each, and explains why a connection failed.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "core/base/errc.h"
#include "core/findings/finding.h"
#include "core/text/host_port.h"

namespace kz::cmd {

enum class PeerService : uint8_t {
  kNone,  // the connection failed; see AddressFacts::connect_error
  kKafka,
  kZooKeeper,
  kZooKeeperNoQuorum,
  kTls,
  kHttp,
  kSsh,
  kUnidentified,  // accepts connections, but the protocol was not identified
};
struct AddressFacts {
  HostPort address;
  PeerService service = PeerService::kNone;
  Errc connect_error = Errc::kInternal;  // if not reached: kResolve, kRefused, kUnreachable or kTimeout
  std::string other_listeners{};         // if refused: see other_listeners_hint()
  bool reached() const { return service != PeerService::kNone; }
};

// Probes all addresses concurrently and blocks for a few seconds. Without `identify`, only connects and sends nothing.
// Use that for ports between servers, which log unexpected requests.
std::vector<AddressFacts> probe_addresses(const std::vector<HostPort>& addresses, bool identify = true);

// Explains a failed connection. `expected` names the server that should be listening, such as "ZooKeeper". Performs no
// I/O. The arguments are those of the phrases @connect_error and @connect_remedy.
Finding unreachable_finding(const AddressFacts& facts, const std::string& expected);
// An address from the command line or a client's configuration. If the user gave no port, the default ports are probed,
// and a refused connection is not reported if another port is open.
struct ProbedAddress {
  AddressFacts facts;
  bool port_given = true;
};
// Describes each probed address. Performs no I/O.
Findings address_findings(const std::vector<ProbedAddress>& probed);

}  // namespace kz::cmd
