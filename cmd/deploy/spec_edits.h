// Edits the text of cluster.toml. Keeps its comments and layout, and fails if that is too unusual to edit by lines.
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "cmd/deploy/model/spec.h"
#include "core/base/failure.h"

namespace kz::deploy {

// Sets one of the keys that kz maintains: deploy-id, cluster-id or ca-sha256. An empty value removes the key.
Fallible<std::string> with_top_level_key(std::string_view text, const std::string& key, const std::string& value);
// Appends a host that has the keys of `model`, except for its address and its ids. `destination` is [USER@]HOST.
Fallible<std::string> with_host_like(std::string_view text, const std::string& model, const std::string& destination,
                                     int32_t broker_id, int32_t zookeeper_id);
// Removes the keys of one of the host's roles, or the whole host if `role` is nullopt or is its only role.
Fallible<std::string> without_host(std::string_view text, const std::string& host, std::optional<Role> role = {});

}  // namespace kz::deploy
