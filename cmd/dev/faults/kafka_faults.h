// Observes the requests of one Kafka connection, and applies the fault rules to them.
#pragma once
#include <functional>
#include <map>
#include <memory>

#include "cmd/dev/clients/consumer_positions.h"
#include "cmd/dev/clients/request_log.h"
#include "cmd/dev/faults/host.h"
#include "cmd/dev/faults/rule_set.h"
#include "core/base/guarded.h"
#include "core/broker/api/services.h"
#include "core/ports/net.h"

namespace kz::dev {

// The client id of the console and of `kz dev` itself. Their requests must not use up the rules of a test.
inline constexpr const char* kOwnClientId = "kz-dev";

// What all servers of a cluster share about the requests of clients. Thread-safe.
struct ClientTraffic {
  RuleSet rules;
  RequestLog requests;
  ConsumerPositions positions;
  // For each broker that is not stopped: posts a call of fence_producer() with this transactional id to its reactor.
  Guarded<std::map<BrokerId, std::function<void(const std::string&)>>> fencers;
};

// Copies fetched records, which are ranges of segment files.
Result<Slice> read_into_memory(const Chain& chain);

// Does what a second instance of the producer would do: it fences the first one and aborts its open transaction. Does
// nothing unless the broker coordinates this id. Call it on `reactor`, which belongs to that broker.
void fence_producer(const std::string& transactional_id, const broker::Services& services, Executor& reactor);

// Wraps the session of the connection from `remote`. The references outlive the connection.
std::shared_ptr<ClientSession> with_faults(std::shared_ptr<ClientSession> session, HostPort remote,
                                           ClientTraffic& traffic, const Host& host, const broker::Services& services);

}  // namespace kz::dev
