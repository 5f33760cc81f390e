// What the reader and the editor of cluster.toml share: the TOML parser, and the keys of each role.
#pragma once
#include <fmt/format.h>
#include <toml++/toml.h>
#include <span>
#include <string>
#include <string_view>

#include "cmd/deploy/model/spec.h"
#include "core/base/failure.h"
#include "core/text/escape.h"
#include "core/text/toml_limits.h"

namespace kz::deploy {

using KeyNames = std::span<const std::string_view>;
inline constexpr std::string_view kBrokerHostKeys[] = {"broker-id", "rack",          "log-dirs",
                                                       "port",      "internal-port", "kafka"};
inline constexpr std::string_view kZooKeeperHostKeys[] = {
    "zookeeper-id", "observer", "zookeeper-dir", "zookeeper-port", "quorum-port", "election-port", "zookeeper"};

inline KeyNames host_keys_of(Role role) {
  return role == Role::kBroker ? KeyNames(kBrokerHostKeys) : KeyNames(kZooKeeperHostKeys);
}

inline Fallible<toml::table> parse_toml(std::string_view text, const std::string& file) {
  KZ_RETURN_IF_ERROR(check_toml_keys(file, text));
  try {
    return toml::parse(text);
  } catch (const toml::parse_error& error) {
    return failure(fmt::format("{}:{}: {}", file, error.source().begin.line, escape_controls(error.description())),
                   "the file must be valid TOML; put quotes around strings, and around keys that contain dots");
  }
}

}  // namespace kz::deploy
