// Helpers that interpret the results of ZooKeeper reads. A failed read has no data and no children, just like an empty
// znode, so only kNoNode may be treated as "absent". Thread rule: the same as for ZkPort.
#pragma once
#include <expected>
#include <functional>
#include <string>
#include <vector>

#include "core/base/executor.h"
#include "core/base/failure.h"
#include "core/broker/config_types.h"
#include "core/broker/zk/zk_port.h"
#include "core/kafka/znode/payloads.h"

namespace kz::broker {

// The response size limit if jute.maxbuffer is not set. It is large because clients choose the names in the listings
// read at startup. It is smaller than a TLS record header read as a length, so that a TLS port is still detected.
inline constexpr size_t kZkResponseBytesMax = size_t{256} * 1024 * 1024;
// Failed reads are polled: they set no watch, and an ACL change would not trigger one.
inline constexpr Duration kReadRetryDelay = ms(10'000);

inline bool read_failed(const ZkResult& r) { return !r.ok() && r.code != ZkCode::kNoNode; }
// Such a result gives no information about the znode. The read is repeated in the next session.
inline bool session_ended(const ZkResult& r) {
  return r.code == ZkCode::kSessionExpired || r.code == ZkCode::kConnectionLoss || r.code == ZkCode::kAuthFailed;
}
// Returns a one-line error message with the path, the cause and the remedy.
std::string read_failure(const ZkResult& r);
// The message for a znode with an invalid configuration. It omits the data, which may contain passwords.
std::string invalid_config_message(const std::string& path);
// The message for a topic znode that cannot be decoded.
std::string invalid_assignment_message(const std::string& path);
// Decodes the result of reading a znode below /config. A missing znode yields an empty configuration.
Fallible<ConfigMap> stored_config(const ZkResult& r);

// Paths below /config ("topics/t", "users/alice/clients/app"), or the listing that failed.
using ConfigEntities = std::expected<std::vector<std::string>, ZkResult>;
void list_config_entities(ZkPort& zk, std::vector<std::string> types,
                          std::move_only_function<void(ConfigEntities)> done);

}  // namespace kz::broker
