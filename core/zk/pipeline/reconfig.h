// Validates reconfig requests and computes the new configuration.
// Source: PrepRequestProcessor.pRequest2Txn (OpCode.reconfig), QuorumPeerConfig.parseDynamicConfig @ 3.8.0.
// Pure functions.
#pragma once
#include <expected>
#include <optional>

#include "core/base/ids.h"
#include "core/zk/config/quorum_config.h"
#include "core/zk/protocol/error.h"
#include "core/zk/protocol/proto.h"
#include "core/zk/protocol/txn.h"

namespace kz::zk {

// A leader's view of its ensemble.
class Membership {
 public:
  virtual ~Membership() = default;
  virtual const QuorumConfig& config() const = 0;     // the committed configuration
  virtual const QuorumConfig& last_seen() const = 0;  // the last proposed one; equals config() when none is pending
  // Returns true if this server and its synced followers form a quorum of `config`.
  virtual bool quorum_synced(const QuorumConfig& config) const = 0;
};

struct ReconfigRules {
  bool standalone_enabled = true;
  bool multi_address_enabled = false;
};

// Returns the requested configuration, with `zxid` as its version. Errors: ReconfigInProgress, BadVersion,
// BadArguments, NewConfigNoQuorum, and, as in Apache, MarshallingError for an invalid number or server list.
std::expected<QuorumConfig, KeeperCode> reconfigured(const ReconfigRequest& request, Zxid zxid,
                                                     const Membership& membership, const ReconfigRules& rules);

// Returns the configuration that a transaction proposes, or nullopt if it is not a reconfig. Other types are not
// decoded.
std::optional<QuorumConfig> config_of_reconfig(const Slice& payload);

}  // namespace kz::zk
