// Decides which changes of its configuration file a running broker can take as dynamic settings (KIP-226).
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cmd/checks/finding.h"
#include "cmd/deploy/model/facts.h"

namespace kz::deploy {

// Whether a dynamic setting of this key takes full effect without a restart. nullopt stands for the default value.
bool can_change_live(const std::string& key, const std::optional<std::string>& from,
                     const std::optional<std::string>& to);

// Whether two spellings are the same value of a broker key, such as "0.50" and "0.5". Brokers report values in a
// normalized form. nullopt equals only itself.
bool same_setting_value(const std::string& key, const std::optional<std::string>& a,
                        const std::optional<std::string>& b);

// The dynamic settings that apply to one broker, by their origin.
struct DynamicSettings {
  Settings own{};      // set by an earlier live change; spelled as in the release
  Settings foreign{};  // set by someone else for this broker or for all brokers; never changed by kz deploy
};

// A per-broker setting counts as kz deploy's own if a release has the same value. `state` is null if the broker does
// not respond; every setting that a live change may have left is then assumed to exist.
DynamicSettings dynamic_settings(const ServerFacts& server, const BrokerState* state, const Settings& wanted);

// Appends a warning for each wanted setting that a foreign one hides, and for each setting of all brokers that an own
// one hides. One note lists the other foreign settings that the file does not have.
void report_hidden_settings(const std::string& where, const BrokerState& state, const DynamicSettings& dynamic,
                            const Settings& wanted, cmd::Findings& out);

// Appends a problem if the dynamic settings that ZooKeeper has for the id of a new broker differ from the wanted ones.
void report_inherited_settings(const ClusterSpec& spec, const HostSpec& host, const Settings& stored,
                               const Settings& wanted, cmd::Findings& out);

}  // namespace kz::deploy
