// Keeps the passwords of a ZooKeeper configuration off the admin server, which asks for no login. Pure functions.
#pragma once
#include <string>
#include <string_view>

namespace kz::zk {

inline constexpr const char* kHiddenValue = "***";

// Goes by the words in the key, so that misspelled and unknown keys are covered too.
bool is_secret_key(std::string_view key);

// The text of a properties file with kHiddenValue for each secret value, and without comments that mention a secret.
std::string hide_secrets(std::string_view properties_text);

}  // namespace kz::zk
