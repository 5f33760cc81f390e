#include "cmd/dev/cluster/dev_cluster.h"

#include <unistd.h>

#include <algorithm>
#include <ranges>
#include <thread>

#include "cmd/dev/cluster/dev_broker.h"
#include "cmd/dev/cluster/dev_zookeeper.h"
#include "cmd/dev/cluster/file_descriptors.h"
#include "cmd/dev/suggest_dev.h"
#include "cmd/server/kafka/session_file.h"
#include "core/base/backoff.h"
#include "core/kafka/znode/paths.h"
#include "net/socket.h"

namespace kz::dev {
namespace {

constexpr Duration kFailoverTimeout = ms(30'000), kElectionTimeout = ms(10'000);
constexpr Duration kPauseAttemptTimeout = ms(1000);
constexpr const char* kQuorumHost = "127.0.0.1";

// Returns kz.metrics.port if it is set and valid. The broker reports an invalid value.
std::optional<uint16_t> configured_metrics_port(const config::ServerProperties& config) {
  const auto given = config.values.find("kz.metrics.port");
  if (given == config.values.end()) return std::nullopt;
  const auto port = config::parse_config(*config::find_broker_key("kz.metrics.port"), given->second);
  return port ? std::optional(static_cast<uint16_t>(std::get<int64_t>(*port))) : std::nullopt;
}

}  // namespace

Fallible<State> state_after(Action action, const ServerStatus& server, const std::string& data_dir) {
  using enum State;
  const auto is = [&](State a, State b) { return server.state == a || server.state == b; };
  switch (action) {
    case Action::kKillKeepingSession:
      if (server.is_zookeeper) return failure(server.title() + " has no session to keep", "kill it without the option");
      return kStopped;
    case Action::kStop:
    case Action::kKill:
      return kStopped;
    case Action::kRestart:
      return kRunning;
    case Action::kStart:
      if (is(kRunning, kStopped)) return kRunning;
      break;
    case Action::kPause:
      if (is(kRunning, kPaused)) return kPaused;
      break;
    case Action::kResume:
      if (is(kRunning, kPaused)) return kRunning;
      break;
    case Action::kIsolate:
      if (is(kRunning, kPaused) || server.state == kIsolated) return kIsolated;
      break;
    case Action::kIsolateFromClients:
      if (is(kRunning, kUnreachable)) return kUnreachable;
      break;
    case Action::kHeal:
      if (is(kIsolated, kUnreachable) || server.state == kRunning) return kRunning;
      break;
  }

  const char* const verb = server.state == State::kStopped  ? "start"
                           : server.state == State::kPaused ? "resume"
                                                            : "heal";
  return failure(server.title() + " is " + state_name(server.state),
                 suggest_dev({verb, server.name()}, data_dir) + " brings it back", Errc::kUnavailable);
}

struct DevCluster::Member : ServerStatus {
  explicit Member(Host::Network& network) : host(network) {}

