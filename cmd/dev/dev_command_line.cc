#include "cmd/dev/dev_command_line.h"

#include <fmt/format.h>

#include "cmd/dev/dev_admin.h"
#include "cmd/dev/dev_verbs.h"
#include "cmd/environment/config_file.h"
#include "cmd/environment/config_providers.h"
#include "core/text/text.h"
#include "storage/fs.h"

namespace kz::cmd {
namespace {

constexpr int64_t kBrokersMax = 32;  // each has about 15 threads
constexpr int64_t kZooKeepersMax = 9;

// A broker only warns of an unknown key, and nobody reads the log of a test that passes.
Fallible<void> check_key_is_known(const config::ConfigMap& setting) {
  config::ServerProperties alone;
  alone.add("", config::ConfigMap{{"zookeeper.connect", "localhost"}});
  alone.add("--override", setting);
  const auto loaded = config::load_config(alone);
  if (!loaded || loaded->unknown_keys.empty()) return {};  // the broker judges the value, with the other settings
  const auto& [key, meant] = *loaded->unknown_keys.begin();
  return failure(key + " (--override) is not a known key", meant.empty() ? "" : "did you mean " + meant + "?");
}

Fallible<config::ServerProperties> read_config(const std::string& file, const std::vector<std::string>& overrides) {
  config::ServerProperties properties;
  if (!file.empty()) {
    KZ_TRY(const auto text, with_context(storage::posix_fs().read_file(file), file));
    KZ_TRY(const auto parsed, decode_config_file(file, text));
    properties.add(file, parsed);
    KZ_RETURN_IF_ERROR(with_context(resolve_variables(properties.values), file));
  }

  for (const std::string& setting : overrides) {
    const size_t equals = setting.find('=');
    if (equals == 0 || equals == std::string::npos) return failure("--override '" + setting + "': expected KEY=VALUE");
    const config::ConfigMap entry{{setting.substr(0, equals), setting.substr(equals + 1)}};
    KZ_RETURN_IF_ERROR(check_key_is_known(entry));
    properties.add("--override", entry);
  }

  for (const char* key : {"listeners", "advertised.listeners", "advertised.host.name", "advertised.port"}) {
    if (!properties.values.contains(key)) continue;
    return failure(fmt::format("{}: {} cannot be set for kz dev", properties.origin[key].first, key),
                   "remove it, and use --host, --port, --advertised-host or --secure");
  }
  return properties;
}

// Reads the first of `count` consecutive ports. Returns nullopt if the option is absent and has no default.
Fallible<std::optional<uint16_t>> port_of(const Parsed& parsed, const char* name, int count = 1) {
  if (parsed.get(name).empty()) return std::nullopt;
  const int64_t n = parsed.number(name);
  if (n < 0 || n > UINT16_MAX) return failure(fmt::format("--{} {}: the port must be between 0 and 65535", name, n));
  if (n + count - 1 > UINT16_MAX)
    return failure(fmt::format("--{} {}: {} consecutive ports would exceed 65535", name, n, count));
  return static_cast<uint16_t>(n);
}

Fallible<int> count_of(const Parsed& parsed, const char* name, int64_t max) {
  const int64_t n = parsed.number(name);
  if (n < 1 || n > max) return failure(fmt::format("--{} {}: must be from 1 to {}", name, n, max));
  return static_cast<int>(n);
}

}  // namespace

Fallible<DevCommandLine> read_dev_command_line(const Parsed& parsed) {
  DevCommandLine out;
  dev::DevOptions& options = out.options;
  KZ_TRY(options.brokers, count_of(parsed, "brokers", kBrokersMax));
  KZ_TRY(options.zookeepers, count_of(parsed, "zookeepers", kZooKeepersMax));
  KZ_TRY(const auto port, port_of(parsed, "port", options.brokers));
  KZ_TRY(const auto zookeeper_port, port_of(parsed, "zookeeper-port", options.zookeepers));
  KZ_TRY(options.metrics_port, port_of(parsed, "metrics-port", options.brokers + options.zookeepers));
  KZ_TRY(out.ui_port, port_of(parsed, "ui-port"));
  KZ_TRY(out.api_port, port_of(parsed, "api-port"));
  options.ephemeral = parsed.has("ephemeral");
  out.console = !parsed.has("no-ui") && (!options.ephemeral || out.ui_port);
  if (options.ephemeral) {
    for (const char* name : {"data-dir", "fresh", "verbose"}) {
      if (parsed.has(name)) return failure(fmt::format("--ephemeral cannot be combined with --{}", name));
    }
    out.api_port = out.api_port.value_or(0);
  }
  if (parsed.has("api-host") && !out.api_port) return failure("--api-host requires --api-port");
  if (parsed.get("api-host").empty()) return failure("--api-host is empty", "0.0.0.0 means all addresses");
  for (const std::string& list : parsed.all("topic")) {
    for (const std::string& topic : comma_list(list)) {
      KZ_TRY(out.topics.emplace_back(), dev::parse_topic(topic));
    }
  }
  options.port = options.ephemeral && !parsed.has("port") ? uint16_t{0} : *port;
  options.zookeeper_port = options.ephemeral && !parsed.has("zookeeper-port") ? uint16_t{0} : *zookeeper_port;
  options.host = parsed.get("host");
  options.advertised_host = parsed.get("advertised-host");
  for (const char* name : {"host", "advertised-host"}) {
    if (const std::string host = parsed.get(name); host.find_first_of(" \t/,@") != std::string::npos) {
      return failure("--" + std::string(name) + " '" + host + "': expected a host name or an IP address");
    }
  }
  options.data_dir = parsed.has("data-dir") || !parsed.get("data-dir").empty()
                         ? parsed.get("data-dir")
                         : default_dev_directory(options.brokers, options.zookeepers);
  if (options.data_dir.empty() || options.data_dir.contains(',')) {
    return failure("--data-dir '" + options.data_dir +
                   "': expected a directory name with no comma (log.dirs is a list)");
  }
  options.fresh = parsed.has("fresh");
  options.secure = parsed.has("secure");
  KZ_TRY(options.config, read_config(parsed.get("config"), parsed.all("override")));
  return out;
}

}  // namespace kz::cmd
