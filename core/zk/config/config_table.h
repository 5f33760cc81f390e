// The rows of config_keys.h as data: what each key of zoo.cfg accepts, where its value goes, and what it means.
#pragma once
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <variant>

#include "core/zk/config/config.h"

namespace kz::zk {

// kLowerCaseBool: Apache compares the value with "true", so "True" is false.
// kName: a host or a class. Unlike other text, it cannot contain what looks like a comment.
enum class ValueKind : uint8_t { kBool, kLowerCaseBool, kYesNo, kNumber, kReal, kText, kName, kList, kChoice };

struct ValueSyntax {
  ValueKind kind;
  const char* allowed = "";  // for messages; with kChoice, the values, separated by '|'
  int64_t min = 0, max = 0;  // with kNumber
};

struct ConfigKey {
  enum Trait : unsigned {
    kNoTraits = 0,
    kEnsemble = 1,  // has no effect on a standalone server
    // An invalid value stops the start, because it does in Apache, or because the default could drop a protection.
    // Apache reads most keys as system properties and runs without a value that it cannot parse.
    kStrict = 2,
    kGrantsAccess = 4,  // text, true or yes allows more than the default does, or changes a client's identity
    kFileOnly = 8,      // a security key that Apache does not read as a system property
    kUnprefixed = 16,   // Apache reads this system property without "zookeeper."
    kMembership = 32,   // part of the dynamic configuration, which reconfig changes
  };
  using Target = std::variant<std::monostate, bool ZooConfig::*, int32_t ZooConfig::*, int64_t ZooConfig::*,
                              uint16_t ZooConfig::*, double ZooConfig::*, std::string ZooConfig::*,
                              std::vector<std::string> ZooConfig::*, std::optional<uint16_t> ZooConfig::*,
                              std::optional<int64_t> ZooConfig::*, void (*)(ZooConfig&, int64_t)>;

  std::string_view name;  // a trailing '*' matches any suffix
  Target target;
  ValueSyntax syntax;
  unsigned traits;
  std::string_view description;
  const char* stated_default = nullptr;  // null: the target's initial value
  std::string_view ignored{};            // "ignored: <reason>" if the key has no effect in kz

  bool has(Trait trait) const { return (traits & trait) != 0; }
  // "true or false", "0 to 65535", ...
  std::string allowed_text() const;
  // "" if the key has no default.
  std::string default_text() const;
};

std::span<const ConfigKey> config_keys();
// `name` is without "zookeeper.". Returns null for an unknown key.
const ConfigKey* find_config_key(std::string_view name);
// The names of all keys but the families, such as server.*.
std::vector<std::string> config_key_names();

}  // namespace kz::zk
