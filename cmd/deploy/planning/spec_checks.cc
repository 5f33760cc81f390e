// The checks that need only the spec. See preflight.h.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "cmd/checks/cluster_checks.h"
#include "cmd/deploy/planning/extra_listeners.h"
#include "cmd/deploy/planning/machine_sharing.h"
#include "cmd/deploy/planning/preflight.h"
#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/planning/secure_settings.h"
#include "cmd/deploy/planning/topology.h"
#include "core/config/dynamic_config.h"
#include "core/config/internal_replication.h"
#include "core/config/variables.h"
#include "core/text/join.h"
#include "core/text/text.h"
#include "core/zk/config/config.h"

namespace kz::deploy {
namespace {

constexpr const char* kWholeSpec = "cluster.toml";

void check_host_pair(const ClusterSpec& spec, const HostSpec& a, const HostSpec& b, Findings& out) {
  for (const Role role : kRoles) {
    if (&a == &b || !a.has(role) || !b.has(role) || server_id(a, role) != server_id(b, role)) continue;
    out.push_back(Finding::problem("id_shared", b.name,
                                   {{"role", role_name(role)}, {"id", server_id(b, role)}, {"other_host", a.name}}));
  }
  if (same_destination(a, b) || a.address == b.address) check_shared_ports(spec, a, b, out);
  if (same_destination(a, b)) check_shared_dirs(a, b, out);
}

void check_voter_count(const ClusterSpec& spec, Findings& out) {
  const auto voters = std::ranges::count_if(hosts_with(spec, Role::kZooKeeper),
                                            [](const HostSpec* host) { return !host->zookeeper->observer; });
  if (voters == 0) {
    out.push_back(Finding::problem("no_voter", kWholeSpec));
  }
  cmd::check_ensemble_size(static_cast<size_t>(voters), kWholeSpec, out);
}

void check_rack_coverage(const ClusterSpec& spec, Findings& out) {
  const std::vector<const HostSpec*> brokers = hosts_with(spec, Role::kBroker);
  std::vector<std::string> without;
  for (const HostSpec* host : brokers) {
    if (host->broker->rack.empty()) without.push_back(host->name);
  }
  if (without.empty() || without.size() == brokers.size()) return;
  out.push_back(Finding::problem("rack_missing", join(without, ", ")));
}

void check_factors(const HostSpec& host, const config::KafkaConfig& config, size_t brokers, Findings& out) {
  const Settings& given = host.broker->settings;
  const bool capped =
      lower(setting_value(given, std::string(config::kCapInternalReplicationKey)).value_or("")) == "true";
  const auto check_factor = [&](const char* key, int64_t factor, Level level) {
    if (std::cmp_less_equal(factor, brokers)) return;
    out.push_back(
        Finding::of(level, "factor_too_large", host.name, {{"key", key}, {"factor", factor}, {"count", brokers}}));
  };
  const auto check_min_isr = [&](const char* key, int64_t min_isr, const char* factor_key, int64_t factor) {
    if (min_isr < factor || min_isr <= 1) return;
    const bool never = min_isr > factor && !config.cap_min_insync_replicas;
    out.push_back(Finding::of(never ? Level::kProblem : Level::kWarning, "min_isr_too_large", host.name,
                              {{"key", key},
                               {"min_isr", min_isr},
                               {"factor_key", factor_key},
                               {"factor", factor},
                               {"never", never},
                               {"above", min_isr > factor}}));
  };
  check_factor("default.replication.factor", config.default_replication_factor, Level::kProblem);
  check_min_isr("min.insync.replicas", config.min_insync_replicas, "default.replication.factor",
                config.default_replication_factor);
  if (capped) return;
  check_factor("offsets.topic.replication.factor", config.offsets_topic_replication_factor, Level::kProblem);
  // Many clusters never use transactions.
  check_factor("transaction.state.log.replication.factor", config.transaction_state_log_replication_factor,
               Level::kWarning);
  if (given.contains("transaction.state.log.min.isr") || given.contains("transaction.state.log.replication.factor")) {
    check_min_isr("transaction.state.log.min.isr", config.transaction_state_log_min_isr,
                  "transaction.state.log.replication.factor", config.transaction_state_log_replication_factor);
  }
}

// Loads the rendered configuration with the broker's own code.
void check_broker_config(const ClusterSpec& spec, const HostSpec& host, Findings& out) {
  config::ServerProperties properties;
  properties.values = server_settings(spec, host, Role::kBroker);
  // Variables are resolved on the host, so a configuration that seems incomplete without them may still be valid.
  const size_t variables = std::erase_if(
      properties.values, [](const auto& entry) { return config::first_variable(entry.second).has_value(); });
  std::erase_if(properties.values, [](const auto& entry) { return entry.first.starts_with("config.providers"); });
  const auto loaded = config::load_config(properties);
  if (!loaded) {
    out.push_back(Finding::of(variables > 0 ? Level::kWarning : Level::kProblem, "broker_config_rejected", host.name,
                              {{"error", loaded.error().with_key(loaded.error().key)}}));
    return;
  }
  for (const std::string& warning : loaded->warnings)
    out.push_back(error_finding(Level::kWarning, "config_warning", host.name, {warning}));
  if (variables == 0 || std::ranges::none_of(host.broker->settings, [](const auto& entry) {
        return entry.first.ends_with("replication.factor") && config::first_variable(entry.second);
      })) {
    check_factors(host, loaded->config, hosts_with(spec, Role::kBroker).size(), out);
  }
}

void check_zookeeper_config(const ClusterSpec& spec, const HostSpec& host, Findings& out) {
  zk::ConfigSource source;  // without a name, because the line numbers of the rendered file would not help
  source.text = properties_text(server_settings(spec, host, Role::kZooKeeper));
  const auto parsed = zk::parse_zoo_config(source);
  if (!parsed) {
    out.push_back(Finding::problem("zookeeper_config_rejected", host.name, {{"error", parsed.error().message}}));
    return;
  }
  for (const std::string& notice : parsed->notices) {
    out.push_back(error_finding(Level::kWarning, "config_notice", host.name, {notice}));
  }
}

}  // namespace

Findings merge_findings(Findings findings) {
  Findings merged;
  for (Finding& finding : findings) {
    const auto same = std::ranges::find_if(merged, [&](const Finding& other) {
      return other.level == finding.level && other.code == finding.code && other.arguments == finding.arguments;
    });
    if (same == merged.end()) {
      merged.push_back(std::move(finding));
    } else {
      same->where += ", " + finding.where;
    }
  }
  std::ranges::stable_sort(merged, {}, &Finding::level);
  return merged;
}

Findings check_spec(const ClusterSpec& spec) {
  Findings out = check_secure_spec(spec);
  check_extra_listeners(spec, out);
  for (size_t i = 0; i < spec.hosts.size(); ++i) {
    for (size_t k = i; k < spec.hosts.size(); ++k) check_host_pair(spec, spec.hosts[i], spec.hosts[k], out);
  }
  check_voter_count(spec, out);
  check_rack_coverage(spec, out);
  // The servers would only repeat these problems in other words.
  if (std::ranges::find(out, Level::kProblem, &Finding::level) != out.end()) return out;
  for (const HostSpec& host : spec.hosts) {
    if (host.zookeeper) check_zookeeper_config(spec, host, out);
    if (host.broker) check_broker_config(spec, host, out);
  }
  // Most settings apply to all hosts.
  return merge_findings(std::move(out));
}

}  // namespace kz::deploy
