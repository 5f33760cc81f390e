// The settings of the web console, from the command line, kz.toml and the environment.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cmd/cli/command.h"
#include "cmd/ui/api/common/call.h"
#include "core/base/failure.h"
#include "net/http/http_client.h"

namespace kz::cmd::ui {

inline constexpr uint16_t kDefaultPort = 8080;

struct Settings {
  std::string host = "127.0.0.1";
  uint16_t port = kDefaultPort;
  net::TlsConfig tls{};
  std::vector<net::HttpUrl> public_urls{};
  Users users{};  // without users and without a proxy, there is no login
  ProxyLogin proxy{};
  SchemaFiles schema_files{};
  bool read_only = false;
  std::optional<std::string> audit_log{};  // without a file, audit lines go to the process's log
  std::vector<ClusterSettings> clusters{};
  DevHandler dev{};
  bool dev_api_only = false;  // serves nothing but /api/dev, and never to a web page
  bool open_to_all = false;   // needs no login, on any address

  bool serves_only_owner() const { return users.empty() && proxy.peers.empty() && !open_to_all; }
};

// The options of `kz ui`. The [ui] table of kz.toml has their defaults.
std::span<const Option> ui_options();

// In these functions, `given` has only the options of the command line, and the error is one line for the user.

// Returns everything but the clusters.
Fallible<Settings> read_settings(const Parsed& given);
// Returns the cluster of the options, or else that of KAFKA_MAP_KAFKA_SERVERS, or else the contexts, or else
// localhost:9092.
Fallible<std::vector<ClusterSettings>> read_clusters(const Parsed& given);
// Fails if a role names a cluster that is neither one of settings.clusters nor a context. `kz dev` and
// --bootstrap-server show no contexts, but read the same users.
Fallible<void> check_role_clusters(const Settings& settings);
// `values` has the keys of a context.
Fallible<ClusterSettings> cluster_settings(std::string name, const std::map<std::string, std::string>& values);

}  // namespace kz::cmd::ui
