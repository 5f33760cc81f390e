#include <doctest/doctest.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <ranges>
#include <string>
#include <vector>

#include "cmd/deploy/operations/apply.h"
#include "cmd/deploy/operations/ensemble.h"
#include "cmd/deploy/operations/lifecycle.h"
#include "cmd/deploy/operations/remove_host.h"
#include "cmd/deploy/operations/status.h"
#include "cmd/deploy/operations/steps.h"
#include "cmd/deploy/operations/survey.h"
#include "cmd/deploy/planning/preflight.h"
#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/planning/topology.h"
#include "tests/unit/cmd/deploy/fake_cluster.h"

namespace kz::deploy::fake {
namespace {

constexpr const char* kStaticKey = "offset.metadata.max.bytes";

// An installed cluster. Each operation returns "" or its failure, and uses new connections like a new process.
struct Installed : FakeCluster {
  ClusterSpec spec;
  RunOptions run;

  explicit Installed(int host_count = 3, int zookeepers = 3) : spec(spec_of(host_count, zookeepers)) {
    REQUIRE(apply() == "");
    spec.cluster_id = "the-id";
    for (auto& entry : hosts) entry.second.servers.at(Role::kBroker).replica_count = 5;
    settle();
    take_events();
    leader = controller = "h1";  // the servers start on parallel threads, so any of them could have won
  }

  template <class T>
  std::string text_of(const Fallible<T>& result) const {
    return result ? "" : result.error().what() + "\n" + result.error().remedy + "\n" + output;
  }
  std::string apply() { return text_of(apply_cluster(*connect(spec), {.lock_owner = "me", .run = run})); }
  std::string rollback() { return text_of(roll_back_cluster(*connect(spec), {.lock_owner = "me", .run = run})); }
  std::string start(const ServerFilter& filter = {}) {
    return text_of(start_servers(*connect(spec), "me", filter, run));
  }
  std::string stop(const ServerFilter& filter = {}) { return text_of(stop_servers(*connect(spec), "me", filter, run)); }
  std::string restart(const ServerFilter& filter = {}) {
    return text_of(restart_servers(*connect(spec), "me", filter, run));
  }
  std::string destroy(bool data) { return text_of(destroy_cluster(*connect(spec), "me", data, run)); }
  std::string remove(const std::string& host) {
    return text_of(remove_host(*connect(spec), {.lock_owner = "me", .host = host, .run = run}));
  }
  DeploymentStatus status() { return query_status(*connect(spec)).value(); }

