// kz config explain: describes a configuration key, using the same tables as the servers and clients.
#pragma once
#include <string>
#include <vector>

#include "cmd/cli/command.h"

namespace kz::cmd {

// Prints the descriptions of the keys in parsed.words(). Returns the exit status.
int run_config_explain(const Invocation& invocation, const Parsed& parsed);

// The description of a key for one component.
struct ExplainedKey {
  std::string key;
  std::string of;  // the component: "broker", "topic", "client", "quota" or "zookeeper"
  std::string meaning;
  std::string allowed;  // for example "a 32-bit integer, at least 1"
  std::string default_value;
  std::string set_in;
  std::string at_run_time;  // whether and how the key can be changed without a restart
  std::string note;         // says that kz ignores the key, or names a related key; may be empty
};
// Returns one description for each component that has the key.
std::vector<ExplainedKey> explain_config_key(const std::string& key);
// Returns the keys of all components, sorted.
std::vector<std::string> config_key_names();
// Returns a hint that suggests similar keys, such as "did you mean retention.ms?", or "" if there are none.
std::string similar_config_keys(const std::string& key);

}  // namespace kz::cmd