  Host host;
  // Both are null while the server is stopped.
  std::unique_ptr<DevBroker> broker;
  std::unique_ptr<DevZooKeeper> zookeeper;
};

DevCluster::DevCluster(DevOptions options) : options_(std::move(options)) {
  if (!options_.metrics_port) options_.metrics_port = configured_metrics_port(options_.config);
}

Fallible<std::unique_ptr<DevCluster>> DevCluster::start(DevOptions options) {
  std::unique_ptr<DevCluster> cluster(new DevCluster(std::move(options)));
  KZ_TRY(cluster->lock_, prepare_directory(cluster->options_));
  fit_file_cache(cluster->options_);
  KZ_RETURN_IF_ERROR(cluster->add_members());
  KZ_RETURN_IF_ERROR(cluster->start_all());
  return cluster;
}

DevCluster::~DevCluster() {
  // Reverse order: broker 0 stops last and starts first, so it is in every remaining ISR and can lead after a restart.
  const Action action = options_.ephemeral ? Action::kKillKeepingSession : Action::kStop;
  for (const auto& member : members_ | std::views::reverse) stop(*member, action);
  reserved_sockets_.clear();
}

// A bound socket keeps other programs off a free port while its server is stopped. SO_REUSEADDR admits the server.
Fallible<uint16_t> DevCluster::choose_port(const std::string& host, uint16_t first, int index) {
  if (first != 0) return static_cast<uint16_t>(first + index);
  const std::string subject = "Cannot listen on " + host;
  KZ_TRY(const auto addresses, with_context(net::resolve(host.empty() ? "0.0.0.0" : host, 0), subject));
  const int fd = ::socket(addresses[0].storage.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd >= 0) reserved_sockets_.emplace_back(fd);
  const int on = 1;
  if (fd < 0 || ::bind(fd, addresses[0].get(), addresses[0].size) != 0 ||
      ::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0) {
    return failure(subject, Error{Errc::kIo, "bind", errno});
  }
  return with_context(net::local_port(fd), subject);
}

Fallible<void> DevCluster::add_members() {
  for (const bool zookeeper : {true, false}) {
    for (int i = 0; i < (zookeeper ? options_.zookeepers : options_.brokers); ++i) {
      Member& member = *members_.emplace_back(std::make_unique<Member>(network_));
      member.is_zookeeper = zookeeper;
      member.id = zookeeper ? i + 1 : i;
      KZ_TRY(member.port, choose_port(options_.host, zookeeper ? options_.zookeeper_port : options_.port, i));
      if (!options_.metrics_port) continue;
      KZ_TRY(member.metrics_port,
             choose_port(options_.host, *options_.metrics_port, zookeeper ? options_.brokers + i : i));
    }
  }
  for (ServerId id = 1; options_.zookeepers > 1 && id <= options_.zookeepers; ++id) {
    KZ_TRY(const uint16_t quorum, choose_port(kQuorumHost, 0, 0));
    KZ_TRY(const uint16_t election, choose_port(kQuorumHost, 0, 0));
    KZ_TRY(ensemble_.servers[id], zk::parse_server_line(id, fmt::format("{}:{}:{}", kQuorumHost, quorum, election)));
  }
  return {};
}

Fallible<void> DevCluster::start_all() {
  for (const auto& member : members_ | std::views::take(options_.zookeepers)) KZ_RETURN_IF_ERROR(start(*member));
  KZ_RETURN_IF_ERROR(wait_until(kFailoverTimeout, [&] { return snapshot().check_ensemble(); }));
  if (options_.secure) {
    const Snapshot now = snapshot();
    KZ_TRY(security_, set_up_security(options_, addresses_of(now.brokers, options_.client_host()),
                                      addresses_of(now.zookeepers, options_.local_host())));
  }
  // Otherwise the first broker would wait for the old sessions of the others to expire, because they start after it.
  for (const auto& member : members_ | std::views::drop(options_.zookeepers)) end_session_of(*member);
  for (const auto& member : members_ | std::views::drop(options_.zookeepers)) KZ_RETURN_IF_ERROR(start(*member));
  // Until the controller has noticed a broker, it rejects replication factors that need it. A cluster that does not
  // settle still runs, so that the user can examine it.
  (void)wait_until(kElectionTimeout, [&] { return snapshot().check_settled(false); });
  return {};
}

Fallible<void> DevCluster::start(Member& member) {
  KZ_RETURN_IF_ERROR(check_file_descriptors_for_start(options_));
  member.host.forget_reactors();
  std::unique_ptr<DevZooKeeper> zookeeper;
  std::unique_ptr<DevBroker> broker;
  if (member.is_zookeeper) {
    zookeeper = std::make_unique<DevZooKeeper>(options_, member.host, traffic_.rules);
    KZ_RETURN_IF_ERROR(zookeeper->start(member.id, member.port, member.metrics_port, ensemble_));
  } else {
    broker = std::make_unique<DevBroker>(options_, member.host, traffic_);
    KZ_RETURN_IF_ERROR(broker->start(member.id, member.port, member.metrics_port,
                                     addresses_of(snapshot().zookeepers, options_.host),
                                     security_ ? security_->broker : config::ConfigMap()));
  }
  const std::lock_guard held(mutex_);
  if (broker) member.id = broker->id();  // --config may set the id of a single broker
  member.zookeeper = std::move(zookeeper);
  member.broker = std::move(broker);
  member.state = State::kRunning;
  return {};
}

void DevCluster::stop(Member& member, Action action) {
  const Snapshot before = snapshot();
  const bool was_running = member.running();
  std::unique_lock held(mutex_);
  auto zookeeper = std::move(member.zookeeper);
  const auto broker = std::move(member.broker);
  member.state = State::kStopped;
  held.unlock();

  // A paused or isolated server must not catch up on its input in its last moments.
  if (!was_running) member.host.set_reach(Host::Reach::kNobody);
  member.host.resume();
  zookeeper.reset();
  if (broker) {
    const auto is_silent_controller = [&](const ServerStatus& b) {
      return b.id == broker->image()->controller_id() && (b.state == State::kPaused || b.state == State::kIsolated);
    };
    const bool keep_session = action == Action::kKillKeepingSession;
    const bool alone = keep_session || !was_running || !before.check_ensemble() ||
                       std::ranges::any_of(before.brokers, is_silent_controller);
    broker->stop(action == Action::kStop ? server::BrokerServer::End::kClean : server::BrokerServer::End::kKilled,
                 alone);
    if (!keep_session) end_session_of(member);
  }
  member.host.set_reach(Host::Reach::kEveryone);
}

// Without a quorum, the session lasts until its timeout or the broker's next start.
void DevCluster::end_session_of(const Member& broker) {
  const std::string file = options_.broker_directory(broker.id) + "/" + server::kSessionFile;
  if (const auto saved = server::read_session(storage::posix_fs(), file)) (void)close_session(saved->session.id);
}

Snapshot DevCluster::snapshot() {
  const std::lock_guard held(mutex_);
  Snapshot out;
  out.data_dir = options_.data_dir;
  DevZooKeeper* leader = nullptr;  // the ZooKeeper servers precede the brokers
  for (const auto& m : members_) {
    m->image = m->broker ? m->broker->image() : nullptr;
    m->leads_as_in_image = m->image && m->running() && m->broker->leads_as_in(*m->image);
    if (m->state == State::kStopped) m->role.clear();
    if (m->image) m->role = m->image->controller_id() == m->id ? "controller" : "broker";
    if (m->zookeeper && m->state != State::kPaused) m->role = m->zookeeper->role();
    if (m->running() && (m->role == "leader" || m->role == "standalone")) leader = m->zookeeper.get();
    m->session = !m->is_zookeeper && leader != nullptr ? leader->owner_of(zkpath::broker(m->id)) : 0;
    (m->is_zookeeper ? out.zookeepers : out.brokers).push_back(*m);
  }
  return out;
}

Fallible<ServerStatus> DevCluster::find(const std::string& selector) {
  Fallible<ServerStatus> found;
  (void)wait_until(kElectionTimeout, [&]() -> Fallible<void> {
    const Snapshot now = snapshot();
    found = now.find(selector);
    if (found || found.error().code == Errc::kNotFound || !now.check_quorum()) return {};
    return now.check_settled(false);
  });
  return found;
}

void DevCluster::with_broker(BrokerId id, const std::function<void(DevBroker&)>& use) {
  const std::lock_guard held(mutex_);
  for (const auto& m : members_) {
    if (m->broker && m->id == id && m->running()) use(*m->broker);
  }
}

// A reactor cannot block while it waits for one that is already blocked, so an attempt may have to start over.
Fallible<void> DevCluster::pause(Member& member) {
  return wait_until(kFailoverTimeout, [&]() -> Fallible<void> {
    if (member.host.pause(kPauseAttemptTimeout)) return {};
    return failure("a thread of " + member.title() + " is still busy");
  });
}

Fallible<void> DevCluster::change(Action action, Member& member) {
  const Snapshot before = snapshot();  // also records the role that a paused server will show
  KZ_TRY(const State next, state_after(action, member, options_.data_dir));
  if (next == member.state && action != Action::kRestart) return {};
  const State previous = member.state;
  const auto set_state = [&](State state) {
    const std::lock_guard held(mutex_);
    member.state = state;
  };

  switch (action) {
    case Action::kStart:
    case Action::kRestart:
      if (!member.is_zookeeper) KZ_RETURN_IF_ERROR(before.check_quorum());
      stop(member, Action::kStop);
      return start(member);
    case Action::kStop:
    case Action::kKill:
    case Action::kKillKeepingSession:
      stop(member, action);
      return {};
    case Action::kPause: {
      set_state(next);  // first, so that nobody waits for a blocked reactor
      const Fallible<void> paused = pause(member);
      if (!paused) set_state(previous);
      return paused;
    }
    case Action::kIsolate:
    case Action::kIsolateFromClients: {
      member.host.set_reach(action == Action::kIsolate ? Host::Reach::kClients : Host::Reach::kServers);
      member.host.resume();
      // A reactor may be about to read from a socket that it was still allowed to read. A short pause lets it finish.
      const Fallible<void> finished = pause(member);
      member.host.resume();
      set_state(next);
      return finished;
    }
    case Action::kResume:
    case Action::kHeal:
      member.host.set_reach(Host::Reach::kEveryone);
      member.host.resume();
      set_state(next);
      return {};
  }
  KZ_UNREACHABLE("each action has a case");
}

Fallible<void> DevCluster::apply(Action action, const ServerStatus& server) {
  {
    const std::lock_guard one_at_a_time(changing_);
    Member& member = **std::ranges::find(members_, server.name(), &Member::name);
    KZ_RETURN_IF_ERROR(change(action, member));
    const std::lock_guard held(mutex_);
    member.selected_as = server.selected_as;
  }
  const bool is_unnoticed = action == Action::kPause || action == Action::kIsolate ||
                            action == Action::kIsolateFromClients || action == Action::kKillKeepingSession;
  return is_unnoticed ? Fallible<void>() : wait_for_reaction(server);
}

Fallible<void> DevCluster::wait_for_reaction(const ServerStatus& server) {
  Fallible<void> reacted = wait_until(kFailoverTimeout, [&]() -> Fallible<void> {
    const Snapshot now = snapshot();
    if (!now.check_quorum()) return {};
    return server.is_zookeeper ? now.check_ensemble() : now.check_reacted_to(server.id);
  });
  if (!reacted && reacted.error().code == Errc::kTimeout) {
    reacted.error().remedy = server.title() + " has changed its state, and " +
                             suggest_dev({"wait", "stable", "--timeout", "10m"}, options_.data_dir) + " waits longer";
  }
  return reacted;
}

Fallible<SessionId> DevCluster::find_session(SessionId session, const std::optional<std::string>& path) {
  KZ_RETURN_IF_ERROR(snapshot().check_quorum());
  KZ_RETURN_IF_ERROR(wait_until(kElectionTimeout, [&] { return snapshot().check_ensemble(); }));
  const std::lock_guard held(mutex_);
  for (const auto& m : members_) {
    if (!m->zookeeper || !m->running() || m->role == "follower") continue;
    if (path) session = m->zookeeper->owner_of(*path);
    if (m->zookeeper->has_session(session)) return session;
  }
  if (path)
    return failure("there is no ephemeral znode " + *path, "for a lock or an election, name one of its children",
                   Errc::kNotFound);
  return failure(fmt::format("there is no session {:#x}", static_cast<uint64_t>(session)), "", Errc::kNotFound);
}

Fallible<void> DevCluster::expire_session(SessionId session) {
  const std::vector<ServerStatus> brokers = snapshot().brokers;
  const auto owner = std::ranges::find(brokers, session, &ServerStatus::session);
  if (owner == brokers.end()) return close_session(session);

  // A running broker registers again at once. The cluster would then look settled before the controller had reacted,
  // and leaders would move afterwards. So the broker is isolated meanwhile, as it is when its session really expires.
  if (owner->healthy()) KZ_RETURN_IF_ERROR(apply(Action::kIsolate, *owner));
  Fallible<void> expired = close_session(session);
  if (expired) expired = wait_for_reaction(*owner);
  if (owner->healthy()) KZ_RETURN_IF_ERROR(apply(Action::kHeal, *owner));
  return expired;
}

Fallible<void> DevCluster::close_session(SessionId session) {
  KZ_RETURN_IF_ERROR(snapshot().check_quorum());
  return wait_until(kElectionTimeout, [&]() -> Fallible<void> {
    Fallible<void> ended = snapshot().check_ensemble();
    const std::lock_guard held(mutex_);
    for (const auto& m : members_) {
      if (!m->zookeeper || !m->running() || !m->zookeeper->has_session(session)) continue;
      m->zookeeper->expire(session);
      ended = failure(m->title() + " still has the session");
    }
    return ended;
  });
}

Fallible<void> DevCluster::wait_until(Duration timeout, const std::function<Fallible<void>()>& check,
                                      const std::function<bool()>& client_gone) const {
  constexpr ExponentialBackoff kPolling{.initial = ms(1), .max = ms(8)};
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  for (int attempt = 0;; ++attempt) {
    const Fallible<void> done = check();
    if (done) return done;
    if (options_.give_up && options_.give_up()) return failure("kz dev is stopping", "", Errc::kCancelled);
    if (client_gone && client_gone()) return failure("the client has disconnected", "", Errc::kCancelled);
    if (std::chrono::steady_clock::now() >= deadline)
      return failure("timed out: " + done.error().what(), done.error().remedy, Errc::kTimeout);
    std::this_thread::sleep_for(kPolling.delay(attempt));
  }
}

}  // namespace kz::dev
