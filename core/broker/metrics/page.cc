// Source: rules of examples/kafka-2_0_0.yml in prometheus/jmx_exporter; KafkaController.scala, Partition.scala,
// ReplicaManager.scala, UnifiedLog.scala, RequestChannel.scala @ 3.4.0; kafka_exporter.go in danielqsj/kafka_exporter.
#include "core/broker/metrics/page.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/text/prometheus.h"
#include "core/kafka/api.h"
#include "core/kafka/message/fetch.h"

namespace kz::broker {
namespace {

constexpr size_t kPieceBytes = 64 * 1024;
constexpr const char* kGauge = "gauge";
constexpr const char* kCounter = "counter";
constexpr const char* kSummary = "summary";

struct TrafficFamily {
  Traffic what;
  const char* name;
  const char* help;
};
constexpr TrafficFamily kTrafficFamilies[] = {
    {Traffic::kMessagesIn, "kafka_server_brokertopicmetrics_messagesin_total", "Records that were appended."},
    {Traffic::kBytesIn, "kafka_server_brokertopicmetrics_bytesin_total", "Bytes of records from producers."},
    {Traffic::kBytesOut, "kafka_server_brokertopicmetrics_bytesout_total", "Bytes of records to consumers."},
    {Traffic::kBytesRejected, "kafka_server_brokertopicmetrics_bytesrejected_total",
     "Bytes of batches that were larger than allowed."},
    {Traffic::kProduceRequests, "kafka_server_brokertopicmetrics_totalproducerequests_total",
     "Partitions that produce requests wrote to."},
    {Traffic::kFetchRequests, "kafka_server_brokertopicmetrics_totalfetchrequests_total",
     "Partitions that fetch requests read from."},
    {Traffic::kFailedProduceRequests, "kafka_server_brokertopicmetrics_failedproducerequests_total",
     "Appends that failed on this broker."},
    {Traffic::kFailedFetchRequests, "kafka_server_brokertopicmetrics_failedfetchrequests_total",
     "Reads that failed on this broker."},
    {Traffic::kReplicationBytesIn, "kafka_server_brokertopicmetrics_replicationbytesin_total",
     "Bytes of records from leaders."},
    {Traffic::kReplicationBytesOut, "kafka_server_brokertopicmetrics_replicationbytesout_total",
     "Bytes of records to followers."},
    {Traffic::kIsrShrinks, "kafka_server_replicamanager_isrshrinks_total", "Times that followers fell out of sync."},
    {Traffic::kIsrExpands, "kafka_server_replicamanager_isrexpands_total", "Times that followers came back in sync."},
};

using Replica = BrokerFigures::Replica;
using Leaderless = BrokerFigures::Leaderless;

struct ReplicaFamily {
  const char* name;
  const char* help;
  bool of_leaders;  // the leader's page alone has it
  int64_t (*value)(const Replica&);
  int64_t (*leaderless)(const Leaderless&);  // null: without a leader there is nothing to say
};
constexpr ReplicaFamily kReplicaFamilies[] = {
    {"kafka_cluster_partition_underreplicated", "1: followers are out of sync.", false,
     [](const Replica& r) -> int64_t { return r.under_replicated(); }, nullptr},
    {"kafka_cluster_partition_insyncreplicascount", "Replicas in sync; 0 on followers.", false,
     [](const Replica& r) -> int64_t { return r.in_sync; }, nullptr},
    {"kafka_cluster_partition_replicascount", "Replicas; 0 on followers.", false,
     [](const Replica& r) -> int64_t { return r.replicas; }, nullptr},
    {"kafka_cluster_partition_underminisr", "1: fewer in sync than min.insync.replicas.", false,
     [](const Replica& r) -> int64_t { return r.under_min_isr(); }, nullptr},
    {"kafka_cluster_partition_atminisr", "1: as many in sync as min.insync.replicas.", false,
     [](const Replica& r) -> int64_t { return r.at_min_isr(); }, nullptr},
    {"kafka_cluster_partition_laststableoffsetlag", "Records that open transactions hold back.", false,
     [](const Replica& r) -> int64_t { return std::max<int64_t>(0, r.high_watermark - r.last_stable); }, nullptr},
    {"kafka_log_log_numlogsegments", "Segments of the log.", false,
     [](const Replica& r) -> int64_t { return r.segments; }, nullptr},
    {"kafka_log_log_logstartoffset", "First offset of the log.", false,
     [](const Replica& r) -> int64_t { return r.log_start; }, nullptr},
    {"kafka_log_log_logendoffset", "Next offset of the log.", false,
     [](const Replica& r) -> int64_t { return r.log_end; }, nullptr},
    {"kafka_log_log_size", "Bytes of the log.", false, [](const Replica& r) -> int64_t { return r.bytes; }, nullptr},
    {"kafka_topic_partition_current_offset", "Offset behind the last record that consumers can read.", true,
     [](const Replica& r) -> int64_t { return r.high_watermark; }, nullptr},
    {"kafka_topic_partition_oldest_offset", "Offset of the oldest record.", true,
     [](const Replica& r) -> int64_t { return r.log_start; }, nullptr},
    {"kafka_topic_partition_replicas", "Replicas of the partition.", true,
     [](const Replica& r) -> int64_t { return r.replicas; }, [](const Leaderless& p) -> int64_t { return p.replicas; }},
    {"kafka_topic_partition_in_sync_replica", "Replicas in sync.", true,
     [](const Replica& r) -> int64_t { return r.in_sync; }, [](const Leaderless& p) -> int64_t { return p.in_sync; }},
    {"kafka_topic_partition_leader_is_preferred", "1: the first replica leads.", true,
     [](const Replica& r) -> int64_t { return r.leader_is_preferred; }, [](const Leaderless&) -> int64_t { return 0; }},
    {"kafka_topic_partition_under_replicated_partition", "1: fewer in sync than there are replicas.", true,
     [](const Replica& r) -> int64_t { return r.under_replicated(); },
     [](const Leaderless& p) -> int64_t { return p.in_sync < p.replicas; }},
};

// The percentiles that JMX has, and how the exporter's rules write them.
constexpr std::pair<double, const char*> kQuantiles[] = {{0.5, "0.50"},  {0.75, "0.75"}, {0.95, "0.95"},
                                                         {0.98, "0.98"}, {0.99, "0.99"}, {0.999, "0.999"}};

std::string request_name(size_t kind) {
  if (kind == RequestTimes::kFollowerFetch) return "FetchFollower";
  if (kind == static_cast<size_t>(kafka::FetchRequest::kApiKey)) return "FetchConsumer";
  return std::string(kafka::api_name(static_cast<int16_t>(kind)));
}

template <class Things, class F>
int64_t count_of(const Things& things, F fits) {
  return static_cast<int64_t>(std::ranges::count_if(things, fits));
}

}  // namespace

BrokerPage::BrokerPage(BrokerFigures figures, std::shared_ptr<const RemoteLogEndOffsets> ends)
    : figures_(std::move(figures)), ends_(std::move(ends)) {
  add_broker();
  add_replicas();
  add_controller();
  add_coordinator();
  add_traffic();
  add_requests();
  add_quotas();
  add_partitions();
  add_cluster();
}

template <class Number>
void BrokerPage::line(std::string_view labels, Number value, std::string_view suffix) {
  const Family& family = families_[family_];
  if (!std::exchange(has_head_, true)) prometheus::head(*out_, family.name, family.type, family.help);
  if (suffix.empty()) return prometheus::sample(*out_, family.name, labels, value);
  prometheus::sample(*out_, std::string(family.name).append(suffix), labels, value);
}

// A family of one number.
template <class Number>
void BrokerPage::add(const char* name, const char* type, const char* help, Number value) {
  families_.push_back({name, type, help, [this, value](size_t i) {
                         if (i > 0) return false;
                         line("", value);
                         return true;
                       }});
}

// things lives as long as the page.
template <class Things, class F>
void BrokerPage::add_each(const char* name, const char* type, const char* help, const Things& things, F say) {
  families_.push_back({name, type, help, [all = &things, say](size_t i) {
                         if (i >= all->size()) return false;
                         say((*all)[i]);
                         return true;
                       }});
}

BrokerPage::Next BrokerPage::write(std::string& out) {
  const size_t begin = out.size();
  out_ = &out;
  while (out.size() - begin < kPieceBytes) {
    if (family_ == families_.size()) {
      if (has_groups_) return Next::kLast;
      if (!ends_->complete()) return out.size() == begin ? Next::kLater : Next::kMore;
      add_groups();
      has_groups_ = true;
      continue;
    }
    if (families_[family_].say(index_++)) continue;
    ++family_;
    index_ = 0;
    has_head_ = false;
  }
  return Next::kMore;
}

void BrokerPage::add_broker() {
  const BrokerFigures& f = figures_;
  add("kafka_server_kafkaserver_brokerstate", kGauge, "1 starting, 3 running, 6 and 7 shutting down.",
      static_cast<int64_t>(f.state));
  // Requests run on the network threads, so that both pools are one.
  for (const char* name : {"kafka_network_socketserver_networkprocessoravgidlepercent",
                           "kafka_network_socketserver_networkprocessoravgidle_percent",
                           "kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent"}) {
    add(name, kGauge, "Share of time, 0 to 1, in which the threads that serve requests had nothing to do.",
        f.process.network_idle);
  }
  families_.push_back({"kafka_server_socket_server_metrics_connection_count", kGauge, "Open connections.",
                       [this, at = f.process.connections.begin()](size_t) mutable {
                         if (at == figures_.process.connections.end()) return false;
                         line(prometheus::label("listener", at->first), int64_t{at->second});
                         ++at;
                         return true;
                       }});
  if (f.process.disk_bytes) {
    add("kafka_server_kafkaserver_linux_disk_read_bytes", kGauge, "Bytes that the process had read from disks.",
        f.process.disk_bytes->first);
    add("kafka_server_kafkaserver_linux_disk_write_bytes", kGauge, "Bytes that the process had written to disks.",
        f.process.disk_bytes->second);
  }
  add("kafka_server_fetchsessioncache_numincrementalfetchsessions", kGauge, "Fetch sessions.",
      static_cast<int64_t>(f.fetch_sessions));
  add("kafka_log_logmanager_offlinelogdirectorycount", kGauge, "Log directories that failed.",
      count_of(f.directories, [](const auto& d) { return d.offline; }));
  add_each("kafka_log_logmanager_logdirectoryoffline", kGauge, "1: the log directory failed.", f.directories,
           [this](const auto& d) { line(prometheus::label("logDirectory", d.path), int64_t{d.offline}); });
}

void BrokerPage::add_replicas() {
  const auto& all = figures_.replicas;
  const auto count = [&](const char* name, const char* help, bool (*fits)(const Replica&)) {
    add(name, kGauge, help, count_of(all, fits));
  };
  add("kafka_server_replicamanager_partitioncount", kGauge, "Replicas on this broker.",
      static_cast<int64_t>(all.size()));
  count("kafka_server_replicamanager_leadercount", "Partitions that this broker leads.",
        [](const Replica& r) { return r.leads; });
  count("kafka_server_replicamanager_offlinereplicacount", "Replicas on failed log directories.",
        [](const Replica& r) { return r.offline; });
  count("kz_replicas_with_set_aside_records", "Replicas that saved committed records which their leader had lost.",
        [](const Replica& r) { return r.has_set_aside_records; });
  count("kafka_server_replicamanager_underreplicatedpartitions", "Partitions led here with followers out of sync.",
        [](const Replica& r) { return r.under_replicated(); });
  count("kafka_server_replicamanager_underminisrpartitioncount",
        "Partitions led here with fewer replicas in sync than min.insync.replicas.",
        [](const Replica& r) { return r.under_min_isr(); });
  count("kafka_server_replicamanager_atminisrpartitioncount",
        "Partitions led here with as many replicas in sync as min.insync.replicas.",
        [](const Replica& r) { return r.at_min_isr(); });
  count("kafka_server_replicamanager_reassigningpartitions", "Partitions led here whose replicas are being moved.",
        [](const Replica& r) { return r.reassigning; });
  Offset behind = 0;
  for (const Replica& r : all) behind = std::max(behind, r.behind);
  families_.push_back({"kafka_server_replicafetchermanager_maxlag", kGauge,
                       "Records that the slowest follower on this broker lacks.", [this, behind](size_t i) {
                         if (i > 0) return false;
                         line("clientId=\"Replica\"", behind);
                         return true;
                       }});
}

void BrokerPage::add_controller() {
  // As with Kafka, whoever is not the controller knows of nothing.
  const BrokerFigures::Cluster none;
  const BrokerFigures::Cluster& c = figures_.cluster ? *figures_.cluster : none;
  add("kafka_controller_kafkacontroller_activecontrollercount", kGauge, "1: this broker is the controller.",
      int64_t{figures_.cluster.has_value()});
  add("kafka_controller_kafkacontroller_activebrokercount", kGauge, "Brokers that are alive, on the controller.",
      static_cast<int64_t>(c.brokers.size()));
  add("kafka_controller_kafkacontroller_globaltopiccount", kGauge, "Topics, on the controller.",
      static_cast<int64_t>(c.topics.size()));
  add("kafka_controller_kafkacontroller_globalpartitioncount", kGauge, "Partitions, on the controller.", c.partitions);
  add("kafka_controller_kafkacontroller_offlinepartitionscount", kGauge,
      "Partitions without a leader, on the controller.", static_cast<int64_t>(c.leaderless.size()));
  add("kafka_controller_kafkacontroller_preferredreplicaimbalancecount", kGauge,
      "Partitions that another replica leads than the first, on the controller.", c.imbalanced);
  add("kafka_controller_controllerstats_uncleanleaderelections_total", kCounter,
      "Elections of leaders that were not in sync.", c.unclean_elections);
}

void BrokerPage::add_coordinator() {
  const auto count = [this](const char* name, const char* help, GroupState state) {
    add(name, kGauge, help, count_of(figures_.groups, [&](const auto& g) { return g.state == state; }));
  };
  add("kafka_coordinator_group_groupmetadatamanager_numgroups", kGauge, "Groups that this broker coordinates.",
      static_cast<int64_t>(figures_.groups.size()));
  int64_t offsets = 0;
  for (const auto& g : figures_.groups) offsets += static_cast<int64_t>(g.committed.size());
  add("kafka_coordinator_group_groupmetadatamanager_numoffsets", kGauge, "Offsets that those have committed.", offsets);
  count("kafka_coordinator_group_groupmetadatamanager_numgroupsempty", "Groups without members.", GroupState::kEmpty);
  count("kafka_coordinator_group_groupmetadatamanager_numgroupspreparingrebalance", "Groups that wait for members.",
        GroupState::kPreparingRebalance);
  count("kafka_coordinator_group_groupmetadatamanager_numgroupscompletingrebalance",
        "Groups that wait for their assignment.", GroupState::kCompletingRebalance);
  count("kafka_coordinator_group_groupmetadatamanager_numgroupsstable", "Groups at work.", GroupState::kStable);
  count("kafka_coordinator_group_groupmetadatamanager_numgroupsdead", "Groups that are being removed.",
        GroupState::kDead);
}

void BrokerPage::add_traffic() {
  for (const TrafficFamily& family : kTrafficFamilies) {
    const auto what = static_cast<size_t>(family.what);
    families_.push_back({family.name, kCounter, family.help, [this, what](size_t i) {
                           if (i == 0) {
                             line("", figures_.traffic[what]);
                             return true;
                           }
                           if (what >= kTrafficOfTopics || i > figures_.topics.size()) return false;
                           const BrokerFigures::Topic& topic = figures_.topics[i - 1];
                           // As with Kafka, a topic shows once there was something.
                           if (topic.counts[what] != 0) line(topic.label, topic.counts[what]);
                           return true;
                         }});
  }
}

void BrokerPage::add_requests() {
  RequestFigures fetches;
  for (const RequestFigures& f : figures_.requests) {
    requests_.push_back({prometheus::label("request", request_name(f.kind)), f});
    const bool fetch = f.kind == static_cast<size_t>(kafka::FetchRequest::kApiKey);
    if (!fetch && f.kind != RequestTimes::kFollowerFetch) continue;
    for (size_t v = 0; v < f.answered.size(); ++v) fetches.answered[v] += f.answered[v];
    fetches.total += f.total;
    fetches.local += f.local;
    fetches.remote += f.remote;
  }
  if (std::ranges::any_of(fetches.answered, [](int64_t n) { return n > 0; })) {
    requests_.push_back({prometheus::label("request", "Fetch"), fetches});
  }
  add_each("kafka_network_requestmetrics_requests_total", kCounter, "Requests that were answered.", requests_,
           [this](const Request& r) {
             for (size_t v = 0; v < r.figures.answered.size(); ++v) {
               if (r.figures.answered[v] == 0) continue;
               line(fmt::format("{},version=\"{}\"", r.label, v), r.figures.answered[v]);
             }
           });
  const auto times = [this](const char* name, const char* help, Durations RequestFigures::* of) {
    add_each(name, kSummary, help, requests_, [this, of](const Request& r) {
      for (const auto& [q, text] : kQuantiles) {
        line(fmt::format("{},quantile=\"{}\"", r.label, text), (r.figures.*of).quantile_ms(q));
      }
      int64_t count = 0;
      for (const int64_t n : r.figures.answered) count += n;
      line(r.label, count, "_count");
    });
  };
  times("kafka_network_requestmetrics_totaltimems", "Milliseconds from a request to its answer, of the last minutes.",
        &RequestFigures::total);
  times("kafka_network_requestmetrics_localtimems", "Milliseconds of work for a request, of the last minutes.",
        &RequestFigures::local);
  times("kafka_network_requestmetrics_remotetimems",
        "Milliseconds that a request waited for replicas, records or members, of the last minutes.",
        &RequestFigures::remote);
}

void BrokerPage::add_quotas() {
  using Usage = ClientQuotas::Usage;
  const auto family = [this](const char* name, const char* help, double Usage::* of, auto concerns) {
    add_each(name, kGauge, help, figures_.quotas, [this, of, concerns](const BrokerFigures::Quota& quota) {
      if (concerns(quota.used.kind)) line(quota.labels, quota.used.*of);
    });
  };
  family("kafka_server_quota_byte_rate", "Bytes a second of clients that have a quota of them.", &Usage::rate,
         [](QuotaKind k) { return k == QuotaKind::kProduce || k == QuotaKind::kFetch; });
  family("kafka_server_quota_request_time", "Percent of a thread's time that clients with such a quota take.",
         &Usage::rate, [](QuotaKind k) { return k == QuotaKind::kRequest; });
  family("kafka_server_quota_mutation_rate", "Partitions a second that clients with such a quota create and delete.",
         &Usage::rate, [](QuotaKind k) { return k == QuotaKind::kMutation; });
  family("kafka_server_quota_tokens", "Partitions that clients may create and delete before they have to wait.",
         &Usage::tokens, [](QuotaKind k) { return k == QuotaKind::kMutation; });
  family("kafka_server_quota_throttle_time",
         "Milliseconds that clients had to wait for their quotas, on average of the answers that said so lately.",
         &Usage::wait_ms, [](QuotaKind) { return true; });
}

void BrokerPage::add_partitions() {
  for (const ReplicaFamily& row : kReplicaFamilies) {
    families_.push_back({row.name, kGauge, row.help, [this, family = &row](size_t i) {
                           const auto& replicas = figures_.replicas;
                           if (i < replicas.size()) {
                             if (replicas[i].leads || !family->of_leaders) {
                               line(replicas[i].labels, family->value(replicas[i]));
                             }
                             return true;
                           }
                           i -= replicas.size();
                           if (!family->leaderless || !figures_.cluster || i >= figures_.cluster->leaderless.size()) {
                             return false;
                           }
                           const Leaderless& p = figures_.cluster->leaderless[i];
                           line(p.labels, family->leaderless(p));
                           return true;
                         }});
  }
  add_each("kafka_topic_partition_leader", kGauge, "Broker that leads the partition.", figures_.replicas,
           [this](const Replica& r) {
             if (r.leads) line(r.labels, int64_t{figures_.id});
           });
}

void BrokerPage::add_cluster() {
  if (!figures_.cluster) return;
  const BrokerFigures::Cluster& c = *figures_.cluster;
  add("kafka_brokers", kGauge, "Brokers of the cluster.", static_cast<int64_t>(c.brokers.size()));
  add_each("kafka_broker_info", kGauge, "1 for each broker of the cluster.", c.brokers, [this](const auto& b) {
    line(fmt::format("id=\"{}\",{}", b.first, prometheus::label("address", b.second)), int64_t{1});
  });
  add_each("kafka_topic_partitions", kGauge, "Partitions of the topic.", c.topics,
           [this](const auto& t) { line(t.first, static_cast<int64_t>(t.second)); });
}

void BrokerPage::add_groups() {
  for (const auto& group : figures_.groups) {
    const std::string label = prometheus::label("consumergroup", group.id);
    std::string_view topic;
    for (const auto& [tp, offset] : group.committed) {
      const std::string of_topic = fmt::format("{},{}", label, prometheus::label("topic", tp.topic));
      if (tp.topic != topic || topic.empty()) group_topics_.push_back({of_topic, 0, 0});
      topic = tp.topic;
      const auto own = figures_.ends.find(tp);
      const std::optional<Offset> end = own != figures_.ends.end() ? std::optional(own->second) : ends_->find(tp);
      // Whoever commits ahead of what this page has seen lacks nothing.
      const auto lag = end ? std::optional(std::max<Offset>(0, *end - offset)) : std::nullopt;
      committed_.push_back({fmt::format("{},partition=\"{}\"", of_topic, tp.partition), offset, lag});
      group_topics_.back().offsets += offset;
      group_topics_.back().lag += lag.value_or(0);
    }
  }
  add_each("kafka_consumergroup_members", kGauge, "Members of the group.", figures_.groups,
           [this](const auto& g) { line(prometheus::label("consumergroup", g.id), static_cast<int64_t>(g.members)); });
  add_each("kafka_consumergroup_current_offset", kGauge, "Offset that the group has committed.", committed_,
           [this](const Committed& c) { line(c.labels, c.offset); });
  add_each("kafka_consumergroup_current_offset_sum", kGauge, "Offsets that the group has committed, of all partitions.",
           group_topics_, [this](const GroupTopic& t) { line(t.labels, t.offsets); });
  add_each("kafka_consumergroup_lag", kGauge, "Records that the group has still to read.", committed_,
           [this](const Committed& c) {
             if (c.lag) line(c.labels, *c.lag);
           });
  add_each("kafka_consumergroup_lag_sum", kGauge, "Records that the group has still to read, of all partitions.",
           group_topics_, [this](const GroupTopic& t) { line(t.labels, t.lag); });
}

}  // namespace kz::broker
