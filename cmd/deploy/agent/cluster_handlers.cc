#include "cmd/deploy/agent/cluster_handlers.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <chrono>
#include <iterator>
#include <memory>
#include <set>

#include "cmd/deploy/agent/canary.h"
#include "cmd/deploy/agent/certificates.h"
#include "cmd/deploy/agent/cluster_access.h"
#include "cmd/deploy/agent/drain.h"
#include "cmd/deploy/agent/release_store.h"
#include "cmd/deploy/model/certificate_requests.h"
#include "cmd/deploy/model/cluster_requests.h"
#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/planning/topology.h"
#include "cmd/zk_client/four_letter_client.h"
#include "cmd/zk_client/znodes.h"
#include "core/admin/cluster.h"
#include "core/admin/configs.h"
#include "core/admin/diagnosis.h"
#include "core/admin/partitions/broker_recovery.h"
#include "core/admin/partitions/stop_safety.h"
#include "core/admin/reassignments.h"
#include "core/config/config_table.h"
#include "core/kafka/znode/paths.h"
#include "core/text/host_port.h"
#include "core/text/number.h"
#include "core/text/text.h"
#include "net/tls/tls_handshake.h"

namespace kz::deploy {
namespace {

constexpr int kSrvrQueryTimeoutMs = 2000;
constexpr int32_t kKafkaChangeTimeoutMs = 30'000;
constexpr size_t kVerdictLinesMax = 10;
constexpr int8_t kBrokerResource = kafka::config_resource::kBroker;

// A server may accept clients on only one address, which need not be that of its host.
std::string zookeeper_client_address(const AgentSession& session) {
  const HostSpec& host = session.host;
  const ReleaseStore store({.cluster = session.cluster.name, .host = host, .role = Role::kZooKeeper});
  const Settings settings = release_settings(store.load(store.selection().links.current).value_or(Release()));
  // A secure server's certificate is valid only for the address of its host.
  const std::string address = session.cluster.secure ? "" : setting_or(settings, "clientPortAddress");
  return is_wildcard_address(address) ? host.address : address;
}

Fallible<ZooKeeperState> handle_query_zookeeper(AgentSession& session, const QueryZooKeeper&) {
  if (!session.host.zookeeper) return ZooKeeperState{};
  net::TlsConfig tls;
  if (session.cluster.secure) {
    auto context = net::TlsContext::make(host_tls_settings(session.host), net::TlsSide::kClient);
    // A host without a usable certificate must not block the `apply` that issues one.
    if (!context) return ZooKeeperState{};
    tls.context = std::move(*context);
  }
  admin::ZooKeeperHealth server = cmd::query_zookeeper(zookeeper_client_address(session),
                                                       session.host.zookeeper->client_port, tls, kSrvrQueryTimeoutMs);
  return ZooKeeperState{server.has_quorum() ? server.mode : "",
                        parse_decimal_or_hex<Zxid>(server.statistics["Zxid"]).value_or(0), !server.mode.empty()};
}

// Brokers do not reveal sensitive values, so those are empty.
Fallible<void> read_broker_overrides(cmd::AdminSession& kafka, BrokerState& broker) {
  const std::string name = std::to_string(broker.id);
  auto described = kafka.run(admin::describe_configs, {.resource_type = kBrokerResource, .names = {name}});
  KZ_TRY(const auto entries, to_outcome("read the settings of broker " + name, std::move(described.at(name))));
  for (const admin::ConfigEntry& entry : entries) {
    if (admin::is_dynamic_config(kBrokerResource, name, entry))
      broker.broker_overrides[entry.name] = entry.value.value_or("");
  }
  return {};
}

Fallible<Settings> read_cluster_overrides(cmd::AdminSession& kafka) {
  auto described = kafka.run(admin::describe_configs, {.resource_type = kBrokerResource, .names = {""}});
  KZ_TRY(const auto entries, to_outcome("read the settings of all brokers", std::move(described.at(""))));
  Settings overrides;
  for (const admin::ConfigEntry& entry : entries) overrides[entry.name] = entry.value.value_or("");
  return overrides;
}

Fallible<KafkaState> handle_query_kafka(AgentSession& session, const QueryKafka& request) {
  KZ_TRY(const auto kafka, connect_to_kafka(session));
  KZ_TRY(const auto cluster, to_outcome("read the metadata", kafka->run(admin::describe_cluster)));
  KZ_TRY(admin::Topics topics, to_outcome("read the metadata", kafka->run(admin::list_topics)));

  KafkaState state{.cluster_id = cluster.id, .controller = cluster.controller};
  state.has_canary_topic = topics.erase(std::string(kCanaryTopic)) > 0;
  std::map<BrokerId, int64_t> replica_counts;
  for (const auto& topic : topics) {
    state.partition_count += std::ssize(topic.second.partitions);
    for (const auto& partition : topic.second.partitions) {
      for (const BrokerId replica : partition.second.replicas) ++replica_counts[replica];
    }
  }
  admin::PartitionCounts unhealthy = admin::count_unhealthy(topics, {});
  if (unhealthy.under_replicated > 0 && cluster.controller >= 0) {
    if (const auto moves = kafka->run(admin::list_reassignments)) unhealthy = admin::count_unhealthy(topics, *moves);
  }
  state.under_replicated_count = unhealthy.under_replicated;
  state.offline_count = unhealthy.offline;
  if (state.offline_count > 0) {
    KZ_TRY(const auto offline, to_outcome("read the metadata", kafka->run(admin::find_offline_partitions)));
    state.offline_findings = admin::diagnose_offline_partitions(offline);
  }
  const Fallible<Settings> cluster_overrides = request.overrides ? read_cluster_overrides(*kafka) : Settings{};
  for (const client::ClusterNode& node : cluster.nodes) {
    BrokerState broker{node.id,
                       host_port_text(node.host, node.port),
                       replica_counts[node.id],
                       {},
                       cluster_overrides.value_or(Settings())};
    // A broker that hangs or was killed stays registered for a while. It counts as down, because a plan must not
    // conclude that it has no overrides.
    if (request.overrides) {
      const Fallible<void> read = read_broker_overrides(*kafka, broker);
      if (!read && read.error().code == Errc::kUnavailable) continue;
      broker.overrides_unknown = !read || !cluster_overrides;
    }
    state.brokers.push_back(std::move(broker));
    replica_counts.erase(node.id);
  }
  std::ranges::sort(state.brokers, {}, &BrokerState::id);
  for (const auto& entry : replica_counts) {
    if (entry.second > 0) state.down_brokers.push_back(entry.first);
  }
  return state;
}

std::vector<std::string> verdict_lines(const std::vector<admin::PartitionAtRisk>& partitions) {
  std::vector<std::string> lines;
  for (size_t i = 0; i < std::min(partitions.size(), kVerdictLinesMax); ++i) {
    lines.push_back(partitions[i].partition.text() + " " + partitions[i].reason());
  }
  return lines;
}

// Any in-sync replica stands in for the leader.
int64_t blocking_bytes_behind(cmd::AdminSession& kafka, std::vector<admin::PartitionAtRisk> partitions) {
  std::erase_if(partitions, [](const admin::PartitionAtRisk& partition) { return partition.isr.empty(); });
  if (partitions.empty()) return 0;
  std::vector<admin::PartitionReplica> replicas;
  for (const admin::PartitionAtRisk& partition : partitions) {
    for (const BrokerId broker : partition.replicas) replicas.push_back({broker, partition.partition});
  }
  const auto live = kafka.brokers();
  std::erase_if(replicas, [&live](const admin::PartitionReplica& replica) { return !live.contains(replica.broker); });
  const admin::ReplicaSizes sizes = kafka.run(admin::fetch_replica_sizes, std::move(replicas));
  int64_t total = 0;
  for (const admin::PartitionAtRisk& partition : partitions) {
    for (const BrokerId follower : partition.waiting_for) {
      total += admin::bytes_behind(sizes, partition.partition, partition.isr.front(), follower);
    }
  }
  return total;
}

Fallible<StopVerdict> handle_check_stop(AgentSession& session, const CheckBrokerStop& request) {
  KZ_TRY(const auto kafka, connect_to_kafka(session));
  admin::StopSafetyOptions options{.broker = request.broker};
  if (!request.recheck) options.recheck_delay = ms(0);
  KZ_TRY(const auto safety, to_outcome(fmt::format("check whether broker {} can stop", request.broker),
                                       kafka->run(admin::check_stop_safety, options)));
  return StopVerdict{std::ssize(safety.blocking), verdict_lines(safety.blocking),
                     blocking_bytes_behind(*kafka, safety.blocking), std::ssize(safety.outages),
                     verdict_lines(safety.outages)};
}

Fallible<IsrRecord> handle_record_isr(AgentSession& session, const RecordIsr& request) {
  KZ_TRY(const auto kafka, connect_to_kafka(session));
  KZ_TRY(const auto state,
         to_outcome("read the metadata", kafka->run(admin::record_state_before_stop, request.broker)));
  return IsrRecord{boost::json::serialize(boost::json::value_from(state))};
}

// Accepts the loss of the partitions whose logs were all on `new_disks`, and returns the remedies for the other lost
// ones. A partition is left alone while one of its brokers is down, because that one may have a log.
admin::AdminResult<Findings> accept_new_disks(cmd::AdminSession& kafka, const std::vector<int32_t>& new_disks) {
  KZ_TRY(const auto offline, kafka.run(admin::find_offline_partitions));
  std::set<TopicPartition> accepted;
  std::vector<admin::OfflinePartition> others;
  for (const admin::OfflinePartition& partition : offline) {
    if (!admin::is_lost(partition) || !std::ranges::all_of(partition, [](const auto& r) { return r.end.has_value(); }))
      continue;
    const auto is_confirmed = [&](const admin::OfflineReplica& r) {
      return !r.has_lost_log() || std::ranges::count(new_disks, r.broker) > 0;
    };
    if (std::ranges::all_of(partition, is_confirmed)) {
      accepted.insert(partition.front().tp);
    } else {
      others.push_back(partition);
    }
  }
  if (!accepted.empty()) KZ_RETURN_IF_ERROR(kafka.run(admin::elect_leaders, {admin::ElectionType::kUnclean, accepted}));
  return admin::diagnose_offline_partitions(others);
}

Fallible<Recovery> handle_check_recovery(AgentSession& session, const CheckBrokerRecovery& request) {
  const std::string action = fmt::format("check the recovery of broker {}", request.broker);
  admin::StateBeforeStop before{.broker = request.broker};
  if (!request.before.json.empty()) {
    boost::system::error_code ignored;  // the result is then null, which the next function rejects
    KZ_TRY(before,
           to_outcome(action, admin::parse_state_before_stop(boost::json::parse(request.before.json, ignored))));
  }
  before.restore_leadership = request.restore_leadership;
  KZ_TRY(const auto kafka, connect_to_kafka(session));
  KZ_TRY(const auto status, to_outcome(action, kafka->run(admin::check_broker_recovery, std::move(before))));
  Recovery recovery{status.done(), status.remaining(), status.summary()};
  if (std::ranges::any_of(status.partitions, [](const admin::WaitingPartition& p) { return p.leader < 0; })) {
    KZ_TRY(recovery.lost, to_outcome(action, accept_new_disks(*kafka, request.new_disks)));
  }
  return recovery;
}

Fallible<std::unique_ptr<cmd::Znodes>> open_znodes(const AgentSession& session) {
  constexpr int32_t kConnectMs = 10'000;
  cmd::ZkProperties tls;
  if (session.cluster.secure) {
    tls = {{"zookeeper.client.secure", "true"},
           {"zookeeper.ssl.keyStore.location", key_store_path(session.host)},
           {"zookeeper.ssl.trustStore.location", trust_store_path(session.host)}};
  }
  auto znodes = cmd::Znodes::open(zookeeper_connect(session.cluster), std::move(tls), false, kConnectMs, kConnectMs);
  if (!znodes) return failure("cannot connect to ZooKeeper: " + znodes.error().message, "", Errc::kUnavailable);
  return std::move(*znodes);
}

Fallible<Settings> read_stored_settings(cmd::Znodes& znodes, const std::string& entity) {
  const auto stored = znodes.config("brokers", entity);
  if (!stored) return failure(stored.error().message);
  Settings settings;
  for (const auto& [key, value] : *stored) settings[key] = config::password_key(key) ? "" : value;
  return settings;
}

Fallible<BrokerState> handle_read_stored_overrides(AgentSession& session, const ReadStoredOverrides& request) {
  KZ_TRY(const auto znodes, open_znodes(session));
  BrokerState state{.id = request.broker};
  KZ_TRY(state.broker_overrides, read_stored_settings(*znodes, std::to_string(request.broker)));
  KZ_TRY(state.cluster_overrides, read_stored_settings(*znodes, zkpath::kDefaultEntity));
  return state;
}

Fallible<Done> handle_retire_broker(AgentSession& session, const RetireBroker& request) {
  KZ_TRY(const auto znodes, open_znodes(session));
  const std::string path = zkpath::retired_broker(request.broker);
  const zk::KeeperCode code = request.retired ? znodes->set_or_create(path, "") : znodes->remove(path);
  if (code == zk::KeeperCode::kOk || (!request.retired && code == zk::KeeperCode::kNoNode)) return Done{true};
  return failure(cmd::keeper_error(code, path).message);
}

Fallible<Done> handle_canary(AgentSession& session, const RunCanary& request) {
  KZ_TRY(const auto kafka, connect_to_kafka(session, kKafkaChangeTimeoutMs));
  KZ_RETURN_IF_ERROR(run_canary(*kafka, request.brokers));
  return Done{};
}

Fallible<DrainStatus> handle_plan_drain(AgentSession& session, const PlanDrain& request) {
  KZ_TRY(const auto kafka, connect_to_kafka(session, kKafkaChangeTimeoutMs));
  return plan_drain(*kafka, request);
}

void add_drain_handlers(Handlers& handlers) {
  const auto drain = std::make_shared<std::unique_ptr<Drain>>();
  handlers.add<PlanDrain>(Access::kRead, handle_plan_drain);
  handlers.add<BeginDrain>(Access::kChange,
                           [drain](AgentSession& session, const BeginDrain& request) -> Fallible<Done> {
                             drain->reset();
                             KZ_TRY(auto kafka, connect_to_kafka(session, kKafkaChangeTimeoutMs));
                             *drain = std::make_unique<Drain>(std::move(kafka), request);
                             return Done{true};
                           });
  handlers.add<AwaitDrain>(Access::kChange, [drain](AgentSession&, const AwaitDrain& request) -> Fallible<DrainStatus> {
    if (!*drain) return failure("no drain was started");
    if (request.cancel) (*drain)->cancel();
    return (*drain)->await(std::chrono::milliseconds(request.wait_ms));
  });
}

}  // namespace

void add_cluster_handlers(Handlers& handlers) {
  handlers.add<QueryZooKeeper>(Access::kRead, handle_query_zookeeper);
  handlers.add<QueryKafka>(Access::kRead, handle_query_kafka);
  handlers.add<CheckBrokerStop>(Access::kRead, handle_check_stop);
  handlers.add<RecordIsr>(Access::kRead, handle_record_isr);
  handlers.add<CheckBrokerRecovery>(Access::kChange, handle_check_recovery);
  handlers.add<ReadStoredOverrides>(Access::kRead, handle_read_stored_overrides);
  handlers.add<RetireBroker>(Access::kChange, handle_retire_broker);
  handlers.add<RunCanary>(Access::kChange, handle_canary);
  add_drain_handlers(handlers);
}

}  // namespace kz::deploy
