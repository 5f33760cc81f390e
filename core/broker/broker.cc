#include "core/broker/broker.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/clamp_config.h"
#include "core/text/escape.h"
#include "core/text/text.h"

namespace kz::broker {
namespace {

QuotaWindow replication_window(std::string_view key, int32_t samples, int32_t seconds) {
  constexpr int32_t kSamplesMax = 1 << 16;  // at least 18 hours
  return {clamp_config(kSamplesMax, key, samples), std::chrono::seconds(seconds)};
}

// Dynamic keys that take effect only after a restart: disk thread counts, the broker's own SASL login, and the JWKS
// refresh settings.
bool needs_restart(std::string_view key) {
  return key == "num.io.threads" || key == "num.recovery.threads.per.data.dir" ||
         key == "sasl.mechanism.inter.broker.protocol" || key.starts_with("sasl.login.") ||
         key == "sasl.oauthbearer.token.endpoint.url" || key == "sasl.oauthbearer.jwks.endpoint.refresh.ms" ||
         key.starts_with("sasl.oauthbearer.jwks.endpoint.retry.");
}

// Whether the key is the JAAS configuration of an inter-broker listener, which holds both the clients' accounts and the
// broker's own login.
bool has_own_login(const std::string& key, const KafkaConfig& config) {
  const auto of = [&](const std::string& listener) {
    return key.starts_with("listener.name." + lower(listener) + ".");
  };
  return key.ends_with(".sasl.jaas.config") && (of(config.inter_broker_listener) || of(config.control_listener));
}
}  // namespace

Broker::Broker(BrokerConfigs& configs, LogStore& store, BrokerId id, std::string cluster_id, BrokerHost host)
    : configs_(configs),
      static_config_(*configs.current()),
      id_(id),
      cluster_id_(std::move(cluster_id)),
      replicas_(id, store, ms(configs.current()->replica_lag_time_max_ms),
                replication_window("replication.quota.window.num", configs.current()->replication_quota_window_num,
                                   configs.current()->replication_quota_window_size_seconds),
                replication_window("alter.log.dirs.replication.quota.window.num",
                                   configs.current()->alter_log_dirs_replication_quota_window_num,
                                   configs.current()->alter_log_dirs_replication_quota_window_size_seconds)),
      fetch_sessions_(static_config_.max_incremental_fetch_session_cache_slots, host.seed, host.limits.fetch_sessions),
      resources_(host.limits, std::move(host.submit_to_workers)),
      security_(std::move(host.security)),
      quotas_(static_config_, host.limits.quota_accounts),
      // Startup has already rejected unsupported password.encoder.* settings, so make() does not fail here.
      passwords_(ConfigPasswords::make(static_config_).value_or(ConfigPasswords())),
      log_("kafka.server.KafkaApis", "KafkaApi-" + std::to_string(id)) {
  store.config_of = [this](const std::string& topic) { return configs_.log_config(topic); };
  store.shares_isr = [this, id](const TopicPartition& tp) {
    const auto partition = replicas_.find(tp.topic, tp.partition);
    if (!partition) return false;
    const Partition::State state = partition->state();
    if (state.is_leader) return state.isr.size() > 1;
    // Only the metadata tells a follower that it has joined or left the ISR.
    const MetadataImagePtr image = replicas_.image();
    const PartitionInfo* const known = image->partition(tp.topic, tp.partition);
    return known == nullptr || (known->isr.size() > 1 && std::ranges::count(known->isr, id) > 0);
  };
  store.on_directory_failed = [this, next = store.on_directory_failed, notify = std::move(host.on_directory_failed)](
                                  const std::string& dir, const std::string& why) {
    if (next) next(dir, why);
    replicas_.wake_offline();
    if (notify) notify();
  };
}

Broker::~Broker() = default;

void Broker::set_topic_overrides(const std::string& topic, std::map<std::string, std::string> overrides) {
  const ConfigMap before = configs_.topic_overrides(topic);
  for (const auto& [key, value] : overrides) {
    if (const auto known = before.find(key); known != before.end() && known->second == value) continue;
    if (const std::string why = config::ignored_topic_override(key, value); !why.empty()) {
      log_.warn("Configuration {} of topic {} is stored and has no effect: {}", key, topic, why);
    }
  }
  configs_.set_topic(topic, std::move(overrides));
  replicas_.reload_configs(topic);
}

void Broker::warn_about_ineffective_changes(const ConfigMap& before, const ConfigMap& now) const {
  ConfigMap changed;
  std::ranges::set_symmetric_difference(before, now, std::inserter(changed, changed.end()));
  for (const auto& [key, value] : changed) {
    const std::string_view base = config::listener_config_base(key);
    const config::ConfigKey* known = config::find_broker_or_listener_key(key);
    if (!known) continue;  // may belong to a plugin

    std::string_view why = config::no_effect_reason(*known);
    const bool unsupported_per_listener =
        why.empty() && !base.empty() && !config::listener_limit_key(base) && !config::listener_security_key(base);
    if (unsupported_per_listener) why = "it cannot be set per listener";

    if (!why.empty()) {
      if (now.contains(key)) log_.warn("Dynamic configuration {} is stored and has no effect: {}", key, why);
    } else if (configured_ && needs_restart(known->name)) {
      log_.warn("Dynamic configuration {} takes effect only after a restart", key);
    } else if (configured_ && has_own_login(key, static_config_)) {
      log_.warn("Dynamic configuration {}: the broker's inter-broker login changes only after a restart", key);
    }
  }
}

void Broker::set_dynamic_broker_config(bool per_broker, const ConfigMap& stored) {
  // open() decrypts the passwords, and leaves out those that it cannot decrypt.
  const auto [properties, unreadable, old_secret] = passwords_.open(stored);
  for (const std::string& key : unreadable) {
    log_.error(
        "Dynamic password config {} could not be decoded, ignoring. It needs the password.encoder.secret with which it "
        "was stored",
        key);
  }

  // Apply the valid keys. An invalid one is logged only when it is new, or is invalid for a new reason.
  // set_dynamic() returns the invalid keys of both the per-broker and the default configuration.
  const BrokerConfigs::IgnoredKeys logged = std::exchange(left_out_, configs_.set_dynamic(per_broker, properties));
  for (const auto& [key, why] : left_out_) {
    if (logged.contains(key) && logged.at(key) == why) continue;
    log_.warn(
        "Dynamic configuration {} is invalid and is ignored: {}. `kz configs --alter --delete-config {}` removes it",
        key, why, shell_quote_for_display(key));
  }
  warn_about_ineffective_changes(std::exchange(per_broker ? own_dynamic_ : default_dynamic_, properties), properties);

  // Pass the resulting values on to the replication quotas, and to the logs that inherit the broker's defaults.
  const auto current = configs_.current();
  replicas_.leader_quota().set_rate(current->leader_replication_throttled_rate);
  replicas_.follower_quota().set_rate(current->follower_replication_throttled_rate);
  replicas_.alter_log_dirs_quota().set_rate(current->replica_alter_log_dirs_io_max_bytes_per_second);
  replicas_.reload_configs(std::nullopt);
}

}  // namespace kz::broker
