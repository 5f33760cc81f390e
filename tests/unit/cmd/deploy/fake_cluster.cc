#include "tests/unit/cmd/deploy/fake_cluster.h"

#include <algorithm>
#include <utility>

#include "cmd/deploy/model/cluster_requests.h"
#include "cmd/deploy/planning/identity.h"
#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/planning/topology.h"
#include "core/base/result.h"

namespace kz::deploy::fake {
namespace {

constexpr int64_t kFakeStepMs = 400;
constexpr int64_t kFakeSyncMs = 300;
constexpr int64_t kFakeCrashMs = 100;

bool has_fault(const Release& release, const char* fault) {
  const std::string line = std::string(release.role == Role::kBroker ? kFaultKey : kZooKeeperFaultKey) + "=" + fault;
  return release.files.at(config_file_name(release.role)).contains(line + "\n");
}

bool lists_member(const FakeServer& server, int32_t id) {
  return server.started && server.started->files.at("zoo.cfg").contains("server." + std::to_string(id) + "=");
}

std::optional<Release> staged_release(const FakeServer& server, const std::string& id) {
  return id.empty() ? std::nullopt : std::optional(server.staged.at(id));
}

}  // namespace

class FakeCluster::FakeAgent final : public Agent {
 public:
  FakeAgent(FakeCluster& owner, HostSpec host)
      : cluster_(owner), spec_(std::move(host)), name_(spec_.name), host_(owner.hosts.at(name_)) {}
  ~FakeAgent() override {
    const std::lock_guard lock(cluster_.mutex_);
    if (locked_) host_.lock_owner.clear();
  }

  Fallible<boost::json::value> exchange(std::string_view name, boost::json::value body) override {
    const std::lock_guard lock(cluster_.mutex_);
    KZ_RETURN_IF_ERROR(count_request(name == BeginStep::kName));
    cluster_.advance();
    return dispatch<LockHost, GatherFacts, Listen, Connect, PrepareHost, StageRelease, BeginStep, AwaitStep, ReadLog,
                    Uninstall, QueryZooKeeper, QueryKafka, CheckBrokerStop, RecordIsr, CheckBrokerRecovery,
                    ReadStoredOverrides, RunCanary, PlanDrain, BeginDrain, AwaitDrain, ReadRestartMark,
                    WriteRestartMark, WriteRecord, RetireBroker, CheckSandbox, ClaimData>(name, body);
  }

  Fallible<Done> install_binary(const std::string&, const std::string&) override {
    const std::lock_guard lock(cluster_.mutex_);
    KZ_RETURN_IF_ERROR(count_request(false));
    return Done{};
  }

 private:
  Fallible<void> count_request(bool begins_step) {
    if (std::exchange(cluster_.changed_, false) || begins_step) ++cluster_.request_count;
    if (cluster_.killed_at_request == 0 || cluster_.request_count < cluster_.killed_at_request) return {};
    return failure(name_ + ": connection lost", "", Errc::kUnreachable);
  }

  template <class Request, class... Others>
  Fallible<boost::json::value> dispatch(std::string_view name, const boost::json::value& body) {
    if (name == Request::kName) {
      const Fallible<typename Request::Response> response = handle(*decode_message<Request>(body));
      KZ_RETURN_IF_ERROR(response);
      return boost::json::value_from(*response);
    }
    if constexpr (sizeof...(Others) > 0) return dispatch<Others...>(name, body);
    return failure("the fake agent does not know " + std::string(name));
  }

  Done change(const std::string& event) {
    if (!locked_) cluster_.violations.push_back(event + " without the lock");
    cluster_.record(event);
    return {};
  }
  FakeServer& broker(int32_t id) { return cluster_.server(cluster_.host_of(id), Role::kBroker); }
  Fallible<void> require_kafka() const {
    if (cluster_.kafka_responds && !cluster_.controller.empty()) return {};
    return failure("no broker responds", "", Errc::kUnavailable);
  }

  Fallible<Done> handle(const LockHost& request) {
    if (host_.read_only) return failure(name_ + ": read-only file system", "", Errc::kUnreachable);
    if (!host_.lock_owner.empty()) return failure(name_ + ": locked by " + host_.lock_owner, "", Errc::kLocked);
    host_.lock_owner = request.owner;
    locked_ = true;
    return Done{};
  }

