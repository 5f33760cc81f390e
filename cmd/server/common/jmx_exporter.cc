#include "cmd/server/common/jmx_exporter.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <atomic>
#include <optional>

#include "cmd/server/common/zookeeper_environment.h"
#include "core/base/error_text.h"
#include "core/base/log.h"
#include "core/base/untrusted_files.h"
#include "core/jmx/agent_option.h"
#include "core/jmx/collector.h"
#include "core/jmx/yaml.h"
#include "core/text/join.h"
#include "core/text/number.h"
#include "core/text/prometheus.h"
#include "net/http/http_server.h"
#include "net/socket.h"

namespace kz::server {
namespace {

constexpr size_t kScrapesMax = 10;  // responses in memory; the agent has as many threads
// Requests that have queued up during a scrape are handled right after it, and share its page.
constexpr Duration kSharePageFor = ms(3);
constexpr size_t kScrapeChunkBytes = 64 * 1024;

// Returns the exporter's option, if there is one.
Fallible<std::optional<jmx::AgentOption>> find_exporter(const JvmLaunch& launch, std::vector<std::string>& warnings) {
  constexpr std::string_view kJmxPort = "-Dcom.sun.management.jmxremote.port=";
  KZ_TRY(const std::vector<std::string> options, cmd::load_jvm_options(launch.launcher, launch.variable));
  std::string jmx_port = launch.variable("JMX_PORT");           // for Kafka's scripts
  if (jmx_port.empty()) jmx_port = launch.variable("JMXPORT");  // for ZooKeeper's
  std::optional<jmx::AgentOption> exporter;
  for (const std::string& option : options) {
    if (option.starts_with(kJmxPort)) jmx_port = option.substr(kJmxPort.size());
    const auto agent = jmx::parse_agent_option(option);
    if (agent && (!exporter || exporter->text() == agent->text())) {
      exporter = agent;
    } else if (option.starts_with(jmx::kJavaAgent) || option.starts_with("-agent")) {
      // The agent's arguments may contain a password.
      warnings.push_back(
          fmt::format("The Java agent {} does not run, because kz has no JVM. kz replaces only one agent: "
                      "-javaagent:jmx_prometheus_javaagent.jar=[HOST:]PORT:FILE",
                      option.substr(0, option.find('='))));
    }
  }
  if (!jmx_port.empty()) {
    warnings.push_back(fmt::format("The JMX port {} is not opened, because kz has no JVM; {} (see docs/monitoring.md)",
                                   jmx_port, jmx::kSidecarRemedy));
  }
  return exporter;
}

// The jar is read only if its name has no version.
jmx::ExporterVersion exporter_version(const std::string& jar, std::vector<std::string>& warnings) {
  using enum jmx::ExporterVersion;
  const std::string_view name = std::string_view(jar).substr(jar.rfind('/') + 1);
  for (size_t dash = 0; (dash = name.find('-', dash)) != name.npos;) {
    std::string_view rest = name.substr(++dash);
    const auto major_version = take_integer<uint8_t>(rest);
    if (major_version && rest.starts_with('.') && leading_integer<uint8_t>(rest.substr(1))) {
      return *major_version == 0 ? k0 : k1;
    }
  }
  const auto content = storage::posix_fs().read_data_file(jar);
  if (content) return content->contains("prometheus/metrics/") ? k1 : k0;  // a package of the newer client library
  warnings.push_back(
      fmt::format("Cannot tell the JMX exporter's version from {} ({}), so the metrics have the names of version 0.20. "
                  "For those of version 1, write jmx_prometheus_javaagent-1.0.1.jar in the option",
                  jar, error_text(content.error())));
  return k0;
}

Fallible<jmx::Rules> load_rules(const std::string& file, const jmx::Source& example_mbeans,
                                std::vector<std::string>& warnings) {
  const auto agent_failure = [&](const std::string& why) {
    return failure(fmt::format("Cannot use the JMX exporter's rules in {}: {}", file, why));
  };

  if (const auto info = storage::posix_fs().stat(file); info && std::cmp_greater(info->size, jmx::kYamlBytesMax)) {
    return agent_failure(fmt::format("the file is larger than {} bytes", jmx::kYamlBytesMax));
  }
  const UntrustedFiles no_pipe;  // it is read again at a change, and by kz doctor
  const auto text = storage::posix_fs().read_file(file);
  if (!text) return agent_failure(error_text(text.error()) + ". Provide the file, or remove the -javaagent option");
  auto rules = jmx::parse_rules(*text);
  if (!rules) return agent_failure(rules.error().text());

  if (!rules->ignored_keys.empty()) {
    warnings.push_back(fmt::format("{}: these keys have no effect: {}", file, fmt::join(rules->ignored_keys, ", ")));
  }
  for (const std::string& why : rules->skipped_rules)
    warnings.push_back(fmt::format("{}: {}; skipping the rule", file, why));
  if (const auto unmatched = jmx::unmatched_rules(*rules, example_mbeans); !unmatched.empty()) {
    const auto describe = [](const jmx::Rule* rule) {
      return fmt::format("line {} ({})", rule->line, rule->name.value_or("default name"));
    };
    warnings.push_back(fmt::format("{}: {} of {} rules match no MBean that kz has, so their metrics are missing: {}",
                                   file, unmatched.size(), rules->rules.size(), join(unmatched, ", ", describe)));
  }
  return rules;
}

int64_t modification_time(const std::string& file) {
  return storage::posix_fs().stat(file).value_or(storage::FileInfo()).mtime_ms;
}

}  // namespace

class JmxExporter::Impl {
 public:
  Impl(jmx::AgentOption option, jmx::Source example_mbeans)
      : option_(std::move(option)), example_mbeans_(std::move(example_mbeans)) {
    reactor_.start_thread();
    started_wall_ms_ = reactor_.now().wall_ms;
  }
  ~Impl() {
    reactor_.run_sync([this] { server_.reset(); });
    reactor_.stop();
    reactor_.join();
  }