  void set(Role role, const std::string& key, const std::string& value) {
    for (HostSpec& host : spec.hosts) {
      if (host.has(role)) (role == Role::kBroker ? host.broker->settings : host.zookeeper->settings)[key] = value;
    }
  }
  void grow(int host_count, int zookeepers) { spec.hosts = spec_of(host_count, zookeepers).hosts; }
  std::string events(const std::string& kind = "") { return fmt::format("{}", fmt::join(take_events(kind), ", ")); }
  std::string violated() const { return fmt::format("{}", fmt::join(violations, "; ")); }
  std::string started_value(const std::string& host, Role role, const std::string& key) {
    return release_settings(server(host, role).started.value())[key];
  }
  bool matches_spec() { return plan_cluster(*connect(spec), false).value().changes.empty(); }
};

// Runs the operation once for each state that it passes through: kills it there, runs it again, and checks the result.
void for_each_kill_point(int hosts, int zookeepers, const std::function<void(Installed&)>& prepare,
                         const std::function<std::string(Installed&)>& operation,
                         const std::function<void(Installed&)>& verify) {
  Installed base(hosts, zookeepers);
  base.recovery_ms = 60;
  prepare(base);
  const auto hosts_before = base.hosts;
  const std::string leader = base.leader, controller = base.controller;
  for (int64_t request = 1;; ++request) {
    CAPTURE(request);
    base.settle();
    base.hosts = hosts_before;
    base.leader = leader;
    base.controller = controller;
    base.take_events();
    base.output.clear();
    base.killed_at_request = request;
    const bool finished = operation(base).empty();
    base.killed_at_request = 0;
    if (!finished) REQUIRE(operation(base) == "");
    REQUIRE(base.violated() == "");
    verify(base);
    if (finished) {
      REQUIRE(request > 6);
      return;
    }
  }
}

void require_each_restarted_once(Installed& cluster, size_t count) {
  std::vector<std::string> restarts = cluster.take_events("restart");
  std::ranges::sort(restarts);
  REQUIRE(restarts.size() == count);
  REQUIRE((std::ranges::adjacent_find(restarts) == restarts.end()));
}

TEST_CASE("the first apply stages everywhere, starts ZooKeeper before the brokers, verifies, and does not ask") {
  FakeCluster cluster;
  const auto result = apply_cluster(*cluster.connect(FakeCluster::spec_of(3, 3)), {.lock_owner = "me"});
  REQUIRE(result.has_value());
  CHECK(result->cluster_id == "the-id");
  CHECK(cluster.questions.empty());
  std::string phases;
  for (const std::string& event : cluster.take_events()) {
    const char phase = event == "canary"             ? 'c'
                       : !event.starts_with("start") ? 's'
                       : event.ends_with("broker")   ? 'b'
                                                     : 'z';
    if (!phases.ends_with(phase)) phases += phase;
  }
  CHECK(phases == "szbc");
  CHECK(cluster.hosts["h2"].members == HostNames{"h1", "h2", "h3"});
}

TEST_CASE("a check does not pass while the running brokers do not respond") {
  Installed cluster;
  CHECK(!has_problem(check_cluster(*cluster.connect(cluster.spec)).value()));
  cluster.kafka_responds = false;
  CHECK(has_problem(check_cluster(*cluster.connect(cluster.spec)).value()));
}

TEST_CASE("a second apply changes nothing") {
  Installed cluster;
  CHECK(cluster.apply() == "");
  CHECK(cluster.events() == "");
  CHECK(cluster.questions.empty());
}

TEST_CASE("only a broker that the run has started gets its leadership back") {
  Installed cluster;
  CHECK(std::exchange(cluster.elected_brokers, {}).size() == 3);
  CHECK(cluster.apply() == "");
  CHECK(cluster.elected_brokers.empty());
  CHECK(cluster.restart({.hosts = {"h2"}}) == "");
  CHECK(cluster.elected_brokers == std::set<int32_t>{2});
}

TEST_CASE("a roll takes the observers, the followers, the leader, and then the brokers with the controller last") {
  Installed cluster(4, 3);
  cluster.spec.hosts[3].zookeeper = ZooKeeperSpec{.id = 4, .observer = true, .data_dir = "/data/zookeeper"};
  REQUIRE(cluster.apply() == "");
  cluster.settle();
  cluster.take_events();
  cluster.leader = "h2";
  cluster.controller = "h1";
  cluster.spec.binaries[""] = "new";
  CHECK(cluster.apply() == "");
  const std::vector<std::string> restarts = cluster.take_events("restart");
  CHECK(fmt::format("{}", fmt::join(restarts, ", ")) ==
        "restart h4 zookeeper, restart h1 zookeeper, restart h3 zookeeper, restart h2 zookeeper, "
        "restart h2 broker, restart h3 broker, restart h4 broker, restart h1 broker");
  CHECK(cluster.violated() == "");
}

TEST_CASE("the controller is looked up again before each restart") {
  Installed cluster;
  cluster.controller = "h3";
  cluster.on_event = [&](const std::string& event) {
    if (event == "restart h1 broker") cluster.controller = "h2";
  };
  CHECK(cluster.restart({.role = Role::kBroker}) == "");
  CHECK(cluster.events("restart") == "restart h1 broker, restart h3 broker, restart h2 broker");
}

TEST_CASE("a broker that is down starts before any other stops") {
  Installed cluster;
  cluster.server("h3", Role::kBroker).started.reset();
  cluster.controller = "h1";
  cluster.run.stall_timeout_ms = 5000;
  CHECK(cluster.restart({.hosts = {"h1"}, .role = Role::kBroker}).contains("orders-0 waits for broker 3"));
  CHECK(cluster.events("restart") == "");
  CHECK(cluster.restart({.role = Role::kBroker}) == "");
  CHECK(cluster.events().contains("start h3 broker, mark h1, restart h2 broker, mark h1, restart h1 broker"));
  CHECK(cluster.violated() == "");
}

TEST_CASE("a ZooKeeper server stops only if the others are a quorum") {
  Installed cluster;
  cluster.server("h3", Role::kZooKeeper).started.reset();
  CHECK(cluster.restart({.hosts = {"h2"}, .role = Role::kZooKeeper}).contains("no quorum"));
  CHECK(cluster.stop({.hosts = {"h2"}, .role = Role::kZooKeeper}).contains("would lose its quorum"));
  CHECK(cluster.events() == "");
}

TEST_CASE("a cluster without brokers keeps its quorum and its data") {
  Installed cluster;
  cluster.spec.cluster_id.clear();
  for (HostSpec& host : cluster.spec.hosts) {
    host.broker.reset();
    cluster.server(host.name, Role::kBroker) = {};
  }
  cluster.server("h3", Role::kZooKeeper).started.reset();
  CHECK(cluster.stop({.hosts = {"h2"}}).contains("would lose its quorum"));
  CHECK(cluster.events() == "");
  REQUIRE(cluster.start() == "");
  CHECK(cluster.stop({.hosts = {"h2"}}) == "");
  CHECK(cluster.stop() == "");

  cluster.has_disks = cluster.hosts["h1"].disks.at(Role::kZooKeeper).has_data = true;
  const ClusterFacts facts = gather_facts(*cluster.connect(cluster.spec)).value();
  CHECK(has_problem(check_empty_quorum(cluster.spec, facts)));
}

TEST_CASE("a ZooKeeper server that is running but not in sync does not count toward the quorum") {
  for (const int voters : {3, 5}) {
    Installed cluster(voters, voters);
    cluster.leader = "h1";
    cluster.server("h3", Role::kZooKeeper).started_ms = INT32_MAX;
    cluster.run.stall_timeout_ms = 60'000;
    const std::string failed = cluster.restart({.hosts = {"h2"}, .role = Role::kZooKeeper});
    CHECK(failed.contains("not in sync with the leader: ZooKeeper 3") == (voters == 3));
    CHECK(cluster.events("restart") == (voters == 3 ? "" : "restart h2 zookeeper"));
  }
}

TEST_CASE("a leader that does not respond to the agent does not cause a restart of the whole ensemble") {
  Installed cluster;
  cluster.hosts[cluster.leader].zookeeper_responds = false;
  cluster.run.stall_timeout_ms = 20'000;
  CHECK(cluster.restart({.role = Role::kZooKeeper}).contains("ZooKeeper has no leader"));
  CHECK(cluster.events("restart") == "");
}

TEST_CASE("an ensemble that the agents cannot see is neither restarted nor stopped") {
  Installed cluster;
  for (auto& entry : cluster.hosts) entry.second.zookeeper_responds = false;
  cluster.set(Role::kZooKeeper, kZooKeeperFaultKey, "99");
  CHECK(cluster.stop({.hosts = {"h1", "h2"}, .role = Role::kZooKeeper}).contains("cannot check whether"));
  cluster.run.kill = true;
  CHECK(cluster.apply().contains("cannot check whether"));
  cluster.run = {.accept_outage = true};
  CHECK(cluster.apply().contains("`kz deploy stop --role zookeeper --accept-outage`"));
  CHECK(cluster.events("restart") == "");

  CHECK(cluster.stop({.role = Role::kZooKeeper}) == "");
  for (auto& entry : cluster.hosts) entry.second.zookeeper_responds = true;
  CHECK(cluster.apply() == "");
}

TEST_CASE("a put-back does not stop a broker that the cluster needs by then") {
  Installed cluster;
  cluster.set(Role::kBroker, kFaultKey, kNeverRecovers);
  cluster.run.stall_timeout_ms = 20'000;
  cluster.on_event = [&](const std::string& event) {
    if (event == "restart h2 broker") cluster.server("h3", Role::kBroker).started.reset();
  };
  CHECK(cluster.apply().contains("broker 2 on h2 cannot stop because of 1 partition"));
  CHECK(cluster.events("restart") == "restart h2 broker");
}

TEST_CASE("a put-back leaves a ZooKeeper server running if it was running") {
  Installed cluster(1, 1);
  cluster.set(Role::kZooKeeper, kZooKeeperFaultKey, kNeverRecovers);
  cluster.set(Role::kZooKeeper, "tickTime", "3000");
  FakeServer& server = cluster.server("h1", Role::kZooKeeper);
  server.started->files.at("zoo.cfg") += fmt::format("{}={}\n", kZooKeeperFaultKey, kNeverRecovers);
  cluster.run.stall_timeout_ms = 20'000;
  CHECK(cluster.apply().contains("was put back"));
  CHECK(server.started);
}

TEST_CASE("a broker on an unreachable host may be running, so stopping the others is checked") {
  Installed cluster(2, 1);
  cluster.hosts["h2"].reachable = false;
  cluster.outage_partitions = 1;
  CHECK(cluster.stop({.hosts = {"h1"}}).contains("would interrupt"));
  CHECK(cluster.events() == "");
}

TEST_CASE("a host with a read-only root is handled like one that is down") {
  Installed cluster(4, 3);
  cluster.hosts["h4"].read_only = true;
  CHECK(cluster.restart({.role = Role::kZooKeeper}).contains("--except h4"));
  CHECK(cluster.restart({.except = {"h4"}, .role = Role::kZooKeeper}) == "");
  CHECK(cluster.remove("h4").contains("still registered"));
  cluster.server("h4", Role::kBroker).started.reset();
  CHECK(cluster.remove("h4") == "");
  CHECK(cluster.violated() == "");
}

TEST_CASE("an outage by design is listed before the first restart, and must be accepted") {
  Installed single(1, 1);
  CHECK(single.restart().contains("--accept-outage"));
  CHECK(single.events() == "");
  single.run.accept_outage = true;
  CHECK(single.restart() == "");
  CHECK(single.events("restart") == "restart h1 zookeeper, restart h1 broker");

  Installed cluster;
  cluster.outage_partitions = 1;
  CHECK(cluster.restart().contains("single-0 has one replica"));
  CHECK(cluster.events() == "");
  CHECK(cluster.questions.empty());
}

TEST_CASE("a follower has caught up at the leader's zxid, or at any zxid before the first write of an epoch") {
  CHECK(has_caught_up({"follower", 0x200000005}, 0x200000005));
  CHECK(!has_caught_up({"follower", 0x200000004}, 0x200000005));
  CHECK(has_caught_up({"follower", 0x100000009}, 0x200000000));
  CHECK(!has_caught_up({"", 0x200000005}, 0x200000005));
}

TEST_CASE("a recovery may take any time while it makes progress") {
  Installed cluster;
  cluster.run.stall_timeout_ms = 2000;
  cluster.recovery_ms = 30'000;
  cluster.settle();
  CHECK(cluster.restart({.role = Role::kBroker}) == "");
  CHECK(cluster.violated() == "");
}

TEST_CASE("a server that fails is put back, its log is shown, and no other is touched") {
  struct Case {
    Role role;
    const char* fault;
    const char* message;
    size_t restarts;
  };
  for (const Case& each : {Case{Role::kBroker, kExitsAtStartup, "| java.net.BindException", 1},
                           Case{Role::kBroker, kHangsAtStartup, "no progress", 1},
                           Case{Role::kBroker, kNeverRecovers, "no progress for 20 s: orders-0 waits for broker", 2},
                           Case{Role::kBroker, kExitsLater, "has exited\nthe last output of", 2},
                           Case{Role::kZooKeeper, kExitsAtStartup, "| java.net.BindException", 1},
                           Case{Role::kZooKeeper, kNeverRecovers, "| the last line of the log", 2},
                           Case{Role::kZooKeeper, kExitsLater, "has exited", 2}}) {
    CAPTURE(std::string(each.message));
    Installed cluster;
    cluster.run.stall_timeout_ms = 20'000;
    const ClusterSpec good = cluster.spec;
    cluster.set(each.role, each.role == Role::kBroker ? kFaultKey : kZooKeeperFaultKey, each.fault);
    const std::string failed = cluster.apply();
    CHECK_MESSAGE(failed.contains(each.message), failed);
    CHECK(failed.contains("was put back as it was"));
    const std::vector<std::string> restarts = cluster.take_events("restart");
    REQUIRE(restarts.size() == each.restarts);
    CHECK(restarts.front() == restarts.back());
    cluster.spec = good;
    CHECK(cluster.matches_spec());
    CHECK(cluster.rollback() == "");
    CHECK(cluster.events() == "");
  }
}

TEST_CASE("the log of a failed server cannot control the operator's terminal") {
  CHECK(with_server_output({}, "broker 1", "a\x1b[2Jb\n").message.ends_with("| a\\u001b[2Jb"));
}

TEST_CASE("nothing restarts after a full disk, a declined question, a held lock or an unreachable host") {
  Installed cluster;
  cluster.set(Role::kBroker, kStaticKey, "1");
  std::string expected;
  SUBCASE("full disk") { cluster.hosts["h3"].disk_full = true, expected = "h3: no space"; }
  SUBCASE("declined") { cluster.confirms = false, expected = "not confirmed"; }
  SUBCASE("locked") { cluster.hosts["h2"].lock_owner = "ana", expected = "locked by ana"; }
  SUBCASE("a dead host whose replicas are needed") {
    cluster.hosts["h2"].reachable = false, expected = "without h2, broker 1 on h1 cannot restart";
    cluster.server("h2", Role::kBroker).started.reset();
  }
  SUBCASE("an unreachable new host") {
    cluster.grow(4, 3);
    cluster.hosts["h4"].reachable = false, expected = "h4: no route";
  }
  SUBCASE("another cluster") { cluster.spec.cluster_id = "other", expected = "cluster-id = \"other\""; }
  CHECK(cluster.apply().contains(expected));
  CHECK(cluster.events("restart") == "");
}

TEST_CASE("Ctrl-C ends a roll when the current server is back, and the same command continues") {
  Installed cluster;
  cluster.on_event = [&](const std::string& event) { cluster.ctrl_c |= event.starts_with("restart"); };
  CHECK(cluster.restart({.role = Role::kBroker}).starts_with("interrupted"));
  const std::string first = cluster.events("restart");
  CHECK(cluster.output.contains("Restarted broker"));
  CHECK(cluster.status().unfinished == "restart");
  cluster.on_event = {};
  cluster.ctrl_c = false;
  CHECK(cluster.restart({.role = Role::kBroker}) == "");
  CHECK(cluster.take_events("restart").size() == 2);
  CHECK(cluster.status().unfinished == "");
  CHECK(cluster.restart({.role = Role::kBroker}) == "");
  CHECK(cluster.events("restart").contains(first));
}

TEST_CASE("an unfinished restart is not resumed after something else has restarted a server") {
  Installed cluster;
  cluster.controller = "h3";
  cluster.on_event = [&](const std::string& event) {
    if (event == "restart h2 broker") cluster.killed_at_request = 1;
  };
  REQUIRE(cluster.restart({.role = Role::kBroker}).contains("connection lost"));
  cluster.on_event = {};
  cluster.killed_at_request = 0;
  cluster.settle();
  SUBCASE("a reboot of a finished host") { cluster.server("h1", Role::kBroker).pid = 7; }
  SUBCASE("a reboot of a remaining host") { cluster.server("h3", Role::kBroker).pid = 7; }
  SUBCASE("an apply") {
    cluster.set(Role::kBroker, kStaticKey, "1");
    REQUIRE(cluster.apply() == "");
  }
  cluster.take_events();
  CHECK(cluster.restart({.role = Role::kBroker}) == "");
  require_each_restarted_once(cluster, 3);
}

TEST_CASE("--pause waits between restarts") {
  Installed cluster;
  cluster.run.pause_ms = 60'000;
  const int64_t started_ms = cluster.monotonic_ms();
  CHECK(cluster.restart({.role = Role::kZooKeeper}) == "");
  CHECK((cluster.monotonic_ms() - started_ms) / 60'000 == 2);
}

TEST_CASE("stop takes ZooKeeper down after the last broker, and not at all if a broker's host is unreachable") {
  Installed cluster(4, 3);
  cluster.hosts["h4"].reachable = false;
  CHECK(cluster.stop().contains("ZooKeeper keeps running"));
  CHECK(cluster.take_events("stop").size() == 3);
  CHECK(cluster.leader != "");
  cluster.hosts["h4"].reachable = true;
  CHECK(cluster.stop() == "");
  CHECK(cluster.violated() == "");
  CHECK(cluster.leader == "");
  CHECK(cluster.start({.role = Role::kBroker}).contains("ZooKeeper has no quorum"));
  CHECK(cluster.start() == "");
  CHECK(cluster.status().healthy());
}

TEST_CASE("start waits for the partitions that had no leader when their broker was first checked") {
  Installed cluster;
  CHECK(cluster.stop() == "");
  cluster.recovery_ms = 60'000;
  cluster.leaderless_checks = 3;
  const int64_t before_ms = cluster.monotonic_ms();
  CHECK(cluster.start() == "");
  CHECK(cluster.monotonic_ms() - before_ms >= cluster.recovery_ms);
}

TEST_CASE("stopping one host requires that the others can do without it") {
  Installed cluster;
  CHECK(cluster.stop({.hosts = {"h1"}}) == "");
  CHECK(cluster.events() == "stop h1 broker, stop h1 zookeeper");
  CHECK(cluster.stop({.hosts = {"h2"}, .role = Role::kBroker}).contains("orders-0 waits for broker 1"));
  CHECK(cluster.events() == "");
}

TEST_CASE("a part of the cluster is not stopped if the checks cannot be made") {
  Installed cluster;
  cluster.leader = "h1";
  cluster.hosts["h1"].zookeeper_responds = false;
  CHECK(cluster.stop({.hosts = {"h2", "h3"}, .role = Role::kZooKeeper}).contains("would lose its quorum"));
  cluster.kafka_responds = false;
  CHECK(cluster.stop({.hosts = {"h2"}, .role = Role::kBroker}).contains("cannot check whether"));
  CHECK(cluster.events() == "");
  CHECK(cluster.stop() == "");
}

TEST_CASE("ZooKeeper is neither stopped nor destroyed under a broker that is missing from the file") {
  Installed cluster(4, 3);
  cluster.spec.hosts.pop_back();
  CHECK(cluster.stop().contains("would lose its quorum"));
  CHECK(cluster.destroy(true).contains("broker 4 uses this cluster"));
  CHECK(cluster.events() == "");
}

TEST_CASE("destroy rejects a file that lacks a host, and leaves a dead host out only on request") {
  Installed cluster(4, 3);
  CHECK(cluster.stop() == "");
  cluster.take_events();
  cluster.spec.hosts.pop_back();
  CHECK(cluster.destroy(true).contains("h4, which is missing from the file"));
  cluster.grow(4, 3);
  cluster.hosts["h4"].reachable = false;
  CHECK(cluster.destroy(true).contains("--except h4"));
  CHECK(cluster.events() == "");
  CHECK(destroy_cluster(*cluster.connect(cluster.spec), "me", true, {}, {"h4"}));
  CHECK(cluster.take_events("delete").size() == 6);
}

TEST_CASE("destroy and remove leave servers alone that have no record of this cluster") {
  Installed cluster(4, 3);
  cluster.hosts["h4"].record = {};
  CHECK(cluster.destroy(true).contains("h4 has servers, but no record"));
  CHECK(cluster.remove("h4").contains("h4 has servers, but no record"));
  CHECK(cluster.events() == "");
  CHECK(cluster.apply() == "");
  CHECK(cluster.hosts["h4"].record.deploy_id == cluster.deploy_id);
}

TEST_CASE("the broker of an unreachable host keeps a ZooKeeper address that works") {
  Installed cluster(2, 1);
  cluster.run.accept_outage = true;
  REQUIRE(cluster.stop({.hosts = {"h1"}, .role = Role::kBroker}) == "");
  cluster.hosts["h2"].reachable = false;
  cluster.set(Role::kZooKeeper, "clientPortAddress", "10.2.0.1");
  CHECK(cluster.apply().contains("no client address can change while h2 is unreachable"));
  CHECK(cluster.events("restart") == "");

  cluster.hosts["h2"].reachable = true;
  REQUIRE(cluster.stop() == "");
  CHECK(cluster.apply() == "");
}

TEST_CASE("ZooKeeper's addresses do not change one at a time while the host of a broker is unreachable") {
  Installed cluster(4, 3);
  cluster.hosts["h4"].reachable = false;
  const ClusterSpec unchanged = cluster.spec;
  cluster.spec.hosts.at(0).zookeeper->settings["clientPortAddress"] = "10.2.0.1";
  const ClusterSpec changed = cluster.spec;
  CHECK(cluster.apply().contains("while h4 is unreachable"));
  CHECK(cluster.printed_findings.back().remedy().contains("give ZooKeeper on h1 its installed address"));
  CHECK(cluster.events() == "");

  SUBCASE("the host comes back") { cluster.hosts["h4"].reachable = true; }
  SUBCASE("the host is removed") {
    cluster.spec = unchanged;
    cluster.server("h4", Role::kBroker).started.reset();
    REQUIRE(cluster.remove("h4") == "");
    cluster.spec = changed;
    cluster.spec.hosts.pop_back();
  }
  CHECK(cluster.apply() == "");
  CHECK(cluster.started_value("h1", Role::kZooKeeper, "clientPortAddress") == "10.2.0.1");
}

TEST_CASE("a new host is installed while a host is dead") {
  Installed cluster;
  cluster.hosts["h3"].reachable = false;
  for (const Role role : kRoles) cluster.server("h3", role).started.reset();
  cluster.grow(4, 3);
  CHECK(cluster.apply() == "");
  CHECK(cluster.events("start") == "start h4 broker");
}

TEST_CASE("an older file, a removed host and a loss of security need consent") {
  Installed cluster(4, 3);
  const ClusterSpec older = cluster.spec;
  std::string expected;
  SUBCASE("an older file") {
    cluster.set(Role::kBroker, kStaticKey, "1");
    REQUIRE(cluster.apply() == "");
    cluster.spec = older, expected = "this file is outdated";
  }
  SUBCASE("a removed host in an edited file") {
    REQUIRE(cluster.remove("h4") == "");
    cluster.set(Role::kBroker, "message.max.bytes", "5000");
    expected = "would install it again";
  }
  SUBCASE("no authorizer") {
    cluster.set(Role::kBroker, "authorizer.class.name", "kafka.security.authorizer.AclAuthorizer");
    REQUIRE(cluster.apply() == "");
    REQUIRE(cluster.stop() == "");
    cluster.spec = older, cluster.run.accept_older_file = true, expected = "weakens the cluster's security";
  }
  cluster.take_events();
  CHECK(cluster.apply().contains(expected));
  CHECK(cluster.events() == "");
  cluster.run.accept_older_file = cluster.run.accept_insecure = true;
  cluster.questions.clear();
  CHECK(cluster.apply() == "");
  CHECK(cluster.questions.size() == 1);
}

TEST_CASE("remove rejects a file with another change, until that is applied or undone") {
  Installed cluster(4, 4);
  const ClusterSpec installed = cluster.spec;
  std::string expected;
  bool applies = true;
  SUBCASE("a setting") { cluster.set(Role::kBroker, kStaticKey, "1"), expected = kStaticKey; }
  SUBCASE("a setting, undone") { cluster.set(Role::kBroker, kStaticKey, "1"), expected = "undo it", applies = false; }
  SUBCASE("a new host") { cluster.grow(5, 5), expected = "also has a change"; }
  SUBCASE("another broker id") {
    cluster.spec.hosts[3].broker->id = 9, expected = "set broker-id = 4", applies = false;
  }
  SUBCASE("another broker id of a dead host") {
    cluster.hosts["h4"].reachable = false;
    for (const Role role : kRoles) cluster.server("h4", role).started.reset();
    cluster.spec.hosts[3].broker->id = 9, expected = "set broker-id = 4", applies = false;
  }
  SUBCASE("another ZooKeeper id") { cluster.spec.hosts[3].zookeeper->id = 9, expected = "server.4", applies = false; }
  SUBCASE("a missing role") { cluster.spec.hosts[3].broker.reset(), expected = "has no broker-id", applies = false; }
  std::string failed = cluster.remove("h4");
  for (const Finding& finding : cluster.printed_findings) failed += finding.remedy();
  CHECK_MESSAGE(failed.contains(expected), failed);
  CHECK(cluster.events() == "");

  if (!applies) cluster.spec = installed;
  if (applies) REQUIRE(cluster.apply() == "");
  cluster.run.accept_outage = true;
  CHECK(cluster.remove("h4") == "");
}

TEST_CASE("two new hosts that do not start are removed again") {
  for (const int voters : {3, 5}) {
    Installed cluster;
    cluster.grow(5, voters);
    for (HostSpec& host : cluster.spec.hosts | std::views::drop(3)) {
      host.broker->settings[kFaultKey] = kExitsAtStartup;
      if (host.zookeeper) host.zookeeper->settings[kZooKeeperFaultKey] = kExitsAtStartup;
    }
    REQUIRE(cluster.apply() != "");
    cluster.take_events();
    for (const char* host : {"h5", "h4"}) {
      CHECK(cluster.remove(host) == "");
      cluster.spec.hosts.pop_back();
    }
    CHECK(cluster.apply() == "");
    CHECK(cluster.events("restart") == "");
  }
}

TEST_CASE("remove neither installs another binary nor starts a stopped server") {
  Installed cluster(6, 6);
  cluster.spec.binaries[""] = "new";
  cluster.server("h6", Role::kZooKeeper).started.reset();
  cluster.server("h5", Role::kZooKeeper).started.reset();
  cluster.run.accept_outage = true;
  CHECK(cluster.remove("h6") == "");
  CHECK(cluster.events("start") == "");
  CHECK(cluster.server("h1", Role::kBroker).started->binary_sha256 == "self");
  CHECK(!cluster.started_value("h1", Role::kBroker, "zookeeper.connect").contains("h6"));
}

TEST_CASE("a stopped broker that an earlier removal has left out is no pending change") {
  Installed cluster(6, 4);
  cluster.run.accept_outage = true;
  for (const char* host : {"h5", "h6"}) {
    cluster.server(host, Role::kBroker).started.reset();
    cluster.server(host, Role::kBroker).replica_count = 0;
  }
  REQUIRE(cluster.remove("h4") == "");
  cluster.spec.hosts.erase(cluster.spec.hosts.begin() + 3);
  CHECK(cluster.remove("h6") == "");
}

TEST_CASE("remove does not leave ZooKeeper to a stopped server") {
  Installed cluster(4, 3);
  cluster.run.accept_outage = true;
  cluster.server("h2", Role::kZooKeeper).started.reset();
  CHECK(cluster.remove("h3").contains("the running servers are no quorum without h3"));
  CHECK(cluster.events() == "");

  SUBCASE("it is started") { REQUIRE(cluster.start({.hosts = {"h2"}, .role = Role::kZooKeeper}) == ""); }
  SUBCASE("it is removed") {
    REQUIRE(cluster.remove("h2") == "");
    cluster.spec.hosts.erase(cluster.spec.hosts.begin() + 1);
  }
  CHECK(cluster.remove("h3") == "");
}

TEST_CASE("a ZooKeeper server that cannot start is removed") {
  for (const int voters : {4, 5}) {
    Installed cluster(5, voters);
    FakeServer& broken = cluster.server("h4", Role::kZooKeeper);
    broken.staged.at(broken.current).files.at("zoo.cfg") += fmt::format("{}={}\n", kZooKeeperFaultKey, kExitsAtStartup);
    broken.started.reset();
    if (voters == 4) {
      CHECK(cluster.remove("h4").contains("if ZooKeeper 4 on h4 cannot start, add --accept-outage"));
      cluster.run.accept_outage = true;
    }
    CHECK(cluster.remove("h4") == "");
  }
}

TEST_CASE("one rollback undoes a change that a host has caught up with") {
  Installed cluster;
  cluster.set(Role::kBroker, "message.max.bytes", "5000");
  for (const bool reachable : {false, true}) {
    cluster.hosts["h3"].reachable = reachable;
    REQUIRE(cluster.apply() == "");
  }
  CHECK(cluster.rollback() == "");
  for (const char* host : {"h1", "h2", "h3"})
    CHECK(cluster.started_value(host, Role::kBroker, "message.max.bytes") == "");
}

TEST_CASE("a stopped broker does not start with a change that a dynamic setting would hide") {
  Installed cluster;
  cluster.server("h2", Role::kBroker).overrides["log.retention.ms"] = "5";
  SUBCASE("while ZooKeeper runs") { REQUIRE(cluster.stop({.role = Role::kBroker}) == ""); }
  SUBCASE("in a stopped cluster") { REQUIRE(cluster.stop() == ""); }
  cluster.take_events();
  cluster.set(Role::kBroker, "log.retention.ms", "6");
  CHECK(cluster.apply().contains("so the change would have no effect"));
  CHECK(!cluster.events("start").contains("broker"));
  CHECK(has_problem(cluster.status().findings));
}

TEST_CASE("a new broker does not start with the dynamic settings of an earlier one") {
  Installed cluster;
  SUBCASE("while ZooKeeper runs, nothing changes") {
    cluster.grow(4, 3);
    cluster.hosts["h4"].servers.at(Role::kBroker).overrides["log.retention.ms"] = "5";
    cluster.take_events();
    CHECK(has_problem(plan_cluster(*cluster.connect(cluster.spec), false).value().findings));
    CHECK(cluster.apply().contains("h4 broker: the dynamic setting log.retention.ms=5 of an earlier broker"));
    CHECK(cluster.events() == "");
  }
  SUBCASE("after destroy, only ZooKeeper starts") {
    cluster.server("h1", Role::kBroker).overrides["log.retention.ms"] = "5";
    REQUIRE(cluster.destroy(false) == "");
    cluster.set(Role::kBroker, "log.retention.ms", "6");
    cluster.take_events();
    CHECK(cluster.apply().contains("of an earlier broker"));
    CHECK(cluster.printed_findings.back().remedy().starts_with("put its value into cluster.toml, or delete it"));
    CHECK(!cluster.events("start").contains("broker"));
  }

  cluster.set(Role::kBroker, "log.retention.ms", "5");
  CHECK(cluster.apply() == "");
}

TEST_CASE("the only remedy for an inherited password is to delete it") {
  Installed cluster;
  cluster.grow(4, 3);
  Settings& overrides = cluster.hosts["h4"].servers.at(Role::kBroker).overrides;
  overrides["listener.name.ssl.ssl.key.password"] = "";
  CHECK(cluster.apply().contains("ssl.key.password of an earlier broker"));
  CHECK(cluster.printed_findings.back().remedy().starts_with("delete it with"));
  overrides.clear();
  CHECK(cluster.apply() == "");
}

TEST_CASE("status reports drift, an unfinished run and a host that is down") {
  Installed cluster;
  cluster.set(Role::kBroker, kStaticKey, "1");
  CHECK(cluster.status().servers.back().drift == "restart");
  CHECK(cluster.status().unfinished == "");
  cluster.on_event = [&](const std::string& event) { cluster.ctrl_c |= event.starts_with("restart"); };
  CHECK(cluster.apply() != "");
  CHECK(cluster.status().unfinished == "apply");
  CHECK(cluster.status().healthy());
  cluster.hosts["h3"].reachable = false;
  CHECK(cluster.status().servers.back().state == "unreachable");
  CHECK(cluster.status().servers.front().state == "running");
  CHECK(cluster.status().servers.front().drift == "none");
  CHECK(!cluster.status().healthy());
}

TEST_CASE("ZooKeeper grows by one voter at a time, and the brokers follow") {
  Installed cluster;
  cluster.grow(5, 5);
  const auto result = apply_cluster(*cluster.connect(cluster.spec), {.lock_owner = "me"});
  REQUIRE(cluster.text_of(result) == "");
  CHECK(result->empty_brokers == std::vector<int32_t>{4, 5});
  std::string order;
  for (const std::string& event : cluster.take_events()) {
    if (event.starts_with("start") && event.ends_with("zookeeper")) order += event[7];
    if (event.starts_with("restart")) order += event.ends_with("broker") ? 'b' : 'z';
  }
  CHECK(order == "4zzz5zzzzbbb");
  CHECK(cluster.violated() == "");
  CHECK(cluster.rollback().contains("a rollback cannot undo"));
}

TEST_CASE("remove drains first, takes the leadership away, and uninstalls last") {
  Installed cluster(4, 4);
  cluster.leader = "h4";
  CHECK(cluster.remove("h4") == "");
  const std::string events = cluster.events();
  CHECK(events.starts_with("drain h4, stop h4 broker, stop h4 zookeeper"));
  CHECK(events.contains("restart h1 zookeeper, stop h4 zookeeper, restart h2 broker"));
  CHECK(events.contains("uninstall h4 broker, uninstall h4 zookeeper"));
  CHECK(cluster.violated() == "");
}

TEST_CASE("remove works for a dead host, but not while its broker is registered") {
  Installed cluster(5, 5);
  cluster.hosts["h5"].reachable = false;
  CHECK(cluster.remove("h5").contains("still registered"));
  CHECK(cluster.events() == "");
  for (const Role role : kRoles) cluster.server("h5", role).started.reset();
  CHECK(cluster.remove("h5") == "");
  CHECK(cluster.events("retire") == "retire h5");
  CHECK(cluster.violated() == "");
  cluster.spec.hosts.pop_back();
  CHECK(cluster.matches_spec());
}

TEST_CASE("destroy asks for the name, and deletes data only on request") {
  Installed cluster;
  CHECK(cluster.destroy(false) == "");
  CHECK(cluster.questions == std::vector<std::string>{"Destroy the cluster test?test"});
  CHECK(cluster.take_events("uninstall").size() == 6);
  CHECK(cluster.violated() == "");
  CHECK(cluster.destroy(true) == "");
  CHECK(cluster.take_events("delete").size() == 6);
}

TEST_CASE("destroy finishes after a kill at any request") {
  for (const bool data : {false, true}) {
    CAPTURE(data);
    for_each_kill_point(
        3, 3, [](Installed&) {}, [data](Installed& cluster) { return cluster.destroy(data); },
        [data](Installed& cluster) {
          REQUIRE(cluster.take_events(data ? "uninstall" : "delete").empty());
          for (const auto& host : cluster.hosts) {
            for (const auto& server : host.second.servers) REQUIRE(server.second.staged.empty());
          }
        });
  }
}

TEST_CASE("killed at any request, the same command finishes the job safely" * doctest::test_suite("slow")) {
  const auto apply = [](Installed& cluster) { return cluster.apply(); };
  SUBCASE("installation") {
    const auto bare = [](Installed& cluster) {
      cluster.spec.cluster_id.clear();
      for (auto& entry : cluster.hosts) entry.second = {};
      cluster.settle();
    };
    for_each_kill_point(3, 3, bare, apply, [](Installed& cluster) {
      REQUIRE(cluster.take_events("start").size() == 6);
      REQUIRE(cluster.questions.empty());
    });
  }
  SUBCASE("upgrade") {
    for_each_kill_point(
        3, 3, [](Installed& cluster) { cluster.spec.binaries[""] = "new"; }, apply,
        [](Installed& cluster) {
          require_each_restarted_once(cluster, 6);
          REQUIRE(cluster.matches_spec());
        });
  }
  SUBCASE("rollback") {
    const auto change = [](Installed& cluster) {
      cluster.set(Role::kBroker, kStaticKey, "1");
      REQUIRE(cluster.apply() == "");
    };
    for_each_kill_point(
        3, 1, change, [](Installed& cluster) { return cluster.rollback(); },
        [](Installed& cluster) {
          require_each_restarted_once(cluster, 3);
          REQUIRE(cluster.started_value("h1", Role::kBroker, kStaticKey) == "");
        });
  }
  SUBCASE("restart") {
    const auto restart = [](Installed& cluster) { return cluster.restart({.role = Role::kBroker}); };
    for_each_kill_point(
        3, 1, [](Installed&) {}, restart, [](Installed& cluster) { require_each_restarted_once(cluster, 3); });
  }
  SUBCASE("two more voters") {
    for_each_kill_point(
        3, 3, [](Installed& cluster) { cluster.grow(5, 5); }, apply,
        [](Installed& cluster) {
          REQUIRE(cluster.take_events("restart").size() == 10);
          REQUIRE(cluster.matches_spec());
        });
  }
  SUBCASE("removal of the leader") {
    const auto remove = [](Installed& cluster) { return cluster.remove("h4"); };
    for_each_kill_point(
        4, 4, [](Installed& cluster) { cluster.leader = "h4"; }, remove,
        [](Installed& cluster) {
          require_each_restarted_once(cluster, 6);
          REQUIRE(cluster.hosts["h1"].members == HostNames{"h1", "h2", "h3"});
          REQUIRE(cluster.server("h4", Role::kZooKeeper).current == "");
          REQUIRE(cluster.started_value("h1", Role::kBroker, "zookeeper.connect") == "h1:2181,h2:2181,h3:2181");
        });
  }
}

}  // namespace
}  // namespace kz::deploy::fake
