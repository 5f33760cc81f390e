#include "cmd/ui/api/common/cluster.h"

#include <algorithm>
#include <utility>

#include "cmd/checks/cluster_checks.h"
#include "cmd/checks/health_check.h"
#include "cmd/process/tool_runtime.h"
#include "core/admin/diagnosis.h"
#include "core/base/backoff.h"
#include "core/client/peer_hint.h"
#include "core/text/escape.h"
#include "core/text/host_port.h"
#include "core/text/text.h"

namespace kz::cmd::ui {
namespace {

constexpr int32_t kProbeTimeoutMs = 4000, kQuickTimeoutMs = 3000, kReadTimeoutMs = 10'000, kWriteTimeoutMs = 30'000;
constexpr Duration kSampleInterval = ms(1000);
constexpr Duration kSampleAgeMax = ms(15'000);  // an older sample is from before a pause in which nobody watched
// The pause between samples of the history. It doubles from kSampleInterval, so that a new chart soon has a line.
constexpr Duration kHistoryPause = ms(15'000), kHistoryPauseMax = ms(120'000);
constexpr Duration kChangesPause = ms(3000);
constexpr int kHistoryPauseFactor = 10;  // a pause is at least this many times as long as the sample before it

// A topic's rate is unknown if a leader has not reported its end offset, and then so is the sum.
void add_rates(const admin::LogSample& before, const admin::LogSample& after, History::Values& records,
               History::Values& bytes) {
  const auto lacks_offsets = [](const admin::LogSample& sample, const std::string& topic) {
    const auto unanswered = [](const auto& p) { return p.second.leader >= 0 && p.second.end_offset < 0; };
    return sample.topics.contains(topic) && std::ranges::any_of(sample.topics.at(topic), unanswered);
  };
  const auto add = [&](const std::string& name, const admin::WriteRate& rate) {
    records[name] = rate.records_per_second;
    if (rate.bytes_per_second) bytes[name] = *rate.bytes_per_second;
  };
  admin::WriteRate total;
  for (const auto& [topic, rate] : admin::write_rates(before, after)) {
    if (lacks_offsets(before, topic) || lacks_offsets(after, topic)) continue;
    add(topic, rate);
    total.add(rate);
  }
  if (records.size() == after.topics.size()) add("", total);
}

Findings unreachable_findings(const ApiError& error, const std::vector<AddressFacts>& addresses) {
  std::vector<ProbedAddress> probed;
  for (const AddressFacts& facts : addresses) probed.push_back({facts});
  Findings out = address_findings(probed);
  out.insert(out.begin(), error_finding(Level::kProblem, "cluster_unreachable", "",
                                        {.message = error.message, .remedy = error.hint}));
  return out;
}

}  // namespace

Cluster::Cluster(ClusterSettings cluster_settings, net::Reactor& reactor, Workers& workers, FairWorkers& decoders)
    : settings(std::move(cluster_settings)),
      reactor_(reactor),
      workers_(workers),
      rng_(random_seed()),
      kafka_connector_(reactor, settings.kafka_connector),
      zookeeper_connector_(reactor, settings.zookeeper_connector),
      probe_kafka_(settings.kafka, kafka_connector_, reactor, rng_),
      read_kafka_(settings.kafka, kafka_connector_, reactor, rng_),
      write_kafka_(settings.kafka, kafka_connector_, reactor, rng_),
      quick_(read_kafka_, kQuickTimeoutMs),
      reader_(read_kafka_, kReadTimeoutMs),
      writer_(write_kafka_, kWriteTimeoutMs),
      schemas_(reactor, quick_,
               {settings.schema_registries, "set the client property schema.registry.url for this cluster",
                [this, &decoders](std::function<void()> slice) {
                  return decoders.run("cluster " + settings.name, std::move(slice));
                },
                ms(kQuickTimeoutMs)}),
      reachable_(reactor, ms(500), [this] { return probe(); }),
      zookeeper_connect_(reactor, ms(600'000), [this] { return fetch_zookeeper_connect(); }),
      metadata(reactor, ms(400), [this] { return fetch_metadata(); }),
      status(reactor, ms(2000), [this] { return fetch_status(); }),
      findings(reactor, ms(2000), [this] { return fetch_findings(); }),
      groups(reactor, ms(1000), [this] { return fetch_groups(); }),
      lags(reactor, ms(2000), [this] { return fetch_lags(); }),
      throughput(reactor, Duration(), [this] { return fetch_throughput(); }),
      ensemble(reactor, ms(1000), [this] { return fetch_ensemble(); }) {
  probe_kafka_.set_loss_listener([this](const client::ConnectionLoss& loss) {
    if (!loss.rejection) return;
    reactor_.post([this, rejection = loss.rejection] { prober_->calls().abort_calls(rejection); });
  });
}

// Asks all bootstrap servers, so that the console also finds a cluster that comes back with other brokers.
Task<ApiResult<bool>> Cluster::probe() {
  if (settings.bootstrap_servers.empty()) {
    co_return api_failure(ApiErrc::kUnsupported, "No brokers are configured for " + settings.name,
                          "set bootstrap-server");
  }
  prober_ = std::make_unique<admin::Client>(probe_kafka_, kProbeTimeoutMs);
  Future<admin::AdminResult<admin::TypedResponse<kafka::MetadataResponse>>> pending;
  prober_->calls().find_informed_broker(pending.callback());
  const auto response = co_await pending;
  if (!response && response.error().code != admin::AdminErrc::kTimeout) co_return std::unexpected(response.error());
  if (!response || response->body.brokers.empty()) {
    co_return api_failure(ApiErrc::kClusterUnreachable, "No broker responds at " + settings.bootstrap_servers,
                          "`kz doctor` looks for the cause");
  }
  // The controller learns of changes first, so a list that is requested right after a change shows it.
  for (admin::Client* each : {&reader_, &writer_}) {
    each->calls().client().adopt(response->body);
    if (each->calls().client().connections().ready(response->body.controller_id)) {
      each->calls().prefer(response->body.controller_id);
    }
  }
  co_return true;
}

Task<ApiResult<void>> Cluster::connect() {
  KZ_CO_RETURN_IF_ERROR(co_await reachable_.get());
  if (!watching_) watching_.emplace(watch_changes()).start();
  co_return ApiResult<void>();
}

void Cluster::invalidate() {
  reachable_.invalidate();
  metadata.invalidate();
  status.invalidate();
  groups.invalidate();
  lags.invalidate();
}

Task<ApiResult<admin::ClusterStatus>> Cluster::fetch_metadata() {
  KZ_CO_RETURN_IF_ERROR(co_await connect());
  admin::ClusterStatus out;
  KZ_CO_TRY(out.topics, co_await admin::list_topics(reader_));
  out.id = read_kafka_.cluster().id;
  out.controller = read_kafka_.cluster().controller;
  out.brokers = reader_.brokers();
  changes_.observe(out, reactor_.now().wall_ms);
  // The controller may be slow, so it is queried only if a reassignment could explain a small ISR.
  if (out.controller >= 0 && admin::count_unhealthy(out.topics, {}).under_replicated > 0) {
    auto reassigning = co_await admin::list_reassignments(quick_);
    if (reassigning) out.reassigning = std::move(*reassigning);
  }
  co_return std::move(out);
}

Task<ApiResult<admin::ClusterStatus>> Cluster::fetch_status() {
  KZ_CO_RETURN_IF_ERROR(co_await connect());
  admin::ClusterStatusOptions options;
  KZ_CO_TRY(options.cluster, co_await admin::find_usable_cluster(reader_));
  KZ_CO_TRY(auto out, co_await admin::fetch_cluster_status(reader_, std::move(options)));
  const auto queried = co_await ensemble.get();
  if (queried) out.zookeeper = (*queried)->servers;
  out.foreign_zookeeper = !queried && queried.error().code == ApiErrc::kConflict;
  co_return std::move(out);
}

Task<ApiResult<Findings>> Cluster::fetch_findings() {
  const ApiResult<void> connected = co_await connect();
  ClusterFacts facts;
  std::vector<HostPort> addresses = settings.kafka.bootstrap;
  if (connected) {
    facts.bootstrap_host = addresses.front().host;
    facts.status.id = probe_kafka_.cluster().id;
    facts.status.controller = probe_kafka_.cluster().controller;
    facts.status.brokers = probe_kafka_.cluster().nodes;
    addresses.clear();
    for (const auto& node : facts.status.brokers) addresses.push_back({node.second.host, node.second.port});
  }
  std::function<std::vector<AddressFacts>()> job = [addresses] { return probe_addresses(addresses); };
  KZ_CO_TRY(const auto probed, co_await workers_.run(std::move(job)));
  if (!connected) co_return unreachable_findings(connected.error(), probed);

  std::optional<BrokerId> reached;
  for (const auto& node : facts.status.brokers) {
    const AddressFacts& address = probed[facts.advertised.size()];
    facts.advertised.emplace(node.first, address);
    if (!reached && address.reached()) reached = node.first;
  }
  if (reached) {
    const auto fetched = co_await status.get();
    if (fetched) {
      facts.status = **fetched;
      facts.settings = co_await admin::fetch_broker_settings(reader_, *reached, checked_settings());
    } else {
      facts.status.record_skipped_check("status", fetched.error().message);
    }
  }
  Findings out = cluster_findings(facts);
  std::ranges::stable_sort(out, {}, &Finding::level);
  co_return std::move(out);
}

Task<ApiResult<std::vector<admin::ListedGroup>>> Cluster::fetch_groups() {
  KZ_CO_RETURN_IF_ERROR(co_await connect());
  co_return co_await admin::list_groups(reader_);
}

Task<ApiResult<std::vector<admin::GroupRecordLag>>> Cluster::fetch_lags() {
  KZ_CO_RETURN_IF_ERROR(co_await connect());
  KZ_CO_TRY(auto all, co_await admin::all_consumer_groups(reader_));
  admin::LagOptions options{std::move(all)};
  co_return co_await admin::measure_lag(reader_, std::move(options));
}

// Takes a sample after a pause, which is longer in a cluster where sampling is expensive. All watchers wait for the
// same fetch.
Task<ApiResult<Throughput>> Cluster::fetch_throughput() {
  while (true) {
    if (last_sample_ && reactor_.now().mono - last_sample_->time.mono > kSampleAgeMax) last_sample_.reset();
    if (last_sample_) co_await quick_.sleep(kSampleInterval + ms(std::ssize(last_sample_->topics) / 4));
    KZ_CO_TRY(const auto current, co_await metadata.get());
    admin::LogSample sample = co_await admin::sample_logs(quick_, current->topics);
    const std::optional<admin::LogSample> before = std::exchange(last_sample_, std::move(sample));
    if (before) co_return Throughput{last_sample_->time.wall_ms, admin::write_rates(*before, *last_sample_)};
  }
}

const ClusterHistory& Cluster::history() {
  if (!recording_) recording_.emplace(record_history()).start();
  return history_;
}

// Whatever cannot be fetched is a gap. The pauses grow while the cluster is unreachable or slow.
Task<void> Cluster::record_history() {
  std::optional<admin::LogSample> before;
  for (Duration pause{};;) {
    const TimePoint start = reactor_.now().mono;
    History::Values records, bytes, lag;
    std::optional<admin::LogSample> sample;
    if (const auto current = co_await metadata.get()) {
      sample = co_await admin::sample_logs(quick_, (*current)->topics);
      if (before) add_rates(*before, *sample, records, bytes);
      if (const auto all = co_await lags.get()) {
        for (const admin::GroupRecordLag& group : **all) {
          if (group.lag.records) lag[group.group] = static_cast<double>(*group.lag.records);
        }
      }
    }
    const Now now = reactor_.now();
    history_.records.add(now.wall_ms, std::exchange(records, {}));
    history_.bytes.add(now.wall_ms, std::exchange(bytes, {}));
    history_.lag.add(now.wall_ms, std::exchange(lag, {}));
    before = std::move(sample);
    pause = ExponentialBackoff{kSampleInterval, before ? kHistoryPause : kHistoryPauseMax}.next(pause);
    co_await quick_.sleep(std::clamp<Duration>(kHistoryPauseFactor * (now.mono - start), pause, kHistoryPauseMax));
  }
}

// It bypasses the shared result, which would make the next request see older metadata.
Task<void> Cluster::watch_changes() {
  for (Duration pause{};;) {
    const TimePoint start = reactor_.now().mono;
    const bool fetched = (co_await fetch_metadata()).has_value();
    const Duration took = reactor_.now().mono - start;
    pause = ExponentialBackoff{kChangesPause, fetched ? kChangesPause : kHistoryPauseMax}.next(pause);
    co_await quick_.sleep(std::clamp<Duration>(kHistoryPauseFactor * took, pause, kHistoryPauseMax));
  }
}

Task<ApiResult<std::string>> Cluster::fetch_zookeeper_connect() {
  if (!settings.zookeeper.connect.empty()) co_return settings.zookeeper.connect;
  const std::string advice = "if the cluster uses ZooKeeper, set `zookeeper` in its context or pass --zookeeper";
  // Credentials go only to servers that the user has named.
  if (settings.zookeeper.sasl || settings.zookeeper_connector.tls) {
    co_return api_failure(ApiErrc::kUnsupported, "No ZooKeeper address is configured", advice);
  }
  KZ_CO_RETURN_IF_ERROR(co_await connect());
  const BrokerId broker = reader_.brokers().begin()->first;
  std::vector<std::string> keys(1, "zookeeper.connect");
  const auto values = co_await admin::fetch_broker_settings(reader_, broker, std::move(keys));
  const auto found = values.find("zookeeper.connect");
  if (found != values.end() && !found->second.empty() && client::parse_zk_connect(found->second))
    co_return found->second;
  co_return api_failure(ApiErrc::kUnsupported, "The brokers report no ZooKeeper address", advice);
}

Task<ApiResult<Ensemble>> Cluster::fetch_ensemble() {
  KZ_CO_TRY(const auto address, co_await zookeeper_connect_.get());
  std::function<Ensemble()> job = [address, tls = settings.zookeeper_connector.tls] {
    return Ensemble{*address, query_ensemble(*address, tls)};
  };
  KZ_CO_TRY(auto out, co_await workers_.run(std::move(job)));
  if (settings.zookeeper.connect.empty() && admin::can_identify_ensemble(out.servers)) {
    const auto session = co_await zookeeper();
    if (!session && session.error().code == ApiErrc::kConflict) co_return std::unexpected(session.error());
  }
  co_return std::move(out);
}

Task<ApiResult<std::shared_ptr<client::ZkClient>>> Cluster::zookeeper() {
  KZ_CO_TRY(const auto address, co_await zookeeper_connect_.get());
  // Only this class destroys a client, because a request ends inside the client's callback.
  if (zookeeper_.use_count() == 1 && (zookeeper_->over() || session_connect_ != *address)) zookeeper_.reset();
  if (!zookeeper_) {
    client::ZkClientConfig config = settings.zookeeper;
    config.connect = session_connect_ = *address;
    config.connection_timeout_ms = kProbeTimeoutMs;
    config.fail_queued = true;
    zookeeper_ = std::make_shared<client::ZkClient>(std::move(config), zookeeper_connector_, reactor_, rng_);
    zookeeper_->set_bad_peer([this](const std::string& peer, Error why, const std::string& first_bytes) {
      session_failure_ = client::zookeeper_peer_hint(peer, why, first_bytes);
    });
    zookeeper_->start();
  }
  session_used_ = true;
  const std::shared_ptr<client::ZkClient> session = zookeeper_;
  if (!session->connected()) {
    const std::string root = "/";
    const auto reached = co_await admin::stat_znode(*session, root, false);
    const zk::KeeperCode code = admin::znode_code(reached);
    if (!reached && code != zk::KeeperCode::kNoNode && code != zk::KeeperCode::kNoAuth) {
      ApiError error = reached.error();
      if (error.hint.empty()) error.hint = session_failure_;
      co_return std::unexpected(std::move(error));
    }
  }
  session_failure_.clear();
  if (!settings.zookeeper.connect.empty()) co_return session;
  // Checked for each request, because the session may have moved to another server.
  const std::string id = read_kafka_.cluster().id;
  KZ_CO_TRY(const bool theirs, co_await admin::zookeeper_has_cluster(*session, id));
  if (theirs) co_return session;
  const RenderedFinding foreign = admin::foreign_zookeeper_finding(*address, id).render();
  co_return api_failure(ApiErrc::kConflict, foreign.message, foreign.remedy);
}

void Cluster::close_idle_session() {
  if (!std::exchange(session_used_, false) && zookeeper_.use_count() == 1) zookeeper_.reset();
}

ShellCommand Cluster::command(std::string_view tool) const {
  if (settings.is_context)
    return ShellCommand("KZ_CONTEXT=" + shell_quote_for_display(settings.name) + " kz").word(tool);
  ShellCommand out = ShellCommand("kz").word(tool).option("--bootstrap-server", settings.bootstrap_servers);
  if (!settings.command_config.empty()) out.option("--command-config", settings.command_config);
  return out;
}

CompleteCommand Cluster::target() const {
  if (settings.is_context) return for_target({"--context", settings.name});
  if (settings.command_config.empty()) return for_target({"-b", settings.bootstrap_servers});
  return for_target({"-b", settings.bootstrap_servers, "--command-config", settings.command_config});
}

ShellCommand Cluster::zookeeper_command() const { return ShellCommand("kz zk-cli -server").word(session_connect_); }

}  // namespace kz::cmd::ui
