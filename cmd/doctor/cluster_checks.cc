#include "cmd/doctor/cluster_checks.h"

#include <fmt/format.h>

#include <cstdlib>

#include "cmd/doctor/zoo_file.h"
#include "core/kafka/internal_topics.h"

namespace kz::cmd {
namespace {

bool is_loopback(const std::string& host) { return host == "localhost" || host == "::1" || host.starts_with("127."); }

std::string broker_name(BrokerId id) { return "broker " + std::to_string(id); }

void check_advertised(const ClusterFacts& facts, Findings& out) {
  for (const auto& [id, address] : facts.advertised) {
    const std::string told = "it sends clients to " + address.address.text() + " (advertised.listeners)";
    const std::string remedy =
        "set advertised.listeners in its server.properties to an address that clients reach, and restart it";
    if (is_loopback(address.address.host) && !is_loopback(facts.asked)) {
      out.push_back({Level::kProblem, broker_name(id), told + ", where each client finds itself", remedy});
    } else if (!address.reached()) {
      const Finding why = unreachable_finding(address, "the broker");
      out.push_back({Level::kProblem, broker_name(id), told + ", which cannot be reached from here: " + why.what,
                     address.why == Errc::kResolve ? why.remedy + "; or " + remedy : remedy + "; or " + why.remedy});
    } else if (address.answer != Answer::kKafka && address.answer != Answer::kTls &&
               address.answer != Answer::kSilent) {
      out.push_back({Level::kProblem, broker_name(id), told + ", where something else than a broker answers", remedy});
    }
  }
}

struct ReplicationSetting {
  const char* key;
  std::string_view topic;  // "" = of all new topics
  const char* effect;
};
constexpr ReplicationSetting kReplicationSettings[] = {
    {"default.replication.factor", "", "topics without a factor of their own cannot be created"},
    {"offsets.topic.replication.factor", kafka::kOffsetsTopic, "consumer groups cannot start"},
    {"transaction.state.log.replication.factor", kafka::kTransactionsTopic, "transactional producers cannot start"},
};

void check_replication(const ClusterFacts& facts, Findings& out) {
  const auto live = static_cast<long>(facts.status.brokers.size());
  const auto number = [&](const char* key) {
    const auto found = facts.settings.find(key);
    return found == facts.settings.end() ? 0 : std::strtol(found->second.c_str(), nullptr, 10);
  };
  for (const ReplicationSetting& setting : kReplicationSettings) {
    // A topic that is there already had its replicas once.
    if (number(setting.key) <= live || facts.status.topics.contains(std::string(setting.topic))) continue;
    const bool transactions = setting.topic == kafka::kTransactionsTopic;
    Finding finding = replication_factor_finding(setting.key, number(setting.key), facts.status.brokers.size(),
                                                 down_brokers(facts.status), setting.effect);
    if (!transactions) finding.level = Level::kProblem;
    out.push_back(std::move(finding));
  }
  if (number("offsets.topic.replication.factor") == 1 && live > 1 &&
      !facts.status.topics.contains(std::string(kafka::kOffsetsTopic))) {
    out.push_back({Level::kWarning, "server.properties",
                   fmt::format("offsets.topic.replication.factor=1 with {} brokers: __consumer_offsets will have one "
                               "replica, so a broker that stops will stop consumer groups",
                               live),
                   fmt::format("set it to {} on all brokers before the first consumer starts", std::min(live, 3L))});
  }
  const long factor = number("default.replication.factor");
  if (factor > 0 && number("min.insync.replicas") > factor) {
    out.push_back({Level::kWarning, "server.properties",
                   "min.insync.replicas=" + std::to_string(number("min.insync.replicas")) +
                       " is more than default.replication.factor=" + std::to_string(factor) +
                       ": topics without a factor of their own refuse producers with acks=all",
                   "raise default.replication.factor, or lower min.insync.replicas"});
  }
}

}  // namespace

std::vector<std::string> checked_settings() {
  std::vector<std::string> out = {"min.insync.replicas"};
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
    // A broker without replicas leaves no trace when it stops, so the cluster may be larger than it looks.
    out.remedy = fmt::format(
        "start the other brokers; the setting is wrong only if the cluster is meant to have fewer than {}", factor);
  }
  return out;
}

Findings cluster_findings(const ClusterFacts& facts) {
  Findings out;
  const std::string cluster = "cluster " + facts.status.id;
  check_advertised(facts, out);  // first: an unreachable broker explains most of what follows
  for (const Problem& p : problems_of(facts.status)) out.push_back({Level::kProblem, cluster, p.what, p.advice});
  check_replication(facts, out);
  for (const std::string& what : facts.status.unchecked) out.push_back(unchecked_finding(cluster, what, ""));
  for (const Problem& p : warnings_of(facts.status)) out.push_back({Level::kWarning, cluster, p.what, p.advice});
  if (!facts.status.reassigning.empty()) {
    out.push_back({Level::kNote, cluster, "a reassignment is running", "`kz reassign-partitions --list` shows it"});
  }
  if (facts.status.brokers.size() == 1 && down_brokers(facts.status).empty()) {
    out.push_back(
        {Level::kNote, cluster,
         "broker " + std::to_string(facts.status.brokers.begin()->first) + " is alone: topics can have one replica",
         "if there should be more brokers, `kz doctor server.properties` on their hosts says why they are not "
         "here"});
  }
  check_ensemble_size(facts.status.zookeeper.size(), cluster, out);
  return out;
}

}  // namespace kz::cmd
