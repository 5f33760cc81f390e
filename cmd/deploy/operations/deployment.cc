#include "cmd/deploy/operations/deployment.h"

#include <fmt/format.h>

#include <algorithm>
#include <mutex>
#include <thread>

#include "cmd/deploy/model/host_requests.h"
#include "cmd/deploy/planning/topology.h"
#include "core/base/check.h"
#include "core/base/result.h"
#include "core/text/join.h"

namespace kz::deploy {
namespace {

void add_failure(Fallible<void>& all, const Failure& next) {
  if (all) {
    all = std::unexpected(next);
  } else {
    all.error().append("\n" + next.what());
  }
}

}  // namespace

Deployment::Deployment(ClusterSpec cluster, Transport functions, Frontend& output)
    : spec_(std::move(cluster)), transport_(std::move(functions)), frontend_(output) {
  HostNames names;
  std::map<std::string, Fallible<std::unique_ptr<Agent>>> connections;
  for (const HostSpec& each : spec_.hosts) {
    names.push_back(each.name);
    connections.try_emplace(each.name);
  }
  (void)for_each(names, [&](const HostSpec& target) -> Fallible<void> {
    connections.at(target.name) = transport_.connect(spec_, target);
    return {};
  });
  for (auto& [name, connection] : connections) {
    if (connection) {
      agents_.emplace(name, std::move(*connection));
    } else {
      unreachable_.emplace(name, connection.error());
    }
  }
}

// Ending an agent takes a round trip, so all end in parallel.
Deployment::~Deployment() {
  (void)for_each(reachable(), [this](const HostSpec& target) -> Fallible<void> {
    agents_.at(target.name).reset();
    return {};
  });
}

const HostSpec& Deployment::host(const std::string& name) const {
  const HostSpec* found = host_named(spec_, name);
  KZ_ASSERT(found != nullptr);
  return *found;
}

HostNames Deployment::reachable(std::optional<Role> role) const {
  HostNames names;
  for (const HostSpec& each : spec_.hosts) {
    if (agents_.contains(each.name) && (!role || each.has(*role))) names.push_back(each.name);
  }
  return names;
}

HostNames Deployment::kafka_hosts() const {
  HostNames names = reachable(Role::kBroker);
  std::ranges::stable_partition(names,
                                [this](const std::string& name) { return std::ranges::count(preferred_, name) > 0; });
  return names;
}

Fallible<void> Deployment::require_all_hosts() const {
  Fallible<void> all;
  for (const auto& entry : unreachable_) add_failure(all, entry.second);
  if (!all) all.error().code = Errc::kUnreachable;
  return all;
}

Fallible<void> Deployment::require_no_foreign_host() const {
  Fallible<void> all;
  for (const auto& entry : unreachable_) {
    if (entry.second.code == Errc::kForeign) add_failure(all, entry.second);
  }
  return all;
}

Fallible<void> Deployment::save_deploy_id(const std::string& id) {
  if (transport_.save) KZ_RETURN_IF_ERROR(transport_.save("deploy-id", id));
  spec_.deploy_id = id;
  return {};
}

Fallible<void> Deployment::save_trust(const std::vector<Authority>& trusted) {
  std::vector<std::string> fingerprints;
  for (const Authority& authority : trusted) fingerprints.push_back(authority.sha256);
  if (transport_.save) KZ_RETURN_IF_ERROR(transport_.save("ca-sha256", join(fingerprints, ",")));
  spec_.ca_fingerprints = std::move(fingerprints);
  return {};
}

Fallible<void> Deployment::lock(const std::string& owner) {
  KZ_RETURN_IF_ERROR(require_no_foreign_host());
  if (locked_) return {};
  std::map<std::string, Failure> broken;
  std::mutex mutex;
  const auto lock_host = [&](const HostSpec& target) -> Fallible<void> {
    const Fallible<Done> locked = call(target.name, LockHost{owner});
    if (locked) return {};
    if (locked.error().code != Errc::kUnreachable) return std::unexpected(locked.error());
    const std::lock_guard guard(mutex);
    broken.emplace(target.name, locked.error());
    return {};
  };

  // If two operators start at once, each could lock some hosts, and both would fail. The working host with the lowest
  // name is therefore locked first, and decides between them.
  HostNames names = reachable();
  std::ranges::sort(names);
  auto next = names.begin();
  while (next != names.end() && next - names.begin() == std::ssize(broken))
    KZ_RETURN_IF_ERROR(lock_host(host(*next++)));
  KZ_RETURN_IF_ERROR(for_each(HostNames(next, names.end()), lock_host));

  for (const auto& [name, reason] : broken) leave_out(name, reason);
  if (agents_.empty()) return require_all_hosts();
  locked_ = true;
  frontend_.defer_interrupts();
  return {};
}

void Deployment::leave_out(const std::string& name, Failure reason) {
  agents_.erase(name);
  unreachable_.emplace(name, std::move(reason));
}

Fallible<void> Deployment::reconnect(const std::string& name, const std::string& owner) {
  agents_.erase(name);
  KZ_TRY(std::unique_ptr<Agent> connection, transport_.connect(spec_, host(name)));
  agents_.emplace(name, std::move(connection));
  KZ_RETURN_IF_ERROR(call(name, LockHost{owner}));
  return {};
}

Fallible<Agent*> Deployment::agent(const std::string& name) const {
  if (const auto found = agents_.find(name); found != agents_.end()) return found->second.get();
  const auto reason = unreachable_.find(name);
  if (reason == unreachable_.end()) return failure(name + ": not connected", "", Errc::kUnreachable);
  return failure(reason->second.what(), reason->second.remedy, Errc::kUnreachable);
}

Fallible<void> Deployment::for_each(const HostNames& names,
                                    const std::function<Fallible<void>(const HostSpec&)>& function) const {
  if (names.size() == 1) return function(host(names.front()));
  std::vector<Fallible<void>> results(names.size());
  {
    std::vector<std::jthread> threads;
    for (size_t i = 0; i < names.size(); ++i) threads.emplace_back([&, i] { results[i] = function(host(names[i])); });
  }
  Fallible<void> all;
  for (const Fallible<void>& result : results) {
    if (!result) add_failure(all, result.error());
  }
  return all;
}

std::string server_text(const ClusterSpec& spec, const ServerName& server) {
  const char* kind = server.role == Role::kBroker ? "broker" : "ZooKeeper";
  const HostSpec* host = host_named(spec, server.host);
  if (host == nullptr || !host->has(server.role)) return fmt::format("the {} on {}", kind, server.host);
  return fmt::format("{} {} on {}", kind, server_id(*host, server.role), server.host);
}

}  // namespace kz::deploy
