#include "cmd/deploy/agent/host_facts.h"

#include <sys/resource.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>
#include <vector>

#include "cmd/deploy/agent/data_directory.h"
#include "cmd/deploy/agent/host_lock.h"
#include "cmd/deploy/agent/host_network.h"
#include "cmd/deploy/agent/installation.h"
#include "cmd/deploy/agent/release_store.h"
#include "cmd/deploy/agent/step.h"
#include "cmd/deploy/agent/systemd.h"
#include "cmd/deploy/model/layout.h"
#include "cmd/deploy/planning/topology.h"
#include "cmd/deploy/system/files.h"
#include "cmd/process/wall_clock.h"
#include "core/base/result.h"
#include "core/text/text.h"
#include "storage/fs.h"

namespace kz::deploy {
namespace {

void add_directory_facts(const std::string& cluster, const HostSpec& host, Role role, ServerFacts& facts) {
  // A user who has yet to be created will have the permissions of `nobody`.
  constexpr uid_t kNobody = 65534;
  const Account account = find_account(host.user).value_or(Account{.uid = kNobody, .gid = kNobody});
  for (const std::string& path : data_dirs(host, role)) {
    DataDirFacts& directory = facts.dirs.emplace_back(inspect_data_directory(path, role, account, !facts.running()));
    directory.owned = path_exists(path + "/" + owner_file_name(cluster));
    if (role == Role::kZooKeeper && !facts.current && !facts.running()) measure_fsync(account, directory);
  }
}

Fallible<ServerFacts> gather_server_facts(const AgentSession& session, Role role) {
  const HostSpec& host = session.host;
  const LocalServer server{.cluster = session.cluster.name, .host = host, .role = role};
  const ReleaseStore store(server);
  ServerFacts facts;
  // This comes first: if no step is running now, none can change the other facts.
  facts.step_running = is_step_running(server);
  const ReleaseLinks links = store.selection().links;
  facts.current = store.load(links.current);
  facts.previous = store.load(links.previous);
  facts.undone_revision = links.undone_revision;
  facts.edited = store.edited_files();
  const std::vector<KnownService> services = store.services();
  KZ_TRY(std::optional<RunningServer> running, store.find_running(services));
  if (running && running->state.pid != 0) {
    facts.pid = running->state.pid;
    facts.started = std::move(running->release);
  }
  if (!host.has(role)) return facts;
  add_directory_facts(session.cluster.name, host, role, facts);
  std::vector<uint16_t> ports;
  for (const ServerPort& port : server_ports(session.cluster, host, role)) ports.push_back(port.port);
  facts.ports = inspect_ports(ports);
  return facts;
}

}  // namespace

Fallible<HostFacts> gather_host_facts(const AgentSession& session, const GatherFacts& request) {
  const HostSpec& host = session.host;
  HostFacts facts;
  facts.machine_id = trim(read_text("/etc/machine-id").value_or(""));
  if (utsname names{}; ::uname(&names) == 0) facts.processor = names.machine;
  KZ_TRY(Account own, find_account(""));
  facts.agent_user = std::move(own.name);
  facts.root = ::geteuid() == 0;
  facts.systemd = systemd_is_running();
  facts.user_exists = host.user.empty() || find_account(host.user).has_value();
  const std::string install_dir = nearest_existing_path(host.install_dir);
  facts.install_dir_writable = ::access(install_dir.c_str(), W_OK | X_OK) == 0;
  if (const auto space = storage::posix_fs().space(install_dir)) facts.install_free_bytes = space->second;
  if (rlimit files{}; ::getrlimit(RLIMIT_NOFILE, &files) == 0) {
    facts.open_files_max = static_cast<int64_t>(std::min<rlim_t>(files.rlim_max, INT64_MAX));
  }
  if (request.resolve_names) {
    std::set<std::string> addresses;
    for (const HostSpec& member : session.cluster.hosts) addresses.insert(member.address);
    facts.resolved = resolve_host_names(addresses);
  }
  facts.local_addresses = interface_addresses();
  facts.binaries = installed_binaries(host);
  facts.members = read_members(host);
  KZ_TRY(facts.record, read_record(host));
  if (!session.locked) facts.lock_owner = lock_owner_of(host);
  KZ_TRY(facts.zookeeper, gather_server_facts(session, Role::kZooKeeper));
  KZ_TRY(facts.broker, gather_server_facts(session, Role::kBroker));
  facts.clock_ms = wall_ms();  // last, so that it is close to the time of the response
  return facts;
}

}  // namespace kz::deploy
