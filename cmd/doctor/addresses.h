// What stands at an address, and what that means to whoever wanted to reach something there.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "cmd/doctor/finding.h"
#include "core/base/errc.h"
#include "core/client/host_port.h"

namespace kz::cmd {

enum class Answer : uint8_t {
  kNone,  // no connection: AddressFacts::why
  kKafka,
  kZooKeeper,
  kZooKeeperNoQuorum,
  kTls,
  kHttp,
  kSsh,
  kSilent,  // takes connections and says nothing that is known
};
struct AddressFacts {
  client::HostPort address;
  Answer answer = Answer::kNone;
  Errc why = Errc::kInternal;  // kResolve, kRefused, kUnreachable, kTimeout
  bool reached() const { return answer != Answer::kNone; }
};

// Tries all at once, within some seconds. greet: a request is sent and the answer read; without, a connection is all
// (ports between servers, which log what they do not understand).
std::vector<AddressFacts> look_at(const std::vector<client::HostPort>& addresses, bool greet = true);

// Why nothing is there and what to do. expected: "Kafka", "ZooKeeper", "another ZooKeeper server". Pure.
Finding unreachable_finding(const AddressFacts& facts, const std::string& expected);
// For Answer::kZooKeeperNoQuorum. Pure.
Finding no_quorum_finding(const std::string& where);
// An address that somebody asked about. At a port that nobody named, a refusal is no fault where the host answers at
// another one.
struct AskedAddress {
  AddressFacts facts;
  bool port_given = true;
};
// Pure.
Findings address_findings(const std::vector<AskedAddress>& asked);

}  // namespace kz::cmd
