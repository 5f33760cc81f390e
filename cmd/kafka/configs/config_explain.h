// `kz config explain` describes a configuration key: its meaning, valid values and default, and how to change it.
#pragma once
#include <string>
#include <vector>

#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kConfigCommand;

// The description of a key for one component.
struct ExplainedKey {
  std::string key;
  std::string of;  // the component: "broker", "topic", "client", "quota" or "zookeeper"
  std::string meaning;
  std::string allowed;  // such as "a 32-bit integer, at least 1"
  std::string default_value;
  std::string set_in;
  std::string at_run_time;  // whether and how the value can be changed without a restart
  std::string note;         // for example, that kz ignores the key; may be empty
};
// Returns one entry for each component that has the key.
std::vector<ExplainedKey> explain_config_key(const std::string& key);
// Returns the keys of all components, sorted.
std::vector<std::string> config_key_names();
// Suggests keys that resemble or contain `key`, such as "did you mean retention.ms?". May be empty.
std::string similar_config_keys(const std::string& key);

}  // namespace kz::cmd
