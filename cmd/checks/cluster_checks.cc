#include "cmd/checks/cluster_checks.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "core/admin/diagnosis.h"
#include "core/config/internal_replication.h"
#include "core/kafka/internal_topics.h"
#include "core/text/escape.h"
#include "core/text/join.h"
#include "core/text/number.h"

namespace kz::cmd {
namespace {

std::string broker_name(BrokerId id) { return "broker " + std::to_string(id); }

void check_advertised(const ClusterFacts& facts, Findings& out) {
  const bool remote =
      !is_loopback(facts.bootstrap_host) ||
      std::ranges::any_of(facts.advertised, [](const auto& entry) { return !is_loopback(entry.second.address.host); });
  for (const auto& [id, address] : facts.advertised) {
    const std::string advertises = "it advertises " + address.address.text() + " (advertised.listeners)";
    const std::string remedy =
        "set advertised.listeners in its server.properties to an address that clients can reach, and restart the "
        "broker";
    if (is_loopback(address.address.host) && remote) {
      out.push_back({Level::kProblem, broker_name(id),
                     advertises + ", a loopback address that remote clients cannot use", remedy});
    } else if (!address.reached()) {
      const Finding failure = unreachable_finding(address, "the broker");
      out.push_back({Level::kProblem, broker_name(id),
                     advertises + ", which cannot be reached from here: " + failure.what,
                     failure.remedy + "; if the address is wrong, " + remedy});
    } else if (address.service != PeerService::kKafka && address.service != PeerService::kTls &&
               address.service != PeerService::kUnidentified) {
      out.push_back({Level::kProblem, broker_name(id),
                     advertises + ", but the service at that address is not a Kafka broker", remedy});
    }
  }
}

// Below these values, a client that sends or fetches one batch of the default size is throttled for many seconds.
constexpr std::pair<std::string_view, double> kUsableQuotas[] = {{"producer_byte_rate", 10'000},
                                                                 {"consumer_byte_rate", 10'000},
                                                                 {"request_percentage", 0.1},
                                                                 {"connection_creation_rate", 1}};

void check_quotas(const ClusterFacts& facts, Findings& out) {
  for (const admin::ClientQuotas& quotas : facts.quotas) {
    std::vector<std::string> names, options;
    for (const admin::QuotaEntityPart& part : quotas.entity) {
      const std::string type = part.type == "client-id" ? "client" : part.type;
      names.push_back(part.name ? type + " " + *part.name : "the default " + type);
      options.push_back(part.name ? "--" + type + " " + shell_quote_for_display(*part.name)
                                  : "--" + type + "-defaults");
    }
    for (const admin::QuotaValue& quota : quotas.values) {
      const auto* usable = std::ranges::find(kUsableQuotas, quota.key, &std::pair<std::string_view, double>::first);
      if (usable == std::end(kUsableQuotas) || quota.value >= usable->second) continue;
      out.push_back({Level::kWarning, join(names, ", "),
                     fmt::format("the quota {}={} is so low that the client can hardly work", quota.key, quota.value),
                     fmt::format("raise it, or remove it with `kz configs --alter {} --delete-config {}`",
                                 join(options, " "), quota.key)});
    }
  }
}

struct ReplicationSetting {
  const char* key;
  std::string_view topic;  // the topic that the setting applies to; empty for all new topics
  const char* effect;
};
constexpr ReplicationSetting kReplicationSettings[] = {
    {"default.replication.factor", "", "topics without an explicit replication factor cannot be created"},
    {"offsets.topic.replication.factor", kafka::kOffsetsTopic, "consumer groups cannot start"},
    {"transaction.state.log.replication.factor", kafka::kTransactionsTopic, "transactional producers cannot start"},
};

void check_replication(const ClusterFacts& facts, Findings& out) {
  const auto live = static_cast<long>(facts.status.brokers.size());
  const auto number = [&](const char* key) {
    const auto found = facts.settings.find(key);
    return found == facts.settings.end() ? 0 : leading_integer<int64_t>(found->second).value_or(0);
  };
  // See config::cap_internal_replication().
  const auto cap = facts.settings.find(std::string(config::kCapInternalReplicationKey));
  const bool capped_to_live = cap != facts.settings.end() && cap->second == "true" &&
                              number("default.replication.factor") <= live && number("min.insync.replicas") <= live;
  for (const ReplicationSetting& setting : kReplicationSettings) {
    if (capped_to_live && !setting.topic.empty()) continue;
    // The setting applies only when the topic is created.
    if (number(setting.key) <= live || facts.status.topics.contains(std::string(setting.topic))) continue;
    const bool transactions = setting.topic == kafka::kTransactionsTopic;
    Finding finding = replication_factor_finding(setting.key, number(setting.key), facts.status.brokers.size(),
                                                 facts.status.down_brokers(), setting.effect);
    if (!transactions) finding.level = Level::kProblem;
    out.push_back(std::move(finding));
  }
  if (number("offsets.topic.replication.factor") == 1 && live > 1 &&
      !facts.status.topics.contains(std::string(kafka::kOffsetsTopic))) {
    out.push_back({Level::kWarning, "server.properties",
                   fmt::format("offsets.topic.replication.factor=1 with {} brokers: __consumer_offsets will have one "
                               "replica, so consumer groups become unavailable when their coordinator stops",
                               live),
                   fmt::format("set it to {} on all brokers before the first consumer starts", std::min(live, 3L))});
  }
  const long factor = number("default.replication.factor");
  if (factor > 0 && number("min.insync.replicas") > factor) {
    out.push_back({Level::kWarning, "server.properties",
                   "min.insync.replicas=" + std::to_string(number("min.insync.replicas")) +
                       " exceeds default.replication.factor=" + std::to_string(factor) +
                       ": topics with the default replication factor cannot satisfy it",
                   "raise default.replication.factor, or lower min.insync.replicas"});
  }
}

}  // namespace

bool is_loopback(const std::string& host) { return host == "localhost" || host == "::1" || host.starts_with("127."); }

std::vector<std::string> checked_settings() {
  std::vector<std::string> out = {"min.insync.replicas", std::string(config::kCapInternalReplicationKey)};
  for (const ReplicationSetting& setting : kReplicationSettings) out.emplace_back(setting.key);
  return out;
}

Finding replication_factor_finding(const std::string& key, long factor, size_t live, const std::set<BrokerId>& down,
                                   const std::string& effect) {
  Finding out{Level::kWarning, "server.properties",
              fmt::format("{}={} with {} live broker{}: {}", key, factor, live, live == 1 ? "" : "s", effect), ""};
  if (!down.empty()) {
    out.remedy = fmt::format("start broker{} {}", down.size() == 1 ? "" : "s", fmt::join(down, ", "));
  } else {
    // A stopped broker that hosts no replicas does not appear in the metadata, so the cluster may have more brokers.
    out.remedy =
        fmt::format("start more brokers, or lower the setting if the cluster should have fewer than {}", factor);
  }
  return out;
}

void check_ensemble_size(size_t servers, const std::string& where, Findings& out) {
  if (servers == 0 || servers % 2 != 0) return;
  out.push_back({Level::kNote, where,
                 std::to_string(servers) + " ZooKeeper servers tolerate no more failures than " +
                     std::to_string(servers - 1) + " would",
                 "use an odd number of servers"});
}

Findings cluster_findings(const ClusterFacts& facts) {
  Findings out;
  const std::string cluster = "cluster " + facts.status.id;
  check_advertised(facts, out);  // an unreachable broker causes most other problems, so it comes first
  for (const auto& p : admin::find_problems(facts.status))
    out.push_back({Level::kProblem, cluster, p.message, p.advice});
  check_replication(facts, out);
  for (const std::string& what : facts.status.skipped_checks) out.push_back(unchecked_finding(cluster, what, ""));
  for (const auto& p : admin::find_warnings(facts.status))
    out.push_back({Level::kWarning, cluster, p.message, p.advice});
  check_quotas(facts, out);
  if (const auto& unsupported = facts.status.unsupported_checks; !unsupported.empty()) {
    out.push_back({Level::kNote, cluster, "the brokers do not report " + join(unsupported, ", "), ""});
  }
  if (!facts.status.reassigning.empty()) {
    out.push_back({Level::kNote, cluster, "a reassignment is in progress", "`kz reassign-partitions --list` shows it"});
  }
  if (facts.status.brokers.size() == 1 && facts.status.down_brokers().empty()) {
    out.push_back(
        {Level::kNote, cluster,
         "broker " + std::to_string(facts.status.brokers.begin()->first) +
             " is the only broker, so topics cannot be replicated",
         "if there should be more brokers, run `kz doctor server.properties` on their hosts to see why they have not "
         "joined"});
  }
  check_ensemble_size(facts.status.zookeeper.size(), cluster, out);
  return out;
}

}  // namespace kz::cmd
