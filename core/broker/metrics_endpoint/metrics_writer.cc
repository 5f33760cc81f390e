// Source: rules of examples/kafka-2_0_0.yml in prometheus/jmx_exporter; KafkaController.scala, Partition.scala,
// ReplicaManager.scala, UnifiedLog.scala, RequestChannel.scala @ 3.4.0; kafka_exporter.go in danielqsj/kafka_exporter.
#include "core/broker/metrics_endpoint/metrics_writer.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <numeric>

#include "core/base/saturating_add.h"
#include "core/kafka/api.h"
#include "core/kafka/message/fetch.h"
#include "core/kafka/znode/paths.h"
#include "core/text/prometheus.h"
#include "core/text/text.h"

namespace kz::broker {
namespace {

constexpr size_t kChunkBytes = 64 * 1024;

// The MBeans of one type. The functions are the built-in rules, which give the names at /metrics.
struct MBeanType {
  const char* domain;
  const char* type;

  MetricName gauge(std::string_view name) const {
    return {builtin_name(name), "gauge", fmt::format("{}:type={},name={}", domain, type, name)};
  }
  // A histogram, a timer, or a meter that is not named like a rate. Prometheus reserves _count for summaries.
  MetricName summary(std::string_view name) const { return {builtin_name(name), "summary", gauge(name).mbean}; }
  MetricName meter(std::string_view name) const {
    return {builtin_name(name.substr(0, name.find("PerSec"))) + "_total", "counter", gauge(name).mbean};
  }
  // For the MBeans of Kafka's own metrics library, which have one attribute for each metric.
  MetricName attribute(const char* name) const {
    return {builtin_name(name), std::string_view(name).ends_with("-total") ? "counter" : "gauge",
            fmt::format("{}:type={}", domain, type), name};
  }