  HostFacts handle(const GatherFacts&) {
    HostFacts facts{.processor = "x86_64",
                    .root = true,
                    .systemd = true,
                    .install_dir_writable = true,
                    .install_free_bytes = int64_t{1} << 40,
                    .clock_ms = cluster_.unix_ms(),
                    .local_addresses = {fmt::format("10.0.0.{}", host_.id)},
                    .members = host_.members,
                    .record = host_.record};
    for (const auto& [role, server] : host_.servers) {
      (role == Role::kBroker ? facts.broker : facts.zookeeper) = {staged_release(server, server.current),
                                                                  staged_release(server, server.previous),
                                                                  server.started,
                                                                  server.started ? server.pid : 0,
                                                                  server.undone_revision,
                                                                  server.step.has_value()};
    }
    for (const auto& [role, disk] : host_.disks) {
      if (!cluster_.has_disks || !spec_.has(role)) continue;
      const bool is_broker = role == Role::kBroker;
      (is_broker ? facts.broker : facts.zookeeper).dirs = {
          {.path = data_dirs(spec_, role).front(),
           .has_data = disk.has_data,
           .writable = true,
           .stored_id = disk.stored_id,
           .stored_cluster_id = is_broker && disk.stored_id ? "the-id" : "",
           .owned = disk.owners.contains("test")}};
      if (!is_broker || spec_.broker->log_dirs.size() == 1) continue;
      const bool works = !host_.second_disk_failed;
      facts.broker.dirs.push_back(
          {.path = spec_.broker->log_dirs[1], .has_data = works, .writable = true, .owned = works});
    }
    return facts;
  }

  std::vector<ListenFailure> handle(const Listen& request) {
    host_.listening = !request.ports.empty();
    return {};
  }
  std::vector<ConnectionFacts> handle(Connect request) {
    for (ConnectionFacts& target : request.targets) {
      const FakeHost& to = cluster_.hosts.at(target.to);
      const auto is_running = [](const auto& entry) { return entry.second.started.has_value(); };
      if (!to.listening && std::ranges::none_of(to.servers, is_running)) target.error = "refused";
    }
    return request.targets;
  }
  static LogChunk handle(const ReadLog&) { return {.text = "the last line of the log\n"}; }
  static IsrRecord handle(const RecordIsr&) { return {}; }

  static Findings handle(const CheckSandbox&) { return {}; }
  Done handle(const PrepareHost& request) {
    host_.members = request.members;
    if (FakeDisk& disk = host_.disks.at(Role::kZooKeeper); spec_.zookeeper && !disk.stored_id)
      disk.stored_id = host_.id;
    return change("prepare " + name_);
  }

  Done handle(const WriteRecord& request) {
    host_.record = request.record;
    cluster_.changed_ = true;
    return {};
  }
  Done handle(const ClaimData& request) {
    host_.disks.at(request.role).owners["test"] = host_.record.deploy_id;
    return change("claim " + server_label(name_, request.role));
  }
  Done handle(const RetireBroker& request) {
    cluster_.retired_brokers.erase(request.broker);
    if (request.retired) cluster_.retired_brokers.insert(request.broker);
    return change((request.retired ? "retire " : "allow ") + cluster_.host_of(request.broker));
  }

  Fallible<Done> handle(const StageRelease& request) {
    if (host_.disk_full) return failure(name_ + ": no space left on device");
    host_.servers.at(request.release.role).staged[request.release.id] = request.release;
    return change("stage " + server_label(name_, request.release.role));
  }

  Fallible<Done> handle(const BeginStep& request) {
    const FakeServer& server = host_.servers.at(request.role);
    if (server.step) return failure(name_ + ": the last step is still running");
    if (!request.release_id.empty() && !server.staged.contains(request.release_id)) return failure("not staged");
    constexpr const char* kActions[] = {"start ", "stop ", "restart ", "select "};
    cluster_.begin_step(name_, request);
    return change(kActions[static_cast<size_t>(request.action)] + server_label(name_, request.role));
  }

  StepStatus handle(const AwaitStep& request) {
    const FakeServer& server = host_.servers.at(request.role);
    if (server.step) cluster_.sleep(std::min<int64_t>(request.wait_ms, server.step_end_ms - cluster_.now_ms_));
    return server.step ? StepStatus{.running = true, .progress = "working"} : server.status;
  }

  Fallible<Done> handle(const Uninstall& request) {
    FakeServer& server = host_.servers.at(request.role);
    if (server.started) return failure(name_ + ": the server is running");
    server = {.overrides = server.overrides, .replica_count = server.replica_count};
    const auto is_installed = [](const auto& entry) { return !entry.second.staged.empty(); };
    if (request.leaves_cluster && std::ranges::none_of(host_.servers, is_installed)) {
      host_.record = {};
      host_.members.clear();
    }
    return change((request.delete_data ? "delete " : "uninstall ") + server_label(name_, request.role));
  }

