// What the configuration and the quotas of addresses say about new connections, as the broker's link wants it.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "cmd/server/kafka/host_lookups.h"
#include "core/broker/quota/client_quotas.h"
#include "core/config/dynamic_config.h"
#include "net/kafka/connection_quota.h"

namespace kz::server {

// The addresses of hosts that limits name. A resolver may take half a minute, and the thread that asks here keeps the
// broker's ZooKeeper session. On the home of the lookups, which outlive the object.
class LimitedHosts {
 public:
  // changed: the addresses of a host were found.
  LimitedHosts(HostLookups& lookups, std::function<void()> changed);
  // None until they are found. A host that means nothing is named in the log, and asked for again the next time.
  const std::vector<std::string>& addresses(const std::string& host);

 private:
  HostLookups& lookups_;
  const std::function<void()> changed_;
  std::map<std::string, std::vector<std::string>> known_;  // by host
  std::shared_ptr<int> alive_ = std::make_shared<int>(0);
};

// max.connections and its relatives, connection_creation_rate of ips.
net::ConnectionLimits connection_limits(const broker::BrokerConfigs& configs, const broker::ClientQuotas& quotas,
                                        LimitedHosts& hosts);

}  // namespace kz::server
