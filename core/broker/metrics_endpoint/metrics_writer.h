// MetricsWriter defines a broker's metrics, and writes them as the /metrics response or as MBeans.
// A metric that Kafka has is defined by its MBean. The built-in rules derive its name at /metrics, as the sample rules
// of the Prometheus JMX exporter (kafka-2_0_0.yml) do. /metrics also has the metrics of kafka_exporter, each from
// exactly one broker: cluster metrics from the controller, partition metrics from the leader, and group metrics from
// the coordinator. Owned by the HTTP response. Not thread-safe.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/broker/metrics_endpoint/broker_metrics.h"
#include "core/broker/metrics_endpoint/meter_rates.h"
#include "core/broker/metrics_endpoint/remote_log_end_offsets.h"
#include "core/jmx/mbean.h"

namespace kz::broker {

// The names of one metric.
struct MetricName {
  std::string name;                 // at /metrics; empty if it is only an MBean
  const char* type = "gauge";       // at /metrics
  std::string mbean{};              // the object name without the tags of a series; empty if Kafka has no such metric
  const char* attribute = "Value";  // unless the MBean is a meter or a histogram
};

class MetricsWriter {
 public:
  // `ends` holds the end offsets of partitions led by other brokers. They may arrive while the response is being
  // written.
  MetricsWriter(BrokerMetrics metrics, std::shared_ptr<const RemoteLogEndOffsets> ends);
  // For a broker that is starting or stopping, which reports only its state.
  explicit MetricsWriter(BrokerState state);
  MetricsWriter(const MetricsWriter&) = delete;  // families_ refers to other members
  MetricsWriter& operator=(const MetricsWriter&) = delete;

  enum class Next : uint8_t { kMore, kLast, kPending };
  // Appends the next chunk of about 64 KB. Returns kPending, without appending, while waiting for other brokers' end
  // offsets.
  Next write(std::string& out);
  // Passes all MBeans to the sink. Call it instead of write(), after meters.begin_scrape().
  void write_mbeans(const jmx::Sink& sink, MeterRates& meters);

 private:
  struct Family : MetricName {
    const char* help;
    // Writes the samples, if any, for the item at `index`. Returns false if `index` is past the end.
    std::function<bool(size_t index)> emit;
  };
  struct Request {
    MetricTags tags;
    RequestMetrics metrics;
    int64_t count = 0;
  };
  struct Committed {
    std::string labels;
    Offset offset = 0;
    std::optional<Offset> lag;  // nullopt if the partition's leader did not respond
  };
  struct GroupTopic {
    std::string labels;
    Offset offsets = 0;
    std::optional<Offset> lag;  // nullopt if that of any partition is unknown
  };

  // The time unit of a meter's rates.
  enum class RateUnit : uint8_t { kPerSecond, kPerNanosecond };

  template <class Number>
  void line(std::string_view labels, Number value, std::string_view suffix = {});
  // These write one series of the current family, in either form. Rates exist only as MBeans.
  void attribute(const MetricTags& tags, std::string_view name, const jmx::Value& value);
  void gauge(const MetricTags& tags, const jmx::Value& value);
  void meter(const MetricTags& tags, int64_t count, RateUnit unit = RateUnit::kPerSecond);
  void histogram(const MetricTags& tags, int64_t count, const LatencyHistogram& times);
  void rates(const MetricTags& tags, int64_t count, double factor);
  double recent_rate(const std::string& key, int64_t count);

  void add_once(MetricName name, const char* help, std::function<void()> emit);
  void add(MetricName name, const char* help, jmx::Value value);
  void add_meter(MetricName name, const char* help, int64_t count);
  template <class Items, class F>
  void add_each(MetricName name, const char* help, const Items& items, F emit);
  void add_state(BrokerState state);
  void add_connections();
  void add_waits();
  void add_broker();
  void add_zookeeper_session();
  void add_replicas();
  void add_controller();
  void add_traffic();
  void add_requests();
  void add_request_errors();
  void add_quotas();
  void add_partitions();
  void add_cluster();
  void add_coordinator();
  void add_transactions();
  void add_groups();

  const BrokerMetrics snapshot_;
  const std::shared_ptr<const RemoteLogEndOffsets> ends_;
  std::vector<Request> requests_;
  std::vector<std::pair<MetricTags, int64_t>> request_errors_;
  std::vector<Committed> committed_;
  std::vector<GroupTopic> group_topics_;
  std::vector<Family> families_;
  size_t family_ = 0, index_ = 0;
  bool header_written_ = false, has_groups_ = false;
  std::string* out_ = nullptr;  // while write() runs
  // While write_mbeans() runs.
  const jmx::Sink* sink_ = nullptr;
  MeterRates* rates_ = nullptr;
};

// Passes the MBeans of example_metrics() to the sink.
void example_mbeans(const jmx::Sink& sink);

}  // namespace kz::broker
