// Validates the servers' own keys in cluster.toml, one at a time, with the servers' own key tables.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "cmd/deploy/model/spec.h"
#include "core/base/failure.h"

namespace kz::deploy {

// The failure contains neither a location nor a secret.
Fallible<void> check_setting(Role role, const std::string& key, const std::string& value);

// Returns "; did you mean NAME?" for the nearest of the names, or "" if none is close.
std::string spelling_hint(std::string_view word, const std::vector<std::string>& names);

}  // namespace kz::deploy
