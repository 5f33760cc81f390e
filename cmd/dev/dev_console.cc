#include "cmd/dev/dev_console.h"

#include <utility>

#include "cmd/dev/faults/kafka_faults.h"
#include "cmd/ui/security/owner_access.h"
#include "cmd/ui/security/request_checks.h"

namespace kz::cmd {

Fallible<std::unique_ptr<ui::Console>> start_dev_console(dev::DevCluster& cluster, dev::DevApi& api,
                                                         std::optional<uint16_t> port) {
  const dev::DevOptions& options = cluster.options();
  KZ_TRY(ui::Settings settings, ui::read_settings(Parsed()));
  settings.host = settings.serves_only_owner() && !ui::is_loopback_host(options.host) ? "127.0.0.1" : options.host;
  settings.port = port.value_or(ui::kDefaultPort);

  const dev::Snapshot now = cluster.snapshot();
  const std::map<std::string, std::string> context{
      {"bootstrap-server", dev::addresses_of(now.brokers, options.local_host())},
      {"zookeeper", dev::addresses_of(now.zookeepers, options.local_host())},
      {"command-config", cluster.security() ? cluster.security()->java_file : ""},
      {"client.id", dev::kOwnClientId}};
  KZ_TRY(settings.clusters.emplace_back(), ui::cluster_settings(ui::kDevClusterName, context));
  settings.clusters[0].is_default = true;
  settings.dev = std::bind_front(&dev::DevApi::submit, &api);

  auto console = ui::Console::start(settings);
  if (console || port) return console;
  settings.port = 0;
  return ui::Console::start(std::move(settings));
}

std::string dev_console_lines(const ui::Console& console) {
  const std::string link = console.serves_only_owner() ? ui::owner_link_line(console.url()) : "";
  return "web console on " + console.url() + "\n" + link;
}

Fallible<std::unique_ptr<ui::Console>> start_dev_api(const dev::DevOptions& options, dev::DevApi& api,
                                                     const HostPort& address, DevApiAccess access) {
  const bool open = access == DevApiAccess::kEveryone || !ui::is_loopback_host(address.host);
  std::vector<net::HttpUrl> names;
  if (open) names.push_back({false, options.client_host(), address.port, "/"});
  return ui::Console::start({.host = address.host,
                             .port = address.port,
                             .public_urls = std::move(names),
                             .dev = std::bind_front(&dev::DevApi::submit, &api),
                             .dev_api_only = true,
                             .open_to_all = open});
}

std::string dev_api_token() { return ui::printable_owner_token(); }

}  // namespace kz::cmd
