// QuorumConfig is the membership of an ensemble (Apache's quorum verifier). Its text form appears in zoo.cfg, the
// *.dynamic files, /zookeeper/config and NEWLEADER:
//   server.<sid>=<host>:<quorum port>:<election port>[|...][:participant|observer][;[<client host>:]<client port>]
//   group.<g>=<sid>[:<sid>]*     weight.<sid>=<n>     version=<hex>
// Source: QuorumPeer.QuorumServer, QuorumMaj, QuorumHierarchical @ 3.8.0. Plain data.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/failure.h"
#include "core/base/ids.h"
#include "core/text/host_port.h"

namespace kz::zk {

struct QuorumServer {
  ServerId id = 0;
  struct Address {
    HostPort quorum;
    HostPort election;
    friend auto operator<=>(const Address&, const Address&) = default;
  };
  std::vector<Address> addresses;  // more than one with multiAddress.enabled
  bool observer = false;
  std::optional<HostPort> client;  // set only if the line includes a client address
  std::string text() const;        // the value of server.N
  friend auto operator<=>(const QuorumServer&, const QuorumServer&) = default;
};

// Parses the value of server.N. The error describes the problem and the allowed values.
Fallible<QuorumServer> parse_server_line(ServerId id, std::string_view value);

struct QuorumConfig {
  std::map<ServerId, QuorumServer> servers;
  std::map<ServerId, int64_t> weights;           // 1 when not given
  std::map<int64_t, std::set<ServerId>> groups;  // not empty: hierarchical
  int64_t version = 0;

  bool empty() const { return servers.empty(); }
  bool hierarchical() const { return !groups.empty(); }
  bool is_voter(ServerId id) const;
  std::vector<ServerId> voters() const;     // ascending
  std::vector<ServerId> observers() const;  // ascending
  int64_t weight(ServerId id) const;        // 0 for observers and unknown ids
  bool pair() const { return voters().size() == 2; }
  // Returns true if `acks` has a majority of the voters or, with groups, a majority of the weight in a majority of
  // groups.
  bool is_quorum(const std::set<ServerId>& acks) const;
  // Compares everything except the version.
  bool same_members(const QuorumConfig& other) const;
  // Returns the content of /zookeeper/config, which ends in version=<hex> without a newline.
  std::string text() const;
  // Fails if two servers share an address.
  Fallible<void> check_conflicts() const;
};

// In an ensemble of two voters, neither is a quorum by itself. An oracle (oraclePath) that knows that the other server
// is down may allow one to continue alone. It must never allow both. An empty function means no oracle.
// Source: QuorumOracleMaj @ 3.8.0.
using Oracle = std::function<bool()>;

// Adds one property (server.N, group.N, weight.N or version). Returns false for any other key.
Fallible<bool> add_quorum_property(QuorumConfig& config, std::string_view key, std::string_view value);
// Checks that the groups match the servers, after all properties are added.
Fallible<void> check_quorum_config(const QuorumConfig& config);
// Parses a complete configuration, as received from a peer.
Fallible<QuorumConfig> parse_quorum_config(std::string_view text);

}  // namespace kz::zk
