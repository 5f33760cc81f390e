// The broker's metrics endpoint: the Prometheus text format, the reported values, and readiness.
#include "core/broker/metrics_endpoint/metrics_writer.h"

#include <charconv>
#include <set>
#include <sstream>

#include "core/broker/metrics_endpoint/readiness.h"
#include "tests/unit/core/broker/member_node.h"

namespace kz::broker::test {
namespace {

// A strict parser: each metric family must appear once, with HELP and TYPE before its samples.
struct ReadPage {
  std::map<std::string, std::string> samples;  // "name{labels}" -> value
  std::set<std::string> families;

  explicit ReadPage(const std::string& text) {
    std::istringstream in(text);
    std::string family;
    for (std::string line; std::getline(in, line);) {
      INFO(line);
      if (line.starts_with("# HELP ")) {
        family = line.substr(7, line.find(' ', 7) - 7);
        CHECK(families.insert(family).second);
        CHECK(line.size() > 8 + family.size());
        REQUIRE(std::getline(in, line));
        const std::string type = line.substr(line.rfind(' ') + 1);
        CHECK(line == "# TYPE " + family + " " + type);
        CHECK((type == "gauge" || type == "counter" || type == "summary"));
        CHECK((type == "counter") == family.ends_with("_total"));
        continue;
      }
      const size_t space = line.rfind(' ');
      REQUIRE(space != std::string::npos);
      const std::string name = line.substr(0, line.find_first_of("{ "));
      CHECK((name == family || name == family + "_count"));
      double value = 0;
      const auto parsed = std::from_chars(line.data() + space + 1, line.data() + line.size(), value);
      CHECK(parsed.ptr == line.data() + line.size());
      CHECK(samples.emplace(line.substr(0, space), line.substr(space + 1)).second);
    }
  }
  std::string operator[](const std::string& sample) const {
    const auto it = samples.find(sample);
    return it == samples.end() ? "(none)" : it->second;
  }
};

std::string whole(BrokerMetrics metrics,
                  std::shared_ptr<const RemoteLogEndOffsets> ends = std::make_shared<RemoteLogEndOffsets>(0)) {
  MetricsWriter page(std::move(metrics), std::move(ends));
  std::string out;
  while (true) {
    const MetricsWriter::Next next = page.write(out);
    REQUIRE(next != MetricsWriter::Next::kPending);
    if (next == MetricsWriter::Next::kLast) return out;
  }
}

TEST_CASE("metrics are written in the Prometheus text format") {
  BrokerMetrics f;
  f.id = 3;
  const MetricTags topic = MetricTags().with("topic", "a");
  f.topics.push_back({topic, {7, 700}});
  f.traffic[0] = 9;
  BrokerMetrics::Replica leads{{}, topic.with("partition", "0")};
  leads.leads = leads.leader_is_preferred = true;
  leads.replicas = 3;
  leads.in_sync = 2;
  leads.min_in_sync = 2;
  leads.log_end = 12;
  leads.high_watermark = 10;
  leads.last_stable = 4;
  leads.bytes = 123456789012;
  BrokerMetrics::Replica follows{{}, topic.with("partition", "1")};
  follows.log_end = 5;
  follows.behind = 40;
  follows.followed = 2;
  follows.fetcher = 1;
  f.replicas = {leads, follows};
  f.directories = {{"/da\"ta\\x", true}};
  f.process.network_idle = 0.25;
  f.process.listeners = {{"PLAINTEXT", 2}};
  const ReadPage page(whole(std::move(f)));
  CHECK(page["kafka_server_brokertopicmetrics_messagesin_total"] == "9");
  CHECK(page["kafka_server_brokertopicmetrics_messagesin_total{topic=\"a\"}"] == "7");
  CHECK(page["kafka_server_brokertopicmetrics_bytesin_total{topic=\"a\"}"] == "700");
  CHECK(page["kafka_server_brokertopicmetrics_bytesout_total{topic=\"a\"}"] == "(none)");
  CHECK(page["kafka_server_replicamanager_partitioncount"] == "2");
  CHECK(page["kafka_server_replicamanager_leadercount"] == "1");
  CHECK(page["kafka_server_replicamanager_underreplicatedpartitions"] == "1");
  CHECK(page["kafka_server_replicamanager_underminisrpartitioncount"] == "0");
  CHECK(page["kafka_server_replicamanager_atminisrpartitioncount"] == "1");
  CHECK(page["kafka_server_replicafetchermanager_maxlag{clientId=\"Replica\"}"] == "40");
  CHECK(page["kafka_server_fetcherlagmetrics_consumerlag"
             "{clientId=\"ReplicaFetcherThread-1-2\",topic=\"a\",partition=\"1\"}"] == "40");
  CHECK(page["kafka_cluster_partition_underreplicated{topic=\"a\",partition=\"0\"}"] == "1");
  CHECK(page["kafka_cluster_partition_underreplicated{topic=\"a\",partition=\"1\"}"] == "0");
  CHECK(page["kafka_cluster_partition_laststableoffsetlag{topic=\"a\",partition=\"0\"}"] == "6");
  CHECK(page["kafka_log_log_size{topic=\"a\",partition=\"0\"}"] == "123456789012");
  CHECK(page["kafka_log_log_logendoffset{topic=\"a\",partition=\"1\"}"] == "5");
  CHECK(page["kafka_topic_partition_current_offset{topic=\"a\",partition=\"0\"}"] == "10");
  CHECK(page["kafka_topic_partition_current_offset{topic=\"a\",partition=\"1\"}"] == "(none)");
  CHECK(page["kafka_topic_partition_leader{topic=\"a\",partition=\"0\"}"] == "3");
  CHECK(page["kafka_log_logmanager_logdirectoryoffline{logDirectory=\"/da\\\"ta\\\\x\"}"] == "1");
  CHECK(page["kafka_network_socketserver_networkprocessoravgidle_percent"] == "0.25");
  CHECK(page["kafka_server_socket_server_metrics_connection_count{listener=\"PLAINTEXT\"}"] == "2");
  CHECK(page["kafka_controller_kafkacontroller_activecontrollercount"] == "0");
  CHECK(page["kafka_brokers"] == "(none)");  // only the controller reports it
}

TEST_CASE("the controller reports all brokers, topics and offline partitions") {
  BrokerMetrics f;
  f.cluster = BrokerMetrics::Cluster{};
  f.cluster->brokers = {{0, "h:9092"}, {1, "h:9093"}};
  f.cluster->topics = {{"topic=\"a\"", 2}};
  f.cluster->partitions = 2;
  f.cluster->leaderless = {{"topic=\"a\",partition=\"1\"", 3, 1}};
  const ReadPage page(whole(std::move(f)));
  CHECK(page["kafka_controller_kafkacontroller_activecontrollercount"] == "1");
  CHECK(page["kafka_controller_kafkacontroller_offlinepartitionscount"] == "1");
  CHECK(page["kafka_controller_kafkacontroller_globalpartitioncount"] == "2");
  CHECK(page["kafka_brokers"] == "2");
  CHECK(page["kafka_broker_info{id=\"1\",address=\"h:9093\"}"] == "1");
  CHECK(page["kafka_topic_partitions{topic=\"a\"}"] == "2");
  CHECK(page["kafka_topic_partition_in_sync_replica{topic=\"a\",partition=\"1\"}"] == "1");
  CHECK(page["kafka_topic_partition_under_replicated_partition{topic=\"a\",partition=\"1\"}"] == "1");
  CHECK(page["kafka_topic_partition_current_offset{topic=\"a\",partition=\"1\"}"] == "(none)");
}

TEST_CASE("consumer lag waits for the log end offsets from remote leaders") {
  BrokerMetrics f;
  f.id = 0;
  f.groups.push_back({"g", GroupState::kStable, 2, {{{"a", 0}, 3}, {{"a", 1}, 8}, {{"b", 0}, 5}}});
  f.groups.push_back({"new", GroupState::kEmpty, 3, {}, ConsumerGroupState::kReconciling});
  f.ends[{"a", 0}] = 10;
  const auto ends = std::make_shared<RemoteLogEndOffsets>(2);
  MetricsWriter written(std::move(f), ends);
  std::string text;
  CHECK(written.write(text) == MetricsWriter::Next::kMore);
  const size_t before = text.size();
  CHECK(written.write(text) == MetricsWriter::Next::kPending);
  CHECK(text.size() == before);
  ends->add_response({{{"a", 1}, 7}});
  CHECK(written.write(text) == MetricsWriter::Next::kPending);
  ends->give_up();  // b's leader does not respond
  CHECK(written.write(text) == MetricsWriter::Next::kLast);
  const ReadPage page(text);
  CHECK(page["kafka_consumergroup_members{consumergroup=\"g\"}"] == "2");
  CHECK(page["kafka_consumergroup_current_offset{consumergroup=\"g\",topic=\"a\",partition=\"1\"}"] == "8");
  CHECK(page["kafka_consumergroup_current_offset_sum{consumergroup=\"g\",topic=\"a\"}"] == "11");
  CHECK(page["kafka_consumergroup_lag{consumergroup=\"g\",topic=\"a\",partition=\"0\"}"] == "7");
  CHECK(page["kafka_consumergroup_lag{consumergroup=\"g\",topic=\"a\",partition=\"1\"}"] == "0");
  CHECK(page["kafka_consumergroup_lag{consumergroup=\"g\",topic=\"b\",partition=\"0\"}"] == "(none)");
  CHECK(page["kafka_consumergroup_lag_sum{consumergroup=\"g\",topic=\"a\"}"] == "7");
  CHECK(page["kafka_consumergroup_lag_sum{consumergroup=\"g\",topic=\"b\"}"] == "(none)");
  CHECK(page["kafka_coordinator_group_groupmetadatamanager_numgroupsstable"] == "1");
  CHECK(page["kafka_coordinator_group_groupmetadatamanager_numgroupsempty"] == "0");
  CHECK(page["kafka_server_group_coordinator_metrics_consumer_group_count{state=\"reconciling\"}"] == "1");
  CHECK(page["kafka_server_group_coordinator_metrics_group_count{protocol=\"classic\"}"] == "1");
}

TEST_CASE("each missing log end offset is requested from its leader once") {
  MetadataUpdate update;
  update.live_brokers = {{0, {}, std::nullopt, 1}, {1, {}, std::nullopt, 1}};
  const auto led_by = [](BrokerId id) { return PartitionInfo{id, 0, 0, 0, {0, 1, 2}, {0}, {}}; };
  update.topics.push_back({"a", {}, {{0, led_by(0)}, {1, led_by(1)}, {2, led_by(1)}, {3, led_by(2)}}});
  const auto image = MetadataImage().apply(update);
  BrokerMetrics f;
  f.id = 0;
  f.ends[{"a", 0}] = 1;
  const std::vector<std::pair<TopicPartition, Offset>> all = {
      {{"a", 0}, 0}, {{"a", 1}, 0}, {{"a", 2}, 0}, {{"a", 3}, 0}, {{"gone", 0}, 0}};
  f.groups = {{"g", GroupState::kEmpty, 0, all}, {"h", GroupState::kEmpty, 0, all}};
  const auto asked = missing_end_offsets(f, *image);
  REQUIRE(asked.size() == 1);  // broker 2 is dead
  CHECK(asked.at(1) == std::vector<TopicPartition>{{"a", 1}, {"a", 2}});
}

TEST_CASE("the metrics of ten thousand partitions are written in chunks") {
  BrokerMetrics f;
  for (int i = 0; i < 10'000; ++i) {
    BrokerMetrics::Replica r{{}, MetricTags().with("topic", "a").with("partition", std::to_string(i))};
    r.leads = true;
    f.replicas.push_back(std::move(r));
  }
  MetricsWriter page(std::move(f), std::make_shared<RemoteLogEndOffsets>(0));
  size_t pieces = 0, lines = 0;
  for (auto next = MetricsWriter::Next::kMore; next != MetricsWriter::Next::kLast; ++pieces) {
    std::string piece;
    next = page.write(piece);
    CHECK(piece.size() < 100'000);
    lines += static_cast<size_t>(std::ranges::count(piece, '\n'));
  }
  CHECK(pieces > 50);
  CHECK(lines > 100'000);
}

TEST_CASE("the metrics reflect the requests that the broker handled") {
  Node n;
  n.data.broker->enable_metrics();
  REQUIRE(n.create("t", 2).error_code == ErrorCode::kNone);
  kafka::ProduceRequest produce;
  produce.acks = 1;
  produce.topic_data.push_back({"t", {{1, DataFixture::batch({"a", "b", "c"})}}});
  const size_t bytes = DataFixture::batch({"a", "b", "c"}).size();
  n.call<kafka::ProduceResponse>(produce, 9);
  kafka::FetchRequest fetch;
  fetch.replica_id = -1;
  fetch.min_bytes = 1;
  fetch.max_bytes = 1 << 20;
  kafka::FetchRequest::FetchPartition asked;
  asked.partition = 1;
  asked.partition_max_bytes = 1 << 20;
  fetch.topics.push_back({"t", {}, {asked}});
  n.call<kafka::FetchResponse>(fetch, 11);
  const std::string size = std::to_string(bytes);
  {
    const ReadPage page(whole(collect_metrics(*n.data.broker, *n.member, n.data.reactor.now().mono)));
    CHECK(page["kafka_server_brokertopicmetrics_messagesin_total{topic=\"t\"}"] == "3");
    CHECK(page["kafka_server_brokertopicmetrics_messagesin_total"] == "3");
    CHECK(page["kafka_server_brokertopicmetrics_bytesin_total{topic=\"t\"}"] == size);
    CHECK(page["kafka_server_brokertopicmetrics_bytesout_total{topic=\"t\"}"] == size);
    CHECK(page["kafka_server_brokertopicmetrics_totalfetchrequests_total{topic=\"t\"}"] == "1");
    CHECK(page["kafka_topic_partition_current_offset{topic=\"t\",partition=\"1\"}"] == "3");
    CHECK(page["kafka_topic_partition_current_offset{topic=\"t\",partition=\"0\"}"] == "0");
    CHECK(page["kafka_log_log_size{topic=\"t\",partition=\"1\"}"] == size);
    CHECK(page["kafka_network_requestmetrics_requests_total{request=\"Produce\",version=\"9\"}"] == "1");
    CHECK(page["kafka_network_requestmetrics_requests_total{request=\"FetchConsumer\",version=\"11\"}"] == "1");
    CHECK(page["kafka_network_requestmetrics_totaltimems_count{request=\"Fetch\"}"] == "1");
    CHECK(page["kafka_controller_kafkacontroller_activecontrollercount"] == "1");
    CHECK(page["kafka_brokers"] == "1");
    CHECK(page["kafka_topic_partitions{topic=\"t\"}"] == "2");
  }
  // Deleting a topic removes its metrics. The broker totals remain.
  kafka::DeleteTopicsRequest remove;
  remove.topic_names = {"t"};
  remove.timeout_ms = 1000;
  n.call<kafka::DeleteTopicsResponse>(remove, 5);
  const ReadPage page(whole(collect_metrics(*n.data.broker, *n.member, n.data.reactor.now().mono)));
  CHECK(page["kafka_server_brokertopicmetrics_messagesin_total{topic=\"t\"}"] == "(none)");
  CHECK(page["kafka_server_brokertopicmetrics_messagesin_total"] == "3");
}

TEST_CASE("quota metrics use the JMX exporter's names") {
  Node n;
  REQUIRE(n.create("t").error_code == ErrorCode::kNone);
  const auto page = [&] {
    return ReadPage(whole(collect_metrics(*n.data.broker, *n.member, n.data.reactor.now().mono)));
  };
  kafka::ProduceRequest produce;
  produce.acks = 1;
  produce.topic_data.push_back({"t", {{0, DataFixture::batch({"a", "b", "c"})}}});
  n.call<kafka::ProduceResponse>(produce, 9);
  CHECK(page()["kafka_server_quota_byte_rate{resource=\"Produce\",clientId=\"test\"}"] == "(none)");
  n.data.broker->quotas().set("clients", "test", {{"producer_byte_rate", "1"}});
  const auto response = n.call<kafka::ProduceResponse>(produce, 9);
  CHECK(response.throttle_time_ms > 0);
  n.data.broker->quotas().set("users", "<default>", {{"request_percentage", "1000"}});
  n.call<kafka::ProduceResponse>(produce, 9);
  const ReadPage after = page();
  const std::string produced = "{resource=\"Produce\",clientId=\"test\"}";
  CHECK(std::stod(after["kafka_server_quota_byte_rate" + produced]) > 10);
  CHECK(std::stod(after["kafka_server_quota_throttle_time" + produced]) >= response.throttle_time_ms);
  CHECK(after["kafka_server_quota_request_time" + produced] == "(none)");
  CHECK(after["kafka_server_quota_request_time{resource=\"Request\",user=\"ANONYMOUS\"}"] != "(none)");
  CHECK(after["kafka_server_quota_throttle_time{resource=\"Request\",user=\"ANONYMOUS\"}"] == "0");
}

TEST_CASE("waiting fetches and converted records are counted") {
  Node n;
  n.data.broker->enable_metrics();
  REQUIRE(n.create("t").error_code == ErrorCode::kNone);
  const auto page = [&] {
    return ReadPage(whole(collect_metrics(*n.data.broker, *n.member, n.data.reactor.now().mono)));
  };
  const std::string waiting = "kafka_server_delayedoperationpurgatory_purgatorysize{delayedOperation=\"Fetch\"}";
  kafka::FetchRequest fetch;
  fetch.replica_id = -1;
  fetch.min_bytes = 1;
  fetch.max_wait_ms = 500;
  fetch.max_bytes = 1 << 20;
  fetch.topics.push_back({"t", {}, {{}}});
  fetch.topics[0].partitions[0].partition_max_bytes = 1 << 20;
  n.data.send(fetch, 3, "old", 2);
  CHECK(page()[waiting] == "1");
  kafka::ProduceRequest produce;
  produce.acks = 1;
  produce.topic_data.push_back({"t", {{0, DataFixture::batch({"a", "b", "c"})}}});
  n.call<kafka::ProduceResponse>(produce, 9);
  n.data.reactor.advance(ms(1));
  CHECK(page()[waiting] == "0");
  CHECK(page()["kafka_server_brokertopicmetrics_fetchmessageconversions_total{topic=\"t\"}"] == "3");
  CHECK(page()["kafka_server_brokertopicmetrics_producemessageconversions_total"] == "0");
}

TEST_CASE("a meter's rates are moving averages, however often it is scraped") {
  for (const int64_t interval_s : {5, 60}) {
    TimePoint now = TimePoint{} + ms(1000);
    MeterRates meters(now);
    MeterRates::Rates rates;
    for (int64_t second = interval_s; second <= 120; second += interval_s) {
      meters.begin_scrape(now = now + ms(1000 * interval_s));
      rates = meters.update("m", 10 * std::min<int64_t>(second, 60));  // 10 per second, for one minute
    }
    CHECK(rates.mean == doctest::Approx(5));
    CHECK(rates.moving[0] == doctest::Approx(10 * std::exp(-1.0)));
    CHECK(rates.moving[2] == doctest::Approx(10 * std::exp(-1.0 / 15)));
    meters.begin_scrape(now + ms(10));
    CHECK(meters.update("new", 50).moving[0] == doctest::Approx(10));
    CHECK(meters.update("m", 5).moving[0] == doctest::Approx(1));  // the count has started again
  }
}

TEST_CASE("a broker is ready when it has all its partitions") {
  Node n;
  REQUIRE(n.create("t", 2).error_code == ErrorCode::kNone);
  CHECK(readiness_problems(*n.data.broker, *n.member).empty());
  // Add partitions that are assigned to this broker but have had no LeaderAndIsr yet.
  MetadataUpdate update = n.data.cluster();
  const std::vector<BrokerId> here = {DataFixture::kSelf}, there = {8};
  update.topics.push_back({"u",
                           {3, 4},
                           {{0, PartitionInfo{8, 0, 0, 0, there, there, {}}},
                            {1, PartitionInfo{8, 0, 0, 0, here, here, {}}},
                            {2, PartitionInfo{8, 0, 0, 0, here, here, {}}}}});
  n.data.broker->apply_metadata(update);
  CHECK(readiness_problems(*n.data.broker, *n.member) ==
        std::vector<std::string>{"2 of its partitions are not loaded yet, such as u-1"});
}

}  // namespace
}  // namespace kz::broker::test