 private:
  std::string builtin_name(std::string_view name) const {
    std::string out = lower(fmt::format("{}_{}_{}", domain, type, name));
    std::ranges::replace_if(out, [](char c) { return c == '.' || c == '-'; }, '_');
    return out;
  }
};

MetricName only_mbean(MetricName metric) {
  metric.name.clear();
  return metric;
}

constexpr MBeanType kKafkaServerBeans{"kafka.server", "KafkaServer"};
constexpr MBeanType kTopicBeans{"kafka.server", "BrokerTopicMetrics"};
constexpr MBeanType kReplicaManagerBeans{"kafka.server", "ReplicaManager"};
constexpr MBeanType kFetcherBeans{"kafka.server", "ReplicaFetcherManager"};
constexpr MBeanType kFetchSessionBeans{"kafka.server", "FetchSessionCache"};
constexpr MBeanType kSessionBeans{"kafka.server", "SessionExpireListener"};
constexpr MBeanType kSocketBeans{"kafka.server", "socket-server-metrics"};
constexpr MBeanType kVerificationBeans{"kafka.server", "AddPartitionsToTxnManager"};
constexpr MBeanType kTxnLoadBeans{"kafka.server", "transaction-coordinator-metrics"};
constexpr MBeanType kGroupCountBeans{"kafka.server", "group-coordinator-metrics"};
constexpr MBeanType kRequestBeans{"kafka.network", "RequestMetrics"};
constexpr MBeanType kPartitionBeans{"kafka.cluster", "Partition"};
constexpr MBeanType kLogBeans{"kafka.log", "Log"};
constexpr MBeanType kLogManagerBeans{"kafka.log", "LogManager"};
constexpr MBeanType kControllerBeans{"kafka.controller", "KafkaController"};
constexpr MBeanType kControllerStatsBeans{"kafka.controller", "ControllerStats"};
constexpr MBeanType kGroupBeans{"kafka.coordinator.group", "GroupMetadataManager"};
constexpr MBeanType kMarkerBeans{"kafka.coordinator.transaction", "TransactionMarkerChannelManager"};

struct TrafficFamily {
  TopicMetric what;
  MBeanType beans;
  const char* name;
  const char* help;
};
constexpr TrafficFamily kTrafficFamilies[] = {
    {TopicMetric::kMessagesIn, kTopicBeans, "MessagesInPerSec", "Records appended to the log."},
    {TopicMetric::kBytesIn, kTopicBeans, "BytesInPerSec", "Record bytes received from producers."},
    {TopicMetric::kBytesOut, kTopicBeans, "BytesOutPerSec", "Record bytes sent to consumers."},
    {TopicMetric::kBytesRejected, kTopicBeans, "BytesRejectedPerSec",
     "Bytes of batches rejected for exceeding the maximum size."},
    {TopicMetric::kProduceRequests, kTopicBeans, "TotalProduceRequestsPerSec",
     "Produce requests, counted once per partition."},
    {TopicMetric::kFetchRequests, kTopicBeans, "TotalFetchRequestsPerSec",
     "Fetch requests, counted once per partition."},
    {TopicMetric::kFailedProduceRequests, kTopicBeans, "FailedProduceRequestsPerSec",
     "Produce requests that failed, counted once per partition."},
    {TopicMetric::kFailedFetchRequests, kTopicBeans, "FailedFetchRequestsPerSec",
     "Fetch requests that failed, counted once per partition."},
    {TopicMetric::kProduceConversions, kTopicBeans, "ProduceMessageConversionsPerSec",
     "Records that arrived in a message format before Kafka 0.11."},
    {TopicMetric::kFetchConversions, kTopicBeans, "FetchMessageConversionsPerSec",
     "Records that were sent in a message format before Kafka 0.11."},
    {TopicMetric::kReplicationBytesIn, kTopicBeans, "ReplicationBytesInPerSec",
     "Record bytes replicated from leaders."},
    {TopicMetric::kReplicationBytesOut, kTopicBeans, "ReplicationBytesOutPerSec",
     "Record bytes replicated to followers."},
    {TopicMetric::kIsrShrinks, kReplicaManagerBeans, "IsrShrinksPerSec", "Number of ISR shrinks."},
    {TopicMetric::kIsrExpands, kReplicaManagerBeans, "IsrExpandsPerSec", "Number of ISR expansions."},
};

using Replica = BrokerMetrics::Replica;
using Leaderless = BrokerMetrics::Leaderless;

struct ReplicaFamily {
  const MBeanType* beans;  // null for the metrics of kafka_exporter, which only the leader reports
  const char* name;
  const char* help;
  int64_t (*value)(const Replica&);
  int64_t (*leaderless)(const Leaderless&);  // null if not reported for offline partitions
};
constexpr ReplicaFamily kReplicaFamilies[] = {
    {&kPartitionBeans, "UnderReplicated", "1 if the partition is under-replicated.",
     [](const Replica& r) -> int64_t { return r.under_replicated(); }, nullptr},
    {&kPartitionBeans, "InSyncReplicasCount", "Size of the ISR; 0 on followers.",
     [](const Replica& r) -> int64_t { return r.in_sync; }, nullptr},
    {&kPartitionBeans, "ReplicasCount", "Number of replicas; 0 on followers.",
     [](const Replica& r) -> int64_t { return r.replicas; }, nullptr},
    {&kPartitionBeans, "UnderMinIsr", "1 if the ISR is smaller than min.insync.replicas.",
     [](const Replica& r) -> int64_t { return r.under_min_isr(); }, nullptr},
    {&kPartitionBeans, "AtMinIsr", "1 if the ISR size equals min.insync.replicas.",
     [](const Replica& r) -> int64_t { return r.at_min_isr(); }, nullptr},
    {&kPartitionBeans, "LastStableOffsetLag", "High watermark minus last stable offset.",
     [](const Replica& r) -> int64_t { return std::max<int64_t>(0, r.high_watermark - r.last_stable); }, nullptr},
    {&kLogBeans, "NumLogSegments", "Number of log segments.", [](const Replica& r) -> int64_t { return r.segments; },
     nullptr},
    {&kLogBeans, "LogStartOffset", "Log start offset.", [](const Replica& r) -> int64_t { return r.log_start; },
     nullptr},
    {&kLogBeans, "LogEndOffset", "Log end offset.", [](const Replica& r) -> int64_t { return r.log_end; }, nullptr},
    {&kLogBeans, "Size", "Size of the log in bytes.", [](const Replica& r) -> int64_t { return r.bytes; }, nullptr},
    {nullptr, "kafka_topic_partition_current_offset", "High watermark of the partition.",
     [](const Replica& r) -> int64_t { return r.high_watermark; }, nullptr},
    {nullptr, "kafka_topic_partition_oldest_offset", "Offset of the oldest record.",
     [](const Replica& r) -> int64_t { return r.log_start; }, nullptr},
    {nullptr, "kafka_topic_partition_replicas", "Number of replicas of the partition.",
     [](const Replica& r) -> int64_t { return r.replicas; }, [](const Leaderless& p) -> int64_t { return p.replicas; }},
    {nullptr, "kafka_topic_partition_in_sync_replica", "Number of in-sync replicas.",
     [](const Replica& r) -> int64_t { return r.in_sync; }, [](const Leaderless& p) -> int64_t { return p.in_sync; }},
    {nullptr, "kafka_topic_partition_leader_is_preferred", "1 if the preferred replica is the leader.",
     [](const Replica& r) -> int64_t { return r.leader_is_preferred; }, [](const Leaderless&) -> int64_t { return 0; }},
    {nullptr, "kafka_topic_partition_under_replicated_partition", "1 if the partition is under-replicated.",
     [](const Replica& r) -> int64_t { return r.under_replicated(); },
     [](const Leaderless& p) -> int64_t { return p.in_sync < p.replicas; }},
};

// Kafka's percentiles.
struct Quantile {
  double share;
  const char* label;
  const char* attribute;
};
constexpr Quantile kQuantiles[] = {{0.5, "0.50", "50thPercentile"},  {0.75, "0.75", "75thPercentile"},
                                   {0.95, "0.95", "95thPercentile"}, {0.98, "0.98", "98thPercentile"},
                                   {0.99, "0.99", "99thPercentile"}, {0.999, "0.999", "999thPercentile"}};

MetricTags tag(std::string_view name, std::string_view value) { return MetricTags().with(name, value); }

// The MBeans of connections are per network thread. kz counts them together, so all are on the first one.
MetricTags of_all_threads(MetricTags tags) {
  tags.keys += ",networkProcessor=0";
  return tags;
}

// A quota's MBean is kafka.server:type=Produce,user=...,client-id=..., with the user URL-encoded.
MetricTags quota_tags(const ClientQuotas::Usage& used) {
  constexpr const char* kResources[] = {"Produce", "Fetch", "Request", "ControllerMutation"};
  const char* const resource = kResources[static_cast<size_t>(used.kind)];
  MetricTags out{prometheus::label("resource", resource), resource};
  if (!used.user.empty()) out = out.with("user", zkpath::sanitize(used.user));
  if (used.client_id.empty()) return out;
  return {out.with("clientId", used.client_id).labels, out.with("client-id", used.client_id).keys};
}

std::string request_name(size_t kind) {
  if (kind == RequestTimes::kFollowerFetch) return "FetchFollower";
  if (kind == static_cast<size_t>(kafka::FetchRequest::kApiKey)) return "FetchConsumer";
  return std::string(kafka::api_name(static_cast<int16_t>(kind)));
}

template <class Items, class F>
int64_t count_of(const Items& items, F predicate) {
  return static_cast<int64_t>(std::ranges::count_if(items, predicate));
}

}  // namespace

MetricsWriter::MetricsWriter(BrokerMetrics metrics, std::shared_ptr<const RemoteLogEndOffsets> ends)
    : snapshot_(std::move(metrics)), ends_(std::move(ends)) {
  add_state(snapshot_.state);
  add_broker();
  add_connections();
  add_waits();
  add_zookeeper_session();
  add_replicas();
  add_controller();
  add_coordinator();
  add_transactions();
  add_traffic();
  add_requests();
  add_request_errors();
  add_quotas();
  add_partitions();
  add_cluster();
}

MetricsWriter::MetricsWriter(BrokerState state) : snapshot_(), has_groups_(true) { add_state(state); }

template <class Number>
void MetricsWriter::line(std::string_view labels, Number value, std::string_view suffix) {
  const Family& family = families_[family_];
  if (!std::exchange(header_written_, true)) prometheus::head(*out_, family.name, family.type, family.help);
  if (suffix.empty()) return prometheus::sample(*out_, family.name, labels, value);
  prometheus::sample(*out_, std::string(family.name).append(suffix), labels, value);
}

void MetricsWriter::attribute(const MetricTags& tags, std::string_view name, const jmx::Value& value) {
  (*sink_)(families_[family_].mbean + tags.keys, name, value);
}

void MetricsWriter::gauge(const MetricTags& tags, const jmx::Value& value) {
  if (sink_ != nullptr) return attribute(tags, families_[family_].attribute, value);
  const auto* const integer = std::get_if<int64_t>(&value);
  integer ? line(tags.labels, *integer) : line(tags.labels, std::get<double>(value));
}

// A meter that counts nanoseconds per nanosecond gives a fraction of time.
void MetricsWriter::meter(const MetricTags& tags, int64_t count, RateUnit unit) {
  if (sink_ == nullptr) return line(tags.labels, count, families_[family_].name.ends_with("_total") ? "" : "_count");
  attribute(tags, "Count", count);
  rates(tags, count, unit == RateUnit::kPerNanosecond ? 1e-9 : 1);
}

void MetricsWriter::rates(const MetricTags& tags, int64_t count, double factor) {
  if (sink_ == nullptr) return;
  const MeterRates::Rates& rate = rates_->update(families_[family_].mbean + tags.keys, count);
  // With a factor, the rate is a share of the time. It can exceed 1, because the count is read before the clock.
  const auto scaled = [factor](double value) { return factor == 1 ? value : std::min(value * factor, 1.0); };
  attribute(tags, "MeanRate", scaled(rate.mean));
  attribute(tags, "OneMinuteRate", scaled(rate.moving[0]));
  attribute(tags, "FiveMinuteRate", scaled(rate.moving[1]));
  attribute(tags, "FifteenMinuteRate", scaled(rate.moving[2]));
}

// `key` must be unique within the family.
double MetricsWriter::recent_rate(const std::string& key, int64_t count) {
  return rates_->update(fmt::format("{} {}", family_, key), count).moving[0];
}

void MetricsWriter::histogram(const MetricTags& tags, int64_t count, const LatencyHistogram& times) {
  if (sink_ == nullptr) {
    for (const Quantile& q : kQuantiles) line(tags.with("quantile", q.label).labels, times.quantile_ms(q.share));
    return line(tags.labels, count, "_count");
  }
  const auto [mean, deviation] = times.mean_and_deviation_ms();
  attribute(tags, "Count", count);
  attribute(tags, "Min", times.quantile_ms(0));
  attribute(tags, "Max", times.quantile_ms(1));
  attribute(tags, "Mean", mean);
  attribute(tags, "StdDev", deviation);
  for (const Quantile& q : kQuantiles) attribute(tags, q.attribute, times.quantile_ms(q.share));
}

// Adds a family whose few series one call writes.
void MetricsWriter::add_once(MetricName name, const char* help, std::function<void()> emit) {
  families_.push_back({std::move(name), help, [write_all = std::move(emit)](size_t) {
                         write_all();
                         return false;
                       }});
}

void MetricsWriter::add(MetricName name, const char* help, jmx::Value value) {
  add_once(std::move(name), help, [this, kept = std::move(value)] { gauge({}, kept); });
}

void MetricsWriter::add_meter(MetricName name, const char* help, int64_t count) {
  add_once(std::move(name), help, [this, count] { meter({}, count); });
}

// `items` must live as long as the writer.
template <class Items, class F>
void MetricsWriter::add_each(MetricName name, const char* help, const Items& items, F emit) {
  families_.push_back({std::move(name), help, [all = &items, emit](size_t i) {
                         if (i >= all->size()) return false;
                         emit((*all)[i]);
                         return true;
                       }});
}

void MetricsWriter::write_mbeans(const jmx::Sink& sink, MeterRates& meters) {
  sink_ = &sink;
  rates_ = &meters;
  for (; family_ < families_.size(); ++family_) {
    index_ = 0;
    while (!families_[family_].mbean.empty() && families_[family_].emit(index_)) ++index_;
  }
}

MetricsWriter::Next MetricsWriter::write(std::string& out) {
  const size_t begin = out.size();
  out_ = &out;
  while (out.size() - begin < kChunkBytes) {
    // The families of consumer groups come last. They are added only when the other brokers have sent their end
    // offsets, which the lag needs.
    if (family_ == families_.size()) {
      if (has_groups_) return Next::kLast;
      if (!ends_->complete()) return out.size() == begin ? Next::kPending : Next::kMore;
      add_groups();
      has_groups_ = true;
      continue;
    }

    // Write the next item of the current family. A family without a name exists only as an MBean.
    if (!families_[family_].name.empty() && families_[family_].emit(index_++)) continue;
    ++family_;
    index_ = 0;
    header_written_ = false;
  }
  return Next::kMore;
}

void MetricsWriter::add_state(BrokerState state) {
  add(kKafkaServerBeans.gauge("BrokerState"), "Broker state: 1 starting, 3 running, 6 and 7 shutting down.",
      static_cast<int64_t>(state));
}

// Like the other add_ functions, this one only defines families: metrics with all their series. Their callbacks run
// later, in write() or write_mbeans().
void MetricsWriter::add_broker() {
  const BrokerMetrics& f = snapshot_;
  add(only_mbean(kKafkaServerBeans.gauge("ClusterId")), "", f.cluster_id);

  // Requests are handled on the network threads, so both thread pools report the same value. The names that end in
  // _percent are those that Strimzi's rules give.
  for (const MetricName& name : {MBeanType{"kafka.network", "SocketServer"}.gauge("NetworkProcessorAvgIdlePercent"),
                                 MetricName{"kafka_network_socketserver_networkprocessoravgidle_percent"},
                                 MetricName{"kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent"}}) {
    add(name, "Fraction of time (0 to 1) that the request threads were idle.", f.process.network_idle);
  }
  // Kafka reports this one as a meter of idle nanoseconds, so its rates are fractions of the time.
  add_once(only_mbean(MBeanType{"kafka.server", "KafkaRequestHandlerPool"}.meter("RequestHandlerAvgIdlePercent")), "",
           [this] { meter({}, snapshot_.process.network_idle_total.count(), RateUnit::kPerNanosecond); });

  if (f.process.disk_bytes) {
    add(kKafkaServerBeans.gauge("linux-disk-read-bytes"), "Bytes that the process has read from disk.",
        f.process.disk_bytes->first);
    add(kKafkaServerBeans.gauge("linux-disk-write-bytes"), "Bytes that the process has written to disk.",
        f.process.disk_bytes->second);
  }

  add(kFetchSessionBeans.gauge("NumIncrementalFetchSessions"), "Number of incremental fetch sessions.",
      static_cast<int64_t>(f.fetch_sessions));
  add_meter(kFetchSessionBeans.meter("IncrementalFetchSessionEvictionsPerSec"),
            "Fetch sessions that made room for others.", f.fetch_session_evictions);

  add(kLogManagerBeans.gauge("OfflineLogDirectoryCount"), "Number of offline log directories.",
      count_of(f.directories, [](const auto& d) { return d.offline; }));
  add_each(kLogManagerBeans.gauge("LogDirectoryOffline"), "1 if the log directory is offline.", f.directories,
           [this](const auto& d) { gauge(tag("logDirectory", d.path), int64_t{d.offline}); });
  add_each({"kz_stalled_work"}, "Partitions whose retention, compaction or repair is stalled, or 1 for a stalled disk.",
           f.stalled, [this](const auto& s) { line(s.labels, s.count); });
}

void MetricsWriter::add_connections() {
  using Listener = BrokerMetrics::Listener;
  const auto& listeners = snapshot_.process.listeners;
  // Defines a count per listener. If `rate` is set, an MBean attribute of that name has the count's one-minute rate.
  const auto add_count = [&](const char* name, const char* rate, const char* help, int64_t (*of)(const Listener&)) {
    add_each(kSocketBeans.attribute(name), help, listeners, [this, of](const Listener& l) {
      gauge(of_all_threads(tag("listener", l.name)), static_cast<double>(of(l)));
    });
    if (rate == nullptr) return;
    add_each(only_mbean(kSocketBeans.attribute(rate)), "", listeners, [this, of](const Listener& l) {
      gauge(of_all_threads(tag("listener", l.name)), recent_rate(l.name, of(l)));
    });
  };

  add_count("connection-count", nullptr, "Open connections.", [](const Listener& l) { return l.open; });
  add_count("connection-creation-total", "connection-creation-rate", "Accepted connections.",
            [](const Listener& l) { return l.created; });
  add_count("connection-close-total", "connection-close-rate", "Closed connections.",
            [](const Listener& l) { return l.created - l.open; });

  // The connections that have not named their software are reported as unknown.
  add_each(kSocketBeans.attribute("connections"), "Open connections by client software.", listeners,
           [this](const Listener& l) {
             const auto write_count = [&](const ClientSoftware& s, int64_t count) {
               const MetricTags tags = tag("clientSoftwareName", s.name).with("clientSoftwareVersion", s.version);
               gauge(of_all_threads(tags.with("listener", l.name)), count);
             };
             const ClientSoftware unknown{l.name};
             int64_t others = l.open;
             for (const auto& [software, count] : snapshot_.software) {
               if (software.listener != l.name || software == unknown) continue;
               write_count(software, count);
               others -= count;
             }
             write_count(unknown, std::max<int64_t>(0, others));
           });

  add_each(MBeanType{"kafka.network", "Acceptor"}.summary("AcceptorBlockedPercent"),
           "Nanoseconds for which a connection limit kept the listener from accepting.", listeners,
           [this](const Listener& l) { meter(tag("listener", l.name), l.paused.count(), RateUnit::kPerNanosecond); });
}

void MetricsWriter::add_waits() {
  // A request is handled by the thread that read it, and its response goes straight to its connection.
  for (const char* name : {"RequestQueueSize", "ResponseQueueSize"}) {
    add(MBeanType{"kafka.network", "RequestChannel"}.gauge(name), "0, because kz has no such queue.", int64_t{0});
  }

  for (const char* name : {"PurgatorySize", "NumDelayedOperations"}) {
    add_once(MBeanType{"kafka.server", "DelayedOperationPurgatory"}.gauge(name),
             "Requests that wait for replicas or for records.", [this] {
               for (const auto& [operation, what] : {std::pair("Produce", TopicMetric::kDelayedProduces),
                                                     std::pair("Fetch", TopicMetric::kDelayedFetches)}) {
                 const int64_t waiting = snapshot_.traffic[static_cast<size_t>(what)];
                 gauge(tag("delayedOperation", operation), std::max<int64_t>(0, waiting));
               }
             });
  }

  const auto add_timer = [this](MetricName name, const char* help, const EventTimes& times) {
    add_once(std::move(name), help, [this, &times] {
      histogram({}, times.count, times.recent);
      rates({}, times.count, 1);
    });
  };
  add_timer(MBeanType{"kafka.log", "LogFlushStats"}.summary("LogFlushRateAndTimeMs"),
            "Milliseconds to sync a log to disk.", snapshot_.flushes);
  add_timer(kControllerStatsBeans.summary("LeaderElectionRateAndTimeMs"),
            "Milliseconds that the controller took to handle brokers that started or failed.",
            snapshot_.broker_changes);
}

void MetricsWriter::add_zookeeper_session() {
  add_once(MBeanType{"kafka.server", "ZooKeeperClientMetrics"}.summary("ZooKeeperRequestLatencyMs"),
           "Milliseconds until ZooKeeper responded.",
           [this] { histogram({}, snapshot_.zookeeper_requests.count, snapshot_.zookeeper_requests.recent); });
  const ZkSessionEvents& events = snapshot_.zookeeper;
  add_meter(kSessionBeans.meter("ZooKeeperSyncConnectsPerSec"),
            "Connections that the broker has established to ZooKeeper.", events.sync_connects);
  add_meter(kSessionBeans.meter("ZooKeeperDisconnectsPerSec"), "Lost connections to ZooKeeper.", events.disconnects);
  add_meter(kSessionBeans.meter("ZooKeeperExpiresPerSec"), "Expired ZooKeeper sessions.", events.expirations);
  add_meter(kSessionBeans.meter("ZooKeeperAuthFailuresPerSec"), "Logins that ZooKeeper has rejected.",
            events.auth_failures);
}

void MetricsWriter::add_replicas() {
  const auto& all = snapshot_.replicas;
  const auto count = [&](const MetricName& name, const char* help, bool (*predicate)(const Replica&)) {
    add(name, help, count_of(all, predicate));
  };
  add(kReplicaManagerBeans.gauge("PartitionCount"), "Replicas on this broker.", static_cast<int64_t>(all.size()));
  count(kReplicaManagerBeans.gauge("LeaderCount"), "Partitions that this broker leads.",
        [](const Replica& r) { return r.leads; });
  count(kReplicaManagerBeans.gauge("OfflineReplicaCount"), "Replicas in offline log directories.",
        [](const Replica& r) { return r.offline; });
  add({"kz_replicas_with_set_aside_records"},
      "Replicas, also removed ones, whose set-aside records wait for an operator.",
      snapshot_.replicas_with_set_aside_records);
  count(kReplicaManagerBeans.gauge("UnderReplicatedPartitions"), "Under-replicated partitions that this broker leads.",
        [](const Replica& r) { return r.under_replicated(); });
  count(kReplicaManagerBeans.gauge("UnderMinIsrPartitionCount"),
        "Partitions led by this broker whose ISR is smaller than min.insync.replicas.",
        [](const Replica& r) { return r.under_min_isr(); });
  count(kReplicaManagerBeans.gauge("AtMinIsrPartitionCount"),
        "Partitions led by this broker whose ISR size equals min.insync.replicas.",
        [](const Replica& r) { return r.at_min_isr(); });
  count(kReplicaManagerBeans.gauge("ReassigningPartitions"), "Partitions led by this broker that are being reassigned.",
        [](const Replica& r) { return r.reassigning; });

  Offset behind = 0;
  for (const Replica& r : all) behind = std::max(behind, r.behind);
  add_once(kFetcherBeans.gauge("MaxLag"), "Maximum lag, in records, of the follower replicas on this broker.",
           [this, behind] { gauge(tag("clientId", "Replica"), behind); });
  // This is the number of Fetch requests per second of the slowest replica fetcher.
  add_once(only_mbean(kFetcherBeans.gauge("MinFetchRate")), "", [this] {
    std::vector<double> each;
    for (const auto& [id, sent] : snapshot_.fetcher_requests) each.push_back(recent_rate(std::to_string(id), sent));
    gauge(tag("clientId", "Replica"), each.empty() ? 0.0 : std::ranges::min(each));
  });
}

void MetricsWriter::add_controller() {
  // As in Kafka, brokers other than the controller report zero.
  const BrokerMetrics::Cluster none;
  const BrokerMetrics::Cluster& c = snapshot_.cluster ? *snapshot_.cluster : none;
  add(kControllerBeans.gauge("ActiveControllerCount"), "1 if this broker is the controller.",
      int64_t{snapshot_.cluster.has_value()});
  add(kControllerBeans.gauge("ActiveBrokerCount"), "Live brokers (controller only).",
      static_cast<int64_t>(c.brokers.size()));
  add(kControllerBeans.gauge("GlobalTopicCount"), "Topics in the cluster (controller only).",
      static_cast<int64_t>(c.topics.size()));
  add(kControllerBeans.gauge("GlobalPartitionCount"), "Partitions in the cluster (controller only).", c.partitions);
  add(kControllerBeans.gauge("OfflinePartitionsCount"), "Partitions without a leader (controller only).",
      static_cast<int64_t>(c.leaderless.size()));
  add(kControllerBeans.gauge("PreferredReplicaImbalanceCount"),
      "Partitions not led by their preferred replica (controller only).", c.imbalanced);
  add_meter(kControllerStatsBeans.meter("UncleanLeaderElectionsPerSec"), "Number of unclean leader elections.",
            snapshot_.unclean_elections);
}

void MetricsWriter::add_coordinator() {
  const auto count = [this](const MetricName& name, const char* help, GroupState state) {
    add(name, help, count_of(snapshot_.groups, [&](const auto& g) { return !g.consumer_state && g.state == state; }));
  };
  add(kGroupBeans.gauge("NumGroups"), "Groups that this broker coordinates.",
      static_cast<int64_t>(snapshot_.groups.size()));
  int64_t offsets = 0;
  for (const auto& g : snapshot_.groups) offsets += static_cast<int64_t>(g.committed.size());
  add(kGroupBeans.gauge("NumOffsets"), "Committed offsets of the groups on this broker.", offsets);
  count(kGroupBeans.gauge("NumGroupsEmpty"), "Groups in state Empty.", GroupState::kEmpty);
  count(kGroupBeans.gauge("NumGroupsPreparingRebalance"), "Groups in state PreparingRebalance.",
        GroupState::kPreparingRebalance);
  count(kGroupBeans.gauge("NumGroupsCompletingRebalance"), "Groups in state CompletingRebalance.",
        GroupState::kCompletingRebalance);
  count(kGroupBeans.gauge("NumGroupsStable"), "Groups in state Stable.", GroupState::kStable);
  count(kGroupBeans.gauge("NumGroupsDead"), "Groups in state Dead.", GroupState::kDead);

  static constexpr std::array kConsumerStates{ConsumerGroupState::kEmpty, ConsumerGroupState::kAssigning,
                                              ConsumerGroupState::kReconciling, ConsumerGroupState::kStable};
  add_each(kGroupCountBeans.attribute("consumer-group-count"), "Groups that use the consumer protocol, by state.",
           kConsumerStates, [this](ConsumerGroupState state) {
             gauge(tag("state", lower(consumer_group_state_name(state))),
                   count_of(snapshot_.groups, [&](const auto& g) { return g.consumer_state == state; }));
           });

  static constexpr std::array kUsesConsumerProtocol{false, true};
  add_each(kGroupCountBeans.attribute("group-count"), "Groups by protocol.", kUsesConsumerProtocol,
           [this](bool consumer) {
             gauge(tag("protocol", consumer ? "consumer" : "classic"),
                   count_of(snapshot_.groups, [&](const auto& g) { return g.consumer_state.has_value() == consumer; }));
           });
}

// Source: TransactionMarkerChannelManager.scala, TransactionStateManager.scala, AddPartitionsToTxnManager.scala,
// ProducerStateManager.hasLateTransaction @ 3.9.1.
void MetricsWriter::add_transactions() {
  const TransactionCoordinator::Metrics& t = snapshot_.transactions;
  families_.push_back({{"kz_transactional_ids"}, "Transactional ids that this broker coordinates.", [this](size_t i) {
                         const auto& by_state = snapshot_.transactions.by_state;
                         if (i >= by_state.size()) return false;
                         line(prometheus::label("state", txn_state_name(static_cast<TxnState>(i))), by_state[i]);
                         return true;
                       }});
  add(kMarkerBeans.gauge("UnknownDestinationQueueSize"),
      "Transaction markers that wait for a partition to have a leader.", t.awaiting_leader);
  add(kMarkerBeans.gauge("LogAppendRetryQueueSize"),
      "Transactions whose completion could not be appended and is being retried.", t.append_retries);
  add(kTxnLoadBeans.attribute("partition-load-time-max"),
      "Longest time in milliseconds to load a partition of __transaction_state, since startup.", t.load_max_ms);
  add(kTxnLoadBeans.attribute("partition-load-time-avg"),
      "Average time in milliseconds to load a partition of __transaction_state, since startup.", t.load_average_ms);

  add_meter(kVerificationBeans.summary("VerificationFailureRate"), "Partitions whose transaction verification failed.",
            snapshot_.verification.failures);
  add_once(kVerificationBeans.summary("VerificationTimeMs"),
           "Transaction verification time in milliseconds, over the last 1 to 2 minutes.",
           [this] { histogram({}, snapshot_.verification.verifications, snapshot_.verification.times); });

  constexpr int64_t kLateMarginMs = 5 * 60 * 1000;
  const int64_t late_before_ms = snapshot_.process.wall_ms - snapshot_.txn_timeout_max_ms - kLateMarginMs;
  int64_t producer_ids = 0, late = 0;
  for (const Replica& r : snapshot_.replicas) {
    producer_ids += r.producer_ids;
    // The age of a transaction counts from its last batch, and not from its start.
    if (r.leads && r.oldest_txn_timestamp > 0 && r.oldest_txn_timestamp < late_before_ms) ++late;
  }
  add(kReplicaManagerBeans.gauge("ProducerIdCount"), "Producer ids in the state of all replicas on this broker.",
      producer_ids);
  add(kReplicaManagerBeans.gauge("PartitionsWithLateTransactionsCount"),
      "Partitions led by this broker whose oldest transaction is idle 5 minutes beyond transaction.max.timeout.ms.",
      late);
}

void MetricsWriter::add_traffic() {
  for (const TrafficFamily& family : kTrafficFamilies) {
    const auto what = static_cast<size_t>(family.what);
    // Item 0 is the broker-wide series. The topics follow, if the metric is counted per topic.
    families_.push_back({family.beans.meter(family.name), family.help, [this, what](size_t i) {
                           if (i == 0) {
                             meter({}, snapshot_.traffic[what]);
                             return true;
                           }
                           if (what >= kPerTopicMetricCount || i > snapshot_.topics.size()) return false;
                           const BrokerMetrics::Topic& topic = snapshot_.topics[i - 1];
                           // As in Kafka, a topic's counter appears only after it was first incremented.
                           if (topic.counts[what] != 0) meter(topic.tags, topic.counts[what]);
                           return true;
                         }});
  }
}

void MetricsWriter::add_requests() {
  const auto append = [this](std::string_view name, const RequestMetrics& f) {
    requests_.push_back({tag("request", name), f, std::accumulate(f.completed.begin(), f.completed.end(), int64_t{0})});
  };

  // The fetches of consumers and followers are reported separately, and their sum as "Fetch".
  RequestMetrics fetches;
  for (const RequestMetrics& f : snapshot_.requests) {
    append(request_name(f.kind), f);
    const bool fetch = f.kind == static_cast<size_t>(kafka::FetchRequest::kApiKey);
    if (!fetch && f.kind != RequestTimes::kFollowerFetch) continue;
    for (size_t v = 0; v < f.completed.size(); ++v) fetches.completed[v] += f.completed[v];
    for (const auto of : RequestMetrics::kHistograms) fetches.*of += f.*of;
  }
  if (std::ranges::any_of(fetches.completed, [](int64_t n) { return n > 0; })) append("Fetch", fetches);

  add_each(kRequestBeans.meter("RequestsPerSec"), "Completed requests.", requests_, [this](const Request& r) {
    for (size_t v = 0; v < r.metrics.completed.size(); ++v) {
      if (r.metrics.completed[v] != 0) meter(r.tags.with("version", std::to_string(v)), r.metrics.completed[v]);
    }
  });

  const auto times = [this](const char* name, const char* help, LatencyHistogram RequestMetrics::* of) {
    add_each(kRequestBeans.summary(name), help, requests_,
             [this, of](const Request& r) { histogram(r.tags, r.count, of ? r.metrics.*of : LatencyHistogram()); });
  };
  times("TotalTimeMs", "Total request time in milliseconds, over the last 1 to 2 minutes.", &RequestMetrics::total);
  times("RequestQueueTimeMs", "0, because the thread that reads a request also handles it.", nullptr);
  times("LocalTimeMs", "Request processing time in milliseconds, over the last 1 to 2 minutes.",
        &RequestMetrics::local);
  times("RemoteTimeMs",
        "Milliseconds that a request waited for replicas, records or group members, over the last 1 to 2 minutes.",
        &RequestMetrics::remote);
  times("ResponseQueueTimeMs",
        "Milliseconds that a response waited for its connection's thread and for earlier responses, over the last 1 to "
        "2 minutes.",
        &RequestMetrics::response_queue);
  times("ResponseSendTimeMs", "Milliseconds until the socket had accepted a response, over the last 1 to 2 minutes.",
        &RequestMetrics::response_send);
}

// As in Kafka, the fetches of consumers and followers share one name here.
void MetricsWriter::add_request_errors() {
  std::map<std::pair<std::string, std::string>, int64_t> counts;  // by request and error
  for (const RequestMetrics& f : snapshot_.requests) {
    const bool follower = f.kind == RequestTimes::kFollowerFetch;
    const std::string_view request = follower ? "Fetch" : kafka::api_name(static_cast<int16_t>(f.kind));
    for (const auto& [code, count] : f.errors) {
      counts[{std::string(request), std::string(kafka::error_name(code))}] += count;
    }
  }
  for (const auto& [key, count] : counts)
    request_errors_.emplace_back(tag("request", key.first).with("error", key.second), count);
  add_each(kRequestBeans.meter("ErrorsPerSec"),
           "Error codes in responses, counted once per topic, partition or other entry. NONE is a success.",
           request_errors_, [this](const auto& errors) { meter(errors.first, errors.second); });
}

void MetricsWriter::add_quotas() {
  using Usage = ClientQuotas::Usage;
  const auto family = [this](const char* name, const char* help, double Usage::* of, auto applies_to) {
    MetricName metric = MBeanType{"kafka.server", "quota"}.attribute(name);
    metric.mbean = "kafka.server:type=";  // the tags start with the type
    add_each(std::move(metric), help, snapshot_.quotas, [this, of, applies_to](const Usage& used) {
      if (applies_to(used.kind)) gauge(quota_tags(used), used.*of);
    });
  };
  family("byte-rate", "Bytes per second of clients with a byte rate quota.", &Usage::rate,
         [](QuotaKind k) { return k == QuotaKind::kProduce || k == QuotaKind::kFetch; });
  family("request-time", "Percentage of one thread's time used by clients with a request quota.", &Usage::rate,
         [](QuotaKind k) { return k == QuotaKind::kRequest; });
  family("mutation-rate", "Partitions created or deleted per second by clients with a mutation quota.", &Usage::rate,
         [](QuotaKind k) { return k == QuotaKind::kMutation; });
  family("tokens", "Partition mutations remaining before the client is throttled.", &Usage::tokens,
         [](QuotaKind k) { return k == QuotaKind::kMutation; });
  family("throttle-time", "Average throttle time in milliseconds of recent throttled responses.", &Usage::wait_ms,
         [](QuotaKind) { return true; });
}

void MetricsWriter::add_partitions() {
  for (const ReplicaFamily& row : kReplicaFamilies) {
    // The items are the local replicas, followed by the partitions without a leader, which only the controller has.
    families_.push_back(
        {row.beans ? row.beans->gauge(row.name) : MetricName{row.name}, row.help, [this, family = &row](size_t i) {
           const auto& replicas = snapshot_.replicas;
           if (i < replicas.size()) {
             if (replicas[i].leads || family->beans) {
               gauge(replicas[i].tags, family->value(replicas[i]));
             }
             return true;
           }
           i -= replicas.size();
           if (!family->leaderless || !snapshot_.cluster || i >= snapshot_.cluster->leaderless.size()) {
             return false;
           }
           const Leaderless& p = snapshot_.cluster->leaderless[i];
           line(p.labels, family->leaderless(p));
           return true;
         }});
  }

  add_each(MBeanType{"kafka.server", "FetcherLagMetrics"}.gauge("ConsumerLag"),
           "Lag, in records, of a follower replica on this broker.", snapshot_.replicas, [this](const Replica& r) {
             if (r.followed < 0) return;
             const MetricTags thread =
                 tag("clientId", fmt::format("ReplicaFetcherThread-{}-{}", r.fetcher, r.followed));
             gauge({thread.labels + "," + r.tags.labels, thread.keys + r.tags.keys}, r.behind);
           });
  add_each({"kafka_topic_partition_leader"}, "Broker id of the partition leader.", snapshot_.replicas,
           [this](const Replica& r) {
             if (r.leads) gauge(r.tags, int64_t{snapshot_.id});
           });
}

void MetricsWriter::add_cluster() {
  if (!snapshot_.cluster) return;
  const BrokerMetrics::Cluster& c = *snapshot_.cluster;
  add({"kafka_brokers"}, "Number of live brokers in the cluster.", static_cast<int64_t>(c.brokers.size()));
  add_each({"kafka_broker_info"}, "1 for each broker of the cluster.", c.brokers, [this](const auto& b) {
    line(fmt::format("id=\"{}\",{}", b.first, prometheus::label("address", b.second)), int64_t{1});
  });
  add_each({"kafka_topic_partitions"}, "Number of partitions of the topic.", c.topics,
           [this](const auto& t) { line(t.first, static_cast<int64_t>(t.second)); });
}

void MetricsWriter::add_groups() {
  // Compute the lag of each committed offset, and the sums per group and topic.
  for (const auto& group : snapshot_.groups) {
    const std::string label = prometheus::label("consumergroup", group.id);
    std::string_view topic;
    for (const auto& [tp, offset] : group.committed) {
      const std::string of_topic = fmt::format("{},{}", label, prometheus::label("topic", tp.topic));
      if (tp.topic != topic || topic.empty()) group_topics_.push_back({of_topic, 0, 0});
      topic = tp.topic;

      // The end offset is unknown if the partition's leader did not respond.
      const auto own = snapshot_.ends.find(tp);
      const std::optional<Offset> end = own != snapshot_.ends.end() ? std::optional(own->second) : ends_->find(tp);

      // The committed offset may be newer than the sampled end offset, so clamp the lag at zero. A client can commit
      // any number, and a negative offset has no lag.
      const auto lag = end && offset >= 0 ? std::optional(std::max(*end, offset) - offset) : std::nullopt;
      committed_.push_back({fmt::format("{},partition=\"{}\"", of_topic, tp.partition), offset, lag});
      GroupTopic& sums = group_topics_.back();
      sums.offsets = saturating_add(sums.offsets, std::max<Offset>(offset, 0));
      if (offset >= 0) sums.lag = sums.lag && lag ? std::optional(saturating_add(*sums.lag, *lag)) : std::nullopt;
    }
  }

  add_each({"kafka_consumergroup_members"}, "Number of members in the group.", snapshot_.groups,
           [this](const auto& g) { line(prometheus::label("consumergroup", g.id), static_cast<int64_t>(g.members)); });
  add_each({"kafka_consumergroup_current_offset"}, "Offset that the group has committed.", committed_,
           [this](const Committed& c) { line(c.labels, c.offset); });
  add_each({"kafka_consumergroup_current_offset_sum"},
           "Sum of the group's committed offsets over the topic's partitions.", group_topics_,
           [this](const GroupTopic& t) { line(t.labels, t.offsets); });
  add_each({"kafka_consumergroup_lag"}, "End offset minus the group's committed offset.", committed_,
           [this](const Committed& c) {
             if (c.lag) line(c.labels, *c.lag);
           });
  add_each({"kafka_consumergroup_lag_sum"}, "Sum of the group's lag over the topic's partitions.", group_topics_,
           [this](const GroupTopic& t) {
             if (t.lag) line(t.labels, *t.lag);
           });
}

void example_mbeans(const jmx::Sink& sink) {
  MeterRates meters({});
  meters.begin_scrape({});
  MetricsWriter(example_metrics(), nullptr).write_mbeans(sink, meters);
}

}  // namespace kz::broker
