#include "cmd/deploy/planning/overrides.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <set>
#include <string>

#include "cmd/deploy/model/certificate_requests.h"
#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/planning/topology.h"
#include "core/config/config_table.h"
#include "core/text/join.h"
#include "core/text/text.h"

namespace kz::deploy {
namespace {

enum class OverrideScope : uint8_t { kOneBroker, kAllBrokers };

// Whether a dynamic setting of `dynamic_key` overrides a key of the file, as log.retention.ms does log.retention.hours.
bool overrides_key(const std::string& dynamic_key, const std::string& file_key) {
  if (dynamic_key == file_key) return true;
  if (dynamic_key.starts_with("listener.name.")) return dynamic_key.ends_with("." + file_key);
  return std::ranges::any_of(config::topic_config_keys(), [&](const config::ConfigKey& topic_key) {
    const std::vector<std::string> synonyms = comma_list(topic_key.synonyms);  // the first has the highest priority
    const auto own = std::ranges::find(synonyms, file_key);
    return own != synonyms.end() && std::ranges::find(synonyms, dynamic_key) < own;
  });
}

// Brokers report values in a normalized form, such as "0.5" for "0.50".
bool have_same_value(const std::string& key, const Settings& first, const Settings& second) {
  const std::optional<std::string> a = setting_value(first, key), b = setting_value(second, key);
  if (a == b) return true;
  const config::ConfigKey* known = config::find_broker_or_listener_key(key);
  if (known == nullptr || !a || !b) return false;
  const auto parsed_a = config::parse_config(*known, *a), parsed_b = config::parse_config(*known, *b);
  return parsed_a && parsed_b && *parsed_a == *parsed_b;
}

std::string assignment_text(const std::string& key, const Settings& settings) {
  if (!settings.contains(key)) return "the default of " + key;
  return config::password_key(key) ? key : key + "=" + settings.at(key);
}

CommandWords deletion_command(const ClusterSpec& spec, const ClusterFacts& facts, const HostSpec& host,
                              OverrideScope scope, const std::string& key) {
  const bool of_all = scope == OverrideScope::kAllBrokers;
  const auto deletion = [&](CommandWords words) {
    words.insert(words.end(), {"--alter", "--entity-type", "brokers", of_all ? "--entity-default" : "--entity-name"});
    if (!of_all) words.push_back(std::to_string(host.broker->id));
    words.insert(words.end(), {"--delete-config", key});
    return words;
  };
  if (of_all ? facts.kafka.has_value() : registered_broker(facts, host.broker->id) != nullptr) {
    CommandWords tool{"kz", "configs", "--bootstrap-server", bootstrap_servers(spec)};
    if (spec.secure) tool.insert(tool.end(), {"--command-config", "client.properties"});
    return deletion(std::move(tool));
  }

  // Without the broker, the command runs on a ZooKeeper host, which has the network access and the certificate for it.
  const std::vector<const HostSpec*> servers = hosts_with(spec, Role::kZooKeeper);
  const auto reachable =
      std::ranges::find_if(servers, [&](const HostSpec* each) { return facts.hosts.contains(each->name); });
  const HostSpec& runner = reachable == servers.end() ? host : **reachable;
  std::string command = command_text(deletion({"kz", "configs", "--zookeeper", zookeeper_connect(spec)}));
  if (spec.secure) {
    command = fmt::format(
        "KAFKA_OPTS=\"-Dzookeeper.client.secure=true -Dzookeeper.ssl.keyStore.location={} "
        "-Dzookeeper.ssl.trustStore.location={}\" {}",
        key_store_path(runner), trust_store_path(runner), command);
  }
  return {"kz", "deploy", "exec", "--host", runner.name, "--", command};
}

}  // namespace

const BrokerState* registered_broker(const ClusterFacts& facts, int32_t id) {
  if (!facts.kafka) return nullptr;
  const auto broker = std::ranges::find(facts.kafka->brokers, id, &BrokerState::id);
  return broker == facts.kafka->brokers.end() ? nullptr : &*broker;
}

void check_overrides(const ClusterSpec& spec, const ClusterFacts& facts, const HostSpec& host, const Release& target,
                     const BrokerState& state, Findings& out) {
  const ServerFacts& server = facts.hosts.at(host.name).broker;
  const std::string where = server_label(host.name, Role::kBroker);
  const Settings wanted = release_settings(target);
  const Settings installed = release_settings(server.current.value_or(target));
  const Settings started = release_settings(server.started.value_or(target));
  Settings in_either_file = wanted;
  in_either_file.insert(installed.begin(), installed.end());

  std::set<std::string> unlisted;
  for (const OverrideScope scope : {OverrideScope::kOneBroker, OverrideScope::kAllBrokers}) {
    const bool of_all = scope == OverrideScope::kAllBrokers;
    const Settings& dynamic = of_all ? state.cluster_overrides : state.broker_overrides;
    for (const auto& [key, value] : dynamic) {
      // Replication throttles come and go with reassignments, and no file can have them.
      if (key.contains(".throttled.")) continue;

      std::string hidden, exposed;
      bool changes = false;
      for (const auto& [file_key, file_value] : in_either_file) {
        if (!overrides_key(key, file_key)) continue;
        append_separated(hidden, ", ", file_key);
        changes |= !have_same_value(file_key, installed, wanted);
        if (!have_same_value(file_key, started, wanted)) exposed = assignment_text(file_key, started);
      }
      // ZooKeeper keeps the settings of a broker id after its broker is gone. A new broker gets none of them unnoticed.
      const bool inherited = !server.current;
      if (hidden.empty() && (of_all || !inherited)) {
        unlisted.insert(key);
        continue;
      }

      // A password cannot be read back, so giving it to both places would not end the problem.
      const bool is_comparable = !config::password_key(key);
      const bool blocks = (changes || inherited) && !have_same_value(key, dynamic, wanted);
      Finding finding =
          Finding::of(blocks ? Level::kProblem : Level::kWarning, "dynamic_setting_overrides",
                      of_all ? "cluster " + spec.name : where,
                      {{"deletion", boost::json::value_from(deletion_command(spec, facts, host, scope, key))},
                       {"key", key},
                       {"setting", assignment_text(key, dynamic)},
                       {"of_all", of_all},
                       {"inherited", inherited},
                       {"hidden", hidden},
                       {"ineffective", blocks && changes}});
      // The broker may find its earlier records, as after a restore, and those may depend on the setting.
      if (inherited && blocks && is_comparable) finding.arguments["adopt"] = true;
      // A running broker does not read its file again, and the value that it returns to may be a shorter retention.
      if (!exposed.empty() && is_comparable) finding.arguments["exposed"] = exposed;

      // A setting of all brokers is reported once, with every precaution that a broker needs.
      const auto earlier = std::ranges::find_if(out, [&](const Finding& other) {
        return other.where == finding.where && other.code == finding.code && other.arguments.at("key") == key.c_str();
      });
      if (earlier == out.end()) {
        out.push_back(std::move(finding));
        continue;
      }
      if (blocks) earlier->level = Level::kProblem;
      earlier->arguments.insert(finding.arguments.begin(), finding.arguments.end());
    }
  }

  if (unlisted.empty()) return;
  out.push_back(Finding::note("dynamic_settings_unlisted", where,
                              {{"keys", boost::json::value_from(unlisted)},
                               {"servers", bootstrap_servers(spec)},
                               {"broker", host.broker->id}}));
}

}  // namespace kz::deploy
