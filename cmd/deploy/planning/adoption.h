// Builds the spec of a running Apache cluster from the servers that were found on its machines. Pure functions.
#pragma once
#include <string>
#include <vector>

#include "cmd/deploy/model/apache_requests.h"
#include "cmd/deploy/model/facts.h"

namespace kz::deploy {

// Returns a host without roles for an ssh destination. A loopback address means the operator's machine, where kz is
// installed below `local_dir`.
Fallible<HostSpec> host_to_adopt(const std::string& cluster, const std::string& destination,
                                 const std::string& local_dir);

struct FoundMachine {
  HostSpec host{};  // without roles; its address is the fallback for servers that advertise none
  std::vector<ApacheServer> servers{};
};

// Several servers of one role on a machine become the hosts NAME, NAME-2 and so on. The result has no secrets. Fails
// if the servers belong to several clusters, or if one has a configuration that kz deploy cannot work with.
Fallible<ClusterSpec> adopted_spec(const std::string& name, const std::vector<FoundMachine>& machines);

// The host in the broker's address.
std::string advertised_host(const BrokerState& broker);

struct MissingServer {
  std::string what{};     // such as "broker 3"
  std::string address{};  // empty if it is not known
};
// Returns the servers of the cluster that were not found. `kafka` is empty if it could not be queried yet.
std::vector<MissingServer> missing_servers(const std::vector<FoundMachine>& machines, const ClusterSpec& spec,
                                           const KafkaState& kafka);

}  // namespace kz::deploy
