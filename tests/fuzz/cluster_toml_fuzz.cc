// Fuzzes the reader and the edits of cluster.toml. No value of an accepted spec may add a key to a configuration file
// or a line to a unit.
#include <algorithm>

#include "cmd/deploy/planning/preflight.h"
#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/planning/topology.h"
#include "cmd/deploy/spec_edits.h"
#include "cmd/deploy/spec_file.h"
#include "core/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size);

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace kz::deploy;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const SpecOrigin origin{"cluster.toml", "/work/demo", "/home/ana"};
  (void)with_top_level_key(text, "cluster-id", "id");
  (void)with_host_like(text, "a", "ops@new.example", 7, 8);
  const auto spec = parse_spec(text, origin);
  if (!spec) return 0;
  (void)check_spec(*spec);
  for (const HostSpec& host : spec->hosts) {
    for (const Role role : kRoles) {
      if (!host.has(role)) continue;
      (void)without_host(text, host.name, role);
      const Release release = render_release(*spec, host, role, {}, true);
      KZ_ASSERT(release_settings(release) == server_settings(*spec, host, role));
      const HostSpec plain{
          .user = host.user.empty() ? "" : "user", .zookeeper = ZooKeeperSpec{}, .broker = BrokerSpec{}};
      const Release reference = render_release({}, plain, role, {}, true);
      KZ_ASSERT(std::ranges::count(release.unit, '\n') == std::ranges::count(reference.unit, '\n'));
    }
  }
  return 0;
}
