// The state of a ZooKeeper server, as its response to the four-letter word `srvr` shows it.
#pragma once
#include <map>
#include <string>
#include <string_view>

namespace kz::admin {

inline constexpr std::string_view kNoQuorumMode = "no quorum";
inline constexpr std::string_view kReadOnlyMode = "read-only";

struct ZooKeeperHealth {
  std::string address{};
  // "leader", "follower", "observer", "standalone", kReadOnlyMode or kNoQuorumMode. Empty if it is unknown.
  std::string mode{};
  std::string error{};                              // why the mode is unknown
  std::map<std::string, std::string> statistics{};  // the lines of the response, such as "Zxid"

  // Neither is true if the mode is unknown. A server is read-only because it has lost its quorum.
  bool lacks_quorum() const { return mode == kNoQuorumMode || mode == kReadOnlyMode; }
  bool has_quorum() const { return !mode.empty() && !lacks_quorum(); }
};

// Accepts any text. The result has no address.
ZooKeeperHealth parse_srvr(std::string_view response);

}  // namespace kz::admin
