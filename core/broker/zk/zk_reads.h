// What the answer to a read means. One that failed has no data and no children, as that of an empty znode: only "there
// is no such node" may be taken for nothing. Thread rule: as ZkPort.
#pragma once
#include <expected>
#include <functional>
#include <string>
#include <vector>

#include "core/base/executor.h"
#include "core/broker/zk/payloads.h"
#include "core/broker/zk/zk_port.h"

namespace kz::broker {

// Without jute.maxbuffer. Clients choose the names in lists that every start reads, so it is large; but below what the
// first bytes of TLS are as a length, by which a wrong port is known.
inline constexpr size_t kZkAnswerBytesMax = size_t{256} * 1024 * 1024;
// A read that failed leaves no watch, and a change of rights would fire none.
inline constexpr Duration kReadAgainAfter = ms(10'000);

inline bool read_failed(const ZkResult& r) { return !r.ok() && r.code != ZkCode::kNoNode; }
// Says nothing about the znode: the next session asks again.
inline bool session_ended(const ZkResult& r) {
  return r.code == ZkCode::kSessionExpired || r.code == ZkCode::kConnectionLoss || r.code == ZkCode::kAuthFailed;
}
// One line with path, cause and remedy.
std::string read_failure(const ZkResult& r);
// The same for a znode that holds something else than a configuration. Not what: it may be passwords.
std::string no_config_in(const std::string& path);
// For the znode of a topic that was read but cannot be decoded.
std::string no_assignment_in(const std::string& path);
// Of a get below /config; empty where there is no node.
std::expected<ConfigMap, std::string> stored_config(const ZkResult& r);

// Paths below /config ("topics/t", "users/alice/clients/app"), or the listing that failed.
using ConfigEntities = std::expected<std::vector<std::string>, ZkResult>;
void list_config_entities(ZkPort& zk, std::vector<std::string> types,
                          std::move_only_function<void(ConfigEntities)> done);

}  // namespace kz::broker
