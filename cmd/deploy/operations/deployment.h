// Deployment: a ClusterSpec together with the connections to the agents of its hosts.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cmd/deploy/model/agent.h"
#include "cmd/deploy/model/facts.h"
#include "cmd/deploy/operations/frontend.h"
#include "cmd/deploy/operations/responses.h"

namespace kz::deploy {

// The functions of transport/connect.h, or their fakes. The first two are thread-safe.
struct Transport {
  std::function<Fallible<std::unique_ptr<Agent>>(const ClusterSpec&, const HostSpec&)> connect{};
  std::function<Fallible<Binary>(const ClusterSpec&, const std::string& processor)> select_binary{};
  // Sets a top-level key of cluster.toml. Null if there is no file.
  std::function<Fallible<void>(const std::string& key, const std::string& value)> save{};
};

using HostNames = std::vector<std::string>;

// All methods block. Not thread-safe, except that the function given to for_each() may send requests to its own host.
class Deployment {
 public:
  // Connects to all hosts in parallel. A host that fails is listed in unreachable(). The frontend must outlive this.
  Deployment(ClusterSpec cluster, Transport functions, Frontend& output);
  ~Deployment();
  Deployment(const Deployment&) = delete;
  Deployment& operator=(const Deployment&) = delete;

  const ClusterSpec& spec() const { return spec_; }
  Frontend& frontend() const { return frontend_; }
  const Transport& transport() const { return transport_; }
  // The name must be in the spec.
  const HostSpec& host(const std::string& name) const;

  // These change cluster.toml, and then spec().
  Fallible<void> save_deploy_id(const std::string& id);
  Fallible<void> save_trust(const std::vector<Authority>& trusted);
  // See HostFacts::new_disk.
  HostNames new_disks;
  // The operation accepts installed hosts without a record. claim_hosts() writes one for them.
  bool may_claim = false;

  // The connected hosts, or those that have a role, in the order of the spec.
  HostNames reachable(std::optional<Role> role = std::nullopt) const;
  const std::map<std::string, Failure>& unreachable() const { return unreachable_; }
  // Fails with kUnreachable and the reason of each host that is not connected.
  Fallible<void> require_all_hosts() const;
  // Fails if a host belongs to another cluster. The file is then wrong, so no host may be changed.
  Fallible<void> require_no_foreign_host() const;
  // Calls require_no_foreign_host(). Then takes the lock of each connected host, until this object is destroyed.
  // `owner` is shown to other operators. From then on, the frontend defers Ctrl-C. A host that cannot write its
  // lock is left out, so call this before unreachable() or require_all_hosts(). A second call does nothing.
  Fallible<void> lock(const std::string& owner);
  // Disconnects from a broken host, which counts as unreachable from then on.
  void leave_out(const std::string& name, Failure reason);
  // Replaces the connection to a host by a new one that has the lock. Uninstall may have deleted the lock's file.
  Fallible<void> reconnect(const std::string& name, const std::string& owner);

  // The connected hosts that have a broker. Those given to prefer_for_kafka() come first.
  HostNames kafka_hosts() const;
  // A host whose broker is running is known to have access to the cluster.
  void prefer_for_kafka(HostNames names) { preferred_ = std::move(names); }

  // Fails with kUnreachable if the host is not connected.
  Fallible<Agent*> agent(const std::string& name) const;

  template <class Request>
  Fallible<typename Request::Response> call(const std::string& name, const Request& request) const {
    KZ_TRY(const auto connection, agent(name));
    Fallible<typename Request::Response> response = connection->call(request);
    if (response) KZ_RETURN_IF_ERROR(with_context(check_response(request, *response), name));
    return response;
  }

  // Runs the function for each host on its own thread, and waits for all. The names must differ. The failure has the
  // kind and the remedy of the first host that failed, and the messages of all.
  Fallible<void> for_each(const HostNames& names, const std::function<Fallible<void>(const HostSpec&)>& function) const;

  // Sends a request to the hosts in parallel, and returns the responses by host. Fails like for_each().
  template <class Request>
  Fallible<std::map<std::string, typename Request::Response>> call_all(const HostNames& names,
                                                                       const Request& request) const {
    std::map<std::string, typename Request::Response> responses;
    for (const std::string& name : names) responses.try_emplace(name);
    const Fallible<void> all = for_each(names, [&](const HostSpec& target) -> Fallible<void> {
      KZ_TRY(auto response, call(target.name, request));
      responses.at(target.name) = std::move(response);
      return {};
    });
    if (!all) return std::unexpected(all.error());
    return responses;
  }

  // Sends a request for Kafka to the first of kafka_hosts() whose connection works.
  template <class Request>
  Fallible<typename Request::Response> call_kafka(const Request& request) const {
    Fallible<typename Request::Response> response =
        failure("no host with a broker is reachable", "", Errc::kUnreachable);
    for (const std::string& name : kafka_hosts()) {
      response = call(name, request);
      if (response || response.error().code != Errc::kUnreachable) break;
    }
    return response;
  }

 private:
  ClusterSpec spec_;
  Transport transport_;
  Frontend& frontend_;
  std::map<std::string, std::unique_ptr<Agent>> agents_;
  std::map<std::string, Failure> unreachable_;
  HostNames preferred_;
  bool locked_ = false;
};

// Returns a name for messages, such as "broker 2 on node2" or "ZooKeeper 1 on node1".
std::string server_text(const ClusterSpec& spec, const ServerName& server);

}  // namespace kz::deploy
