#include "cmd/dev/dev_console.h"

#include <utility>

#include "cmd/dev/dev_verbs.h"
#include "cmd/ui/security/request_checks.h"
#include "core/text/host_port.h"
#include "core/text/join.h"

namespace kz::cmd {

Fallible<std::unique_ptr<ui::Console>> start_dev_console(server::DevServer& dev, const server::DevOptions& options,
                                                         std::optional<uint16_t> port) {
  KZ_TRY(ui::Settings settings, ui::read_settings(Parsed()));
  settings.host = settings.users.empty() && settings.proxy.peers.empty() && !ui::is_loopback_host(options.host)
                      ? "127.0.0.1"
                      : options.host;
  settings.port = port.value_or(ui::kDefaultPort);

  const std::string host = options.listens_everywhere() ? "localhost" : options.host;
  const std::string brokers = join(dev.brokers(), ",", [&](const auto& b) { return host_port_text(host, b.port); });
  const std::string zookeeper = host_port_text(host, dev.zookeeper_port());
  KZ_TRY(settings.clusters.emplace_back(),
         ui::cluster_settings("dev", {{"bootstrap-server", brokers}, {"zookeeper", zookeeper}}));
  settings.clusters[0].is_default = true;

  ui::DevBrokers& control = settings.dev.emplace();
  control.data_dir = options.data_dir;
  control.list = [&dev] {
    std::vector<ui::DevBrokers::Broker> all;
    for (const auto& b : dev.brokers()) all.push_back({b.id, b.port, b.running});
    return all;
  };
  control.run = [&dev, host](const std::string& action, BrokerId id) {
    return *handle_dev_verb(dev, host, {action, std::to_string(id)});
  };

  auto console = ui::Console::start(settings);
  if (console || port) return console;
  settings.port = 0;
  return ui::Console::start(std::move(settings));
}

}  // namespace kz::cmd
