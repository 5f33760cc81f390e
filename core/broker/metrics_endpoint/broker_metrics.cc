#include "core/broker/metrics_endpoint/broker_metrics.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "core/broker/api/confirm_coordinator.h"
#include "core/broker/api/table.h"
#include "core/broker/replica/fetcher_index.h"
#include "core/jmx/mbean.h"
#include "core/text/join.h"
#include "core/text/prometheus.h"

namespace kz::broker {
namespace {

std::string topic_label(std::string_view topic) { return prometheus::label("topic", topic); }
std::string partition_labels(const std::string& label, int32_t partition) {
  return fmt::format("{},partition=\"{}\"", label, partition);
}

// Adds the metrics of each local replica, and the traffic counters per topic and for the whole broker. `fetchers` is
// num.replica.fetchers, from which follows the number of the fetcher that serves a partition. The traffic counters are
// null on a broker without a metrics endpoint.
void gather_replicas(ReplicaManager& replicas, int32_t fetchers, BrokerMetrics& out) {
  const auto all = replicas.all();
  out.replicas.reserve(all.size());

  // The partitions are sorted by topic, and those of one topic share its counters.
  std::string topic;
  MetricTags tags;
  for (const auto& partition : all) {
    const TopicPartition& tp = partition->topic_partition();
    if (tp.topic != topic) {
      topic = tp.topic;
      tags = MetricTags().with("topic", topic);
      if (const auto& traffic = partition->traffic()) {
        BrokerMetrics::Topic& counted = out.topics.emplace_back();
        counted.tags = tags;
        for (size_t i = 0; i < kPerTopicMetricCount; ++i)
          counted.counts[i] = traffic->count(static_cast<TopicMetric>(i));
      }
    }
    const BrokerId leader = partition->state().leader;
    out.replicas.push_back({partition->metrics(), tags.with("partition", std::to_string(tp.partition)),
                            leader == out.id ? -1 : leader, fetcher_index(tp, fetchers)});
  }

  if (const BrokerTopicStats* traffic = replicas.traffic()) {
    for (size_t i = 0; i < kTopicMetricCount; ++i) out.traffic[i] = traffic->sum(static_cast<TopicMetric>(i));
    // Each replica fetcher has a counter of its own, whose address identifies the fetcher from one scrape to the next.
    for (const auto& sent : traffic->fetcher_requests.all()) {
      out.fetcher_requests[reinterpret_cast<uintptr_t>(sent.get())] = sent->load(std::memory_order_relaxed);
    }
  }
}

void gather_directories(const LogStore& store, BrokerMetrics& out) {
  using enum StalledWork::Kind;
  std::set<TopicPartition> with_set_aside;
  for (const LogStore::DirInfo& dir : store.directories()) {
    out.directories.push_back({dir.path, dir.offline});
    for (const StalledWork::Kind kind : {kDisk, kRetention, kCompaction, kRepair}) {
      out.stalled.push_back(
          {prometheus::label("logDirectory", dir.path) + "," + prometheus::label("work", stalled_work_name(kind)),
           std::ranges::count(dir.stalled, kind, &StalledWork::kind)});
    }
    for (const StalledWork& work : dir.stalled) {
      if (work.kind == kReplay) with_set_aside.insert(work.tp);
    }
  }
  out.replicas_with_set_aside_records = std::ssize(with_set_aside);
}

BrokerMetrics::Cluster gather_cluster(const MetadataImage& image, std::string_view listener) {
  BrokerMetrics::Cluster out;
  for (const auto& [id, broker] : image.brokers()) {
    const Endpoint* endpoint = broker.endpoint(listener);
    if (endpoint == nullptr && !broker.endpoints.empty()) endpoint = &broker.endpoints.front();
    out.brokers.emplace_back(id, endpoint ? fmt::format("{}:{}", endpoint->host, endpoint->port) : std::string());
  }

  for (const auto& [name, topic] : image.topics()) {
    const std::string label = topic_label(name);
    const size_t known = topic->partitions.size();
    for (const auto& [number, p] : topic->partitions) {
      if (!image.alive(p.leader)) {
        out.leaderless.push_back({partition_labels(label, number), static_cast<int32_t>(p.replicas.size()),
                                  static_cast<int32_t>(p.isr.size())});
      }
      if (p.leader != p.replicas.front()) ++out.imbalanced;
    }
    out.partitions += static_cast<int64_t>(known);
    out.topics.emplace_back(label, known);
  }
  return out;
}

// Clients choose the names, so their number is limited. The connections beyond the limit count as unknown.
void gather_software(Broker& broker, BrokerMetrics& out) {
  constexpr size_t kSoftwareMax = 200;
  for (const auto& software : broker.client_software().all()) {
    if (out.software.size() < kSoftwareMax || out.software.contains(*software)) ++out.software[*software];
  }
}

}  // namespace

MetricTags MetricTags::with(std::string_view name, std::string_view value) const {
  MetricTags out = *this;
  append_separated(out.labels, ",", prometheus::label(name, value));
  out.keys.append(",").append(name).append("=").append(jmx::key_value(value));
  return out;
}

BrokerMetrics collect_metrics(Broker& broker, ClusterMember& member, TimePoint now) {
  BrokerMetrics out;
  out.id = broker.id();
  out.cluster_id = broker.cluster_id();
  gather_replicas(broker.replicas(), broker.configs().current()->num_replica_fetchers, out);
  if (broker.request_times()) out.requests = broker.request_times()->metrics();
  gather_directories(broker.replicas().store(), out);
  out.fetch_sessions = broker.fetch_sessions().size();
  out.fetch_session_evictions = broker.fetch_sessions().evictions();
  gather_software(broker, out);
  out.quotas = broker.quotas().usage(now);

  out.broker_changes = member.controller().broker_changes();
  out.unclean_elections = member.controller().unclean_elections();
  if (member.controller().active()) {
    out.cluster = gather_cluster(*broker.image(), broker.config().inter_broker_listener);
  }

  out.transactions = member.transactions().metrics();
  out.verification = member.verifier().metrics(now);
  out.txn_timeout_max_ms = broker.config().transaction_max_timeout_ms;

  // Consumer lag needs the end offset of each partition with a committed offset. Those that this broker leads are read
  // here; missing_end_offsets() lists the others.
  out.groups = member.groups().metrics();
  std::erase_if(out.groups, [&](const auto& group) {
    return may_be_deposed(broker, kafka::kOffsetsTopic, member.groups().partition_of(group.id), now);
  });
  for (const auto& group : out.groups) {
    for (const auto& [tp, offset] : group.committed) {
      if (out.ends.contains(tp)) continue;
      const auto partition = broker.replicas().find(tp.topic, tp.partition);
      // With -1, no particular leader epoch is required.
      if (partition && partition->check_leader(-1) == kafka::ErrorCode::kNone) {
        out.ends.emplace(tp, partition->log().high_watermark());
      }
    }
  }
  return out;
}

BrokerMetrics example_metrics() {
  BrokerMetrics out;
  out.cluster_id = "cluster";
  BrokerMetrics::Topic& topic = out.topics.emplace_back(MetricTags().with("topic", "topic"));
  topic.counts.fill(1);
  out.replicas.push_back({{}, topic.tags.with("partition", "0"), 1});
  RequestMetrics request;
  request.kind = RequestTimes::kFollowerFetch;
  request.completed[0] = 1;
  request.errors = {{kafka::ErrorCode::kNone, 1}, {kafka::ErrorCode::kUnknownServerError, 1}};
  out.requests.push_back(request);
  for (const ServedApi& api : served_apis()) out.requests.emplace_back(request).kind = static_cast<size_t>(api.api_key);
  out.directories.push_back({"/data"});
  out.process.listeners.push_back({"PLAINTEXT"});
  out.process.disk_bytes.emplace();
  for (const QuotaKind kind : {QuotaKind::kProduce, QuotaKind::kFetch, QuotaKind::kRequest, QuotaKind::kMutation}) {
    out.quotas.insert(out.quotas.end(), {{kind, "user", ""}, {kind, "", "client"}, {kind, "user", "client"}});
  }
  return out;
}

std::map<BrokerId, std::vector<TopicPartition>> missing_end_offsets(const BrokerMetrics& snapshot,
                                                                    const MetadataImage& image) {
  std::map<BrokerId, std::vector<TopicPartition>> out;
  std::set<TopicPartition> seen;
  for (const auto& group : snapshot.groups) {
    for (const auto& [tp, offset] : group.committed) {
      if (snapshot.ends.contains(tp) || !seen.insert(tp).second) continue;
      const PartitionInfo* info = image.partition(tp.topic, tp.partition);
      if (info != nullptr && info->leader != snapshot.id && image.alive(info->leader)) out[info->leader].push_back(tp);
    }
  }
  return out;
}

}  // namespace kz::broker
