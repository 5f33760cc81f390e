// The table of zoo.cfg keys: type, range, target field, and whether the key has an effect in kz.
// Private to config.cc and config_keys.cc. Source: QuorumPeerConfig, ZooKeeper Administrator's Guide @ 3.8.0.
#pragma once
#include <cstdint>
#include <limits>
#include <span>
#include <string>
#include <variant>

#include "core/zk/config/config.h"

namespace kz::zk {

// kLowerCaseBool: Apache compares the value with "true", so "True" is false.
enum class ValueKind : uint8_t { kBool, kLowerCaseBool, kYesNo, kNumber, kReal, kText, kList, kChoice };

enum class KeyUse : uint8_t {
  kHonored,   // applies to every server
  kEnsemble,  // applies only to an ensemble
  kJava,      // has no effect in kz, usually because it tunes the Java implementation
};

// KeyRow::choices of the text keys whose values cannot contain a comment.
inline constexpr const char* kAllowedHost = "a host";
inline constexpr const char* kAllowedClassName = "a class name";

struct KeyRow {
  using Target = std::variant<std::monostate, bool ZooConfig::*, int32_t ZooConfig::*, int64_t ZooConfig::*,
                              uint16_t ZooConfig::*, double ZooConfig::*, std::string ZooConfig::*,
                              std::vector<std::string> ZooConfig::*, std::optional<uint16_t> ZooConfig::*,
                              std::optional<int64_t> ZooConfig::*, void (*)(ZooConfig&, int64_t)>;
  const char* name;  // a trailing '*' matches any suffix
  ValueKind kind;
  KeyUse use;
  Target target{};
  int64_t min = std::numeric_limits<int32_t>::min();
  int64_t max = std::numeric_limits<int32_t>::max();
  const char* choices = "";     // kChoice: the values, separated by '|'; kText: a description for messages
  const char* why = "ignored";  // the startup notice for kJava; each such row gives its own reason
};

std::span<const KeyRow> key_table();
// Describes the allowed values for messages: "true or false", "0 to 65535", ...
std::string allowed_text(const KeyRow& row);

}  // namespace kz::zk