  ZooKeeperState handle(const QueryZooKeeper&) {
    if (!host_.zookeeper_responds || !host_.servers.at(Role::kZooKeeper).started) return {};
    return {cluster_.zookeeper_mode(name_), 7, true};
  }

  Fallible<KafkaState> handle(const QueryKafka&) {
    KZ_RETURN_IF_ERROR(require_kafka());
    KafkaState state{.cluster_id = "the-id", .controller = cluster_.hosts.at(cluster_.controller).id};
    for (const auto& [name, host] : cluster_.hosts) {
      const FakeServer& server = host.servers.at(Role::kBroker);
      state.partition_count += server.replica_count;
      if (server.started) state.brokers.push_back({host.id, name + ":9092", server.replica_count, server.overrides});
      if (!server.started && server.replica_count > 0) state.down_brokers.push_back(host.id);
    }
    return state;
  }

  // Only a broker that is down blocks the stop, so that waiting for the recovery of the others is up to the caller.
  Fallible<StopVerdict> handle(const CheckBrokerStop&) {
    KZ_TRY(const KafkaState state, handle(QueryKafka{}));
    StopVerdict verdict{.outage_count = cluster_.outage_partitions};
    if (verdict.outage_count > 0) verdict.outages = {"single-0 has one replica"};
    for (const int32_t id : state.down_brokers) {
      ++verdict.blocking_count;
      verdict.blocking.push_back("orders-0 waits for broker " + std::to_string(id));
    }
    return verdict;
  }

  Fallible<Recovery> handle(const CheckBrokerRecovery& request) {
    KZ_RETURN_IF_ERROR(require_kafka());
    if (request.restore_leadership) cluster_.elected_brokers.insert(request.broker);
    if (cluster_.leaderless_checks > 0) {
      --cluster_.leaderless_checks;
      return Recovery{true, 0, ""};
    }
    const int64_t left_ms = cluster_.recovery_left_ms(cluster_.host_of(request.broker));
    const bool offline = cluster_.hosts.at(cluster_.host_of(request.broker)).second_disk_failed;
    return Recovery{left_ms == 0 && !offline, left_ms, "orders-0 waits for broker " + std::to_string(request.broker)};
  }

  BrokerState handle(const ReadStoredOverrides& request) {
    return {.broker_overrides = broker(request.broker).overrides};
  }

  Fallible<Done> handle(const RunCanary& request) {
    for (const int32_t id : request.brokers) {
      if (cluster_.has_disks && !broker(id).started) return failure(fmt::format("broker {} is down", id));
    }
    return change("canary");
  }
  Fallible<DrainStatus> handle(const PlanDrain& request) {
    KZ_TRY(const KafkaState state, handle(QueryKafka{}));
    const auto others = std::ssize(state.brokers) - std::ranges::count(state.brokers, request.broker, &BrokerState::id);
    if (cluster_.has_disks && others < 3) return failure("orders needs 3 brokers for its replication factor");
    return DrainStatus{.partitions_total = broker(request.broker).replica_count};
  }
  static DrainStatus handle(const AwaitDrain&) { return {}; }
  Done handle(const BeginDrain& request) {
    broker(request.target.broker).replica_count = 0;
    return change("drain " + cluster_.host_of(request.target.broker));
  }

  RestartMark handle(const ReadRestartMark& request) { return host_.servers.at(request.role).mark; }
  Done handle(const WriteRestartMark& request) {
    host_.servers.at(request.role).mark = request.mark.value_or(RestartMark{});
    return change("mark " + name_);
  }

