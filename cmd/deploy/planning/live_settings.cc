#include "cmd/deploy/planning/live_settings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>

#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/planning/secure_settings.h"
#include "cmd/deploy/planning/topology.h"
#include "core/config/config_table.h"
#include "core/config/variables.h"
#include "core/text/escape.h"
#include "core/text/join.h"
#include "core/text/text.h"

namespace kz::deploy {
namespace {

// Kafka rejects a dynamic thread count that is less than half or more than double the current one.
bool is_gradual_change(const config::ConfigKey& key, const std::optional<std::string>& from,
                       const std::optional<std::string>& to) {
  const auto before = config::parse_config(key, from.value_or(key.default_value));
  const auto after = config::parse_config(key, to.value_or(key.default_value));
  if (!before || !after) return false;
  const int64_t old_count = std::get<int64_t>(*before), new_count = std::get<int64_t>(*after);
  return new_count >= std::max<int64_t>(1, old_count / 2) && new_count <= old_count * 2;
}

// The key itself, and the keys that override it, such as log.retention.ms for log.retention.hours.
std::vector<std::string> overriding_keys(const std::string& key) {
  for (const config::ConfigKey& topic_key : config::topic_config_keys()) {
    std::vector<std::string> synonyms = comma_list(topic_key.synonyms);
    if (const auto own = std::ranges::find(synonyms, key); own != synonyms.end()) {
      synonyms.erase(own + 1, synonyms.end());
      return synonyms;
    }
  }
  return {key};
}

}  // namespace

bool can_change_live(const std::string& key, const std::optional<std::string>& from,
                     const std::optional<std::string>& to) {
  const config::ConfigKey* known = config::find_broker_or_listener_key(key);
  // The per-broker keys are listeners and credentials. Those need a restart's safety checks and put-back.
  if (known == nullptr || known->dynamic != config::ConfigDynamic::kClusterWide || !known->implemented) return false;
  if (key != known->name && !config::listener_limit_key(known->name)) return false;
  if (config::first_variable(from.value_or("")) || config::first_variable(to.value_or(""))) return false;
  // The broker creates these threads only at startup.
  if (key == "num.io.threads" || key == "num.network.threads" || key == "num.recovery.threads.per.data.dir") {
    return false;
  }
  return (key != "num.replica.fetchers" && key != "log.cleaner.threads") || is_gradual_change(*known, from, to);
}

bool same_setting_value(const std::string& key, const std::optional<std::string>& a,
                        const std::optional<std::string>& b) {
  if (a == b) return true;
  const config::ConfigKey* known = config::find_broker_or_listener_key(key);
  if (known == nullptr || !a || !b) return false;
  const auto first = config::parse_config(*known, *a), second = config::parse_config(*known, *b);
  return first && second && *first == *second;
}

DynamicSettings dynamic_settings(const ServerFacts& server, const BrokerState* state, const Settings& wanted) {
  const Settings current = server.current ? release_settings(*server.current) : Settings();
  DynamicSettings out;
  if (state == nullptr) {
    for (const auto& [key, value] : current) {
      if (can_change_live(key, value, value)) out.own[key] = value;
    }
    return out;
  }
  // A run can be killed after it has set a value and before it has selected the release. It can also be killed after a
  // restart and before it has deleted the value of the previous release.
  const bool restarted =
      server.previous && server.started && server.current && server.started->id == server.current->id;
  const Settings previous = restarted ? release_settings(*server.previous) : Settings();
  out.foreign = state->cluster_overrides;
  for (const auto& [key, value] : state->broker_overrides) {
    std::optional<std::string> released;
    for (const Settings* release : {&wanted, &current, &previous}) {
      if (!released && same_setting_value(key, setting_value(*release, key), value)) released = release->at(key);
    }
    if (released && can_change_live(key, value, value)) {
      out.own[key] = *released;
    } else {
      out.foreign[key] = value;
    }
  }
  return out;
}

void report_hidden_settings(const std::string& where, const BrokerState& state, const DynamicSettings& dynamic,
                            const Settings& wanted, cmd::Findings& out) {
  for (const auto& [key, value] : dynamic.own) {
    const auto shared = setting_value(state.cluster_overrides, key);
    if (!shared || same_setting_value(key, shared, value)) continue;
    out.push_back({cmd::Level::kWarning, where,
                   fmt::format("the dynamic setting {}={} of all brokers has no effect, because a live change has set "
                               "{} for this broker",
                               key, *shared, value),
                   "put the new value into cluster.toml, or run `kz deploy restart --role broker`"});
  }

  Settings unlisted = dynamic.foreign;
  for (const auto& [key, value] : wanted) {
    unlisted.erase(key);
    if (config::password_key(key)) continue;  // a broker does not report the values of passwords
    for (const std::string& other : overriding_keys(key)) {
      if (dynamic.own.contains(other)) break;
      const auto hiding = setting_value(dynamic.foreign, other);
      if (!hiding) continue;
      if (other == key ? !same_setting_value(key, hiding, value) : !wanted.contains(other)) {
        unlisted.erase(other);
        const bool of_broker = state.broker_overrides.contains(other);
        out.push_back(
            {cmd::Level::kWarning, where,
             fmt::format("{}={} has no effect, because the dynamic setting {}={} of {} overrides it", key, value, other,
                         *hiding, of_broker ? "this broker" : "all brokers"),
             fmt::format("`kz configs --bootstrap-server {} --alter --entity-type brokers {} "
                         "--delete-config {}` removes the dynamic setting",
                         shell_quote_for_display(state.address),
                         of_broker ? "--entity-name " + std::to_string(state.id) : "--entity-default", other)});
      }
      break;
    }
  }

  // Replication throttles come and go with reassignments, and no file can have them. Values may be secret.
  std::erase_if(unlisted, [](const auto& entry) { return entry.first.contains(".throttled."); });
  if (unlisted.empty()) return;
  out.push_back({cmd::Level::kNote, where,
                 fmt::format("it also uses dynamic settings that are not in cluster.toml: {}",
                             fmt::join(std::views::keys(unlisted), ", ")),
                 fmt::format("`kz configs --bootstrap-server {} --describe --all --broker {}` shows their values",
                             shell_quote_for_display(state.address), state.id)});
}

void report_inherited_settings(const ClusterSpec& spec, const HostSpec& host, const Settings& stored,
                               const Settings& wanted, cmd::Findings& out) {
  std::vector<std::string> keys, assignments;
  for (const auto& [key, value] : stored) {
    // The keys come from a host, and end up in a command.
    if (!can_change_live(key, value, value) || same_setting_value(key, setting_value(wanted, key), value)) continue;
    keys.push_back(key);
    assignments.push_back(key + "=" + value);
  }
  if (keys.empty()) return;

  // The command runs on a ZooKeeper host, which has the network access and the certificate that it needs.
  const std::vector<const HostSpec*> servers = hosts_with(spec, Role::kZooKeeper);
  const HostSpec& runner = servers.empty() ? host : *servers.front();
  std::string command = fmt::format(
      "kz configs --zookeeper {} --alter --entity-type brokers --entity-name {} --delete-config {}",
      shell_quote_for_display(zookeeper_connect(spec)), host.broker->id, shell_quote_for_display(join(keys, ",")));
  if (spec.secure) {
    command = fmt::format(
        "KAFKA_OPTS=\"-Dzookeeper.client.secure=true -Dzookeeper.ssl.keyStore.location={} "
        "-Dzookeeper.ssl.trustStore.location={}\" {}",
        key_store_path(runner), trust_store_path(runner), command);
  }
  out.push_back({cmd::Level::kProblem, server_label(host.name, Role::kBroker),
                 fmt::format("ZooKeeper has dynamic settings of an earlier broker {}, which would override "
                             "cluster.toml: {}",
                             host.broker->id, join(assignments, ", ")),
                 fmt::format("put these values into cluster.toml, or delete them with `kz deploy exec --host {} -- {}`",
                             runner.name, shell_quote_for_display(command))});
}

}  // namespace kz::deploy
