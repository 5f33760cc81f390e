#include "cmd/server/kafka/metrics_server.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <time.h>

#include <algorithm>
#include <array>
#include <span>

#include "cmd/server/common/liveness_probe.h"
#include "cmd/server/common/zookeeper_environment.h"
#include "core/broker/metrics_endpoint/metrics_writer.h"
#include "core/broker/metrics_endpoint/readiness.h"
#include "core/text/number.h"
#include "net/http/http_server.h"
#include "net/socket.h"

namespace kz::server {
namespace {

constexpr Duration kHttpIdleTimeout = ms(60'000);  // for HTTP connections
constexpr Duration kPeerTimeout = ms(2000);        // how long a scrape waits for other brokers
constexpr Duration kProbeInterval = ms(2000);
constexpr Duration kReactorStuck = ms(15'000);
constexpr Duration kPoolStuck = ms(60'000);             // syncing a segment to a slow disk takes long
constexpr Duration kControlRequestStuck = ms(600'000);  // one control request may create thousands of logs
constexpr Duration kIdleSampleMin = ms(1000);
constexpr const char* kPlainText = "text/plain; charset=utf-8";
constexpr const char* kMetricsText = "text/plain; version=0.0.4; charset=utf-8";

// Returns the bytes that the process has read from and written to disk.
std::optional<std::pair<int64_t, int64_t>> disk_bytes(storage::FileSystem& fs) {
  std::array<char, 1024> text{};  // stat reports no size for files in /proc
  const auto file = fs.open("/proc/self/io", storage::OpenMode::kRead);
  if (!file || !(*file)->pread(std::as_writable_bytes(std::span(text)), 0)) return std::nullopt;
  const std::string_view all(text.data(), text.size());
  const auto number = [&](std::string_view name) {
    const size_t at = all.find(name);
    return at == all.npos ? 0 : leading_integer<int64_t>(all.substr(at + name.size())).value_or(0);
  };
  return std::pair(number("\nread_bytes: "), number("\nwrite_bytes: "));
}

// Measures how long an average thread is idle.
class IdleTime {
 public:
  IdleTime(std::vector<net::Reactor*> threads, TimePoint now)
      : threads_(std::move(threads)), busy_(busy()), at_(now), ratio_at_(now) {}
  // `in_use` is the number of threads that serve clients.
  void sample(TimePoint now, size_t in_use) {
    const Duration before = std::exchange(busy_, busy()), time = now - std::exchange(at_, now);
    total_ += std::max(Duration{}, time - (busy_ - before) / static_cast<int64_t>(std::max<size_t>(1, in_use)));
    if (now - ratio_at_ < kIdleSampleMin) return;
    ratio_ = static_cast<double>((total_ - std::exchange(total_at_ratio_, total_)).count()) /
             static_cast<double>((now - std::exchange(ratio_at_, now)).count());
  }
  Duration total() const { return total_; }
  double ratio() const { return ratio_; }  // between the latest samples

 private:
  Duration busy() const {
    Duration sum{};
    for (const net::Reactor* thread : threads_) sum += thread->cpu_time();
    return sum;
  }

  std::vector<net::Reactor*> threads_;
  Duration busy_, total_{}, total_at_ratio_{};
  TimePoint at_, ratio_at_;
  double ratio_ = 1;
};

}  // namespace

class MetricsServer::Impl {
 public:
  Impl(storage::FileSystem& fs, JmxExporter* exporter) : fs_(fs), exporter_(exporter) {
    reactor_.start_thread();
    started_wall_ms_ = reactor_.now().wall_ms;
    export_mbeans();
  }
  ~Impl() {
    if (exporter_ != nullptr) exporter_->set_source({});
    reactor_.run_sync([this] { server_.reset(); });
    reactor_.stop();
    reactor_.join();
  }

  Fallible<void> open(const std::string& host, uint16_t port) {
    Result<uint16_t> bound = port;
    reactor_.run_sync([&] {
      server_ = std::make_unique<net::HttpServer>(reactor_, kHttpIdleTimeout,
                                                  [this](const net::HttpRequest& request) { return handle(request); });
      bound = server_->listen(host, port);
    });
    if (!bound) {
      return failure(fmt::format("kz.metrics.port={}: cannot listen on {}:{}: {}", port, host, port,
                                 net::listen_error_text(bound.error())));
    }
    port_ = *bound;
    log_.info("Metrics for Prometheus on http://{}:{}/metrics", host, port_);
    return {};
  }

  void set_state(broker::BrokerState state, const std::string& missing) {
    reactor_.run_sync([&] {
      state_ = state;
      missing_ = missing;
    });
  }

  void attach(Parts parts) {
    IdleTime idle(parts.network, reactor_.clock());
    reactor_.run_sync([&] {
      for (net::Reactor* thread : parts.network) probe_.watch(*thread, thread->name(), kReactorStuck);
      probe_.watch(parts.control, parts.control.name(), kReactorStuck);
      for (net::Reactor* thread : parts.peers.reactors()) probe_.watch(*thread, thread->name(), kReactorStuck);
      for (const storage::DiskPool* pool : parts.pools) probe_.watch(*pool, kPoolStuck);
      probe_.watch(parts.control_request_pool, kControlRequestStuck);
      check_threads();
      idle_.emplace(std::move(idle));
      parts_.emplace(std::move(parts));
    });
    export_mbeans();  // the rates start now, like the idle time
  }

  void detach() {
    reactor_.run_sync([this] {
      parts_.reset();
      reactor_.cancel(probe_timer_);
      probe_ = {};
    });
  }

  uint16_t port() const { return port_; }

 private:
  // A /metrics response in progress.
  struct Metrics {
    std::unique_ptr<broker::MetricsWriter> page;
  };

  // Only the snapshot is taken on reactor_, so the rules do not delay /live.
  void export_mbeans() {
    if (exporter_ == nullptr) return;
    exporter_->set_source([this, meters = broker::MeterRates(reactor_.clock())](const jmx::Sink& sink) mutable {
      std::optional<broker::MetricsWriter> writer;
      reactor_.run_sync([&] { parts_ ? writer.emplace(snapshot(), nullptr) : writer.emplace(state_); });
      meters.begin_scrape(reactor_.clock());
      writer->write_mbeans(sink, meters);
    });
  }

  net::HttpResponse handle(const net::HttpRequest& request) {
    if (request.path == "/live") return live();
    if (request.path == "/ready") return readiness_response(readiness_problems());
    if (request.path == "/caught-up") return caught_up();
    if (request.path != "/metrics")
      return {404, kPlainText, "Not found. The endpoints are /metrics, /live, /ready and /caught-up.\n"};
    net::HttpResponse out{200, kMetricsText, "", {}};
    out.pieces = [this, metrics = std::make_shared<Metrics>()](std::string& text) { return write(*metrics, text); };
    return out;
  }

  // Runs on a timer, so that the first /live request after a thread gets stuck already reports it.
  void check_threads() {
    std::vector<std::string> stuck;
    for (const auto& thread : probe_.check(reactor_.now().mono)) {
      stuck.push_back(fmt::format("thread {} has been stuck for {} s", thread.name, thread.time / ms(1000)));
      if (stuck_.empty()) log_.error("The broker is not live: {}. Restart it if this persists", stuck.back());
    }
    if (stuck.empty() && !stuck_.empty()) log_.info("No thread is stuck any more");
    stuck_ = std::move(stuck);
    probe_timer_ = reactor_.after(kProbeInterval, [this] { check_threads(); });
  }

  net::HttpResponse live() {
    if (stuck_.empty()) return {200, kPlainText, "live\n"};
    return {503, kPlainText, fmt::format("{}\n", fmt::join(stuck_, "\n"))};
  }

  std::vector<std::string> readiness_problems() const {
    std::vector<std::string> missing;
    if (!missing_.empty()) {
      missing.push_back(missing_);
    } else if (parts_) {
      missing = broker::readiness_problems(parts_->broker, parts_->member);
    }
    missing.insert(missing.end(), stuck_.begin(), stuck_.end());
    return missing;
  }

  // Checks the ISRs only until the broker has caught up. Otherwise a reassignment, which adds replicas that are not in
  // sync, could take all brokers out of a load balancer.
  net::HttpResponse caught_up() {
    std::vector<std::string> missing = readiness_problems();
    if (missing.empty() && parts_ && !caught_up_) missing = broker::catch_up_problems(parts_->broker);
    caught_up_ = missing.empty();
    return readiness_response(missing);
  }

  static net::HttpResponse readiness_response(const std::vector<std::string>& missing) {
    if (missing.empty()) return {200, kPlainText, "ready\n"};
    std::string text;
    for (const std::string& line : missing) text += "not ready: " + line + "\n";
    return {503, kPlainText, text};
  }

  net::HttpPiece write(Metrics& metrics, std::string& text) {
    if (!metrics.page) {
      text += process_metrics(fs_, started_wall_ms_);
      metrics.page = parts_ ? make_page() : std::make_unique<broker::MetricsWriter>(state_);
    }
    switch (metrics.page->write(text)) {
      case broker::MetricsWriter::Next::kPending:
        return net::HttpPiece::kPending;
      case broker::MetricsWriter::Next::kLast:
        return net::HttpPiece::kLast;
      default:
        return net::HttpPiece::kMore;
    }
  }

  broker::BrokerMetrics snapshot() {
    const TimePoint now = reactor_.now().mono;
    broker::Broker& broker = parts_->broker;
    broker::BrokerMetrics figures = broker::collect_metrics(broker, parts_->member, now);
    figures.state = state_;
    figures.zookeeper = parts_->zookeeper.events();
    figures.zookeeper_requests = parts_->zookeeper.request_times();
    figures.flushes = parts_->flushes.times();
    figures.process.wall_ms = reactor_.now().wall_ms;
    recent_.narrow(figures.requests, now);
    const auto threads = static_cast<size_t>(std::max(1, broker.configs().current()->num_network_threads));
    idle_->sample(reactor_.clock(), std::min(threads, parts_->network.size()));
    figures.process.network_idle = idle_->ratio();
    figures.process.network_idle_total = idle_->total();
    for (const auto& [name, counts] : parts_->socket_server.connections_by_listener(now)) {
      figures.process.listeners.push_back({name, counts.open, counts.created, counts.paused});
    }
    figures.process.disk_bytes = disk_bytes(fs_);
    return figures;
  }

  std::unique_ptr<broker::MetricsWriter> make_page() {
    broker::BrokerMetrics figures = snapshot();
    auto requests_by_leader = broker::missing_end_offsets(figures, *parts_->broker.image());
    const auto ends = std::make_shared<broker::RemoteLogEndOffsets>(requests_by_leader.size());
    for (auto& [leader, partitions] : requests_by_leader) {
      parts_->peers.fetch_end_offsets(leader, std::move(partitions), [ends](broker::RemoteLogEndOffsets::Ends found) {
        ends->add_response(std::move(found));
      });
    }
    if (!requests_by_leader.empty()) reactor_.after(kPeerTimeout, [ends] { ends->give_up(); });
    return std::make_unique<broker::MetricsWriter>(std::move(figures), ends);
  }

  storage::FileSystem& fs_;
  JmxExporter* const exporter_;
  net::Reactor reactor_{"metrics"};
  uint16_t port_ = 0;
  log::Logger log_{"kafka.server.KafkaServer"};
  int64_t started_wall_ms_ = 0;

  // Accessed only on reactor_.
  std::unique_ptr<net::HttpServer> server_;
  broker::BrokerState state_ = broker::BrokerState::kStarting;
  std::string missing_ = "the broker is starting";  // why it is not ready; if empty, the parts decide
  std::optional<Parts> parts_;                      // empty before attach() and after detach()
  LivenessProbe probe_;
  TimerId probe_timer_ = 0;
  std::vector<std::string> stuck_;  // one line for each stuck thread
  bool caught_up_ = false;          // the last response of /caught-up
  std::optional<IdleTime> idle_;
  broker::RecentRequests recent_;
};

MetricsServer::MetricsServer(storage::FileSystem& fs, JmxExporter* exporter)
    : impl_(std::make_unique<Impl>(fs, exporter)) {}
MetricsServer::~MetricsServer() = default;
Fallible<void> MetricsServer::listen(const std::string& host, uint16_t port) { return impl_->open(host, port); }
uint16_t MetricsServer::port() const { return impl_->port(); }
void MetricsServer::set_waiting(const std::string& what) {
  impl_->set_state(broker::BrokerState::kStarting, "the broker is starting and waiting for " + what);
}
void MetricsServer::attach(Parts parts) {
  impl_->attach(std::move(parts));
  impl_->set_state(broker::BrokerState::kRunning, "");
}
void MetricsServer::begin_shutdown() {
  impl_->set_state(broker::BrokerState::kPendingShutdown, "the broker is shutting down");
}
void MetricsServer::detach() {
  impl_->set_state(broker::BrokerState::kShuttingDown, "the broker is shutting down");
  impl_->detach();
}

}  // namespace kz::server
