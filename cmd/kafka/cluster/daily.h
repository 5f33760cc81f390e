// kz's own words for daily questions about a cluster: one screen, or one JSON document.
#pragma once
#include <string>
#include <vector>

#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kLagCommand;
extern const Command kStatusCommand;
extern const Command kConfigCommand;

// What `kz config explain` knows of a key, once for each place that has it.
struct ExplainedKey {
  std::string key;
  std::string of;  // "broker", "topic", "client", "quota" or "zookeeper"
  std::string meaning;
  std::string allowed;  // "a 32-bit integer, at least 1"
  std::string default_value;
  std::string set_in;
  std::string at_run_time;  // how it changes without a restart, or that it does not
  std::string note;         // no effect here, or another key that matters; may be empty
};
std::vector<ExplainedKey> explain_config_key(const std::string& key);
// All that it knows, sorted.
std::vector<std::string> config_key_names();
// Keys that look like it, or have it in their names: "did you mean retention.ms?"; may be empty.
std::string similar_config_keys(const std::string& key);

}  // namespace kz::cmd
