#include "cmd/checks/cluster_checks.h"

#include <algorithm>

#include "core/admin/diagnosis.h"
#include "core/config/internal_replication.h"
#include "core/kafka/internal_topics.h"
#include "core/text/join.h"
#include "core/text/number.h"

namespace kz::cmd {
namespace {

void check_advertised(const ClusterFacts& facts, Findings& out) {
  const bool remote =
      !is_loopback(facts.bootstrap_host) ||
      std::ranges::any_of(facts.advertised, [](const auto& entry) { return !is_loopback(entry.second.address.host); });
  for (const auto& [id, address] : facts.advertised) {
    const auto add = [&](const char* code, boost::json::object arguments) {
      arguments["address"] = address.address.text();
      out.push_back(Finding::problem(code, "broker " + std::to_string(id), std::move(arguments)));
    };
    if (is_loopback(address.address.host) && remote) {
      add("advertised_loopback", {});
    } else if (!address.reached()) {
      add("advertised_unreachable", unreachable_finding(address, "the broker").arguments);
    } else if (address.service != PeerService::kKafka && address.service != PeerService::kTls &&
               address.service != PeerService::kUnidentified) {
      add("advertised_other_service", {});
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
      options.push_back("--" + type + (part.name ? "" : "-defaults"));
      if (part.name) options.push_back(*part.name);
    }
    for (const admin::QuotaValue& quota : quotas.values) {
      const auto* usable = std::ranges::find(kUsableQuotas, quota.key, &std::pair<std::string_view, double>::first);
      if (usable == std::end(kUsableQuotas) || quota.value >= usable->second) continue;
      out.push_back(Finding::warning(
          "quota_too_low", join(names, ", "),
          {{"key", quota.key}, {"value", quota.value}, {"options", boost::json::value_from(options)}}));
    }
  }
}

struct ReplicationSetting {
  const char* key;
  std::string_view topic;  // the topic that the setting applies to; empty for all new topics
};
constexpr ReplicationSetting kReplicationSettings[] = {
    {"default.replication.factor", ""},
    {"offsets.topic.replication.factor", kafka::kOffsetsTopic},
    {"transaction.state.log.replication.factor", kafka::kTransactionsTopic},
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
                                                 facts.status.down_brokers());
    if (!transactions) finding.level = Level::kProblem;
    out.push_back(std::move(finding));
  }
  if (number("offsets.topic.replication.factor") == 1 && live > 1 &&
      !facts.status.topics.contains(std::string(kafka::kOffsetsTopic))) {
    out.push_back(
        Finding::warning("offsets_factor_one", "server.properties", {{"count", live}, {"factor", std::min(live, 3L)}}));
  }
  const long factor = number("default.replication.factor");
  if (factor > 0 && number("min.insync.replicas") > factor) {
    out.push_back(Finding::warning("min_isr_above_factor", "server.properties",
                                   {{"min_isr", number("min.insync.replicas")}, {"factor", factor}}));
  }
}

}  // namespace

bool is_loopback(const std::string& host) { return host == "localhost" || host == "::1" || host.starts_with("127."); }

std::vector<std::string> checked_settings() {
  std::vector<std::string> out = {"min.insync.replicas", std::string(config::kCapInternalReplicationKey)};
  for (const ReplicationSetting& setting : kReplicationSettings) out.emplace_back(setting.key);
  return out;
}

Finding replication_factor_finding(const std::string& key, long factor, size_t live, const std::set<BrokerId>& down) {
  return Finding::warning(
      "too_few_brokers", "server.properties",
      {{"key", key}, {"factor", factor}, {"live", live}, {"brokers", boost::json::value_from(down)}});
}

void check_ensemble_size(size_t servers, const std::string& where, Findings& out) {
  if (servers == 0 || servers % 2 != 0) return;
  out.push_back(Finding::note("ensemble_even", where, {{"count", servers}, {"fewer", servers - 1}}));
}

Findings cluster_findings(const ClusterFacts& facts) {
  Findings out;
  const std::string cluster = "cluster " + facts.status.id;
  check_advertised(facts, out);  // an unreachable broker causes most other problems, so it comes first
  const auto add = [&](const Findings& findings, Level level) {
    for (const Finding& f : findings) out.push_back(Finding::of(level, f.code, cluster, f.arguments));
  };
  add(admin::find_problems(facts.status), Level::kProblem);
  check_replication(facts, out);
  // A check that could not run is a problem here, so that the user does not conclude that the cluster is healthy.
  add(facts.status.skipped_checks, Level::kProblem);
  add(admin::find_warnings(facts.status), Level::kWarning);
  check_quotas(facts, out);
  add(facts.status.unsupported_checks, Level::kNote);
  if (!facts.status.reassigning.empty()) {
    out.push_back(Finding::note("reassignment_running", cluster));
  }
  if (facts.status.brokers.size() == 1 && facts.status.down_brokers().empty()) {
    out.push_back(Finding::note("single_broker", cluster, {{"broker", facts.status.brokers.begin()->first}}));
  }
  check_ensemble_size(facts.status.zookeeper.size(), cluster, out);
  return out;
}

}  // namespace kz::cmd
