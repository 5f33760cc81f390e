#include "cmd/deploy/agent/service.h"

#include "cmd/deploy/agent/daemon_service.h"
#include "cmd/deploy/agent/systemd.h"

namespace kz::deploy {

std::unique_ptr<Service> make_service(const LocalServer& server, const Release& release) {
  return release.unit.empty() ? make_daemon_service(server, release) : make_systemd_service(server, release);
}

}  // namespace kz::deploy
