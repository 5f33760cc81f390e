#include "cmd/deploy/agent/service.h"

#include "cmd/deploy/agent/apache_service.h"
#include "cmd/deploy/agent/daemon_service.h"
#include "cmd/deploy/agent/systemd.h"
#include "cmd/deploy/planning/topology.h"

namespace kz::deploy {

Fallible<std::unique_ptr<Service>> make_service(const LocalServer& server, const Release& release) {
  // A release of Apache's server has a copy of how that server is installed, from when the release was staged. The
  // operator may have edited cluster.toml since, so its description has priority if it still has one.
  if (release.apache) return make_apache_service(server, *adopted_release(server).value_or(release).apache);
  return release.unit.empty() ? make_daemon_service(server, release) : make_systemd_service(server, release);
}

std::optional<Release> adopted_release(const LocalServer& server) {
  const ApacheInstall* install = server.host.has(server.role) ? apache_install(server.host, server.role) : nullptr;
  if (install == nullptr) return std::nullopt;
  return Release{.id = kApacheReleaseId, .role = server.role, .apache = *install};
}

}  // namespace kz::deploy