  FakeCluster& cluster_;
  HostSpec spec_;
  std::string name_;
  FakeHost& host_;
  bool locked_ = false;
};

ClusterSpec FakeCluster::spec_of(int host_count, int zookeepers) {
  ClusterSpec spec{.name = "test"};
  for (int32_t id = 1; id <= host_count; ++id) {
    const std::string name = "h" + std::to_string(id);
    HostSpec host{
        .name = name, .address = name, .ssh = {.destination = name}, .install_dir = "/opt/kz", .user = "kafka"};
    host.broker = BrokerSpec{.id = id,
                             .log_dirs = {"/data/kafka"},
                             .settings = {{"offsets.topic.replication.factor", "1"},
                                          {"transaction.state.log.replication.factor", "1"},
                                          {"transaction.state.log.min.isr", "1"}}};
    if (id <= zookeepers) host.zookeeper = ZooKeeperSpec{.id = id, .data_dir = "/data/zookeeper"};
    spec.hosts.push_back(std::move(host));
  }
  return spec;
}

Transport FakeCluster::transport() {
  Transport functions;
  functions.connect = [this](const ClusterSpec& spec, const HostSpec& host) -> Fallible<std::unique_ptr<Agent>> {
    const std::lock_guard lock(mutex_);
    FakeHost& found = hosts.at(host.name);
    if (!found.reachable) return failure(host.name + ": no route to host", "", Errc::kUnreachable);
    found.id = server_id(host, host.broker ? Role::kBroker : Role::kZooKeeper);
    for (const auto& [role, disk] : found.disks) {
      if (host.has(role)) KZ_RETURN_IF_ERROR(check_data_owner(spec, server_label(host.name, role), disk.owners));
    }
    return std::make_unique<FakeAgent>(*this, host);
  };
  functions.select_binary = [](const ClusterSpec& cluster, const std::string&) -> Fallible<Binary> {
    const std::string path = cluster.binaries.empty() ? "self" : cluster.binaries.begin()->second;
    return Binary{path, path, "1.0", 1};
  };
  return functions;
}

std::unique_ptr<Deployment> FakeCluster::connect(const ClusterSpec& spec) {
  for (const HostSpec& host : spec.hosts) hosts[host.name].id = std::stoi(host.name.substr(1));
  request_count = 0;
  changed_ = true;
  Transport functions = transport();
  functions.save = [this](const std::string&, const std::string& value) -> Fallible<void> {
    deploy_id = value;
    return {};
  };
  ClusterSpec saved = spec;
  saved.deploy_id = deploy_id;
  return std::make_unique<Deployment>(std::move(saved), std::move(functions), *this);
}

std::vector<std::string> FakeCluster::take_events(const std::string& kind) {
  std::vector<std::string> taken = std::exchange(events_, {});
  std::erase_if(taken, [&kind](const std::string& event) { return !event.starts_with(kind); });
  return taken;
}

void FakeCluster::settle() {
  sleep(kFakeStepMs);
  sleep(recovery_ms);
}

void FakeCluster::record(const std::string& event) {
  events_.push_back(event);
  changed_ = true;
  if (on_event) on_event(event);
}

std::string FakeCluster::host_of(int32_t id) const {
  const auto found = std::ranges::find(hosts, id, [](const auto& entry) { return entry.second.id; });
  return found != hosts.end() ? found->first : "h" + std::to_string(id);
}

void FakeCluster::check_stop(const std::string& host, const BeginStep& step) {
  const std::string name = server_label(host, step.role);
  if (step.action == StepAction::kStop) return;
  for (auto& [other, state] : hosts) {
    for (auto& [role, each] : state.servers) {
      if (other == host && role == step.role) continue;
      const bool joining =
          role == Role::kZooKeeper && (leader.empty() || !lists_member(server(leader, role), state.id));
      const bool recovering =
          role == Role::kBroker ? recovery_left_ms(other) > 0 : zookeeper_mode(other).empty() && !joining;
      if (each.step || (each.started && recovering))
        violations.push_back(name + " stopped before " + server_label(other, role) + " was back");
    }
  }
}

void FakeCluster::begin_step(const std::string& host, const BeginStep& step) {
  FakeServer& target = server(host, step.role);
  target.step = step;
  target.status = {};
  target.step_end_ms = now_ms_ + kFakeStepMs;
  if (!step.release_id.empty() && has_fault(target.staged.at(step.release_id), kHangsAtStartup)) {
    target.step_end_ms += step.stall_timeout_ms > 0 ? step.stall_timeout_ms : INT32_MAX;
  }
  target.step_stopped_it = target.started && (step.action == StepAction::kStop || step.action == StepAction::kRestart);
  if (!target.step_stopped_it) return;
  check_stop(host, step);
  if (step.role == Role::kBroker && leader.empty()) violations.push_back(host + " broker stopped without ZooKeeper");
  const bool had_leader = !leader.empty();
  target.started.reset();
  elect();
  if (had_leader && leader.empty() && !controller.empty()) violations.push_back("ZooKeeper lost its quorum");
}

void FakeCluster::end_step(const std::string& host, FakeServer& target) {
  const BeginStep step = *std::exchange(target.step, std::nullopt);
  changed_ = true;
  if (step.action == StepAction::kStop) return;
  const std::string next = step.release_id.empty() ? target.current : step.release_id;
  bool starts = step.action != StepAction::kSelect && !target.started;
  if (starts && has_fault(target.staged.at(next), kExitsAtStartup)) {
    target.status = {.error = "the server exited during startup",
                     .put_back = true,
                     .log_tail = "java.net.BindException: Address already in use on " + host};
    starts = target.step_stopped_it;
  } else if (starts && has_fault(target.staged.at(next), kHangsAtStartup)) {
    target.status = {.error = "no progress", .put_back = true};
    starts = target.step_stopped_it;
  } else if (next != target.current) {
    if (step.history == History::kUndo) target.undone_revision = target.staged.at(target.current).revision;
    const std::string before = std::exchange(target.previous_before_step, target.previous);
    target.previous = step.history == History::kAdvance   ? target.current
                      : step.history == History::kPutBack ? before
                                                          : "";
    target.current = next;
  }
  if (!starts) return;
  target.started = target.staged.at(target.current);
  if (has_disks) {
    FakeHost& machine = hosts.at(host);
    FakeDisk& disk = machine.disks.at(step.role);
    const bool retired = step.role == Role::kBroker && retired_brokers.contains(machine.id);
    if (retired || !disk.owners.contains("test") || disk.stored_id.value_or(machine.id) != machine.id)
      violations.push_back(server_label(host, step.role) + " cannot start with this id or directory");
    disk.stored_id = machine.id;
    disk.has_data = true;
  }
  target.pid = ++last_pid_;
  target.started_ms = target.step_end_ms;
}

void FakeCluster::advance() {
  for (auto& [name, host] : hosts) {
    for (auto& [role, each] : host.servers) {
      if (each.step && now_ms_ >= each.step_end_ms) end_step(name, each);
      if (each.started && now_ms_ > each.started_ms + kFakeCrashMs && has_fault(*each.started, kExitsLater))
        each.started.reset();
    }
  }
  elect();
}

// A server follows only a leader that its own file lists.
bool FakeCluster::has_quorum(const std::string& candidate) {
  const FakeServer& own = server(candidate, Role::kZooKeeper);
  int voters = 0, votes = 0;
  for (const auto& [name, host] : hosts) {
    const FakeServer& other = host.servers.at(Role::kZooKeeper);
    if (!lists_member(own, host.id)) continue;
    if (own.started->files.at("zoo.cfg").contains(name + ":2888:3888:observer")) {
      if (name == candidate) return false;
      continue;
    }
    ++voters;
    if (lists_member(other, hosts.at(candidate).id) && !has_fault(*other.started, kNeverRecovers)) ++votes;
  }
  return 2 * votes > voters && !has_fault(*own.started, kNeverRecovers);
}

void FakeCluster::elect() {
  if (!leader.empty() && !has_quorum(leader)) leader.clear();
  if (!controller.empty() && !server(controller, Role::kBroker).started) controller.clear();
  for (auto& [name, host] : hosts) {
    if (leader.empty() && has_quorum(name)) leader = name;
    if (controller.empty() && host.servers.at(Role::kBroker).started) controller = name;
  }
}

std::string FakeCluster::zookeeper_mode(const std::string& host) {
  const FakeServer& own = server(host, Role::kZooKeeper);
  if (host == leader) return "leader";
  if (leader.empty() || !lists_member(own, hosts.at(leader).id) || now_ms_ < own.started_ms + kFakeSyncMs) return "";
  if (has_fault(*own.started, kNeverRecovers) || !lists_member(server(leader, Role::kZooKeeper), hosts.at(host).id))
    return "";
  return own.started->files.at("zoo.cfg").contains("peerType=observer") ? "observer" : "follower";
}

int64_t FakeCluster::recovery_left_ms(const std::string& host) {
  const FakeServer& own = server(host, Role::kBroker);
  if (!own.started || has_fault(*own.started, kNeverRecovers)) return recovery_ms;
  return std::max<int64_t>(0, own.started_ms + recovery_ms - now_ms_);
}

int64_t FakeCluster::monotonic_ms() {
  const std::lock_guard lock(mutex_);
  return now_ms_;
}

void FakeCluster::sleep(int64_t duration_ms) {
  const std::lock_guard lock(mutex_);
  now_ms_ += duration_ms;
  advance();
}

bool FakeCluster::interrupted() {
  const std::lock_guard lock(mutex_);
  return ctrl_c;
}

void FakeCluster::print(const std::string& text) {
  const std::lock_guard lock(mutex_);
  output += text + "\n";
}

void FakeCluster::print_findings(const Findings& findings) {
  printed_findings.insert(printed_findings.end(), findings.begin(), findings.end());
  for (const Finding& finding : findings) print(finding.where + ": " + finding.message());
}

Fallible<void> FakeCluster::confirm(const std::string& question, const std::string& required_reply) {
  questions.push_back(question + required_reply);
  if (!confirms) return failure("not confirmed");
  return {};
}

}  // namespace kz::deploy::fake
