// HostRecord: what a host remembers about its cluster, in record_path(). It outlives the host's servers for as long as
// their data does.
#pragma once
#include <boost/describe.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace kz::deploy {

// As ClusterSpec::deploy_id, this lets a command that only reads open any host.
inline constexpr const char* kAnyDeployment = "*";

// Servers that `kz deploy remove` or `replace` took out of the cluster.
struct RemovedHost {
  std::string name{};
  int64_t removed_ms = 0;  // since the Unix epoch
  // The rest is set only if the host was unreachable, so that its servers are still installed.
  std::string address{};
  std::vector<uint16_t> ports{};
  std::optional<int32_t> broker_id{};  // retired; see RetireBroker
  std::optional<int32_t> zookeeper_id{};
  bool operator==(const RemovedHost&) const = default;
};
BOOST_DESCRIBE_STRUCT(RemovedHost, (), (name, removed_ms, address, ports, broker_id, zookeeper_id))

struct HostRecord {
  std::string deploy_id{};  // empty if the host has no record
  std::string cluster{};    // the names in cluster.toml
  std::string host{};
  bool secure = false;
  // The spec_fingerprint() of the last files that were applied. The last one is the current revision.
  std::vector<std::string> revisions{};
  std::vector<RemovedHost> removed{};
  std::vector<std::string> data_dirs{};        // those in which a server has run; no proof of ownership
  std::vector<std::string> hosts_with_data{};  // all hosts on which a server has run
  bool operator==(const HostRecord&) const = default;
};
BOOST_DESCRIBE_STRUCT(HostRecord, (),
                      (deploy_id, cluster, host, secure, revisions, removed, data_dirs, hosts_with_data))

}  // namespace kz::deploy