  Fallible<void> open() {
    KZ_RETURN_IF_ERROR(load());
    Result<uint16_t> bound = option_.address.port;
    reactor_.run_sync([&] {
      server_ = std::make_unique<net::HttpServer>(reactor_, ms(60'000),
                                                  [this](const net::HttpRequest& request) { return handle(request); });
      bound = server_->listen(option_.address.host, option_.address.port);
    });
    if (!bound) {
      return failure(fmt::format("Cannot listen on {}, the address of the JMX exporter in -javaagent: {}",
                                 option_.address.text(), net::listen_error_text(bound.error())));
    }
    log_.info("Serving metrics in place of the JMX exporter {} on http://{}/metrics, with the rules in {}",
              version_ == jmx::ExporterVersion::k0 ? "0.x" : "1.x", host_port_text(option_.address.host, *bound),
              option_.file);
    return {};
  }

  void set_source(jmx::Source source) {
    replacing_source_ = true;  // a slow scrape must not delay the server's shutdown
    reactor_.run_sync([&] {
      source_ = std::move(source);
      replacing_source_ = false;
      latest_.reset();
    });
  }

 private:
  struct Page {
    std::string text;
    TimePoint read_at;  // when a client last took a piece
  };

  Fallible<void> load() {
    std::vector<std::string> warnings;
    loaded_mtime_ms_ = modification_time(option_.file);
    KZ_TRY(jmx::Rules rules, load_rules(option_.file, example_mbeans_, warnings));
    if (!collector_) version_ = exporter_version(option_.jar, warnings);
    for (const std::string& warning : warnings) log_.warn("{}", warning);
    collector_.emplace(std::move(rules), version_);
    return {};
  }

  void reload_if_changed() {
    if (modification_time(option_.file) == loaded_mtime_ms_) return;
    const auto loaded = load();
    latest_.reset();
    ++(loaded ? reloads_ : failed_reloads_);
    if (!loaded) return log_.error("{}. The previous rules still apply", loaded.error());
    log_.info("Reloaded the JMX exporter's rules in {}", option_.file);
  }

  std::string scrape() {
    const TimePoint started = reactor_.clock();
    const auto until_replaced = [this](const jmx::Sink& sink) {
      source_([&](const std::string& mbean, std::string_view attribute, const jmx::Value& value) {
        if (!replacing_source_) sink(mbean, attribute, value);
      });
    };
    std::string page = source_ ? collector_->scrape(until_replaced) : "";
    const bool failed = !source_ || replacing_source_;
    const auto add = [&](const char* name, const char* type, const char* help, auto value) {
      prometheus::head(page, name, type, help);
      prometheus::sample(page, name, "", value);
    };
    add("jmx_scrape_duration_seconds", "gauge", "Time that this scrape took.",
        std::chrono::duration<double>(reactor_.clock() - started).count());
    add("jmx_scrape_error", "gauge", "1 if the server's MBeans could not be read.", int64_t{failed});
    add("jmx_scrape_cached_beans", "gauge", "Attributes whose matching rule is cached.",
        static_cast<int64_t>(collector_->cached_attributes()));
    add("jmx_config_reload_success_total", "counter", "Successful reloads of the rules.", reloads_);
    add("jmx_config_reload_failure_total", "counter", "Failed reloads of the rules.", failed_reloads_);
    page += process_metrics(storage::posix_fs(), started_wall_ms_);
    return page;
  }

  net::HttpResponse handle(const net::HttpRequest& request) {
    constexpr const char* kText = "text/plain; version=0.0.4; charset=utf-8";
    if (request.path == "/-/healthy") return {200, kText, "Exporter is healthy.\n"};
    net::HttpResponse out{200, kText, "", {}};
    out.pieces = [this, page = current_page(), sent = size_t{0}](std::string& piece) mutable {
      if (page->text.empty()) {
        piece += "\n!! This response was not read in time.\n";  // makes the scrape fail, instead of being incomplete
        return net::HttpPiece::kLast;
      }
      page->read_at = reactor_.clock();
      piece.append(page->text, std::exchange(sent, sent + kScrapeChunkBytes), kScrapeChunkBytes);
      return sent < page->text.size() ? net::HttpPiece::kMore : net::HttpPiece::kLast;
    };
    return out;
  }

  std::shared_ptr<Page> current_page() {
    reload_if_changed();
    if (latest_ && reactor_.clock() - latest_at_ < kSharePageFor) return latest_;
    latest_.reset();
    std::erase_if(pages_, [](const auto& page) { return page.expired(); });
    // Clients that never read must not keep Prometheus out, or cut off its response.
    if (pages_.size() >= kScrapesMax) {
      const auto idle = std::ranges::min_element(pages_, {}, [](const auto& page) { return page.lock()->read_at; });
      std::string().swap(idle->lock()->text);
      pages_.erase(idle);
    }
    latest_ = std::make_shared<Page>(Page{scrape(), {}});
    latest_->read_at = latest_at_ = reactor_.clock();
    pages_.push_back(latest_);
    return latest_;
  }

  const jmx::AgentOption option_;
  const jmx::Source example_mbeans_;
  const log::Logger log_{"io.prometheus.jmx.JavaAgent"};
  net::Reactor reactor_{"jmx-exporter"};
  int64_t started_wall_ms_ = 0;
  std::atomic<bool> replacing_source_ = false;

  // Accessed only on reactor_ after the port is open.
  std::unique_ptr<net::HttpServer> server_;
  jmx::ExporterVersion version_ = jmx::ExporterVersion::k0;
  std::optional<jmx::Collector> collector_;
  jmx::Source source_;
  std::vector<std::weak_ptr<Page>> pages_;  // the responses that are being sent; emptied when they give way
  std::shared_ptr<Page> latest_;
  TimePoint latest_at_;
  int64_t loaded_mtime_ms_ = 0, reloads_ = 0, failed_reloads_ = 0;
};

Fallible<std::vector<std::string>> JmxExporter::check(const JvmLaunch& launch) {
  std::vector<std::string> warnings;
  KZ_TRY(const auto option, find_exporter(launch, warnings));
  if (!option) return warnings;
  KZ_RETURN_IF_ERROR(load_rules(option->file, launch.example_mbeans, warnings));
  exporter_version(option->jar, warnings);
  return warnings;
}

Fallible<std::unique_ptr<JmxExporter>> JmxExporter::start(const JvmLaunch& launch) {
  std::vector<std::string> warnings;
  KZ_TRY(auto option, find_exporter(launch, warnings));
  for (const std::string& warning : warnings) log::Logger("io.prometheus.jmx.JavaAgent").warn("{}", warning);
  // Nearly every installation sets a heap size, so this is not a warning.
  auto heap = cmd::load_jvm_options(launch.launcher, launch.variable).value_or(std::vector<std::string>());
  std::erase_if(heap, [](const std::string& word) { return !word.starts_with("-Xm"); });
  if (!launch.variable("ZK_SERVER_HEAP").empty()) heap.emplace_back("ZK_SERVER_HEAP");
  // kz's start scripts have Apache's default sizes, because guides look for those lines.
  if (const std::string sizes = join(heap, " ");
      !heap.empty() && sizes != "-Xmx1G -Xms1G" && sizes != "-Xmx512M -Xms512M")
    log::Logger("kz").info("Ignoring {}, because kz has no Java heap", sizes);
  if (!option) return nullptr;
  auto impl = std::make_unique<Impl>(std::move(*option), launch.example_mbeans);
  KZ_RETURN_IF_ERROR(impl->open());
  return std::unique_ptr<JmxExporter>(new JmxExporter(std::move(impl)));
}

JmxExporter::JmxExporter(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
JmxExporter::~JmxExporter() = default;
void JmxExporter::set_source(jmx::Source source) { impl_->set_source(std::move(source)); }

}  // namespace kz::server
